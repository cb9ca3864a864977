"""Tests passwordPolicy Manage, which keeps the password in lldap equal to the Secret's value."""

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

# --- Setting the password --------------------------------------------------------------------


def test_manage_sets_password_of_new_account_and_records_secret_version_in_status(bed):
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


# --- Avoiding unnecessary requests -----------------------------------------------------------


def test_resyncs_and_restarts_do_not_register_the_password_again(bed):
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


def test_changing_already_managed_field_writes_status_once(bed):
    settled_user(bed, displayName="Al")
    with_password(bed, displayName="Bert")
    bed.settle()
    assert touching(bed) == [("PATCH", "/status")]


def test_changing_key_in_password_secret_ref_sets_password_from_new_key(bed):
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


def test_editing_shared_secret_sets_password_only_for_user_whose_key_changed(bed):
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


def test_new_secret_value_is_not_registered_if_lldap_already_has_that_password(bed):
    """A person changes the password in lldap, and then writes the same value to the Secret."""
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


# --- A reinstalled lldap ---------------------------------------------------------------------


def test_account_is_recreated_with_its_password_after_lldap_is_reinstalled(bed):
    settled_user(bed)
    bed.lldap.reinstall()
    resync(bed)
    bed.run(10)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert can_log_in(bed)
    assert calls_of(bed, "createUser")


# --- A lost or forged status -----------------------------------------------------------------


@pytest.mark.parametrize("whole_seconds", [False, True])
def test_lost_status_is_rebuilt_without_registering_the_password_again(whole_seconds):
    bed = Bed(whole_seconds=whole_seconds, is_before_0_6_4=whole_seconds)
    settled_user(bed)
    before = status(bed)
    restart_without_status(bed)
    assert registrations(bed) == 0
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    kept = ("passwordHash", "passwordSecret", "passwordModifiedDate", "uuid", "origin", "managed")
    assert {k: status(bed)[k] for k in kept} == {k: before[k] for k in kept}


def test_forged_password_status_causes_one_verification_and_no_registration(bed):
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


def test_password_changed_in_lldap_is_set_back_to_the_secret_value(bed):
    settled_user(bed)
    bed.lldap.set_password("alice", "something else")
    resync(bed)
    assert can_log_in(bed, FIRST)
    # The first verification finds the wrong password, and the second confirms the repair.
    assert (proofs(bed), registrations(bed)) == (2, 1)
    assert status(bed)["passwordModifiedDate"] == password_date(bed)
    assert bed.events.reasons() == ["PasswordSet"]


def test_each_new_reconcile_at_value_verifies_the_password_once(bed):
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


# --- With dates in whole seconds, two password changes can have the same date ----------------


def test_password_date_in_whole_seconds_is_recorded_only_after_second_verification():
    bed = Bed(whole_seconds=True, is_before_0_6_4=True)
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
def test_password_changed_in_same_second_as_registration_is_set_back(meanwhile):
    bed = Bed(whole_seconds=True, is_before_0_6_4=True)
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


def test_password_is_set_again_if_older_database_is_restored_right_after_rotation():
    bed = Bed(whole_seconds=True, is_before_0_6_4=True)
    settled_user(bed)
    backup = bed.lldap.snapshot()
    bed.secret("pw", SECOND)
    bed.settle()
    assert can_log_in(bed, SECOND)
    # The database is restored less than a second after the new password was registered.
    bed.lldap.restore(backup)
    bed.run(5)
    assert can_log_in(bed, SECOND)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
