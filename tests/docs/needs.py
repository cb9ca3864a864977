"""Reads from a page's visible text which installation the page needs.

A paragraph that begins with `**You need**` states the needs of its section, including the
subsections. Directly below the title, it applies to the whole page. Only its first sentence counts,
so that later sentences can name alternatives. tests/docs/README.md lists the phrases.
"""

import re
from dataclasses import dataclass, field

from tests.support.docpages import visible_lines

MARK = "**You need**"
CORE_GUIDES = ("users", "passwords", "groups", "admins", "attributes", "deleting")
_LINK = re.compile(r"\[([^\]]*)\]\([^)]*\)")
_OTHER_NAMESPACE = re.compile(
    r"With the setup for one admin, write (?:the namespace )?`([\w-]+)` in place of `([\w-]+)`"
)


@dataclass(frozen=True)
class Needs:
    """The additions to the README's installation that a part of a page asks for."""

    one_admin: bool = False
    safeguards: bool = False
    generated_passwords: bool = False
    plugin: bool = False
    settings: dict = field(default_factory=dict)

    @classmethod
    def of(cls, text):
        """Return the needs that the links and the `NAME=value` spans in `text` state."""
        linked = " ".join(_LINK.findall(text))
        return cls(
            one_admin="setup for one admin" in linked,
            safeguards="safeguards" in linked,
            generated_passwords="generated passwords" in linked,
            plugin="plugin" in linked,
            settings=dict(re.findall(r"`(LLDAP_\w+)=([^`]+)`", text)),
        )


def statements(page):
    """Yield the first sentence of each statement of needs, and the lines to which it applies."""
    lines = visible_lines(page)
    levels = [len(found[1]) if (found := re.match("(#+) ", line)) else 0 for line in lines]
    for number, line in enumerate(lines):
        if line.startswith(MARK):
            level = next(each for each in reversed(levels[:number]) if each)
            later = range(number, len(lines))
            end = next((each for each in later if 0 < levels[each] <= level), len(lines))
            paragraph = "\n".join(lines[number:]).partition("\n\n")[0].replace("\n", " ")
            yield re.split(r"\.(?: |$)", paragraph)[0], range(number, end + 1)


def needs_at(page, line):
    """Return the needs of all statements that apply to a line of the page."""
    return Needs.of(" ".join(text for text, lines in statements(page) if line in lines))


def is_core_guide(page):
    return page.parent.name == "guides" and page.stem in CORE_GUIDES


def namespaces_for_one_admin(page):
    """Return the namespaces that the page tells the one admin to replace, with their new names."""
    # A reader sees only the text of a link, so a link may be anywhere in the sentence.
    text = _LINK.sub(r"\1", " ".join(visible_lines(page)))
    return {old: new for new, old in _OTHER_NAMESPACE.findall(text)}
