"""Tests that changes made to an account directly in lldap are repaired and counted as drift."""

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
    """Return the metrics for drift found and drift repaired in LldapUsers."""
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


def test_fields_changed_in_lldap_are_repaired_and_counted_as_one_drift(bed):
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


def test_deleted_account_and_changed_password_count_as_drift(bed):
    settled_user(bed, displayName="Al")
    Directory(bed).delete_user("alice")
    resync(bed)
    assert drift(bed) == (1, 1)
    bed.lldap.set_password("alice", "something else")
    resync(bed)
    assert drift(bed) == (2, 2)
    assert can_log_in(bed)


def test_drift_is_not_detected_when_resync_is_disabled(bed):
    bed.start(resync_seconds=0.0)
    settled_user(bed, displayName="Al")
    change(bed, display_name="Bert")
    resync(bed, 3)
    assert drift(bed) == (0, 0)


def test_drift_is_repaired_soon_after_resync_fails_to_read_lldap(bed):
    settled_user(bed, displayName="Al")
    bed.run(590, step=59)
    change(bed, display_name="Bert")
    bed.lldap.hooks.append(on("users", refuse, times=3))
    bed.run(30)
    assert account(bed)["display_name"] == "Al"


def test_spec_and_secret_edits_do_not_count_as_drift(bed):
    settled_user(bed, displayName="Al")
    with_password(bed, displayName="Ann", attributes=attributes(text=["a"]))
    bed.settle()
    bed.secret("pw", SECOND)
    bed.settle()
    with_password(bed, policy="Ignore")
    bed.settle()
    assert drift(bed) == (0, 0)


# --- Password metrics ------------------------------------------------------------------------


def test_metrics_count_password_registrations_and_verifications_by_outcome(bed):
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
def test_lldap_change_counts_as_drift_after_pause_but_not_after_dry_run(bed, annotations, counts):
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


def test_account_deleted_in_lldap_is_recreated_with_a_warning():
    bed = Bed(recreate_deleted_accounts=True)
    bed.user("alice")
    bed.run(5)
    assert "CreatedAgain" not in bed.events.reasons()
    Directory(bed).delete_user("alice")
    bed.run(20)
    assert ("LldapUser alice", "Warning", "CreatedAgain") in {seen[:3] for seen in bed.events.seen}
