"""The commands within sentences: those of our own exist, and those of kubectl are run in a walk."""

import re

import pytest

from controller.commands.cli import _parser
from tests.docs.inline import ELSEWHERE, FILLED, PLUGIN, commands, kubectl_commands
from tests.support.bed import Bed
from tests.support.docpages import DEVELOPER_READMES, ROOT, blocks

# What a command cannot do without, where a sentence only names it.
NEEDED = {"disable": ["bob"], "import-bootstrap": ["bootstrap"], "release": ["--all"]}


def test_a_command_is_whole_with_verb_and_noun():
    found = kubectl_commands()
    assert "kubectl -n lldap-operator get lease" in found
    assert not found & {"kubectl get", "kubectl get -o wide", "kubectl apply --server-side"}
    assert ELSEWHERE in commands("kubectl")


BESIDE = [ROOT / "README.md", ROOT / "CONTRIBUTING.md", *DEVELOPER_READMES]


def test_targets_are_in_the_makefile():
    makefile = (ROOT / "Makefile").read_text()
    targets = set(re.findall(r"^([a-z-]+):.*##", makefile, flags=re.MULTILINE))
    named = {command.split()[1] for command in commands("make")}
    for page in BESIDE:
        named |= set(re.findall(r"^make ([a-z-]+)", page.read_text(), flags=re.MULTILINE))
    assert len(named) > 8
    assert named <= targets | {"imports"}


def test_the_code_that_contributors_read_works():
    texts = [block.text for block in blocks(BESIDE[1]) if block.language == "python"]
    assert texts
    for text in texts:
        exec(text, {"Bed": Bed})  # it asserts by itself


@pytest.mark.parametrize("command", sorted(commands("lldap-operator") | commands(PLUGIN)))
def test_our_own_commands_are_understood(command):
    arguments = [FILLED.get(word, word) for word in command.removeprefix("kubectl ").split()[1:]]
    if len(arguments) == 1:
        arguments += NEEDED.get(arguments[0], [])
    assert _parser().parse_args(arguments).command == arguments[0]


def test_docker_runs_commands_that_the_image_has():
    inside = [each.partition("0.7.0 ")[2] for each in commands("docker") if " run " in each]
    assert inside == ["--version"]
