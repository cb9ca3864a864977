"""`lldap-operator` as in a Pod, with the service account in the folder BENCH_SERVICE_ACCOUNT.

It prints two things that no metric counts: the duration of each full read of lldap, and, at its
end, how often it planned an account's access. SIGUSR1 starts a poll and SIGUSR2 a resync, so that
a benchmark can keep the default intervals without waiting for them.
"""

import atexit
import itertools
import os
import runpy
import signal
import threading
import time
from collections.abc import Callable
from typing import Any

from kubernetes.config import incluster_config

from controller.access import plan
from controller.dispatch.connection import Connection
from controller.watching.polling import LldapPoller
from lldap import Mirror


def count_plans() -> None:
    """Count how often the facts about an account are gathered to decide its groups."""
    counter = itertools.count()
    gather = vars(plan)["gather_facts"]

    def counted(*args: object, **kwargs: object) -> object:
        next(counter)
        return gather(*args, **kwargs)

    vars(plan)["gather_facts"] = counted
    atexit.register(lambda: print(f"access plans: {next(counter)}", flush=True))


def time_reads(method: str) -> None:
    """Print the duration of each successful call of this method of the mirror."""
    read = getattr(Mirror, method)

    def timed(*args: object, **kwargs: object) -> object:
        began = time.monotonic()
        result = read(*args, **kwargs)
        print(f"read of lldap: {time.monotonic() - began:.4f} s", flush=True)
        return result

    setattr(Mirror, method, timed)


def read_at_signals() -> None:
    """Poll lldap at SIGUSR1, and resync at SIGUSR2."""
    initialize = LldapPoller.__init__
    work: dict[int, Callable[[], None]] = {}

    def noted(
        poller: LldapPoller,
        connection: Connection,
        compare_all: Callable[[], None],
        **options: Any,  # noqa: ANN401 - they are only passed on
    ) -> None:
        def resync() -> None:
            connection.refresh()
            compare_all()

        work.update({signal.SIGUSR1: connection.poll, signal.SIGUSR2: resync})
        initialize(poller, connection, compare_all, **options)

    LldapPoller.__init__ = noted  # type: ignore[method-assign, assignment]
    for each in (signal.SIGUSR1, signal.SIGUSR2):
        signal.signal(each, lambda number, _: threading.Thread(target=work[number]).start())


if __name__ == "__main__":
    folder = os.environ["BENCH_SERVICE_ACCOUNT"]
    incluster_config.SERVICE_TOKEN_FILENAME = f"{folder}/token"
    incluster_config.SERVICE_CERT_FILENAME = f"{folder}/ca.crt"
    count_plans()
    time_reads("refresh")
    time_reads("poll")
    read_at_signals()
    runpy.run_module("controller", run_name="__main__")
