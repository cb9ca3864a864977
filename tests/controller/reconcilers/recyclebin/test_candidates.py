"""Tests which objects hold off the lock-out or the deletion of an entry in the recycle bin."""

import pytest

from controller.api.names import PAUSED_ANNOTATION
from tests.controller.reconcilers.massdeletion.helpers import FLUX, delete, fates, with_ann
from tests.controller.reconcilers.recyclebin.helpers import (
    GROUP,
    USER,
    bed_with_bin,
    is_disabled,
    pass_the_delay,
    resync,
)
from tests.support.access import groups_of
from tests.support.commandline import run_on
from tests.support.directory import Directory

PAUSED = {"annotations": {PAUSED_ANNOTATION: "true"}}


@pytest.fixture
def bed():
    bed = bed_with_bin()
    bed.user("ann")
    bed.group("staff")
    bed.settle()
    return bed


def backup_with_deleted(bed, kind, name):
    """Delete the object, and return a backup of lldap from before the end of the delay."""
    bed.delete(kind, name)
    bed.run(5)
    return bed.lldap.snapshot()


def restore_while_paused(bed, kind, name, backup):
    bed.settle()
    bed.annotate(kind, name, PAUSED_ANNOTATION, "true")
    bed.run(1)
    bed.lldap.restore(backup)
    resync(bed)
    pass_the_delay(bed)


def test_paused_owner_with_a_new_address_keeps_its_account_after_a_database_restore(bed):
    backup = backup_with_deleted(bed, USER, "ann")
    bed.user("ann")
    bed.settle()
    bed.user("ann", email="married@example.org")
    restore_while_paused(bed, USER, "ann", backup)
    assert (fates(bed, ["ann"]), is_disabled(bed, "ann")) == ("b", False)


def test_paused_owner_with_a_new_name_keeps_its_group_after_a_database_restore(bed):
    Directory(bed).add("ann", "staff")
    backup = backup_with_deleted(bed, GROUP, "staff")
    bed.group("staff")
    bed.settle()
    bed.group("staff", displayName="crew")
    restore_while_paused(bed, GROUP, "staff", backup)
    assert groups_of(bed, "ann") == {"staff"}


def test_paused_object_is_named_for_a_held_account_that_was_promoted_meanwhile():
    bed = with_ann(others=3)
    delete(bed, ["ann", "p00", "p01"])
    bed.run(5)
    Directory(bed).add("ann", "lldap_admin")
    bed.user("ann", **PAUSED)
    bed.run(20, step=10)
    said = " ".join(run_on(bed, "deletions", "--confirm", "ann").said.split())
    assert "the paused LldapUser team-a/ann would restore it" in said


def test_object_of_another_person_does_not_hold_off_a_deletion_that_was_meant_to_be_final():
    bed = with_ann()
    delete(bed, ["ann"], gap=3)
    assert run_on(bed, "deletions", "--confirm", "ann").code == 0
    bed.run(5)
    bed.user("ann", email="another@example.org", **PAUSED, **FLUX)
    bed.run(620, step=10)
    assert fates(bed, ["ann"]) == "g"
