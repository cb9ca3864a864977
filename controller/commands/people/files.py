"""Writes a lock-out, or its end, into the folder of --output.

Flux and Argo CD skip an object that its file would not change. After `disable`, neither adding
nor removing the field changes it, so an edit also changes an annotation to make them apply it.
"""

import sys
from functools import cache, partial
from typing import Final

from controller.commands.appliers.applied import applies_disabled
from controller.commands.appliers.managers import application_of
from controller.commands.reading.files import mapping_in
from controller.commands.servers import Servers
from controller.commands.terminal.output import complain
from controller.commands.terminal.words import printable
from controller.commands.writing.existing import Written
from controller.commands.writing.output import Folder, OutputError
from controller.commands.writing.report import Report
from controller.harness import Object, Resource
from controller.kubernetes.resource import instance_of
from controller.ownership.binned import format_time

CHANGE_CAUSE: Final = "kubernetes.io/change-cause"


class Files:
    """The files of LldapUsers. Raises OutputError."""

    def __init__(self, servers: Servers) -> None:
        self.path = servers.flags["output"]
        self.folder_of = cache(partial(Folder, self.path, report=Report(sys.stderr)))
        self.cause = f"{servers.flags['command']}d at {format_time(servers.clock.now())}"

    def disable(self, user: Resource) -> None:
        """Put `disabled: true` into the user's file."""
        written = self._find(user)
        spec, cause = written.body["spec"], _cause_of(written.body)
        if may_be_skipped(user) and (not spec.get("disabled") or cause == _cause_of(user.raw)):
            cause = self.cause
        self._edit(user, written, {**spec, "disabled": True}, cause)

    def enable(self, user: Resource) -> bool:
        """Take `disabled` out of the user's file. Return whether a sync has yet to apply that."""
        written = self._find(user)
        spec, cause = dict(written.body["spec"]), _cause_of(written.body)
        is_applied = user.spec.get("disabled") and applies_disabled(user)
        is_synced = cause == _cause_of(user.raw)
        if not (spec.pop("disabled", None) or is_applied):
            return not is_synced
        if cause.startswith("disabled at "):
            cause = ""
        elif is_synced and application_of(user.raw):
            cause = self.cause
        self._edit(user, written, spec, cause)
        return True

    def _find(self, user: Resource) -> Written:
        existing = self.folder_of(instance_of(user.raw)).existing
        if written := existing.find_object(user):
            return written
        errors = (f" ({each.path}: {each.error})" for each in existing.files.values() if each.error)
        raise OutputError(f"no readable file in {self.path} has {user.key}{next(errors, '')}")

    def _edit(self, user: Resource, written: Written, spec: Object, cause: str) -> None:
        metadata = dict(written.body["metadata"])
        if cause != _cause_of(written.body):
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


def may_be_skipped(user: Resource) -> bool:
    """Tell whether Git may have `disabled: true` without the object showing that."""
    return bool(application_of(user.raw)) and not applies_disabled(user)


def _cause_of(body: Object) -> str:
    return str(mapping_in(body["metadata"], "annotations").get(CHANGE_CAUSE, ""))
