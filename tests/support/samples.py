"""Large tables of cases: `make test` takes a sample of each, and `.ci/run` takes all."""

import os

ALL_CASES = bool(os.environ.get("ALL_CASES"))


def sample(cases, *, every, first=0):
    """Return every so many-th case, or all of them with ALL_CASES=1."""
    return list(cases) if ALL_CASES else list(cases)[first % every :: every]
