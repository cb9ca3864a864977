"""Tests that an account ends up matching its spec after network faults and operator crashes."""

import functools

import pytest

from sandbox.lldap.exchange import Response
from sandbox.lldap.faults import (
    answer,
    delay,
    garble,
    lose_answer,
    lose_request,
    on,
    refuse,
)
from tests.support.accounts import (
    account,
    attributes,
    calls_of,
    can_log_in,
    crash_and_restart,
    imitate_0_6_2,
    refused,
    settled_user,
    status,
    with_password,
    write_status,
)
from tests.support.bed import CALL_SECONDS, Bed
from tests.support.directory import Directory
from tests.support.groups import before

CREATED = {"user_id": "alice", "mail": "alice@example.org", "display_name": "Al"}


@pytest.fixture
def bed():
    bed = Bed()
    # The first object makes the operator add the owner attribute to lldap's schema.
    bed.group("first")
    bed.settle()
    bed.clear_logs()
    return bed


FAULTS = {
    "refused connection": lambda _: refuse,
    "lost request": lambda _: lose_request,
    "lost answer": lambda _: lose_answer,
    "late answer": lambda bed: delay(bed.clock, CALL_SECONDS + 1),
    "garbled answer": lambda _: garble(lambda body: body[: len(body) // 2]),
    "error of a proxy": lambda _: answer(Response.of_text(502, "Bad Gateway")),
}


@pytest.mark.parametrize("fault", FAULTS)
def test_account_is_created_and_owned_despite_network_fault_in_create_request(bed, fault):
    bed.lldap.hooks.append(on("createUser", FAULTS[fault](bed)))
    made = bed.user("alice", displayName="Al")
    bed.run(15)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert account(bed) == CREATED
    assert status(bed)["origin"] == "Created"
    assert made["metadata"]["uid"] in (Directory(bed).owner_attr("alice") or "")
    assert len(calls_of(bed, "createUser")) <= 2


# Creating an account with a password takes nine requests. The last request writes the status.
@pytest.mark.parametrize("after", [False, True], ids=["before", "after"])
@pytest.mark.parametrize("number", range(1, 10))
@pytest.mark.parametrize("policy", ["Manage", "InitialOnly"])
@pytest.mark.sampled(every=4)
def test_account_matches_edited_spec_after_crash_during_creation(bed, policy, number, after):
    bed.schema("text")
    bed.settle()
    bed.secret("pw", b"the first password")
    with_password(bed, policy=policy, displayName="Al", attributes=attributes(text=["a"]))
    edit = functools.partial(with_password, bed, policy=policy, firstName="A")
    assert crash_and_restart(bed, number, after=after, meanwhile=edit)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert account(bed) == {
        "user_id": "alice",
        "mail": "alice@example.org",
        "first_name": ["A"],
    }
    assert can_log_in(bed)
    assert status(bed)["origin"] == "Created"


def test_field_set_just_before_crash_is_cleared_when_removed_from_spec(bed):
    settled_user(bed, policy="Ignore")
    bed.run(60)
    bed.user("alice", displayName="Al")
    assert crash_and_restart(bed, 3, after=True, meanwhile=lambda: bed.user("alice"))
    assert len(calls_of(bed, "updateUser")) == 2
    assert account(bed) == {"user_id": "alice", "mail": "alice@example.org"}


def test_values_missing_from_spec_are_kept_when_status_is_lost_and_account_was_edited(bed):
    settled_user(bed, displayName="Al")
    Directory(bed).make_attribute("phone")
    bed.clock.advance(3600)
    Directory(bed).set_attribute("alice", "phone", "112")
    # This makes the account's modification date equal to the date of its password.
    bed.lldap.set_password("alice", "a password of hers")
    write_status(bed, {})
    bed.start()
    with_password(bed)
    bed.settle()
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    found = account(bed)
    assert (found["phone"], found["display_name"]) == (["112"], "Al")


def test_no_field_is_cleared_after_status_loss_if_lldap_has_no_modification_dates(bed):
    settled_user(bed, policy="Ignore", displayName="Al")
    write_status(bed, {})
    imitate_0_6_2(bed.lldap)
    bed.start()
    bed.user("alice")
    bed.settle()
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert account(bed) == CREATED


# --- errors of the database ----------------------------------------------------------------


def test_database_locked_error_is_retried_without_appearing_in_status(bed):
    text = "Database error: `Execution Error: error returned from database: (code: 5) "
    text += "database is locked`"
    bed.lldap.hooks.append(refused("createUser", text))
    bed.user("alice", displayName="Al")
    for _ in range(4):
        bed.step()
        bed.clock.advance(0.01)
        assert status(bed) == {}
    bed.lldap.hooks.clear()
    bed.run(10)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")


@pytest.mark.parametrize("policy", ["Ignore", "Manage"])
def test_account_deleted_during_reconcile_is_created_again(bed, policy):
    bed.configure(recreate_deleted_accounts=True)
    settled_user(bed, policy=policy, displayName="Al")

    def goes():
        Directory(bed).delete_user("alice")

    bed.lldap.hooks.append(before("updateUser", goes))
    with_password(bed, policy=policy, displayName="Ann")
    bed.run(12)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert account(bed)["display_name"] == "Ann"
