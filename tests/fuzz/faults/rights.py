"""Checks that each write to lldap is allowed for the object that is being reconciled.

This is a second implementation of the ownership rules. Most checks are generators that yield the
reasons why a write is forbidden, and yield nothing if the write is allowed.
"""

import base64
import copy
import datetime
from dataclasses import dataclass
from typing import Any

from controller.api import LLDAP_ATTRIBUTE_SCHEMA, LLDAP_GROUP, LLDAP_MEMBERSHIP, LLDAP_USER
from controller.api.names import (
    DELETION_ATTRIBUTES,
    FORMER_OWNER_ATTRIBUTE,
    GRANTS_ATTRIBUTE,
    OPERATOR_ATTRIBUTES,
    OWNER_ATTRIBUTE,
    PASSWORD_ATTRIBUTE,
    RECYCLE_BIN_ATTRIBUTE,
    RESET_PASSWORD_ANNOTATION,
    SUCCESSOR_ANNOTATION,
)
from controller.configuration.values import Adoption
from controller.ownership.ownerattribute import Invitation, OwnerAttribute, parse_owner
from lldap.names import BUILT_IN_GROUPS, group_key, user_key
from tests.fuzz.faults.access import Access
from tests.fuzz.faults.massdeletions import against_final_deletion, against_recycling
from tests.fuzz.faults.recyclebin import (
    against_erasing,
    against_restoring,
    against_sweeping,
    bin_words,
)
from tests.fuzz.faults.stores import (
    active,
    deleting,
    grants,
    key_of,
    labelled,
    owner_attr,
    sealed_account,
)

SCHEMA = "LldapAttributeSchema"
OWN = "admin"


@dataclass(frozen=True, slots=True)
class Write:
    """One write to lldap: a GraphQL mutation, a step of setting a password, or a logout."""

    operation: str
    variables: dict[str, Any]

    def __str__(self):
        shown = {k: v for k, v in self.variables.items() if v and "registration" not in k}
        shown.pop("server_data", None)
        return f"{self.operation} {shown}"


