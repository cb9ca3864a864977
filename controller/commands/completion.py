"""Tab completion of commands and options for shells and kubectl, based on argcomplete."""

import argparse
import os
import shlex
import sys
from collections.abc import Sequence

import argcomplete

from controller.commands.table import PROGRAM


def shell_code(shell: str) -> str:
    """Return the shell script that enables completion for lldap-operator and kubectl-lldap."""
    return argcomplete.shellcode([PROGRAM, "kubectl-lldap"], shell=shell)


def complete_for_shell(parser: argparse.ArgumentParser) -> None:
    """Print completions and exit, if the shell's completion script started this process."""
    argcomplete.autocomplete(parser, always_complete_options=False)


def complete_for_kubectl(parser: argparse.ArgumentParser, words: Sequence[str]) -> None:
    """Print the completions of the last word, one per line, as kubectl expects from a plugin."""
    *before, last = words or [""]
    # For `--option=value`, complete only the value, because kubectl adds `--option=` itself.
    if last.startswith("--") and "=" in last:
        option, _, last = last.partition("=")
        before.append(option)
    # Put an unclosed quote before the last word. argcomplete then treats that word as unfinished,
    # and does not shell-escape the completions.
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
        # Suggest nothing for free-form values, so that the shell falls back to file names.
        default_completer=argcomplete.SuppressCompleter(),
    )
