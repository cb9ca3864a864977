"""Converts the JSON files of lldap's bootstrap.sh into users, groups and attribute schemas.

`lldap-operator import-bootstrap` generates its manifests from the result.
"""

import base64
import re
from collections import defaultdict
from collections.abc import Callable, Container, Iterator, Mapping
from dataclasses import replace
from decimal import Decimal
from typing import Final

from controller.api import GROUP_BUILT_IN, USER_BUILT_IN
from controller.commands.migrate.bootstrapfolder import (
    GROUP_CONFIGS,
    GROUP_SCHEMAS,
    USER_CONFIGS,
    USER_SCHEMAS,
    BootstrapFolder,
    NoFile,
    Record,
    spelling,
    why_unclear,
)
from controller.commands.reading.unicodeforms import mended
from controller.commands.terminal.text import quoted
from controller.commands.writing.manifest import LARGEST_OBJECT
from controller.commands.writing.manifests import Content
from controller.commands.writing.report import Report, group_label
from controller.configuration.values import decoded
from lldap import (
    Attributes,
    AttributeSchema,
    AttributeType,
    Directory,
    Group,
    InvalidValue,
    Schema,
    Target,
    User,
)
from lldap.names import BUILT_IN_GROUPS, attribute_key, group_key, user_key
from lldap.passwords import MAX_BYTES as LONGEST_PASSWORD
from lldap.values import parse

_FLAGS: Final = {"isList": "is_list", "isVisible": "is_visible", "isEditable": "is_editable"}
STANDARD: Final = {
    Target.GROUP: ("name",),
    Target.USER: (
        "id",
        "email",
        "password",
        "password_file",
        "displayName",
        "firstName",
        "lastName",
        "groups",
        "avatar_file",
        "avatar_url",
        "gravatar_avatar",
        "weserv_avatar",
    ),
}
# These tables map a normalized field name (see `spelling`) to the name that bootstrap.sh reads.
# `_SPELLINGS` also accepts the names that lldap itself uses, such as `mail` for `email`.
_OF_SCHEMAS: Final = {spelling(name): name for name in ("name", "attributeType", *_FLAGS)}
_SPELLINGS: Final = {
    Target.GROUP: {"name": "name", "displayname": "name"},
    Target.USER: {spelling(name): name for name in STANDARD[Target.USER]}
    | {"mail": "email", "userid": "id"},
}

_TYPES: Final = {spelling(each.value): each for each in AttributeType} | {
    "jpeg": AttributeType.JPEG_PHOTO
}
_AVATAR: Final = AttributeSchema("avatar", AttributeType.JPEG_PHOTO, is_hardcoded=True)
_JPEG: Final = b"\xff\xd8\xff"
_NUMBER: Final = re.compile(r"\s*[+-]?[0-9]+(\.[0-9]*)?([eE][+-]?0*[0-9]{1,6})?\s*")
_YES_OR_NO: Final = {
    **dict.fromkeys(("true", "yes", "1"), True),
    **dict.fromkeys(("false", "no", "0", "", "none"), False),
}


def _flag(value: object) -> bool | None:
    """Parse a boolean such as `true`, `yes`, `1` or `0.0`, or return None if it is unrecognized.

    A missing value or an empty string counts as false.
    """
    return _YES_OR_NO.get(_whole_number(str(value)) or str(value).strip().lower())


def _whole_number(text: str) -> str | None:
    """Convert a whole number such as `1000.0` or `1e3` to plain digits, here `1000`.

    Return None if `text` is not a whole number or its magnitude exceeds 2**63.
    """
    if not _NUMBER.fullmatch(text):
        return None
    number = Decimal(text)
    return str(int(number)) if number.copy_abs() <= 2**63 and number == int(number) else None


def read_content(
    folder: BootstrapFolder, own_user: str, report: Report, *, passwords: bool
) -> Content:
    """Read the users, groups and attribute schemas from a bootstrap.sh folder.

    Passwords are read only if `passwords` is true. `own_user` is the operator's own account, which
    is left out.
    """
    schema = Schema(
        user={_AVATAR.name: _AVATAR, **_schemas(folder.records(USER_SCHEMAS), USER_BUILT_IN)},
        group=_schemas(folder.records(GROUP_SCHEMAS), GROUP_BUILT_IN),
    )
    content = _Reading(folder, schema, report, passwords=passwords).content(own_user)
    folder.report_unread()
    return content


def _named(
    records: Iterator[Record],
    field: str,
    kind: str,
    spellings: Mapping[str, str],
    declared: Container[str] = (),
) -> Iterator[tuple[str, Record]]:
    """Yield each record's name, taken from `field`, and the record with normalized field names.

    A record is reported and skipped if `Record.required_text` returns None for its name.
    """
    for each in records:
        record = each.with_names(spellings, declared)
        name = record.required_text(field)
        if name is not None:
            yield name, replace(record, label=f"{kind} {quoted(name)}")


# --- Attribute schemas --------------------------------------------------------------------------


