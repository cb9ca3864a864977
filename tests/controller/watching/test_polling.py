"""A change made in lldap is noticed by the next poll, and concerns only some objects."""

import logging

import pytest

from controller.api import DRY_RUN_ANNOTATION, PAUSED_ANNOTATION
from controller.watching.differences import FREE_REPEATS
from controller.watching.polling import poll_interval
from sandbox.lldap.faults import refuse
from tests.controller.watching.bed import POLL, PollingBed
from tests.support import beds
from tests.support.accounts import reference
from tests.support.bed import CHECK, Bed


@pytest.fixture
def bed():
    return PollingBed()


def test_a_member_added_or_removed_in_lldap_follows_into_the_including_group(bed):
    bed.directory.make_user("carol", "staff")
    bed.run(POLL)
    assert bed.directory.members("wiki") == {"alice", "carol"}
    assert set(bed.reconciled) == {"staff", "wiki"}
    assert bed.get("LldapGroup", "staff")["status"]["memberCount"] == 2
    bed.directory.remove("carol", "staff")
    bed.run(POLL)
    assert bed.directory.members("wiki") == {"alice"}


def test_a_changed_address_is_set_back_and_concerns_its_user_alone(bed):
    declared = bed.email("bob")
    bed.set_email("bob", "other@example.org")
    bed.run(POLL)
    assert bed.email("bob") == declared
    assert bed.reconciled == ["bob"]


def test_the_secret_of_a_first_password_goes_when_the_person_has_changed_it(bed):
    bed.user("carol", passwordPolicy="GenerateOnce", passwordSecretRef=reference())
    bed.rest()
    assert bed.exists("Secret", "pw")
    bed.lldap.set_password("carol", "her own password")
    bed.run(POLL)
    assert not bed.exists("Secret", "pw")


def test_an_invitation_is_taken_up(bed):
    bed.directory.make_user("carol", "lldap_strict_readonly")
    bed.user("carol")
    bed.run(100, step=5)
    assert bed.ready("LldapUser", "carol")[0] == "False"
    bed.directory.remove("carol", "lldap_strict_readonly")
    bed.directory.set_owner_attr("carol", "invite default team-a/carol")
    bed.run(POLL)
    assert bed.ready("LldapUser", "carol") == ("True", "Verified")


@pytest.mark.parametrize("change", ["delete_user alice", "delete_group staff", "remove alice wiki"])
def test_what_was_deleted_in_lldap_comes_back(bed, change):
    verb, *names = change.split()
    getattr(bed.directory, verb)(*names)
    bed.run(POLL + 1)
    assert bed.directory.members("staff") == bed.directory.members("wiki") == {"alice"}
    assert "bob" not in bed.reconciled


def test_a_deleted_attribute_comes_back(bed):
    bed.schema("room")
    bed.rest()
    with bed.lldap.database() as store:
        del store.state.users.stored["room"]
    bed.run(POLL)
    assert bed.mutations() == ["addUserAttribute"]


def test_a_change_that_a_reconcile_has_read_first_still_reaches_the_others(bed):
    bed.directory.add("bob", "staff")
    bed.operator.directory.read_user("bob")
    bed.run(POLL)
    assert "bob" in bed.directory.members("wiki")


def test_an_address_is_set_back_although_another_reconcile_has_read_the_account_first(bed):
    declared = bed.email("bob")
    bed.set_email("bob", "other@example.org")
    bed.operator.directory.read_user("bob")
    bed.run(POLL)
    assert bed.email("bob") == declared


def test_a_name_is_set_back_although_another_reconcile_has_read_the_group_first(bed):
    group = bed.operator.directory.mirror.group_by_name("sales")
    bed.operator.directory.client.update_group(group.id, display_name="by hand")
    bed.operator.directory.read_group(group.id)
    bed.run(POLL)
    assert bed.directory.members("sales") == {"bob"}


@pytest.mark.parametrize("annotation", [PAUSED_ANNOTATION, DRY_RUN_ANNOTATION])
def test_a_poll_changes_nothing_for_an_object_that_is_paused_or_in_dry_run(bed, annotation):
    bed.annotate("LldapUser", "bob", annotation)
    bed.rest()
    bed.set_email("bob", "other@example.org")
    bed.run(POLL)
    assert (bed.reconciled, bed.mutations()) == (["bob"], [])


def test_an_account_in_the_recycle_bin_is_locked_out_again():
    bed = PollingBed(recycle_bin_seconds=86_400)
    bed.delete("LldapUser", "bob")
    bed.rest()
    bed.directory.add("bob", "sales")
    bed.run(POLL)
    assert bed.directory.members("sales") == set()


