"""Completion of commands and options, by argcomplete."""

import argparse
import os
import shlex
import sys
from collections.abc import Sequence

import argcomplete

from controller.commands.table import PROGRAM


def shell_code(shell: str) -> str:
    """Return the script that makes a shell ask the programs for completions."""
    return argcomplete.shellcode([PROGRAM, "kubectl-lldap"], shell=shell)


def complete_for_shell(parser: argparse.ArgumentParser) -> None:
    """If that script is asking, answer it and end the process."""
    argcomplete.autocomplete(parser, always_complete_options=False)


def complete_for_kubectl(parser: argparse.ArgumentParser, words: Sequence[str]) -> None:
    """Print what may replace the last word, one to a line, as kubectl's completion reads it."""
    *before, last = words or [""]
    if last.startswith("--") and "=" in last:  # kubectl puts the option in front again.
        option, _, last = last.partition("=")
        before.append(option)
    # A quote that is still open keeps the word unfinished, and the answers unescaped.
    line = f"{shlex.join(['lldap', *before])} '{last}"
    os.environ.update(
        _ARGCOMPLETE="1", _ARGCOMPLETE_IFS="\n", COMP_LINE=line, COMP_POINT=str(len(line))
    )
    argcomplete.autocomplete(
        parser,
        always_complete_options=False,
        output_stream=sys.stdout,
        exit_method=lambda _code: None,
        append_space=False,
        default_completer=argcomplete.SuppressCompleter(),  # Then the shell completes file names.
    )
