import pytest
from hypothesis.stateful import run_state_machine_as_test

from tests.fuzz.sequences.objects import examples, no_timeout_if_many
from tests.fuzz.sequences.schemas import Schemas


@pytest.mark.slow
@no_timeout_if_many
def test_any_sequence_of_attributes_ends_with_one_true_holder_each():
    run_state_machine_as_test(Schemas, settings=examples(40))
