"""Tests the manual's navigation and links, and that mkdocs builds the site."""

import re
import subprocess
import sys

import pytest
import yaml

from controller.api import KINDS
from tests.support.docpages import DEVELOPER_READMES, DOCS, ROOT, anchors, links, pages

CONFIG = ROOT / "mkdocs.yml"
OUTSIDE = re.compile(r"https?://")
# This matches the URLs that a browser loads automatically, such as scripts, images and styles.
LOADED = re.compile(r"""<(?:(?:script|img|iframe)[^>]* src|link[^>]* href)=["']?([^"' >]+)""")
# The links in these documents are checked too, although the files are outside docs/.
BESIDE = [ROOT / name for name in ("README.md", "CONTRIBUTING.md", "SECURITY.md", "CHANGELOG.md")]
BESIDE += [ROOT / "deploy/README.md", *DEVELOPER_READMES]
KNOWN_HOSTS = {
    "github.com/DreadedX/lldap-controller",
    "github.com/jigfox/lldap-operator",
    "github.com/lldap/lldap",
    "github.com/lukidoescode/lldap-operator",
    "github.com/stakater/Reloader",
    "github.com/tasansga/terraform-provider-lldap",
    "kubernetes.io",
    "kyverno.io",
    "external-secrets.io",
    "semver.org",
    "www.rfc-editor.org",
}


def in_navigation(entries):
    for entry in entries:
        for value in entry.values():
            if isinstance(value, str):
                yield value
            else:
                yield from in_navigation(value)


def test_each_user_page_appears_once_in_mkdocs_navigation():
    config = yaml.safe_load(CONFIG.read_text())
    listed = list(in_navigation(config["nav"]))
    assert sorted(listed) == sorted(set(listed))
    apart = {page for pattern in config["not_in_nav"].split() for page in DOCS.glob(pattern[1:])}
    on_site = {str(page.relative_to(DOCS)) for page in set(pages()) - apart} | {"changelog.md"}
    assert on_site == set(listed), "put the page into nav of mkdocs.yml"


def test_readme_links_to_the_reference_of_each_kind_and_to_the_settings():
    wanted = {f"docs/reference/{kind.kind.lower()}.md" for kind in KINDS}
    assert wanted | {"docs/reference/configuration.md"} <= set(links(ROOT / "README.md"))


@pytest.mark.slow
def test_built_site_loads_no_resources_from_external_hosts(tmp_path):
    # Do not add --quiet. It suppresses the warnings that make --strict fail.
    command = ["-m", "mkdocs", "build", "--strict", "-f", CONFIG, "-d", tmp_path]
    built = subprocess.run([sys.executable, *command], capture_output=True, text=True, check=False)
    assert built.returncode == 0, built.stderr
    built_pages = list(tmp_path.rglob("*.html"))
    assert len(built_pages) > len(pages())
    for page in built_pages:
        loaded = LOADED.findall(page.read_text())
        assert loaded
        assert not [each for each in loaded if re.match(r"(https?:)?//", each)], page.name
    assert_runbooks_are_one_page(tmp_path / "run/runbooks")


def assert_runbooks_are_one_page(built):
    joined = (built / "index.html").read_text()
    alerts = [page.stem for page in (DOCS / "run/runbooks").glob("Lldap*.md")]
    assert joined.count("<strong>What to do</strong>") == len(alerts)
    for alert in alerts:
        assert f'<h2 id="{alert.lower()}">' in joined
        assert f'url=index.html#{alert.lower()}"' in (built / f"{alert}.html").read_text()


@pytest.mark.parametrize("page", [*pages(), *BESIDE], ids=lambda page: str(page.relative_to(ROOT)))
def test_links_point_to_existing_files_and_headings_or_known_hosts(page):
    broken = [link for link in links(page) if not leads_somewhere(page, link)]
    assert not broken


def leads_somewhere(page, link):
    if OUTSIDE.match(link):
        return any(link.removeprefix("https://").startswith(host) for host in KNOWN_HOSTS)
    path, _, anchor = link.partition("#")
    target = (page.parent / path).resolve() if path else page
    if not target.exists():
        return False
    if page.is_relative_to(DOCS) and not target.is_relative_to(DOCS):
        # The file is not on the site. docs/hooks.py replaces this one page's links to the code.
        return page.name == "reconcilers.md" and target.suffix == ".py"
    return not anchor or (target.suffix == ".md" and anchor in anchors(target))


@pytest.mark.parametrize("page", pages(), ids=lambda page: str(page.relative_to(ROOT)))
def test_each_page_starts_with_a_title(page):
    lines = [line for line in page.read_text().splitlines() if not line.startswith("<!--")]
    first = next(line for line in lines if line)
    assert first.startswith("# ")