def _schemas(records: Iterator[Record], built_in: Container[str]) -> dict[str, AttributeSchema]:
    """Return the attribute schemas, keyed by their names in lldap.

    If two records define the same attribute, the first valid definition is used. The attributes
    in `built_in` are skipped with a note, as bootstrap.sh skips an attribute that lldap has.
    """
    found: dict[str, AttributeSchema] = {}
    for name, record in _named(records, "name", "attribute", _OF_SCHEMAS):
        if attribute_key(name) in built_in:
            record.report.note(f"{record.label} is built into lldap, so it needs no schema")
            continue
        attribute = _schema(attribute_key(name), record)
        if attribute is not None and found.setdefault(attribute.name, attribute) != attribute:
            record.left_out("another entry declares it otherwise, and the first counts: keep one")
    return found


def _schema(name: str, record: Record) -> AttributeSchema | None:
    attribute_type = _TYPES.get(spelling(str(record.fields.get("attributeType"))))
    if attribute_type is None:
        types = ", ".join(each.value for each in AttributeType)
        record.left_out(f"its attributeType is none of {types}")
        return None
    flags = {}
    for field, python in _FLAGS.items():
        value = _flag(record.fields.get(field))
        if value is None:
            record.left_out(f"{field} is neither true nor false")
            return None
        flags[python] = value
    return AttributeSchema(name, attribute_type, **flags)


# --- Groups and users ---------------------------------------------------------------------------


def _repeats(later: Record, earlier: Record, name_field: str) -> bool:
    """Return whether `later` repeats all values of `earlier`, so that `earlier` can be dropped."""
    for name, value in earlier.fields.items():
        again = later.fields.get(name)
        if name == "groups" and isinstance(value, list) and isinstance(again, list):
            if not set(map(str, value)) <= set(map(str, again)):
                return False
        elif name != name_field and value not in (None, again):
            return False
    return True


