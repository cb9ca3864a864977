"""Implements `--attribute` for new users and groups, and checks the Unix ids that users get."""

from collections.abc import Iterable, Iterator, Sequence
from typing import Any, Final

from controller.api import LLDAP_GROUP, LLDAP_USER, Kind
from controller.api import Target as AttributeTarget
from controller.api.specs import find_violations
from controller.commands.checks.unixids import FIRST_UID, UID, describe_uids, numbers_in
from controller.commands.create.changes import PersonChange, attribute_values
from controller.commands.create.target import Target
from controller.commands.reading.attributecolumns import may_be_filled, values_of
from controller.commands.reading.peoplelist import PeopleList
from controller.commands.refusals import RefusedError
from controller.commands.terminal.text import join_names, quoted
from controller.configuration.config import mistaken
from lldap import AttributeSchema, InvalidValue, User
from lldap.names import attribute_key, user_key

_FLAG: Final = "--attribute"
_NEXT: Final = "next"
_USERNAME: Final = "{username}"

Spec = dict[str, Any]


class AttributeFlags:
    """The values of `--attribute`, for new objects of one kind."""

    def __init__(self, pairs: Iterable[tuple[str, str]] | None, kind: Kind, target: Target) -> None:
        """Raise ConfigError for a wrong flag, even if this month's list has no newcomer."""
        self._kind = kind
        self._target = target
        self._values: dict[AttributeSchema, str] = {}
        for name, value in pairs or ():
            schema = self._find_schema(attribute_key(name))
            if schema in self._values:
                raise mistaken(_FLAG, f"names {schema.name} twice. Keep one of the values")
            if _USERNAME in value and kind is LLDAP_GROUP:
                raise mistaken(_FLAG, f"has {_USERNAME}, which a group lacks. Write the value out")
            if _USERNAME not in value:
                _parse(schema, str(FIRST_UID) if value == _NEXT else value)
            self._values[schema] = value

    def _find_schema(self, name: str) -> AttributeSchema:
        owner = AttributeTarget.GROUP if self._kind is LLDAP_GROUP else AttributeTarget.USER
        declared = self._target.attributes(owner)
        schema = next((each for each in declared.schemas if each.name == name), None)
        if schema is None:
            raise mistaken(
                _FLAG,
                f"names {quoted(name)}, but no LldapAttributeSchema with the target {owner.value} "
                f"was found for it. Correct the name, or declare the attribute{declared.limit}",
            )
        if not may_be_filled(schema):
            raise mistaken(_FLAG, f"cannot set {name}, which is reserved or secret. Leave it out")
        return schema

    def add_to(
        self, new: Sequence[Spec], changes: Iterable[PersonChange], listed: PeopleList | None
    ) -> list[str]:
        """Give the new specs the attributes that they lack, and return notes that name each number.

        `changes` and the list's later rows have numbers too. Raises ConfigError and RefusedError.
        """
        notes = []
        unwritten = [attribute_values(e) for e in (*new, *(each.fields for each in changes))]
        unwritten += (each.attributes for each in (listed.later if listed else ()))
        for schema, value in self._values.items():
            # In the column of a list attribute, an empty cell means none, also for the next update.
            if listed and schema.is_list and schema.name in listed.attributes:
                continue
            lacking = [each for each in new if schema.name not in attribute_values(each)]
            texts = [value.replace(_USERNAME, _name_of(each)) for each in lacking]
            if lacking and value == _NEXT:
                first = self._highest(schema.name, unwritten) + 1
                texts = [str(first + offset) for offset in range(len(lacking))]
                given = (f"{_name_of(e)} {text}" for e, text in zip(lacking, texts, strict=True))
                notes.append(f"{_FLAG} gives the next {schema.name}: {', '.join(given)}")
            for spec, text in zip(lacking, texts, strict=True):
                entry = {"name": schema.name, "value": _parse(schema, text)}
                spec.setdefault("attributes", []).append(entry)
        for spec in new if self._values else ():
            for error in find_violations(self._kind.spec, spec, "spec"):
                raise mistaken(_FLAG, f"makes the manifest of {_name_of(spec)} invalid: {error}")
        return notes

    def _highest(self, name: str, unwritten: list[dict[str, list[str]]]) -> int:
        """Return the highest number of any user or group, because both have a gidnumber."""
        target = self._target
        live = target.live
        # An account without a manifest can have the highest number, and Linux would give the
        # newcomer that account's files.
        if not (live.entries or target.is_offline):
            raise RefusedError(
                f"nothing was written: {_FLAG} cannot find the next {name}, because lldap could "
                "not be read. Repeat the command when it can, or give a number in place of next"
            )
        files = target.existing.objects(LLDAP_USER.kind, LLDAP_GROUP.kind)
        specs = (*(e.body["spec"] for e in files), *(e.spec for e in live.objects))
        sources = (*unwritten, *map(attribute_values, specs), *(e.attributes for e in live.entries))
        highest = max(numbers_in([e for each in sources for e in each.get(name, ())]), default=0)
        if highest < FIRST_UID:
            raise mistaken(
                _FLAG,
                f"finds no {name} of {FIRST_UID} or more to continue from. Create the first user "
                f"or group with a number, as in {_FLAG} {name}=10000",
            )
        return highest


def _parse(schema: AttributeSchema, text: str) -> list[str]:
    try:
        return values_of(schema, text)
    except InvalidValue as error:
        why = f"gives {schema.name} a value that {error.reason}. Correct the value"
        raise mistaken(_FLAG, why) from None


def _name_of(spec: Spec) -> str:
    return user_key(spec["username"]) if "username" in spec else str(spec["displayName"])


def describe_given_uids(
    new: Iterable[Spec], changes: Iterable[PersonChange], target: Target
) -> Iterator[str]:
    """Yield a warning if a person gets a uidnumber that is too low, or that another one has."""
    given = {_name_of(each): attribute_values(each) for each in new}
    given |= {e.old.username: attribute_values(e.fields) for e in changes if UID in e.attributes()}
    if receivers := {name for name, attributes in given.items() if UID in attributes}:
        yield from describe_uids(_uids(target) | {e: given[e][UID] for e in receivers}, receivers)


def describe_lacking_uids(new: Iterable[Spec], target: Target) -> Iterator[str]:
    """Yield a note if new people get no uidnumber, although other people have one."""
    names = [_name_of(each) for each in new if UID not in attribute_values(each)]
    if names and _uids(target):
        yield (
            f"other accounts have a {UID}, but these new people get none: {join_names(names)}. If "
            f"they need one, create their manifests with {_FLAG} {UID}={_NEXT} instead"
        )


def _uids(target: Target) -> dict[str, Sequence[object]]:
    accounts = ((e.id, e.attributes) for e in target.live.entries if isinstance(e, User))
    declared = ((name, attribute_values(each.spec)) for name, each in target.users.items())
    # A manifest overrides lldap, as it will once it is applied.
    return {name: each[UID] for name, each in (*accounts, *declared) if UID in each}
