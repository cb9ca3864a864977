"""Tests restoring objects from a backup, which gives them new uids and no status.

The operator must update only its own bookkeeping attributes in lldap.
"""

import pytest

from controller.api import KINDS
from controller.configuration.values import Adoption
from tests.support.bed import CLUSTER, Bed
from tests.support.directory import Directory, invitation, owner_attr

SECRET = {"name": "pw", "key": "password"}
LOGINS = {"alice": "first-password", "bob": "first-password", "carol": "carols-own-password"}
NAMES = {"LldapUser": ("alice", "bob", "carol", "old"), "LldapGroup": ("devs", "hand")}


def fill(bed):
    """Create objects of all kinds, with both created and adopted accounts and groups.

    The accounts use the password policies Manage, InitialOnly and Ignore. The user carol then
    changes her own password.
    """
    directory = Directory(bed)
    directory.make_user("old", owner_attr=invitation("old"))
    directory.make_group("hand", owner_attr=invitation("hand"))
    bed.secret("pw", b"first-password")
    bed.schema("costcenter")
    for name, policy in (("alice", "Manage"), ("bob", "InitialOnly"), ("carol", "InitialOnly")):
        bed.user(
            name,
            passwordPolicy=policy,
            passwordSecretRef=SECRET,
            displayName=name.title(),
            attributes=[{"name": "costcenter", "value": ["7"]}],
        )
    bed.user("old")
    bed.group("devs")
    bed.group("hand")
    bed.membership("alice", "devs")
    bed.membership("old", "hand")
    bed.settle()
    bed.run(35)
    bed.lldap.set_password("carol", LOGINS["carol"])
    bed.run(700)
    assert ready(bed)


def backup(bed):
    """Return the manifests that a generic backup tool keeps, with finalizers but no status."""
    kept = []
    for kind in KINDS:
        path = f"/apis/lldap-operator.lukidoescode.com/v1alpha1/{kind.plural}"
        for item in bed.admin.get(path)["items"]:
            if item["metadata"]["namespace"] == "team-a":
                names = ("name", "namespace", "labels", "annotations", "finalizers")
                metadata = {k: v for k, v in item["metadata"].items() if k in names}
                kept.append({**item, "kind": kind.kind, "metadata": metadata, "status": {}})
    return kept


def restore(bed, objects):
    """Create the objects in reverse order, so that they come before their dependencies."""
    bed.secret("pw", b"first-password")
    for obj in reversed(objects):
        body = {k: v for k, v in obj.items() if k != "status"}
        body["apiVersion"] = "lldap-operator.lukidoescode.com/v1alpha1"
        bed.admin.post(bed.path(obj["kind"], "team-a"), body)


def lose(bed, objects):
    """Delete the objects without running their finalizers, as if etcd had been lost."""
    for obj in objects:
        name = obj["metadata"]["name"]
        bed.merge(obj["kind"], name, {"metadata": {"finalizers": None}})
        bed.delete(obj["kind"], name)


def ready(bed):
    states = [bed.ready(obj["kind"], obj["metadata"]["name"]) for obj in backup(bed)]
    assert len(states) == 9
    return all(state == ("True", "Verified") for state in states)


def check(bed, before):
    assert ready(bed)
    # Ids, uuids, members, passwords and password dates are unchanged.
    assert Directory(bed).kept() == before
    # The operator rewrites six owner attributes, two records of group grants, and the password
    # record of the account with passwordPolicy Manage.
    assert sorted(bed.mutations()) == ["updateGroup"] * 2 + ["updateUser"] * 7
    assert not any("register" in operation for operation in bed.operations())
    directory = Directory(bed)
    for kind, names in NAMES.items():
        read = directory.owner_attr if kind == "LldapUser" else directory.group_owner_attr
        for name in names:
            uid = bed.get(kind, name)["metadata"]["uid"]
            origin = "adopted" if name in {"old", "hand"} else "created"
            cluster = bed.operator.settings.cluster
            assert read(name) == owner_attr(uid, name, origin=origin, cluster=cluster)
            assert bed.get(kind, name)["status"]["origin"].lower() == origin
    for name, password in LOGINS.items():
        assert bed.login(name, password) == 200


@pytest.mark.parametrize("running", [True, False])
def test_objects_restored_into_same_cluster_reclaim_their_accounts_and_groups(running):
    bed = Bed()
    fill(bed)
    before, objects = Directory(bed).kept(), backup(bed)
    lose(bed, objects)
    if running:
        bed.settle()
    bed.clock.advance(3600)
    restore(bed, objects)
    bed.start(settings={"adoption": Adoption.NEVER})
    bed.clear_logs()
    bed.run(35)
    check(bed, before)
    bed.clear_logs()
    bed.run(700)
    assert bed.mutations() == []


def test_objects_restored_into_new_cluster_reclaim_entries_if_old_one_is_listed_as_dead():
    old = Bed()
    fill(old)
    before, objects = Directory(old).kept(), backup(old)
    state = old.lldap.snapshot()

    dead = frozenset({CLUSTER})
    new = Bed(cluster="cluster-2", dead_clusters=dead, adoption=Adoption.NEVER)
    new.lldap.restore(state)
    new.clock.advance(7200)
    restore(new, objects)
    new.start()
    new.clear_logs()
    new.run(35)
    check(new, before)


def test_objects_restored_into_new_cluster_conflict_if_old_one_is_not_listed_as_dead():
    old = Bed()
    fill(old)
    state, objects = old.lldap.snapshot(), backup(old)
    new = Bed(cluster="cluster-2", adoption=Adoption.ALWAYS)
    new.lldap.restore(state)
    restore(new, objects)
    new.start()
    before = Directory(new).dump()
    new.run(35)
    for kind, names in NAMES.items():
        for name in names:
            assert new.ready(kind, name) == ("False", "Conflict")
    assert Directory(new).dump() == before
