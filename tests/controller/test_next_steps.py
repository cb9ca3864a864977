"""Tests that status messages name the obstacle and the next step, and tests the debug log."""

import logging

from controller.api import DRY_RUN_ANNOTATION, PAUSED_ANNOTATION
from tests.support.accounts import attributes


def test_waiting_user_message_names_unready_attribute_schema_and_its_reason(bed):
    bed.schema("badge", kind="Integer")
    bed.settle()
    # Deleting the LldapAttributeSchema leaves the Integer attribute in lldap.
    bed.delete("LldapAttributeSchema", "user-badge")
    bed.settle()
    bed.schema("badge", isList=True)
    bed.user("alice", attributes=attributes(badge=["7"], phone=["1"]))
    bed.run(35)

    assert bed.ready("LldapAttributeSchema", "user-badge") == ("False", "SchemaMismatch")
    differs = (
        "in lldap with attributeType Integer, not String, isList false, not true: make the spec"
    )
    assert differs in bed.message("LldapAttributeSchema", "user-badge")
    assert bed.ready("LldapUser", "alice") == ("False", "DependencyNotReady")
    message = bed.message("LldapUser", "alice")
    assert "Ready for: badge, phone. There is" in message
    assert "LldapAttributeSchema team-a/user-badge (SchemaMismatch)" in message
    assert message.endswith("each missing schema with target User, for the same instance")


def test_waiting_user_message_advises_creating_missing_attribute_schema(bed):
    bed.user("alice", attributes=attributes(phone=["1"]))
    bed.settle()
    assert bed.message("LldapUser", "alice").endswith("with target User, for the same instance")


def test_message_names_pause_or_dry_run_annotation_that_blocks_deletion(bed):
    bed.user("alice")
    bed.user("bob")
    bed.settle()
    bed.annotate("LldapUser", "alice", PAUSED_ANNOTATION)
    bed.annotate("LldapUser", "bob", DRY_RUN_ANNOTATION)
    bed.settle()
    for name in ("alice", "bob"):
        bed.delete("LldapUser", name)
    bed.settle_deletions()
    paused, dry = bed.message("LldapUser", "alice"), bed.message("LldapUser", "bob")
    assert "and its deletion waits, until" in paused
    assert PAUSED_ANNOTATION in paused
    assert "the deletion waits for that" in dry
    assert f"Remove the annotation {DRY_RUN_ANNOTATION}" in dry


def test_paused_user_message_warns_that_spec_disabled_is_not_applied(bed):
    bed.user("alice")
    bed.settle()
    bed.annotate("LldapUser", "alice", PAUSED_ANNOTATION)
    bed.settle()
    assert bed.message("LldapUser", "alice").endswith("is removed")
    bed.merge("LldapUser", "alice", {"spec": {"disabled": True}})
    bed.settle()
    assert bed.message("LldapUser", "alice").endswith("still can, despite spec.disabled")


def test_message_advises_temporary_value_when_emails_or_group_names_are_swapped(bed):
    bed.user("alice")
    bed.user("bob")
    bed.group("one")
    bed.group("two")
    bed.settle()
    bed.user("alice", email="bob@example.org")
    bed.user("bob", email="alice@example.org")
    bed.apply("LldapGroup", "one", {"displayName": "two"})
    bed.apply("LldapGroup", "two", {"displayName": "one"})
    bed.run(5)
    assert bed.ready("LldapUser", "alice") == ("False", "EmailConflict")
    assert "give one of the users a temporary one first" in bed.message("LldapUser", "alice")
    assert bed.ready("LldapGroup", "one") == ("False", "Conflict")
    assert "give one of the groups a temporary one first" in bed.message("LldapGroup", "one")


def test_debug_log_records_reconciles_and_lldap_calls_without_field_values(bed, caplog):
    caplog.set_level(logging.DEBUG)
    bed.user("alice", displayName="a value of hers")
    bed.membership("alice", "staff")
    bed.settle()
    passes = [each.getMessage() for each in caplog.records if each.name == "controller.reconcile"]
    calls = [each.getMessage() for each in caplog.records if each.name == "lldap.session"]
    assert "LldapUser team-a/alice: reason Verified, again when something happens" in passes
    waits = "reason DependencyNotReady, ReasonedError, again in 10 s"
    assert f"LldapMembership team-a/alice-staff: {waits}" in passes
    assert "lldap createUser: ok in 0.000 s" in calls
    assert "lldap /auth/simple/login: ok" in calls
    assert "a value of hers" not in str(passes + calls)
    assert {each.levelno for each in caplog.records if each.name == "lldap.session"} == {10}