def test_polls_find_nothing_in_the_operators_own_writes(bed):
    bed.secret("pw", b"a good password")
    bed.user("carol", groups=["staff"], passwordPolicy="Manage", passwordSecretRef=reference())
    bed.user("alice", groups=["sales"], displayName="Alice")
    bed.delete("LldapUser", "bob")
    bed.run(POLL - 1)
    bed.reconciled.clear()
    bed.clear_logs()
    bed.calls.clear()
    bed.run(60)
    assert (bed.reconciled, bed.api_writes(), bed.mutations()) == ([], [], [])
    assert len([each for each in bed.calls if each not in CHECK]) >= 4
    assert len(bed.calls) <= 30


@pytest.mark.parametrize("setting", ["poll_seconds", "resync_seconds"])
def test_polling_can_be_switched_off(bed, setting):
    bed.start(**{setting: 0})
    bed.rest()
    bed.set_email("bob", "other@example.org")
    bed.run(500, step=5)
    assert set(bed.calls) == {"user"}
    assert bed.operator.poller.interval == 0


@pytest.mark.parametrize(
    ("read", "shortest", "interval"),
    [(0.01, 15, 15), (0.15, 15, 15), (0.5, 15, 50), (2.5, 15, 300), (3.1, 15, 600), (99, 15, 600),
     (0.001, 2, 2), (0.5, 400, 400), (0.5, 900, 600)],
)  # fmt: skip
def test_polling_takes_at_most_a_hundredth_of_the_time(read, shortest, interval):
    assert poll_interval(read, shortest=shortest, resync_seconds=600) == interval


def test_slow_lists_stretch_the_interval_but_one_slow_list_does_not(bed):
    bed.list_seconds = 2.0
    bed.until(lambda: any(each not in CHECK for each in bed.calls))
    assert bed.operator.poller.interval == POLL
    bed.run(POLL + 5)
    assert bed.operator.poller.interval >= 200
    bed.list_seconds = 0.0
    bed.operator.directory.refresh()
    assert bed.operator.poller.interval == POLL


def test_a_disabled_account_is_checked_every_minute_however_slow_the_lists_are(bed):
    bed.user("bob", disabled=True)
    bed.list_seconds = 2.0
    bed.run(60, step=5)
    bed.list_seconds = 0.0
    assert bed.operator.poller.interval >= 200
    bed.directory.add("bob", "sales")
    bed.run(60)
    assert bed.directory.members("sales") == set()


def test_a_change_that_keeps_coming_back_is_answered_ever_later(bed, caplog):
    declared, answers = bed.email("bob"), 0
    for _ in range(3600 // 5):
        if bed.email("bob") == declared:
            answers += 1
            bed.set_email("bob", "other@example.org")
        bed.run(5, step=5)
    assert FREE_REPEATS < answers <= FREE_REPEATS + 6 + 3600 // 600
    assert len([each for each in caplog.messages if "waits longer before" in each]) == 1


def test_changes_that_the_operator_leaves_alone_slow_nothing_down(bed):
    bed.directory.make_attribute("last-login")
    for number in range(3 * FREE_REPEATS):
        bed.directory.set_attribute("bob", "last-login", str(number))
        bed.run(POLL, step=5)
    bed.set_email("bob", "other@example.org")
    bed.run(POLL, step=5)
    assert bed.email("bob") != "other@example.org"


def test_two_clusters_that_share_an_lldap_come_to_rest():
    first = PollingBed(allow_unmanaged_references=True)
    other = Bed(seed=2)
    other.clock.advance(first.clock.monotonic() - other.clock.monotonic())
    other.api.clock = first.clock
    second = beds.SecondOperatorBed(
        first, "second", api=other, cluster="cluster-2", allow_unmanaged_references=True
    )
    first.directory.make_user("carol")
    first.directory.make_group("common")
    for each in (first, second):
        each.membership("carol", "common")
    second.user("alice")
    second.user("dave", groups=["common"], disabled=True)
    beds.run(120, first, second)
    assert first.directory.members("common") == {"carol"}
    first.clear_logs()
    second.clear_logs()
    first.reconciled.clear()
    beds.run(300, first, second)
    assert first.reconciled == []
    assert first.mutations() + second.mutations() + first.api_writes() + second.api_writes() == []


def test_an_outage_is_logged_once(bed, caplog):
    bed.lldap.hooks.append(refuse)
    with caplog.at_level(logging.INFO):
        bed.run(300, step=5)
    assert not bed.operator.gate.is_open
    assert [each[0] for each in bed.events.seen if each[1] == "Warning"] == [
        "LldapGroup default--lldap-admin"
    ]
    assert 2 <= len(caplog.messages) <= 3, caplog.messages  # That event is logged too.
