"""Adds or removes spec.disabled in an LldapUser's manifest, in the folder given by --output.

Flux and Argo CD skip a manifest if applying it would not change the live object. Once `disable` has
patched spec.disabled in the cluster, neither adding the field to the manifest nor removing it would
change the object. An edit therefore also changes the annotation `kubernetes.io/change-cause` where
needed, so that these tools apply the manifest.
"""

import sys
from functools import cache, partial

from controller.commands.appliers.applied import CHANGE_CAUSE, applies_disabled, cause_of
from controller.commands.appliers.managers import application_of
from controller.commands.reading.files import mapping_in
from controller.commands.servers import Servers
from controller.commands.terminal.output import complain
from controller.commands.terminal.text import join_names, printable
from controller.commands.writing.existing import Existing, ExistingManifest
from controller.commands.writing.manifest import Manifest
from controller.commands.writing.output import Folder, OutputError
from controller.commands.writing.report import Report
from controller.commands.writing.source import describe_other_sources, describe_rest_of_build
from controller.harness import Object, Resource
from controller.kubernetes.resource import instance_of
from controller.ownership.recyclestate import format_time


class Files:
    """Edits the manifests of LldapUsers. Its methods raise OutputError if an edit is impossible."""

    def __init__(self, servers: Servers) -> None:
        self.path = servers.flags["output"]
        self.folder_of = cache(partial(Folder, self.path, report=Report(sys.stderr)))
        self.cause = f"{servers.flags['command']}d at {format_time(servers.clock.now())}"

    def disable(self, user: Resource) -> None:
        """Set `disabled: true` in the spec of the LldapUser's manifest."""
        written = self._find(user, "spec")
        spec = written.body["spec"]
        cause = cause_of(written.body)
        if may_be_skipped(user) and (not spec.get("disabled") or cause == cause_of(user.raw)):
            cause = self.cause
        self._edit(user, written, {**spec, "disabled": True}, cause)

    def enable(self, user: Resource) -> bool:
        """Remove `disabled: true` from the spec of the LldapUser's manifest.

        Return whether the manifest seems to have an edit that has not reached the cluster yet.
        """
        written = self._find(user, "disabled")
        spec = dict(written.body["spec"])
        cause = cause_of(written.body)
        # A patch that needs no edit does not help either while its base disables the account. Only
        # `disabled: false` in the patch overrides the base.
        removed = [] if spec.get("disabled") is False else ["disabled"]
        if why := describe_rest_of_build(self._existing(user), written, ["disabled"], removed):
            raise OutputError(why)
        is_applied = user.spec.get("disabled") and applies_disabled(user)
        is_synced = cause == cause_of(user.raw)
        if not spec.pop("disabled", None):
            if not is_applied:
                # The manifest needs no edit, but an earlier edit may still be waiting for a sync.
                # Assume so if the change-cause annotation differs between the file and the cluster.
                # Ignore the difference if a kustomize patch or a second manifest may also set the
                # LldapUser's spec, because that other file may set the annotation too.
                return not (is_synced or describe_other_sources(self._existing(user), written))
            if not application_of(user.raw) or (is_synced and cause.startswith("enabled at ")):
                raise OutputError(f"the last apply had `disabled`, but {written.file.path} has not")
        if cause.startswith("disabled at "):
            cause = ""
        elif is_synced and application_of(user.raw):
            cause = self.cause
        self._edit(user, written, spec, cause)
        return True

    def _existing(self, user: Resource) -> Existing:
        return self.folder_of(instance_of(user.raw)).existing

    def _find(self, user: Resource, field: str) -> ExistingManifest:
        """Return the LldapUser's manifest, and raise OutputError if another file may set `field`.

        This is checked even if the manifest needs no edit, because a kustomize patch or a second
        manifest could override its value.
        """
        existing = self._existing(user)
        if not (written := existing.find_object(user)):
            unread = join_names([f"{e.path} ({e.why})" for e in existing.find_unread(user.kind)])
            where = f". It may be in {unread}" if unread else " (a patch does not count)"
            raise OutputError(f"no readable file in {self.path} has {user.key}{where}")
        # Flux and Argo CD can override a manifest's namespace from outside this repository.
        if not application_of(user.raw) and existing.is_applied_elsewhere(written, user.namespace):
            raise OutputError(
                f"LldapUser {user.key} has no file in {self.path}, because {written.file.path} is "
                "applied to another namespace"
            )
        if why := describe_other_sources(existing, written, field):
            raise OutputError(why)
        return written

    def _edit(self, user: Resource, written: ExistingManifest, spec: Object, cause: str) -> None:
        metadata = dict(written.body["metadata"])
        if cause != cause_of(written.body):
            notes = {**mapping_in(metadata, "annotations"), CHANGE_CAUSE: cause}
            metadata["annotations"] = notes
            if not cause:
                del notes[CHANGE_CAUSE]
            if not notes:
                del metadata["annotations"]
        wanted = {**written.body, "metadata": metadata, "spec": spec}
        if self.folder_of(instance_of(user.raw)).edit(written, wanted):
            step = "Commit and push" if application_of(user.raw) else "Apply"
            complain(printable(f"Edited {written.file.path}. {step} it."))


def describe_other_namespace(folder: Folder, manifest: Manifest) -> str | None:
    """Return why applying the folder would put the LldapUser into another namespace, or None.

    The account would then have two LldapUsers, because `disable` creates the object in the
    manifest's own namespace.
    """
    existing = folder.existing
    moved_to = existing.repository.namespace() if existing.repository else None
    if moved_to not in {None, manifest.namespace}:
        return f"a kustomization would move it to the namespace {moved_to}"
    written = existing.find(manifest.body, manifest.namespace)
    if written and not moved_to and written.namespace not in {"", manifest.namespace}:
        return f"{written.file.path} declares the account in {written.namespace}; delete that one"
    return None


def name_to_create(folder: Folder, manifest: Manifest) -> str:
    """Return the name that the object gets from kustomize's namePrefix and nameSuffix.

    If `disable` created the LldapUser under another name, the next apply of the folder would add a
    second LldapUser. If there is no single valid name, warn and return the name in the manifest.
    """
    if name := folder.applied_name(manifest):
        return name
    names = folder.applied_names(manifest)
    name = folder.name_of(manifest) or manifest.name
    complain(
        printable(
            f"warning: the kustomizations name the new LldapUser {join_names(names)}, so it is "
            f"created as {name}. If the next apply creates a second object, delete "
            f"{manifest.namespace}/{name}. The second object then keeps the account disabled."
        )
    )
    return name


def may_be_skipped(user: Resource) -> bool:
    """Return whether Flux, Argo CD or Helm manages the LldapUser but has not applied spec.disabled.

    Such a tool may skip a manifest that only adds `disabled: true`, because the live object already
    has that value.
    """
    return bool(application_of(user.raw)) and not applies_disabled(user)
