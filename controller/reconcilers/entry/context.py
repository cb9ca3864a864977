"""One pass over a user or group: its spec, what was observed, and which fields differ."""

import datetime
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from typing import ClassVar, Generic, TypeVar

from controller.access.cacheview import CacheView
from controller.api import GroupSpec, PasswordPolicy, SecretKey, UserSpec
from controller.api.group import GROUP_MODEL_FIELDS
from controller.api.names import OPERATOR_ATTRIBUTES, ProfilePolicy
from controller.api.reasons import Reason
from controller.api.user import USER_MODEL_FIELDS
from controller.harness import Resource, StatusWriter, fail
from controller.harness.conditions import ready_of
from controller.ownership.entries import Entry
from controller.reconcilers.common.changes import Update
from controller.reconcilers.common.drift import Drift
from controller.reconcilers.common.progress import mark_progressing
from controller.reconcilers.entry.attributes import DesiredAttributes
from controller.reconcilers.entry.plans import AccessPlans
from lldap import Group, Target, User
from lldap.names import BUILT_IN_ATTRIBUTES

RECONCILE_SECONDS = 30.0
PASSWORD = "passwordSecretRef"  # noqa: S105 - in `managed`: the password is the object's business

_ATTRIBUTE = "attributes."  # tells an attribute from a field of its name; no name has a dot

S = TypeVar("S", UserSpec, GroupSpec)


@dataclass(slots=True, kw_only=True)
class EntryContext(Generic[S]):
    """One reconcile of a user or group. One thread.

    `lldap_name` is its name as lldap compares it, `words` as people read it. `live` is what was
    observed last. `before` is what the object owned before this pass, None without a
    record. `created`: this pass made it.
    """

    fields: ClassVar[Mapping[str, str]]
    required_field: ClassVar[str]
    built_in: ClassVar[frozenset[str]]

    resource: Resource
    spec: S
    lldap_name: str
    label: str
    desired: DesiredAttributes
    drift: Drift
    cache_view: CacheView
    live: Entry | None = None
    before: frozenset[str] | None = None
    created: bool = False
    is_edited: bool = False
    """No earlier pass has acted on this version of the spec."""
    plans: AccessPlans = field(default_factory=AccessPlans)

    @property
    def entry(self) -> Entry:
        """`live`, in the steps that follow its creation or adoption."""
        assert self.live is not None
        return self.live

    def observe(self, entry: Entry | None) -> None:
        """Take what was read after a change; raises ReasonedError if it is gone."""
        if entry is None:
            message = f"{self.label} was deleted in lldap during a change: it is looked at again"
            raise fail(Reason.DEPENDENCY_NOT_READY, message)
        self.live = entry

    def persist_status(self, writer: StatusWriter) -> None:
        """Store the status in the middle of the pass.

        The first status replaces the CRD's default, and Flux calls an object without Ready healthy.
        """
        if not ready_of(self.resource.status):
            message = f"{self.label} is being set up"
            mark_progressing(self.resource, "Unknown", message, self.cache_view.now)
        writer.persist(self.resource)

    @property
    def spec_fields(self) -> frozenset[str]:
        """Fields and attributes that the object owns; what waits for its schema stays ours."""
        names = [name for name in self.fields if self._spec_value(name) is not None]
        waiting = self._managed(self.desired.missing) & (self.before or frozenset())
        return waiting.union(names, self._managed(self.desired.names)) - self.unmanaged_fields

    @property
    def unmanaged_fields(self) -> frozenset[str]:
        """Return what is neither changed nor cleared, by the names of status.managed."""
        return frozenset()

    @property
    def owned(self) -> frozenset[str]:
        """All that the object owns when the pass has ended."""
        return self.spec_fields

    @property
    def managed_before_write(self) -> frozenset[str]:
        """What is recorded as the object's before anything is set."""
        return self.spec_fields

    def difference(self, live: User | Group, managed: frozenset[str]) -> Update:
        """Empty when lldap has what the spec asks for.

        What the spec no longer declares is cleared if this object had set it (`managed`).
        """
        update = self._difference(live, managed)
        if not update or not (kept := self.unmanaged_fields):
            return update
        fields = {self.fields[name] for name in kept.intersection(self.fields)}
        attributes = {name.removeprefix(_ATTRIBUTE) for name in kept.difference(self.fields)}
        return Update(
            {name: text for name, text in update.fields.items() if name not in fields},
            {name: texts for name, texts in update.insert.items() if name not in attributes},
            tuple(name for name in update.remove if name not in attributes),
        )

    def ignored_fields(self) -> list[str]:
        """Name the declared values that are left alone although lldap has other ones."""
        if not (kept := self.unmanaged_fields):
            return []
        return sorted(kept & self.names_in(self._difference(self.entry, frozenset())))

    def names_in(self, update: Update) -> frozenset[str]:
        """Return what the update changes, by the names of status.managed."""
        fields = (name for name, python in self.fields.items() if python in update.fields)
        return self._managed((*update.insert, *update.remove)).union(fields)

    def _difference(self, live: User | Group, managed: frozenset[str]) -> Update:
        fields = {}
        for name, python in self.fields.items():
            spec_value = self._spec_value(name)
            if spec_value is None and name in managed:
                spec_value = ""
            if spec_value is not None and spec_value != getattr(live, python):
                fields[python] = spec_value
        others = managed.difference(self.fields)
        attributes = frozenset(name.removeprefix(_ATTRIBUTE) for name in others)
        # `managed` is read from a status: what no spec can set was never this object's.
        return Update(fields, *self.desired.changes(live.attributes, attributes - self.built_in))

    def dropped(self, managed: frozenset[str]) -> Update:
        """Return what clears the fields and attributes that `managed` has and the spec lacks."""
        live, gone = (
            self.entry,
            managed - self._managed(self.spec.attributes) - self.unmanaged_fields,
        )
        fields = {
            python: ""
            for name, python in self.fields.items()
            if name in gone and self._spec_value(name) is None and getattr(live, python)
        }
        names = {name.removeprefix(_ATTRIBUTE) for name in gone.difference(self.fields)}
        return Update(fields, remove=tuple(sorted(live.attributes.keys() & names - self.built_in)))

    def populated_fields(self, live: User | Group) -> frozenset[str]:
        """What an object owns that has set all that the user or group has."""
        fields = [name for name, python in self.fields.items() if getattr(live, python)]
        return self._managed(live.attributes.keys() - self.built_in).union(fields)

    def _spec_value(self, name: str) -> str | None:
        value: str | None = getattr(self.spec, self.fields[name])
        return value

    def _managed(self, attributes: Iterable[str]) -> frozenset[str]:
        """The names of attributes in status.managed."""
        return frozenset(_ATTRIBUTE + name if name in self.fields else name for name in attributes)


