"""Provides a helper that calls one function from several threads at the same time."""

import threading
from concurrent.futures import ThreadPoolExecutor

from lldap import LldapError


def together(size, call):
    """Run `call` in `size` threads at once, and return each thread's result or LldapError."""
    barrier = threading.Barrier(size)

    def run(_):
        barrier.wait(20.0)
        try:
            return call()
        except LldapError as error:
            return error

    with ThreadPoolExecutor(size) as pool:
        return list(pool.map(run, range(size)))
