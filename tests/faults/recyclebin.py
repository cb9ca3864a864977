"""Which writes to lldap the recycle bin allows, told without the operator's own code."""

import datetime

from controller.api.names import RECYCLE_BIN_ATTRIBUTE
from lldap.names import BUILT_IN_GROUPS
from tests.faults.stores import annotated, deleting, key_of, mark

_FIELDS = {"LldapUser": "username", "LldapGroup": "displayName"}


def bin_words(row):
    """The attribute of a row that is in the recycle bin, as a dict; empty for any other row."""
    values = row.attributes.get(RECYCLE_BIN_ATTRIBUTE, ()) if row else ()
    return dict(value.split(" ", 1) for value in values)


def against_sweeping(stores, now, kind, row, operation):
    """Why a write for which no object is reconciled must not be made."""
    words = bin_words(row)
    due = "delete-at" if operation.startswith("delete") else "lock-out-at"
    if now < datetime.datetime.fromisoformat(words[due]):
        yield f"{due} has not come"
    if operation == "addUserToGroup":
        yield "the recycle bin gives no access"
    if operation == "deleteUser" and stores.token_rights(words["name"]) == "admin":
        yield "a session with rights is still open"
    if stores.uninstalling(kind):
        yield "this is an uninstall"
    for obj in stores.objects(kind):
        # A lock-out that has begun is completed.
        is_news = "locked-out" not in words or due == "delete-at"
        if is_news and not annotated(obj, "dry-run") and _may_restore({**obj, "kind": kind}, row):
            yield f"{key_of(obj)} has come to restore it"


def against_restoring(stores, obj, row, write):
    """Why the reconcile of an object must not change a row that is in the recycle bin."""
    if not _may_restore(obj, row):
        yield "it is in the recycle bin for others"
    if write.operation == "addUserToGroup":
        number = write.variables["groupId"]
        group = stores.group(number).columns
        if f"group {number} {group['uuid']}" not in row.attributes[RECYCLE_BIN_ATTRIBUTE]:
            yield "the account did not have the group"
        if group["display_name"] in BUILT_IN_GROUPS:
            yield "a built-in group does not come back"
    elif RECYCLE_BIN_ATTRIBUTE not in str(write.variables):
        yield "it is not restored first"


def _may_restore(obj, row):
    words = bin_words(row)
    is_beside = obj["metadata"]["namespace"] == mark(row).namespace
    return (
        obj["spec"].get(_FIELDS.get(obj["kind"]), "").lower() == words["name"].lower()
        and (is_beside or key_of(obj) == words.get("successor"))
        and not deleting(obj)
    )
