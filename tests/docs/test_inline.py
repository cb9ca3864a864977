"""Tests that the commands which the manual quotes inline exist and can be parsed.

test_cluster_walks.py runs the inline kubectl commands.
"""

import re

import pytest

from controller.commands.parser import new_parser
from controller.version import VERSION
from tests.docs.inline import ELSEWHERE, FILLED, PLUGIN, commands, kubectl_commands
from tests.support.bed import Bed
from tests.support.docpages import DEVELOPER_READMES, ROOT, blocks
from tests.support.makefile import makefile_text

# These required arguments are added when a sentence mentions a command without any arguments.
NEEDED = {"disable": ["bob"], "import-bootstrap": ["bootstrap"], "release": ["--all"]}


def test_inline_kubectl_commands_are_collected_only_with_verb_and_resource():
    found = kubectl_commands()
    assert "kubectl -n lldap-operator get lease" in found
    assert not found & {"kubectl get", "kubectl get -o wide", "kubectl apply --server-side"}
    assert ELSEWHERE in commands("kubectl")


BESIDE = [ROOT / "README.md", ROOT / "CONTRIBUTING.md", *DEVELOPER_READMES]


def test_documented_make_targets_exist_in_makefile():
    makefile = makefile_text(ROOT)
    targets = set(re.findall(r"^([a-z-]+):.*##", makefile, flags=re.MULTILINE))
    named = {command.split()[1] for command in commands("make")}
    for page in BESIDE:
        named |= set(re.findall(r"^make ([a-z-]+)", page.read_text(), flags=re.MULTILINE))
    assert len(named) > 8
    assert named <= targets | {"imports"}


def test_python_examples_in_contributing_guide_run_without_error():
    texts = [block.text for block in blocks(BESIDE[1]) if block.language == "python"]
    assert texts
    for text in texts:
        # The example contains its own assertions.
        exec(text, {"Bed": Bed})


@pytest.mark.parametrize("command", sorted(commands("lldap-operator") | commands(PLUGIN)))
def test_inline_operator_and_plugin_commands_are_accepted_by_cli_parser(command):
    arguments = [FILLED.get(word, word) for word in command.removeprefix("kubectl ").split()[1:]]
    if len(arguments) == 1:
        arguments += NEEDED.get(arguments[0], [])
    assert new_parser().parse_args(arguments).command == arguments[0]


def test_inline_docker_run_command_passes_only_the_version_flag():
    inside = [each.partition(f"{VERSION} ")[2] for each in commands("docker") if " run " in each]
    assert inside == ["--version"]
