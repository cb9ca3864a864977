"""Writes and deletes the Secrets of the password policies Generate and GenerateOnce."""

import base64
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field

from controller.access.privileges import raise_if_protected
from controller.api import PasswordPolicy
from controller.api.names import (
    ACCOUNT_ANNOTATION,
    PASSWORD_REVOKED_ANNOTATION,
    SECRET_NAME_ANNOTATION,
    TEMPLATE_KEYS_ANNOTATION,
)
from controller.api.passwordsecret import APPLY_SECRETS_PERMISSION, password_secret_ref
from controller.api.reasons import Reason
from controller.configuration.settings import Settings
from controller.dispatch.refusals import Cause, refusal_of
from controller.harness import Object, ReasonedError, Resource, fail
from controller.kubernetes.cache import GENERATED_LABELS, Cache, user_owners
from controller.kubernetes.secrets import Secrets, is_generated, owners_but_users
from controller.login.record import GENERATING, policy_of
from controller.login.status import PasswordStatus
from controller.ownership.entries import lldap_name_of
from controller.ownership.ranking import rank_candidates
from controller.ownership.recyclestate import describe_delay
from controller.ownership.signature import Signer
from controller.reconcilers.common.failures import DENIED
from controller.reconcilers.login.binding import (
    binding_entries,
    encode_value,
    is_connection_detail,
    readable_password,
)
from controller.reconcilers.login.context import LoginContext
from controller.telemetry.events import EventReason, EventRecorder
from informers import StatusError, StatusKind
from lldap import Mirror

# A generated Secret has the password under this key, even if the spec names another key as well.
PASSWORD = "password"  # noqa: S105
TYPE = "servicebinding.io/ldap"
COMPONENT = "deploy/components/generated-passwords"

_ADD_PERMISSION = (
    f"{APPLY_SECRETS_PERMISSION} (raw manifest), add the component {COMPONENT} (Kustomize), or "
    "set generatedPasswords.enabled (Helm)"
)
_RELEASED = {ACCOUNT_ANNOTATION: None, SECRET_NAME_ANNOTATION: None}
_VOID = {**_RELEASED, PASSWORD_REVOKED_ANNOTATION: "true"}


