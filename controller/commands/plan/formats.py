"""Formats a plan as text, JSON or Markdown.

Names and values come from manifests and from lldap. They are escaped or put into a code block, so
that they cannot inject terminal control codes or Markdown.
"""

import json
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import asdict
from typing import Final

from controller.commands.plan.renames import FormerGroupName
from controller.commands.plan.result import (
    Blocked,
    GroupChange,
    Plan,
    PlannedAction,
    PlannedChange,
    RemainingAccess,
)
from controller.commands.terminal.text import counted, padded, printable, quoted, width

# The Markdown output is meant for a pull request comment, which GitHub limits to 65,536 characters.
MAX_COMMENT_CHARACTERS: Final = 60_000
# If the Markdown output exceeds MAX_COMMENT_CHARACTERS, each line is first cut to this length.
MAX_LINE_CHARACTERS: Final = 1_000
# The text and Markdown outputs show this many warnings about access that stays.
MAX_REMAINING_ACCESS: Final = 10

_GRAVE: Final = ("- ", "! ", "may be deleted: ")
# If the Markdown output is too long, lines are kept by their prefix, in this order of priority.
# A line with none of these prefixes, such as an error message, has the highest priority.
_KEPT_FIRST: Final = (*_GRAVE, "~ ", "blocked: ", "unknown: ", "warning: ", "+ ", "still blocked: ")
_SIGNS: Final = {PlannedAction.CREATE: "+", PlannedAction.CHANGE: "~", PlannedAction.DELETE: "-"}
_PLAIN: Final = re.compile(r"[\w@.:+*/-]+")
_NAME_WIDTHS: Final = (8, 30)


def as_text(plan: Plan) -> str:
    """Format the plan as one line for each plan entry, followed by the remarks and a summary."""
    return "\n".join([*map(printable, _lines(plan)), _summary(plan)])


def as_markdown(plan: Plan) -> str:
    """Format the plan as a comment for a pull request."""
    return _comment(_summary(plan), _lines(plan))


def format_errors(output: str, errors: Sequence[str]) -> str | None:
    """Format the errors that prevented a plan as JSON or Markdown.

    Return None for text output, because the user already sees the errors on stderr.
    """
    if output == "json":
        return json.dumps({"errors": errors}, indent=2)
    lines = (line for error in errors for line in error.splitlines())
    return _comment("no plan could be made", lines) if output == "markdown" else None


def _comment(headline: str, lines: Iterable[str]) -> str:
    """Return a Markdown comment that has the headline, followed by the lines in a code block.

    The code block prevents names from being rendered as links, @-mentions or HTML.
    """
    text = "\n".join(_shortened(list(map(printable, lines))))
    fence = "`" * (max(map(len, re.findall("``+", text)), default=2) + 1)
    block = f"\n\n{fence}diff\n{text}\n{fence}" if text else ""
    return f"**lldap: {headline}**{block}"


def _shortened(lines: list[str]) -> list[str]:
    """Shorten and drop lines until they fit into a pull request comment.

    Errors, deletions and privileged changes are the last lines to be dropped. A final line says how
    many lines are missing.
    """
    if sum(len(line) + 1 for line in lines) <= MAX_COMMENT_CHARACTERS:
        return lines
    lines = [
        f"{line[:MAX_LINE_CHARACTERS]}…" if line[MAX_LINE_CHARACTERS:] else line for line in lines
    ]
    room = MAX_COMMENT_CHARACTERS
    kept = set()
    for index in sorted(range(len(lines)), key=lambda each: _rank(lines[each])):
        room -= len(lines[index]) + 1
        if room < 0:
            break
        kept.add(index)
    cut = [line for index, line in enumerate(lines) if index not in kept]
    grave = sum(line.startswith(_GRAVE) for line in cut)
    among = f", {grave} of them deletions or privileged changes" if grave else ""
    note = [f"{counted(len(cut), 'more line')}{among}: see them with --output text"] if cut else []
    return [line for index, line in enumerate(lines) if index in kept] + note


