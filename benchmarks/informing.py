"""Run a Secret informer from this project or from the kubernetes package as a process.

The process prints a line when it starts, when it has listed all Secrets, and when it has seen an
update for each Secret.
"""

import random
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path

import orjson
from kubernetes import client
from kubernetes.informer import MODIFIED
from kubernetes.informer import SharedInformer as KubernetesInformer

from benchmarks.objects import Job, collection
from controller.process.clock import SystemClock
from informers import ApiClientTransport, ListWatch, RestClient, SharedInformer


def tell(what: str) -> None:
    """Print a stage and the CPU time so far, for the benchmark that started this process."""
    print(orjson.dumps({"what": what, "cpu": time.process_time()}).decode(), flush=True)


class Counter:
    """Handler that counts the updates. One thread."""

    def __init__(self, expected: int) -> None:
        self.left = expected
        self.all = threading.Event()

    def on_add(self, obj: object, initial: bool) -> None:
        """See informers.Handler."""

    def on_update(self, old: object, new: object) -> None:
        """See informers.Handler."""
        del old, new
        self.left -= 1
        if not self.left:
            self.all.set()

    def on_delete(self, obj: object, final_state_unknown: bool) -> None:
        """See informers.Handler."""


def ours(api: client.ApiClient, namespace: str, counter: Counter) -> None:
    """Start this project's informer, and wait until it has synced."""
    rest = RestClient(ApiClientTransport(api, user_agent="benchmark"), call_seconds=60)
    source = ListWatch(rest, collection(namespace, "Secret"))
    rng = random.Random(1)
    made = SharedInformer(source, clock=SystemClock(), random=rng, name="secrets")
    registration = made.add_handler(counter)
    for step in (made.reflectors[0].step, registration.step):
        threading.Thread(target=_loop, args=(step,), daemon=True).start()
    while not registration.has_synced():
        time.sleep(0.005)


def _loop(step: Callable[[], float]) -> None:
    while True:
        time.sleep(min(step(), 0.005))


def kubernetes(api: client.ApiClient, namespace: str, counter: Counter) -> None:
    """Start the kubernetes package's informer, and wait until it has listed all Secrets."""
    made = KubernetesInformer(client.CoreV1Api(api).list_namespaced_secret, namespace=namespace)
    made.add_event_handler(MODIFIED, lambda obj: counter.on_update(None, obj))
    made.start()
    while len(made.cache.list_keys()) < counter.left:
        time.sleep(0.005)


def main(whose: str, job: Job, expected: int) -> None:
    """Start an informer, and wait until it has seen `expected` updates."""
    configuration = client.Configuration()
    configuration.host = job.api
    configuration.ssl_ca_cert = job.ca
    configuration.api_key = {"authorization": f"Bearer {job.token}"}
    configuration.proxy = None
    counter = Counter(expected)
    start = ours if whose == "informers" else kubernetes
    tell("started")
    start(client.ApiClient(configuration), job.namespace, counter)
    tell("listed")
    counter.all.wait()
    tell("updated")


if __name__ == "__main__":
    main(sys.argv[1], Job.read(Path(sys.argv[2])), int(sys.argv[3]))
