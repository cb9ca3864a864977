"""Tests the upgrade from 0.15.0 and the way back, for SSH keys, admins and objects from Git."""

import pytest

from controller.api.names import FLUX_LABEL
from lldap.sshkeys import MARK
from tests.compat.upgrade.features import USER, VERIFIED
from tests.compat.upgrade.releases import upgrade, work
from tests.support.accounts import registrations
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.sshkeys import KEYS, key, working

pytestmark = pytest.mark.slow

OWN_KEYS = "gitkeys"
DECLARED = {"attributes": [{"name": KEYS, "value": [key("work")]}]}


def keys(bed):
    attributes = Directory(bed).user("mia").attributes
    return [*attributes[KEYS], *attributes[OWN_KEYS]]


def test_keys_end_with_the_upgrade_and_nothing_is_lost_on_the_way_back(running):
    bed = Bed()
    with running("0.15.0", bed) as old:
        old.schema(KEYS, isList=True)
        old.schema(OWN_KEYS, isList=True, isVisible=True, isEditable=True)
        old.user("mia", **DECLARED, disabled=True)
        old.run(5)
        Directory(bed).set_attribute("mia", OWN_KEYS, key("home"))
        work(old)
        assert len(working(keys(bed))) == 2
    bed.clear_logs()
    upgrade(bed)
    assert (working(keys(bed)), registrations(bed)) == ([], 0)

    with running("0.15.0", bed) as old:
        old.user("mia", **DECLARED)
        work(old)
        assert old.ready(USER, "mia") == VERIFIED
    declared, own = keys(bed)
    assert (declared, own.replace(MARK, ""), working([own])) == (key("work"), key("home"), [])
    upgrade(bed)
    assert keys(bed) == [key("work"), key("home")]


def test_blocked_lock_out_takes_effect_with_the_upgrade_and_holds_after_the_way_back(running):
    bed = Bed()
    with running("0.15.0", bed) as old:
        old.user("ann")
        old.run(5)
        Directory(bed).add("ann", "lldap_admin")
        bed.lldap.set_password("ann", "her own password")
        old.user("ann", disabled=True)
        work(old)
        assert old.ready(USER, "ann") == ("False", "ProtectedAccount")
    upgrade(bed)
    assert (bed.login("ann", "her own password"), Directory(bed).members("lldap_admin")) == (
        401,
        {"admin"},
    )
    with running("0.15.0", bed) as old:
        work(old)
        assert old.ready(USER, "ann") == ("True", "Disabled")


@pytest.mark.parametrize("returns", [False, True])
def test_previous_release_finishes_or_restores_an_entry_in_its_five_minutes(running, returns):
    bed = Bed()
    bed.user("ann", labels={FLUX_LABEL: "people"})
    bed.run(5)
    uuid = Directory(bed).uuid("ann")
    bed.delete(USER, "ann")
    bed.run(60, step=5)
    assert Directory(bed).has_user("ann")
    with running("0.15.0", bed) as old:
        if returns:
            old.user("ann")
        work(old)
    assert (Directory(bed).has_user("ann") and Directory(bed).uuid("ann") == uuid) == returns


@pytest.mark.parametrize("cause", ["disabled", "inherited", "deleting"])
def test_admin_keeps_access_after_the_first_step_of_the_upgrade_page(running, cause):
    bed = Bed()
    with running("0.15.0", bed) as old:
        if cause == "inherited":
            old.user("ann", disabled=True, deletionPolicy="Retain")
            old.run(5)
            old.delete(USER, "ann")
            old.run(5)
        old.user("ann")
        old.run(5)
        Directory(bed).add("ann", "lldap_admin")
        bed.lldap.set_password("ann", "her own password")
        old.run(30)
        if cause == "disabled":
            old.user("ann", disabled=True)
        elif cause == "deleting":
            old.user("ann", expiresAt="2001-01-01")
            old.run(5)
            old.delete(USER, "ann")
        old.run(40)
        assert old.ready(USER, "ann") == ("False", "ProtectedAccount")
        spec = {"disabled": False, "expiresAt": None}
        if cause == "deleting":
            spec["deletionPolicy"] = "Retain"
        old.merge(USER, "ann", {"spec": spec})
        work(old)
    upgrade(bed)
    assert bed.login("ann", "her own password") == 200
    assert "ann" in Directory(bed).members("lldap_admin")
