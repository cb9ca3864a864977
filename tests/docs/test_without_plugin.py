"""Tests that each advised command of the plugin has a way that needs only kubectl."""

import ast
import re

import pytest

from controller.commands.table import COMMANDS
from lldap.opaque import Argon2
from tests.docs.advice.places import BUILDER, NO_MESSAGES
from tests.docs.readme import (
    APPLY_SETTINGS,
    PASSWORD,
    SAFEGUARDS,
    edit_settings,
    follow_default_route,
)
from tests.docs.sections import LOCK_OUT
from tests.support.cluster import new_cluster
from tests.support.docnodes import cluster_walk
from tests.support.docpages import DOCS, ROOT, blocks, prose
from tests.support.docshell import NO_PLUGIN
from tests.support.envtest import wait_until
from tests.support.lldap_session import log_in

PAGE, HEADING = DOCS / "run/plugin.md", "## Without the plugin"
TROUBLESHOOTING = DOCS / "run/troubleshooting.md"
_FIRST_LINE = PAGE.read_text().splitlines().index(HEADING)
WAYS = [block.text for block in blocks(PAGE) if block.line > _FIRST_LINE]
OWN_PASSWORD = "what the person chose"
REASON = '{.status.conditions[?(@.type=="Ready")].reason}'


def commands_with_a_row():
    cells = re.findall(r"^\| (`.*?) \|", prose(PAGE).partition(HEADING)[2], re.MULTILINE)
    return {word.strip("`") for cell in cells for word in cell.split(", ")}


def advised_in(source):
    """Yield the plugin's commands that a module spells out or passes to a builder of commands."""
    tree = ast.parse(source)
    docstrings = {node.value for node in ast.walk(tree) if isinstance(node, ast.Expr)}
    for node in ast.walk(tree):
        match node:
            case ast.Call(
                func=ast.Name(id=name) | ast.Attribute(attr=name),
                args=[ast.Constant(value=str(words)), *_],
            ) if BUILDER.fullmatch(name):
                yield words.partition(" ")[0]
            case ast.Constant(value=str(text)) if node not in docstrings:
                yield from re.findall(r"kubectl lldap ([\w-]+)", text)


def test_each_advised_plugin_command_has_a_row_that_a_test_runs():
    advised = set()
    for path in (ROOT / "controller").rglob("*.py"):
        if not NO_MESSAGES.fullmatch(str(path.relative_to(ROOT / "controller").with_suffix(""))):
            advised |= set(advised_in(path.read_text())) & set(COMMANDS)
    assert {"reset-password", "purge", "validate"} <= advised
    assert advised <= commands_with_a_row(), f"add a row to {HEADING}"
    assert commands_with_a_row() == {*WITH_THE_DEFAULTS, *WITH_THE_SAFEGUARDS, *TESTED_ELSEWHERE}


def test_troubleshooting_and_runbooks_name_plugin_commands_only_as_an_alternative():
    assert not [block for block in blocks(TROUBLESHOOTING) if "kubectl lldap" in block.text]
    for page in (DOCS / "run/runbooks").glob("*.md"):
        for paragraph in re.split(r"\n(?:\n|- |\d\. )", page.read_text()):
            assert "kubectl lldap" not in paragraph or "With the plugin" in paragraph, page.name


class Engineer:
    """Runs the page's commands on the README's installation."""

    def __init__(self, reader):
        self.reader = reader
        self.lldap = reader.nodes.lldap
        self.web_ui = log_in(self.lldap.lldap)
        self.unused = set(WAYS)

    def type(self, text):
        code, output = self.reader.shell.run(text, self.reader._meanwhile)
        assert code == 0, f"{text}\n{output}"
        return output

    def follow(self, words, instead=None):
        """Run the only block that contains `words`, optionally with other words in their place."""
        (text,) = (each for each in WAYS if words in each)
        self.unused.discard(text)
        return self.type(text.replace(words, instead or words))

    def in_the_pod(self, arguments):
        return self.follow("lldap-operator doctor", f"lldap-operator {arguments}")

    def await_reason(self, reason, name="dana"):
        wanted = f"--for=jsonpath='{REASON}'={reason}"
        self.type(f"kubectl -n people wait --timeout=90s lldapuser/{name} {wanted}")

    def choose_password(self, name):
        assert self.web_ui.register(name, OWN_PASSWORD, stretch=Argon2(permits=1)) == (200, 200)

    def users(self):
        return {each["id"] for each in self.web_ui.data("{users {id}}")["users"]}


