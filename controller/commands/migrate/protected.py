"""Warns about invitations that do not suffice, because a built-in group protects the account.

An invitation lifts LLDAP_ADOPTION, but not the protection of the members of lldap's built-in
groups. The operator's rule is `protecting_groups` in `controller/access/privileges.py`.
"""

from collections import defaultdict
from collections.abc import Sequence

from controller.access.admins import what_allowing_gives
from controller.access.specs import allows
from controller.api import LLDAP_GROUP
from controller.commands.exporting.invitations import Inviter
from controller.commands.terminal.text import join_names
from controller.commands.writing.manifest import Manifest
from controller.commands.writing.report import Report, entry_label
from controller.configuration.config import Config
from controller.configuration.values import Adoption
from controller.harness import Resource
from controller.ownership.entries import lldap_name_of, name_of
from lldap import Directory, User
from lldap.names import BUILT_IN_GROUPS


def note_protected_accounts(
    inviter: Inviter,
    directory: Directory,
    config: Config,
    report: Report,
    *,
    made: Sequence[Manifest] = (),
) -> None:
    """Name the invited accounts whose LldapUser will report ProtectedAccount.

    A built-in group does not protect its members from a namespace that its LldapGroup allows,
    either in the cluster or in the manifests of this run (`made`). The cluster is read only if
    an invited account is in a built-in group.
    """
    if config.lldap_adoption is Adoption.ALWAYS:
        return
    trusted = config.lldap_virtual_group_namespace
    built_in = [each for each in directory.groups if name_of(each) in BUILT_IN_GROUPS]
    groups = (Resource(each.body) for each in made if each.kind == LLDAP_GROUP.kind)
    written = {lldap_name_of(each): each for each in groups}

    def is_open(group: str, namespace: str) -> bool:
        found = written.get(group) or inviter.live_objects().built_in(group)
        return found is not None and allows(found, namespace)

    protected: dict[tuple[str, tuple[str, ...]], list[str]] = defaultdict(list)
    for entry, invitation in inviter.reserved:
        if isinstance(entry, User) and invitation.namespace != trusted:
            joined = sorted(name_of(each) for each in built_in if entry.id in each.members)
            if closed := tuple(each for each in joined if not is_open(each, invitation.namespace)):
                protected[invitation.namespace, closed].append(entry_label(entry))
    for (namespace, closed), accounts in protected.items():
        report.note(
            f"despite the invitation, an LldapUser in {namespace} cannot manage a member of "
            f"{join_names(closed)}, and reports ProtectedAccount: {join_names(accounts)}. Put the "
            f"object into the namespace {trusted} and invite it there, or take the account out of "
            f"lldap's built-in groups. You can also add {namespace} to spec.allowedNamespaces of "
            f"each such group's LldapGroup in {trusted}{what_allowing_gives(namespace, *closed)}"
        )
