"""Tests that the operator writes nothing once all objects have converged."""

import pytest

from tests.fuzz.faults.rest import at_rest
from tests.support.samples import ALL_CASES


@pytest.mark.slow
@pytest.mark.parametrize("objects", [100, 500 if ALL_CASES else 300])
def test_resync_writes_nothing_when_all_objects_have_converged(objects):
    """The operator reads the smaller directory in one request, and the larger one in steps.

    `make faults` runs the same check with 10,000 objects.
    """
    rest = at_rest(objects)
    assert rest.good, (rest, rest.api_writes[:5], rest.mutations[:5])
