"""The pages of docs/, as what stands in them: fenced blocks, headings, links."""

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
    """A fenced block. `remark` is the HTML comment in the line above it, "" without one."""

    page: Path
    line: int
    language: str
    text: str
    remark: str

    def __str__(self):
        return f"{self.page.relative_to(ROOT)}:{self.line}"

    @property
    def not_run(self):
        """Why it is not run; "" if it is."""
        return self.remark.removeprefix("not run: ") if self.remark.startswith("not run: ") else ""

    @property
    def becomes(self):
        """The reason that the objects in it come to."""
        return self.remark.removeprefix("becomes: ") if self.remark.startswith("becomes: ") else ""

    @property
    def exit_code(self):
        """The exit code that its last command ends with."""
        found = re.fullmatch(r"exit code: (\d+)", self.remark)
        return int(found[1]) if found else 0

    @property
    def is_of_another_machine(self):
        """Whether it shows a file below /etc or a prompt, and so not the last command's output."""
        return self.text.startswith(("# /etc/", "$ "))

    @property
    def file(self):
        """The file that readers save it in, by its first line; "" if it names none."""
        found = _FILE.fullmatch(self.text.partition("\n")[0])
        return found[1] if found else ""

    @property
    def edited_file(self):
        """The saved file of which it shows the fields that change; "" if it names none."""
        found = _EDITED_FILE.fullmatch(self.text.partition("\n")[0])
        return found[1] if found else ""


def pages():
    """All pages."""
    return sorted(DOCS.rglob("*.md"))


def blocks(page):
    """The fenced blocks of a page, in order."""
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


def setup_of(page):
    """What the reader has done before, by a line `<!-- setup: NAME -->`; "" without one."""
    found = re.search(r"^<!-- setup: (.*) -->$", page.read_text(encoding="utf-8"), re.MULTILINE)
    return found[1] if found else ""


def prose(page):
    """The page without its fenced blocks."""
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
    """The commands within the sentences of a page. A single word names a program."""
    return set(_COMMAND.findall(prose(page).replace("\n", " ")))


def links(page):
    """The targets of the page's links and pictures."""
    return _LINK.findall(_CODE.sub("``", prose(page)))


def anchors(page):
    """The anchors of the page's headings, as Python-Markdown and GitHub make them."""
    found = {_HEADING.fullmatch(line) for line in prose(page).splitlines()}
    return {_anchor(heading[2]) for heading in found if heading}


def _anchor(title):
    kept = re.sub(r"[^\w\s-]", "", title.replace("`", "")).strip().lower()
    return re.sub(r"[-\s]+", "-", kept)


def standby_edits():
    """Return the manual's line for a second replica: for Helm, Kustomize and the raw manifest."""
    return re.findall(r"\| `(replica[^`]+)` \|", (DOCS / "run/settings.md").read_text())


def saved_file(page):
    return next(yaml.safe_load(block.text) for block in blocks(DOCS / page) if block.file)
