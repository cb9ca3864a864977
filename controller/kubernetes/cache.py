"""Defines what the informers keep of objects, their indexes, and the lookups."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any, Final

from controller.api import (
    BUILT_IN_ANNOTATION,
    DRY_RUN_ANNOTATION,
    INSTANCE_LABEL,
    LLDAP_ATTRIBUTE_SCHEMA,
    LLDAP_GROUP,
    LLDAP_MEMBERSHIP,
    LLDAP_USER,
    PAUSED_ANNOTATION,
    RECONCILE_AT_ANNOTATION,
    Kind,
    PasswordPolicy,
    Target,
)
from controller.api.names import (
    ACCOUNT_ANNOTATION,
    API_VERSION,
    FIELD_MANAGER,
    RECREATE_ANNOTATION,
    RESET_PASSWORD_ANNOTATION,
    SECRET_NAME_ANNOTATION,
    SUCCESSOR_ANNOTATION,
)
from controller.api.passwordsecret import password_secret_ref
from controller.harness import Object, Resource, Service
from controller.kubernetes.resource import in_dry_run, instance_of, may_be_disabled, service_of
from informers import Lister, Transform
from lldap.names import attribute_key, group_key, user_key

OUR_ANNOTATIONS: Final = (
    BUILT_IN_ANNOTATION,
    DRY_RUN_ANNOTATION,
    PAUSED_ANNOTATION,
    RECONCILE_AT_ANNOTATION,
    RECREATE_ANNOTATION,
    RESET_PASSWORD_ANNOTATION,
    SUCCESSOR_ANNOTATION,
)

_BALLAST: Final = frozenset({"managedFields", "annotations"})

TARGET = "target"  # what of lldap an object claims
USER = "user"  # memberships by the user that they name
GROUP = "group"  # memberships by the group that they name
SECRET = "secret"  # noqa: S105 - users by the Secret that they name
ATTRIBUTE = "attribute"  # users and groups by the attributes that they name
INCLUDED = "included"  # groups by the groups that they include
PREVIEWED = "previewed"  # users in dry-run by the groups that they name
ENDS = "ends"  # users that are disabled or expire
DELETING = "deleting"  # deleted objects that a finalizer still holds
ACCOUNT = "account"  # generated Secrets by `namespace/instance/username`, or their owner's uid

GENERATED_LABELS: Final = {"app.kubernetes.io/managed-by": FIELD_MANAGER}

IndexFunction = Callable[[Object], Iterable[str]]


class Cache:
    """Looks up the four kinds and the metadata of Secrets in the informers. It is thread-safe.

    What it answers may be older than the API server's state; nothing is deleted on its word.
    """

    def __init__(self, listers: Mapping[str, Lister], secrets: Lister) -> None:
        self._listers = listers
        self._secrets = secrets

    def get(self, kind: Kind, namespace: str, name: str) -> Resource | None:
        """Return one of our objects, if the informer has it."""
        found = self._listers[kind.kind].get(namespace, name)
        return None if found is None else Resource(found)

    def active_by_lldap_name(self, kind: Kind, target: str) -> list[Resource]:
        """Return this instance's objects that claim `target`. Those in dry-run claim nothing."""
        return [rival for rival in self.by_lldap_name(kind, target) if not in_dry_run(rival)]

    def by_lldap_name(self, kind: Kind, target: str) -> list[Resource]:
        """Return all objects of this instance that name `target` as theirs."""
        return [Resource(found) for found in self._listers[kind.kind].by_index(TARGET, target)]

    def memberships_of_user(self, user: str) -> list[Resource]:
        """Return the memberships that name the user key."""
        return [Resource(o) for o in self._listers[LLDAP_MEMBERSHIP.kind].by_index(USER, user)]

    def memberships_of_group(self, group: str) -> list[Resource]:
        """Return the memberships that name the group key."""
        return [Resource(o) for o in self._listers[LLDAP_MEMBERSHIP.kind].by_index(GROUP, group)]

    def dry_run_users_naming(self, group: str) -> list[Resource]:
        """Return the users in dry-run whose spec.groups names the group key."""
        return [Resource(o) for o in self._listers[LLDAP_USER.kind].by_index(PREVIEWED, group)]

    def groups_including(self, group: str) -> list[Resource]:
        """Return the groups whose spec.includeGroups names the group key."""
        return [Resource(o) for o in self._listers[LLDAP_GROUP.kind].by_index(INCLUDED, group)]

    def groups_above(self, groups: Iterable[str]) -> list[Resource]:
        """Return the groups that include one of the group keys, directly or through others."""
        found: dict[str, Resource] = {}
        names = list(groups)
        while names:
            for each in self.groups_including(names.pop()):
                if found.setdefault(each.uid, each) is each:
                    names.extend(targets_of(LLDAP_GROUP)(each.raw))
        return list(found.values())

    def memberships_with_edge(self, user: str, group_id: int) -> list[Resource]:
        """Return the memberships whose status names the user and the group."""
        lister = self._listers[LLDAP_MEMBERSHIP.kind]
        return [
            Resource(o)
            for o in lister.by_index(USER, user)
            if (o.get("status") or {}).get("groupId") == group_id
        ]

    def memberships_of_other_instances(self, namespace: str) -> list[Resource]:
        """Return the memberships there that have no spec in the cache, which keeps only stubs."""
        found = self._listers[LLDAP_MEMBERSHIP.kind].list()
        stubs = (Resource(each) for each in found if "spec" not in each)
        return [each for each in stubs if each.namespace == namespace]

    def users_that_end(self) -> list[Resource]:
        """Return the users that are disabled, or have spec.expiresAt."""
        return [Resource(o) for o in self._listers[LLDAP_USER.kind].by_index(ENDS, ENDS)]

    def deleting(self, kind: Kind) -> list[Resource]:
        """Return the deleted objects that wait for the operator's finalizer."""
        return [Resource(o) for o in self._listers[kind.kind].by_index(DELETING, kind.finalizer)]

    def generations(self, kind: Kind) -> dict[str, int]:
        """Return the generation of every object of the kind, by uid."""
        found = (each["metadata"] for each in self._listers[kind.kind].list())
        return {each["uid"]: each.get("generation", 0) for each in found}

    def generated_secrets(self, account: str) -> list[str]:
        """Return the names of the Secrets of `namespace/instance/username`, or of a uid."""
        return sorted(each["metadata"]["name"] for each in self._secrets.by_index(ACCOUNT, account))

    def users_of_secret(self, key: str) -> list[Resource]:
        """Return the users whose password is in the Secret `namespace/name`."""
        return [Resource(o) for o in self._listers[LLDAP_USER.kind].by_index(SECRET, key)]

    def naming_attribute(self, target: str, name: str) -> list[Resource]:
        """Return the users (or groups) whose spec names the attribute."""
        return self.naming(attribute_index_key(target, name))

    def naming(self, lldap_name: str) -> list[Resource]:
        """Return the users or groups that name the attribute of this claim."""
        return [
            Resource(found)
            for kind in (LLDAP_USER, LLDAP_GROUP)
            for found in self._listers[kind.kind].by_index(ATTRIBUTE, lldap_name)
        ]

    def schemas(self, target: str, name: str) -> list[Resource]:
        """Return the attribute schemas that declare the attribute."""
        return self.active_by_lldap_name(LLDAP_ATTRIBUTE_SCHEMA, attribute_index_key(target, name))

    def all(self, kind: Kind) -> list[Resource]:
        """Return every object of the kind, other instances' stubs included."""
        return [Resource(found) for found in self._listers[kind.kind].list()]

    def usernames(self) -> Sequence[str]:
        """Return what the users of this instance claim in lldap."""
        return self._listers[LLDAP_USER.kind].index_values(TARGET)

    def secret_accounts(self, namespace: str, name: str) -> list[str] | None:
        """Return what `generated_secrets` finds a Secret by, or None if it was not generated."""
        accounts: list[str] | None = (self._secrets.get(namespace, name) or {}).get(ACCOUNT)
        return accounts

    def secret_version(self, namespace: str, name: str) -> tuple[str, str] | None:
        """Return the uid and resourceVersion of a Secret, or None if the cache lacks it."""
        found = self._secrets.get(namespace, name)
        if found is None:
            return None
        return str(found["metadata"]["uid"]), str(found["metadata"]["resourceVersion"])


