"""Reads the columns of a list of people that say whether an account is active, and when.

Ignoring such a column would give a leaver a working account. A title is *clear* if all its words
are known, as in `Account Enabled` or `Termination Date`. The cells of that column must then be
clear too. Any other column is judged by its title and its cells together. `State` is harmless if
it has `Ohio`, but `may_limit_access` is true if it has `Suspended`.

This is only a safety net. Exports disagree on what a title means, so further words would not make
the lists of titles and cells complete.
"""

import datetime
import re
from collections.abc import Iterable
from enum import Enum, auto
from typing import Final, NamedTuple

from controller.api.shared import parse_expiry
from controller.commands.reading.dates import day_after, expiry_of, start_of
from controller.commands.reading.titles import parse_title


class Topic(Enum):
    """What the cells of a column say."""

    START = auto()
    """The first day with access."""
    END = auto()
    """The last day with access, or the time at which access ends."""
    DISABLED = auto()
    """Yes, or a date, for a person who is not active."""
    ENABLED = auto()
    """Yes for a person who is active."""
    STATUS = auto()
    """A word such as Active or Suspended. Systems disagree on what 0 and 1 mean here."""
    CONTROL = auto()
    """The bits of Active Directory's userAccountControl."""


# A clear title has one of these keys, and otherwise only words that name the account or a date.
# The titles are compared without spaces, because many exports write them as one word.
_KEYS: Final = {
    Topic.START: "start(?:s|ing)?|begins?|(?:re)?hire(?:date|dt|d)|dateof(?:hire|entry)|"
    "entrydate|join(?:ing|date|ed)|(?:valid|active|employed)from|"
    "first(?:working|work)?day(?:ofwork)?|eintritts?|gültig(?:ab|von)",
    Topic.END: "expir(?:es?|y|ation)|ends?|(?:valid|active|enabled)?(?:until|till|through|thru)|"
    "(?:valid|active|employed)to|termination|leaving|leavedate(?:time)?|exit|departure|separation|"
    "term(?:date|dt)|finishdate|offboarding|deactivation|withdraw(?:al)?|dismissal|"
    "last(?:working|work)?day(?:worked|ofwork)?|lastdate(?:worked|ofwork|ofemployment)|"
    "austritts?|ablauf|gültigbis|datedefin|datedesortie|fechadebaja",
    Topic.DISABLED: "disabled?|inactive|not(?:active|enabled)|suspend(?:ed)?|blocked|"
    "block(?:signin|credential)|locked(?:out)?|(?:ns)?accountlock|pwdaccountlockedtime|"
    "deactivated|terminated|deleted|archived|banned|expired|resigned|left(?:company)?|leaver|"
    "deprovisioned|offboarded|removed|revoked|gesperrt|deaktiviert|inaktiv",
    Topic.ENABLED: "enabled?|active|employed|can(?:log|sign)in|(?:log|sign)inallowed|"
    "aktiv|actif|activo",
    Topic.STATUS: "status|(?:account|user)state|statut",
    Topic.CONTROL: "accountcontrol",
}
_SUBJECT: Final = (
    "account|user|login|signin|access|employee|employment|contract|staff|worker|student|member|"
    "membership|enroll?(?:ment)?|hr|ad|person|pupil"
)
_ACCOUNT: Final = f"{_SUBJECT}|is|has|new|current|currently|flag|status|code"
_DATE: Final = "date(?:time)?|datum|day|at|on|of"
_OTHER_WORDS: Final = {
    Topic.START: f"{_SUBJECT}|{_DATE}|planned|expected|position|job|work",
    Topic.END: f"{_ACCOUNT}|{_DATE}",
    Topic.DISABLED: f"{_ACCOUNT}|{_DATE}",
}
_NAMES_DATE: Final = re.compile(r"date|datum|\b(?:day|at|on)\b")
_CLEAR: Final = {
    topic: re.compile(f"(?:{others})*(?:{key})(?:{others})*")
    for topic, key in _KEYS.items()
    for others in [_OTHER_WORDS.get(topic, _ACCOUNT)]
}
# These find a topic in a title that has unknown words too.
_MENTIONS: Final = {
    Topic.END: re.compile(
        r"expir|terminat|leaving|resign|contract to$|"
        r"\b(ends?|until|exit|departure|last day|graduation date)\b"
    ),
    Topic.DISABLED: re.compile(
        r"disabl|inactiv|suspen|locked|deactivat|terminat|delet|archived|"
        r"\b(left|ended|termed|separated|withdrawn|retired|graduated|(former|ex) employee)\b"
    ),
    # `Activated` is not a clear title, because Okta writes the time of the activation there.
    Topic.ENABLED: re.compile(
        r"enabled|\b(active|activated|employed|on roll|allow (log|sign) ?in)\b|"
        r"^(is |has |currently )?(current|enrolled|access)( employee| student| member)?$"
    ),
    Topic.STATUS: re.compile(r"status|\bstate\b"),
}
# A title with one of these words is about something else, although its cells may look the same.
_OTHER_SUBJECT: Final = re.compile(
    r"password|pwd|licen[cs]e|mail|sync|\b(mfa|fa|sv|otp|totp|factor|sms|phone|voice|notif\w+|"
    r"newsletter|forwarding|subscription|marital|veteran|military|visa|passport|permit|card|badge|"
    r"step|strong authentication|accidental|"
    r"certificat\w+|training|insurance|benefits?|bonus|probation|parking|manager|reason|handed)\b"
)

