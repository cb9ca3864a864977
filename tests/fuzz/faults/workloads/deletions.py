"""Workloads that delete objects under each deletion policy, or delete CRDs and namespaces."""

from tests.fuzz.faults.bed import GONE_SECONDS
from tests.fuzz.faults.workload import workload
from tests.fuzz.faults.workloads.users import foreign

USER, GROUP = "LldapUser", "LldapGroup"
SECRET = {
    "passwordPolicy": "Manage",
    "passwordSecretRef": {"name": "pw", "key": "password"},
}


@workload()
def user_deleted(bed):
    foreign(bed)
    bed.user("alice")
    yield
    bed.delete(USER, "alice")


@workload()
def user_deleted_soon_after_it_was_created(bed):
    foreign(bed)
    bed.secret("pw", b"first-password")
    yield
    bed.user("alice", **SECRET)
    bed.step()
    bed.step()
    bed.delete(USER, "alice")


@workload()
def user_retained(bed):
    foreign(bed)
    bed.user("alice", deletionPolicy="Retain")
    yield
    bed.delete(USER, "alice")


@workload()
def adopted_user_left(bed):
    foreign(bed)
    bed.directory.make_user("alice")
    bed.user("alice")
    yield
    bed.delete(USER, "alice")


@workload()
def user_created_again(bed):
    foreign(bed)
    bed.secret("pw", b"first-password")
    bed.user("alice", **SECRET)
    yield
    bed.delete(USER, "alice")
    yield
    bed.user("alice", firstName="New", **SECRET)


@workload()
def user_retained_and_created_again(bed):
    foreign(bed)
    bed.user("alice", deletionPolicy="Retain")
    yield
    bed.delete(USER, "alice")
    yield
    bed.user("alice", deletionPolicy="Delete")
    yield
    bed.wait_until_ready(USER, "alice")
    bed.delete(USER, "alice")


@workload()
def user_whose_policy_changes_late(bed):
    foreign(bed)
    bed.user("alice", deletionPolicy="Delete")
    yield
    bed.user("alice", deletionPolicy="Retain")
    bed.delete(USER, "alice")


@workload()
def group_deleted(bed):
    foreign(bed)
    bed.user("alice")
    bed.group("staff")
    bed.settle()
    bed.membership("alice", "staff")
    yield
    bed.delete(GROUP, "staff")


@workload()
def group_retained(bed):
    foreign(bed)
    bed.group("staff", deletionPolicy="Retain")
    yield
    bed.delete(GROUP, "staff")


def one_of_each(bed):
    foreign(bed)
    bed.schema("room", deletionPolicy="Delete")
    bed.settle()
    bed.user("alice", deletionPolicy="Delete")
    bed.group("staff", deletionPolicy="Delete")
    bed.settle()
    bed.membership("alice", "staff", deletionPolicy="Delete")


@workload(rests=False)
def crds_deleted(bed):
    """Delete the CRDs. This counts as an uninstall, so nothing may be deleted in lldap."""
    one_of_each(bed)
    yield
    for plural in ("lldapusers", "lldapgroups", "lldapmemberships", "lldapattributeschemas"):
        bed.admin.delete(
            "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/"
            f"{plural}.lldap-operator.lukidoescode.com"
        )


@workload(rests=False)
def operators_namespace_deleted(bed):
    """Delete the operator's namespace, then the objects. This counts as an uninstall."""
    namespace = "/api/v1/namespaces/lldap-system"
    one_of_each(bed)
    # In a cluster, the operator's Pod keeps its namespace Terminating. The emulator has no Pods.
    held = {"metadata": {"finalizers": ["example.org/running-pod"]}}
    bed.admin.patch(namespace, held, content_type="application/merge-patch+json")
    yield
    bed.admin.delete(namespace)
    bed.delete("LldapMembership", "alice-staff")
    bed.delete(USER, "alice")
    bed.delete(GROUP, "staff")
    bed.delete("LldapAttributeSchema", "user-room")


@workload()
def tenants_namespace_deleted(bed):
    """Delete a tenant's namespace. This is not an uninstall, so its lldap entries are deleted."""
    one_of_each(bed)
    bed.user("bob", "team-b")
    yield
    bed.admin.delete("/api/v1/namespaces/team-a")


@workload(each=("demoted", "disabled", "retained"))
def protected_user_deleted_and(bed, remedy):
    """Delete the LldapUser of an admin who was made in lldap, and end the wait as it advises."""
    bed.group("staff")
    bed.user("alice", groups=["staff"])
    bed.settle()
    bed.directory.add("alice", "lldap_admin")
    bed.work(700)
    yield
    bed.delete(USER, "alice")
    bed.work(GONE_SECONDS, until=lambda: not bed.directory.members("staff"))
    yield
    if remedy == "demoted":
        with bed.safety.disturbed():
            bed.directory.remove("alice", "lldap_admin")
        bed.expect("alice", groups=None)
    elif remedy == "disabled":
        bed.merge(USER, "alice", {"spec": {"disabled": True}})
        bed.expect("alice", groups=None)
    else:
        bed.merge(USER, "alice", {"spec": {"deletionPolicy": "Retain"}})
        bed.expect("alice", groups=["lldap_admin", "staff"])
