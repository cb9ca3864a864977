"""Objects out of a backup: other uids, no status. lldap stays as it is, but for the marks."""

import pytest

from controller.api import KINDS
from controller.configuration.values import Adoption
from tests.support.bed import CLUSTER, Bed
from tests.support.directory import Directory, owner_attr

SECRET = {"name": "pw", "key": "password"}
LOGINS = {"alice": "first-password", "bob": "first-password", "carol": "carols-own-password"}
NAMES = {"LldapUser": ("alice", "bob", "carol", "old"), "LldapGroup": ("devs", "hand")}


def fill(bed):
    """All kinds, created and adopted, every password policy; carol changed her own password."""
    directory = Directory(bed)
    directory.make_user("old")
    directory.make_group("hand")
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
    """What a tool that knows nothing of us keeps: manifests, finalizers among them."""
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
    """Put them back, the dependents first."""
    bed.secret("pw", b"first-password")
    for obj in reversed(objects):
        body = {k: v for k, v in obj.items() if k != "status"}
        body["apiVersion"] = "lldap-operator.lukidoescode.com/v1alpha1"
        bed.admin.post(bed.path(obj["kind"], "team-a"), body)


def lose(bed, objects):
    """The objects go without any finalizer having its way, as with a lost etcd."""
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
    assert Directory(bed).kept() == before  # ids, uuids, members, passwords and their dates
    # These are six owner attributes, two records of grants and the password record of Manage.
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
def test_objects_restored_into_the_same_cluster_take_everything_back(running):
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


def test_objects_restored_into_a_new_cluster_take_everything_back():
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


def test_without_the_word_that_the_old_cluster_is_dead_nothing_is_taken():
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