_YES: Final = frozenset({"yes", "y", "true", "t", "1", "x"})
_NO: Final = frozenset({"no", "n", "false", "f", "0"})
# Active Directory writes 0 or the largest 64-bit number for an account that never expires.
_NO_DATE: Final = re.compile(f"|never|none|null|na|no|0+|{2**63 - 1}")
# Databases write their first day in place of an empty date: in the year 1, 1601, 1753 or 1900.
_FIRST_REAL_DATE: Final = "1901"
_ACTIVE: Final = re.compile(
    "active|enabled|activated|allowed|current|employed|enrolled|(?:full|part)time|permanent|"
    "temporary|contractor|intern|"
    # In Okta, these are the states of an account that only waits for a password.
    "provisioned|pendinguseraction|recovery|password(?:reset|expired)"
)
# These words describe an account in whichever column they stand.
_CLOSED: Final = re.compile("inactive|disabled|suspended|deactivated|deprovisioned|terminated")
_INACTIVE: Final = re.compile(
    f"{_CLOSED.pattern}|notactive|blocked|locked(?:out)?|banned|(?:tobe)?deleted|archived|"
    "expired|staged|left|leaver|former|resigned|retired|withdrawn|graduated|offboarded"
)
_LEAVER: Final = f"{_CLOSED.pattern}|leavers?|resigned|former (?:employee|staff|student)s?"
_MARKS_LEAVER: Final = re.compile(
    # A remark such as `Disabled by IT`, but not a job such as `Disabled Students Adviser`.
    rf"^(?:{_LEAVER})(?:$| ?[-,.:;(0-9]| (?:on|by|per|since)\b)|"
    r"^left (?:(?:the )?(?:company|school)|(?:on )?[0-9])|"
    # A folder of a directory, such as `OU=Disabled Users,DC=corp` or `/Leavers`.
    rf"(?:\bou=|^/(?:[^/]*/)*)(?:{_LEAVER})(?: ?(?:users|accounts))?(?:$|[,/])"
)
# Exports also write the active state as a code, or with an addition: `Active - Payroll Eligible`.
_BEGINS_ACTIVE: Final = re.compile(r"a$|active\b", re.IGNORECASE)
_LOOKS_LIKE_DATE: Final = re.compile(r"\d{4}|\d[-./]\w+[-./]\d")
_ACCOUNT_DISABLED_BIT: Final = 2
# Active Directory counts time in units of 100 ns since 1601.
_FILE_TIME: Final = re.compile("1[0-9]{17}")
_FILE_TIME_START: Final = datetime.datetime(1601, 1, 1, tzinfo=datetime.UTC)


