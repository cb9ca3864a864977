"""Predicts whether the operator will let a new object in a given namespace adopt an lldap entry.

By default, each adoption needs an invitation. With LLDAP_ADOPTION=IfUnprivileged, only an object
outside the namespace of the built-in groups needs one, for an admin or a group that has members.
The namespace matters because a kustomization may put new files into another one, such as that of
lldap itself. The checks that the operator itself makes are in
controller/ownership/adoption.py and controller/access/privileges.py.
"""

from collections.abc import Sequence

from controller.commands.terminal.text import join_names
from controller.commands.writing.manifest import Manifest
from controller.commands.writing.manifests import Content
from controller.commands.writing.report import Report, entry_label
from controller.configuration.config import mistaken
from controller.configuration.values import Adoption
from controller.kubernetes.cache import targets_of
from controller.ownership.adoption import last_owner
from controller.ownership.entries import Entry, is_reserved, kind_of, name_of
from controller.ownership.ownerattribute import Invitation, OwnerAttribute, parse_owner
from lldap import Group, GroupWithMembers, User
from lldap.names import BUILT_IN_GROUPS


def check_adoption(
    made: Sequence[Manifest], content: Content, report: Report, *, folders_namespace: str | None
) -> None:
    """Report the manifests whose namespace may not adopt their account or group uninvited.

    The operator would refuse them with the reason NotAdopted. Nothing is checked if the cluster was
    not read.

    `folders_namespace` is the default namespace that was derived from the output folder. It is None
    if the command line named a namespace, or if no namespace could be derived. If an entry belongs
    in another namespace than the derived one, raise ConfigError so that nothing is written.
    Otherwise the new files would keep the wrong namespace when the command is repeated.
    """
    if (settings := content.live_objects.settings) is None:
        return
    entries = {
        (kind_of(each).kind, name_of(each)): each
        for each in content.as_read
        if isinstance(each, User) or name_of(each) not in BUILT_IN_GROUPS
    }
    kinds = {kind_of(each).kind: kind_of(each) for each in entries.values()}
    # If every adoption needs an invitation, another namespace helps only a protected account.
    always_invites = settings.adoption is Adoption.NEVER
    is_misplaced = _is_protected if always_invites else _is_too_privileged
    refused: dict[str, list[str]] = {}
    uninvited = []
    for manifest in (each for each in made if each.kind in kinds):
        (lldap_name,) = targets_of(kinds[manifest.kind])(manifest.body)
        entry = entries.get((manifest.kind, lldap_name))
        if entry is None or not _needs_adoption(entry, manifest.namespace, content):
            continue
        if is_misplaced(entry, manifest.namespace, content):
            refused.setdefault(manifest.namespace, []).append(entry_label(entry))
        elif always_invites:
            uninvited.append(entry_label(entry))
    trusted = settings.virtual_group_namespace
    for namespace, names in refused.items():
        advice = (
            f"Members of built-in groups belong in the namespace {trusted}: first run adopt for "
            f"only them, with --namespace {trusted} --invite and a folder that is applied there"
            if always_invites
            else f"Admins, and groups that have members, belong in the namespace {trusted}: use "
            f"--namespace {trusted} and a folder that is applied there. Or add --invite to allow "
            f"them in {namespace}"
        )
        problem = (
            f"objects in the namespace {namespace} may not adopt {join_names(sorted(names))}. "
            + advice
        )
        if namespace == folders_namespace:
            why = f"puts new objects into {namespace}, so nothing was written: {problem}."
            raise mistaken("--output", why)
        report.note(problem)
    if uninvited:
        report.note(
            f"the new objects need an invitation to adopt {join_names(sorted(uninvited))}. Before "
            "you apply them, run this command again with --invite"
        )


def can_lock_out(user: User, namespace: str, content: Content) -> bool:
    """Return whether a new LldapUser in `namespace` may disable the account, given its groups.

    An invitation would let the namespace adopt a member of another namespace's group. The result
    is False all the same, because a lock-out must not hand such an account to the namespace. The
    result is True if the cluster was not read.
    """
    is_protected = _is_protected(user, namespace, content)
    return not (is_protected or _is_too_privileged(user, namespace, content))


def needs_invitation(entry: Entry, namespace: str, content: Content) -> bool:
    """Return whether LLDAP_ADOPTION=Never keeps a new object in `namespace` from the entry.

    The result is False if the cluster was not read.
    """
    settings = content.live_objects.settings
    is_never = settings is not None and settings.adoption is Adoption.NEVER
    return is_never and not _was_owned(entry, namespace, content)


def _needs_adoption(entry: Entry, namespace: str, content: Content) -> bool:
    """Return whether an object in `namespace` needs LLDAP_ADOPTION to get the account or group.

    It does not if the entry already has an object, is invited there, or was owned there before.
    """
    owner_attr = parse_owner(entry.attributes)
    is_invited = isinstance(owner_attr, Invitation) and owner_attr.namespace == namespace
    was_owned = _was_owned(entry, namespace, content)
    return not (is_invited or was_owned or content.live_objects.has_object(entry))


def _was_owned(entry: Entry, namespace: str, content: Content) -> bool:
    """Return whether the entry's last owner was an object of this operator in `namespace`."""
    settings = content.live_objects.settings
    former = last_owner(entry)
    if settings is None or former is None or former.namespace != namespace:
        return False
    return settings.is_responsible_for(former.cluster, former.instance)


def _is_protected(entry: Entry, namespace: str, content: Content) -> bool:
    """Return whether the entry is an account in a built-in group that disallows `namespace`.

    An LldapUser there normally cannot adopt the account even with an invitation, and reports
    ProtectedAccount.
    """
    settings = content.live_objects.settings
    if settings is None or settings.may_write_privileged(namespace):
        return False
    return isinstance(entry, User) and any(
        name_of(each) in BUILT_IN_GROUPS and not _allows(each, namespace, content)
        for each in _groups_of(entry, content)
    )


def _is_too_privileged(entry: Entry, namespace: str, content: Content) -> bool:
    """Return whether the account or group is too privileged to be adopted from `namespace`."""
    settings = content.live_objects.settings
    if settings is None or settings.may_write_privileged(namespace):
        return False
    if not _needs_adoption(entry, namespace, content):
        return False
    if isinstance(entry, User):
        return any(_is_closed(each, namespace, content) for each in _groups_of(entry, content))
    has_members = any(each.members for each in content.source.groups if each.uuid == entry.uuid)
    return has_members or is_reserved(entry.display_name)


def _is_closed(group: Group, namespace: str, content: Content) -> bool:
    """Return whether the group is privileged, or is owned elsewhere and disallows `namespace`."""
    owner_attr = parse_owner(group.attributes)
    is_foreign = isinstance(owner_attr, OwnerAttribute) and owner_attr.namespace != namespace
    return is_reserved(group.display_name) or (
        is_foreign and not _allows(group, namespace, content)
    )


def _allows(group: Group, namespace: str, content: Content) -> bool:
    if name_of(group) not in BUILT_IN_GROUPS:
        return content.live_objects.admits(group, namespace)
    return content.live_objects.built_in_allows(name_of(group), namespace)


def _groups_of(user: User, content: Content) -> list[GroupWithMembers]:
    return [each for each in content.source.groups if user.id in each.members]
