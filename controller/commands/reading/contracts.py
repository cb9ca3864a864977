"""Combines the rows of a person who has one row for each contract.

A lock-out destroys the password. So a contract that follows without a gap must move the end of
access before the current contract ends, and an ended contract must not lock the person out.
"""

from collections.abc import Iterable

from controller.api.shared import parse_expiry
from controller.commands.reading.person import Person, differ_in_first_name
from controller.commands.reading.unicodeforms import mended
from lldap.names import email_key, user_key


def extended_expiry(expiry: str | None, later_rows: Iterable[Person]) -> str | None:
    """Return the end of access after those of a person's rows that follow `expiry` without a gap.

    None means no end. All rows start after today, so an expiry that has passed stays.
    """
    for row in sorted(later_rows, key=lambda each: each.start):
        start, before, end = map(parse_expiry, (row.start, expiry, row.fields.get("expiresAt")))
        if start and before and start <= before and (end is None or end > before):
            expiry = row.fields.get("expiresAt")
    return expiry


def is_replaced(ended: Person, current: Person) -> bool:
    """Return whether the row of a current contract takes the place of a row that has ended.

    A mark as not active may concern the whole person, so such a row is never replaced. The date of
    a suspension gives way only to a contract that began after that date.
    """
    if ended.is_marked_inactive or not (current.start and is_same_person(ended, current)):
        return False
    ended_on = ended.fields["expiresAt"][: len(current.start)]
    return current.start >= ended_on or (
        "" < ended.start < current.start and not ended.is_suspended
    )


def merged(one: Person, other: Person) -> Person | None:
    """Return one row for two current contracts of a person, or None if the rows are no such pair.

    The person has the groups of both until the later end. The newer row decides the other values.
    """
    older, newer = sorted((one, other), key=lambda each: each.start)
    is_pair = "" < older.start < newer.start and is_same_person(older, newer)
    if not is_pair or older.is_suspended or newer.is_suspended:
        return None
    fields = older.fields | newer.fields
    fields.pop("expiresAt", None)
    if expiry := last_end((older, newer)):
        fields["expiresAt"] = expiry
    groups = [*older.groups, *newer.groups]
    return newer._replace(
        fields=fields, groups=groups, attributes=older.attributes | newer.attributes
    )


def last_end(rows: Iterable[Person]) -> str | None:
    """Return the latest expiry of the rows, or None if one of them has no end."""
    ends = {parse_expiry(each.fields.get("expiresAt")): each for each in rows}
    return None if None in ends else ends[max(filter(None, ends))].fields["expiresAt"]


def is_same_person(one: Person, other: Person) -> bool:
    """Return whether two rows with one username also agree on the address and the first name.

    An office can give a leaver's username to a newcomer, who must not take the account over.
    """
    given = filter(None, (each.fields.get("email") for each in (one, other)))
    addresses = {email_key(mended(each, wide=True)) for each in given}
    return len(addresses) < 2 and not differ_in_first_name(one.fields, other.fields, key_of(one))


def key_of(person: Person) -> str:
    """Return the row's username in the form in which two rows are compared."""
    return user_key(mended(person.username, wide=True))
