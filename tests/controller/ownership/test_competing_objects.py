"""One flat space: of all objects that name a target, in any namespace, one has it."""

import pytest

from controller.api import DRY_RUN_ANNOTATION, INSTANCE_LABEL, RECONCILE_AT_ANNOTATION
from tests.support.directory import Directory


@pytest.mark.parametrize(("first", "second"), [("team-a", "team-b"), ("team-b", "team-a")])
def test_two_of_one_second_are_ordered_by_namespace_and_name(bed, first, second):
    bed.user("eva", first)
    bed.user("eva", second)
    bed.settle()
    assert bed.ready("LldapUser", "eva", "team-a") == ("True", "Verified")
    assert bed.ready("LldapUser", "eva", "team-b") == ("False", "Conflict")


def test_who_has_the_account_keeps_it_against_an_older_object(bed):
    bed.user("eva", "team-a", labels={INSTANCE_LABEL: "other"})
    bed.clock.advance(5)
    bed.user("eva", "team-b")
    bed.settle()
    bed.user("eva", "team-a")  # the older one gets this instance's label now
    bed.settle()
    assert bed.ready("LldapUser", "eva", "team-b") == ("True", "Verified")
    assert bed.ready("LldapUser", "eva", "team-a") == ("False", "Conflict")


def test_the_older_object_has_the_account_and_nothing_that_the_other_does_touches_lldap(bed):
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
    bed.run(700)  # past the resync
    bed.annotate("LldapUser", "eva", RECONCILE_AT_ANNOTATION, "now")
    bed.settle()
    bed.delete("LldapUser", "eva", "team-a")
    bed.settle()
    assert not bed.exists("LldapUser", "eva", "team-a")
    assert bed.mutations() == []
    assert Directory(bed).dump() == before


def test_an_object_in_dry_run_claims_nothing(bed):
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


def test_an_object_that_has_the_account_keeps_it_in_dry_run(bed):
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
