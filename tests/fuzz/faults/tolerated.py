"""Lists the ways in which a run with faults may end differently from the run without faults.

Most differences come from delayed writes; see docs/reference/late-writes.md. In addition, an
owner attribute may be left behind after a failed call to lldap. When an entry is retained or
released, or its object moves to another instance, the operator tries to remove that attribute but
does not wait for an unresponsive lldap.
"""

import re

from tests.fuzz.faults.endstate import differences
from tests.fuzz.faults.workload import UNGUARDED_SUFFIX

_STALE_MARK = (
    r"lldap (user|group) .*: attributes: kubernetes-owner: .* instead of None",
    # If the owner attribute is left behind, the former-owner attribute is not written either.
    r"lldap (user|group) .*: attributes: kubernetes-former-owner: None instead of \[\['(?!taken).*",
)

_UNSEEN = {
    # The operator deletes the group `people` before it sees that another LldapGroup wants that
    # name. The group `staff` is then renamed, instead of being left behind.
    "group-renamed-to-a-taken-name": (r"lldap group staff: None instead of .*",),
}
"""The differences that are allowed if the operator sees an edit too late, by workload."""

# These patterns excuse only the status. The account's actual password must still match.
_PASSWORD_STATE = (
    r"LldapUser .*: status: passwordState: '(Changed|Unknown)' instead of 'Initial'",
    (
        r"LldapUser .*: Ready: \('True', 'Verified', '(.*)\. The account may have a password.*"
        r" instead of \('True', 'Verified', '\1', True\)"
    ),
)

_LANDED = {
    "createUser": (r"lldap user .*: \{.*'uid of nobody'.*\} instead of None",),
    "createGroupWithDetails": (r"lldap group .*: \{.*'uid of nobody'.*\} instead of None",),
    "updateUser": (
        r"lldap user .*: attributes: (?!kubernetes-owner).* instead of None",
        # The delayed write restored an older record of grants. The operator records the grant
        # again, but as `found` instead of `given`, because the account is already a member.
        r"(?:lldap user|LldapUser) .*grants: (\[.*) found (.*\]) instead of \1 given \2",
        # The delayed write replaced the password record with an older version.
        *_PASSWORD_STATE,
        r"lldap user .*: unfinished password: 'revoking' instead of None",
    ),
    "updateGroup": (r"lldap group .*: attributes: (?!kubernetes-owner).* instead of None",),
    "deleteUser": (r"lldap user .*: attributes: .*: None instead of .*",),
    "/auth/opaque/register/finish": (
        r"LldapUser .*: status: passwordModifiedDate: 'another' instead of 'as in lldap'",
        *_PASSWORD_STATE,
    ),
    "addUserAttribute": (r"lldap user attribute .*: .* instead of None",),
    "addGroupAttribute": (r"lldap group attribute .*: .* instead of None",),
    "deleteUserAttribute": (r"lldap user .*: attributes: .*: None instead of .*",),
    "deleteGroupAttribute": (r"lldap group .*: attributes: .*: None instead of .*",),
}
"""The differences that a delayed write may leave behind, by lldap operation."""

# The operator cannot distinguish a delayed lock-out from a change that a user or an admin has made
# in lldap, so it does not undo the lock-out.
_REVOKED_LATE = {
    ("disabled-until-the-first-day", "lldap /auth/opaque/register/finish#1"): (
        r"lldap user .*: password: None instead of 'first-password'",
    ),
    ("group-emptied-and-restored", "lldap removeUserFromGroup bob 5#1"): (
        r"LldapGroup team-a/staff: status: memberCount: 1 instead of 2",
        r"lldap group staff: links: \['alice'\] instead of \['alice', 'bob'\]",
        r"lldap user bob: links: \[\] instead of \['staff'\]",
    ),
}
"""The allowed differences, by the workload that restores access and the delayed revoking call."""

_ORPHANED_SECRET = (r"Secret .*: \{.*'logs in': False\} instead of None",)
# If the operator is forbidden to delete a generated Secret, it revokes the Secret's password and
# emits the event SecretLeft.
_LEFT_SECRET = (r"Secret .*: \{.*/password-revoked': 'true'.*\} instead of None",)
# If the operator cannot annotate the generated Secret, it completes the lock-out and does not retry
# the annotation. test_password_generate.py shows that the password in that Secret no longer works,
# and that the operator generates a new password when the account is enabled again.
_UNMARKED_SECRET = (r"Secret \S+: annotations: \S+/password-revoked: None instead of 'true'",)

LATE = frozenset({"late", "crash-late"})
_CRASHES = frozenset({"crash-before", "crash-after"})


def not_tolerated(plan, expected, found, group_names):
    """Return the differences between two end states that the plan does not excuse.

    `group_names` maps the ids of lldap's groups to their names.
    """
    workload = plan.workload.removesuffix(UNGUARDED_SUFFIX)
    excuses = [*_UNSEEN.get(workload, ()), *(e for f in plan.faults for e in _excused(f))]
    for fault in (each for each in plan.faults if each.do in LATE):
        excuses += _REVOKED_LATE.get((workload, fault.at), ())
        if pair := re.fullmatch(r"lldap addUserToGroup (\S+) (\d+)#\d+", fault.at):
            group = group_names.get(int(pair[2]))
            excuses += map(re.escape, _one_member_more(expected, pair[1].lower(), group))
    patterns = [re.compile(each) for each in excuses]
    different = differences(expected, found)
    return [each for each in different if not any(p.fullmatch(each) for p in patterns)]


def _one_member_more(expected, user, group):
    """Yield the differences from `expected` that adding `user` to `group` would cause.

    `group` is None if the group no longer exists, and then nothing is yielded.
    """
    if group is None:
        return
    added = {f"lldap user {user}": group, f"lldap group {group}": user}
    for key, entry in expected.items():
        if key in added:
            links = entry["links"]
            yield f"{key}: links: {sorted({*links, added[key]})} instead of {links}"
        elif key.startswith("LldapGroup "):
            status = entry.get("status") or {}
            if status.get("uuid") == f"uuid of group {group}":
                count = status.get("memberCount", 0)
                yield f"{key}: status: memberCount: {count + 1} instead of {count}"


def _excused(fault):
    server, _, call = fault.at.partition(" ")
    if fault.do in LATE and re.fullmatch(r"POST \S+/secrets#\d+", call):
        return _ORPHANED_SECRET
    if fault.do == "status-403" and re.fullmatch(r"DELETE \S+/secrets/\S+", call):
        return _LEFT_SECRET
    if fault.do not in _CRASHES and re.fullmatch(r"(GET|PATCH) \S+/secrets/\S+", call):
        return _UNMARKED_SECRET
    if server != "lldap" or fault.do in _CRASHES:
        return ()
    landed = _LANDED.get(re.split("[ #]", call)[0], ()) if fault.do in LATE else ()
    return (*_STALE_MARK, *landed)
