"""Tests who can log in during the deletion delay, and that the delay can be ended.

The operator runs as a process, on a real API server and a real lldap.
"""

import shlex
from contextlib import ExitStack

import pytest

from tests.e2e.reallldap.installation import SECONDS, Installation
from tests.e2e.reallldap.people import GROUP, OWN, USER
from tests.e2e.reallldap.recyclebin import recycled_names
from tests.e2e.reallldap.servers import VERSIONS, needs_servers
from tests.support.docpages import DOCS, blocks
from tests.support.envtest import wait_until

pytestmark = [needs_servers, pytest.mark.envtest, pytest.mark.slow]

PEOPLE = ("ann", "ben")
# `Installation` turns off polls and resyncs.
DEFAULTS = {"RESYNC_SECONDS": "600"}


@pytest.fixture
def site(installed_plane, tmp_path):
    """Return an installation with the default settings, and two people in the group staff."""
    with ExitStack() as stack:
        site = Installation(stack, installed_plane, VERSIONS[-1], tmp_path, **DEFAULTS)
        site.group("staff")
        for name in PEOPLE:
            site.user(name, groups=["staff"])
            site.wait(USER, name)
            site.set_password(name, OWN)
        wait_until(lambda: site.ldap.members("staff") == {*PEOPLE}, "both have joined", SECONDS)
        yield site


def delete(site, *objects):
    for each in objects:
        site.delete(*each)
    wait_until(lambda: not any(site.exists(*each) for each in objects), "they are gone", SECONDS)


def delete_everything(site):
    delete(site, *((USER, name) for name in PEOPLE), (GROUP, "staff"))
    assert recycled_names(site.by_hand, "") == {*PEOPLE, "staff"}


def test_recycle_bin_without_an_explicit_delay_keeps_the_password(site):
    with site.configured(LLDAP_RECYCLE_BIN_SECONDS="30d"):
        delete(site, (USER, "ann"))
        assert "can still log in" in site.command("deletions")[1]
        site.user("ann", groups=["staff"])
        site.wait(USER, "ann")
        assert site.binds("ann", OWN)


def test_newcomer_with_the_username_of_a_leaver_gets_a_new_account_only_after_a_purge(site):
    uuid = site.by_hand.identities()["ann"]
    delete_everything(site)
    site.user("ann", email="another-ann@example.org")
    wait_until(
        lambda: site.current(USER, "ann")[1] in {"Conflict", "Verified"}, "a result", SECONDS
    )
    assert site.current(USER, "ann")[1] == "Conflict"
    assert "keeps its password until 20" in site.message(USER, "ann")

    assert site.command("purge", "--user", "user/ann")[0] == 0
    site.wait(USER, "ann")
    assert site.by_hand.identities()["ann"] != uuid
    assert not site.binds("ann", OWN)


def test_admin_and_team_can_each_lock_out_one_person_during_the_delay(site):
    delete_everything(site)
    assert site.command("deletions", "--confirm", "ann")[0] == 0
    wait_until(lambda: not site.binds("ann", OWN), "ann is locked out", SECONDS)
    assert site.binds("ben", OWN)

    site.user("ben", groups=["staff"], disabled=True)
    site.wait(USER, "ben", "Disabled")
    assert not site.binds("ben", OWN)


def test_people_who_were_deleted_just_before_the_uninstall_cannot_log_in_after_it(site):
    """Run the page's commands for the operator's Pod, wait as it says, and stop the operator."""
    delete_everything(site)
    for block in blocks(DOCS / "run/uninstall.md"):
        if words := shlex.split(block.text.partition(" -- lldap-operator ")[2]):
            assert site.command(*words)[0] == 0

    def has_ended():
        rows = [each for each in site.command("deletions")[1].splitlines() if "/" in each]
        return [each.split("  ")[-1].strip() for each in rows] == ["emptied", *["disabled"] * 2]

    wait_until(has_ended, "every row says disabled or emptied", SECONDS)
    site.operator.kill()
    assert not any(site.binds(name, OWN) for name in PEOPLE)
    assert not any(site.ldap.attribute(name, "memberOf") for name in PEOPLE)
