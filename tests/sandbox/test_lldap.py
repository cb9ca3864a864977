"""Tests of the sandbox's lldap that the recordings do not cover, such as token expiry."""

from tests.support.clock import FakeClock
from tests.support.lldap_session import log_in, new_lldap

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
    admin = log_in(new_lldap(clock, whole_seconds=True))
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


def test_token_keeps_admin_privileges_after_group_removal_and_expires_after_a_day():
    clock = FakeClock()
    lldap = new_lldap(clock)
    admin = log_in(lldap)
    with lldap.database() as store:
        store.remove_member("admin", 1)
    admin.create_user("alice")
    assert log_in(lldap).error("{users{id}}") == "Unauthorized access to user list"
    clock.advance(24 * 3600 + 1)
    answer = admin.send("{apiVersion}")
    assert (answer.status, answer.body) == (401, b"Expired JWT")


def test_reinstalling_lldap_changes_group_uuids_and_invalidates_old_tokens():
    clock = FakeClock()
    lldap = new_lldap(clock)
    admin = log_in(lldap)
    before = admin.data("{groups{uuid}}")
    clock.advance(60)
    lldap.reinstall()
    assert admin.send("{apiVersion}").body == b"Invalid JWT"
    assert log_in(lldap).data("{groups{uuid}}") != before
