"""Makes the commands that a message recommends work on the cluster that the user chose."""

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
# kubectl takes no option before the name of a plugin. What follows a quote is somebody's name.
_COMMAND = re.compile(
    rf"""(?<!['"])\bkubectl( lldap (?:{_WITH_CLUSTER})\b|(?= -n | apply -| (?:{_VERBS})\b))"""
)
_FOLDER = re.compile(r"(`kubectl lldap [^`]* --output )accounts(?=[ `])")


def with_context(text: str, flags: Mapping[str, Any]) -> str:
    """Give each kubectl command in the text the --kubeconfig, --context and folder of `flags`."""
    if isinstance(folder := flags.get("output"), Path):
        text = _FOLDER.sub(lambda found: found[1] + printable(shlex.quote(str(folder))), text)
    given = [name for name in ("kubeconfig", "context") if flags.get(name)]
    options = "".join(f" --{name} {printable(shlex.quote(flags[name]))}" for name in given)
    return _COMMAND.sub(lambda found: found[0] + options, text) if options else text


class AdviceStream(Stream):
    """Passes all that is written through `with_context`."""

    def __init__(self, stream: TextIO, flags: Mapping[str, Any]) -> None:
        super().__init__(stream, lambda use: use())
        self._flags = flags

    def write(self, text: str) -> int:
        """Write the text. Raises OSError."""
        super().write(with_context(text, self._flags))
        return len(text)
