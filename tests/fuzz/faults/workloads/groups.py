"""Workloads that create, update, rename and delete LldapGroups, including built-in groups."""

from controller.api import API_VERSION
from tests.fuzz.faults.workload import workload
from tests.fuzz.faults.workloads.users import foreign

KIND = "LldapGroup"


def _named(bed, name, **spec):
    """Apply the LldapGroup `team` with `name` as its displayName."""
    bed.apply(KIND, "team", {"displayName": name, **spec})


@workload()
def group_created(bed):
    foreign(bed)
    yield
    bed.group("Staff")


@workload()
def group_with_attributes_updated(bed):
    foreign(bed)
    bed.schema("floor", target="Group")
    bed.schema("size", target="Group", kind="Integer")
    bed.settle()
    bed.group("staff", attributes=[{"name": "floor", "value": ["1"]}])
    yield
    bed.group("staff", attributes=[{"name": "size", "value": ["007"]}])
    yield
    bed.group("staff")


@workload()
def group_renamed(bed):
    foreign(bed)
    _named(bed, "staff")
    bed.user("alice")
    bed.settle()
    bed.membership("alice", "staff")
    yield
    _named(bed, "people")


@workload()
def group_renamed_to_a_taken_name(bed):
    foreign(bed)
    _named(bed, "staff")
    bed.group("people")
    yield
    _named(bed, "People")
    yield
    bed.delete(KIND, "people")


@workload()
def two_groups_change_names(bed):
    foreign(bed)
    _named(bed, "staff")
    bed.group("people")
    yield
    bed.apply(KIND, "people", {"displayName": "staff"})
    yield
    _named(bed, "people")
    yield
    bed.apply(KIND, "people", {"displayName": "crowd"})


@workload()
def group_renamed_in_lldap(bed):
    foreign(bed)
    _named(bed, "staff")
    yield
    with bed.lldap.database() as store:
        key = store.state.groups.keys["staff"]
        store.update(
            store.state.groups, key, columns={"display_name": "stuff"}, remove=[], insert={}
        )


@workload()
def group_deleted_in_lldap(bed):
    foreign(bed)
    bed.user("alice")
    _named(bed, "staff")
    bed.settle()
    bed.membership("alice", "staff")
    yield
    bed.directory.delete_group("staff")


@workload()
def built_in_group_edited_and_deleted(bed):
    yield
    name = "default--lldap-admin"
    bed.merge(KIND, name, {"spec": {"displayName": "mine"}}, "lldap-system")
    yield
    bed.delete(KIND, name, "lldap-system")


@workload()
def object_of_a_built_in_group(bed):
    """Apply a tenant's LldapGroup for lldap_admin, which the operator refuses, then delete it."""
    foreign(bed)
    yield
    bed.group("lldap_admin")
    yield
    bed.delete(KIND, "lldap-admin")


@workload()
def group_created_again(bed):
    foreign(bed)
    bed.group("staff")
    yield
    bed.delete(KIND, "staff")
    yield
    bed.group("staff")


@workload()
def group_generated(bed):
    """Create an LldapGroup with `attributes: null`, which is the same as omitting the field."""
    foreign(bed)
    yield
    bed.admin.post(
        bed.path(KIND, "team-a"),
        {
            "apiVersion": API_VERSION,
            "kind": KIND,
            "metadata": {"name": "staff"},
            "spec": {"displayName": "staff", "attributes": None},
        },
    )