@dataclass(frozen=True, kw_only=True)
class GeneratedSecrets:
    """Creates, updates and deletes the Secrets that hold generated passwords.

    A password is written to its Secret before it is set in lldap, so the next reconcile finds it
    after a crash. The Secret has no owner reference, because the garbage collector would delete it
    with the LldapUser even if the account is retained. Instead, one annotation names the account.
    Another repeats the Secret's own name, so that a copy under a different name can be recognised.

    It is thread-safe. Methods raise ReasonedError and the API server's errors.
    """

    settings: Settings
    secrets: Secrets
    cache: Cache
    mirror: Mirror
    events: EventRecorder
    signer: Signer
    new_password: Callable[[], str]
    # The uids of the LldapUsers whose Secret was checked since the operator started. A Secret needs
    # a new check after a restart, because it contains settings such as the LDAP URL that may have
    # changed.
    _checked: set[str] = field(default_factory=set)

    def is_checked(self, user: Resource) -> bool:
        """Return whether this process has compared the user's Secret with the current settings."""
        return user.uid in self._checked

    def may_exist(self, user: Resource) -> bool:
        """Return whether the status or the informer cache shows a generated Secret for the user."""
        return PasswordStatus(user.status).binding is not None or bool(self._annotated(user))

    def is_foreign(self, user: Resource) -> bool:
        """Return whether the spec names an existing Secret that was not generated for this account.

        This reads only the informer cache. The result is False for a generated Secret that is tied
        to no account, for example after `release`.
        """
        accounts = self.cache.secret_accounts(user.namespace, _secret_name(user))
        if accounts is None:
            return self.cache.secret_version(user.namespace, _secret_name(user)) is not None
        ours = {user.uid, f"{user.namespace}/{self._account(user)}"}
        return bool(accounts) and ours.isdisjoint(accounts)

    def names(self, user: Resource) -> list[str]:
        """Return the names of the Secrets that `delete` would delete."""
        return [secret.name for secret in self._all(user) if not secret.deleting]

    def password(self, ctx: LoginContext) -> bytes | None:
        """Return the password in the account's generated Secret, or None if there is no usable one.

        If the Secret is being renamed, the Secret with the former name is read.
        """
        encoded = _password(next(iter(self._all(ctx.resource)), None), ctx.secret.key)
        return base64.b64decode(encoded) if encoded else None

    def forget(self, uid: str) -> None:
        """Drop the in-memory state of an LldapUser that is gone or has left this instance."""
        self._checked.discard(uid)

    # --- Writing Secrets -------------------------------------------------------------------

    def ensure(self, ctx: LoginContext, *, create: bool = True, renew: bool = False) -> bool:
        """Create or update the generated Secret, and return whether it holds a password.

        If the spec names a new Secret, the password moves there from the former Secret. With
        `create=False`, nothing is written unless a password already exists. With `renew=True`, a
        new password replaces any existing password.
        """
        user = ctx.resource
        name = ctx.secret.name
        key = ctx.secret.key
        found = self._read(user, name)
        former = self._former(user)
        own = [found] if found is not None and self._is_own(user, found) else []
        is_original = found is not None and self._is_current(user, found) and not _is_copy(found)
        source = next(iter(own if is_original else [*former, *own]), None)
        old = None if renew else _password(source, key)
        if not (old or create):
            return False
        # Do not reuse a Secret that is being deleted, because its password may belong to a deleted
        # account.
        if found is not None and found.deleting:
            raise fail(
                Reason.DEPENDENCY_NOT_READY,
                f"Secret {found.key} is being deleted: wait, or check its finalizers. The "
                "operator then writes a new one",
            )
        if not own:
            self._raise_if_unavailable(user, name, found)
        password = old or encode_value(self._make_password(ctx))
        data = _differences(self._entries(ctx, password, found), _data(found))
        metadata = self._metadata(ctx, found)
        if data or metadata:
            if data.keys() & {PASSWORD, key}:
                raise_if_protected(ctx.cache_view, user.namespace, ctx.observed_user)
            self._write(user, name, found, metadata, data)
            self.events.normal(
                user,
                EventReason.SECRET_WRITTEN,
                f"Secret {user.namespace}/{name} was written; the password of {ctx.lldap_name} is "
                f"{'unchanged' if old else 'new'}",
            )
        for secret in former:
            if self._other_users(user, secret.name):
                self._try_patch(secret, {"annotations": _VOID})
            else:
                self._delete(user, secret)
        PasswordStatus(user.status).binding = {"name": name}
        self._checked.add(user.uid)
        return True

    def describe_upkeep(self, ctx: LoginContext) -> list[str]:
        """Describe for a dry run how `ensure` would update or rename an existing generated Secret.

        Raises ReasonedError if the Secret's new name is not available.
        """
        user = ctx.resource
        name = ctx.secret.name
        secrets = self._all(ctx.resource)
        password = _password(next(iter(secrets), None), ctx.secret.key)
        if password is None:
            return []
        if former := [each.name for each in secrets if each.name != name]:
            self.raise_if_foreign(user)
            return [f"move the password from Secret {', '.join(former)} to Secret {name}"]
        data = _differences(self._entries(ctx, password, secrets[0]), _data(secrets[0]))
        return [f"update Secret {name}"] if data or self._metadata(ctx, secrets[0]) else []

    def try_out(self, ctx: LoginContext) -> None:
        """Raise ReasonedError if the generated Secret could not be created.

        The request is a server-side dry run, so nothing is stored.
        """
        user = ctx.resource
        name = ctx.secret.name
        self.raise_if_foreign(user)
        if self._read(user, name) is None:
            self._write(user, name, None, self._metadata(ctx, None), {}, dry_run=True)

    def _entries(self, ctx: LoginContext, password: str, found: Resource | None) -> Object:
        former = dict.fromkeys(self._keys_with_password(ctx.resource, _data(found)), password)
        entries = binding_entries(self.settings, ctx.lldap_name)
        return {**former, **entries, PASSWORD: password, ctx.secret.key: password}

    def _keys_with_password(self, user: Resource, data: Object) -> list[str]:
        """Return the keys of a generated Secret that hold the account's password so far.

        A key that spec.passwordSecretRef named earlier stays in the Secret, and must get each new
        password. Otherwise naming that key again would bring a revoked password back.

        The key `password` normally shows which value is the password. If a person has edited that
        key, the digest in the status still does.
        """
        verified = PasswordStatus(user.recorded).hash
        return [
            key
            for key, value in data.items()
            if value
            and (
                value == data.get(PASSWORD)
                or self.signer.password_hash(user.uid, base64.b64decode(value)) == verified
            )
        ]

    def _make_password(self, ctx: LoginContext) -> str:
        is_for_person = ctx.spec.password_policy is PasswordPolicy.GENERATE_ONCE
        return readable_password(self.new_password()) if is_for_person else self.new_password()

    def _metadata(self, ctx: LoginContext, found: Resource | None) -> Object:
        """Return a merge patch for the Secret's labels and annotations.

        A key that was removed from spec.secretTemplate gets the value None, which deletes it.
        """
        desired: dict[str, Object] = {"labels": {}, "annotations": {}}
        before = found.annotations.get(TEMPLATE_KEYS_ANNOTATION, "") if found else ""
        for part, _, key in (word.partition(":") for word in before.split()):
            desired.get(part, {})[key] = None
        keys: list[str] = []
        for part, values in ctx.spec.secret_template.items():
            desired[part] |= values
            keys += [f"{part}:{key}" for key in values]
        desired["labels"] |= GENERATED_LABELS
        desired["annotations"] |= {
            ACCOUNT_ANNOTATION: self._account(ctx.resource),
            SECRET_NAME_ANNOTATION: ctx.secret.name,
            PASSWORD_REVOKED_ANNOTATION: None,
            TEMPLATE_KEYS_ANNOTATION: " ".join(sorted(keys)) or None,
        }
        there = found.metadata if found else {}
        parts = {part: _differences(desired[part], there.get(part) or {}) for part in desired}
        return {part: values for part, values in parts.items() if values}

    def _write(
        self,
        user: Resource,
        name: str,
        found: Resource | None,
        metadata: Object,
        data: Object,
        *,
        dry_run: bool = False,
    ) -> None:
        try:
            if found is None:
                metadata = {**metadata, "name": name, "namespace": user.namespace}
                head = {"apiVersion": "v1", "kind": "Secret", "type": TYPE}
                self.secrets.create({**head, "metadata": metadata, "data": data}, dry_run=dry_run)
            else:
                self.secrets.patch(found, metadata, data)
        except StatusError as error:
            if error.kind not in DENIED:
                raise
            refusal = _refused_error(user, name, error)
        else:
            return
        # Raise outside the `except` block, so that the API server's error is not chained to this
        # error. Its message may quote the Secret's data.
        raise refusal

    def revoke_password(self, user: Resource) -> None:
        """Annotate the generated Secret as revoked, so that `ensure` generates a new password.

        The Secret is not deleted, so Pods can still mount it.
        """
        for secret in self._all(user):
            if PASSWORD_REVOKED_ANNOTATION not in secret.annotations:
                void = {"annotations": {PASSWORD_REVOKED_ANNOTATION: "true"}}
                self._write(user, secret.name, secret, void, {})

    # --- Deleting and releasing Secrets ----------------------------------------------------

    def delete(self, user: Resource) -> None:
        """Delete the account's generated Secrets, even if another LldapUser refers to them.

        Nothing is deleted unless the policy of `user` is Generate or GenerateOnce.
        """
        for secret in self._all(user):
            if not secret.deleting:
                self._delete(user, secret)

    def _delete(self, user: Resource, secret: Resource) -> None:
        try:
            self.secrets.delete(secret)
        except StatusError as error:
            if error.kind not in DENIED:
                raise
            self._try_patch(secret, {"annotations": _VOID})
            action = f"delete Secret {secret.key}, which is no longer used"
            note = _describe_refusal(action, error, "Delete it yourself")
            self.events.warning(user, EventReason.SECRET_LEFT, note)
        else:
            self.events.normal(user, EventReason.SECRET_DELETED, f"Secret {secret.key} was deleted")

    def release(self, user: Resource) -> None:
        """Stop managing the account's generated Secrets, without deleting them.

        This removes the annotations that tie each Secret to the account.
        """
        PasswordStatus(user.status).binding = None
        for name in self._annotated(user):
            if (secret := self._read(user, name)) is not None and self._is_original(user, secret):
                self._try_patch(secret, {"annotations": _RELEASED})

    def remove_owner_references(self, user: Resource) -> None:
        """Remove the owner references that operator release 0.1.0 put on generated Secrets.

        Otherwise the garbage collector would delete the Secret with the LldapUser, even if the
        account is retained.
        """
        for name in self.cache.generated_secrets(user.uid):
            secret = self._read(user, name)
            if secret is None or not user_owners(secret.metadata):
                continue
            metadata: Object = {"ownerReferences": owners_but_users(secret)}
            in_use = (PasswordStatus(user.recorded).secret or {}).get("uid") == secret.uid
            if _generates(user) and (in_use or name == _secret_name(user)):
                metadata["annotations"] = {ACCOUNT_ANNOTATION: self._account(user)}
            if error := self._try_patch(secret, metadata):
                action = f"take the owner reference off Secret {secret.key}"
                self.events.warning(
                    user,
                    EventReason.SECRET_LEFT,
                    f"{_describe_refusal(action, error)}. Otherwise the Secret would be deleted "
                    "with this object even if the account stays",
                )

    def _try_patch(self, secret: Resource, metadata: Object) -> StatusError | None:
        """Patch the Secret's metadata if it exists. Return a denial instead of raising it."""
        try:
            self.secrets.patch(secret, metadata)
        except StatusError as error:
            if error.kind in DENIED:
                return error
            if error.kind is not StatusKind.NOT_FOUND:
                raise
        return None

    # --- Finding the Secrets that belong to an account -------------------------------------

    def _account(self, user: Resource) -> str:
        return f"{self.settings.instance}/{lldap_name_of(user)}"

    def _annotated(self, user: Resource) -> list[str]:
        return self.cache.generated_secrets(f"{user.namespace}/{self._account(user)}")

    def _read(self, user: Resource, name: str) -> Resource | None:
        found = self.secrets.read(user.namespace, name)
        return None if found is None else Resource(found)

    def _former(self, user: Resource) -> list[Resource]:
        """Return the account's generated Secrets whose names differ from the name in the spec.

        The name in the status is tried too, because the informer cache may not have that Secret
        yet.
        """
        names = sorted({*self._annotated(user), _recorded_name(user)} - {"", _secret_name(user)})
        found = (self._read(user, name) for name in names)
        return [secret for secret in found if secret and self._is_original(user, secret)]

    def _all(self, user: Resource) -> list[Resource]:
        if not _generates(user) or not _secret_name(user):
            return []
        named = self._read(user, _secret_name(user))
        return [*self._former(user), *([named] if named and self._is_own(user, named) else [])]

    def _is_current(self, user: Resource, secret: Resource) -> bool:
        return is_generated(secret) and secret.annotations.get(ACCOUNT_ANNOTATION) == self._account(
            user
        )

    def _is_original(self, user: Resource, secret: Resource) -> bool:
        """Return whether the operator wrote this Secret for the account, and it is not a copy."""
        if not self._is_current(user, secret) or _is_copy(secret):
            return False
        # Earlier operator releases did not annotate a Secret with its own name. Such a Secret
        # counts as the original only if the LldapUser's spec or status names it.
        is_named = secret.name in {_secret_name(user), _recorded_name(user)}
        return is_named or SECRET_NAME_ANNOTATION in secret.annotations

    def _is_own(self, user: Resource, secret: Resource) -> bool:
        """Return whether the Secret that the spec names was generated for this account."""
        if ACCOUNT_ANNOTATION in secret.annotations:
            return self._is_current(user, secret)
        if secret.owners:
            return any(owner["uid"] == user.uid for owner in secret.owners)
        return is_generated(secret) and _data(secret).get("username") == encode_value(
            lldap_name_of(user)
        )

    def _other_users(self, user: Resource, name: str) -> list[Resource]:
        users = self.cache.users_of_secret(f"{user.namespace}/{name}")
        return [
            each
            for each in users
            if not each.deleting and lldap_name_of(each) != lldap_name_of(user)
        ]

    def raise_if_foreign(self, user: Resource) -> None:
        """Raise ReasonedError if this account may not use the Secret that the spec names."""
        found = self._read(user, _secret_name(user))
        if found is None or not self._is_own(user, found):
            self._raise_if_unavailable(user, _secret_name(user), found)

    def _raise_if_unavailable(self, user: Resource, name: str, found: Resource | None) -> None:
        """Raise ReasonedError if the Secret exists, or another LldapUser has priority for it."""
        where = f"Secret {user.namespace}/{name}"
        if found and any(each["name"] == user.name for each in user_owners(found.metadata)):
            raise fail(
                Reason.DEPENDENCY_NOT_READY,
                f"{where} belongs to an earlier {user.kind} {user.name} and is about to be "
                "deleted with it: wait, or delete it. The operator then writes a new one",
            )
        # If several LldapUsers name this Secret, an LldapUser that only reads its password from the
        # Secret has priority over one that would generate the Secret.
        first = rank_candidates(
            [user, *self._other_users(user, name)], lambda r: not _generates(r)
        )[0]
        if first is not user:
            raise fail(
                Reason.SECRET_NOT_OWNED,
                f"{where} has the password of {first.kind} {first.name}, so {user.kind} "
                f"{user.name} needs another Secret: name it in spec.passwordSecretRef",
            )
        account = found.annotations.get(ACCOUNT_ANNOTATION, "") if found else ""
        holder = self.mirror.user(account.removeprefix(f"{self.settings.instance}/"))
        if holder is not None and (delay := describe_delay(holder, "that Secret")):
            raise fail(
                Reason.SECRET_NOT_OWNED,
                f"{where} is still in use: {delay}. Wait, or name another Secret in "
                "spec.passwordSecretRef",
            )
        if found is not None:
            raise fail(
                Reason.SECRET_NOT_OWNED,
                f"{where} was not generated for {user.kind} {user.name}, so the operator does not "
                "write to it: name another Secret in spec.passwordSecretRef, delete it, or set "
                "passwordPolicy to Manage to use the password that is in it",
            )


