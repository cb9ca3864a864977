"""Tests a restart with a changed LLDAP_VIRTUAL_GROUP_NAMESPACE, as after a mistake in Helm."""

import pytest

from tests.support.access import groups_of
from tests.support.directory import Directory
from tests.support.oneadmin import GROUP, USER, one_admin_bed, restart, wait

OBJECT, READERS = "default--lldap-strict-readonly", "lldap_strict_readonly"


@pytest.fixture
def bed():
    bed = one_admin_bed()
    bed.merge(GROUP, OBJECT, {"spec": {"allowedNamespaces": ["auth"]}})
    bed.user("app", "auth", groups=[READERS], passwordPolicy="Generate")
    Directory(bed).make_group("club")
    bed.group("wheel", includeGroups=["lldap_admin"])
    bed.group("all", includeGroups=["club"])
    bed.user("ann", groups=["lldap_admin", "club"])
    wait(bed)
    bed.start()
    wait(bed, 700)
    return bed


def test_changing_virtual_group_namespace_keeps_members_and_names_setting_in_status(bed):
    assert groups_of(bed, "app") == {READERS}
    assert groups_of(bed, "ann") == {"lldap_admin", "wheel", "club", "all"}
    assert "LLDAP_VIRTUAL_GROUP_NAMESPACE became lldap-system" in bed.message(GROUP, OBJECT)
    restart(bed)
    wait(bed)
    assert bed.condition(USER, "app", "GroupsReady", "auth")["status"] == "True"
    assert bed.ready(GROUP, OBJECT) == ("True", "BuiltIn")


@pytest.mark.parametrize("namespace", ["people", "lldap-system", None])
def test_built_in_group_object_in_former_or_current_namespace_can_revoke_access(bed, namespace):
    if namespace:
        bed.merge(GROUP, OBJECT, {"spec": {"allowedNamespaces": ["apps"]}}, namespace)
    else:
        bed.delete(GROUP, OBJECT)
    wait(bed)
    assert groups_of(bed, "app") == set()


def test_deleting_built_in_group_object_under_deletion_guard_keeps_but_adds_no_members(bed):
    restart(bed)
    bed.delete(GROUP, OBJECT)
    wait(bed)
    bed.user("late", "auth", groups=[READERS])
    wait(bed, 700)
    assert Directory(bed).members(READERS) == {"app"}
    bed.merge(GROUP, OBJECT, {"spec": {"allowedNamespaces": []}})
    wait(bed)
    assert Directory(bed).members(READERS) == set()


def test_copy_of_former_built_in_group_object_does_not_keep_members_in_group(bed):
    former = bed.get(GROUP, OBJECT)
    metadata = {name: former["metadata"][name] for name in ("name", "annotations")}
    bed.admin.post(bed.path(GROUP, "auth"), former | {"metadata": metadata, "status": {}})
    wait(bed)
    bed.delete(GROUP, OBJECT)
    wait(bed, 700)
    assert groups_of(bed, "app") == set()