# --- what is kept ---


def stub_foreign(instance: str) -> Transform:
    """Return a transform that keeps what this operator reads.

    Of other instances' objects only what shows that they are. Of its own not who manages which
    field and no annotations but the operator's: kubectl keeps a copy of the whole object in one.
    """

    def transform(obj: Object) -> Object:
        if service_of(obj, instance) is Service.FOREIGN:
            return _stub(obj)
        obj["metadata"] = _without_ballast(obj["metadata"])
        return obj

    return transform


def _without_ballast(metadata: Object) -> Object:
    """Return a copy, because a dict does not shrink when keys are deleted."""
    kept = {k: v for k, v in metadata.items() if k not in _BALLAST}
    annotations = metadata.get("annotations") or {}
    ours = {name: annotations[name] for name in OUR_ANNOTATIONS if name in annotations}
    return {**kept, "annotations": ours} if ours else kept


def _stub(obj: Object) -> Object:
    metadata = obj["metadata"]
    kept = ("name", "namespace", "uid", "resourceVersion", "creationTimestamp")
    stub = {name: metadata[name] for name in kept if name in metadata}
    labels = metadata.get("labels") or {}
    if INSTANCE_LABEL in labels:
        stub["labels"] = {INSTANCE_LABEL: labels[INSTANCE_LABEL]}
    return {"kind": obj.get("kind"), "metadata": stub}


