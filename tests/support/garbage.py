"""Tunes Python's garbage collector to speed up long test runs."""

import gc


def collect_rarely():
    """Exclude all existing objects from garbage collection, and make collections less frequent."""
    gc.collect()
    gc.freeze()
    gc.set_threshold(50_000, 20, 100)
