"""Runs the commands and applies the manifests of the manual's pages, in each page's order."""

from base64 import b64decode

import pytest

from tests.docs.installation import installed_reader
from tests.docs.needs import is_core_guide
from tests.docs.reader import our_objects
from tests.docs.sections import CREATE_USER, ON_A_CLUSTER, README
from tests.support.docpages import DOCS, ROOT, blocks, pages
from tests.support.docsetups import declare
from tests.support.kustomize import KUBECTL, NO_KUBECTL

RUN = {"sh", "yaml"}
FOR_BOTH_SETUPS = [DOCS / "guides/joining-and-leaving.md", DOCS / "guides/monthly-list.md"]


def has_something_to_run(page):
    return any(block.language in RUN and not block.not_run for block in blocks(page))


HERE = [
    page
    for page in [*pages(), ROOT / "README.md"]
    if has_something_to_run(page) and page not in ON_A_CLUSTER
]


def all_blocks():
    return [block for page in pages() for block in blocks(page)]


def name_of(page):
    return str(page.relative_to(ROOT))


@pytest.mark.slow
@pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL)
@pytest.mark.parametrize(
    "page",
    [pytest.param(page, marks=pytest.mark.short if page == README else ()) for page in HERE],
    ids=name_of,
)
@pytest.mark.sampled(every=4)
def test_commands_and_manifests_of_each_page_run_successfully_in_order(page, tmp_path):
    with installed_reader(page, tmp_path) as reader:
        # The README's installation needs a Deployment, so test_cluster_walks.py runs that part.
        reader.go(page, start=CREATE_USER if page == README else "")
        assert reader.ran


@pytest.mark.slow
@pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL)
@pytest.mark.parametrize("page", [*filter(is_core_guide, HERE), *FOR_BOTH_SETUPS], ids=name_of)
@pytest.mark.sampled(every=4)
def test_core_guide_also_works_with_the_setup_for_one_admin(page, tmp_path):
    with installed_reader(page, tmp_path, as_one_admin=True) as reader:
        reader.go(page)
        assert reader.ran


@pytest.mark.slow
@pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL)
def test_commands_reference_converts_files_of_an_older_export(tmp_path):
    page = DOCS / "reference/commands.md"
    add_policies, drop_profiles = (each for each in blocks(page) if "test_walks.py" in each.not_run)
    with installed_reader(page, tmp_path, as_one_admin=True) as reader:
        shell = reader.shell
        bob = shell.folder / "accounts/people/users/bob.yaml"
        export = "kubectl lldap export --namespace people --output accounts"
        assert shell.run(f"{export}; sed -i /deletionPolicy/d {bob}", reader.bed.step)[0] == 0
        for block, field in ((add_policies, "deletionPolicy"), (drop_profiles, "profilePolicy")):
            assert field not in bob.read_text()
            code, output = shell.run(block.text, reader.bed.step)
            assert (code, field in bob.read_text()) == (0, True), output


@pytest.mark.slow
@pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL)
def test_documented_reset_commands_print_no_password_if_reset_is_ignored(tmp_path):
    page = DOCS / "guides/passwords.md"
    (reset,) = (e.text for e in blocks(page) if "passwordResetAt" in e.text and "base64" in e.text)
    with installed_reader(page, tmp_path, as_one_admin=True) as reader:
        bed = reader.bed
        spec = {"username": "gina", "email": "gina@example.org", "passwordPolicy": "GenerateOnce"}
        declare(bed, "LldapUser", "gina", **spec)
        bed.run(3)
        bed.merge("LldapUser", "gina", {"spec": {"disabled": True}}, "people")
        bed.run(3)
        password = b64decode(bed.get("Secret", "gina-password", "people")["data"]["password"])
        pasted = "set +e\n" + reset.replace("$(date +%s)", "again").replace(
            " wait ", " wait --timeout=2s "
        )
        code, output = reader.shell.run(pasted, bed.step)
        assert "has reset nothing" in bed.message("LldapUser", "gina", "people")
        assert (code, password.decode() in output) == (1, False)


def test_code_blocks_marked_not_run_give_a_reason():
    exceptions = [block for block in all_blocks() if block.language in RUN and block.not_run]
    assert all(len(block.not_run) > 10 for block in exceptions)


def test_code_blocks_are_tagged_sh_yaml_text_or_python():
    assert {block.language for block in all_blocks()} <= RUN | {"text", "python"}


def test_yaml_file_saved_from_a_page_is_used_by_a_later_command():
    for page in [*pages(), ROOT / "README.md"]:
        found = list(blocks(page))
        for number, block in enumerate(found):
            if block.file and block.language == "yaml" and not block.not_run:
                name = block.file.removesuffix("/kustomization.yaml")
                later = [each.text for each in found[number + 1 :] if each.language == "sh"]
                assert any(f" {name}" in text for text in later), str(block)


def test_manifests_in_guides_have_a_file_name_and_a_namespace():
    for block in all_blocks():
        if block.language == "yaml" and block.page.parent.name in {"guides", "move", "run"}:
            for document in our_objects(block):
                assert block.file, str(block)
                assert "namespace" in document["metadata"], str(block)
