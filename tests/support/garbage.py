"""Makes long runs of tests faster."""

import gc


def collect_rarely():
    """What is there by now stays: the garbage collector is not to look at it again and again."""
    gc.collect()
    gc.freeze()
    gc.set_threshold(50_000, 20, 100)
