"""Tests that an LldapAttributeSchema cannot be changed, and the advice on how to replace it."""

import pytest

from tests.support.directory import Directory
from tests.support.lifecycle import becomes, refusal
from tests.support.lldap_session import log_in

NAME = "user-department"
KIND = "LldapAttributeSchema"


@pytest.fixture
def bed(installed_bed):
    return installed_bed


def test_api_server_rejects_change_of_attribute_type(bed):
    bed.schema("department")
    becomes(bed, KIND, NAME)
    change = {"spec": {"attributeType": "Integer"}}
    assert refusal(bed, KIND, NAME, change) == "spec.attributeType"


def test_advised_steps_make_attribute_visible_under_same_name_with_the_declared_values(bed):
    directory = Directory(bed)
    bed.schema("department")
    bed.user("ann", attributes=[{"name": "department", "value": ["Sales"]}])
    becomes(bed, "LldapUser", "ann")
    directory.make_user("hand", department="Support")
    bed.delete(KIND, NAME)
    bed.until(lambda: not bed.exists(KIND, NAME))
    bed.schema("department", isVisible=True)
    bed.until(lambda: bed.ready(KIND, NAME) == ("False", "SchemaMismatch"))
    message = bed.message(KIND, NAME)
    assert 'To keep the name, click Delete beside department under "User schema"' in message
    assert message.endswith("every value that no object enforces is lost")
    log_in(bed.lldap).data('mutation {deleteUserAttribute(name: "department") {ok}}')
    bed.clock.advance(15)
    bed.until(lambda: "department" in directory.user("ann").attributes, 10)
    assert bed.ready(KIND, NAME) == ("True", "Verified")
    assert "department" not in directory.user("hand").attributes
