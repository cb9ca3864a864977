"""Builds a manifest for each row of a list of people, and finds the rows that cannot have one."""

from collections.abc import Iterator
from typing import Any

from controller.api import LLDAP_USER
from controller.api.specs import find_violations
from controller.commands.create.manifests import named_manifest, spec_of_row
from controller.commands.create.target import Target
from controller.commands.reading.peoplelist import PeopleList
from controller.commands.refusals import ERROR, FAILED
from controller.commands.terminal.text import quoted
from controller.commands.writing.manifest import Manifest
from controller.commands.writing.report import Report
from controller.harness import Resource
from lldap.names import email_key, user_key


def manifests_of_rows(
    listed: PeopleList, groups: list[str], target: Target, report: Report
) -> tuple[list[Manifest], int]:
    """Return the manifests of the people who do not exist yet, and the command's exit code.

    `groups` has the values of `--group`. Each bad row is added to `listed.mistakes`. The exit code
    is then ERROR, or FAILED if the only mistakes are names and addresses that are taken.
    """
    manifests = []
    conflicts = []
    first_lines: dict[tuple[str, str], int] = {}
    for person in listed.people:
        line = person.line
        spec = spec_of_row(person, groups, target.group_names)
        if mistakes := list(_describe_mistakes(spec, line, first_lines)):
            listed.mistakes += [(line, each) for each in mistakes]
            continue
        manifest = named_manifest(LLDAP_USER, spec, target.namespace, target.live.instance)
        new = Resource(manifest.body)
        if same := target.taken.describe_same_person(new):
            report.note(listed.at(line, f"skipped: {same}"))
        elif conflict := target.describe_conflict(manifest):
            conflicts.append((line, conflict))
        else:
            manifests.append(manifest)
            for doubt in target.taken.describe_doubts(new):
                report.say(f"warning: {listed.at(line, doubt)}")
    code = ERROR if listed.mistakes else FAILED if conflicts else 0
    listed.mistakes += conflicts
    return manifests, code


def _describe_mistakes(
    spec: dict[str, Any], line: int, first_lines: dict[tuple[str, str], int]
) -> Iterator[str]:
    """Yield the row's invalid fields, and its username or address if an earlier row has it too."""
    yield from map(str, find_violations(LLDAP_USER.spec, spec, "spec"))
    keys = {"username": user_key(spec["username"]), "address": email_key(spec["email"])}
    for word, key in keys.items():
        if (first := first_lines.setdefault((word, key), line)) != line:
            yield f"line {first} has the {word} {quoted(key)} too. Change or remove one of the rows"
