"""Tests that a leftover annotation costs no account, and a former cluster id keeps no access.

The operator runs as a process, on a real API server and a real lldap.
"""

from contextlib import ExitStack

import pytest

from controller.api.names import SUCCESSOR_ANNOTATION
from tests.e2e.reallldap.installation import SECONDS, Installation
from tests.e2e.reallldap.people import MEMBERSHIP, OWN, USER
from tests.e2e.reallldap.servers import VERSIONS, needs_servers
from tests.support.envtest import wait_until

pytestmark = [needs_servers, pytest.mark.envtest, pytest.mark.slow]

SETTINGS = {"LLDAP_ALLOW_UNMANAGED_REFERENCES": "true"}


@pytest.fixture(scope="module")
def site(installed_plane, tmp_path_factory):
    with ExitStack() as stack:
        folder = tmp_path_factory.mktemp("site")
        yield Installation(stack, installed_plane, VERSIONS[-1], folder, **SETTINGS)


def delete(site, kind, name, namespace=""):
    site.delete(kind, name, namespace)
    wait_until(lambda: not site.exists(kind, name, namespace), f"{name} is gone", SECONDS)


def test_account_survives_a_move_and_two_renames_with_the_same_successor_annotation(site):
    moved = {"annotations": {SUCCESSOR_ANNOTATION: "team-b/carol"}}
    site.user("carol", "team-a", **moved)
    site.wait(USER, "carol", namespace="team-a")
    site.set_password("carol", OWN)
    old = ("carol", "team-a")
    for name in ("carol", "carol-2", "carol-3"):
        site.user("carol", "team-b", object=name, **moved)
        site.wait(USER, name, "Conflict", "team-b")
        assert ("is the named successor" in site.message(USER, name, "team-b")) == (name == "carol")
        delete(site, USER, *old)
        site.wait(USER, name, namespace="team-b")
        assert site.binds("carol", OWN)
        old = (name, "team-b")
    delete(site, USER, *old)


def test_deleted_membership_ends_under_a_new_cluster_id(site):
    def restart(name, **environ):
        site.operator.kill()
        site.operator = site.start(name, **environ)

    def is_in(group):
        return any(f"cn={group}," in each for each in site.ldap.attribute("guest", "memberOf"))

    site.by_hand.make_user("guest")
    for group in ("wiki", "chat"):
        site.by_hand.make_group(group)
    restart("default id")
    site.membership("guest", "wiki")
    site.wait(MEMBERSHIP, "guest-wiki")

    restart("home", LLDAP_CLUSTER_ID="home")
    delete(site, MEMBERSHIP, "guest-wiki")
    assert not is_in("wiki")
    site.membership("guest", "chat")
    site.wait(MEMBERSHIP, "guest-chat")

    restart("office", LLDAP_CLUSTER_ID="office")
    delete(site, MEMBERSHIP, "guest-chat")
    assert is_in("chat")
    wait_until(lambda: site.notes("guest-chat", "Retained"), "the Warning is sent", SECONDS)
    assert "guest in chat" in site.command("doctor")[1]

    restart("listed", LLDAP_CLUSTER_ID="office", LLDAP_DEAD_CLUSTERS="home")
    wait_until(lambda: not is_in("chat"), "guest has left chat", SECONDS)
