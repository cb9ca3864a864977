"""Tests the note about unapplied changes in the message of an unready object."""

import pytest

from controller.harness import MAX_CONDITION_MESSAGE_BYTES, Resource, quoted, ready_of
from controller.reconcilers.unapplied.note import add_note
from tests.controller.reconcilers.unapplied.obstacles import (
    address_is_taken,
    lldap_is_down,
    without_adoption,
    word_for_a_number,
)
from tests.controller.reconcilers.unapplied.world import KEYS, USER, World
from tests.support.accounts import SECOND, touching
from tests.support.commandline import run_on
from tests.support.setups import DEFAULTS


@pytest.fixture
def world():
    world = World(DEFAULTS)
    world.edit(USER, groups=["wiki"])
    world.wait()
    return world


def note(world):
    return world.message(USER).partition(". Not applied to lldap yet: ")[2]


def test_note_lists_each_waiting_change_and_quotes_no_value(world):
    lldap_is_down(world, USER)
    world.edit(USER, groups=None, email="new@example.org")
    world.set_attribute(USER, KEYS, "laptop")
    world.bed.secret("pw", SECOND)
    world.wait()
    assert note(world) == (
        "the removal from wiki, the change of sshpublickey, the new e-mail address, "
        "the password in Secret pw"
    )


def test_message_has_no_note_if_the_waiting_changes_only_add_something(world):
    lldap_is_down(world, USER)
    world.edit(USER, displayName="Kim")
    world.set_attribute(USER, KEYS, "laptop", "phone", "tablet")
    world.wait()
    assert (world.reason(USER), note(world)) == ("LldapUnavailable", "")


def test_note_leaves_out_the_changes_that_were_applied_despite_the_error(world):
    word_for_a_number(world, USER)
    world.edit(USER, groups=None, email="new@example.org")
    world.set_attribute(USER, KEYS, "laptop")
    world.bed.secret("pw", SECOND)
    world.wait()
    assert note(world) == "the new e-mail address"
    assert world.bed.condition(USER, "kim", "Stalled")["message"] == world.message(USER)


def test_retries_do_not_write_a_status_with_a_note_again(world):
    address_is_taken(world, USER)
    world.wait()
    world.bed.clear_logs()
    world.wait(120)
    assert note(world) == "the new e-mail address"
    assert touching(world.bed) == []


def test_note_of_an_object_in_conflict_says_nothing_about_the_owners_account(world):
    world.bed.user("kim", "team-b", disabled=True)
    world.wait()
    message = world.bed.message(USER, "kim", "team-b")
    assert "team-b/kim changes nothing" in message
    assert "wiki" not in message


def test_doctor_reports_one_cause_for_objects_with_different_notes(world):
    world.bed.user("lee")
    world.wait()
    for name in ("kim", "lee"):
        attributes = [{"name": "avatar", "value": ["no photo"]}]
        world.bed.merge(USER, name, {"spec": {"attributes": attributes}})
    world.edit(USER, email="new@example.org")
    world.wait()
    assert note(world)
    assert "the same cause affects LldapUser team-a/lee" in run_on(world.bed, "doctor").said


def test_object_that_may_not_adopt_its_account_does_not_say_that_a_change_waits(world):
    without_adoption(world, USER)
    world.wait()
    assert (world.reason(USER), note(world)) == ("NotAdopted", "")
    assert "this object changes nothing" in world.message(USER)


def with_note(message, changes, stored=""):
    recorded = {"conditions": [{"type": "Ready", "message": stored}]}
    resource = Resource({"metadata": {}, "status": recorded})
    resource.status["conditions"] = [{"type": "Ready", "message": message}]
    add_note(resource, changes)
    noted = ready_of(resource.status)["message"]
    assert len(noted.encode()) <= MAX_CONDITION_MESSAGE_BYTES
    return noted


def test_note_counts_the_changes_that_do_not_fit_and_leaves_the_message_whole():
    error = "x" * 430
    changes = ["the lock-out", "the removal from wiki", "the change of sshpublickey", "the expiry"]
    assert with_note(error, changes) == (
        f"{error}. Not applied to lldap yet: the lock-out, the removal from wiki, and 2 more"
    )


def test_note_shortens_the_cause_of_a_full_message_but_not_its_remedy():
    remedy = "Run `kubectl get lldapuser kim`"
    message = with_note(f"{'x' * 475}. {remedy}", ["the lock-out", "the expiry"])
    assert message.endswith(f"x… {remedy}. Not applied to lldap yet: the lock-out, and 1 more")


def test_note_follows_the_changes_when_the_limit_cuts_a_quotation_in_the_message():
    """A webhook's long explanation is cut, and the manifest then disables the user too."""
    error = f"{'x' * 200} refuses that: {quoted('y' * 240)}. Change the object as it demands"
    removal = f"the removal from {'g' * 60}"
    stored = with_note(error, [removal])
    assert "the lock-out" in with_note(error, ["the lock-out", removal], stored)
    assert "y…” Change the object" in stored
