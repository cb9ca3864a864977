"""Tests accounts and groups in the recycle bin once their deletion delay has ended.

Such an entry gives no access. An account still reserves its username, but its e-mail address and
Secret can be reused, and so can the name of a group.
"""

import pytest

from controller.api import PAUSED_ANNOTATION
from controller.api.names import RECYCLE_BIN_ATTRIBUTE
from controller.ownership import recyclestate
from tests.controller.reconcilers.recyclebin.helpers import (
    CONFLICT,
    DELAY,
    GROUP,
    SCHEMA,
    USER,
    VERIFIED,
    bed_with_bin,
    is_disabled,
    lock_out,
    pass_the_delay,
    pass_the_period,
    rename_in_lldap,
    resync,
)
from tests.support import accounts
from tests.support.access import generate, groups_of, password_in, warnings
from tests.support.bed import Bed
from tests.support.directory import Directory

HERS = "a password of her own"
STAY = "is in the recycle bin of namespace team-a (cluster cluster-1) until 2030-01-01T01:23:2"


@pytest.fixture
def bed():
    """Return a test bed with dana in staff through spec.groups, and bob added in lldap."""
    bed = bed_with_bin()
    bed.group("staff")
    bed.user("dana", groups=["staff"])
    bed.settle()
    Directory(bed).make_user("bob", "staff")
    return bed


def test_resync_reverts_manual_rename_and_new_members_of_group_in_recycle_bin(bed):
    directory = Directory(bed)
    renamed = f"recycle-bin-{directory.group_uuid('staff')}"
    lock_out(bed, GROUP, "staff")
    directory.make_user("eve", renamed)
    rename_in_lldap(bed, renamed, "staff")
    resync(bed)
    assert directory.members(renamed) == set()
    assert "apply LldapGroup team-a/staff again" in warnings(bed, "RenamedAgain")[0]
    bed.clear_logs()
    resync(bed)
    assert bed.mutations() == []
    bed.group("staff")
    bed.run(2)
    assert directory.members("staff") == {"bob", "dana"}


def test_locked_out_account_is_removed_from_groups_again_despite_paused_object(bed):
    lock_out(bed, USER, "dana")
    bed.user("dana", annotations={PAUSED_ANNOTATION: "true"})
    Directory(bed).add("dana", "staff")
    resync(bed)
    assert groups_of(bed, "dana") == set()


@pytest.mark.parametrize("has_dates", [True, False])
def test_password_set_on_account_in_recycle_bin_is_revoked(has_dates):
    bed = bed_with_bin()
    if not has_dates:
        accounts.imitate_0_6_2(bed.lldap)
    bed.user("dana")
    lock_out(bed, USER, "dana")
    bed.run(2)
    bed.lldap.set_password("dana", HERS)
    resync(bed)
    assert bed.login("dana", HERS) == 401


def test_locked_out_account_is_still_deleted_after_recycle_bin_attribute_is_removed(bed):
    lock_out(bed, USER, "dana")
    with bed.lldap.database() as store:
        store.state.users.row("dana").attributes.pop(RECYCLE_BIN_ATTRIBUTE)
    pass_the_period(bed)
    assert not Directory(bed).has_user("dana")


def test_warning_names_members_that_do_not_fit_into_recycle_bin_attribute(bed, monkeypatch):
    monkeypatch.setattr(recyclestate, "MAX_BYTES", 600)
    directory, names = Directory(bed), {"bob", *(f"guest{number}" for number in range(9))}
    for name in names - {"bob"}:
        directory.make_user(name, "staff")
    lock_out(bed, GROUP, "staff")
    assert not any(groups_of(bed, name) for name in names)
    (warning,) = warnings(bed, "NotRemembered")
    named = set(warning.rpartition(": ")[2].split(", "))
    bed.group("staff")
    bed.run(2)
    assert set() < named < names
    assert directory.members("staff") == names - named | {"dana"}


@pytest.mark.parametrize(
    ("what", "email"),
    [("its e-mail address", "wiki@example.org"), ("that Secret", "2@example.org")],
)
def test_email_and_secret_of_deleted_user_are_reusable_after_deletion_delay(bed, what, email):
    bed.user("wiki", **generate("login"))
    bed.settle()
    bed.delete(USER, "wiki")
    bed.settle()
    bed.user("wiki2", email=email, **generate("login"))
    bed.settle()
    assert f"user wiki {STAY}" in bed.message(USER, "wiki2")
    assert f"keeps {what} until 2030-01-01T00:01:05Z. Wait, or" in bed.message(USER, "wiki2")
    bed.run(2 * DELAY, step=DELAY / 2)
    assert bed.ready(USER, "wiki2") == VERIFIED
    pass_the_period(bed)
    assert bed.ready(USER, "wiki2") == VERIFIED
    assert bed.login("wiki2", password_in(bed, "login")) == 200


