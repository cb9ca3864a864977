"""Reads the storage of the sandbox's API server and lldap directly, bypassing the operator."""

import base64
import datetime
from typing import NamedTuple

from controller.api import DEFAULT_INSTANCE, INSTANCE_LABEL, KINDS
from controller.api.names import GRANTS_ATTRIBUTE, OPERATOR_ATTRIBUTES, USER_LABEL
from controller.ownership.ownerattribute import parse_owner
from controller.ownership.signature import Signer
from lldap.names import group_key, user_key
from tests.support.bed import HASH_KEY
from tests.support.directory import reason_values

GROUP = "lldap-operator.lukidoescode.com"
_STORAGE = {kind.kind: f"{kind.plural}.{GROUP}" for kind in KINDS}
SIGNER = Signer(HASH_KEY)


class Stores:
    """Direct access to the current contents of one bed's API server and lldap.

    The returned values are not copies, so callers must not change them.
    """

    def __init__(self, bed):
        self._bed = bed
        self._passwords = {}
        self._removed_grants = {}

    # --- the API server ----------------------------------------------------------------------

    def has_denied_a_membership(self):
        """Return whether the creation of an LldapMembership got an injected 403.

        The operator cannot distinguish that response from a refusal by an admission policy.
        """
        denied = (fault.at for fault in self._bed.injector.hit if fault.do == "status-403")
        return any(at.startswith("api POST") and "/lldapmemberships#" in at for at in denied)

    def objects(self, kind):
        """Return all objects of a kind."""
        return self._bed.api.store.snapshot(_STORAGE[kind])[0]

    def object(self, kind, key):
        """Return the object whose `namespace/name` is `key`, or None."""
        return self._bed.api.store.get(_STORAGE[kind], key)

    def everything(self):
        """Return the objects of all of the operator's kinds, with `kind` filled in."""
        return [{**obj, "kind": kind} for kind in _STORAGE for obj in self.objects(kind)]

    def ever(self, kind):
        """Return every version that the API server has stored of the objects of a kind."""
        changes = self._bed.api.store.changes(_STORAGE[kind], 0)[0]
        return [each.new for each in changes if each.new]

    def has_ended(self, obj):
        """Return whether `obj` has spec.disabled set, or its spec.expiresAt has passed."""
        at = obj["spec"].get("expiresAt")
        expired = at and datetime.datetime.fromisoformat(at) <= self._bed.clock.now()
        return bool(expired or obj["spec"].get("disabled"))

    def secrets(self):
        """Return the Secrets of all namespaces."""
        return self._bed.api.store.snapshot("secrets")[0]

    def by_uid(self, uid):
        """Return the object with this uid, or None."""
        return next((o for o in self.everything() if o["metadata"]["uid"] == uid), None)

    def secret(self, namespace, name):
        """Return the named Secret, or None."""
        return self._bed.api.store.get("secrets", f"{namespace}/{name}")

    def secret_value(self, obj):
        """Return the password that an LldapUser's spec.passwordSecretRef refers to, or None."""
        reference = obj["spec"].get("passwordSecretRef")
        if not reference:
            return None
        secret = self.secret(obj["metadata"]["namespace"], reference["name"])
        encoded = ((secret or {}).get("data") or {}).get(reference["key"])
        return None if encoded is None else base64.b64decode(encoded)

    def goes(self, storage, key):
        """Return whether a CRD or a namespace is gone or is being deleted."""
        found = self._bed.api.store.get(storage, key)
        return found is None or "deletionTimestamp" in found["metadata"]

    def uninstalling(self, kind):
        """Return whether the kind's CRD or the operator's namespace is gone or being deleted.

        During such an uninstall, the operator must treat every deletion as Retain.
        """
        crds = "customresourcedefinitions.apiextensions.k8s.io"
        return self.goes(crds, _STORAGE[kind]) or self.goes("namespaces", "lldap-system")

    # --- lldap -------------------------------------------------------------------------------

    @property
    def state(self):
        """The contents of lldap's database.

        They are safe to read after the lock is released, because the bed has only one thread.
        """
        with self._bed.lldap.database() as store:
            return store.state

    def user(self, user_id):
        return self.state.users.rows.get(user_key(user_id))

    def remove_record(self, user_id):
        """Delete the account's record of grants, as its user can do in lldap.

        `grants_of` still returns the deleted grants, because the operator did make them.
        """
        self._removed_grants[user_id] = self.grants_of(user_id)
        del self.user(user_id).attributes[GRANTS_ATTRIBUTE]

    def grants_of(self, user_id):
        return self._removed_grants.get(user_id, {}) | grants(self.user(user_id).attributes)

    def group(self, group_id):
        return self.state.groups.rows.get(group_id)

    def group_named(self, name):
        for key, row in self.state.groups.rows.items():
            if group_key(row.columns["display_name"]) == group_key(name):
                return int(key), row
        return None

    def password_of(self, user_id):
        """Return the password that logs the user in, or None if no known password does.

        The candidates are the values of all Secrets in this run and the workloads' fixed passwords.
        """
        row = self.user(user_id)
        if row is None or row.password is None:
            return None
        known = self._passwords.get(id(row.password))
        if known is None:
            tried = (p for p in sorted(self._candidates()) if self._logs_in(user_id, p))
            known = self._passwords[id(row.password)] = (row.password, next(tried, None))
        return known[1]

    def forget_passwords(self):
        """Clear the cache of `password_of`. Call this after lldap's private key has changed."""
        self._passwords.clear()

    def logs_in(self, user_id, password):
        """Return whether the user can log in with `password`."""
        return self.password_of(user_id) == password.decode(errors="replace")

    @property
    def ends_sessions(self):
        """Whether a new password or a deletion ends an account's sessions in this lldap."""
        return not self._bed.lldap.is_before_0_6_4

    def token_outlasts_deletion(self, user_id):
        """Return whether the user has an admin's session that would outlast the account."""
        return not self.ends_sessions and self.token_rights(user_id) == "admin"

    def token_rights(self, user_id):
        """Return the privileges of the user's session, or None if the workload opened none."""
        session = self._bed.sessions.get(user_id)
        return session and session.rights()

    def _logs_in(self, user_id, password):
        return self._bed.login(user_id, password) == 200

    def _candidates(self):
        found = {"admin-password-1"}
        for secret in self._bed.api.store.changes("secrets", 0)[0]:
            for value in ((secret.new or {}).get("data") or {}).values():
                found.add(base64.b64decode(value).decode(errors="replace"))
        return found | {f"{user}'s own password" for user in self.state.users.rows}