class Access(NamedTuple):
    """What one cell says about a person's account."""

    is_active: bool = True
    expiry: str = ""
    """A value for spec.expiresAt, or empty if the cell names no end."""
    mistake: str = ""
    """Why the cell is unclear and what to do, or empty if the cell is clear."""
    start: str = ""
    """The first day with access as YYYY-MM-DD, or empty if the cell names none."""

    @property
    def end(self) -> datetime.datetime | None:
        """The time that `expiry` stands for."""
        return parse_expiry(self.expiry)

    def has_ended(self, now: datetime.datetime) -> bool:
        """Return whether the person is not active, or the expiry has passed."""
        return not self.is_active or (self.end is not None and self.end <= now)


# These messages do not quote the cell, which may be a password if the row is shifted.
_UNCLEAR: Final = Access(
    mistake="it is not clear whether the person is active. Add --cell 'TEXT=Active' or --cell "
    "'TEXT=Inactive', with the cell's text as TEXT"
)
_NEITHER_YES_NOR_NO: Final = Access(
    mistake="it is not clear whether the person is active. Add --cell 'TEXT=no' or --cell "
    "'TEXT=yes', with the cell's text as TEXT"
)
_BY_FLAG: Final = "add --cell 'TEXT=YYYY-MM-DD', with the cell's text as TEXT"
_NOT_A_DATE: Final = Access(
    mistake="the cell is not a date. If it means that access has no end, add --cell 'TEXT=Never'. "
    f"Otherwise {_BY_FLAG}"
)
_EMPTY: Final = Access(
    mistake="the cell is empty, although other people are marked as active. Write Active or "
    "Inactive in it"
)


class AccessColumn:
    """A column with a clear title. `today` decides whether a start date may have two meanings."""

    def __init__(self, title: str, cells: Iterable[str], today: str = "") -> None:
        topic = topic_of(title)
        name = parse_title(title).name
        self.topic = topic
        # A column such as `Suspended` can hold yes and no, so its empty cell says nothing about an
        # end date.
        self.has_expiries = topic is Topic.END or (
            topic is Topic.DISABLED and bool(_NAMES_DATE.search(name))
        )
        """Whether the title promises dates that end access, so that an empty cell means no end."""
        self._today = today
        # A column with the name of the field has the field's meaning: the first day without access.
        self._has_last_days = name.replace(" ", "") != "expiresat"
        # If a column marks the active people, an empty cell may mean that a person is not active.
        self._marks_active = topic in {Topic.ENABLED, Topic.STATUS, Topic.CONTROL} and any(
            self._read_state(_reduced(cell)) for cell in cells
        )

    def read(self, cell: str) -> Access:
        """Return what one of the column's cells says."""
        if self.topic is Topic.START:
            return _read_start(cell, self._today)
        if self.topic is Topic.END:
            end = _read_end(cell)
            return end._replace(expiry=day_after(end.expiry)) if self._has_last_days else end
        return self._read_mark(cell)

    def _read_mark(self, cell: str) -> Access:
        if not cell:
            return _EMPTY if self._marks_active else Access()
        if (is_active := self._read_state(_reduced(cell))) is not None:
            return Access(is_active)
        if self.topic is not Topic.DISABLED:
            return _UNCLEAR
        return _NEITHER_YES_NOR_NO if (access := _read_end(cell)).mistake else access

    def _read_state(self, word: str) -> bool | None:
        if self.topic is Topic.CONTROL and re.fullmatch("[0-9]{1,10}", word):
            return not int(word) & _ACCOUNT_DISABLED_BIT
        if self.topic in {Topic.ENABLED, Topic.DISABLED} and word in _YES | _NO:
            return (word in _YES) == (self.topic is Topic.ENABLED)
        if _INACTIVE.fullmatch(word):
            return False
        return True if _ACTIVE.fullmatch(word) else None


def reworded(topic: Topic | None, cell: str, other: str) -> str:
    """Return `other`, which `--cell` gives for the cell, unless that could reverse a yes or a no.

    The flag applies to all columns, but the same text can mean opposite things in two of them.
    `--cell 1=Active` for a column `Status` must not enable the people with a 1 under `Locked`.
    """
    if other == cell or topic not in {Topic.ENABLED, Topic.DISABLED}:
        return other
    is_yes_or_no = _reduced(cell) in _YES | _NO
    clears_mark = topic is Topic.DISABLED and _ACTIVE.fullmatch(_reduced(other))
    return cell if is_yes_or_no or clears_mark else other