class _Reading:
    """Collects the groups, users and passwords of a bootstrap.sh folder. Use each instance once."""

    def __init__(
        self, folder: BootstrapFolder, schema: Schema, report: Report, *, passwords: bool
    ) -> None:
        self._folder = folder
        self._schema = schema
        self._report = report
        self._with_passwords = passwords
        self._passwords: dict[str, bytes | None] = {}
        self._groups = {name: Group(0, name, "", "") for name in BUILT_IN_GROUPS}
        self._undeclared: set[str] = set()
        self._members: dict[str, set[str]] = defaultdict(set)

    def content(self, own_user: str) -> Content:
        self._read_groups()
        users = list(self._users(user_key(own_user)))
        groups = [group.with_members(self._members[key]) for key, group in self._groups.items()]
        return Content(
            directory=Directory(users, groups, self._schema),
            passwords=self._passwords,
            groups_without_manifest=self._undeclared,
            has_all_memberships=True,
        )

    def _last(
        self, part: str, target: Target, field: str, key: Callable[[str], str]
    ) -> Iterator[tuple[str, Record]]:
        """Yield the name and the record of each user or group in the subfolder `part`.

        If several records have the same name, only the last is used, and the duplicate is reported.
        """
        found: dict[str, tuple[str, Record]] = {}
        records = self._folder.records(part)
        declared = self._schema.of(target)
        kind = target.name.lower()
        for name, record in _named(records, field, kind, _SPELLINGS[target], declared):
            if key(name) in found:
                _, earlier = found[key(name)]
                if _repeats(record, earlier, field):
                    self._report.note(f"{record.label} is there twice; see {record.where}")
                else:
                    earlier.left_out(f"{record.where} has it again, and the later counts: keep one")
            found[key(name)] = name, record
        yield from found.values()

    def _read_groups(self) -> None:
        for name, record in self._last(GROUP_CONFIGS, Target.GROUP, "name", group_key):
            attributes = self._attributes(Target.GROUP, record)
            if group_key(name) not in BUILT_IN_GROUPS:
                self._groups[group_key(name)] = Group(0, name, "", "", attributes)
            elif attributes:
                record.left_out("it is built into lldap: set its attributes there")

    def _users(self, own: str) -> Iterator[User]:
        for name, record in self._last(USER_CONFIGS, Target.USER, "id", user_key):
            key = user_key(name)
            if key == own:
                record.left_out("it is the operator's own account, which no object manages")
            elif (email := record.required_text("email")) is not None:
                self._join(key, record)
                self._read_password(key, record)
                attributes = {**self._attributes(Target.USER, record), **self._avatar(record)}
                yield User(
                    id=key,
                    email=email,
                    display_name=record.text("displayName") or "",
                    first_name=record.text("firstName") or "",
                    last_name=record.text("lastName") or "",
                    uuid="",
                    creation_date="",
                    attributes=attributes,
                )

    def _join(self, user: str, record: Record) -> None:
        groups = record.fields.get("groups") or []
        if isinstance(groups, str) and not re.search("[,;|]", groups):
            groups = [groups]
        if not isinstance(groups, list):
            record.left_out('it must be a list, such as ["family", "friends"]', "groups")
            return
        for group in groups:
            if isinstance(group, str):
                if why := why_unclear(str(group)):
                    record.left_out(why, "one of the groups")
                elif name := mended(group):
                    self._members[self._group(name)].add(user)
            elif group is not None:
                record.left_out("an entry is not a group name in double quotes", "groups")

    def _group(self, name: str) -> str:
        """Return the normalized name of a group that appears in a user's `groups`.

        If the group is neither built in nor defined in a group file, register it as undeclared and
        print a note.
        """
        key = group_key(name)
        if key not in self._groups:
            self._groups[key] = Group(0, name, "", "")
            self._undeclared.add(key)
            self._report.note(
                f"{group_label(name)} is in no group file: memberships in it wait for an "
                "LldapGroup of that name"
            )
        return key

    # --- Custom attribute values -------------------------------------------------------------

    def _attributes(self, target: Target, record: Record) -> Attributes:
        """Return a record's custom attribute values by name. Report and skip invalid values."""
        found: dict[str, tuple[str, ...]] = {}
        for name, value in record.fields.items():
            if name in STANDARD[target] or value is None:
                continue
            schema = self._schema.of(target).get(name)
            if schema is None:
                self._report.note(
                    f"attribute {quoted(name)} of {target.name.lower()}s is in no schema file: "
                    "objects that have it wait for an LldapAttributeSchema of that name"
                )
            try:
                found[name] = self._texts(name, schema, value)
            except InvalidValue as error:
                record.left_out(f"it {error.reason}", f"attribute {quoted(name)}")
        return found

    def _texts(self, name: str, schema: AttributeSchema | None, value: object) -> tuple[str, ...]:
        """Convert an attribute's JSON value to strings for lldap, much as bootstrap.sh does.

        Raises InvalidValue if a value is unusable or does not fit the attribute's schema.
        """
        is_integer = schema is not None and schema.attribute_type is AttributeType.INTEGER
        values = value if isinstance(value, list) else [value]
        texts = tuple(self._text(name, each, is_integer=is_integer) for each in values)
        if schema is not None:
            parse(schema, texts)
        return texts

    def _text(self, name: str, value: object, *, is_integer: bool) -> str:
        if isinstance(value, bool):
            return "true" if value else "false"
        if not isinstance(value, str):
            raise InvalidValue(name, "is neither text, number, true or false nor a list of these")
        if is_integer and (whole := _whole_number(value)):
            if whole != value:
                self._report.note(
                    f"numbers of {quoted(name)} such as 1000.0 or 1e3 are read as 1000: see that "
                    "no spreadsheet has rounded them"
                )
            return whole
        if why := why_unclear(value):
            raise InvalidValue(name, f"is unclear: {why}")
        return str(value)

    # --- Passwords and avatars ---------------------------------------------------------------

    def _read_password(self, user: str, record: Record) -> None:
        given = [name for name in ("password_file", "password") if record.fields.get(name)]
        if not given:
            return
        self._passwords[user] = None
        if not self._with_passwords:
            why = "passwords are written with --passwords only: use it, or make the Secret by hand"
            self._report.left_out(f"password of {record.label}", why)
            return
        try:
            password = _password(self._folder, given[0], record.fields[given[0]])
        except NoFile as problem:
            record.left_out(f"{problem}; or make the Secret by hand", given[0])
            return
        if password != password.strip():
            self._report.note(f"spaces around the password of {record.label} are part of it")
        self._passwords[user] = password

    def _avatar(self, record: Record) -> Attributes:
        network = ["avatar_url"] if record.fields.get("avatar_url") else []
        network += ["gravatar_avatar"] if _flag(record.fields.get("gravatar_avatar")) else []
        if network:
            why = "it would be downloaded: do that once, and name the JPEG in avatar_file"
            record.left_out(why, " and ".join(network))
            return {}
        file = record.text("avatar_file")
        try:
            return {_AVATAR.name: (_picture(self._folder, file),)} if file else {}
        except NoFile as problem:
            record.left_out(str(problem), "avatar_file")
            return {}


def _password(folder: BootstrapFolder, field: str, given: object) -> bytes:
    """Return the password from a user's `password` field, or from the file in `password_file`.

    Raises NoFile if the password cannot be read or is not usable.
    """
    if not isinstance(given, str):
        raise NoFile("it must be text in double quotes")
    if why := why_unclear(given):
        raise NoFile(why)
    if field == "password_file":
        try:
            text = decoded(folder.read_named(given, 4 * LONGEST_PASSWORD))
        except UnicodeDecodeError:
            raise NoFile("the file is not UTF-8") from None
        if why := why_unclear(text):
            raise NoFile(why)
        given, *others = re.split("[\r\n]", text)
        if "".join(others).strip():
            raise NoFile("the file has several lines: write the password alone into it")
    value = given.encode()
    if not 0 < len(value) <= LONGEST_PASSWORD:
        raise NoFile(f"it must have 1 to {LONGEST_PASSWORD} bytes")
    return value


def _picture(folder: BootstrapFolder, file: str) -> str:
    picture = folder.read_named(file, LARGEST_OBJECT)
    if not picture.startswith(_JPEG):
        raise NoFile("the file is no JPEG, which is all that lldap takes: convert it")
    return base64.b64encode(picture).decode()
