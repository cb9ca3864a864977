"""Manage: lldap's password is kept equal to the Secret's."""

import pytest

from controller.api import RECONCILE_AT_ANNOTATION
from tests.support.accounts import (
    FIRST,
    SECOND,
    calls_of,
    can_log_in,
    forget_the_past,
    password_date,
    proofs,
    reference,
    registrations,
    restart_without_status,
    resync,
    secret_reads,
    secret_with,
    settled_user,
    status,
    touching,
    with_password,
    write_status,
)
from tests.support.bed import Bed

# --- setting it ----------------------------------------------------------------------------


def test_a_new_account_gets_its_password_and_the_record_of_it(bed):
    bed.secret("pw", FIRST)
    with_password(bed)
    bed.settle()
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert can_log_in(bed)
    assert bed.events.reasons() == ["Created", "PasswordSet"]
    found = status(bed)
    secret = bed.admin.get("/api/v1/namespaces/team-a/secrets/pw")["metadata"]
    assert found["passwordSecret"] == {
        "uid": secret["uid"],
        "resourceVersion": secret["resourceVersion"],
    }
    assert found["passwordModifiedDate"] == password_date(bed)
    assert found["managed"] == ["email", "passwordSecretRef"]
    assert touching(bed) == [("PATCH", ""), ("PATCH", "/status"), ("PATCH", "/status")]


# --- leaving it alone ----------------------------------------------------------------------


def test_a_password_is_registered_once_whatever_is_restarted(bed):
    settled_user(bed)
    date = password_date(bed)
    resync(bed, 3)
    bed.start()
    resync(bed)
    bed.start()
    resync(bed)
    assert registrations(bed) == proofs(bed) == 0
    assert password_date(bed) == date
    assert secret_reads(bed) == []


def test_a_change_of_what_was_set_before_takes_one_write_of_the_status(bed):
    settled_user(bed, displayName="Al")
    with_password(bed, displayName="Bert")
    bed.settle()
    assert touching(bed) == [("PATCH", "/status")]


def test_another_key_of_the_same_secret_is_another_password(bed):
    secret_with(bed, {"one": FIRST, "two": SECOND})
    for key, password in (("one", FIRST), ("two", SECOND)):
        with_password(bed, passwordSecretRef=reference(key=key))
        bed.run(3)
        assert can_log_in(bed, password)


def test_secrets_are_listed_and_watched_as_metadata_only(bed):
    for number in range(20):
        bed.secret(f"unrelated-{number}", b"x" * 100)
    bed.secret("pw", FIRST)
    bed.start()
    with_password(bed)
    bed.settle()
    assert secret_reads(bed) == ["team-a/secrets/pw"]
    listed = [a.call for a in bed.api_transport.calls if a.call.path.endswith("/secrets")]
    assert listed
    assert all("PartialObjectMetadata" in call.headers["accept"] for call in listed)


# --- rotation ------------------------------------------------------------------------------


def test_only_the_users_whose_value_changed_are_registered(bed):
    values = {"alice": b"value of alice", "bob": b"value of bob", "carol": b"value of carol"}
    secret_with(bed, values)
    for name in values:
        with_password(bed, name, passwordSecretRef=reference(key=name))
    bed.settle()
    forget_the_past(bed)
    secret_with(bed, {**values, "bob": SECOND})
    bed.settle()
    assert [registrations(bed, name) for name in values] == [0, 1, 0]
    assert [proofs(bed, name) for name in ("alice", "carol")] == [0, 0]
    assert can_log_in(bed, SECOND, "bob")
    assert can_log_in(bed, values["alice"], "alice")


def test_a_password_that_lldap_has_already_is_not_registered(bed):
    """A person changed it first and then told the Secret."""
    settled_user(bed)
    bed.lldap.set_password("alice", SECOND.decode())
    bed.secret("pw", SECOND)
    bed.settle()
    assert registrations(bed) == 0
    assert proofs(bed) == 1
    assert status(bed)["passwordModifiedDate"] == password_date(bed)
    forget_the_past(bed)
    resync(bed, 2)
    assert proofs(bed) == 0


