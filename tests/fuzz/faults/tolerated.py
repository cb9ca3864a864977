"""What may differ from the end of the undisturbed run, because it is promised no better.

docs/reliability.md has the writes that land late. Besides: Retain, a release and a
change of instance take the mark off without waiting for an lldap that does not answer, so that a
mark that no object needs any more may stay.
"""

import re

from tests.fuzz.faults.endstate import differences

_STALE_MARK = (
    r"lldap (user|group) .*: attributes: kubernetes-owner: .* instead of None",
    # The mark that stays says what the note would have said.
    r"lldap (user|group) .*: attributes: kubernetes-former-owner: None instead of \[\['(?!taken).*",
)

_UNSEEN = {
    # Nobody knew that the other group waits for this name: it takes it by a rename afterwards.
    "group-renamed-to-a-taken-name": (r"lldap group staff: None instead of .*",),
}
"""By the workload, what is so when an object or an edit of it was not seen in time."""

# The password itself is compared all the same.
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
        # An older record replaced it: the grant is recorded anew, for an account that is a member.
        r"(?:lldap user|LldapUser) .*grants: (\[.*) found (.*\]) instead of \1 given \2",
        # An older record of the password replaced the present one.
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
"""By the operation that landed late, what stays of it."""

# Nothing tells a lock-out that lands late from what a person or an admin has done in lldap.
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
"""By the workload that gives access back, and the call that takes it away."""

_ORPHANED_SECRET = (r"Secret .*: \{.*'logs in': False\} instead of None",)
# Without the right to delete it, its password is revoked and the event SecretLeft says so.
_LEFT_SECRET = (r"Secret .*: \{.*/password-revoked': 'true'.*\} instead of None",)

LATE = frozenset({"late", "crash-late"})
_CRASHES = frozenset({"crash-before", "crash-after"})


def not_tolerated(plan, expected, found, group_names):
    """The differences of two ends that nothing in the plan excuses. `group_names` are by id."""
    excuses = [*_UNSEEN.get(plan.workload, ()), *(e for f in plan.faults for e in _excused(f))]
    for fault in (each for each in plan.faults if each.do in LATE):
        excuses += _REVOKED_LATE.get((plan.workload, fault.at), ())
        if pair := re.fullmatch(r"lldap addUserToGroup (\S+) (\d+)#\d+", fault.at):
            group = group_names.get(int(pair[2]))
            excuses += map(re.escape, _one_member_more(expected, pair[1].lower(), group))
    patterns = [re.compile(each) for each in excuses]
    different = differences(expected, found)
    return [each for each in different if not any(p.fullmatch(each) for p in patterns)]


def _one_member_more(expected, user, group):
    """The differences that this user in this group makes. A group that is gone is None."""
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
    if server != "lldap" or fault.do in _CRASHES:
        return ()
    landed = _LANDED.get(re.split("[ #]", call)[0], ()) if fault.do in LATE else ()
    return (*_STALE_MARK, *landed)