def _rank(line: str) -> int:
    return next((rank for rank, start in enumerate(_KEPT_FIRST) if line.startswith(start)), -1)


def as_json(plan: Plan) -> str:
    """Format the whole plan as JSON, in ASCII."""
    summary = {action.value: plan.count(action) for action in PlannedAction}
    return json.dumps({**asdict(plan), "summary": summary}, indent=2)


FORMATS: Final[dict[str, Callable[[Plan], str]]] = {
    "text": as_text,
    "json": as_json,
    "markdown": as_markdown,
}


def _lines(plan: Plan) -> Iterator[str]:
    names = [
        f"{each.type} " * (each.type != "user") + printable(_shown(each.name))
        for each in plan.changes
    ]
    least, most = _NAME_WIDTHS
    columns = min(most, max([least, *map(width, names)]))
    for entry, name in zip(plan.changes, names, strict=True):
        sign = "!" if entry.privileged else _SIGNS[entry.action]
        yield f"{sign} {padded(name, columns)}  {'; '.join(_phrases(entry))}"
    yield from (f"may be deleted: {each.object}: {each.why}" for each in plan.may_be_deleted)
    yield from _blocked_lines(plan.blocked)
    yield from (f"warning: {text}" for text in _shown_warnings(plan.warnings))
    yield from (f"unknown: {text}" for text in plan.unknown)


def _shown_warnings(warnings: list[str]) -> Iterator[str]:
    remaining = [each for each in warnings if isinstance(each, RemainingAccess)]
    yield from (each for each in warnings if not isinstance(each, RemainingAccess))
    yield from remaining[:MAX_REMAINING_ACCESS]
    if rest := remaining[MAX_REMAINING_ACCESS:]:
        yield f"--output json shows {counted(len(rest), 'more warning')} about access that stays"


def _blocked_lines(blocked: Iterable[Blocked]) -> Iterator[str]:
    """Yield a line for each blocked object.

    LldapUsers that still list the same renamed group under its former name share one line.
    """
    lines: dict[object, list[Blocked]] = {}
    for index, each in enumerate(blocked):
        key = (each.message, each.new) if isinstance(each, FormerGroupName) else index
        lines.setdefault(key, []).append(each)
    for first, *others in lines.values():
        objects = ", ".join([first.object, *(each.object.partition(" ")[2] for each in others)])
        yield f"{'' if first.new else 'still '}blocked: {objects}: {first.reason}: {first.message}"


def _phrases(entry: PlannedChange) -> Iterator[str]:
    yield from entry.steps
    for each in entry.fields:
        old = "" if entry.action is PlannedAction.CREATE else f"{_shown(each.old)} → "
        yield f"{each.field}: {old}{_shown(each.new)}"
    for verb, groups in (("joins", entry.joins), ("leaves", entry.leaves)):
        if groups:
            yield f"{verb} {', '.join(map(_group, groups))}"


def _group(change: GroupChange) -> str:
    return _shown(change.group) + (f" (through {_shown(change.through)})" if change.through else "")


def _shown(value: object) -> str:
    if isinstance(value, str):
        return value if _PLAIN.fullmatch(value) else quoted(value)
    if isinstance(value, list):
        return f"[{', '.join(map(_shown, value))}]"
    return "(none)" if value is None else json.dumps(value, ensure_ascii=False, sort_keys=True)


def _summary(plan: Plan) -> str:
    counts = ", ".join(f"{plan.count(action)} to {action}" for action in PlannedAction)
    blocked = f", {len(plan.blocked)} blocked" if plan.blocked else ""
    if plan.may_be_deleted:
        counts += f", {len(plan.may_be_deleted)} may be deleted"
    if plan.has_changes:
        return counts + blocked
    if plan.unknown:
        return f"no known changes{blocked}, {len(plan.unknown)} unknown"
    return f"nothing to do{blocked}"
