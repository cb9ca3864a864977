"""What follows from an account's record and groups. The test bed only fills the caches."""

from dataclasses import replace

import pytest

from controller.access.grants import LOGOUT_DUE, Grant, GrantRecord, Source, format_record
from controller.access.plan import plan_access
from controller.access.privileges import privilege_gained
from controller.api.names import GRANTS_ATTRIBUTE


def plan_with(bed, name, **recorded):
    """Plan for alice, as if this was all that her record says."""
    bed.settle()
    view = bed.operator.reconcilers.cache_view()
    user, group = view.mirror.user("alice"), view.mirror.group_by_name(name)
    grant = Grant(group_id=group.id, group_uuid=group.uuid, name=name, **recorded)
    values = {GRANTS_ATTRIBUTE: format_record(GrantRecord({group.id: (grant,)}))}
    return plan_access(view, replace(user, attributes={**user.attributes, **values}))


NAMED = {"source": Source.GROUPS, "namespace": "team-a"}

# fmt: off
# alice is not in the group: whether a revocation is due, and whether the entry stays until then.
LEFT_OVER = {
    "a logout that is due is made up for":
        ("lldap_admin", {"source": Source.SESSION, "by": LOGOUT_DUE}, (True, True)),
    "the note of an open session stays":
        ("lldap_admin", {"source": Source.SESSION}, (False, True)),
    "only a revocation erases a reason that gave rights":
        ("lldap_admin", NAMED, (True, True)),
    "a group that only looks built in has given none":
        ("lldap_admin ", NAMED, (False, False)),
}
# fmt: on


@pytest.mark.parametrize(("name", "recorded", "expected"), LEFT_OVER.values(), ids=list(LEFT_OVER))
def test_the_record_of_a_group_that_the_account_has_left(bed, directory, name, recorded, expected):
    directory.make_group("lldap_admin ")
    bed.user("alice")
    plan = plan_with(bed, name, **recorded)
    assert (bool(plan.leave), not plan.changes_record) == expected


@pytest.mark.parametrize(
    ("named", "added_in_lldap", "gained"),
    [
        ("lldap_admin", None, ""),
        (None, "lldap_admin", "is in a built-in group of lldap"),
        (None, "open", ""),
        (None, "closed", "is in a group of another namespace"),
        ("included", None, ""),
    ],
)
def test_what_a_namespace_gains_by_adopting(bed, directory, named, added_in_lldap, gained):
    bed.settle()
    allowed = {"allowedNamespaces": ["team-a"]}
    bed.merge("LldapGroup", "default--lldap-admin", {"spec": allowed}, "lldap-system")
    bed.group("open", "team-b", **allowed)
    bed.group("included", "team-b", **allowed)
    bed.group("closed", "team-b", includeGroups=["included"])
    bed.user("alice", groups=[named] if named else [])
    bed.run(3)
    if added_in_lldap:
        directory.add("alice", added_in_lldap)
        bed.start()
        bed.settle()
    view = bed.operator.reconcilers.cache_view()
    assert privilege_gained(view, "team-a", view.mirror.user("alice")) == gained
