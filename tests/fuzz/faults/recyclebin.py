"""Checks writes to lldap against the rules of the recycle bin, independently of the operator."""

import datetime

from controller.api.names import GRANTS_ATTRIBUTE, RECYCLE_BIN_ATTRIBUTE
from lldap.names import BUILT_IN_GROUPS
from tests.fuzz.faults.stores import annotated, deleting, grants, key_of, owner_attr

_FIELDS = {"LldapUser": "username", "LldapGroup": "displayName"}
# The clock of a FaultBed moves by at most this much in one step.
_LONGEST_STEP = datetime.timedelta(seconds=60)


def bin_words(row):
    """Return the recycle bin attribute of an account or group as a dict, empty if it has none."""
    values = row.attributes.get(RECYCLE_BIN_ATTRIBUTE, ()) if row else ()
    return dict(value.split(" ", 1) for value in values)


def against_sweeping(bed, kind, row, operation):
    """Yield the reasons why the recycle bin must not lock out or delete the entry `row` now.

    The operator makes these writes without reconciling a Kubernetes object.
    """
    stores, now, words = bed.safety.stores, bed.clock.now(), bin_words(row)
    due = "delete-at" if operation.startswith("delete") else "lock-out-at"
    if now < datetime.datetime.fromisoformat(words[due]):
        yield f"{due} has not come"
    is_late = now > datetime.datetime.fromisoformat(words["lock-out-at"]) + _LONGEST_STEP
    if is_late and "locked-out" not in words and not bed.injector.hit:
        yield "the lock-out comes late, although no fault has delayed it"
    if operation == "addUserToGroup":
        yield "the recycle bin gives no access"
    if operation == "deleteUser" and stores.token_outlasts_deletion(words["name"]):
        yield "a session with rights is still open"
    if stores.uninstalling(kind):
        yield "this is an uninstall"
    for obj in stores.objects(kind):
        # A new object for this entry prevents its deletion and the start of its lock-out. The
        # operator may still finish a lock-out that has already begun.
        is_news = "locked-out" not in words or due == "delete-at"
        if is_news and not annotated(obj, "dry-run") and _may_restore({**obj, "kind": kind}, row):
            yield f"{key_of(obj)} has come to restore it"
        elif operation == "deleteUser" and not annotated(obj, "dry-run") and _names(obj, kind, row):
            yield f"{key_of(obj)} waits for it"


def against_erasing(stores, row, sent):
    """Yield the reasons why an account must not be updated when no object is being reconciled.

    For an account outside the recycle bin, the only allowed update erases the grants of groups that
    are deleted, or are locked out in the recycle bin.
    """
    inserted = {each["name"]: each["value"] for each in sent["insertAttributes"]}
    if {*inserted, *sent["removeAttributes"]} != {GRANTS_ATTRIBUTE}:
        yield "no object asks for it"
    before, after = grants(row.attributes), grants(inserted)
    for number in {*before, *after}:
        group = stores.group(number)
        is_erased = number not in after and (group is None or "locked-out" in bin_words(group))
        if before.get(number) != after.get(number) and not is_erased:
            yield f"group {number} is not in the recycle bin"


def against_restoring(stores, obj, row, write):
    """Yield the reasons why reconciling `obj` must not change an entry in the recycle bin."""
    if not _may_restore(obj, row):
        yield "it is in the recycle bin for others"
    if write.operation == "addUserToGroup":
        number = write.variables["groupId"]
        group, user = stores.group(number).columns, stores.user(write.variables["userId"]).columns
        noted = {each.removeprefix("retained-") for each in row.attributes[RECYCLE_BIN_ATTRIBUTE]}
        if not noted & {f"group {number} {group['uuid']}", f"member {user['uuid']}"}:
            yield "the account did not have the group"
        if group["display_name"] in BUILT_IN_GROUPS:
            yield "a built-in group does not come back"
    elif RECYCLE_BIN_ATTRIBUTE not in str(write.variables):
        yield "it is not restored first"


def _may_restore(obj, row):
    words = bin_words(row)
    is_beside = obj["metadata"]["namespace"] == owner_attr(row).namespace
    return _names(obj, obj["kind"], row) and (is_beside or key_of(obj) == words.get("successor"))


def _names(obj, kind, row):
    name = obj["spec"].get(_FIELDS.get(kind), "")
    return name.lower() == bin_words(row)["name"].lower() and not deleting(obj)
