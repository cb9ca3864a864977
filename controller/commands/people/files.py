"""Writes a lock-out, or its end, into the folder of --output.

Flux and Argo CD skip an object that its file would not change. After `disable`, neither adding
nor removing the field changes it, so an edit also changes an annotation to make them apply it.
"""

import sys
from functools import cache, partial

from controller.commands.appliers.applied import CHANGE_CAUSE, applies_disabled, cause_of
from controller.commands.appliers.managers import application_of
from controller.commands.reading.files import mapping_in
from controller.commands.servers import Servers
from controller.commands.terminal.output import complain
from controller.commands.terminal.text import list_names, printable
from controller.commands.writing.existing import Existing, ExistingManifest
from controller.commands.writing.manifest import Manifest
from controller.commands.writing.output import OBJECT_NAME, Folder, OutputError
from controller.commands.writing.report import Report
from controller.commands.writing.source import describe_other_sources
from controller.harness import Object, Resource
from controller.kubernetes.resource import instance_of
from controller.ownership.recyclestate import format_time


class Files:
    """The files of LldapUsers. Raises OutputError."""

    def __init__(self, servers: Servers) -> None:
        self.path = servers.flags["output"]
        self.folder_of = cache(partial(Folder, self.path, report=Report(sys.stderr)))
        self.cause = f"{servers.flags['command']}d at {format_time(servers.clock.now())}"

    def disable(self, user: Resource) -> None:
        """Put `disabled: true` into the user's file."""
        written = self._find(user, "spec")
        spec, cause = written.body["spec"], cause_of(written.body)
        if may_be_skipped(user) and (not spec.get("disabled") or cause == cause_of(user.raw)):
            cause = self.cause
        self._edit(user, written, {**spec, "disabled": True}, cause)

    def enable(self, user: Resource) -> bool:
        """Take `disabled` out of the user's file. Return whether a sync has yet to apply that."""
        written = self._find(user, "disabled")
        spec, cause = dict(written.body["spec"]), cause_of(written.body)
        is_applied = user.spec.get("disabled") and applies_disabled(user)
        is_synced = cause == cause_of(user.raw)
        if not spec.pop("disabled", None):
            if not is_applied:  # With several sources, the annotation may be in any of them.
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
        """Find the only source of a field. Even a file that needs no edit may be the wrong one."""
        existing = self._existing(user)
        if not (written := existing.find_object(user)):
            unread = list_names([f"{e.path} ({e.why})" for e in existing.find_unread(user.kind)])
            where = f". It may be in {unread}" if unread else " (a patch does not count)"
            raise OutputError(f"no readable file in {self.path} has {user.key}{where}")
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
    """Say why applying the folder would create a second object, in another namespace."""
    existing = folder.existing
    moved_to = existing.repository.namespace() if existing.repository else None
    if moved_to not in {None, manifest.namespace}:
        return f"a kustomization would move it to the namespace {moved_to}"
    written = existing.find(manifest.body, manifest.namespace)
    if written and not moved_to and written.namespace not in {"", manifest.namespace}:
        return f"{written.file.path} declares the account in {written.namespace}; delete that one"
    return None


def applied_name(folder: Folder, manifest: Manifest) -> str:
    """Return the name that applying the folder gives the object, after namePrefix and nameSuffix.

    If the object were created under another name, the next apply would add a second one.
    """
    names = sorted(folder.applied_names(manifest))
    if len(names) == 1 and OBJECT_NAME.fullmatch(names[0]):
        return names[0]
    name = folder.name_of(manifest) or manifest.name
    complain(
        printable(
            f"warning: the kustomizations name the new LldapUser {list_names(names)}, so it is "
            f"created as {name}. If the next apply creates a second object, delete "
            f"{manifest.namespace}/{name}. The second object then keeps the account disabled."
        )
    )
    return name


def may_be_skipped(user: Resource) -> bool:
    """Tell whether Git may have `disabled: true` without the object showing that."""
    return bool(application_of(user.raw)) and not applies_disabled(user)
