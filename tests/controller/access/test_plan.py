"""Tests the access plan that is computed from an account's groups and record of grants.

The operator runs in these tests only to fill the caches that the plan reads.
"""

from dataclasses import replace

import pytest

from controller.access.grants import LOGOUT_DUE, Grant, GrantRecord, Source, format_record
from controller.access.plan import plan_access
from controller.access.privileges import privilege_gained
from controller.api.names import GRANTS_ATTRIBUTE


def plan_with(bed, name, **recorded):
    """Return alice's access plan as if her only recorded grant were for the group `name`."""
    bed.settle()
    view = bed.operator.reconcilers.cache_view()
    user, group = view.mirror.user("alice"), view.mirror.group_by_name(name)
    grant = Grant(group_id=group.id, group_uuid=group.uuid, name=name, **recorded)
    values = {GRANTS_ATTRIBUTE: format_record(GrantRecord({group.id: (grant,)}))}
    return plan_access(view, replace(user, attributes={**user.attributes, **values}))


NAMED = {"source": Source.GROUPS, "namespace": "team-a"}

# fmt: off
# In each case alice has a recorded grant for a group that she is no longer in. The expected pair
# says whether the plan still revokes the group, and whether the grant stays recorded until then.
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
def test_plan_keeps_grant_of_removed_admin_until_revocation_has_run(
    bed, directory, name, recorded, expected
):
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
def test_privilege_gained_reports_adopted_account_in_group_closed_to_namespace(
    bed, directory, named, added_in_lldap, gained
):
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
