import pytest
from hypothesis.stateful import run_state_machine_as_test

from tests.sequences.objects import MANY, examples
from tests.sequences.schemas import Schemas


@pytest.mark.slow
@pytest.mark.timeout(0 if MANY else None)
def test_any_sequence_of_attributes_ends_with_one_true_holder_each():
    run_state_machine_as_test(Schemas, settings=examples(40))