# --- adopted accounts ----------------------------------------------------------------------


def test_the_password_of_another_lldap_is_proved_before_it_is_set(bed):
    settled_user(bed)
    bed.lldap.reinstall()
    resync(bed)
    bed.run(10)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert can_log_in(bed)
    assert calls_of(bed, "createUser")


# --- the record: lost, forged, or under another key -----------------------------------------


@pytest.mark.parametrize("whole_seconds", [False, True])
def test_a_lost_status_registers_nothing(whole_seconds):
    bed = Bed(whole_seconds=whole_seconds)
    settled_user(bed)
    before = status(bed)
    restart_without_status(bed)
    assert registrations(bed) == 0
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    kept = ("passwordHash", "passwordSecret", "passwordModifiedDate", "uuid", "origin", "managed")
    assert {k: status(bed)[k] for k in kept} == {k: before[k] for k in kept}


def test_a_forged_record_makes_the_operator_do_less_and_never_more(bed):
    settled_user(bed)
    forged = {
        **status(bed),
        "passwordHash": "0" * 64,
        "passwordModifiedDate": "2000-01-01T00:00:00Z",
    }
    write_status(bed, forged)
    bed.settle()
    assert registrations(bed) == 0
    assert proofs(bed) == 1
    assert status(bed)["passwordModifiedDate"] == password_date(bed)


# --- repair --------------------------------------------------------------------------------


def test_a_password_changed_behind_our_back_is_repaired(bed):
    settled_user(bed)
    bed.lldap.set_password("alice", "something else")
    resync(bed)
    assert can_log_in(bed, FIRST)
    assert (proofs(bed), registrations(bed)) == (2, 1)  # the second proof is the registration's
    assert status(bed)["passwordModifiedDate"] == password_date(bed)
    assert bed.events.reasons() == ["PasswordSet"]


def test_reconcile_at_asks_for_a_proof_once_a_value(bed):
    settled_user(bed)
    annotate(bed, "1")
    bed.settle()
    assert (proofs(bed), registrations(bed)) == (1, 0)
    assert status(bed)["reconcileAt"] == "1"
    resync(bed)
    assert proofs(bed) == 1
    annotate(bed, "2")
    bed.settle()
    assert proofs(bed) == 2
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")


def annotate(bed, value):
    bed.merge("LldapUser", "alice", {"metadata": {"annotations": {RECONCILE_AT_ANNOTATION: value}}})


# --- dates in whole seconds: two changes may have the same one -------------------------------


def test_a_date_in_whole_seconds_counts_after_one_more_proof():
    bed = Bed(whole_seconds=True)
    bed.secret("pw", FIRST)
    with_password(bed)
    bed.settle()
    assert bed.ready("LldapUser", "alice") == ("False", "Progressing")
    assert can_log_in(bed)
    assert "passwordModifiedDate" not in status(bed)
    bed.run(2)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert status(bed)["passwordModifiedDate"] == password_date(bed)
    assert (registrations(bed), proofs(bed)) == (1, 2)


@pytest.mark.parametrize("meanwhile", ["nothing", "an edit", "a restart"])
def test_a_change_within_the_same_second_is_repaired(meanwhile):
    bed = Bed(whole_seconds=True)
    bed.secret("pw", FIRST)
    with_password(bed)
    bed.settle()
    if meanwhile == "an edit":
        with_password(bed, displayName="Alice")
    elif meanwhile == "a restart":
        bed.start()
    bed.settle()
    date = password_date(bed)
    bed.lldap.set_password("alice", "something else")
    assert password_date(bed) == date
    bed.run(5)
    assert can_log_in(bed)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")


def test_a_database_from_before_a_registration_is_not_taken_for_proved():
    bed = Bed(whole_seconds=True)
    settled_user(bed)
    backup = bed.lldap.snapshot()
    bed.secret("pw", SECOND)
    bed.settle()
    assert can_log_in(bed, SECOND)
    bed.lldap.restore(backup)  # within the second after the registration
    bed.run(5)
    assert can_log_in(bed, SECOND)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