def doctor(engineer):
    assert "nothing is wrong" in engineer.in_the_pod("doctor")


def access(engineer):
    assert "engineering" in engineer.in_the_pod("access --user dana")


def validate(engineer):
    assert "0 mistakes" in engineer.follow("validate -")


def adopt(engineer):
    engineer.web_ui.create_user("erik", email="erik@example.org")
    engineer.choose_password("erik")
    engineer.follow("adopt erik")
    engineer.await_reason("Verified", "erik")
    assert engineer.lldap.login("erik", OWN_PASSWORD) == 200


def export(engineer):
    engineer.web_ui.create_user("fay", email="fay@example.org")
    engineer.follow("adopt erik", "export --user fay")
    engineer.await_reason("Verified", "fay")


def release(engineer):
    engineer.web_ui.create_user("gus", email="gus@example.org")
    engineer.in_the_pod("export --invite --user gus --for people/gus")
    owner = '{user(userId: "gus") {attributes {value}}}'
    assert "people/gus" in str(engineer.web_ui.data(owner))
    engineer.in_the_pod("release --invitations -n people")
    assert "people/gus" not in str(engineer.web_ui.data(owner))


def disable(engineer):
    engineer.type(LOCK_OUT.replace("carol", "dana"))
    engineer.await_reason("Disabled")
    assert engineer.lldap.login("dana", PASSWORD) == 401


def enable(engineer):
    engineer.follow('"disabled": false')
    assert engineer.lldap.login("dana", PASSWORD) == 200


def deletions(engineer):
    engineer.type("kubectl -n people delete lldapusers --all --timeout=60s")
    assert "user/dana" in engineer.in_the_pod("deletions")
    assert engineer.lldap.login("dana", PASSWORD) == 200
    engineer.in_the_pod("deletions --confirm-all")
    wait_until(lambda: engineer.lldap.login("dana", PASSWORD) == 401, "dana is locked out", 90)


def purge(engineer):
    engineer.in_the_pod("purge --user dana")
    assert "dana" not in engineer.users()


# The checks run in this order, and later checks use the accounts of earlier ones.
WITH_THE_DEFAULTS = {
    "doctor": doctor,
    "access": access,
    "validate": validate,
    "adopt": adopt,
    "export": export,
    "release": release,
    "disable": disable,
    "enable": enable,
}
# Messages advise these commands only if the safeguards are on.
WITH_THE_SAFEGUARDS = {"deletions": deletions, "purge": purge}
# The walk of the guide to passwords and the table of advised commands run these ways.
TESTED_ELSEWHERE = {"password", "reset-password", "recreate"}


@pytest.mark.slow
@pytest.mark.envtest
def test_each_way_without_the_plugin_works_on_the_readme_installation(tmp_path):
    """Commands in the Pod use the token of its service account, so only its Roles apply."""
    with new_cluster() as cluster, cluster_walk(cluster, tmp_path) as reader:
        (tmp_path / NO_PLUGIN).touch()
        follow_default_route(reader)
        engineer = Engineer(reader)
        for check in WITH_THE_DEFAULTS.values():
            check(engineer)

        edit_settings(reader.shell.folder, **SAFEGUARDS)
        engineer.type(APPLY_SETTINGS)
        for check in WITH_THE_SAFEGUARDS.values():
            check(engineer)
        assert not engineer.unused
