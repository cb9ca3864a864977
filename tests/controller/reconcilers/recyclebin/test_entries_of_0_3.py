"""Entries that 0.3.0 stored follow today's rules, and 0.3.0 reads the entries of today."""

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
    pass_the_delay,
    pass_the_period,
)
from tests.support import accounts
from tests.support.access import generate, groups_of, password_in
from tests.support.directory import Directory

pytestmark = pytest.mark.slow

RULES = {"deletion_delay_seconds": DELAY, "recycle_bin_seconds": PERIOD}
KEY = {"attributes": accounts.attributes(key=["ssh-ed25519 AAAA"])}


def fill_the_bin(bed):
    """dana and staff are past their delay. ida is in staff by her spec, bob and dana by hand."""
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


def test_the_entries_of_the_release_give_no_access_and_are_restored_whole(running):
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
    # The release noted no address. That of sam was still there when the delay ended.
    bed.user("dana", email="new@example.org", **generate("dana"))
    bed.user("sam", email="another@example.org")
    bed.group("staff")
    bed.run(2)
    assert (bed.ready(USER, "dana"), bed.ready(USER, "sam")) == (VERIFIED, CONFLICT)
    assert directory.members("staff") == {"bob", "dana", "ida"}
    assert directory.members("club") == {"dana"}
    assert "key" in directory.user("dana").attributes
    assert bed.login("dana", password_in(bed, "dana")) == 200


@pytest.mark.parametrize("then", ["restored", "deleted", "upgraded again"])
def test_the_release_reads_the_entries_of_today(running, then):
    bed = bed_with_bin()
    directory = Directory(bed)
    fill_the_bin(bed)
    bed.user("kim", deletionPolicy="Retain")
    lock_out(bed, USER, "kim")
    before = directory.dump()
    with running("0.3.0", bed) as old:
        pass_the_delay(old)
        assert directory.dump() == before
        if then == "deleted":
            pass_the_period(old)
            assert (directory.has_user("dana"), len(old.operator.mirror.groups())) == (False, 4)
        elif then == "restored":
            old.group("staff")
            old.user("dana", **generate("dana"))
            old.user("kim")
            old.run(2)
            assert old.get(USER, "kim")["status"]["origin"] == "Created"
            assert old.login("dana", password_in(old, "dana")) == 200
            # The release does not know the list of a group's members.
            assert directory.members("staff") == {"dana", "ida"}
    if then == "upgraded again":
        upgrade(bed, **RULES)
        bed.group("staff")
        bed.run(2)
        assert directory.members("staff") == {"bob", "ida"}
