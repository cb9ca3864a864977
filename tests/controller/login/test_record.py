"""Tests parsing of the password record, also if release 0.3.0 wrote it."""

import importlib

import pytest

from controller.api.names import RESET_PASSWORD_ANNOTATION
from controller.login.record import PasswordRecord, ResetResult, Stage, is_same_date
from tests.compat.upgrade.releases import upgrade, work
from tests.controller.login.facts import SET, facts
from tests.support.accounts import can_log_in, registrations, status, with_password
from tests.support.bed import Bed
from tests.support.directory import Directory

HERS = "a password of her own"


def read(text):
    return facts("Ignore", text, SET).record


def annotate(bed, value):
    bed.annotate("LldapUser", "alice", RESET_PASSWORD_ANNOTATION, value)


def test_password_record_parser_skips_unknown_keys_and_invalid_values():
    assert read("due since=soon result=later colour=blue") == PasswordRecord(Stage.DUE)


@pytest.mark.slow
def test_password_records_of_0_3_0_and_of_the_current_release_are_read(running):
    older = {"by": "me", "date": SET, "was": "due", "resets": ("a", "b")}
    newer = {"result": ResetResult.DONE, "key": "A", "invalid": SET, "since": 7, "is_undated": True}
    with running("0.3.0", Bed()):
        module = importlib.import_module("controller.ownership.passwordrecord")
    for stage in Stage:
        grown = PasswordRecord(stage, **older, **newer)
        written = module.PasswordRecord(module.Stage(stage), **older)
        assert (read(str(written)), read(str(grown))) == (PasswordRecord(stage, **older), grown)


def reset_under_0_3_0(running):
    """Return a test bed in which 0.3.0 has reset alice's password, and she has chosen her own."""
    bed = Bed()
    with running("0.3.0", bed) as old:
        with_password(bed, policy="GenerateOnce", annotations={RESET_PASSWORD_ANNOTATION: "0"})
        old.run(2)
        annotate(bed, "1")
        old.run(2)
    bed.lldap.set_password("alice", HERS)
    bed.clear_logs()
    return bed


@pytest.mark.slow
def test_reset_annotation_does_not_reset_password_again_after_upgrade(running):
    bed = reset_under_0_3_0(running)
    upgrade(bed)
    assert (status(bed)["passwordResetAt"], bed.events.reasons()) == ("1", ["SecretDeleted"])
    (record,) = Directory(bed).user("alice").attributes["kubernetes-password-state"]
    assert read(record).key == status(bed)["passwordServerKey"]
    assert (can_log_in(bed, HERS.encode()), registrations(bed)) == (True, 0)


@pytest.mark.slow
def test_reset_annotation_does_not_reset_password_in_record_that_0_3_0_rewrote(running):
    bed = reset_under_0_3_0(running)
    with running("0.12.5", bed) as newer:
        work(newer)
        with_password(bed, policy="Ignore", annotations={RESET_PASSWORD_ANNOTATION: "ignored"})
        newer.run(2)
    with running("0.3.0", bed) as old:
        for value in ("ignored", "0"):
            annotations = {RESET_PASSWORD_ANNOTATION: value}
            with_password(bed, policy="GenerateOnce", annotations=annotations)
            old.run(2)
    upgrade(bed)
    assert (can_log_in(bed, HERS.encode()), registrations(bed)) == (True, 0)


@pytest.mark.parametrize(
    ("noted", "shown", "is_same"),
    [
        ("00.123456400", "00.123456", True),
        ("00.123456600", "00.123457", True),
        ("00.122999600", "00.123", True),
        ("00.123456400", "00.123458", False),
        ("00.123456400", "00.123456401", False),
        ("what a person wrote", "00.123", False),
    ],
)
def test_is_same_date_tolerates_rounding_by_postgresql(noted, shown, is_same):
    assert is_same_date(*(f"2030-01-01T00:00:{each}+00:00" for each in (noted, shown))) == is_same