@pytest.mark.parametrize("has_bin", [True, False])
@pytest.mark.parametrize("order", ["rename first", "in the delay", "after the delay"])
def test_group_renamed_to_name_of_deleted_group_keeps_its_own_members(has_bin, order):
    bed = bed_with_bin() if has_bin else Bed(deletion_delay_seconds=60)
    directory = Directory(bed)
    for name in ("admins", "new"):
        bed.group(name)
        bed.settle()
        directory.make_user(f"in-{name}", name)
    if order != "rename first":
        bed.delete(GROUP, "admins")
        bed.run(100 if order == "after the delay" else 10, step=10)
    bed.merge(GROUP, "new", {"spec": {"displayName": "admins"}})
    bed.settle()
    if order == "rename first":
        bed.delete(GROUP, "admins")
        bed.settle()
    if has_bin and order != "after the delay":
        assert "admins is in the recycle bin of namespace team-a" in bed.message(GROUP, "new")
    pass_the_delay(bed)
    assert (bed.ready(GROUP, "new"), directory.members("admins")) == (VERIFIED, {"in-new"})
    pass_the_period(bed)
    assert len(bed.operator.mirror.groups()) == 4


def test_group_restore_waits_while_name_is_taken_and_then_restores_all_members(bed):
    lock_out(bed, GROUP, "staff")
    bed.group("staff", "team-b")
    bed.settle()
    bed.group("staff")
    pass_the_period(bed)
    assert bed.ready(GROUP, "staff") == CONFLICT
    bed.group("staff", "team-b", displayName="crew")
    resync(bed)
    assert Directory(bed).members("staff") == {"bob", "dana"}


@pytest.fixture
def vera():
    """Return a test bed in which vera has the attribute `room`, whose deletionPolicy is Delete."""
    bed = bed_with_bin()
    bed.schema("room", deletionPolicy="Delete")
    bed.user("vera", attributes=accounts.attributes(room=["7"]))
    bed.settle()
    return bed


def has_room(bed):
    return "user attribute room" in Directory(bed).dump()


def test_schema_deletion_does_not_wait_for_locked_out_account_in_recycle_bin(vera):
    lock_out(vera, USER, "vera")
    vera.delete(SCHEMA, "user-room")
    vera.settle()
    assert (vera.exists(SCHEMA, "user-room"), has_room(vera)) == (False, False)
    assert vera.events.seen[-1][3].endswith("with its values in the recycle bin: user vera")


@pytest.mark.parametrize("back", ["nothing", "the schema", "the account"])
def test_attribute_of_deleted_schema_stays_until_deletion_delay_of_account_ends(vera, back):
    vera.delete(SCHEMA, "user-room")
    vera.delete(USER, "vera")
    vera.run(11)
    assert not vera.exists(SCHEMA, "user-room")
    assert Directory(vera).user("vera").attributes["room"] == ["7"]
    vera.start()
    if back == "the schema":
        vera.schema("room")
    elif back == "the account":
        vera.user("vera", attributes=accounts.attributes(room=["7"]))
    pass_the_delay(vera)
    assert is_disabled(vera, "vera") == (back != "the account")
    assert ("room" in Directory(vera).user("vera").attributes) == has_room(vera)
    assert has_room(vera) == (back != "nothing")


@pytest.mark.parametrize("seconds", [10, 100], ids=["in the delay", "after it"])
def test_objects_referring_to_entry_in_recycle_bin_explain_how_to_restore(bed, seconds):
    bed.user("ida")
    bed.settle()
    bed.delete(GROUP, "staff")
    bed.delete(USER, "dana")
    bed.run(seconds, step=10)
    bed.group("wiki", includeGroups=["staff"])
    bed.membership("ida", "staff")
    bed.membership("dana", "wiki")
    bed.settle()
    staff = "To restore it, apply LldapGroup team-a/staff again"
    for kind, name, advice in (
        (GROUP, "wiki", staff),
        ("LldapMembership", "ida-staff", staff),
        ("LldapMembership", "dana-wiki", "To restore it, apply LldapUser team-a/dana again"),
    ):
        assert STAY in bed.message(kind, name)
        assert bed.message(kind, name).endswith(advice)


def test_lock_out_does_not_wait_for_its_own_object_in_a_list_from_the_same_second():
    bed = Bed(deletion_delay_seconds=0, recycle_bin_seconds=7 * 86_400)
    names = [f"person-{number}" for number in range(16)]
    for name in names:
        bed.user(name)
    bed.settle()
    for name in names:
        bed.delete("LldapUser", name)
        bed.run(0.1, step=0.1)
    bed.run(3)
    assert [name for name in names if not is_disabled(bed, name)] == []
