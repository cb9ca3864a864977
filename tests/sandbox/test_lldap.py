"""Tests of the sandbox's lldap that the recordings do not cover, such as token expiry."""

import json

import pytest

from sandbox.lldap.tables import Attribute
from tests.support.clock import FakeClock
from tests.support.lldap_session import ADMIN_PASSWORD, Session, log_in, new_lldap, simple_login

DATES = ("creation_date", "modified_date", "password_modified_date")


def test_modification_dates_increase_even_when_clock_is_frozen():
    admin = log_in(new_lldap())
    admin.create_user("alice")
    created = admin.attributes("alice")
    assert len({created[date][0] for date in DATES}) == 1
    admin.update_user("alice", displayName="A")
    changed = admin.attributes("alice")
    assert changed["modified_date"] > created["modified_date"]
    assert changed["password_modified_date"] == created["creation_date"]
    admin.register("alice", "password")
    registered = admin.attributes("alice")
    assert registered["password_modified_date"] == registered["modified_date"]
    assert registered["password_modified_date"] > changed["modified_date"]


def test_whole_seconds_option_truncates_password_modified_date_to_the_second():
    clock = FakeClock()
    admin = log_in(new_lldap(clock, whole_seconds=True, is_before_0_6_4=True))
    uuid = admin.create_user("alice")["uuid"]
    assert uuid != admin.create_user("bob")["uuid"]
    admin.register("alice", "password")
    shown = admin.attributes("alice")
    assert (
        shown["password_modified_date"] == shown["creation_date"] == ["2030-01-01T00:00:00+00:00"]
    )
    clock.advance(1.5)
    admin.register("alice", "password")
    assert admin.attributes("alice")["password_modified_date"] == ["2030-01-01T00:00:01+00:00"]


def test_each_password_gets_a_later_whole_second_even_if_that_lies_in_the_future():
    admin = log_in(new_lldap(whole_seconds=True))
    admin.create_user("alice")
    admin.register("alice", "password")
    admin.register("alice", "password")
    assert admin.attributes("alice")["password_modified_date"] == ["2030-01-01T00:00:02+00:00"]


def test_rejected_user_update_leaves_all_attributes_unchanged():
    admin = log_in(new_lldap())
    admin.create_user("alice", displayName="A")
    admin.create_user("bob")
    before = admin.attributes("alice")
    for refused in (
        {"displayName": "B", "email": "BOB@example.com"},
        {"displayName": "B", "removeAttributes": ["nosuch"]},
        {"displayName": "B", "insertAttributes": [{"name": "nosuch", "value": ["1"]}]},
    ):
        assert admin.update_user("alice", **refused)
        assert admin.attributes("alice") == before


@pytest.mark.parametrize(("is_older", "rights"), [(False, "own"), (True, "admin")])
def test_token_keeps_lost_privileges_only_before_0_6_4_and_expires_after_a_day(is_older, rights):
    clock = FakeClock()
    lldap = new_lldap(clock, is_before_0_6_4=is_older)
    admin = log_in(lldap)
    with lldap.database() as store:
        store.remove_member("admin", 1)
    assert admin.rights() == rights
    assert log_in(lldap).error("{users{id}}") == "Unauthorized access to user list"
    clock.advance(24 * 3600 + 1)
    answer = admin.send("{apiVersion}")
    assert (answer.status, answer.body) == (401, b"Expired JWT")


@pytest.mark.parametrize(("is_older", "expected"), [(False, ("none", 401)), (True, ("admin", 200))])
def test_new_password_ends_token_and_refresh_token_only_from_0_6_4_on(is_older, expected):
    lldap = new_lldap(is_before_0_6_4=is_older)
    tokens = json.loads(simple_login(lldap, "admin", ADMIN_PASSWORD).body)
    log_in(lldap).register("admin", "another password")
    refreshed = lldap.handle("GET", "/auth/refresh", {"refresh-token": tokens["refreshToken"]}, b"")
    assert (Session(lldap, tokens["token"]).rights(), refreshed.status) == expected


@pytest.mark.parametrize("is_older", [False, True])
def test_token_stays_valid_through_upgrade_or_rollback(is_older):
    lldap = new_lldap(is_before_0_6_4=is_older)
    admin = log_in(lldap)
    lldap.is_before_0_6_4 = not is_older
    assert admin.rights() == "admin"


@pytest.mark.parametrize(("is_older", "status"), [(False, 401), (True, 200)])
@pytest.mark.parametrize("meanwhile", ["another password", "30 seconds", "another caller"])
def test_password_change_must_be_finished_promptly_by_its_caller_from_0_6_4_on(
    meanwhile, is_older, status
):
    lldap = new_lldap(is_before_0_6_4=is_older)
    admin = log_in(lldap)
    admin.create_user("alice")
    lldap.set_password("alice", "password")
    handle = lldap.handle

    def disturbed(method, path, headers, body):
        if path.endswith("register/finish"):
            if meanwhile == "another password":
                lldap.set_password("alice", "her own")
            elif meanwhile == "30 seconds":
                lldap.clock.advance(30)
            else:
                headers = headers | log_in(lldap, "alice", "password").headers
        return handle(method, path, headers, body)

    lldap.handle = disturbed
    assert admin.register("alice", "the admin's choice") == (200, status)


@pytest.mark.parametrize(
    ("is_older", "error"), [(False, "Attribute mark is not defined in the schema"), (True, "")]
)
def test_person_can_remove_hidden_attribute_only_before_0_6_4(is_older, error):
    lldap = new_lldap(is_before_0_6_4=is_older)
    with lldap.database() as store:
        store.state.users.stored["mark"] = Attribute("mark", is_visible=False, is_editable=False)
        store.create_user("alice", "alice@example.com", attributes={"mark": ["1"]})
    lldap.set_password("alice", "password")
    alice = log_in(lldap, "alice", "password")
    assert alice.update_user("alice", removeAttributes=["mark"]) == error


def test_reinstalling_lldap_changes_group_uuids_and_invalidates_old_tokens():
    clock = FakeClock()
    lldap = new_lldap(clock)
    admin = log_in(lldap)
    before = admin.data("{groups{uuid}}")
    clock.advance(60)
    lldap.reinstall()
    assert admin.send("{apiVersion}").body == b"Invalid JWT"
    assert log_in(lldap).data("{groups{uuid}}") != before