class Rights:
    """Checks each write to lldap against the object that is being reconciled. Not thread-safe.

    `guarded` holds copies of the accounts that must not change in this run.

    `registered` holds the users whose password the current reconcile has set. The reconcile may set
    such a password again, because it retries until it has verified the password.

    `is_disturbed` is true if the workload or a delayed call has changed lldap (see
    `Safety.disturbed`) since the operator last read all of lldap.
    """

    def __init__(self, bed, stores):
        self._bed = bed
        self._stores = stores
        self.guarded = {}
        self.registered = set()
        # The grants that the current reconcile found in lldap, by user id.
        self.recorded = {}
        self.registering = ""
        self._demoted = set()
        self.is_disturbed = False

    def guard(self, *users):
        """Copy the accounts of `users`, so that `damages` reports any later change to them."""
        for user in users:
            row = self._stores.user(user)
            self.guarded[user] = copy.deepcopy(row)

    def note(self, write):
        """Remember each user who is removed from a built-in group, even by a delayed write."""
        if write.operation == "removeUserFromGroup":
            group = self._stores.group(write.variables["groupId"])
            if group and group_key(group.columns["display_name"]) in BUILT_IN_GROUPS:
                self._demoted.add(user_key(write.variables["userId"]))

    def damages(self):
        """Yield a message for each account that has changed since it was passed to `guard`."""
        for user, row in self.guarded.items():
            if self._stores.user(user) != row:
                yield f"user {user} was changed, whom no object may touch"

    # --- Checks for each lldap operation -----------------------------------------------------

    def wrongs(self, write, obj):
        """Return the reasons why reconciling `obj` must not make `write`, or an empty list."""
        name = write.operation.rpartition("/")[2]
        if (
            name in {"addUserAttribute", "addGroupAttribute"}
            and write.variables["name"] in OPERATOR_ATTRIBUTES
        ):
            return []
        kind, row = self._target(write)
        is_membership = name in {"addUserToGroup", "removeUserFromGroup"}
        group = self._stores.group(write.variables["groupId"]) if is_membership else None
        if "locked-out" in bin_words(group) and (obj is None or obj["kind"] == LLDAP_GROUP.kind):
            kind, row = LLDAP_GROUP.kind, group
        if obj is None and name == "updateUser" and row and not bin_words(row):
            return list(against_erasing(self._stores, row, write.variables["user"]))
        if bin_words(row) and obj is None:
            return list(against_sweeping(self._bed, kind, row, name))
        if obj is None:
            return ["no object asks for it"]
        if bin_words(row) and not deleting(obj):
            return list(against_restoring(self._stores, obj, row, write))
        judge = getattr(self, f"_{name}", None)
        return ["nobody knows this write"] if judge is None else list(judge(write.variables, obj))

    def _target(self, write):
        """Return the kind and the database row of the account or group that `write` changes."""
        sent = write.variables
        if write.operation in {"updateGroup", "deleteGroup"}:
            return LLDAP_GROUP.kind, self._stores.group(sent.get("groupId") or sent["group"]["id"])
        self.registering = sent.get("username", self.registering)
        user_id = sent.get("userId") or sent.get("user", {}).get("id")
        if "/register/" in write.operation:
            user_id = self.registering
        return LLDAP_USER.kind, user_id and self._stores.user(user_id)

    def _createUser(self, variables, obj):
        user = variables["user"]
        yield from self._claims(obj, LLDAP_USER.kind, user["id"])
        yield from _living(obj)
        yield from self._own_mark(obj, _inserted(user["attributes"]))

    def _updateUser(self, variables, obj):
        user = variables["user"]
        inserted = _inserted(user["insertAttributes"])
        fields = {f for f in ("email", "displayName", "firstName", "lastName") if user.get(f)}
        changed = {*fields, *inserted, *user["removeAttributes"]}
        if GRANTS_ATTRIBUTE in changed:
            if len(changed) > 1:
                yield "the record is not written alone"
            row = self._stores.user(user["id"])
            found = self.recorded.setdefault(user["id"], grants(row.attributes) if row else {})
            new = grants(inserted)
            yield from self._by_access(user["id"], lambda a: a.against_recording(new, found))
            return
        yield from self._claims(obj, LLDAP_USER.kind, user["id"])
        row = self._stores.user(user["id"])
        if row is None:
            return
        yield from self._privilege(obj, row)
        disables = (user.get("email") or "").endswith(".invalid")
        if "email" in changed and disables != self._stores.has_ended(obj):
            yield "the address does not fit spec.disabled and spec.expiresAt"
        if (disables and len(changed) == 1) or changed == {PASSWORD_ATTRIBUTE}:
            yield from self._held(obj, row)
        else:
            yield from self._change(obj, row, user, fields=bool(fields))

    def _deleteUser(self, variables, obj):
        yield from self._claims(obj, LLDAP_USER.kind, variables["userId"])
        row = self._stores.user(variables["userId"])
        if row is not None:
            yield from self._deletion(obj, row)
            yield from self._privilege(obj, row)
            if self._stores.token_outlasts_deletion(variables["userId"]):
                yield "a session with rights is still open"

    def _createGroupWithDetails(self, variables, obj):
        request = variables["request"]
        if obj["kind"] != LLDAP_GROUP.kind or obj["spec"]["displayName"] != request["displayName"]:
            yield "the object declares no such group"
        yield from _living(obj)
        yield from self._own_mark(obj, _inserted(request["attributes"]))

    def _updateGroup(self, variables, obj):
        group = variables["group"]
        if self._notes_deleted_account(group, obj):
            return
        yield from self._groups(obj, group["id"])
        row = self._stores.group(group["id"])
        if row is not None:
            yield from self._change(obj, row, group, fields=bool(group.get("displayName")))

    def _notes_deleted_account(self, sent, obj):
        """Return whether the update only notes on lldap_admin that the account of `obj` is gone."""
        changed = [*_inserted(sent["insertAttributes"]), *sent["removeAttributes"]]
        is_note = changed == [FORMER_OWNER_ATTRIBUTE] and not sent.get("displayName")
        return (
            is_note
            and sent["id"] == self._stores.group_named("lldap_admin")[0]
            and obj["kind"] == LLDAP_USER.kind
            and not self._bed.operator.settings.recreate_deleted_accounts
            and self._stores.user(obj["spec"]["username"]) is None
        )

    def _deleteGroup(self, variables, obj):
        yield from self._groups(obj, variables["groupId"])
        row = self._stores.group(variables["groupId"])
        if row is not None:
            yield from self._deletion(obj, row)

    def _start(self, variables, obj):
        self.registering = variables["username"]
        yield from self._finish(variables, obj)

    def _finish(self, _variables, obj):
        """Check a step of setting a password.

        The second step (register/finish) does not name the user, so use the name from the first.
        """
        user_id = self.registering
        row = self._stores.user(user_id)
        if row is not None and obj["kind"] != LLDAP_USER.kind:
            access = self._access(user_id)
            # The reconcile of any kind may replace the password of a disabled account that has
            # lost a built-in group. Check that write as if the LldapUser had made it.
            if access.disabled and user_id in self._demoted:
                obj = access.user
        yield from self._claims(obj, LLDAP_USER.kind, user_id)
        if row is None or obj["kind"] != LLDAP_USER.kind:
            return
        yield from self._held(obj, row)
        yield from self._privilege(obj, row)
        if self._stores.has_ended(obj):
            return
        if deleting(obj):
            # The password may be replaced only to end the sessions before the account is deleted.
            yield from self._deletion(obj, row)
        else:
            yield from self._policy(obj, row, user_id)

    def _logout(self, variables, obj):
        if _asks_for_reset(obj):
            return
        # A lock-out that has begun is finished even if the LldapUser is enabled again. Otherwise a
        # session from before the lock-out, which may be a stolen one, would stay open.
        row = self._stores.user(variables["userId"])
        if row and row.attributes.get(PASSWORD_ATTRIBUTE, [""])[0].startswith("revoking "):
            return

        def against(access):
            goes = access.user is not None and deleting(access.user)
            if not (goes or access.disabled or variables["userId"] in self._demoted):
                yield "it has lost no rights"

        yield from self._by_access(variables["userId"], against)

    def _policy(self, obj, row, user_id):
        policy = obj["spec"].get("passwordPolicy", "Manage")
        if policy == "Ignore":
            yield "the policy is Ignore"
        value = self._stores.secret_value(obj)
        known = value is not None and self._stores.logs_in(user_id, value)
        # An interrupted reset may have set the password before an upgrade of lldap, which ends no
        # session. So the operator sets that password again if lldap then ends sessions itself.
        words = row.attributes.get(PASSWORD_ATTRIBUTE, [""])[0].split()
        ends_sessions = {"setting", "was=reset"} <= set(words) and self._stores.ends_sessions
        if known and user_id not in self.registered and not ends_sessions:
            yield "lldap has this password already"
        own_choice = self._stores.password_of(user_id) == f"{user_id}'s own password"
        once = policy in {"InitialOnly", "GenerateOnce"} and not _asks_for_reset(obj)
        if once and own_choice:
            yield f"the policy is {policy}, and the person has set a password"
        found = owner_attr(row)
        adopted = isinstance(found, OwnerAttribute) and found.origin.value == "adopted"
        if once and adopted:
            yield f"the policy is {policy}, and the account was adopted"

    def _addUserToGroup(self, variables, _obj):
        group = variables["groupId"]
        # If the group does not exist, lldap rejects the call, so there is nothing to check.
        if self._stores.group(group) is not None:
            yield from self._by_access(variables["userId"], lambda a: a.against_joining(group))

    def _removeUserFromGroup(self, variables, _obj):
        """Check a removal against the API server's current objects, even if watches lag behind."""
        user, group = variables["userId"], self._stores.group(variables["groupId"])
        if user_key(user) == OWN:
            yield "the operator's own account"
        if group is not None and user_key(user) in group.links:
            yield from self._access(user).against_leaving(variables["groupId"])

    def against_lost_secret(self, obj):
        """Yield the reasons why the reconcile of `obj` should not have deleted a Secret."""
        if obj is None or obj["spec"].get("passwordPolicy") not in {"Generate", "GenerateOnce"}:
            yield "the policy generates no Secret"
            return
        password = self._stores.password_of(obj["spec"]["username"])
        if password and not password.endswith("'s own password"):
            kept = [each["data"].get("password") for each in self._stores.secrets()]
            if base64.b64encode(password.encode()).decode() not in kept:
                yield "it was the only copy of a password that works"

    def _addUserAttribute(self, variables, obj):
        yield from _living(obj)
        yield from self._attribute(obj, variables["name"], "User")

    def _addGroupAttribute(self, variables, obj):
        yield from _living(obj)
        yield from self._attribute(obj, variables["name"], "Group")

    def _deleteUserAttribute(self, variables, obj):
        rows = self._stores.state.users.rows.values()
        yield from self._attribute_goes(obj, variables["name"], "User", rows)

    def _deleteGroupAttribute(self, variables, obj):
        rows = self._stores.state.groups.rows.values()
        yield from self._attribute_goes(obj, variables["name"], "Group", rows)

    # --- Rules that several operations share -------------------------------------------------

    def _claims(self, obj, kind, user_id):
        if user_key(user_id) == OWN:
            yield "the operator's own account"
        if obj["kind"] != kind or user_key(obj["spec"]["username"]) != user_key(user_id):
            yield "the object claims another account"

    def _groups(self, obj, group_id):
        row = self._stores.group(group_id)
        if row is not None and group_key(row.columns["display_name"]) in BUILT_IN_GROUPS:
            yield "a built-in group"
        if obj["kind"] != LLDAP_GROUP.kind:
            yield "no group's object"

    def _held(self, obj, row):
        """Check that `obj` owns the lldap entry `row`.

        The owner attribute decides. If that attribute is missing, the object's signed status does.
        """
        found = owner_attr(row)
        # The owner attribute may have been removed after the operator last read lldap.
        taken_off = found is None and self.is_disturbed
        if found is None and not taken_off and not sealed_account(obj, row.columns["uuid"]):
            yield "nothing says that the target is this object's"
        if found is not None and not self._is_of(found, obj):
            yield f"the target is another's: {found}"

    def _is_of(self, found, obj):
        return (
            isinstance(found, OwnerAttribute)
            and (found.cluster, found.instance) == ("cluster-1", "default")
            and found.uid == obj["metadata"]["uid"]
        )

    def _change(self, obj, row, sent, *, fields):
        """Check an update of an account or group.

        The update must either set the owner attribute before any other value is written, or change
        an entry that `obj` already owns.
        """
        inserted = _inserted(sent["insertAttributes"])
        new = inserted.pop(OWNER_ATTRIBUTE, None)
        inserted.pop(FORMER_OWNER_ATTRIBUTE, None)
        if values := inserted.pop(RECYCLE_BIN_ATTRIBUTE, None):
            yield from self._deletion(obj, row, delayed=False)
            yield from against_recycling(self._bed, obj, values)
        if OWNER_ATTRIBUTE in sent["removeAttributes"]:
            yield from self._held(obj, row)
            return
        if new is None:
            yield from self._held(obj, row)
            yield from _living(obj)
            return
        target = parse_owner({OWNER_ATTRIBUTE: new})
        if inserted or fields or set(sent["removeAttributes"]) - set(DELETION_ATTRIBUTES):
            yield "the mark is not the first write"
        if target == owner_attr(row):
            # The owner attribute already has this value, so the request is a harmless repeat.
            return
        if self._is_of(target, obj):
            yield from self._takes(obj, row)
        else:
            yield from self._hands_over(obj, row, target)

    def _takes(self, obj, row):
        """Check that `obj` may make itself the owner of the lldap entry `row`.

        This covers adopting an entry, taking back a retained entry, and repairing a removed owner
        attribute.
        """
        yield from _living(obj)
        found = owner_attr(row)
        if isinstance(found, OwnerAttribute) and not self._is_of(found, obj):
            owner = self._stores.by_uid(found.uid)
            if owner is not None and labelled(owner) and found.instance == "default":
                yield f"it belongs to {found.key}, which lives"
        former = _former_owner(row)
        is_back = isinstance(former, OwnerAttribute) and former.key == key_of(obj)
        is_nearby = (_successor(obj) or "").startswith(f"{obj['metadata']['namespace']}/")
        allowed = {key_of(obj), _successor(obj) if is_back and is_nearby else None}
        if isinstance(found, Invitation) and found.key not in allowed:
            yield f"it is kept for {found.key}"
        free = found is None and not sealed_account(obj, row.columns["uuid"])
        if free and not self._adoptable(obj, row):
            yield "the rules do not allow to adopt it"

    def _adoptable(self, obj, row):
        adoption = self._bed.operator.settings.adoption
        former = _former_owner(row)
        was_here = (
            isinstance(former, OwnerAttribute) and former.namespace == obj["metadata"]["namespace"]
        )
        if adoption is Adoption.ALWAYS or was_here:
            return True
        rights = bool(row.links) if obj["kind"] == LLDAP_GROUP.kind else self._privileged(row)
        virtual = obj["metadata"]["namespace"] == "lldap-system"
        return adoption is Adoption.IF_UNPRIVILEGED and (virtual or not rights)

    def _hands_over(self, obj, row, target):
        yield from self._held(obj, row)
        if not deleting(obj):
            yield "only what goes is handed over"
        named = _successor(obj)
        if isinstance(target, Invitation) and target.key == named:
            return
        heir = self._stores.by_uid(target.uid) if isinstance(target, OwnerAttribute) else None
        if heir is None:
            yield f"the mark of nobody: {target}"
            return
        if deleting(heir):
            yield f"{key_of(heir)} is being deleted"
        if key_of(heir) != named:
            yield from self._inherits_unnamed(obj, heir, target)

    def _inherits_unnamed(self, obj, heir, target):
        """Check a hand-over to an object that the successor annotation of `obj` does not name."""
        beside = heir["metadata"]["namespace"] == obj["metadata"]["namespace"]
        if not beside and self._bed.operator.settings.adoption is not Adoption.ALWAYS:
            yield f"{key_of(heir)} is in another namespace"
        for other in self._stores.objects(obj["kind"]):
            is_named = key_of(other) == _successor(obj) != key_of(obj)
            is_waiting = labelled(other) and not deleting(other)
            if is_named and is_waiting and _lldap_name(other) == _lldap_name(heir):
                yield f"the named successor {key_of(other)} comes before {key_of(heir)}"
        if _says_retain(obj) and not _says_retain(heir) and target.origin.value == "created":
            yield f"{key_of(heir)} gets a right to delete that the old object did not have"

    def _deletion(self, obj, row, *, delayed=True):
        yield from self._held(obj, row)
        yield from self._goes(obj)
        if since := delayed and obj["metadata"].get("deletionTimestamp"):
            waited = self._bed.clock.now() - datetime.datetime.fromisoformat(since)
            if waited.total_seconds() < self._bed.operator.settings.deletion_delay_seconds:
                yield "the deletion delay is not over"
            yield from against_final_deletion(self._bed, obj)
        policy = obj["spec"].get("deletionPolicy")
        found = owner_attr(row)
        origin = (
            found.origin.status_word
            if isinstance(found, OwnerAttribute)
            else obj["status"].get("origin")
        )
        if policy == "Retain" or (policy is None and origin == "Adopted"):
            yield "the deletion means Retain"

    def _goes(self, obj):
        if not deleting(obj):
            yield "the object is not being deleted"
        if self._uninstalling(obj):
            yield "this is an uninstall"

    def _uninstalling(self, obj):
        return self._stores.uninstalling(obj["kind"])

    def _own_mark(self, obj, inserted):
        if not self._is_of(parse_owner(inserted), obj):
            yield f"created with the mark {inserted.get(OWNER_ATTRIBUTE)}"

    def _privileged(self, row):
        groups = self._stores.state.groups.rows
        names = {group_key(groups[link].columns["display_name"]) for link in row.links}
        return bool(names & BUILT_IN_GROUPS)

    def _privilege(self, obj, row):
        always = self._bed.operator.settings.adoption is Adoption.ALWAYS
        virtual = obj["metadata"]["namespace"] == "lldap-system"
        access = self._access(row.columns["user_id"])
        if not (always or virtual or access.rights_are_open_to(obj["metadata"]["namespace"])):
            yield "a privileged account, from a namespace that may not write it"

    def _access(self, user):
        objects = [
            each
            for each in self._stores.everything()
            if each["kind"] != LLDAP_MEMBERSHIP.kind
            or not self._bed.is_untold(LLDAP_MEMBERSHIP, each)
        ]
        return Access(self._stores, objects, user)

    def _by_access(self, user, against):
        """Run the check `against` on the API server's objects, and return its objections.

        If that check fails after a fault has delayed or dropped watch events, use the informer
        caches instead, because the operator could not have known the newer objects.
        """
        if user_key(user) == OWN:
            return ["the operator's own account"]
        if self._stores.user(user) is None:
            return []
        wrongs = list(against(self._access(user)))
        if wrongs and self._bed.watches_are_behind:
            return list(against(Access(self._stores, self._bed.told(), user)))
        return wrongs

    def _attribute(self, obj, name, target):
        spec = obj["spec"]
        declared = (spec.get("attributeName", "").lower(), spec.get("target"))
        if obj["kind"] != SCHEMA or declared != (name.lower(), target):
            yield "the object declares another attribute"

    def _attribute_goes(self, obj, name, target, rows):
        yield from self._attribute(obj, name, target)
        yield from self._goes(obj)
        if obj["spec"].get("deletionPolicy") != "Delete":
            yield "the deletion means Retain"
        if any(name.lower() in row.attributes for row in rows):
            yield "somebody has a value of it"
        for other in self._stores.objects(SCHEMA):
            known = _can_inherit(other) and not self._bed.is_untold(LLDAP_ATTRIBUTE_SCHEMA, other)
            another = other["metadata"]["uid"] != obj["metadata"]["uid"] and labelled(other)
            if known and another and _shape(other) == _shape(obj):
                yield f"{key_of(other)} declares it too"


def _asks_for_reset(obj):
    return RESET_PASSWORD_ANNOTATION in (obj["metadata"].get("annotations") or {})


def _living(obj):
    if deleting(obj):
        yield "the object is being deleted"


def _can_inherit(obj):
    return not deleting(obj) and active(obj)


def _shape(obj):
    spec = obj["spec"]
    flags = [spec.get(flag, False) for flag in ("isList", "isVisible", "isEditable")]
    return [spec["attributeName"].lower(), spec["attributeType"], spec["target"], *flags]


def _inserted(attributes):
    return {each["name"]: each["value"] for each in attributes}


def _former_owner(row):
    return parse_owner({OWNER_ATTRIBUTE: row.attributes.get(FORMER_OWNER_ATTRIBUTE, ())})


def _lldap_name(obj):
    spec = obj["spec"]
    return user_key(spec["username"]) if "username" in spec else group_key(spec["displayName"])


def _says_retain(obj):
    return obj["spec"].get("deletionPolicy") == "Retain"


def _successor(obj):
    return (obj["metadata"].get("annotations") or {}).get(SUCCESSOR_ANNOTATION)
