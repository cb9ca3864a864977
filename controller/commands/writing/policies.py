"""Defines the deletionPolicy values that `adopt` and `create` write into new manifests.

The policy is written explicitly, so that a file shows what deleting it would do in lldap.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, Final

from controller.api import DeletionPolicy
from controller.commands.terminal.text import duration, join_names
from controller.commands.writing.manifest import Commented
from controller.configuration.config import Config
from controller.login.record import Stage, read_record
from controller.ownership.adoption import last_owner
from controller.ownership.entries import Entry, is_built_in
from controller.ownership.ownerattribute import OwnerAttribute
from controller.ownership.recyclestate import recycle_state
from lldap import Directory, User

APPLICATION_PREFIX: Final = "svc-"
POLICY: Final = "deletionPolicy"
DELETE: Final = DeletionPolicy.DELETE.value
_RETAIN: Final = DeletionPolicy.RETAIN.value
# Each of these values is Retain, with a YAML comment that explains why. The hold does not normally
# cover one deletion, yet deleting an application, admin, group or attribute can do great harm.
RETAIN_APPLICATION: Final = Commented(_RETAIN, "all logins to the application depend on it")
RETAIN_PRIVILEGED: Final = Commented(_RETAIN, "an admin or an application may depend on it")
RETAIN_GROUP: Final = Commented(_RETAIN, "Delete would take the group from all its members")
RETAIN_SCHEMA: Final = Commented(_RETAIN, "Delete would erase everybody's values")
RETAIN_UNGUARDED: Final = Commented(_RETAIN, "Delete needs the recycle bin and its guard")
# An adopted account would stay without this policy, so the file says what the policy does.
DELETE_PERSON: Final = Commented(DELETE, "deleting this object destroys the person's password")
# These annotations stop Argo CD and Flux from pruning the LldapGroup of a built-in group, which
# cannot have a deletionPolicy. The operator would recreate a deleted LldapGroup without its
# spec.allowedNamespaces.
NEVER_PRUNED: Final = {
    "argocd.argoproj.io/sync-options": "Delete=false,Prune=false",
    "kustomize.toolkit.fluxcd.io/prune": "disabled",
}

NO_GUARDS: Final = "the operator is not known to have the recycle bin and the hold"
ALL_RETAINED: Final = (
    f"All new files say Retain, because {NO_GUARDS}.\n"
    "Deleting one changes nothing in lldap, so disable a person who leaves."
)


def has_guards(config: Config) -> bool:
    """Return whether the hold is enabled.

    A valid configuration with the hold also has the recycle bin and a deletion delay.
    """
    return config.lldap_mass_deletion_threshold > 0


def describe_policies(specs: Sequence[Mapping[str, Any]], config: Config) -> Iterator[str]:
    """Yield messages that explain what deleting these manifests would do in lldap.

    The messages assume that the recycle bin and the hold are enabled.
    """
    when = f"after {duration(config.deletion_delay_seconds)}; a deletion of many is held"
    deleted = [each for each in specs if each.get(POLICY) == DELETE]
    if any("username" in each for each in deleted):
        yield f"People get {POLICY}: {DELETE}. Deleting their objects destroys passwords {when}."
        yield (
            "adopt cannot tell a hand-made service account from a person: "
            f"write {POLICY}: {_RETAIN} into its file."
        )
    if any("username" not in each for each in deleted):
        yield f"Deleting a group that says Delete takes it from all its members {when}."
    names = (e.get("username") or e.get("displayName") for e in specs if e.get(POLICY) == _RETAIN)
    if retained := sorted(str(each) for each in names if each):
        yield f"These say Retain, so deleting them leaves lldap as it is: {join_names(retained)}."


def privileged_users(directory: Directory) -> set[str]:
    """Return the members of the built-in groups."""
    groups = (each for each in directory.groups if is_built_in(each.display_name))
    return {user for each in groups for user in each.members}


def former_applications(entries: Iterable[Entry]) -> dict[str, OwnerAttribute]:
    """Return the last owner of each account that seems to belong to an application, by uuid.

    Like the accounts from `create application`, such an account has the prefix `svc-` and a
    password that the operator manages. Accounts in the recycle bin are skipped.
    """
    return {
        each.uuid: owner
        for each in entries
        if isinstance(each, User) and each.id.startswith(APPLICATION_PREFIX)
        if (record := read_record(each)) and record.stage is Stage.MANAGED
        if (owner := last_owner(each)) and not recycle_state(each)
    }
