"""Samples large tables of test cases. `make test` runs a sample, and `.ci/run` runs all cases."""

import os

ALL_CASES = bool(os.environ.get("ALL_CASES"))


def sample(cases, *, every, first=0):
    """Return one case out of each `every` cases, or all cases if ALL_CASES is set."""
    return list(cases) if ALL_CASES else list(cases)[first % every :: every]
