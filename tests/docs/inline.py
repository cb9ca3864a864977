"""The commands that the manual names inside its sentences."""

import re

from tests.support.docpages import inline_commands, pages

# What a place to fill in is in the walk.
FILLED = {"NAME": "alice-password", "POD": "lldap-operator-0", "DIR": "people"}
# Run as a block of another page, for it ends the operator.
ELSEWHERE = "kubectl -n lldap-operator scale deploy lldap-operator --replicas=0"
PLUGIN = "kubectl lldap"
FLAGS = re.compile(r" -[no] \S+| --?\S+")


def commands(program):
    return {
        command
        for page in pages()
        for command in inline_commands(page)
        if command.startswith(f"{program} ")
    }


def kubectl_commands():
    """Those that are whole, filled in. One without a noun only names a kind of command."""
    whole = {
        each
        for each in commands("kubectl") - commands(PLUGIN)
        if len(FLAGS.sub("", each).split()) > 2
    }
    return {
        re.sub(r"\b[A-Z]{3,}\b", lambda found: FILLED[found[0]], each)
        for each in whole - {ELSEWHERE}
    }
