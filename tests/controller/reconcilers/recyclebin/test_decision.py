"""Tests the decision functions of the recycle bin and of the hold."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from controller.access.lockout import count_pending_lock_outs
from controller.api.names import OWNER_ATTRIBUTE, RECYCLE_BIN_ATTRIBUTE
from controller.configuration.settings import Settings
from controller.ownership.ownerattribute import OwnerAttribute, OwnerOrigin
from controller.ownership.recyclestate import Held, RecycleState, Remembered, recycle_state
from controller.reconcilers.recyclebin.decision import BinAction, BinFacts, decide_bin
from controller.reconcilers.recyclebin.holdthreshold import (
    deleted_near,
    is_kept_by_hold,
    reaches_threshold,
)
from controller.reconcilers.recyclebin.memberships import plan_return
from lldap import Group
from tests.controller.reconcilers.recyclebin.helpers import DELAY, bed_with_bin

NOW = datetime(2030, 1, 1, tzinfo=UTC)
LOCKED = {"is_past_delay": True, "gives_access": False}
RULES = Settings(
    instance="default",
    cluster="here",
    own_user="operator",
    virtual_group_namespace="system",
    deletion_delay_seconds=120,
    mass_deletion_threshold=3,
)

# fmt: off
STEPS = {
    "nothing happens before lldap has the state":
        (BinFacts(is_recorded=False, **LOCKED), BinAction.RECORD),
    "the delay lasts to its end, and keeps the Secret":
        (BinFacts(seconds_left=0.5, has_leftovers=True), BinAction.WAIT),
    "then an account is locked out":
        (BinFacts(), BinAction.LOCK_OUT),
    "and a group is emptied":
        (BinFacts(is_group=True), BinAction.EMPTY),
    "unless an object is about to restore it":
        (BinFacts(has_candidate=True), BinAction.WAIT_FOR_CANDIDATE),
    "a lock-out that has begun waits for no object":
        (BinFacts(is_past_delay=True, has_candidate=True, seconds_left=9), BinAction.LOCK_OUT),
    "a deletion at the threshold is held, even when it is due":
        (BinFacts(needs_confirmation=True), BinAction.HOLD),
    "a held deletion waits":
        (BinFacts(needs_confirmation=True, is_held=True, seconds_left=0.5), BinAction.WAIT),
    "but not beyond the account's expiry":
        (BinFacts(is_held=True), BinAction.CONFIRM),
    "nor once the account is locked out":
        (BinFacts(is_held=True, seconds_left=9, **LOCKED), BinAction.CONFIRM),
    "the Secret goes after the lock-out":
        (BinFacts(has_leftovers=True, seconds_left=9, **LOCKED), BinAction.CLEAN_UP),
    "the entry stays for its period":
        (BinFacts(seconds_left=9, **LOCKED), BinAction.WAIT),
    "and is deleted after it":
        (BinFacts(**LOCKED), BinAction.DELETE),
    "unless something postpones that":
        (BinFacts(why_postponed="a hold", **LOCKED), BinAction.POSTPONE),
    "which does not postpone the lock-out":
        (BinFacts(why_postponed="a hold"), BinAction.LOCK_OUT),
}
# fmt: on


@pytest.mark.parametrize(("facts", "action"), STEPS.values(), ids=list(STEPS))
def test_decide_bin_chooses_next_action_for_each_state_of_deleted_entry(facts, action):
    assert decide_bin(facts) is action


def deleted(seconds, cluster="here", **more):
    owner_attr = OwnerAttribute(OwnerOrigin.CREATED, cluster, "default", "people", "staff", "uid")
    at = NOW + timedelta(seconds=seconds)
    state = RecycleState(
        owner_attr=owner_attr, name="staff", deleted_at=at, lock_out_at=at, delete_at=at, **more
    )
    attributes = {OWNER_ATTRIBUTE: (str(owner_attr),), RECYCLE_BIN_ATTRIBUTE: state.values()}
    return Group(7, "staff", "uuid", "", attributes)


@pytest.mark.parametrize(
    ("seconds", "is_many"),
    [
        ([0, 0], False),
        ([0, 0, 0], True),
        ([-60, 0, 59], True),
        ([-60, 0, 60], False),
        ([-100, 100, -100, 100, 0], True),
    ],
)
def test_mass_deletion_is_detected_when_threshold_is_reached_within_deletion_delay(
    seconds, is_many
):
    assert reaches_threshold(RULES, map(deleted, seconds), recycle_state(deleted(0))) is is_many


def test_deleted_near_excludes_old_confirmed_and_other_cluster_deletions():
    entries = [deleted(-119), deleted(-120), deleted(0, is_confirmed=True), deleted(0, "there")]
    assert [each for _, each in deleted_near(RULES, entries, NOW, "people")] == entries[:1]


@pytest.mark.parametrize(("seconds", "is_kept"), [(119, True), (120, False)])
def test_held_deletion_protects_entries_deleted_within_one_deletion_delay(seconds, is_kept):
    held = recycle_state(deleted(0, held=Held(NOW, NOW)))
    assert is_kept_by_hold(RULES, recycle_state(deleted(seconds)), [held]) is is_kept


@pytest.mark.parametrize(("seconds", "pending"), [(0, 0), (DELAY + 1, 1)])
def test_lock_out_counts_as_pending_only_after_deletion_delay(seconds, pending):
    bed = bed_with_bin()
    bed.user("alice")
    bed.settle()
    bed.delete("LldapUser", "alice")
    bed.settle()
    declared = bed.operator.reconcilers.cache_view()
    later = replace(declared, now=declared.now + timedelta(seconds=seconds))
    assert count_pending_lock_outs(later) == pending


@pytest.mark.parametrize("is_paused", [False, True])
def test_restored_group_gets_retained_member_back_unless_user_is_paused(bed, is_paused):
    bed.group("staff")
    bed.user("alice", groups=["staff"])
    bed.settle()
    if is_paused:
        bed.annotate("LldapUser", "alice", "paused")
        bed.settle()
    declared = bed.operator.reconcilers.cache_view()
    alice, staff = declared.mirror.user("alice"), declared.mirror.group_by_name("staff")
    state = replace(
        recycle_state(deleted(0)), memberships={Remembered(alice.uuid, is_retained=True)}
    )
    assert plan_return(declared, staff, state) == ([] if is_paused else [(alice, staff)], [])
