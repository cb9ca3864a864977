"""Builds a manifest for each row of a list of people, and finds the rows that cannot have one."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator
from typing import Any, Final, NamedTuple

from controller.api import LLDAP_USER
from controller.api.commands import folder_command, purge_command
from controller.api.shared import parse_expiry
from controller.api.specs import find_violations
from controller.commands.create.manifests import (
    describe_dn,
    named_manifest,
    spec_of_row,
    split_cell,
)
from controller.commands.create.target import Target
from controller.commands.reading.peoplelist import PeopleList, Person
from controller.commands.reading.unicodeforms import KnownNames
from controller.commands.refusals import ERROR, FAILED
from controller.commands.terminal.text import join_names, name_or_placeholder, quoted
from controller.commands.writing.manifest import Manifest
from controller.commands.writing.report import Report
from controller.harness import Resource
from controller.kubernetes.cache import names_in
from lldap.names import email_key, group_key, user_key

_IN_BIN: Final = "are in the recycle bin"


class _Surprise(NamedTuple):
    """The words of a note, which stand before and after the usernames that the note is about."""

    fact: str
    advice: str
    names_everybody: bool = False


def manifests_of_rows(
    listed: PeopleList, groups: list[str], target: Target, report: Report
) -> tuple[list[Manifest], int]:
    """Return the manifests of the people who do not exist yet, and the command's exit code.

    `groups` has the values of `--group`. Each bad row is added to `listed.mistakes`. The exit code
    is then ERROR, or FAILED if the only mistakes are names and addresses that are taken.
    """
    manifests = []
    conflicts = []
    skipped = defaultdict(list)
    new_people = []
    _normalize(listed, target, report)
    known_groups = KnownNames(target.group_names, group_key, wide=False)
    # A person who is listed as both active and not active must not get an account.
    first_lines = {("username", user_key(name)): line for line, name in listed.inactive.items()}
    for person in listed.people:
        line = person.line
        spec = spec_of_row(person, groups, target.group_names, known_groups.spell)
        if mistakes := list(_describe_mistakes(person, spec, target.group_names, first_lines)):
            listed.mistakes += [(line, each) for each in mistakes]
            continue
        manifest = named_manifest(LLDAP_USER, spec, target.namespace, target.live.instance)
        new = Resource(manifest.body)
        if target.taken.has_left(new):
            is_deleted = target.taken.is_in_recycle_bin(new)
            skipped[_IN_BIN if is_deleted else "are disabled or expired"].append(spec["username"])
        elif changes := _describe_changes(listed, person, new, target.taken.declared(new)):
            report.note(listed.at(line, changes))
        elif target.taken.has_person(new):
            skipped["exist already"].append(spec["username"])
        elif conflict := (
            target.taken.describe_other_address(new) or target.describe_conflict(manifest)
        ):
            conflicts.append((line, conflict))
        else:
            manifests.append(manifest)
            new_people.append(person)
            for doubt in target.taken.describe_doubts(new):
                report.say(f"warning: {listed.at(line, doubt)}")
    _note_surprises(new_people, report)
    for why, names in skipped.items():
        advice = f". {_how_to_import_anew(names, target.live.instance)}" if why == _IN_BIN else ""
        report.note(f"these people are skipped, because they {why}: {join_names(names)}{advice}")
    if enabled := list(filter(target.taken.is_enabled, listed.inactive.values())):
        report.say(
            "warning: these people are not active in the list, but exist already and stay enabled: "
            f"{', '.join(enabled)}. To lock them out, give each an LldapUser with disabled: true"
        )
    code = ERROR if listed.mistakes else FAILED if conflicts else 0
    listed.mistakes += conflicts
    return manifests, code


def _normalize(listed: PeopleList, target: Target, report: Report) -> None:
    if lines := listed.normalize(target.taken.usernames, target.taken.addresses):
        report.note(
            "the Unicode form of these lines is changed to the one that keyboards type, or that "
            f"the existing account has: {join_names([*map(str, lines)])}"
        )


def _how_to_import_anew(usernames: list[str], instance: str) -> str:
    name = name_or_placeholder(usernames)
    adopt = folder_command("adopt", name, instance=instance)
    purge = purge_command(LLDAP_USER, name, instance)
    return (
        "If a person has left, take the row off the list. To keep the account, apply its former "
        f"file, or the one that {adopt} writes. To import the person anew, delete the account for "
        f"good with {purge}, and repeat the import"
    )


def _note_surprises(people: list[Person], report: Report) -> None:
    usernames = defaultdict(list)
    for person in people:
        for surprise in _describe_surprises(person):
            usernames[surprise].append(person.fields["username"])
    for surprise, names in usernames.items():
        shown = ", ".join(names) if surprise.names_everybody else join_names(names)
        report.note(f"{surprise.fact}: {shown}. {surprise.advice}")


def _describe_surprises(person: Person) -> Iterator[_Surprise]:
    """Yield each property of a new person's manifest that the list's author may not expect."""
    fields = person.fields
    if expiry := fields.get("expiresAt"):
        is_date = len(expiry) == len("YYYY-MM-DD")
        when = "at the start of that day (00:00 UTC)" if is_date else "at that time"
        yield _Surprise(
            f"{person.expiry_column} gives these people an expiry, so their access ends {when}",
            "If they need access for longer, change or empty their cells",
            names_everybody=True,
        )
    if " " in fields["username"]:
        yield _Surprise(
            "these usernames have a space",
            "If they are people's names, put the login names into the column of the username",
        )
    if {"firstName", "lastName"} <= fields.keys() and "displayName" not in fields:
        yield _Surprise(
            "these people have a first and a last name, but get their username as display name",
            "To show their names in applications, fill in a column Display name",
        )


def _describe_changes(
    listed: PeopleList, person: Person, new: Resource, old: Resource | None
) -> str | None:
    """Return a note if the row has other groups or another expiry than the existing LldapUser.

    A field is not compared if the list has no column for it and no flag sets it.
    """
    if old is None:
        return None
    changes = []
    in_row, declared = (names_in(each.spec, "groups") for each in (new, old))
    if (person.groups or in_row) and {*map(group_key, in_row)} != {*map(group_key, declared)}:
        changes.append(f"other groups ({_listed(in_row)} in place of {_listed(declared)})")
    new_end, old_end = (str(each.spec.get("expiresAt") or "none") for each in (new, old))
    if listed.has_expiries and parse_expiry(new_end) != parse_expiry(old_end):
        changes.append(f"another expiry ({new_end} in place of {old_end})")
    if not changes:
        return None
    return (
        f"{new.spec['username']} exists already and stays unchanged, although the row has "
        f"{' and '.join(changes)}. To change that, edit the manifest of the LldapUser"
    )


def _listed(groups: Iterable[str]) -> str:
    return join_names([*map(quoted, groups)]) or "none"


def _describe_mistakes(
    person: Person,
    spec: dict[str, Any],
    known: Collection[str],
    first_lines: dict[tuple[str, str], int],
) -> Iterator[str]:
    """Yield the row's invalid fields, and its username or address if an earlier row has it too."""
    line = person.line
    values = (each for cell in person.groups for each in split_cell(cell, known))
    if why := describe_dn(values, known):
        yield f"a cell for groups {why}"
    yield from map(str, find_violations(LLDAP_USER.spec, spec, "spec"))
    keys = {"username": user_key(spec["username"]), "address": email_key(spec["email"])}
    for word, key in keys.items():
        if (first := first_lines.setdefault((word, key), line)) != line:
            yield f"line {first} has the {word} {quoted(key)} too. Change or remove one of the rows"
