"""Tests deletions while lldap is down because a prune or a namespace deletion stopped it.

lldap cannot start again until its Terminating namespace is gone.
"""

from contextlib import nullcontext
from itertools import pairwise

import pytest

from controller.harness.client import ObjectClient
from controller.reconcilers.common.namespaces import NAMESPACE_CHECK_SECONDS
from sandbox.lldap.faults import refuse
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.lifecycle import VIRTUAL
from tests.support.oneadmin import held
from tests.support.realbed import RealApiServerBed

GUARD = {"mass_deletion_threshold": 3, "deletion_delay_seconds": 300, "recycle_bin_seconds": 9000}
READERS = "lldap_strict_readonly"


@pytest.fixture
def bed(installed_bed, request):
    bed = installed_bed
    is_real = isinstance(bed, RealApiServerBed)
    plane = request.getfixturevalue("installed_plane") if is_real else None
    with plane.namespace_controller() if plane else nullcontext():
        bed.start(settings=GUARD)
        bed.settle()
        yield bed


def namespaces(bed):
    return {each["metadata"]["name"] for each in bed.admin.get("/api/v1/namespaces")["items"]}


@pytest.mark.parametrize("restarts", [False, True], ids=["", "after a restart"])
def test_retained_application_users_do_not_block_namespace_deletion_during_outage(bed, restarts):
    allowed = {"spec": {"allowedNamespaces": ["team-a"]}}
    bed.merge("LldapGroup", "default--lldap-strict-readonly", allowed, VIRTUAL)
    spec = {"deletionPolicy": "Retain", "groups": [READERS]}
    bed.user("authelia", passwordPolicy="Generate", **spec)
    bed.secret("wiki", "the wiki's password")
    bed.user("wiki", passwordPolicy="Manage", passwordSecretRef={"name": "wiki"}, **spec)
    bed.until(lambda: Directory(bed).members(READERS) == {"authelia", "wiki"})
    bed.run(3)
    bed.lldap.hooks.append(refuse)
    if restarts:
        bed.start(settings=GUARD)
    bed.admin.delete("/api/v1/namespaces/team-a")
    bed.until(lambda: "team-a" not in namespaces(bed))
    bed.lldap.hooks.clear()
    bed.until(lambda: bed.operator.gate.is_open)
    bed.settle()
    assert Directory(bed).members(READERS) == {"authelia", "wiki"}


def test_already_deleted_retained_user_does_not_block_namespace_deletion_during_outage(bed):
    bed.user("authelia", passwordPolicy="Generate", deletionPolicy="Retain")
    bed.until(lambda: bed.current("LldapUser", "authelia") == ("True", "Verified"))
    bed.lldap.hooks.append(refuse)
    bed.delete("LldapUser", "authelia")
    bed.run(40, step=20)
    assert bed.ready("LldapUser", "authelia")[1] == "LldapUnavailable"
    bed.admin.delete("/api/v1/namespaces/team-a")
    bed.until(lambda: "team-a" not in namespaces(bed))


@pytest.mark.parametrize("restarts", [False, True], ids=["", "after a restart"])
def test_mass_deletion_guard_holds_users_pruned_while_lldap_is_down(bed, restarts):
    """The hold reaches its threshold of three only if it counts svc-authelia."""
    homes = {"alice": "team-a", "bob": "team-a", "svc-authelia": "team-b"}
    bed.user("alice", passwordPolicy="GenerateOnce", deletionPolicy="Retain")
    bed.user("bob", passwordPolicy="GenerateOnce", deletionPolicy="Delete")
    bed.user("svc-authelia", "team-b", passwordPolicy="Generate", deletionPolicy="Retain")
    bed.until(lambda: all(bed.current("LldapUser", *each)[0] == "True" for each in homes.items()))
    bed.lldap.set_password("bob", "what bob chose")
    bed.lldap.hooks.append(refuse)
    if restarts:
        bed.start(settings=GUARD)
    for each in homes.items():
        bed.delete("LldapUser", *each)
    bed.run(60, step=30)
    bed.lldap.hooks.clear()
    bed.until(lambda: not any(bed.exists("LldapUser", *each) for each in homes.items()))
    bed.run(600, step=200)
    assert held(bed) == {"bob"}
    assert bed.login("bob", "what bob chose") == 200


def test_deleted_users_share_one_namespace_check_without_delaying_namespace_deletion(monkeypatch):
    bed, checks, admit = Bed(installed=True, **GUARD), [], ObjectClient.admit
    names = ("authelia", "wiki", "forge")
    for name in names:
        bed.user(name, passwordPolicy="Generate", deletionPolicy="Retain")
    bed.until(lambda: all(bed.current("LldapUser", name)[0] == "True" for name in names))
    bed.lldap.hooks.append(refuse)
    bed.until(lambda: not bed.operator.gate.is_open)

    def record_check(*args):
        checks.append(bed.clock.monotonic())
        return admit(*args)

    monkeypatch.setattr(ObjectClient, "admit", record_check)
    for name in names:
        bed.delete("LldapUser", name)
        bed.run(4)
    bed.until(lambda: len(checks) >= 4)
    assert {later - earlier for earlier, later in pairwise(checks)} == {NAMESPACE_CHECK_SECONDS}
    bed.admin.delete("/api/v1/namespaces/team-a")
    bed.run(NAMESPACE_CHECK_SECONDS)
    assert not any(bed.exists("LldapUser", name) for name in names)
