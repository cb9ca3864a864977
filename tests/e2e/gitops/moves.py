"""Scenarios in which Argo CD or Flux deletes a single object under the operator's default settings.

Both tools also delete an object whose person Git declares before and after. Such a person must lose
nothing, and a leaver must really be gone after five minutes. Each case takes a `Team`, and returns
a summary for the table of results.
"""

import time

from controller.configuration.config import DELAY_IN_BIN_SECONDS
from tests.e2e.gitops.pruning import USER, assert_all_is_as_before, in_bin, start_with_people
from tests.e2e.gitops.repository import SECONDS, wait

MINUTE = 60
KEPT = "same uuid and groups, the password works"


def _move(team, other, file):
    (team.folder / f"{file}.yaml").rename(other.folder / "accounts" / "moved.yaml")


def _move_with_the_old_one_first(team, file, name):
    start_with_people(team)
    other = team.another_app()
    uuids = team.uuids()
    _move(team, other, file)
    team.sync()
    wait(lambda: in_bin(team), {name})
    other.commit()
    other.wait_synced()
    assert_all_is_as_before(team, uuids)
    return KEPT


def moved_file_old_one_first(team):
    return _move_with_the_old_one_first(team, "users/bob", "bob")


def moved_group(team):
    return _move_with_the_old_one_first(team, "groups/testers", "testers")


def moved_file_new_one_first(team):
    """Argo CD may prune the object although the other Application has applied it already."""
    start_with_people(team)
    other = team.another_app()
    uuids = team.uuids()
    _move(team, other, "users/bob")
    other.commit()
    other.wait_synced()
    team.sync()
    other.commit()
    other.wait_synced()
    assert_all_is_as_before(team, uuids)
    return KEPT


def object_deleted_by_hand(team):
    uuids = start_with_people(team)
    team.kubectl("-n", team.name, "delete", "lldapuser", "bob", f"--timeout={SECONDS}s")
    team.sync()
    wait(lambda: bool(team.objects.get(USER, "bob")))
    assert_all_is_as_before(team, uuids)
    return KEPT


def _remove_bob_for_a_minute(team):
    uuids = start_with_people(team)
    manifest = team.read("users/bob")
    team.remove("users/bob")
    team.sync()
    wait(lambda: in_bin(team), {"bob"})
    time.sleep(MINUTE)
    return uuids, manifest


def wrong_file_reverted_after_a_minute(team):
    uuids, _ = _remove_bob_for_a_minute(team)
    team.app.revert()
    team.app.wait_synced()
    assert_all_is_as_before(team, uuids)
    return KEPT


def rename_that_comes_a_minute_late(team):
    uuids, manifest = _remove_bob_for_a_minute(team)
    manifest["metadata"]["name"] = "robert"
    team.write("users/robert", manifest)
    team.sync()
    assert_all_is_as_before(team, uuids)
    return KEPT


def corrected_username(team):
    start_with_people(team)
    team.edit("users/bob", {"name": "bobby"}, username=team.full("bobby"))
    began = time.monotonic()
    team.app.commit()
    wait(lambda: {team.full("bob"), team.full("bobby")} & team.uuids().keys(), {team.full("bobby")})
    assert in_bin(team) == set()
    return f"the new account exists after {time.monotonic() - began:.0f} s"


def one_leaver(team):
    uuids = start_with_people(team)
    team.remove("users/bob")
    began = time.monotonic()
    team.app.commit()
    wait(lambda: team.groups("bob"), {"club"})
    left = time.monotonic() - began
    assert team.bob_logs_in()
    del uuids[team.full("bob")]
    wait(team.uuids, uuids, DELAY_IN_BIN_SECONDS + SECONDS)
    gone = time.monotonic() - began
    assert gone > DELAY_IN_BIN_SECONDS
    events = team.kubectl("-n", team.name, "get", "events", "--field-selector=type=Warning")
    assert "lldapuser/bob" not in events, events
    return f"out of spec.groups after {left:.0f} s, deleted after {gone:.0f} s, no Warning"


CASES = (
    one_leaver,
    wrong_file_reverted_after_a_minute,
    rename_that_comes_a_minute_late,
    moved_file_old_one_first,
    moved_file_new_one_first,
    moved_group,
    object_deleted_by_hand,
    corrected_username,
)