class GroupContext(EntryContext[GroupSpec]):
    """One reconcile of a group."""

    fields = GROUP_MODEL_FIELDS
    required_field = "displayName"
    built_in = BUILT_IN_ATTRIBUTES[Target.GROUP] | {*OPERATOR_ATTRIBUTES}


class UserContext(EntryContext[UserSpec]):
    """One reconcile of a user."""

    fields = USER_MODEL_FIELDS
    required_field = "email"
    built_in = (BUILT_IN_ATTRIBUTES[Target.USER] | {*OPERATOR_ATTRIBUTES}) - {"avatar"}

    @property
    def user(self) -> User:
        """Return the account of this pass, which must exist by now."""
        assert isinstance(self.live, User)
        return self.live

    @property
    def unmanaged_fields(self) -> frozenset[str]:
        """Return the profile if it is the person's.

        It stays out of status.managed, so that no release clears a value that leaves the spec.
        """
        if self.spec.profile_policy is ProfilePolicy.MANAGE:
            return frozenset()
        schema = self.cache_view.mirror.schema().user.values()
        editable = self._managed(each.name for each in schema if each.is_editable)
        return editable.union(self.fields) - {self.required_field}

    @property
    def disabled(self) -> Reason | None:
        """Disabled or Expired, if the account is to have no access."""
        account = self.live if isinstance(self.live, User) else None
        return self.cache_view.disabled_reason(self.resource, account)

    def difference(self, live: User | Group, managed: frozenset[str]) -> Update:
        """The address of a disabled account is not that of the spec."""
        update = super().difference(live, managed)
        if "email" in update.fields and self.disabled:
            return replace(update, fields={k: v for k, v in update.fields.items() if k != "email"})
        return update

    @property
    def owned(self) -> frozenset[str]:
        """Return the declared fields, and the password unless its policy is Ignore."""
        ignored = self.spec.password_policy is PasswordPolicy.IGNORE
        return self.spec_fields if ignored else self.spec_fields | {PASSWORD}

    @property
    def managed_before_write(self) -> frozenset[str]:
        """Leave the password out if its policy was Ignore until now.

        Otherwise, after a crash, status.managed would say that the object had begun to set it.
        """
        return self.spec_fields if self.password_was_ignored else self.owned

    @property
    def secret(self) -> SecretKey:
        """Where the password is; only Ignore has none."""
        assert self.spec.password_secret is not None, (
            "the spec was read with a rule that asks for it"
        )
        return self.spec.password_secret

    @property
    def password_was_ignored(self) -> bool:
        """Whether the policy has been Ignore for this account up to now."""
        return self.before is not None and PASSWORD not in self.before


def is_as_created(live: User | Group) -> bool:
    """Whether nobody can have changed it since we made it, but for the password of a user.

    Our own registration follows the creation within one pass. Somebody who changes the account
    and then its password leaves no more of a trace, but is not that quick.
    """
    modified = live.modified_date
    if modified is None or modified == live.creation_date:
        return modified is not None  # some lldaps do not tell
    ours = isinstance(live, User) and modified == live.password_modified_date
    return ours and _seconds(live.creation_date, modified) <= RECONCILE_SECONDS


def _seconds(start: str, end: str) -> float:
    between = datetime.datetime.fromisoformat(end) - datetime.datetime.fromisoformat(start)
    return between.total_seconds()
