"""Collects the commands that the manual quotes inline, outside code blocks."""

import re

from tests.support.docpages import inline_commands, pages

# The tests replace the placeholders in inline commands with these values.
FILLED = {"NAME": "alice-password", "POD": "lldap-operator-0", "DIR": "people"}
# This command stops the operator, so it is skipped here. Another page runs it in a code block.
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
    """Return the inline kubectl commands that can be run, with their placeholders replaced.

    A command without a resource, such as `kubectl get`, is only a mention and is left out.
    """
    whole = {
        each
        for each in commands("kubectl") - commands(PLUGIN)
        if len(FLAGS.sub("", each).split()) > 2
    }
    return {
        re.sub(r"\b[A-Z]{3,}\b", lambda found: FILLED[found[0]], each)
        for each in whole - {ELSEWHERE}
    }
