"""Decides whether a command may edit an object's manifest file.

The file must be readable, writable and unencrypted. It must also be the only source of the object's
spec, because a Kustomize patch or a second copy of the object could override the edit.
"""

import os
import re
import stat

from controller.commands.reading.kustomizations import Kustomizations
from controller.commands.terminal.text import list_names
from controller.commands.writing.existing import Existing, ExistingManifest


def describe_obstacle(existing: Existing, written: ExistingManifest) -> str | None:
    """Return a message that explains why the manifest must not be edited, or None if it may be."""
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
    """Return a message that lists other files that may also set the object's `field`, or None.

    Such a file has a Kustomize patch, replacement or transformer, a second copy of the object, or
    an encrypted manifest with the same kind and name.
    """
    assert existing.repository, "a written object lies in a folder"
    path, builds = written.file.path, existing.repository.kustomizations
    kind, name = written.body["kind"], str(written.body["metadata"].get("name"))
    patches = list(builds.find_patches(path.resolve(), kind, name))
    copies = [
        (each.file.path, each.body)
        for each in existing.find_copies(written)
        if each is not written and _may_replace(each, written, builds)
    ]
    # Match the field as a mapping key, or within a path such as /spec/disabled or spec.disabled.
    mention = re.compile(rf"'{field}':|[/.]{field}\b|'{field}\.")
    others = [file for file, content in (*patches, *copies) if mention.search(repr(content))]
    others += [each.path for each in existing.unread if (each.kind, each.name) == (kind, name)]
    if not others:
        return None
    names = list_names(sorted({os.path.relpath(each) for each in others}))
    hint = "" if patches else " (--output can name the file that this cluster applies)"
    return f"{path} was not edited, because {kind} {name} may also come from {names}{hint}"


def _may_replace(copy: ExistingManifest, written: ExistingManifest, builds: Kustomizations) -> bool:
    """Return whether applying `copy` could overwrite the object that `written` declares.

    It cannot if both are the same manifest, reached through a symbolic link. It also cannot if they
    are in different namespaces and no kustomization overrides the namespace.
    """
    paths = {each.file.path.resolve() for each in (copy, written)}
    if len({copy.namespace, written.namespace} - {""}) > 1:
        return any(builds.find_settings("namespace", each.parent) for each in paths)
    return len(paths) > 1 or copy.file is written.file
