"""The operator starts with another LLDAP_VIRTUAL_GROUP_NAMESPACE, as after a slip with Helm."""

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


def test_nobody_loses_a_group_and_the_former_object_names_the_setting(bed):
    assert groups_of(bed, "app") == {READERS}
    assert groups_of(bed, "ann") == {"lldap_admin", "wheel", "club", "all"}
    assert "LLDAP_VIRTUAL_GROUP_NAMESPACE became lldap-system" in bed.message(GROUP, OBJECT)
    restart(bed)
    wait(bed)
    assert bed.condition(USER, "app", "GroupsReady", "auth")["status"] == "True"
    assert bed.ready(GROUP, OBJECT) == ("True", "BuiltIn")


@pytest.mark.parametrize("namespace", ["people", "lldap-system", None])
def test_either_object_can_still_revoke(bed, namespace):
    if namespace:
        bed.merge(GROUP, OBJECT, {"spec": {"allowedNamespaces": ["apps"]}}, namespace)
    else:
        bed.delete(GROUP, OBJECT)
    wait(bed)
    assert groups_of(bed, "app") == set()


def test_under_the_guard_only_a_list_revokes_and_a_deleted_object_admits_nobody(bed):
    restart(bed)
    bed.delete(GROUP, OBJECT)
    wait(bed)
    bed.user("late", "auth", groups=[READERS])
    wait(bed, 700)
    assert Directory(bed).members(READERS) == {"app"}
    bed.merge(GROUP, OBJECT, {"spec": {"allowedNamespaces": []}})
    wait(bed)
    assert Directory(bed).members(READERS) == set()


def test_a_copy_of_the_former_object_keeps_nobody_in_the_group(bed):
    former = bed.get(GROUP, OBJECT)
    metadata = {name: former["metadata"][name] for name in ("name", "annotations")}
    bed.admin.post(bed.path(GROUP, "auth"), former | {"metadata": metadata, "status": {}})
    wait(bed)
    bed.delete(GROUP, OBJECT)
    wait(bed, 700)
    assert groups_of(bed, "app") == set()
