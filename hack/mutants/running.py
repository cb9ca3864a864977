"""Runs collected tests in a forked process, where the code of the product's functions is replaced.

Forking lets pytest start only once for all mutants, and no source file changes on disk. A mutant
does not affect values that were computed at import time, or subprocesses that a test starts.
"""

import contextlib
import functools
import gc
import multiprocessing
import os
import pickle
import traceback
from collections import defaultdict
from concurrent.futures import ProcessPoolExecutor, as_completed
from types import CodeType, FunctionType

from _pytest.runner import runtestprotocol

_Cached = type(functools.cache(len))


class Functions:
    """An index of all loaded functions and methods, used to replace their code in place."""

    def __init__(self):
        # `gc.get_objects` does not list frozen objects.
        gc.unfreeze()
        self._found = defaultdict(list)
        self._caches = defaultdict(list)
        for each in gc.get_objects():
            if type(each) is FunctionType:
                self._found[_place(each.__code__)].append(each)
            elif type(each) is _Cached and type(each.__wrapped__) is FunctionType:
                self._caches[each.__wrapped__.__code__.co_filename].append(each)
        gc.freeze()

    def clear_caches(self, file):
        """Clear the `functools` caches of the file's functions, so that their code runs again."""
        for each in self._caches[str(file)]:
            each.cache_clear()

    def replace(self, file, source):
        """Compile `source`, and swap its code into the loaded functions of `file`.

        Functions are matched by their qualified name and first line number.
        """
        self.clear_caches(file)
        for code in _outer_functions(compile(source, str(file), "exec")):
            for function in self._found[_place(code)]:
                # Keep the original free variables. A mutant that removes a super() call loses
                # `__class__`, and Python rejects code that does not match the function's closure.
                function.__code__ = code.replace(co_freevars=function.__code__.co_freevars)


def _place(code):
    return code.co_filename, code.co_qualname, code.co_firstlineno


def _outer_functions(code):
    for each in code.co_consts:
        if isinstance(each, CodeType) and "<" not in each.co_qualname:
            yield each
            yield from _outer_functions(each)


def run_tests(items):
    """Run the tests in order, and yield each test with "passed", "failed" or "skipped"."""
    for item, following in zip(items, [*items[1:], None], strict=False):
        reports = runtestprotocol(item, log=False, nextitem=following)
        yield item, next((each.outcome for each in reports if not each.passed), "passed")


def in_fork(generate):
    """Run the generator function `generate` in a forked process.

    Return the values that it yielded, and the exit code, which is negative for a signal.
    """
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
    return values, os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])


class Workers:
    """Spreads work over `count` forked processes, which inherit the collected tests."""

    _work = None

    def __init__(self, count, config):
        self._count = count
        self._config = config

    def map(self, function, tasks, prepare=lambda: None):
        """Yield `function(task)` for each task, in the order in which the tasks finish.

        Each process calls `prepare` first. Only the results have to be picklable.
        """

        def start():
            # pytest empties its temporary folder at the first use in each fork, so processes that
            # run at the same time cannot share that folder.
            self._config._tmp_path_factory._given_basetemp /= str(os.getpid())
            Workers._work = lambda index: function(tasks[index])
            prepare()

        pool = ProcessPoolExecutor(self._count, multiprocessing.get_context("fork"), start)
        try:
            for each in as_completed([pool.submit(_work, index) for index in range(len(tasks))]):
                yield each.result()
        finally:
            pool.shutdown(cancel_futures=True)


def _work(index):
    return Workers._work(index)
