"""Runs collected tests in a fork, in which the product's functions can be given other code.

So pytest starts once for all mutants, and no file changes. What a function has returned while
modules were imported stays as it is, and so do the programs that a test starts.
"""

import contextlib
import functools
import gc
import os
import pickle
import traceback
from collections import defaultdict
from types import CodeType, FunctionType

from _pytest.runner import runtestprotocol

_Cached = type(functools.cache(len))


class Functions:
    """The functions and methods that are imported by now."""

    def __init__(self):
        gc.unfreeze()  # Frozen objects are not listed.
        self._found = defaultdict(list)
        self._caches = defaultdict(list)
        for each in gc.get_objects():
            if type(each) is FunctionType:
                self._found[_place(each.__code__)].append(each)
            elif type(each) is _Cached and type(each.__wrapped__) is FunctionType:
                self._caches[each.__wrapped__.__code__.co_filename].append(each)
        gc.freeze()

    def clear_caches(self, file):
        """Make the file's cached functions run again."""
        for each in self._caches[str(file)]:
            each.cache_clear()

    def replace(self, file, source):
        """Give the functions of the file the code that `source` has on the same lines."""
        self.clear_caches(file)
        for code in _outer_functions(compile(source, str(file), "exec")):
            for function in self._found[_place(code)]:
                # A method keeps its cell for super() even if the mutant has lost that call.
                function.__code__ = code.replace(co_freevars=function.__code__.co_freevars)


def _place(code):
    return code.co_filename, code.co_qualname, code.co_firstlineno


def _outer_functions(code):
    for each in code.co_consts:
        if isinstance(each, CodeType) and "<" not in each.co_qualname:
            yield each
            yield from _outer_functions(each)


def run_tests(items):
    """Run one test after the other, and yield each with whether it has passed."""
    for item, following in zip(items, [*items[1:], None], strict=False):
        reports = runtestprotocol(item, log=False, nextitem=following)
        yield item, all(report.passed for report in reports)


def in_fork(generate):
    """Return what `generate()` yields in a fork, and the signal that has ended the fork, or 0."""
    reading, writing = os.pipe()
    if not (child := os.fork()):
        try:
            with os.fdopen(writing, "wb", buffering=0) as pipe:
                for each in generate():
                    pickle.dump(each, pipe)
            os._exit(0)
        finally:
            traceback.print_exc()
            os._exit(1)
    os.close(writing)
    values = []
    with os.fdopen(reading, "rb") as pipe, contextlib.suppress(EOFError):
        while True:
            values.append(pickle.load(pipe))
    code = os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    if code > 0:
        raise RuntimeError("the fork could not run its tests")
    return values, -code
