"""Tests that the current code reads the recycle bin entries of release 0.3.0."""

import pytest

from tests.compat.upgrade.releases import upgrade
from tests.controller.reconcilers.recyclebin.helpers import (
    CONFLICT,
    DELAY,
    GROUP,
    PERIOD,
    USER,
    VERIFIED,
    bed_with_bin,
    lock_out,
)
from tests.support import accounts
from tests.support.access import generate, groups_of, password_in
from tests.support.directory import Directory

pytestmark = pytest.mark.slow

RULES = {"deletion_delay_seconds": DELAY, "recycle_bin_seconds": PERIOD}
KEY = {"attributes": accounts.attributes(key=["ssh-ed25519 AAAA"])}


def fill_the_bin(bed):
    """Delete the user dana and the group staff, and wait until their deletion delay has ended.

    Before the deletion, ida joins staff through spec.groups, and bob and dana are added to staff
    directly in lldap.
    """
    directory = Directory(bed)
    bed.schema("key")
    bed.group("staff")
    bed.user("ida", groups=["staff"])
    bed.user("dana", **KEY, **generate("dana"))
    bed.settle()
    directory.make_user("bob", "staff")
    directory.make_group("club", "dana")
    directory.add("dana", "staff")
    lock_out(bed, USER, "dana")
    lock_out(bed, GROUP, "staff")


def test_recycle_bin_entries_of_0_3_0_give_no_access_and_are_restorable_after_upgrade(running):
    bed = bed_with_bin()
    directory = Directory(bed)
    with running("0.3.0", bed, **RULES) as old:
        fill_the_bin(old)
        old.user("sam")
        old.settle()
        old.delete(USER, "sam")
        old.settle()
    assert len(groups_of(bed, "bob")) == 1
    upgrade(bed, **RULES)
    assert (groups_of(bed, "bob"), groups_of(bed, "ida")) == (set(), set())
    assert not bed.exists("Secret", "dana")
    # Release 0.3.0 did not record the e-mail address of a deleted account, so dana is restored with
    # any address. sam still had his address at the upgrade, so a different address is a conflict.
    bed.user("dana", email="new@example.org", **generate("dana"))
    bed.user("sam", email="another@example.org")
    bed.group("staff")
    bed.run(2)
    assert (bed.ready(USER, "dana"), bed.ready(USER, "sam")) == (VERIFIED, CONFLICT)
    assert directory.members("staff") == {"bob", "dana", "ida"}
    assert directory.members("club") == {"dana"}
    assert "key" in directory.user("dana").attributes
    assert bed.login("dana", password_in(bed, "dana")) == 200
