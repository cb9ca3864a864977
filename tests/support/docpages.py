"""Parses the Markdown pages in docs/ into fenced code blocks, headings and links."""

import re
from dataclasses import dataclass
from pathlib import Path

import yaml

ROOT = Path(__file__).parents[2]
DOCS = ROOT / "docs"
DEVELOPER_READMES = [
    ROOT / "hack/README.md",
    ROOT / "tests/README.md",
    *sorted(ROOT.glob("tests/*/README.md")),
]

_FENCE = re.compile(r"(?P<indent> *)(?P<ticks>`{3,})(?P<language>\w*) *")
_REMARK = re.compile(r" *<!-- (.*) -->")
_HEADING = re.compile(r"(#{1,6}) (.*)")
_LINK = re.compile(r"!?\[(?:[^\]\[]|\[[^\]]*\])*\]\(([^)\s]+)(?: \"[^\"]*\")?\)")
_CODE = re.compile(r"`[^`]*`")
_COMMAND = re.compile(r"`((?:kubectl|lldap-operator|make|docker) [^`]+)`")
_FILE = re.compile(r"# ([\w./-]+\.ya?ml)")
_EDITED_FILE = re.compile(r"# in ([\w./-]+\.ya?ml)")


@dataclass(frozen=True)
class Block:
    """A fenced code block in a page of the manual.

    `remark` is the text of the HTML comment on the line above the block, or "" if there is none.
    """

    page: Path
    line: int
    language: str
    text: str
    remark: str

    def __str__(self):
        return f"{self.page}:{self.line}".removeprefix(f"{ROOT}/")

    @property
    def not_run(self):
        """The reason in a `<!-- not run: ... -->` comment, or "" if tests should run the block."""
        return self.remark.removeprefix("not run: ") if self.remark.startswith("not run: ") else ""

    def _option(self, pattern):
        """Return the match of `pattern` among the remark's parts, which semicolons separate."""
        matches = (re.fullmatch(pattern, part) for part in self.remark.split("; "))
        return next(filter(None, matches), None)

    @property
    def becomes(self):
        """The Ready reason that a `<!-- becomes: ... -->` comment expects, or "" without one."""
        found = self._option(r"becomes: (\w+)")
        return found[1] if found else ""

    @property
    def exit_code(self):
        """The exit code that an `<!-- exit code: N -->` comment expects, or 0 without one."""
        found = self._option(r"exit code: (\d+)")
        return int(found[1]) if found else 0

    @property
    def is_plugin_shortcut(self):
        """Whether a reader without the plugin skips the block."""
        return bool(self._option("plugin shortcut"))

    @property
    def is_for_the_defaults(self):
        """Whether a reader with the setup for one admin skips the block."""
        return bool(self._option("with the defaults"))

    @property
    def is_of_another_machine(self):
        """Whether the block shows a file in /etc or a shell session, rather than command output."""
        return self.text.startswith(("# /etc/", "$ "))

    @property
    def file(self):
        """The file name in a first line such as `# alice.yaml`, or "" if there is no such line.

        Readers of the manual save the block under this name.
        """
        found = _FILE.fullmatch(self.text.partition("\n")[0])
        return found[1] if found else ""

    @property
    def edited_file(self):
        """The file name in a first line such as `# in alice.yaml`, or "" if there is no such line.

        Such a block shows only the fields to change in a file that the reader saved earlier.
        """
        found = _EDITED_FILE.fullmatch(self.text.partition("\n")[0])
        return found[1] if found else ""


def pages():
    """Return the paths of all Markdown pages in docs/, sorted."""
    return sorted(DOCS.rglob("*.md"))


def blocks(page):
    """Yield the fenced code blocks of a page, in order."""
    lines = page.read_text(encoding="utf-8").splitlines()
    number = 0
    while number < len(lines):
        found = _FENCE.fullmatch(lines[number])
        if not found:
            number += 1
            continue
        begin, indent = number, found["indent"]
        number += 1
        body = []
        while lines[number].strip() != found["ticks"]:
            body.append(lines[number].removeprefix(indent))
            number += 1
        number += 1
        remark = _REMARK.fullmatch(lines[begin - 1]) if begin else None
        text = "\n".join(body) + "\n"
        yield Block(page, begin + 1, found["language"], text, remark[1] if remark else "")


def starts_with(page):
    """Return the TEXT of the page's comment `<!-- starts with TEXT -->`, or "" without one."""
    found = re.search("<!-- starts with (.*) -->", page.read_text(encoding="utf-8"))
    return found[1] if found else ""


def visible_lines(page):
    """Return the page's lines, with code blocks and HTML comments blanked out."""
    hidden = re.compile(r"^ *(`{3,})\w* *$.*?^ *\1$|<!--.*?-->", re.MULTILINE | re.DOTALL)
    text = page.read_text(encoding="utf-8")
    return hidden.sub(lambda found: "\n" * found[0].count("\n"), text).splitlines()


def prose(page):
    """Return the text of the page without its fenced code blocks."""
    kept, fence = [], ""
    for line in page.read_text(encoding="utf-8").splitlines():
        found = _FENCE.fullmatch(line)
        if fence:
            fence = "" if line.strip() == fence else fence
        elif found:
            fence = found["ticks"]
        else:
            kept.append(line)
    return "\n".join(kept)


def inline_commands(page):
    """Return the commands in the page's inline code spans, ignoring bare program names."""
    return set(_COMMAND.findall(prose(page).replace("\n", " ")))


def links(page):
    """Return the targets of the page's links and images."""
    return _LINK.findall(_CODE.sub("``", prose(page)))


def anchors(page):
    """Return the anchors that Python-Markdown and GitHub generate for the page's headings."""
    found = {_HEADING.fullmatch(line) for line in prose(page).splitlines()}
    return {_anchor(heading[2]) for heading in found if heading}


def _anchor(title):
    kept = re.sub(r"[^\w\s-]", "", title.replace("`", "")).strip().lower()
    return re.sub(r"[-\s]+", "-", kept)


def standby_edits():
    """Return the settings that the manual gives for a second replica, one per install method."""
    return re.findall(r"\| `(replica[^`]+)` \|", (DOCS / "run/install-options.md").read_text())


def saved_file(page):
    return next(yaml.safe_load(block.text) for block in blocks(DOCS / page) if block.file)
