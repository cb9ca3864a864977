"""Checks that statuses, dry-run messages and the output of `access` are true.

They are compared with a model that has already been found to match lldap.
"""

import re
from typing import NamedTuple

from tests.fuzz.sequences.access.passwords import GENERATING, OWN
from tests.fuzz.sequences.access.state import (
    BUILT_IN,
    GROUPS,
    HAND,
    INCLUDED,
    LOST,
    RETAINED,
    SPEC,
    USERS,
    VALUES,
    WRITTEN,
    pair_of,
)


class Status(NamedTuple):
    """The parts of an object's status that are compared with the model."""

    is_ready: bool = False
    reason: str = ""
    message: str = ""
    groups_ready: bool = False
    password_state: str = ""
    # Whether `status.passwordResetAt` equals the annotation reset-password-at.
    is_reset: bool = False
    # `status.memberCount` minus the real number of members in lldap.
    miscounted: int = 0


NONE = Status()


def false_statuses(model, statuses):
    """Return a message for each status that contradicts the model.

    A Ready object must match lldap, and an object that nothing blocks must be Ready.
    """
    wrong = [f"gone too early: {name}" for name in model.objects.keys() - statuses.keys()]
    for name, status in statuses.items():
        obj = model.objects.get(name)
        if not obj and not name.endswith("-generated"):
            wrong.append(f"still there: {name}")
        elif obj and obj.resting:
            if status.reason != {"paused": "Paused", "dry-run": "DryRun"}[obj.resting]:
                wrong.append(f"{name} says {status.reason}, but it is {obj.resting}")
        elif obj and obj.deleted:
            wrong += [f"{name} is Ready, but it is being deleted"] if status.is_ready else []
            if obj.waits_for_admin and status.reason != "ProtectedAccount":
                wrong.append(f"{name} says {status.reason}, but it waits for an admin")
        else:
            check = _user if name in USERS else _membership if "-" in name else _group
            wrong += [f"{name} says {status.reason}, but {x}" for x in check(model, name, status)]
    return wrong


def _user(model, user, status):
    obj, account = model.objects[user], model.entries[user]
    named = obj.spec.get("groups") or ()
    missing = [g for g in named if not model.reasons[user, g] or model.entries[g].binned]
    if status.groups_ready and missing and not model.locks_out(obj):
        yield f"GroupsReady is True without {missing[0]}"
    if status.is_reset and (obj.wants_reset or obj.ignores_reset):
        yield "passwordResetAt names a reset that was not done"
    if status.reason == "Progressing":
        yield "it has had time"
    elif not status.is_ready:
        if not (_may_wait(model, user) or model.protectors(user) or model.denied & set(named)):
            yield "nothing is in its way"
    elif status.reason in {"Disabled", "Expired"}:
        if not (obj.spec.get("disabled") if status.reason == "Disabled" else model.expired(obj)):
            yield "its spec does not"
        if any(model.reasons[user, each] for each in GROUPS + BUILT_IN):
            yield "it has a group"
    elif model.locks_out(obj) or account.disabled:
        yield "it is to be disabled"
    else:
        yield from _password(model, user, status)
        yield from (f"it does not name {each}" for each in missing if each not in status.message)


def _may_wait(model, user):
    is_needed = model.is_owed_password(user) or model.policy(user) in GENERATING
    return is_needed and not (model.can_use_secret(user) or model.entries[user].disabled)


def _password(model, user, status):
    account = model.entries[user]
    if model.is_owed_password(user) and not model.can_use_secret(user):
        yield "it has no Secret for its password"
    if status.password_state == "Initial" and account.password == OWN:
        yield "its password is not the first one"
    if status.password_state == "Changed" and account.password not in {None, OWN}:
        yield "nobody has changed its password"


def _membership(model, name, status):
    user, group = pair_of(name)
    obj, why = model.objects.get(name), model.reasons[user, group]
    expired = obj and model.expired(obj)
    if status.reason == "Verified" and (expired or not why):
        yield "it has expired" if expired else "the user is not in the group"
    if status.reason in {"Disabled", "Expired"} and not expired:
        person = model.objects.get(user)
        if not (person and (person.resting or model.locks_out(person))):
            yield "neither it nor its user is"
    is_alone = len(model.memberships(user, group)) == 1
    is_plain = obj and is_alone and not obj.misnamed and model.acting(user) and model.acting(group)
    if not status.is_ready and is_plain and why and model.allows(group, user):
        yield "nothing is in its way"


