"""Tests of informers with real threads and sockets, on the sandbox and a real API server."""

import base64
import os
import random
import shutil
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from pathlib import Path

import pytest

from informers import (
    ApiClientTransport,
    ListWatch,
    RestClient,
    SharedInformer,
    StatusError,
    StatusKind,
    drop_metadata,
)
from sandbox.controlplane import ASSETS_VARIABLE, ControlPlane
from tests.informers.rawserver import LONG
from tests.informers.scripted import Recorder

SECRET_VALUE = "hunter2"


class RealClock:
    @staticmethod
    def monotonic():
        return time.monotonic()


@contextmanager
def running(informer):
    """Run each reflector and each handler in its own thread until the `with` block ends."""
    over = threading.Event()

    def loop(step):
        while not over.is_set():
            over.wait(min(step(), 0.01))

    steps = [part.step for part in informer.reflectors]
    steps += [part.step for part in informer.registrations]
    threads = [threading.Thread(target=loop, args=(step,)) for step in steps]
    for thread in threads:
        thread.start()
    try:
        yield threads
    finally:
        over.set()
        informer.stop()
        for thread in threads:
            thread.join(LONG)
        for reflector in informer.reflectors:
            # This last step closes a watch that was opened while the informer was stopping.
            reflector.step()


def wait_for(true, seconds=LONG):
    deadline = time.monotonic() + seconds
    while not true():
        assert time.monotonic() < deadline
        time.sleep(0.005)


@pytest.fixture
def rest(control_plane):
    with control_plane.client(control_plane.admin) as api_client:
        transport = ApiClientTransport(api_client, user_agent="lldap-operator/test")
        yield RestClient(transport, call_seconds=10.0)
        transport.close()


@pytest.fixture
def namespace(rest):
    """Create a namespace for Secrets. It needs no CRDs, and stays until the API server stops."""
    name = f"informers-{uuid.uuid4().hex[:8]}"
    rest.post("/api/v1/namespaces", {"metadata": {"name": name}})
    return name


def secret(name):
    return {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": name, "annotations": {"copy": SECRET_VALUE}, "labels": {"a": "b"}},
        "data": {"password": base64.b64encode(SECRET_VALUE.encode()).decode()},
    }


def secrets_of(rest, path):
    informer = SharedInformer(
        ListWatch(rest, path, metadata_only=True),
        clock=RealClock(),
        random=random.Random(1),
        name="secrets",
        transform=drop_metadata("annotations", "managedFields"),
    )
    recorder = Recorder()
    informer.add_handler(recorder)
    return informer, recorder


def test_secrets_are_listed_and_watched_without_their_values(rest, namespace):
    path = f"/api/v1/namespaces/{namespace}/secrets"
    rest.post(path, secret("listed"))
    informer, recorder = secrets_of(rest, path)
    with running(informer):
        wait_for(lambda: informer.reflectors[0].state.name == "WATCHING")
        made = rest.post(path, secret("watched"))
        rest.patch(
            f"{path}/watched",
            {"data": {"password": "eA=="}},
            content_type="application/merge-patch+json",
        )
        wait_for(lambda: len(recorder.told) == 3)
        rest.delete(f"{path}/listed")
        wait_for(lambda: len(recorder.told) == 4)
        assert [told[:2] for told in recorder.told] == [
            ("add", f"{namespace}/listed"),
            ("add", f"{namespace}/watched"),
            ("update", f"{namespace}/watched"),
            ("delete", f"{namespace}/listed"),
        ]
        (left,) = informer.store.list()
        assert left["kind"] == "PartialObjectMetadata"
        assert left["metadata"]["uid"] == made["metadata"]["uid"]
        assert left["metadata"]["labels"] == {"a": "b"}
        assert SECRET_VALUE not in str(informer.store.list())
        assert "data" not in left
        started = time.monotonic()
        informer.stop()
        wait_for(lambda: informer.reflectors[0].state.name == "STOPPED")
        assert time.monotonic() - started < 1.0


def test_api_server_errors_are_classified_with_the_expected_status_kind(rest, namespace):
    path = f"/api/v1/namespaces/{namespace}/secrets"
    rest.post(path, secret("x"))
    refused = [
        (StatusKind.NOT_FOUND, lambda: rest.get(f"{path}/y")),
        (StatusKind.UNKNOWN_RESOURCE, lambda: rest.get("/apis/no.such/v1/things")),
        (StatusKind.ALREADY_EXISTS, lambda: rest.post(path, secret("x"))),
        (StatusKind.INVALID, lambda: rest.post(path, secret("X"))),
        (
            StatusKind.CONFLICT,
            lambda: rest.delete(f"{path}/x", {"preconditions": {"uid": "another"}}),
        ),
        (
            StatusKind.RESOURCE_VERSION_TOO_LARGE,
            lambda: rest.get(path, query=[("resourceVersion", "999999999")]),
        ),
        (StatusKind.REFUSED, lambda: rest.get(path, query=[("limit", "x")])),
    ]
    for kind, call in refused:
        with pytest.raises(StatusError) as caught:
            call()
        assert caught.value.kind is kind, caught.value
        assert SECRET_VALUE not in str(caught.value)


@pytest.mark.envtest
@pytest.mark.slow
# Python 3.11.7 does not close its TLS socket if the server resets the connection before the
# handshake, and gives the caller no reference to it. Such a socket has no remote address.
@pytest.mark.filterwarnings("ignore:unclosed .*TLSSocket(?!.*raddr):ResourceWarning")
def test_informer_catches_up_within_seconds_after_api_server_restart_or_etcd_restore(tmp_path):
    """The 501 ConfigMaps need two list pages.

    After the restore, the informer's last resourceVersion is unknown to the API server.
    """
    backup = tmp_path / "etcd"
    with (
        ControlPlane(Path(os.environ[ASSETS_VARIABLE])) as server,
        server.client(server.admin) as api_client,
        closing(ApiClientTransport(api_client, user_agent="test")) as transport,
    ):
        rest = RestClient(transport, call_seconds=LONG)

        def write(name, kind="configmaps"):
            rest.post(f"/api/v1/namespaces/default/{kind}", {"metadata": {"name": name}})

        def seen(name):
            started = time.monotonic()
            wait_for(lambda: informer.lister.get("default", name), 30)
            return time.monotonic() - started

        with ThreadPoolExecutor(8) as threads:
            list(threads.map(write, (f"many-{n}" for n in range(501))))
        informer = SharedInformer(
            ListWatch(rest, "/api/v1/configmaps", metadata_only=True, never_older=True),
            clock=RealClock(),
            random=random.Random(1),
            name="configmaps",
            last_answer=lambda: rest.last_answer,
        )
        with running(informer):
            wait_for(lambda: len(informer.store) >= 501, 30)
            # Advance etcd's revision with an unwatched kind, as Leases do in a real cluster.
            write("something-else", "secrets")
            server.restart(lambda etcd: shutil.copytree(etcd, backup))
            write("after-the-restart")
            assert seen("after-the-restart") < 10

            for n in range(20):
                write(f"lost-{n}")
            seen("lost-19")
            server.restart(lambda etcd: (shutil.rmtree(etcd), shutil.copytree(backup, etcd)))
            write("after-the-restore")
            assert seen("after-the-restore") < 10
            assert informer.lister.get("default", "lost-0") is None
