"""The pages that bring in an existing lldap do no harm, alone or together."""

import itertools
import re

import pytest

from tests.docs.household import START, authelia_values, household
from tests.docs.test_consumers import GUIDE, guide_block, manifests_of_authelia
from tests.docs.test_walks import Reader
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.docpages import DOCS, blocks
from tests.support.docsetups import ONE_ADMIN, rules_of
from tests.support.docwalk import walk
from tests.support.kustomize import KUBECTL, NO_KUBECTL
from tests.support.migration import VIRTUAL, apply_text

EXPORT, ADD, BACK_OUT = "## 2. Export", "## 5. Add a person", "## Back out"
(APPLY_AGAIN,) = (block.text for block in blocks(START) if "people && " in block.text)
MOVE_IN = DOCS / "move/from-lldap.md"


def follow_start(reader):
    """A reader who has given Authelia its account already skips that step."""
    is_done = "svc-authelia" in reader.expected
    reader.go(START, start=EXPORT, stop="## 4. Give Authelia its own account" if is_done else ADD)
    reader.go(START, start=ADD, stop=BACK_OUT)


STEPS = {
    "start": follow_start,
    "applications": lambda reader: reader.go(GUIDE, stop=after_the_steps(GUIDE)),
    "move-in": lambda reader: reader.go(MOVE_IN, stop=after_the_steps(MOVE_IN)),
}
needs_kubectl = pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL)


def after_the_steps(page):
    """The first heading after the numbered ones."""
    return re.search(r"^## \d.*?^(## \D[^\n]*)", page.read_text(), re.MULTILINE | re.DOTALL)[1]


def test_twelve_commands_and_no_word_of_tenants_lead_to_the_account_of_authelia():
    text = START.read_text()
    end = text.splitlines().index(ADD)
    typed = "".join(b.text for b in blocks(START) if b.language == "sh" and b.line < end)
    assert len(typed.replace("\\\n", "").splitlines()) <= 12
    assert not re.search("invit|instance|successor", text, re.IGNORECASE)


def test_the_start_page_and_the_application_guide_tell_authelia_the_same():
    filter_of_guide = guide_block("users_filter").partition("users_filter: ")[2]
    assert re.sub(r'\\\n +|"\n?', "", filter_of_guide) == authelia_values()["users_filter"]


@pytest.mark.slow
@needs_kubectl
def test_a_reader_sees_what_the_start_page_shows(tmp_path):
    with walk(tmp_path, setup="one admin") as started:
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
        said = reader.type("kubectl lldap doctor | grep objects: || true")
        assert "each is Ready, and no user lacks a group" in said


@pytest.mark.slow
@pytest.mark.timeout(400)
@needs_kubectl
def test_deleting_the_namespace_people_and_applying_it_again_loses_nothing(tmp_path):
    with household(tmp_path) as reader:
        STEPS["start"](reader)
        reader.type("kubectl delete namespace people")
        reader.type(APPLY_AGAIN)
        reader.bed.run(1200, step=60)
        reader.assert_unharmed("after two resyncs")

        carol = reader.expected["carol"]
        del reader.passwords["carol"]
        reader.bed.delete_namespace("people")
        reader.bed.run(3600, step=60)
        reader.expected["carol"] = (carol[0], reader.accounts()["carol"][1], set())
        reader.assert_unharmed("an hour without the namespace")
        reader.expected["carol"] = carol
        reader.type(APPLY_AGAIN)
        reader.learn_password("carol", "people", "carol-password")
        reader.assert_unharmed("with carol's new password")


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
