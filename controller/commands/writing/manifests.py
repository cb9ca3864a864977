"""Builds manifests for the accounts, groups and attributes of lldap or of a bootstrap folder."""

import base64
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Final, NamedTuple

from controller.access.admins import POWERS
from controller.access.specs import ALLOWED_NAMESPACES
from controller.api import (
    API_VERSION,
    DEFAULT_INSTANCE,
    INSTANCE_LABEL,
    LLDAP_ATTRIBUTE_SCHEMA,
    LLDAP_GROUP,
    LLDAP_MEMBERSHIP,
    LLDAP_USER,
    MAX_GROUPS,
    DeletionPolicy,
    Kind,
    PasswordPolicy,
)
from controller.api import Target as ApiTarget
from controller.api.names import ProfilePolicy
from controller.api.user import PROFILE_FIELDS
from controller.commands.terminal.text import quoted
from controller.commands.writing import policies
from controller.commands.writing.existing import Existing
from controller.commands.writing.liveobjects import LiveObjects
from controller.commands.writing.manifest import SECRET, Manifest, fit
from controller.commands.writing.objectnames import LONGEST, LONGEST_OF_USERS, ObjectNames
from controller.commands.writing.profile import PROFILE_POLICY, editable_attributes, without_profile
from controller.commands.writing.report import Report, entry_label, group_label, user_label
from controller.harness import Resource
from controller.kubernetes.cache import attribute_index_key, names_in, targets_of
from controller.login.record import GENERATING
from controller.ownership.entries import Entry, kind_of, name_of, virtual_name
from controller.ownership.formerowner import former_emails
from controller.reconcilers.entry.attributes import type_name
from lldap import Attributes, AttributeSchema, Directory, GroupWithMembers, Target, User
from lldap.names import BUILT_IN_GROUPS, LLDAP_ADMIN, group_key, member_of_problem

PASSWORD_KEY: Final = "password"  # noqa: S105 - This is a key in a Secret, not a password.
_USUAL_OPERATOR_NAMESPACE: Final = "lldap-operator"
_FILL_IN: Final = f'Empty: put the password into its key "{PASSWORD_KEY}".'
_KEEPS_SOME: Final = "the manifest of a built-in group keeps the namespaces that have members in it"
_KEEPS_NOTHING: Final = (
    "if the object of a built-in group in the cluster allows other namespaces, add them to its "
    "manifest before you apply, or their users leave the group"
)


# --- Inputs for building manifests --------------------------------------------------------------


class Restored(NamedTuple):
    """The namespace, name and spec of an object that restores an entry from the recycle bin.

    `spec` has only the fields that could be recovered from lldap.
    """

    namespace: str
    name: str
    spec: Mapping[str, Any]