def metadata_only(obj: Object) -> Object:
    """Keep only the identity and version of a Secret. Annotations can hold its values."""
    metadata = obj["metadata"]
    kept = ("name", "namespace", "uid", "resourceVersion")
    found: Object = {"metadata": {name: metadata[name] for name in kept if name in metadata}}
    if (metadata.get("labels") or {}).items() >= GENERATED_LABELS.items():
        annotations = metadata.get("annotations") or {}
        account = annotations.get(ACCOUNT_ANNOTATION)
        is_copy = annotations.get(SECRET_NAME_ANNOTATION, metadata["name"]) != metadata["name"]
        found[ACCOUNT] = [owner["uid"] for owner in user_owners(metadata)]
        if account is not None and not is_copy:
            found[ACCOUNT].append(f"{metadata['namespace']}/{account}")
    return found


def user_owners(metadata: Object) -> list[Object]:
    """Return the owner references by which an LldapUser controls the object."""
    return [
        owner
        for owner in metadata.get("ownerReferences") or ()
        if owner.get("controller")
        and (owner["apiVersion"], owner["kind"]) == (API_VERSION, LLDAP_USER.kind)
    ]


# --- indexes ---


def pair(user: str, group: str) -> str:
    """Return the claim of a membership; neither key holds a line break."""
    return f"{user_key(user)}\n{group_key(group)}"


def attribute_index_key(target: str, name: str) -> str:
    """Return the claim of an attribute schema."""
    return f"{target}/{attribute_key(name)}"


def on_other_target(lldap_name: str) -> str:
    """Return the claim for groups of a user attribute's name, and the other way round."""
    target, _, name = lldap_name.partition("/")
    return f"{Target.GROUP if target == Target.USER else Target.USER}/{name}"


def indexes(kind: Kind, instance: str) -> dict[str, IndexFunction]:
    """Return all indexes of one kind for the objects that belong to this instance."""

    def ours(function: IndexFunction) -> IndexFunction:
        def indexed(obj: Object) -> Iterable[str]:
            values = function(obj)
            return values if values and instance_of(obj) == instance else ()

        return indexed

    functions = _FUNCTIONS[kind.kind] | {DELETING: _awaited_finalizers}
    return {name: ours(function) for name, function in functions.items()}


