"""Tests the format of the record of grants, which older releases must still be able to read."""

from dataclasses import replace

from controller.access.grants import (
    Author,
    GrantRecord,
    format_record,
    parse_grants,
    parse_record,
)
from controller.access.recovery import next_revision
from tests.controller.access.facts import BY_M, BY_NAME, BY_TEAM, OLD, RETAINED, THEIRS


def record(*reasons, revision=0):
    return GrantRecord({7: reasons}, revision=revision)


def test_grant_record_round_trips_and_keeps_unknown_values():
    odd = replace(BY_M, name='a "b"\nrevision 9', author=Author("there", "other"))
    written = record(BY_NAME, THEIRS, odd, replace(BY_TEAM, author=None), revision=3)
    values = format_record(written, ["from a later release", "revision 2"])
    assert parse_record(values).is_equivalent(written)
    assert values[-2:] == ("revision 3", "from a later release")


def test_parse_grants_of_older_release_reads_highest_priority_grant():
    reasons = [BY_M, BY_NAME, RETAINED, BY_TEAM]
    while reasons:
        assert parse_grants(format_record(record(*reasons))) == {
            7: replace(reasons[0], author=None)
        }
        del reasons[0]


def test_parse_record_gives_no_author_to_grant_of_older_release():
    assert parse_record(('groups 7 devs-uuid given local home - - "devs"',)) == record(OLD)


def test_next_revision_increases_only_when_membership_grant_is_removed():
    before = record(BY_M, BY_NAME, revision=4)
    assert next_revision(before, record(BY_M, BY_TEAM, revision=4)) == 4
    assert next_revision(before, record(BY_NAME, revision=4)) == 5
