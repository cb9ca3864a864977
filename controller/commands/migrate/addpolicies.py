"""Implements `adopt --add-policies`, which adds `spec.deletionPolicy` to existing manifests."""

from controller.api import LLDAP_GROUP, LLDAP_USER, PasswordPolicy
from controller.commands.reading.variables import variables_in
from controller.commands.terminal.text import counted
from controller.commands.writing import policies
from controller.commands.writing.existing import ExistingManifest
from controller.commands.writing.output import Folder
from controller.commands.writing.report import Report
from controller.configuration.config import Config
from controller.kubernetes.cache import names_in
from controller.ownership.entries import Entry, is_built_in
from controller.ownership.ownerattribute import OwnerAttribute, OwnerOrigin, parse_owner
from lldap import Directory


def add_policies(folder: Folder, directory: Directory, config: Config, report: Report) -> None:
    """Add a deletionPolicy to each LldapUser and LldapGroup manifest in `folder` that has none.

    The policy is chosen by rules like those of `adopt` and `create`. Some manifests are skipped,
    for example Kustomize patches and the LldapGroups of built-in groups.
    """
    existing = folder.existing
    changes = {}
    existing.match(directory)
    entries: list[Entry] = [*directory.users, *directory.groups]
    found = {each: entry for entry in entries for each in existing.find_all(entry)}
    privileged = policies.privileged_users(directory)
    for written in existing.objects(LLDAP_USER.kind, LLDAP_GROUP.kind):
        spec = written.body["spec"]
        entry = found.get(written)
        is_user = written.body["kind"] == LLDAP_USER.kind
        name = spec.get("username" if is_user else "displayName")
        # A manifest without a username or displayName is a Kustomize patch, so skip it. Also
        # skip lldap's built-in groups, whose LldapGroups must not set a deletionPolicy.
        if spec.get(policies.POLICY) or not name or (not is_user and is_built_in(str(name))):
            continue
        if entry is None and variables_in(name):
            why = "a variable hides its name in lldap: edit it by hand"
            report.left_out(policies.POLICY, f"{written.file.path}: {why}")
            continue
        policy = _choose(written, entry, privileged)
        changes[written] = {**written.body, "spec": {**spec, policies.POLICY: policy}}
    added = [changes[each]["spec"] for each in folder.edit_all(changes)]
    for each in existing.find_unread(LLDAP_USER.kind, LLDAP_GROUP.kind):
        report.left_out(policies.POLICY, f"{each.path} cannot be read ({each.why})")
    verb = "to add" if folder.dry_run else "added"
    report.say(f"{policies.POLICY} {verb} to {counted(len(added), 'object')}")
    report.say("\n".join(policies.describe_policies(added, config)))


def _choose(written: ExistingManifest, entry: Entry | None, privileged: set[str]) -> str:
    spec = written.body["spec"]
    password = spec.get("passwordPolicy") or PasswordPolicy.MANAGE
    if password == PasswordPolicy.GENERATE:
        return policies.RETAIN_APPLICATION
    owner_attr = parse_owner(entry.attributes) if entry else None
    is_created = entry is None or (
        isinstance(owner_attr, OwnerAttribute) and owner_attr.origin is OwnerOrigin.CREATED
    )
    if written.body["kind"] == LLDAP_GROUP.kind:
        return policies.DELETE if is_created else policies.RETAIN_GROUP
    # An account with passwordPolicy Manage may belong to an application, so it goes on to the
    # check for privileges below even if the operator created it.
    if is_created and password != PasswordPolicy.MANAGE:
        return policies.DELETE
    # Check `spec.groups` as well as lldap for membership in a built-in group, because a disabled
    # account has been removed from its groups in lldap.
    names_built_in = any(map(is_built_in, names_in(spec, "groups")))
    is_member = names_built_in or (entry and entry.id in privileged)
    return policies.RETAIN_PRIVILEGED if is_member else policies.DELETE_PERSON
