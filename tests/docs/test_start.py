"""Tests the start page and the guides that adopt an existing lldap, alone and in combination."""

import html
import itertools
import re

import pytest
import yaml

from hack.picture import PICTURE, SHOWN
from lldap.opaque import Argon2
from sandbox.lldap.server import Lldap
from tests.docs.applications import CONFIGURATION, GUIDE, guide_block, manifests_of_authelia
from tests.docs.household import START, authelia_values, household
from tests.docs.reader import Reader
from tests.docs.sections import ADD, ADOPT, BACK_OUT, QUICK_START, REMOVE
from tests.support.bed import ADMIN_PASSWORD, Bed
from tests.support.directory import Directory
from tests.support.docpages import DOCS, blocks
from tests.support.docsetups import ONE_ADMIN, reconciler_settings
from tests.support.docwalk import walk
from tests.support.kustomize import KUBECTL, NO_KUBECTL
from tests.support.migration import VIRTUAL, apply_text
from tests.support.permissions import policies

MOVE_IN = DOCS / "move/from-lldap.md"


STEPS = {
    "start": lambda reader: reader.go(START, start=ADOPT, stop=BACK_OUT),
    "applications": lambda reader: reader.go(GUIDE, stop=after_the_steps(GUIDE)),
    "move-in": lambda reader: reader.go(MOVE_IN, stop="## Export"),
}
needs_kubectl = pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL)


def after_the_steps(page):
    """Return the first heading that follows the page's numbered steps."""
    return re.search(r"^## \d.*?^(## \D[^\n]*)", page.read_text(), re.MULTILINE | re.DOTALL)[1]


def commands_of(page, stop=""):
    lines = page.read_text().splitlines()
    end = lines.index(stop) if stop else len(lines)
    run = (b for b in blocks(page) if b.language == "sh" and not b.not_run and b.line < end)
    typed = "".join(block.text for block in run).replace("\\\n", "")
    # Substitutions that only supply a Secret's value do not count as separate commands.
    typed = re.sub(r"=[<$]\((openssl|printf) [^;&)]*\)", "", typed)
    assert not re.search(r"[;&|`(]", typed), "each line is one command"
    return typed.splitlines()


def test_start_page_connects_authelia_in_at_most_twelve_commands():
    """The page also avoids the multi-tenant terms invitation, instance and successor."""
    assert len([*commands_of(START, ADD), "the upgrade of Authelia's chart"]) <= 12
    assert not re.search("invit|instance|successor", START.read_text(), re.IGNORECASE)


def test_quickstart_from_scratch_takes_at_most_twenty_one_commands():
    commands = commands_of(DOCS / "run/image.md") + commands_of(QUICK_START)
    commands += [*commands_of(START, ADOPT), "the upgrade of Authelia's chart"]
    commands.remove("read -rs PASSWORD")
    assert sum(each.startswith("kubectl lldap password ") for each in commands) == 3
    assert len(commands) <= 21


def test_readme_picture_shows_the_current_commands():
    drawn = " ".join(html.unescape(re.sub("<[^>]*>", "", PICTURE.read_text())).split())
    assert [each for each in SHOWN if each not in drawn] == [], "run make picture"


def test_authelia_has_the_same_filter_with_and_without_its_chart():
    filter_of_guide = guide_block(CONFIGURATION).partition("users_filter: ")[2]
    assert re.sub(r'\\\n +|"\n?', "", filter_of_guide) == authelia_values()["users_filter"]


@pytest.mark.slow
@needs_kubectl
def test_start_page_commands_produce_the_documented_output(tmp_path):
    bed = Bed()
    # doctor checks that the admission policies are installed, and verifies a password with lldap's
    # real key stretching (Argon2), so the bed needs both.
    bed.lldap, bed.stretch = Lldap(bed.clock, admin_password=ADMIN_PASSWORD), Argon2(permits=1)
    for path, document in policies():
        bed.admin.post(path, document)
    with walk(tmp_path, setup="one admin", bed=bed) as started:
        reader = Reader(started.bed, started.shell)
        reader.go(START, start=ADOPT, stop=ADD)
        written = (reader.shell.folder / "accounts/people/users/bob.yaml").read_text()
        (shown,) = (block.text for block in blocks(START) if "username: bob" in block.text)
        assert yaml.safe_load(written) == yaml.safe_load(shown)
        reader.go(START, start=ADD, stop=BACK_OUT)


@pytest.mark.slow
@needs_kubectl
@pytest.mark.parametrize("order", list(itertools.permutations(STEPS)), ids=", ".join)
@pytest.mark.sampled(every=6, ci=6)
def test_existing_users_keep_access_when_guides_are_followed_in_any_order(order, tmp_path):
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
@needs_kubectl
def test_back_out_steps_restore_original_lldap_contents(tmp_path):
    (back_out,) = (block for block in blocks(START) if "get crd" in block.text)
    with household(tmp_path) as reader:
        reader.go(START, start=ADOPT, stop=ADD)
        assert reader.bed.get("LldapUser", "bob", "people")["spec"]["deletionPolicy"] == "Delete"
        reader.run(back_out.text)
        admin = reader.admin
        admin.delete_user("svc-authelia")
        for target, schema in admin.directory()["schema"].items():
            kind = target.removesuffix("Schema").title()
            for name in (each["name"] for each in schema["attributes"]):
                if name.startswith("kubernetes-"):
                    admin.ask(f'mutation {{delete{kind}Attribute(name: "{name}") {{ok}}}}')
        assert admin.directory() == reader.at_first


@pytest.mark.slow
@needs_kubectl
def test_user_keeps_password_and_groups_when_no_longer_managed(tmp_path):
    with household(tmp_path) as reader:
        reader.go(START, start=ADOPT, stop=REMOVE)
        assert not reader.bed.exists("LldapUser", "carol", "people")
        reader.bed.run(1200, step=120)
        assert "carol" in reader.passwords
        reader.assert_unharmed("after the deletion delay")


def test_switching_to_one_admin_setup_keeps_built_in_group_members():
    bed, group = Bed(), "default--lldap-password-manager"
    for name in ("people", "auth"):
        bed.admin.post("/api/v1/namespaces", {"metadata": {"name": name}})
    manifests = manifests_of_authelia()
    apply_text(bed, manifests.replace("namespace: people", f"namespace: {VIRTUAL}"))
    apply_text(bed, manifests)
    bed.run(5)
    assert bed.ready("LldapGroup", group, "people") == ("False", "BuiltInConflict")
    bed.clear_logs()
    bed.start(settings=reconciler_settings(ONE_ADMIN))
    bed.run(120, step=10)
    bed.delete("LldapGroup", group, VIRTUAL)
    bed.run(120, step=10)
    assert not bed.exists("LldapGroup", group, VIRTUAL)
    assert "removeUserFromGroup" not in bed.mutations()
    assert Directory(bed).members("lldap_password_manager") == {"svc-authelia"}