def targets_of(kind: Kind) -> IndexFunction:
    """Return what an object claims in lldap, whichever instance it belongs to."""
    return _FUNCTIONS[kind.kind][TARGET]


def _spec(obj: Object) -> Object:
    spec = obj.get("spec")
    return spec if isinstance(spec, dict) else {}


def _text(value: Any) -> str | None:  # noqa: ANN401 - whatever stands in an object
    return value if isinstance(value, str) else None


def _field(name: str, key: Callable[[str], str]) -> IndexFunction:
    def function(obj: Object) -> Iterable[str]:
        value = _text(_spec(obj).get(name))
        return () if value is None else (key(value),)

    return function


def _membership(obj: Object) -> Iterable[str]:
    user, group = _text(_spec(obj).get("userName")), _text(_spec(obj).get("groupName"))
    return () if user is None or group is None else (pair(user, group),)


def names_in(spec: Object, field: str) -> list[str]:
    """Return the texts of a list in a spec, whether the spec is valid or not."""
    names = spec.get(field)
    return [name for name in names if isinstance(name, str)] if isinstance(names, list) else []


def included_names(obj: Object) -> Iterable[str]:
    """Return the group keys in spec.includeGroups."""
    return set(map(group_key, names_in(_spec(obj), "includeGroups")))


def _previewed(obj: Object) -> Iterable[str]:
    is_previewed = obj["metadata"].get("annotations") and in_dry_run(Resource(obj))
    return set(map(group_key, names_in(_spec(obj), "groups"))) if is_previewed else ()


def _ends(obj: Object) -> Iterable[str]:
    return (ENDS,) if _spec(obj) and may_be_disabled(Resource(obj)) else ()


def _awaited_finalizers(obj: Object) -> Iterable[str]:
    metadata = obj["metadata"]
    return (metadata.get("finalizers") or ()) if "deletionTimestamp" in metadata else ()


def _schema(obj: Object) -> Iterable[str]:
    spec = _spec(obj)
    name, target = _text(spec.get("attributeName")), _text(spec.get("target"))
    return () if name is None or target is None else (attribute_index_key(target, name),)


def _secret(obj: Object) -> Iterable[str]:
    spec = _spec(obj)
    if spec.get("passwordPolicy") == PasswordPolicy.IGNORE:
        return ()
    name = _text(password_secret_ref(obj).get("name"))
    return () if name is None else (f"{obj['metadata'].get('namespace', '')}/{name}",)


def _attributes(target: Target) -> IndexFunction:
    def function(obj: Object) -> Iterable[str]:
        entries = _spec(obj).get("attributes")
        if not isinstance(entries, list):
            return
        for entry in entries:
            name = _text(entry.get("name")) if isinstance(entry, dict) else None
            if name is not None:
                yield attribute_index_key(target, name)

    return function


SECRET_INDEXES: Final[dict[str, IndexFunction]] = {ACCOUNT: lambda obj: obj.get(ACCOUNT, ())}

_FUNCTIONS: dict[str, dict[str, IndexFunction]] = {
    LLDAP_USER.kind: {
        TARGET: _field("username", user_key),
        SECRET: _secret,
        PREVIEWED: _previewed,
        ENDS: _ends,
        ATTRIBUTE: _attributes(Target.USER),
    },
    LLDAP_GROUP.kind: {
        TARGET: _field("displayName", group_key),
        ATTRIBUTE: _attributes(Target.GROUP),
        INCLUDED: included_names,
    },
    LLDAP_MEMBERSHIP.kind: {
        TARGET: _membership,
        USER: _field("userName", user_key),
        GROUP: _field("groupName", group_key),
    },
    LLDAP_ATTRIBUTE_SCHEMA.kind: {TARGET: _schema},
}
