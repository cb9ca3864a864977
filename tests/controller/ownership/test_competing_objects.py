"""Tests which LldapUser owns an account when several namespaces name the same username."""

import pytest

from controller.api import DRY_RUN_ANNOTATION, INSTANCE_LABEL, RECONCILE_AT_ANNOTATION
from controller.configuration.values import Adoption
from tests.support.directory import Directory


@pytest.mark.parametrize(("first", "second"), [("team-a", "team-b"), ("team-b", "team-a")])
def test_namespace_order_decides_owner_when_two_users_are_created_in_same_second(
    bed, first, second
):
    bed.user("eva", first)
    bed.user("eva", second)
    bed.settle()
    assert bed.ready("LldapUser", "eva", "team-a") == ("True", "Verified")
    assert bed.ready("LldapUser", "eva", "team-b") == ("False", "Conflict")


def test_current_owner_keeps_account_when_older_user_names_same_username(bed):
    bed.user("eva", "team-a", labels={INSTANCE_LABEL: "other"})
    bed.clock.advance(5)
    bed.user("eva", "team-b")
    bed.settle()
    # Removing the label moves the older LldapUser to this operator instance.
    bed.user("eva", "team-a")
    bed.settle()
    assert bed.ready("LldapUser", "eva", "team-b") == ("True", "Verified")
    assert bed.ready("LldapUser", "eva", "team-a") == ("False", "Conflict")


def test_newer_user_with_same_username_gets_conflict_and_never_writes_to_lldap(bed):
    bed.user("eva", "team-b", email="eva@first.example")
    bed.settle()
    bed.clock.advance(5)
    bed.user("eva", "team-a", email="eva@second.example")
    bed.settle()
    assert bed.ready("LldapUser", "eva", "team-b") == ("True", "Verified")
    assert bed.ready("LldapUser", "eva", "team-a") == ("False", "Conflict")
    assert "LldapUser team-b/eva" in bed.message("LldapUser", "eva", "team-a")
    assert Directory(bed).user("eva").columns["mail"] == "eva@first.example"
    before = Directory(bed).dump()
    bed.clear_logs()
    bed.user("eva", "team-a", email="mallory@second.example", displayName="Mallory")
    # 700 seconds include one periodic resync.
    bed.run(700)
    bed.annotate("LldapUser", "eva", RECONCILE_AT_ANNOTATION, "now")
    bed.settle()
    bed.delete("LldapUser", "eva", "team-a")
    bed.settle()
    assert not bed.exists("LldapUser", "eva", "team-a")
    assert bed.mutations() == []
    assert Directory(bed).dump() == before


def test_older_user_in_dry_run_does_not_block_newer_user_with_same_username(bed):
    dry = {DRY_RUN_ANNOTATION: "true"}
    bed.user("eva", "team-a", annotations=dry)
    bed.settle()
    bed.clock.advance(5)
    bed.user("eva", "team-b")
    bed.settle()
    assert bed.ready("LldapUser", "eva", "team-b") == ("True", "Verified")
    bed.apply("LldapUser", "eva", bed.get("LldapUser", "eva")["spec"], annotations={})
    bed.settle()
    assert bed.ready("LldapUser", "eva", "team-a") == ("False", "Conflict")


def test_owner_in_dry_run_keeps_account_after_owner_attribute_is_removed(bed):
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    bed.user("eva", "team-a")
    bed.settle()
    dry = {DRY_RUN_ANNOTATION: "true"}
    bed.user("eva", "team-a", annotations=dry)
    bed.settle()
    Directory(bed).set_owner_attr("eva", None)
    bed.run(700)
    bed.user("eva", "team-b")
    bed.settle()
    assert bed.ready("LldapUser", "eva", "team-b") == ("False", "Conflict")
    assert Directory(bed).owner_attr("eva") is None