def labelled(obj, instance="default"):
    """Return whether the object belongs to `instance`, according to its instance label."""
    return (obj["metadata"].get("labels") or {}).get(INSTANCE_LABEL, DEFAULT_INSTANCE) == instance


def key_of(obj):
    return f"{obj['metadata']['namespace']}/{obj['metadata']['name']}"


def deleting(obj):
    return "deletionTimestamp" in obj["metadata"]


def annotated(obj, name):
    annotations = obj["metadata"].get("annotations") or {}
    return annotations.get(f"lldap-operator.lukidoescode.com/{name}") == "true"


def active(obj):
    return not (annotated(obj, "dry-run") or annotated(obj, "paused"))


def made_for_groups(membership):
    return USER_LABEL in (membership["metadata"].get("labels") or {})


class Grant(NamedTuple):
    """One entry in an account's `kubernetes-grants` attribute.

    `retained` is true if the grant comes from an LldapMembership with the deletion policy Retain.
    """

    source: str
    given: bool
    namespace: str
    retained: bool
    name: str


def grants(attributes):
    """Parse the record of grants in an account's attributes, and return the grants by group id."""
    found = {}
    for value in reason_values(attributes.get(GRANTS_ATTRIBUTE, ())):
        source, group, _uuid, given, _shared, namespace, _by, uid, name = value.split(" ", 8)
        retained = (source, uid) == ("membership", "-")
        found[int(group)] = Grant(source, given == "given", namespace, retained, name[1:-1])
    return found


def owner_attr(row):
    return parse_owner(row.attributes)


def custom(row):
    """Return the attributes of an account or group, except for the operator's own attributes."""
    return {name: list(v) for name, v in row.attributes.items() if name not in OPERATOR_ATTRIBUTES}


def sealed_account(obj, uuid):
    """Return whether the object's status names the lldap entry `uuid` and has a valid signature."""
    status = obj.get("status") or {}
    values = [status.get("uuid"), status.get("origin", "")]
    return status.get("uuid") == uuid and SIGNER.verify(
        status.get("seal"), obj["metadata"]["uid"], "default", values
    )


def signed_edge(obj):
    """Return the user id and group id in an LldapMembership's status, if its signature is valid."""
    status = obj.get("status") or {}
    values = [status.get(name) for name in ("userUuid", "groupId", "groupUuid")]
    holds = SIGNER.verify(status.get("seal"), obj["metadata"]["uid"], "default", values)
    return (status["userId"], status["groupId"]) if holds else None
