"""Adds the user's own options to the kubectl commands that a message recommends.

If the user ran a command with `--context prod`, a recommended command needs that option too.
Otherwise the user would paste it and act on another cluster.
"""

import re
import shlex
from collections.abc import Mapping
from pathlib import Path
from typing import Any, TextIO

from controller.commands.table import COMMANDS
from controller.commands.terminal.output import Stream
from controller.commands.terminal.text import printable

_WITH_CLUSTER = "|".join(name for name, each in COMMANDS.items() if each.takes("kubeconfig"))
_VERBS = "get|describe|delete|patch|annotate|label|create|logs|version"
# Matches a kubectl command up to the place where options can be inserted. For the plugin, that is
# after `lldap COMMAND`, because kubectl accepts no option before a plugin's name. The word
# `kubectl` right after a quotation mark is skipped, because it is part of a quoted name.
_COMMAND = re.compile(
    rf"""(?<!['"])\bkubectl( lldap (?:{_WITH_CLUSTER})\b|(?= -n | apply -| (?:{_VERBS})\b))"""
)
_FOLDER = re.compile(r"(`kubectl lldap [^`]* --output )accounts(?=[ `])")


def with_context(text: str, flags: Mapping[str, Any]) -> str:
    """Add the user's --kubeconfig and --context to the kubectl commands in `text`.

    Commands that `_COMMAND` does not match, such as `kubectl config`, get neither option. If the
    user gave a folder with --output, it replaces the example folder in `--output accounts`.
    """
    if isinstance(folder := flags.get("output"), Path):
        text = _FOLDER.sub(lambda found: found[1] + printable(shlex.quote(str(folder))), text)
    given = [name for name in ("kubeconfig", "context") if flags.get(name)]
    options = "".join(f" --{name} {printable(shlex.quote(flags[name]))}" for name in given)
    return _COMMAND.sub(lambda found: found[0] + options, text) if options else text


class AdviceStream(Stream):
    """A stream that adds the user's --kubeconfig and --context to kubectl commands in its text."""

    def __init__(self, stream: TextIO, flags: Mapping[str, Any]) -> None:
        super().__init__(stream, lambda use: use())
        self._flags = flags

    def write(self, text: str) -> int:
        """Write the text, with the user's options added to its kubectl commands. Raises OSError."""
        super().write(with_context(text, self._flags))
        return len(text)
