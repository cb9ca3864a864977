"""Tests the advice for an account that was copied together with its owner attribute."""

from uuid import UUID

import pytest

from tests.support.oneadmin import USER, wait

PROBLEM = "its attribute kubernetes-owner names LldapUser people/bob, which has the username bob"
REMEDY = "open erik under Users in lldap's web UI, empty the field Kubernetes-owner"


@pytest.fixture
def copied(cli_bed):
    cli_bed.web_ui.make_user("erik", owner_attr=cli_bed.web_ui.owner_attr("bob"))
    wait(cli_bed.bed)
    return cli_bed


@pytest.mark.parametrize(
    "line",
    [
        "disable erik --yes",
        "disable erik --yes -n elsewhere",
        "disable erik --yes --output accounts",
        "adopt erik --output accounts --invite",
        "adopt --output accounts",
    ],
)
def test_command_fails_and_says_to_empty_the_owner_attribute(copied, line):
    said = copied.must(line, 1)
    assert (PROBLEM in said, REMEDY in said) == (True, True), said
    assert "an object already" not in said
    assert "Apply its file" not in said
    assert not copied.file("erik").exists()


def test_doctor_says_to_empty_the_owner_attribute_and_not_that_an_object_was_deleted(copied):
    said = " ".join(copied.run("doctor").said.split())
    assert (PROBLEM in said, REMEDY in said) == (True, True), said
    assert "whose object was deleted" not in said


def test_conflict_of_the_copys_object_does_not_advise_deleting_the_originals_object(copied):
    copied.bed.user("erik")
    wait(copied.bed)
    message = copied.bed.message(USER, "erik")
    assert (PROBLEM in message, REMEDY in message) == (True, True), message
    assert "Delete one of" not in message
    assert REMEDY in copied.must("disable erik --yes", 1)


def test_copy_can_be_disabled_after_the_advice_and_the_original_is_untouched(copied):
    copied.web_ui.set_owner_attr("erik", "")
    copied.must("disable erik --yes --output accounts")
    assert (copied.logs_in("erik"), copied.logs_in("bob")) == (False, True)


def test_account_whose_owner_was_replaced_by_object_of_same_name_is_not_called_a_copy(cli_bed):
    """The LldapUser people/bob that erik's attribute names is an earlier one, with another uid."""
    uid = cli_bed.bed.get(USER, "bob")["metadata"]["uid"]
    owner_attr = cli_bed.web_ui.owner_attr("bob")
    assert uid in owner_attr
    cli_bed.web_ui.make_user("erik", owner_attr=owner_attr.replace(uid, str(UUID(int=1))))
    wait(cli_bed.bed)
    assert "copied" not in cli_bed.must("disable erik --yes", 1)


def test_group_that_is_about_to_be_renamed_is_not_called_a_copy(cli_bed):
    bed = cli_bed.bed
    bed.group("crew")
    wait(bed)
    bed.annotate("LldapGroup", "crew", "paused")
    wait(bed)
    bed.merge("LldapGroup", "crew", {"spec": {"displayName": "team"}})
    bed.apply("LldapGroup", "second", {"displayName": "crew"})
    wait(bed)
    assert "That object is renaming its group" in bed.message("LldapGroup", "second")
    assert "copied" not in cli_bed.run("adopt --output accounts").said