def _generates(user: Resource) -> bool:
    return policy_of(user) in GENERATING


def _is_copy(secret: Resource) -> bool:
    return secret.annotations.get(SECRET_NAME_ANNOTATION, secret.name) != secret.name


def _recorded_name(user: Resource) -> str:
    return PasswordStatus(user.recorded).generated_secret


def _secret_name(user: Resource) -> str:
    return str(password_secret_ref(user.raw).get("name", ""))


def _data(secret: Resource | None) -> Object:
    return (secret.raw.get("data") or {}) if secret else {}


def _password(secret: Resource | None, key: str) -> str | None:
    if secret is None or secret.deleting or PASSWORD_REVOKED_ANNOTATION in secret.annotations:
        return None
    data = _data(secret)
    return data.get(PASSWORD if is_connection_detail(data, key) else key) or data.get(PASSWORD)


def _differences(desired: Mapping[str, object], there: Mapping[str, object]) -> Object:
    return {name: value for name, value in desired.items() if there.get(name) != value}


def _describe_refusal(action: str, error: StatusError, remedy: str = "") -> str:
    """Return the message for a denied request about a Secret. `error.kind` must be in DENIED."""
    refusal = refusal_of(error)
    assert refusal is not None
    if not remedy and refusal.cause is Cause.PERMISSION:
        remedy = f"Have an admin {_ADD_PERMISSION}"
    return refusal.describe(action, remedy)


def _refused_error(user: Resource, name: str, error: StatusError) -> ReasonedError:
    refusal = refusal_of(error)
    cause = refusal.cause if refusal else None
    reason = Reason.FORBIDDEN
    remedy = ""
    if cause is Cause.INVALID and user.spec.get("secretTemplate"):
        reason = Reason.INVALID_SPEC
        remedy = "Correct spec.secretTemplate"
    elif cause is Cause.PERMISSION:
        remedy = f"Use passwordPolicy Manage, or have an admin {_ADD_PERMISSION}"
    elif cause is Cause.IMMUTABLE:
        remedy = "Name a new Secret in spec.passwordSecretRef, and the password moves there"
    elif refusal and cause is Cause.ADMISSION:
        remedy = f"{refusal.remedy}, or add any label that it demands to spec.secretTemplate"
    # The message must begin with SECRET_REFUSED, which the commands look for.
    return fail(reason, _describe_refusal(f"write Secret {user.namespace}/{name}", error, remedy))
