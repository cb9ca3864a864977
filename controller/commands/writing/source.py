"""Decides whether one plain file is an object's source, which a command may then edit."""

import os
import re
import stat

from controller.commands.reading.kustomizations import Kustomizations
from controller.commands.terminal.text import list_names
from controller.commands.writing.existing import Existing, ExistingManifest


def describe_obstacle(existing: Existing, written: ExistingManifest) -> str | None:
    """Say why a command must not edit the object, or return None if it may."""
    path = written.file.path
    if why := written.file.describe_error():
        return why
    if written.is_encrypted:
        return f"{path}: the file is encrypted: change it with sops"
    if not (os.access(path, os.W_OK) and path.stat().st_mode & stat.S_IWUSR):
        return f"{path}: the file is read-only: make it writable"
    return describe_other_sources(existing, written)


def describe_other_sources(
    existing: Existing, written: ExistingManifest, field: str = "spec"
) -> str | None:
    """Name the candidates, if a copy of the object or a patch may also set the field."""
    assert existing.repository, "a written object lies in a folder"
    path, builds = written.file.path, existing.repository.kustomizations
    kind, name = written.body["kind"], str(written.body["metadata"].get("name"))
    patches = list(builds.find_patches(path.resolve(), kind, name))
    copies = [
        (each.file.path, each.body)
        for each in existing.find_copies(written)
        if each is not written and _may_replace(each, written, builds)
    ]
    # The field is a key, or a part of a path such as /spec/disabled or spec.disabled.
    mention = re.compile(rf"'{field}':|[/.]{field}\b|'{field}\.")
    others = [file for file, content in (*patches, *copies) if mention.search(repr(content))]
    others += [each.path for each in existing.unread if (each.kind, each.name) == (kind, name)]
    if not others:
        return None
    names = list_names(sorted({os.path.relpath(each) for each in others}))
    hint = "" if patches else " (--output can name the file that this cluster applies)"
    return f"{path} was not edited, because {kind} {name} may also come from {names}{hint}"


def _may_replace(copy: ExistingManifest, written: ExistingManifest, builds: Kustomizations) -> bool:
    """Rule out a link to the same file, and an object that stays in another namespace."""
    paths = {each.file.path.resolve() for each in (copy, written)}
    if len({copy.namespace, written.namespace} - {""}) > 1:
        return any(builds.find_settings("namespace", each.parent) for each in paths)
    return len(paths) > 1 or copy.file is written.file
