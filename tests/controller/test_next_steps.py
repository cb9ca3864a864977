"""Messages that name what stands in the way and the next step, and what waits without an event."""

import logging

from controller.api import DRY_RUN_ANNOTATION, PAUSED_ANNOTATION
from tests.support.accounts import attributes


def test_who_waits_for_a_schema_that_is_there_is_told_which_and_why(bed):
    bed.schema("badge", kind="Integer")
    bed.settle()
    bed.delete("LldapAttributeSchema", "user-badge")  # the attribute stays in lldap
    bed.settle()
    bed.schema("badge", isList=True)
    bed.user("alice", attributes=attributes(badge=["7"], phone=["1"]))
    bed.run(35)

    assert bed.ready("LldapAttributeSchema", "user-badge") == ("False", "SchemaMismatch")
    differs = "in lldap with attributeType Integer, not String, isList false, not true: declare"
    assert differs in bed.message("LldapAttributeSchema", "user-badge")
    assert bed.ready("LldapUser", "alice") == ("False", "DependencyNotReady")
    message = bed.message("LldapUser", "alice")
    assert "Ready for: badge, phone. There is" in message
    assert "LldapAttributeSchema team-a/user-badge (SchemaMismatch)" in message
    assert message.endswith("each missing schema with target User, for the same instance")


def test_who_waits_for_no_schema_at_all_is_told_to_create_it(bed):
    bed.user("alice", attributes=attributes(phone=["1"]))
    bed.settle()
    assert bed.message("LldapUser", "alice").endswith("with target User, for the same instance")


def test_a_deletion_that_a_pause_or_a_dry_run_holds_says_so(bed):
    bed.user("alice")
    bed.user("bob")
    bed.settle()
    bed.annotate("LldapUser", "alice", PAUSED_ANNOTATION)
    bed.annotate("LldapUser", "bob", DRY_RUN_ANNOTATION)
    bed.settle()
    for name in ("alice", "bob"):
        bed.delete("LldapUser", name)
    bed.settle()
    paused, dry = bed.message("LldapUser", "alice"), bed.message("LldapUser", "bob")
    assert "and its deletion waits, until" in paused
    assert PAUSED_ANNOTATION in paused
    assert "the deletion waits for that" in dry
    assert f"Remove the annotation {DRY_RUN_ANNOTATION}" in dry


def test_a_lock_out_that_a_pause_holds_back_says_so(bed):
    bed.user("alice")
    bed.settle()
    bed.annotate("LldapUser", "alice", PAUSED_ANNOTATION)
    bed.settle()
    assert bed.message("LldapUser", "alice").endswith("is removed")
    bed.merge("LldapUser", "alice", {"spec": {"disabled": True}})
    bed.settle()
    assert bed.message("LldapUser", "alice").endswith("still can, despite spec.disabled")


def test_two_values_that_are_swapped_need_a_temporary_one(bed):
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


def test_the_log_at_debug_has_each_pass_and_each_call(bed, caplog):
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
