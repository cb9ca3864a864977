"""Tests random sequences of changes to LldapAttributeSchemas, with the machine in schemas.py."""

import pytest
from hypothesis.stateful import run_state_machine_as_test

from tests.fuzz.sequences.objects import examples, no_timeout_if_many
from tests.fuzz.sequences.schemas import Schemas


@pytest.mark.slow
@no_timeout_if_many
def test_attribute_has_at_most_one_ready_schema_object_after_random_changes():
    run_state_machine_as_test(Schemas, settings=examples(40))
