"""Selects the tests that execute a mutant's statement, and puts the likeliest killers first."""

from collections import Counter
from pathlib import PurePath

# A test that is near the mutant counts as this many times faster than it is.
NEAR = 8


def likeliest_first(mutant, tests, probes, *, killers, changed):
    """Return all tests that execute the mutant's statement, in the order in which to run them.

    The tests in `killers` come first, in the order of that list of node ids. The others are grouped
    by the path that they take through the mutant's function. Each group gets an equal share of the
    time, so the one test that triggers a guard does not wait for a thousand tests that pass it.

    Fast and near tests come first in each group. A test is near if its file is in `changed`, or in
    the folder of tests for the mutant's package.
    """
    statement, function = probes.around(mutant)
    folder = f"tests/{PurePath(mutant.file).parent}/"

    def cost(test):
        file = test.item.nodeid.partition("::")[0]
        return test.seconds / NEAR ** ((file in changed) + file.startswith(folder))

    ranks = {nodeid: rank for rank, nodeid in enumerate(dict.fromkeys(killers))}
    spent = Counter()
    turns = {}
    for test in sorted((each for each in tests if each.reached & statement), key=cost):
        path = test.reached & function
        spent[path] += cost(test)
        turns[test] = ranks.get(test.item.nodeid, len(ranks)), spent[path]
    return sorted(turns, key=turns.get)
