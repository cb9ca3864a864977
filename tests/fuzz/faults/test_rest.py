import pytest

from tests.fuzz.faults.rest import at_rest
from tests.support.samples import ALL_CASES


@pytest.mark.slow
def test_nothing_to_do_is_nothing_written():
    """`make faults` does it with 10,000 objects."""
    rest = at_rest(500 if ALL_CASES else 100)
    assert rest.good, (rest, rest.api_writes[:5], rest.mutations[:5])