@dataclass(frozen=True, slots=True, kw_only=True)
class Content:
    """The accounts, groups and attributes to build manifests for, without the operator's account.

    The groups in `groups_without_manifest` get no LldapGroup. Their memberships are still declared,
    unless `omitted_memberships` lists them.

    `passwords` maps a username to the password for its Secret. The value b"" asks for an empty
    Secret to fill in by hand. None produces only a reference to a Secret that must be created by
    hand. An account that is not listed gets a policy that leaves its password alone, unless
    `restored` has another policy for it.

    `includes` maps a group to the names for its spec.includeGroups. `has_all_memberships` is True
    if the source declares every membership of its users, as a bootstrap folder does.
    """

    directory: Directory
    passwords: Mapping[str, bytes | None] = field(repr=False)
    groups_without_manifest: Collection[str] = ()
    has_all_memberships: bool = False
    disabled: Collection[str] = ()
    includes: Mapping[str, Collection[str]] = field(default_factory=dict)
    as_read: Sequence[Entry] = ()
    """The selected accounts and groups with all their attributes. Empty for a bootstrap folder."""
    omitted_memberships: Collection[tuple[str, str]] = ()
    """The memberships to leave out of the manifests, as (username, normalized group name)."""
    omitted_schemas: Collection[str] = ()
    """The attributes that get no LldapAttributeSchema, each in the form `target/name`."""
    allowed_namespaces: Mapping[str, Collection[str]] = field(default_factory=dict)
    """For each group, the namespaces that spec.allowedNamespaces must list to keep its members."""
    live_objects: LiveObjects = field(default_factory=LiveObjects)
    once_created: Collection[str] = ()
    """The uuids of the selected accounts and groups that an operator has created."""
    taken_names: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    """The object names that are in use in the default namespace for new objects, by kind.

    Each name maps to the name of the account or group that the object owns, or else to "".
    """
    deletion_policy: DeletionPolicy | None = None
    """The deletionPolicy that the command line requested for all users and groups, if any."""
    has_guards: bool | None = None
    """Whether the operator's hold is enabled.

    With True or False, new manifests for users, groups and attributes state their deletionPolicy
    explicitly, except those for built-in groups. `adopt` sets this field, and so does `disable`
    when it adopts an account. The field is None for `export` and `import-bootstrap`.
    """
    whole: Directory | None = None
    """All of lldap, including entries that were not selected. None for a bootstrap folder."""
    access_only: bool = False
    without_password: Collection[str] = ()
    """The accounts whose password record shows no usable password. Empty without `access_only`.

    They do not get passwordPolicy: GenerateOnce, which would immediately give them a password.
    """
    restored: Mapping[str, Restored] = field(default_factory=dict)
    """The accounts and groups in the recycle bin that get a manifest to restore them, by uuid."""

    @property
    def source(self) -> Directory:
        """The full contents of lldap or of the bootstrap folder, including unselected entries."""
        return self.whole or self.directory

    @property
    def editable(self) -> frozenset[str]:
        """The names of the attributes that people may edit on their own account in lldap."""
        return editable_attributes(self.source.schema)

    @property
    def admins(self) -> frozenset[str]:
        """The usernames of the members of lldap_admin, even if that group was not selected."""
        found = (e.members for e in self.source.groups if group_key(e.display_name) == LLDAP_ADMIN)
        return next(found, frozenset())

    @property
    def members(self) -> dict[str, frozenset[str]]:
        """The members that `directory` lists for each group, keyed by the normalized group name."""
        return {group_key(group.display_name): group.members for group in self.directory.groups}


@dataclass(frozen=True, slots=True)
class Place:
    """The operator instance and the namespaces that new manifests are written for.

    `namespace` is the default for new objects. `virtual_namespace` holds the LldapGroups of lldap's
    built-in groups.
    """

    instance: str
    namespace: str
    virtual_namespace: str
    operator_namespace: str = ""

    @property
    def is_operators(self) -> bool:
        """Whether new objects go into the namespace in which the operator runs."""
        return self.namespace in {self.operator_namespace, _USUAL_OPERATOR_NAMESPACE}


# --- Building manifests -------------------------------------------------------------------------


def manifests(
    content: Content,
    place: Place,
    report: Report,
    *,
    groups_in_users: bool = False,
    existing: Existing | None = None,
) -> list[Manifest]:
    """Build the manifests for `content` in a stable order, with dependencies first.

    New memberships go into spec.groups if `groups_in_users` or `content.access_only` is set, or if
    the existing LldapUser has that field. Otherwise, or once that list is full, they become
    LldapMemberships.

    An object that the output folder (`existing`) already has keeps its namespace. Values that the
    API server would reject are left out and reported.
    """
    making = _ManifestBuilder(content, place, report, existing or Existing())
    users = {each.body["spec"]["username"]: each for each in making.users()}
    memberships = list(making.memberships(users, groups_in_users=groups_in_users))
    groups = making.groups(users)
    parts = (making.schemas(), making.secrets(users), groups, users.values(), memberships)
    return [
        manifest
        for part in parts
        for manifest in sorted(part, key=lambda each: (each.namespace, each.name))
    ]


def _add_to_groups(user: Manifest, group: str) -> bool:
    """Append the group to the LldapUser's spec.groups. Return False if that list is full."""
    groups = user.body["spec"].setdefault("groups", [])
    if len(groups) == MAX_GROUPS:
        return False
    groups.append(group)
    return True


