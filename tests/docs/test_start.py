"""The pages that bring in an existing lldap do no harm, alone or together."""

import itertools
import re

import pytest

from lldap.opaque import Argon2
from sandbox.lldap.server import Lldap
from tests.docs.household import START, authelia_values, household
from tests.docs.test_consumers import GUIDE, guide_block, manifests_of_authelia
from tests.docs.test_walks import Reader
from tests.support.bed import ADMIN_PASSWORD, Bed
from tests.support.directory import Directory
from tests.support.docpages import DOCS, blocks
from tests.support.docsetups import ONE_ADMIN, rules_of
from tests.support.docwalk import walk
from tests.support.installed import policies
from tests.support.kustomize import KUBECTL, NO_KUBECTL
from tests.support.migration import VIRTUAL, apply_text

EXPORT, ADD, BACK_OUT = "## 2. Export", "## 5. Add a person", "## Back out"
(APPLY_AGAIN,) = (block.text for block in blocks(START) if "people && " in block.text)
MOVE_IN = DOCS / "move/from-lldap.md"


STEPS = {
    "start": lambda reader: reader.go(START, start=EXPORT, stop=BACK_OUT),
    "applications": lambda reader: reader.go(GUIDE, stop=after_the_steps(GUIDE)),
    "move-in": lambda reader: reader.go(MOVE_IN, stop=after_the_steps(MOVE_IN)),
}
needs_kubectl = pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL)


def after_the_steps(page):
    """The first heading after the numbered ones."""
    return re.search(r"^## \d.*?^(## \D[^\n]*)", page.read_text(), re.MULTILINE | re.DOTALL)[1]


def test_twelve_commands_and_no_word_of_tenants_lead_to_a_connected_authelia():
    text = START.read_text()
    end = text.splitlines().index(ADD)
    typed = "".join(b.text for b in blocks(START) if b.language == "sh" and b.line < end)
    typed, values = re.subn(r"--from-file=[\w-]+=<\([^;&)]*\)", "", typed.replace("\\\n", ""))
    assert values == 2, "only the Secret's two values come from other programs"
    assert not re.search(r"[;&|`(]", typed), "each line is one command"
    commands = [*typed.splitlines(), "the upgrade of Authelia's chart"]
    assert len(commands) <= 12
    assert not re.search("invit|instance|successor", text, re.IGNORECASE)


def test_the_start_page_and_the_application_guide_tell_authelia_the_same():
    filter_of_guide = guide_block("users_filter").partition("users_filter: ")[2]
    assert re.sub(r'\\\n +|"\n?', "", filter_of_guide) == authelia_values()["users_filter"]


@pytest.mark.slow
@needs_kubectl
def test_a_reader_sees_what_the_start_page_shows(tmp_path):
    bed = Bed()
    # doctor looks for the policies, and proves a password with lldap's real key stretching.
    bed.lldap, bed.stretch = Lldap(bed.clock, admin_password=ADMIN_PASSWORD), Argon2(permits=1)
    for path, document in policies():
        bed.admin.post(path, document)
    with walk(tmp_path, setup="one admin", bed=bed) as started:
        reader = Reader(started.bed, started.shell)
        reader.go(START, start=EXPORT, stop=ADD)
        assert (reader.shell.folder / "accounts/people/users/bob.yaml").exists()
        reader.go(START, start=ADD, stop=BACK_OUT)


@pytest.mark.slow
@pytest.mark.timeout(400)
@needs_kubectl
@pytest.mark.parametrize("order", list(itertools.permutations(STEPS)), ids=", ".join)
def test_nobody_loses_access_in_any_order_of_the_pages(order, tmp_path):
    with household(tmp_path) as reader:
        for page in order:
            STEPS[page](reader)
        reader.bed.run(1200, step=120)
        reader.assert_unharmed("after two resyncs")
        assert reader.searchers == ["authelia", "svc-authelia"]
        assert "carol" in reader.passwords
        assert "bob" not in reader.passwords
        said = reader.type("kubectl lldap doctor --verbose | grep objects: || true")
        assert "each is Ready, and no user lacks a group" in said


@pytest.mark.slow
@pytest.mark.timeout(400)
@needs_kubectl
def test_backing_out_leaves_lldap_as_it_was(tmp_path):
    (back_out,) = (block for block in blocks(START) if "helm uninstall" in block.text)
    with household(tmp_path) as reader:
        reader.go(START, start=EXPORT, stop=ADD)
        reader.run(back_out.text.splitlines()[0])
        admin = reader.admin
        admin.delete_user("svc-authelia")
        for target, schema in admin.directory()["schema"].items():
            kind = target.removesuffix("Schema").title()
            for name in (each["name"] for each in schema["attributes"]):
                if name.startswith("kubernetes-"):
                    admin.ask(f'mutation {{delete{kind}Attribute(name: "{name}") {{ok}}}}')
        assert admin.directory() == reader.at_first


def test_an_installation_changes_to_the_setup_for_one_admin_as_the_settings_page_says():
    bed, group = Bed(), "default--lldap-password-manager"
    for name in ("people", "auth"):
        bed.admin.post("/api/v1/namespaces", {"metadata": {"name": name}})
    manifests = manifests_of_authelia()
    apply_text(bed, manifests.replace("namespace: people", f"namespace: {VIRTUAL}"))
    apply_text(bed, manifests)
    bed.run(5)
    assert bed.ready("LldapGroup", group, "people") == ("False", "BuiltInConflict")
    bed.clear_logs()
    bed.start(rules=rules_of(ONE_ADMIN))
    bed.run(120, step=10)
    bed.delete("LldapGroup", group, VIRTUAL)
    bed.run(120, step=10)
    assert not bed.exists("LldapGroup", group, VIRTUAL)
    assert "removeUserFromGroup" not in bed.mutations()
    assert Directory(bed).members("lldap_password_manager") == {"svc-authelia"}
