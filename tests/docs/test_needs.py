"""Tests that a walk gets only the settings and tools that the page visibly asks for."""

import pytest

from tests.docs.installation import installed_reader, settings_for
from tests.docs.needs import Needs, is_core_guide, namespaces_for_one_admin, needs_at, statements
from tests.docs.sections import README
from tests.support.docpages import DOCS, ROOT, blocks, pages, visible_lines
from tests.support.kustomize import KUBECTL, NO_KUBECTL

GUIDES = [DOCS / "start.md", *sorted(DOCS.glob("guides/*.md")), *sorted(DOCS.glob("move/*.md"))]
FIRST_LINES = 12
ONE_ADMIN = "**You need** [the setup for one admin](a.md) and [the plugin](b.md)."
PLUGIN = "```sh\nkubectl lldap version\n```"
USER = """```yaml
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapUser
metadata: {name: %s, namespace: people}
spec: {username: %s, email: x@example.org, passwordPolicy: %s}
```"""
GENERATING = USER % ("carol", "carol", "Generate")
ADOPTING = USER % ("bob", "bob", "Ignore")


def name_of(page):
    return str(page.relative_to(ROOT))


def page_of(folder, *paragraphs):
    page = folder / "page.md"
    page.write_text("\n\n".join(["# Title", *paragraphs]) + "\n")
    return page


def follow(folder, *paragraphs, **options):
    page = page_of(folder, *paragraphs)
    with installed_reader(page, folder, **options) as reader:
        reader.go(page)
    return reader.ran


@pytest.mark.parametrize(
    "text",
    [
        f"<!-- {ONE_ADMIN} -->",
        f"<!--\n\n{ONE_ADMIN}\n\n-->",
        f"```text\n{ONE_ADMIN}\n```",
        "**You need** kubectl <!-- and [the plugin](b.md) --> only.",
        "**You need** no plugin. It also works with [the setup for one admin](a.md).",
    ],
)
def test_hidden_text_and_later_sentences_select_nothing(text, tmp_path):
    page = page_of(tmp_path, text, PLUGIN)
    assert needs_at(page, list(blocks(page))[-1].line) == Needs()


def test_statement_in_a_section_ends_with_that_section(tmp_path):
    section = "**You need** [the plugin](b.md) and\n`LLDAP_ADOPTION=Always`."
    whole = "**You need** [the safeguards](a.md)."
    page = page_of(tmp_path, whole, "## A", section, "### Below A", PLUGIN, "## B", PLUGIN)
    assert [needs_at(page, block.line) for block in blocks(page)] == [
        Needs(safeguards=True, plugin=True, settings={"LLDAP_ADOPTION": "Always"}),
        Needs(safeguards=True),
    ]


@pytest.mark.parametrize("setup", ["the setup for one admin", "[the setup for one admin](a.md#b)"])
def test_namespace_of_one_admin_is_read_with_or_without_a_link(setup, tmp_path):
    page = page_of(tmp_path, f"With {setup},\nwrite `people` in place of `apps` on this page.")
    assert namespaces_for_one_admin(page) == {"apps": "people"}


def test_guide_on_admins_tells_one_admin_which_namespace_to_write():
    assert namespaces_for_one_admin(DOCS / "guides/admins.md") == {"lldap-operator": "people"}


def test_safeguards_add_the_recycle_bin_to_the_settings_of_the_readme():
    assert "LLDAP_RECYCLE_BIN_SECONDS" not in settings_for(Needs())
    guarded = settings_for(Needs(safeguards=True))
    assert guarded["LLDAP_RECYCLE_BIN_SECONDS"] == "7d"


@pytest.mark.parametrize(("block", "reason"), [(GENERATING, "Forbidden"), (ADOPTING, "NotAdopted")])
def test_walk_without_statement_has_roles_and_settings_of_the_readme(block, reason, tmp_path):
    with pytest.raises(AssertionError, match=f"is {reason}"):
        follow(tmp_path, block)


def test_walk_may_write_secrets_in_section_that_needs_generated_passwords(tmp_path):
    assert follow(tmp_path, "## A", "**You need** [generated passwords](a.md).", GENERATING) == 1


@pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL)
@pytest.mark.parametrize("program", ["kubectl lldap", "lldap-operator"])
def test_walk_without_statement_has_no_plugin(program, tmp_path):
    with pytest.raises(AssertionError, match="does not say that it needs the plugin"):
        follow(tmp_path, f"```sh\n{program} version\n```")


@pytest.mark.parametrize(("as_one_admin", "made"), [(False, "defaults"), (True, "shortcut")])
def test_marked_blocks_run_in_only_one_of_the_two_walks(as_one_admin, made, tmp_path):
    shortcut = "<!-- plugin shortcut -->\n```sh\ntouch shortcut\n```"
    defaults = "<!-- with the defaults -->\n```sh\ntouch defaults\n```"
    assert follow(tmp_path, shortcut, defaults, as_one_admin=as_one_admin) == 1
    assert (tmp_path / "work" / made).exists()


@pytest.mark.parametrize("page", GUIDES, ids=name_of)
def test_guide_states_its_needs_in_its_first_lines(page):
    found = [(text, lines) for text, lines in statements(page) if lines.start < FIRST_LINES]
    if is_core_guide(page):
        assert all(Needs.of(text) == Needs() for text, _ in found)
    else:
        assert found, "begin a paragraph with **You need**, as tests/docs/README.md describes"


@pytest.mark.parametrize("page", [*pages(), README], ids=name_of)
def test_comments_that_skip_a_block_agree_with_the_text_above_it(page):
    assert "<!-- setup:" not in page.read_text(), "state the page's needs visibly instead"
    lines = visible_lines(page)
    for block in blocks(page):
        above = "\n".join(lines[: block.line - 1]).strip().rpartition("\n\n")[2].replace("\n", " ")
        if block.is_plugin_shortcut:
            assert "plugin" in above, str(block)
            assert "kubectl lldap" in block.text, str(block)
        if block.is_for_the_defaults:
            assert "default" in above or "README" in above, str(block)
