"""Tests that the dry-run message and the events of a deleted LldapUser describe the outcome."""

import pytest

from controller.api import PAUSED_ANNOTATION
from tests.support.bed import Bed
from tests.support.directory import Directory

PAUSED = {"annotations": {PAUSED_ANNOTATION: "true"}}


@pytest.mark.parametrize(
    ("heir", "group", "words", "events"),
    [
        ({}, "club", "hand user alice over to team-a/alice2", {"HandedOver"}),
        ({}, "lldap_admin", "leave user alice in lldap", {"LeftAlone"}),
        (PAUSED, "club", "wait while LldapUser team-a/alice2 is paused or in dry-run", set()),
        (None, "club", "delete user alice (its password is destroyed at once)", {"Deleted"}),
    ],
)
def test_dry_run_of_user_deletion_predicts_the_real_outcome(heir, group, words, events):
    bed = Bed()
    Directory(bed).make_group("club")
    bed.user("alice")
    bed.settle()
    Directory(bed).add("alice", group)
    if heir is not None:
        bed.user("alice", object="alice2", **heir)
    bed.annotate("LldapUser", "alice", "dry-run")
    bed.delete("LldapUser", "alice")
    bed.settle_deletions()
    assert f"would do: {words};" in bed.message("LldapUser", "alice")
    bed.annotate("LldapUser", "alice", "dry-run", None)
    bed.settle_deletions()
    assert {"HandedOver", "LeftAlone", "Deleted"} & set(bed.events.reasons()) == events


def test_deleting_user_that_does_not_own_its_account_emits_event_naming_the_owner():
    bed = Bed()
    bed.user("alice")
    bed.settle()
    bed.user("alice", "team-b")
    bed.settle()
    bed.delete("LldapUser", "alice", "team-b")
    bed.settle()
    (note,) = {note for _, _, reason, note in bed.events.seen if reason == "LeftAlone"}
    assert note.startswith("user alice stays in lldap: it belongs to team-a/alice (cluster ")
