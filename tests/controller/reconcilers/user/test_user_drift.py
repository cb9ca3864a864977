"""What somebody else changes in lldap is found, put right and counted; nothing else is drift."""

import pytest
from prometheus_client import generate_latest

from controller.api import DRY_RUN_ANNOTATION, PAUSED_ANNOTATION
from sandbox.lldap.faults import on, refuse
from tests.support.accounts import (
    FIRST,
    REGISTER_FINISH,
    SECOND,
    account,
    attributes,
    can_log_in,
    only,
    resync,
    settled_user,
    with_password,
)
from tests.support.bed import Bed
from tests.support.directory import Directory


@pytest.fixture
def bed():
    bed = Bed()
    bed.schema("text")
    bed.settle()
    return bed


def drift(bed):
    """Found and repaired."""
    read = bed.metrics.registry.get_sample_value
    names = ("lldap_operator_drift_found_total", "lldap_operator_drift_repaired_total")
    found, repaired = (read(name, {"kind": "LldapUser"}) or 0.0 for name in names)
    return found, repaired


def counted(bed, family):
    text = generate_latest(bed.metrics.registry).decode().splitlines()
    lines = [line.rpartition(" ") for line in text if line.startswith(family + "{")]
    return {head.partition('"')[2].rstrip('"}'): float(value) for head, _, value in lines}


def change(bed, **columns):
    with bed.lldap.database() as store:
        store.update(store.state.users, "alice", columns=dict(columns), remove=[], insert={})


def test_a_changed_field_is_put_right_and_counted_once(bed):
    settled_user(bed, displayName="Al", attributes=attributes(text=["a"]))
    change(bed, display_name="Bert", mail="bert@example.org")
    Directory(bed).set_attribute("alice", "text", "b")
    resync(bed, 3)
    found = account(bed)
    assert (found["display_name"], found["mail"], found["text"]) == (
        "Al",
        "alice@example.org",
        ["a"],
    )
    assert drift(bed) == (1, 1)
    assert bed.mutations() == ["updateUser"]
    note = "user alice: set email, displayName; set attributes text"
    assert bed.events.reasons() == ["ChangeUndone", "DriftRepaired"]
    assert bed.events.seen[1] == ("LldapUser alice", "Normal", "DriftRepaired", note)


def test_a_deleted_account_and_a_changed_password_are_drift_too(bed):
    settled_user(bed, displayName="Al")
    Directory(bed).delete_user("alice")
    resync(bed)
    assert drift(bed) == (1, 1)
    bed.lldap.set_password("alice", "something else")
    resync(bed)
    assert drift(bed) == (2, 2)
    assert can_log_in(bed)


def test_without_a_resync_nobody_looks_for_drift(bed):
    bed.start(resync_seconds=0.0)
    settled_user(bed, displayName="Al")
    change(bed, display_name="Bert")
    resync(bed, 3)
    assert drift(bed) == (0, 0)


def test_drift_is_put_right_after_a_resync_that_could_not_read(bed):
    settled_user(bed, displayName="Al")
    bed.run(590, step=59)
    change(bed, display_name="Bert")
    bed.lldap.hooks.append(on("users", refuse, times=3))
    bed.run(30)
    assert account(bed)["display_name"] == "Al"


def test_what_a_person_asks_for_is_no_drift(bed):
    settled_user(bed, displayName="Al")
    with_password(bed, displayName="Ann", attributes=attributes(text=["a"]))
    bed.settle()
    bed.secret("pw", SECOND)
    bed.settle()
    with_password(bed, policy="Ignore")
    bed.settle()
    assert drift(bed) == (0, 0)


# --- passwords are counted -----------------------------------------------------------------


def test_registrations_and_proofs_are_counted_by_outcome(bed):
    settled_user(bed)
    registrations = "lldap_operator_password_registrations_total"
    proofs = "lldap_operator_password_proofs_total"
    assert counted(bed, registrations)["ok"] == 1
    assert counted(bed, proofs) == {"holds": 0, "fails": 0, "error": 0}
    bed.secret("pw", SECOND)
    bed.settle()
    assert counted(bed, registrations)["ok"] == 2
    assert counted(bed, proofs)["fails"] == 1
    bed.lldap.set_password("alice", SECOND.decode())
    resync(bed)
    assert counted(bed, proofs)["holds"] == 1
    bed.lldap.hooks.append(only(REGISTER_FINISH, refuse))
    bed.secret("pw", FIRST)
    bed.settle()
    assert counted(bed, registrations)["ConnectionFailed"] >= 1


# --- pause and dry run ---------------------------------------------------------------------------

PAUSED = PAUSED_ANNOTATION
DRY_RUN = DRY_RUN_ANNOTATION


@pytest.mark.parametrize(
    ("annotations", "counts"),
    [((PAUSED,), 1), ((DRY_RUN,), 0), ((DRY_RUN, PAUSED), 0)],
    ids=["pause", "dry run", "pause after a dry run"],
)
def test_what_changes_during_a_pause_is_drift_and_what_a_dry_run_announced_is_none(
    bed, annotations, counts
):
    settled_user(bed, displayName="Al")
    for annotation in annotations:
        bed.annotate("LldapUser", "alice", annotation)
        bed.settle()
    change(bed, display_name="Bert")
    bed.run(700, step=20)
    assert drift(bed) == (0, 0)
    gone = dict.fromkeys(annotations)
    bed.merge("LldapUser", "alice", {"metadata": {"annotations": gone}})
    bed.settle()
    resync(bed)
    assert account(bed)["display_name"] == "Al"
    assert drift(bed) == (counts, counts)


def test_an_account_that_was_deleted_in_lldap_comes_back_with_a_warning():
    bed = Bed()
    bed.user("alice")
    bed.run(5)
    assert "CreatedAgain" not in bed.events.reasons()
    Directory(bed).delete_user("alice")
    bed.run(20)
    assert ("LldapUser alice", "Warning", "CreatedAgain") in {seen[:3] for seen in bed.events.seen}
