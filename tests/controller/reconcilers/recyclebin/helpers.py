"""Provides constants and helper functions for the tests of the recycle bin."""

from tests.support.bed import Bed
from tests.support.commandline import run_on
from tests.support.directory import Directory

DELAY, PERIOD = 60, 5000
USER, GROUP, SCHEMA = "LldapUser", "LldapGroup", "LldapAttributeSchema"
VERIFIED, CONFLICT = ("True", "Verified"), ("False", "Conflict")


def bed_with_bin(**rules):
    return Bed(deletion_delay_seconds=DELAY, recycle_bin_seconds=PERIOD, **rules)


def pass_the_delay(bed):
    bed.run(DELAY + 2, step=DELAY / 2 + 1)


def pass_the_period(bed):
    bed.run(PERIOD + 100, step=PERIOD / 2 + 50)


def resync(bed):
    bed.run(700, step=700)


def lock_out(bed, kind, name):
    bed.settle()
    bed.delete(kind, name)
    pass_the_delay(bed)


def is_disabled(bed, user):
    return Directory(bed).user(user).columns["mail"].endswith("@disabled.invalid")


def rename_in_lldap(bed, old, new):
    with bed.lldap.database() as store:
        key, columns = store.state.groups.keys[old], {"display_name": new}
        store.update(store.state.groups, key, columns=columns, remove=[], insert={})


def purge(bed, **which):
    """Run the `purge` command, and return its exit code and output."""
    ran = run_on(bed, "purge", *(f"--{kind}={name}" for kind, name in which.items()))
    return ran.code, ran.said