def _group(model, group, status):
    obj = model.objects[group]
    included = obj.spec.get("includeGroups") or ()
    if status.is_ready and status.miscounted and group in GROUPS:
        yield f"its memberCount is off by {status.miscounted}"
    if not status.is_ready and not included:
        yield "nothing is in its way"
    for other in included if status.is_ready else ():
        if not (model.owner(other) and model.allows(group, other)):
            yield f"it cannot include {other}"


WHY = {
    "added in lldap": {HAND, RETAINED},
    "spec.groups": {SPEC},
    "LldapMembership": {WRITTEN, LOST, RETAINED},
    "includes": {INCLUDED},
}


def false_access(model, rows):
    """Yield the errors in the rows that `lldap-operator access` printed.

    The rows must list exactly the model's members, each with a cause that the model also has.
    """
    for (user, group), why in model.reasons.items():
        row = rows.get((user, group), {"member": False})
        if row["member"] != bool(why):
            yield f"access is wrong about: {user} is in {group}"
        elif why:
            said, person = " ".join(row["reasons"]), model.owner(user)
            # Once `spec.groups` names the group, the operator also manages a member that was added
            # in lldap.
            true = why | {SPEC} if person and group in person.admitted else why
            if not any(words in said for words, kinds in WHY.items() if true & kinds):
                yield f"access says of {user} in {group}: {said}; the model has {sorted(why)}"
            if "added in lldap" in said and not why & WHY["added in lldap"]:
                yield f"access takes {user} in {group} for added in lldap"


class Change(NamedTuple):
    """The facts and the causes of memberships, before and after a dry-run annotation is removed."""

    before: set
    after: set
    reasons_before: dict
    reasons_after: dict


def false_preview(name, message, change, status):
    """Return the errors in an object's dry-run message.

    The message must name the changes that the object made after the dry-run ended. It must not
    predict a change of members or a failure that did not happen.
    """
    happened = change.before ^ change.after
    # Ignore the text of a Warning, because it gives advice and predicts no change.
    message = re.sub(r"warn \w+: .*", "", message)
    words = set(re.findall(r"\w+", re.sub(r"x+\b", "", message)))
    wrong = [
        f"does not name: {fact}"
        for fact, wanted in _effects(name, change)
        if fact in happened and not words & wanted
    ]
    said = re.findall(r"(?:add|take) (\w+) (to|out of) (\w+)", message)
    for (user, group), verb in {(user, group): verb for user, verb, group in said}.items():
        fact = f"{user} is in {group.rstrip('x')}"
        if user in USERS and (fact in change.after) != (verb == "to"):
            wrong.append(f"is wrong about: {fact}")
    failure = re.search(r"(?:would fail:|report) (\w+)", message)
    expected = failure and failure[1]
    if re.search(r"wait until user \w+ is no longer in", message):
        expected = "ProtectedAccount"
    fails = status.reason if status != NONE and not status.is_ready else None
    if expected != fails and not (fails == "Deleting" and not expected):
        wrong.append(f"expects {expected or 'no failure'}, not {status.reason}")
    return [f"the dry-run of {name} {each}" for each in wrong]


def _effects(name, change):
    """Yield each fact that the object may change, with the words that would announce the change."""
    yield f"{name} exists", {"create", "delete", "recycle", "restore"}
    if f"{name} exists" in change.before - change.after:
        return
    for value in (*VALUES, "by hand"):
        yield f"{name} has the attribute {value}", {"phone", "room", "create"}
    if name in USERS:
        for password in ("her own password", f"Secret {name}-1", f"Secret {name}-2"):
            yield f"{name} logs in with {password}", {"password", "Secret", "recycle"}
            yield f"{password} exists", {"Secret", "recycle"}
    for (user, group), after in change.reasons_after.items():
        fact, before = f"{user} is in {group}", change.reasons_before[user, group]
        if name == user and (SPEC in before | after or not after):
            yield fact, {group, "recycle"}
        elif (name == group and after <= {INCLUDED}) or pair_of(name) == (user, group):
            yield fact, {user}
