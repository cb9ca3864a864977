"""Tests the five minutes of an object of Flux or a Helm hook, and their end, on each real lldap."""

import pytest

from tests.e2e.reallldap.bed import LldapAdmin
from tests.e2e.reallldap.servers import SERVERS, is_before_0_6_4, needs_servers
from tests.e2e.reallldap.sessions import OWN, USER, Browser, session_bed
from tests.support.accounts import refused

pytestmark = [needs_servers, pytest.mark.slow]

KUSTOMIZATION = {"labels": {"kustomize.toolkit.fluxcd.io/name": "people"}}
MARKS = {
    "release": {"labels": {"helm.toolkit.fluxcd.io/name": "people"}},
    "resourceset": {"labels": {"resourceset.fluxcd.controlplane.io/name": "people"}},
    "hook": {"annotations": {"helm.sh/hook": "pre-upgrade"}},
}
NEW_PASSWORD = "/auth/opaque/register/start"


@pytest.fixture(params=SERVERS)
def bed(request):
    with session_bed(request.param) as bed:
        yield bed


def remove(bed, name, marks=KUSTOMIZATION):
    """Let the person join, give their LldapUser a tool's marks, and delete that object."""
    browser = bed.join(name)
    bed.merge(USER, name, {"metadata": marks})
    bed.run(1)
    bed.delete(USER, name)
    bed.run(4)
    assert not bed.exists(USER, name)
    bed.clear_logs()
    return browser


def exists(bed, name):
    return name in LldapAdmin(bed).identities()


def test_object_that_comes_back_keeps_its_password(bed):
    for name, marks in MARKS.items():
        remove(bed, name, marks)
        bed.run(70, step=10)
        bed.user(name, passwordPolicy="GenerateOnce", **marks)
    bed.run(310, step=10)
    assert {name: bed.login(name, OWN) for name in MARKS} == dict.fromkeys(MARKS, 200)


def test_leaver_is_deleted_although_lldap_refuses_a_new_password(bed):
    browser = remove(bed, "bob")
    bed.lldap.hooks.append(refused(NEW_PASSWORD, "not now"))
    bed.run(290, step=10)
    assert bed.login("bob", OWN) == 200
    bed.run(20, step=5)
    assert (exists(bed, "bob"), bed.login("bob", OWN), browser.can_refresh()) == (False, 401, False)
    assert is_before_0_6_4(bed.server.version) or bed.mutations() == ["deleteUser"]


def test_session_of_a_leaver_who_was_an_admin_ends_with_the_account(bed):
    remove(bed, "bob")
    LldapAdmin(bed).add("bob", 1)
    browser = Browser(bed.outside, "bob", OWN)
    LldapAdmin(bed).ask('mutation {removeUserFromGroup(userId: "bob", groupId: 1) {ok}}')
    bed.run(320, step=10)
    assert (exists(bed, "bob"), browser.rights()) == (False, "none")


def test_admin_is_never_deleted_while_a_session_has_its_privileges(bed):
    remove(bed, "bob")
    LldapAdmin(bed).add("bob", 1)
    browser = Browser(bed.outside, "bob", OWN)
    assert browser.rights() == "admin"
    bed.lldap.hooks.append(refusal := refused(NEW_PASSWORD, "not now"))
    bed.run(330, step=10)
    assert exists(bed, "bob") == is_before_0_6_4(bed.server.version)
    bed.lldap.hooks.remove(refusal)
    bed.run(330, step=10)
    assert (exists(bed, "bob"), browser.rights()) == (False, "none")


def test_leaver_is_locked_out_if_lldap_refuses_the_deletion(bed):
    browser = remove(bed, "bob")
    bed.lldap.hooks.append(refused("deleteUser", "not now"))
    bed.run(320, step=10)
    assert (exists(bed, "bob"), bed.login("bob", OWN), browser.rights()) == (True, 401, "none")