class _ManifestBuilder:
    """Builds the manifests of one run, and reports what the API server would refuse."""

    def __init__(self, content: Content, place: Place, report: Report, existing: Existing) -> None:
        self._content = content
        self._place = place
        self._report = report
        self._existing = existing
        self._spared = content.admins if content.access_only else frozenset()
        self._applications = policies.former_applications(content.as_read)
        self._privileged = policies.privileged_users(content.source)
        self._groups = {group_key(each.display_name): each for each in content.directory.groups}
        self._names = self._object_names(LLDAP_GROUP, "group").give(
            self._groups.keys() - BUILT_IN_GROUPS
        )
        self._names |= {name: name.replace("_", "-") for name in BUILT_IN_GROUPS}

    def _object_names(self, kind: Kind, stem: str, longest: int = LONGEST) -> ObjectNames:
        return ObjectNames(stem, longest, self._content.taken_names.get(kind.kind))

    def schemas(self) -> Iterator[Manifest]:
        for target in Target:
            prefix = target.name.lower()
            attributes = {
                f"{prefix}-{name}": attribute
                for name, attribute in self._content.directory.schema.of(target).items()
                if not attribute.is_hardcoded
                and attribute_index_key(ApiTarget[target.name], name)
                not in self._content.omitted_schemas
            }
            for key, name in (
                self._object_names(LLDAP_ATTRIBUTE_SCHEMA, prefix).give(attributes).items()
            ):
                spec = _schema_spec(target, attributes[key])
                if self._content.has_guards is not None:
                    spec[policies.POLICY] = policies.RETAIN_SCHEMA
                label = f"attribute {quoted(attributes[key].name)} of {prefix}s"
                yield from self._made(LLDAP_ATTRIBUTE_SCHEMA, name, spec, label)

    def groups(self, users: Mapping[str, Manifest]) -> Iterator[Manifest]:
        for key, group in sorted(self._groups.items()):
            label = group_label(group.display_name)
            if problem := member_of_problem(group.display_name):
                self._report.note(f"{label}: {problem}")
            members = [user for user in group.members if user in users]
            joining = {users[user].namespace for user in members}
            for made in self._group(key, label):
                live = self._content.live_objects
                needed = {n for n in joining - {made.namespace} if not live.built_in_allows(key, n)}
                # The operator creates the LldapGroups of built-in groups itself. Such a group needs
                # a manifest only if it must allow additional namespaces.
                if needed or key not in BUILT_IN_GROUPS:
                    self._allow(made, key, needed, label)
                    if key in BUILT_IN_GROUPS:
                        guests = (each for each in members if users[each].namespace in needed)
                        self._report.note(_how_to_keep_closed(label, sorted(guests)))
                    yield made

    def _allow(self, group: Manifest, key: str, needed: set[str], label: str) -> None:
        """Set spec.allowedNamespaces to the `needed` namespaces and those already in use."""
        spec = group.body["spec"]
        live = self._content.live_objects.built_in(key)
        listed = names_in(live.spec, ALLOWED_NAMESPACES) if live else []
        guests = {*needed, *listed, *self._content.allowed_namespaces.get(key, ())}
        if guests := guests - {group.namespace}:
            spec[ALLOWED_NAMESPACES] = sorted(guests)
            power = f", and so can {POWERS[key]}" if key in POWERS else ""
            self._report.note(
                f"{label} allows {', '.join(sorted(guests))}: whoever may write objects there can "
                f"put accounts into it{power}"
            )
        if live is None and key in BUILT_IN_GROUPS:
            self._report.note(_KEEPS_SOME if self._content.as_read else _KEEPS_NOTHING)

    def _group(self, key: str, label: str) -> Iterator[Manifest]:
        if key in BUILT_IN_GROUPS:
            name = virtual_name(self._place.instance, key)
            namespace = self._place.virtual_namespace
            yield from self._made(LLDAP_GROUP, name, {"displayName": key}, label, namespace)
        elif key not in self._content.groups_without_manifest:
            spec = _group_spec(self._groups[key]) | self._deletion_spec(self._groups[key])
            if included := self._content.includes.get(key):
                spec["includeGroups"] = sorted(included)
            yield from self._made_for(self._groups[key], self._names[key], spec)

    def users(self) -> Iterator[Manifest]:
        users = {user.id: user for user in self._content.directory.users}
        names = self._object_names(LLDAP_USER, "user", LONGEST_OF_USERS).give(users)
        editable = self._content.editable
        noted = {each.uuid: former_emails(each) for each in self._content.as_read}
        for key, user in sorted(users.items()):
            spec = _user_spec(user) | self._password_spec(key, names[key])
            if self._content.access_only:
                spec = without_profile(spec, editable)
                spec[PROFILE_POLICY] = ProfilePolicy.INITIAL_ONLY.value
            if key in self._content.disabled:
                spec |= {"email": min(noted.get(user.uuid) or [user.email]), "disabled": True}
            yield from self._made_for(user, names[key], spec | self._deletion_spec(user))

    def _made_for(self, entry: Entry, name: str, spec: dict[str, Any]) -> Iterator[Manifest]:
        namespace = ""
        if restored := self._content.restored.get(entry.uuid):
            namespace = restored.namespace
            name = restored.name
            spec = {**spec, **restored.spec}
        return self._made(kind_of(entry), name, spec, entry_label(entry), namespace)

    def _deletion_spec(self, entry: User | GroupWithMembers) -> dict[str, str]:
        if self._content.has_guards is not None:
            if not isinstance(entry, User):
                return {policies.POLICY: policies.RETAIN_GROUP}
            if former := self._applications.get(entry.uuid):
                advice = _how_to_get_secret(former.namespace, self._place.namespace)
                self._report.note(
                    f"{user_label(entry.id)} was the application {former.key}. {advice}"
                )
                return {policies.POLICY: policies.RETAIN_APPLICATION}
            has_guards = self._content.has_guards
            stated = policies.DELETE_PERSON if has_guards else policies.RETAIN_UNGUARDED
            is_privileged = entry.id in self._privileged
            return {policies.POLICY: policies.RETAIN_PRIVILEGED if is_privileged else stated}
        policy = self._content.deletion_policy
        if policy and entry.id in self._spared:
            policy = DeletionPolicy.RETAIN
        is_new = not (
            self._existing.find_entry(entry)
            or self._content.live_objects.find_by_lldap_name(kind_of(entry), name_of(entry))
        )
        if policy is None and is_new and entry.uuid in self._content.once_created:
            policy = DeletionPolicy.RETAIN
            self._report.note(
                "accounts and groups that an operator has created get deletionPolicy: Retain, so "
                "that they too stay when their objects are deleted"
            )
        return {"deletionPolicy": policy.value} if policy else {}

    def _password_spec(self, user: str, name: str) -> dict[str, Any]:
        password = self._content.passwords.get(user, b"")
        policy = PasswordPolicy.IGNORE if password == b"" else PasswordPolicy.MANAGE
        spec: dict[str, Any] = {"passwordPolicy": policy.value}
        if user in self._content.passwords:
            spec["passwordSecretRef"] = {"name": f"{name}-password", "key": PASSWORD_KEY}
        elif self._content.access_only and user not in self._content.without_password:
            # Like Ignore, GenerateOnce leaves an existing password unchanged. Unlike Ignore, it
            # lets an admin use the command `reset-password`.
            spec["passwordPolicy"] = PasswordPolicy.GENERATE_ONCE.value
        return spec

    def secrets(self, users: Mapping[str, Manifest]) -> Iterator[Manifest]:
        for key, user in users.items():
            password = self._content.passwords.get(key)
            # Skip the Secret if the existing LldapUser has a generated password. This Secret would
            # take the place of the Secret that the operator writes.
            is_generated = str(self._existing_spec(user).get("passwordPolicy")) in GENERATING
            if password is not None and not is_generated:
                yield _secret(user, password)

    def _existing_spec(self, user: Manifest) -> Mapping[str, Any]:
        """Return the LldapUser's spec from the output folder, or else from the cluster, or {}."""
        written = self._existing.find(user.body, user.namespace)
        return written.body["spec"] if written else user.replaces.spec if user.replaces else {}

    def memberships(
        self, users: Mapping[str, Manifest], *, groups_in_users: bool
    ) -> Iterator[Manifest]:
        names = self._object_names(LLDAP_MEMBERSHIP, "membership")
        edges = [(user, key) for key, group in self._groups.items() for user in group.members]
        edges = [edge for edge in edges if edge not in self._content.omitted_memberships]
        for user_id, key in sorted(edge for edge in edges if edge[0] in users):
            user = users[user_id]
            group = self._groups[key].display_name
            label = f"{user_label(user_id)} in {group_label(group)}"
            name = names.give_pair(user.name, self._names[key])
            spec = {"userName": user_id, "groupName": group}
            known = self._existing_spec(user)
            names_groups = groups_in_users or self._content.access_only or "groups" in known
            for made in self._made(LLDAP_MEMBERSHIP, name, spec, label, user.namespace):
                # Keep an existing LldapMembership rather than move the group into spec.groups,
                # where access would continue after the LldapMembership expired or was deleted.
                # `groups_in_users` overrides this for a file without expiresAt.
                there = self._existing.find(made.body, made.namespace)
                stays = there and (not groups_in_users or there.body["spec"].get("expiresAt"))
                if stays or made.replaces or not (names_groups and _add_to_groups(user, group)):
                    yield made

    def _made(
        self, kind: Kind, name: str, spec: dict[str, Any], label: str, namespace: str = ""
    ) -> Iterator[Manifest]:
        """Yield the object's manifest, or report why it gets none.

        It gets none if `fit` cannot make it valid. It also gets none if the output folder has no
        readable manifest for it, but an unreadable file (such as an encrypted one) seems to declare
        it.
        """
        namespace = namespace or self._namespace_of(kind, spec)
        live = None
        sought = {"kind": kind.kind, "spec": spec}
        if not self._existing.find(sought, namespace):
            if live := self._find_live(kind, spec):
                name = live.name
                namespace = live.namespace
            if hidden := self._existing.describe_hidden(kind.kind, namespace, name):
                self._report.left_out(label, f"{hidden}: change that file by hand")
                return
        metadata: dict[str, Any] = {"name": name, "namespace": namespace}
        if self._place.instance != DEFAULT_INSTANCE:
            metadata["labels"] = {INSTANCE_LABEL: self._place.instance}
        body = {
            "apiVersion": API_VERSION,
            "kind": kind.kind,
            "metadata": metadata,
            "spec": spec,
        }
        if fit(kind, body, label, self._report):
            yield Manifest(body, replaces=live)

    def _find_live(self, kind: Kind, spec: dict[str, Any]) -> Resource | None:
        (lldap_name,) = targets_of(kind)({"spec": spec})
        if kind is LLDAP_GROUP and lldap_name in BUILT_IN_GROUPS:
            return self._content.live_objects.built_in(lldap_name)
        return self._content.live_objects.find_by_lldap_name(kind, lldap_name)

    def _namespace_of(self, kind: Kind, spec: dict[str, Any]) -> str:
        wanted = self._place.namespace
        written = self._existing.find({"kind": kind.kind, "spec": spec}, wanted)
        if written is None or written.namespace in {wanted, ""}:
            return wanted
        self._report.note(f"objects that the folder has in {written.namespace} stay there")
        return written.namespace


