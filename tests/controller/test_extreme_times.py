"""Tests the commands and the statuses with the earliest and latest times that the CRDs accept."""

import json

import pytest

from controller.api.shared import parse_expiry
from controller.ownership.recyclestate import format_time
from tests.support import planning
from tests.support.directory import Directory
from tests.support.manifestfiles import stream_of
from tests.support.oneadmin import USER, command, confirm, held, in_bin, one_admin_bed, wait

# In UTC, these times are in the years 999 and 10000.
EARLIEST = "1000-01-01T00:00:00+23:59"
LATEST = "9999-12-31T23:59:59.999999999-23:59"
TIMES = {"early": EARLIEST, "late": LATEST}


@pytest.mark.parametrize(
    ("text", "in_utc"),
    [
        (EARLIEST, "1000-01-01T00:00:00Z"),
        ("1000-01-01T00:00:00-05:00", "1000-01-01T05:00:00Z"),
        ("9999-12-31T23:59:59+05:00", "9999-12-31T18:59:59Z"),
        ("9999-12-31T23:59:59-05:00", "9999-12-31T23:59:59Z"),
        (LATEST, "9999-12-31T23:59:59Z"),
    ],
)
def test_parsed_time_can_be_written_in_utc_and_parsed_again(text, in_utc):
    assert format_time(parse_expiry(text)) == in_utc
    assert parse_expiry(in_utc) == parse_expiry(text)


def declared():
    """Return a test bed in which a user and a membership expire at each of the two times."""
    bed = one_admin_bed()
    for name, time in TIMES.items():
        bed.group(name)
        bed.user(name, groups=[name], expiresAt=time, passwordPolicy="GenerateOnce")
        bed.membership("kim", name, expiresAt=time)
    bed.user("kim")
    wait(bed)
    return bed


@pytest.fixture(scope="module")
def shared():
    return declared()


def test_earliest_time_has_expired_and_latest_has_not(shared):
    for kind, prefix in ((USER, ""), ("LldapMembership", "kim-")):
        assert shared.ready(kind, f"{prefix}early")[1] == "Expired"
        assert shared.ready(kind, f"{prefix}late")[1] == "Verified"
    assert Directory(shared).members("early") == set()
    assert Directory(shared).members("late") == {"kim", "late"}


@pytest.mark.parametrize(
    ("line", "code", "words"),
    [
        ("access --group late", 0, "9999-12-31 23:59 UTC"),
        ("access --output csv", 0, "9999-12-31T23:59:59Z"),
        ("access --output json", 0, "9999-12-31T23:59:59Z"),
        # The test bed has no admission policies, so `doctor` exits with 1.
        ("doctor", 1, "admin can log in"),
        ("export", 0, "late"),
        ("password late", 0, ""),
        ("password early", 1, "locked out by spec.expiresAt"),
        ("reset-password early --yes", 1, "locked out by spec.expiresAt"),
        ("enable early", 1, "locked out by spec.expiresAt"),
    ],
)
def test_command_works_with_earliest_and_latest_expiry(shared, line, code, words):
    exit_code, said = command(shared, *line.split())
    assert (exit_code, words in said) == (code, True), said


def test_validate_and_plan_accept_a_swap_of_earliest_and_latest_expiry(shared):
    objects = []
    for name, time in (("early", LATEST), ("late", EARLIEST)):
        live = shared.get(USER, name)
        spec = live["spec"] | {"expiresAt": time, "groups": []}
        kept = {key: live[key] for key in ("apiVersion", "kind")}
        objects.append(kept | {"metadata": {"name": name}, "spec": spec})
    assert planning.run_reading(shared, "validate", "-", stdin=stream_of(objects)).code == 0
    changes = set(planning.foreseen(planning.report(shared, objects)))
    assert {("early", "enable"), ("late", "disable")} <= changes


@pytest.mark.parametrize("time", ["0001-01-01T00:00:00+23:59", LATEST])
def test_operator_and_doctor_work_with_extreme_times_in_a_status(time):
    bed = declared()
    conditions = bed.get(USER, "late")["status"]["conditions"]
    status = dict.fromkeys(("passwordModifiedDate", "passwordReplacedAt"), time)
    status["conditions"] = [each | {"lastTransitionTime": time} for each in conditions]
    status["undoneChanges"] = [{"type": "Edited", "name": "email", "lastTime": time, "count": 9}]
    bed.forge(USER, "late", status)
    assert "admin can log in" in command(bed, "doctor")[1]
    Directory(bed).edit("late", mail="other@example.org")
    wait(bed, 60)
    assert bed.ready(USER, "late") == ("True", "Verified")


def test_recycle_bin_keeps_accounts_with_earliest_and_latest_expiry():
    bed = declared()
    uuids = {name: Directory(bed).uuid(name) for name in TIMES}
    for name in ("kim", *TIMES):
        bed.delete(USER, name)
    wait(bed, 400)
    users = {name: state for name, (_, state) in in_bin(bed).items()}
    assert users["early"].is_locked_out
    assert not users["late"].is_locked_out
    assert "late" in held(bed)
    assert json.loads(command(bed, "access", "--output", "json")[1])
    assert "late" in command(bed, "deletions")[1]
    assert "late" in command(bed, "doctor")[1]
    confirm(bed, "late")
    wait(bed)
    assert in_bin(bed)["late"][1].is_locked_out
    for name, time in TIMES.items():
        bed.user(name, expiresAt=time)
    wait(bed)
    assert {name: bed.get(USER, name)["status"]["uuid"] for name in TIMES} == uuids
