"""Tests that advised kubectl edits survive Argo CD and Flux, or link to the GitOps guide.

tests/e2e/gitops shows which edits the two tools undo.
"""

import ast
import re

import pytest

from controller.commands.table import COMMANDS
from tests.e2e.gitops.guide import GUIDE
from tests.support.docpages import ROOT, pages

KEEP = "--field-manager=flux-client-side-apply"
HOW_TO_CHANGE = "gitops.md#changes-made-with-kubectl"
HOW_TO_STOP = "gitops.md#stop-the-operator"

# The pattern requires arguments, because a bare `kubectl patch` is a mention and not advice.
COMMAND = re.compile(r"kubectl(?: +-n +\S+| +--\S+)* +(patch|annotate|label|scale) +[^`\n]+")
USED_ONCE = re.compile(r"reconcile.at|reset.password", re.IGNORECASE)
SCALE_IN_WORDS = re.compile(r"\bscale\s[^.]{0,40}\sto\s+(?:0|zero)\b", re.IGNORECASE)
URGENT = re.compile(r'"disabled": *true|"expiresAt": *"|/paused=|/successor=')


def commands(text):
    """Return the kubectl edits in a text, except one-off annotations that are safe to remove."""
    found = COMMAND.finditer(re.sub(r"\\\n *", "", text))
    return [each for each in found if not USED_ONCE.search(each[0])]


def faults(text, *, is_the_guide=False):
    if SCALE_IN_WORDS.search(text) and HOW_TO_STOP not in text and not is_the_guide:
        yield f"link to {HOW_TO_STOP} where the page says to scale the operator"
    for command in commands(text):
        link = HOW_TO_STOP if command[1] == "scale" else HOW_TO_CHANGE
        if link not in text and not is_the_guide:
            yield f"link to {link} for: {command[0]}"
        if URGENT.search(command[0]) and KEEP not in command[0]:
            yield f"add {KEEP} to: {command[0]}"


def messages(source):
    """Return the strings of a module, with the fields of f-strings as they are written."""
    tree = ast.parse(source)
    formatted = [node for node in ast.walk(tree) if isinstance(node, ast.JoinedStr)]
    parts = {part for node in formatted for part in node.values}
    plain = [n for n in ast.walk(tree) if isinstance(n, ast.Constant) and n not in parts]
    return [ast.unparse(node) for node in formatted] + [str(node.value) for node in plain]


def message_faults(source):
    for text in messages(source):
        # `kubectl scale` has no --field-manager flag. Scaling up needs none, so it is skipped.
        edits = (each for each in commands(text) if each[1] != "scale" or "=0" in each[0])
        yield from (f"add {KEEP} to: {each[0]}" for each in edits if KEEP not in each[0])
        if SCALE_IN_WORDS.search(text) and "suspend Argo CD or Flux" not in text:
            yield f"say to suspend Argo CD or Flux first: {text}"


def test_kubectl_edits_in_manual_link_to_gitops_guide_and_set_needed_field_manager():
    files = [*pages(), ROOT / "README.md", *(ROOT / "docs" / "examples").rglob("*.yaml")]
    found = [
        f"{file.relative_to(ROOT)}: {fault}"
        for file in files
        for fault in faults(file.read_text(), is_the_guide=file == GUIDE)
    ]
    assert not found, "\n".join(found)


def test_kubectl_edits_advised_in_messages_set_the_flux_field_manager():
    sources = {file: file.read_text() for file in (ROOT / "controller").rglob("*.py")}
    found = [
        f"{file.relative_to(ROOT)}: {fault}"
        for file, source in sources.items()
        if "kubectl" in source or "scale" in source
        for fault in message_faults(source)
    ]
    assert not found, "\n".join(found)


@pytest.mark.parametrize(
    ("text", "count"),
    [
        ("kubectl -n a patch lldapuser b \\\n  -p '{\"disabled\": true}'", 2),
        (f"kubectl annotate lldapuser b x/paused=true\n{HOW_TO_CHANGE}", 1),
        (f"kubectl annotate lldapuser b x/paused=true {KEEP}\n{HOW_TO_CHANGE}", 0),
        (f"`kubectl -n a scale deploy b --replicas=0` {HOW_TO_CHANGE}", 1),
        ("kubectl annotate lldapuser b x/reconcile-at=1", 0),
        ("For a slow restore, scale\n  the operator to 0 first.", 1),
        ("what `kubectl patch` wrote", 0),
    ],
)
def test_page_check_flags_kubectl_edits_that_argo_cd_or_flux_would_undo(text, count):
    assert len(list(faults(text))) == count


def test_message_check_finds_command_in_multiline_f_string():
    source = 'fail(f"run kubectl -n {namespace} "\n f"label lldapuser {name} a=b")'
    assert len(list(message_faults(source))) == 1


def test_messages_recommend_kubectl_plugin_instead_of_lldap_operator_binary():
    old = re.compile(rf"(?:[Rr]un|with|;|,) `?lldap-operator (?:{'|'.join(COMMANDS)})\b")
    found = [
        f"{file.relative_to(ROOT)}: {text}"
        for file in (ROOT / "controller").rglob("*.py")
        for text in messages(file.read_text())
        if old.search(text) and "\n" not in text
        # This message has to name the binary, because the plugin cannot do what it advises.
        if "To free only the objects" not in text
    ]
    assert not found