def _how_to_get_secret(former: str, namespace: str) -> str:
    """Return advice on the Secret of an application whose LldapUser was in the namespace `former`.

    The new manifest does not get passwordPolicy: Generate by itself. Without the former Secret,
    that policy replaces the password with which the application may still log in.
    """
    if former == namespace:
        return "To keep its Secret, write passwordPolicy: Generate into the new file"
    return (
        f"For a Secret in {namespace}, write passwordPolicy: Generate into the new file, which "
        f"ends the old password. To keep the Secret in {former} instead, use the former file, or "
        f"remove the new file and repeat this command with -n {former}"
    )


def _how_to_keep_closed(group: str, members: list[str]) -> str:
    """Return advice on applying the other manifests without opening a built-in group.

    All members are listed, however many there are, because the user has to leave out each one.
    """
    return (
        f"if you do not want to open {group} to a further namespace, apply neither its manifest "
        f"nor the manifests for these members: {', '.join(members)}"
    )


def _schema_spec(target: Target, attribute: AttributeSchema) -> dict[str, Any]:
    return {
        "attributeName": attribute.name,
        "attributeType": type_name(attribute.attribute_type),
        "target": ApiTarget[target.name].value,
        "isList": attribute.is_list,
        "isVisible": attribute.is_visible,
        "isEditable": attribute.is_editable,
    }


def _group_spec(group: GroupWithMembers) -> dict[str, Any]:
    return {"displayName": group.display_name, "attributes": _entries(group.attributes)}


def _user_spec(user: User) -> dict[str, Any]:
    names = {name: getattr(user, python) for name, python in PROFILE_FIELDS.items()}
    return {
        "username": user.id,
        "email": user.email,
        **{name: text for name, text in names.items() if text},
        "attributes": _entries(user.attributes),
    }


def _entries(attributes: Attributes) -> list[dict[str, Any]]:
    return [{"name": name, "value": list(value)} for name, value in sorted(attributes.items())]


def _secret(user: Manifest, password: bytes) -> Manifest:
    """Build the password Secret of an LldapUser.

    If `password` is empty, the Secret has no data at all. Applying the manifest again then does not
    erase a password that was added in the cluster.
    """
    name = user.body["spec"]["passwordSecretRef"]["name"]
    body: dict[str, Any] = {
        "apiVersion": "v1",
        "kind": SECRET,
        "metadata": {"name": name, "namespace": user.namespace},
        "type": "Opaque",
    }
    if not password:
        return Manifest(body, _FILL_IN)
    return Manifest({**body, "data": {PASSWORD_KEY: base64.b64encode(password).decode()}})
