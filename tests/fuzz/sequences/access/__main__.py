"""Play many random histories on all cores, and list those that fail (`make histories`)."""

import argparse
import multiprocessing
import os
import sys
from collections import Counter
from concurrent.futures import ProcessPoolExecutor
from functools import partial

from tests.fuzz.sequences.access.comparison import judge
from tests.support.garbage import collect_rarely


def main():
    """Play the requested histories, and return the exit code: 1 if any failed, otherwise 0."""
    given = _arguments()
    numbers, counts, failed = range(given.first, given.first + given.count), Counter(), []
    # The order of the operator's work depends on the iteration order of sets. Fix the hash seed of
    # the worker processes, so that a failure can be repeated.
    os.environ.setdefault("PYTHONHASHSEED", "0")
    context = multiprocessing.get_context("spawn")
    with ProcessPoolExecutor(given.jobs, context, collect_rarely) as pool:
        outcomes = pool.map(partial(judge, without=given.without, shrinks=given.shrink), numbers)
        for number, (wrong, counted) in zip(numbers, outcomes, strict=True):
            counts += counted
            if wrong:
                failed.append(number)
                print(f"history {number}: {wrong}", flush=True)
            if (number + 1) % 250 == 0:
                print(f"played up to {number}", file=sys.stderr, flush=True)
    print(f"histories {numbers[0]} to {numbers[-1]}: {len(failed)} of {len(numbers)} failed")
    print(
        f"{counts['rounds']} rounds, {counts['open']} with an outcome that the manual leaves open; "
        f"{counts['previews']} dry runs compared; {counts['held']} rounds with held deletions; "
        f"{counts['mass deletions']} with a mass deletion under the shipped defaults; "
        f"{counts['protected']} with the deletion of a protected account; "
        f"{counts['ended early']} histories ended early"
    )
    return 1 if failed else 0


def _arguments():
    parser = argparse.ArgumentParser(
        prog="python -m tests.fuzz.sequences.access", description=__doc__
    )
    parser.add_argument("--first", type=int, default=0, help="the number of the first history")
    parser.add_argument("--count", type=int, default=1000, help="how many")
    parser.add_argument("--jobs", type=int, help="processes; by default one for each core")
    parser.add_argument("--shrink", action="store_true", help="print the shortest failing forms")
    parser.add_argument("--without", nargs="*", default=(), help="steps, fields or settings")
    return parser.parse_args()


if __name__ == "__main__":
    sys.exit(main())
