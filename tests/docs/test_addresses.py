"""Tests that the pages and headings which messages, alerts and manifests name exist."""

import ast
import re

import pytest

from tests.support.docpages import ROOT, anchors

# An address is a path, either with an anchor or after a heading in quotation marks.
ADDRESS = re.compile(
    r'(?:"(?P<heading>[^"\n]+)" in )?(?P<path>(?<![\w/])docs/[\w/-]+\.(?:md|yaml))'
    r"(?:#(?P<anchor>[\w-]+))?"
)


def strings_of(source):
    """Return the strings in Python source code, except the docstrings, which users do not see."""
    nodes = list(ast.walk(ast.parse(source)))
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    constants = [node for node in nodes if isinstance(node, ast.Constant)]
    return [str(node.value) for node in constants if node not in docstrings]


def addresses_in(folder):
    """Yield each address in the code's strings and in the manifests, as a match of ADDRESS."""
    for path in [*folder.glob("controller/**/*.py"), *folder.glob("deploy/**/*.*")]:
        text = path.read_text() if path.is_file() else ""
        if "docs/" in text:
            for each in strings_of(text) if path.suffix == ".py" else [text]:
                yield from ADDRESS.finditer(each)


def exists(address):
    page = ROOT / address["path"]
    if not page.exists():
        return False
    if address["heading"]:
        return f"# {address['heading']}\n" in page.read_text()
    return not address["anchor"] or address["anchor"] in anchors(page)


def test_addresses_in_current_messages_and_manifests_exist():
    addresses = list(addresses_in(ROOT))
    assert len(addresses) > 20
    assert sorted({address[0] for address in addresses if not exists(address)}) == []


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("see docs/concepts.md.", True),
        ("see docs/gone.md.", False),
        ("see docs/concepts.md#the-four-kinds", True),
        ("see docs/concepts.md#gone", False),
        ('follow "The four kinds" in docs/concepts.md', True),
        ('follow "Gone" in docs/concepts.md', False),
    ],
)
def test_address_exists_only_with_its_page_and_heading(text, expected):
    assert exists(ADDRESS.search(text)) is expected
