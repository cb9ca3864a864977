"""Parses the values of command-line flags, as `type=` functions for argparse.

The functions import their dependencies only when they are called, to keep shell completion fast.
"""

# ruff: noqa: PLC0415

import argparse
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from pathlib import Path

    from controller.api import Kind
    from controller.commands.appliers.selector import Selector

# Users may pass these words to --output by mistake, because that flag selects a format in kubectl
# and in the commands `plan` and `access`. `folder` refuses them unless such a folder exists.
_FORMATS = frozenset({"-", "yaml", "yml", "json", "text", "csv", "markdown", "wide", "name"})


def not_empty(text: str) -> str:
    """Refuse an empty value, such as an unset shell variable gives.

    A command could otherwise take the empty value to mean "everything".
    """
    if not text.strip():
        raise argparse.ArgumentTypeError("is empty. Give it a value")
    return text


def replacement(text: str) -> tuple[str, str]:
    """Parse TEXT=OTHER, where OTHER may be empty. TEXT may have `=` in it, as an LDAP DN does."""
    old, _, new = map(str.strip, text.rpartition("="))
    if not old:
        raise argparse.ArgumentTypeError("write the list's text, then =, and then the other text")
    return old, new


def attribute(text: str) -> tuple[str, str]:
    """Parse NAME=VALUE."""
    name, _, value = map(str.strip, text.partition("="))
    if not (name and value):
        raise argparse.ArgumentTypeError("write the attribute's name, then =, and then its value")
    # A byte that does not fit the locale's encoding arrives as a surrogate, which no file can hold.
    if any("\ud800" <= each <= "\udfff" for each in text):
        raise argparse.ArgumentTypeError("does not fit the encoding of LANG. Use UTF-8")
    return name, value


def namespace(text: str) -> str:
    """Parse the name of a namespace.

    An empty name is refused too, because the API server would take it to mean all namespaces.
    """
    from controller.configuration import values

    try:
        return values.namespace(text)
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error).removesuffix(".")) from None


def seconds(text: str) -> float:
    """Parse a time such as 30, 30s or 2m."""
    from controller.configuration import values

    try:
        return values.positive_seconds(text)
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error).removesuffix(".")) from None


def path(text: str) -> "Path":
    """Parse the path of a file or folder."""
    from pathlib import Path

    return Path(text)


def folder(text: str) -> "Path":
    """Parse the value of --output, which is a folder or an existing manifest file to edit."""
    from controller.commands.reading.files import is_absent

    found = path(not_empty(text))
    if text.lower() in _FORMATS and not found.is_dir():
        raise argparse.ArgumentTypeError(
            "it names a folder, not a format. Leave it out for YAML on standard output, or write "
            f"./{text} for a folder of that name"
        )
    if found.suffix.lower() in {".yaml", ".yml", ".json"} and is_absent(found):
        raise argparse.ArgumentTypeError("there is no such file to edit. Name a folder instead")
    return found


def selector(text: str) -> "Selector":
    """Parse a label selector."""
    from controller.commands.appliers.selector import parse_selector

    return parse_selector(text)


def kind_and_name(text: str) -> "tuple[Kind, str]":
    """Parse KIND/NAME."""
    from controller.api import KINDS

    word, _, name = text.partition("/")
    for kind in KINDS:
        if name and word.lower() in {kind.kind.lower(), kind.plural, kind.short}:
            return kind, name
    raise argparse.ArgumentTypeError("write the kind and the name, such as lldapuser/bob")


def object_key(text: str) -> tuple[str, str]:
    """Parse NAMESPACE/NAME."""
    from controller.commands.writing.output import OBJECT_NAME

    space, _, name = text.partition("/")
    try:
        if OBJECT_NAME.fullmatch(name):
            return namespace(space), name
    except argparse.ArgumentTypeError:
        pass
    raise argparse.ArgumentTypeError("write the object's namespace and name, such as people/bob")