def topic_of(title: str) -> Topic | None:
    """Return the topic of a clear title, or None for any other title."""
    name, hint = parse_title(title)
    if _OTHER_SUBJECT.search(hint):
        return None
    letters = name.replace(" ", "")
    return next((topic for topic, clear in _CLEAR.items() if clear.fullmatch(letters)), None)


def may_limit_access(title: str, cells: set[str]) -> bool:
    """Return whether a column without a clear title seems to say that somebody's access ends."""
    name, hint = parse_title(title)
    if _OTHER_SUBJECT.search(name):
        return False
    topics = {topic for topic, words in _MENTIONS.items() if any(map(words.search, (name, hint)))}
    words = set(map(_reduced, cells))
    # If only some cells say that a person is active, the other cells may mean the opposite.
    is_mixed = len({_looks_active(each) for each in cells if _reduced(each)}) > 1
    has_date = any(map(_LOOKS_LIKE_DATE.search, cells))
    signs = {
        Topic.END: has_date,
        Topic.DISABLED: has_date or bool(words & _YES),
        Topic.ENABLED: bool(words & _NO),
        Topic.STATUS: is_mixed,
    }
    inactive = _INACTIVE if topics else _CLOSED
    has_sign = any(signs[each] for each in topics)
    return has_sign or any(map(inactive.fullmatch, words)) or _has_leaver(cells)


def marks_nobody(title: str, cells: list[str]) -> bool:
    """Return whether several people all have the same cell, whose meaning is not known.

    Such a column does not distinguish leavers from other people. A date or a word such as
    `Inactive` is known, and so is each cell that is clear under a clear title. A column of start
    dates always counts, because all people of a list may start later.

    Only letter case may differ, because `1` and `-1` can mean opposite things. A formula's error,
    such as `#REF!`, does not count as the same cell, because it has replaced each person's value.
    """
    if len(cells) < 2 or len({each.lower() for each in cells}) > 1 or cells[0].startswith("#"):
        return False
    cell = cells[0]
    topic = topic_of(title)
    if topic is Topic.START or (topic and not AccessColumn(title, [cell]).read(cell).mistake):
        return False
    may_be_date = re.search(r"\d", cell) and not re.fullmatch(r"\d{1,3}", cell)
    return not (may_be_date or _INACTIVE.fullmatch(_reduced(cell)) or _has_leaver([cell]))


def _has_leaver(cells: Iterable[str]) -> bool:
    return any(_MARKS_LEAVER.search(each.lower()) for each in cells)


def _looks_active(cell: str) -> bool:
    return bool(_ACTIVE.fullmatch(_reduced(cell)) or _BEGINS_ACTIVE.match(cell))


def _reduced(cell: str) -> str:
    """Return the cell in lower case, without the marks that separate words."""
    return re.sub(r"[\s_/-]", "", cell.lower())


def _read_start(cell: str, today: str) -> Access:
    try:
        return Access(start="" if _NO_DATE.fullmatch(_reduced(cell)) else start_of(cell, today))
    except ValueError as error:
        return Access(mistake=f"{error}, or {_BY_FLAG}")


def _read_end(cell: str) -> Access:
    if _NO_DATE.fullmatch(_reduced(cell)):
        return Access()
    if _FILE_TIME.fullmatch(cell):
        time = _FILE_TIME_START + datetime.timedelta(seconds=int(cell) // 10**7)
        return Access(expiry=f"{time:%Y-%m-%dT%H:%M:%SZ}")
    if not re.search(r"\d", cell):
        return _NOT_A_DATE
    try:
        expiry = expiry_of(cell)
    except ValueError as error:
        return Access(mistake=f"{error}, or {_BY_FLAG}")
    return Access() if expiry < _FIRST_REAL_DATE else Access(expiry=expiry)
