"""A person's password is never replaced unasked, and what cannot be done is said."""

import base64

import pytest

from controller.api.names import DRY_RUN_ANNOTATION, RESET_PASSWORD_ANNOTATION
from tests.support import accounts, backups
from tests.support.accounts import FIRST, can_log_in, resync, settled_user, status, with_password
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.kubebed import status_answer

HERS = b"a password of her own"
VERIFIED = ("True", "Verified")


def once(bed, **spec):
    with_password(bed, policy="GenerateOnce", **spec)
    bed.run(2)
    return bed


def generated(bed, name="pw"):
    return base64.b64decode(bed.get("Secret", name)["data"]["password"])


def she_changes_it(bed):
    bed.lldap.set_password("alice", HERS.decode())


def annotate(bed, value, name=RESET_PASSWORD_ANNOTATION):
    bed.annotate("LldapUser", "alice", name, value)
    bed.run(2)


def message(bed):
    return bed.message("LldapUser", "alice")


def warnings(bed):
    return [reason for _, kind, reason, _ in bed.events.seen if kind == "Warning"]


def without_dates():
    bed = Bed()
    bed.lldap.hooks.append(accounts.without_dates)
    return bed


def upgrade_lldap(bed):
    """lldap's migration gives every password the date of the upgrade."""
    bed.clock.advance(10)
    with bed.lldap.database() as store:
        for row in store.state.users.rows.values():
            row.columns["password_modified_date"] = row.columns["modified_date"] = store.now()
    bed.lldap.hooks.remove(accounts.without_dates)
    resync(bed)


def forbid_secrets(bed):
    denied = status_answer(403, "Forbidden")
    bed.api_transport.before = lambda call: (
        denied if call.method == "POST" and call.path.endswith("/secrets") else None
    )


def allow_secrets(bed):
    bed.api_transport.before = lambda _call: None
    resync(bed)


# --- lldap without dates, and its upgrade ----------------------------------------------------


def test_without_dates_a_late_first_password_leaves_the_persons_own():
    bed = without_dates()
    forbid_secrets(bed)
    once(bed)
    she_changes_it(bed)
    bed.run(130, step=65)
    allow_secrets(bed)
    assert (can_log_in(bed, HERS), "PasswordNotSet" in warnings(bed)) == (True, True)
    assert "If it needs one, run `kubectl lldap reset-password" in message(bed)
    annotate(bed, "1")
    assert can_log_in(bed, generated(bed))


@pytest.mark.parametrize(
    ("policy", "state"),
    [("InitialOnly", "Unknown"), ("Ignore", "Unknown"), ("GenerateOnce", "Initial")],
)
def test_an_upgrade_of_lldap_changes_no_password(policy, state):
    bed = without_dates()
    if policy == "InitialOnly":
        bed.secret("pw", FIRST)
    with_password(bed, policy=policy)
    bed.run(2)
    accounts.forget_the_past(bed)
    upgrade_lldap(bed)
    assert (status(bed)["passwordState"], accounts.registrations(bed)) == (state, 0)
    assert "may have a password" not in message(bed)
    assert warnings(bed) == []


def test_a_user_that_waits_for_its_secret_during_the_upgrade_is_told():
    bed = without_dates()
    with_password(bed, policy="InitialOnly")
    bed.run(2)
    upgrade_lldap(bed)
    assert (status(bed)["passwordState"], "PasswordNotSet" in warnings(bed)) == ("Unknown", True)


# --- lldap's key -----------------------------------------------------------------------------


@pytest.mark.parametrize("is_adopted", [False, True])
def test_a_restore_of_the_objects_does_not_forget_a_changed_key(is_adopted):
    bed = Bed()
    if is_adopted:
        Directory(bed).make_user("alice")
    settled_user(bed, policy="InitialOnly")
    bed.lldap.change_key()
    resync(bed)
    backups.restore(bed)
    bed.start()
    bed.run(2)
    assert "key of lldap has changed" in message(bed)
    assert status(bed)["passwordState"] == "Unknown"


def test_a_restore_with_the_wrong_key_keeps_the_first_password():
    bed = once(Bed())
    first = generated(bed)
    backups.restore(bed)
    right_key = bed.lldap.change_key()
    bed.start()
    bed.run(2)
    assert warnings(bed) == ["KeyChanged"]
    bed.lldap.change_key(right_key)
    resync(bed)
    assert (generated(bed), can_log_in(bed, first)) == (first, True)
    assert status(bed)["passwordState"] == "Initial"


def test_a_proof_under_a_key_that_no_resync_has_seen_deletes_no_secret():
    bed = once(Bed())
    first = generated(bed)
    bed.lldap.change_key()
    annotate(bed, "now", "reconcile-at")
    assert (generated(bed), warnings(bed)) == (first, ["KeyChanged"])


# --- resets ----------------------------------------------------------------------------------


@pytest.mark.parametrize("obstacle", ["a foreign Secret", "no permission"])
def test_a_reset_that_cannot_work_is_reported_early_and_can_be_withdrawn(obstacle):
    bed, reason = Bed(), "SecretNotOwned" if obstacle == "a foreign Secret" else "Forbidden"
    settled_user(bed, policy="InitialOnly")
    she_changes_it(bed)
    if obstacle == "no permission":
        accounts.delete_secret(bed)
        forbid_secrets(bed)
    once(bed)
    assert (bed.ready("LldapUser", "alice"), warnings(bed)) == (VERIFIED, [reason])
    assert ("A reset would fail" in message(bed)) == (obstacle == "a foreign Secret")
    annotate(bed, "1")
    assert bed.ready("LldapUser", "alice") == ("False", reason)
    annotate(bed, None)
    assert (bed.ready("LldapUser", "alice"), status(bed)["passwordState"]) == (VERIFIED, "Changed")
    if obstacle == "a foreign Secret":
        accounts.delete_secret(bed)
    allow_secrets(bed)
    assert (can_log_in(bed, HERS), bed.exists("Secret", "pw")) == (True, False)


def test_going_back_to_a_value_that_was_ignored_resets_nothing():
    bed = Bed()
    bed.user("alice", annotations={RESET_PASSWORD_ANNOTATION: "1"})
    bed.run(2)
    she_changes_it(bed)
    annotate(bed, "2")
    once(bed, annotations={RESET_PASSWORD_ANNOTATION: "2"})
    annotate(bed, "1")
    assert can_log_in(bed, HERS)


def test_a_value_that_git_keeps_putting_back_never_counts_as_new():
    bed = once(Bed(), annotations={RESET_PASSWORD_ANNOTATION: "in Git"})
    assert (status(bed)["passwordResetAt"], warnings(bed)) == ("in Git", [])
    for number in range(10):
        annotate(bed, str(number))
        assert can_log_in(bed, generated(bed))
        she_changes_it(bed)
        annotate(bed, "in Git")
        assert can_log_in(bed, HERS), number


def test_a_value_that_is_used_again_is_not_shown_as_done():
    bed = once(Bed())
    annotate(bed, "true")
    assert status(bed)["passwordResetAt"] == "true"
    (note,) = [note for _, _, reason, note in bed.events.seen if reason == "PasswordReset"]
    assert "stays logged in" in note
    annotate(bed, None)
    she_changes_it(bed)
    annotate(bed, "true")
    assert (can_log_in(bed, HERS), warnings(bed)) == (True, ["ResetIgnored"])
    assert "passwordResetAt" not in status(bed)
    assert "its value was used before" in message(bed)


def test_a_restored_object_shows_its_reset_as_done():
    bed = once(Bed())
    annotate(bed, "1")
    backups.restore(bed)
    bed.start()
    bed.run(2)
    assert (status(bed)["passwordResetAt"], warnings(bed)) == ("1", [])


def test_a_value_that_comes_with_a_restore_from_the_bin_is_not_shown_as_done():
    bed = Bed(deletion_delay_seconds=10, recycle_bin_seconds=86_400)
    settled_user(bed, policy="InitialOnly")
    bed.delete("LldapUser", "alice")
    bed.run(20, step=5)
    with_password(bed, policy="InitialOnly", annotations={RESET_PASSWORD_ANNOTATION: "back"})
    bed.run(2)
    assert ("passwordResetAt" in status(bed), "ResetIgnored" in warnings(bed)) == (False, True)


@pytest.mark.parametrize("later_value", ["leak", None])
def test_an_older_database_that_undoes_a_reset_brings_a_warning(later_value):
    bed = once(Bed())
    she_changes_it(bed)
    backup = bed.lldap.snapshot()
    annotate(bed, "leak")
    annotate(bed, later_value)
    bed.lldap.restore(backup)
    resync(bed)
    assert (warnings(bed).count("ResetUndone"), can_log_in(bed, HERS)) == (1, True)
    assert "passwordResetAt" not in status(bed)
    assert ("older database" in message(bed)) == bool(later_value)


@pytest.mark.parametrize("policy", ["Manage", "InitialOnly"])
def test_an_account_that_is_enabled_and_retained_in_one_step_is_enabled(policy):
    bed = Bed()
    settled_user(bed, policy=policy, deletionPolicy="Retain")
    address = Directory(bed).user("alice").columns["mail"]
    for disabled in (True, None):
        bed.run(2)
        bed.merge("LldapUser", "alice", {"spec": {"disabled": disabled}})
    bed.delete("LldapUser", "alice")
    bed.start()  # The new process has not seen the edit alone.
    bed.run(2)
    assert not bed.exists("LldapUser", "alice")
    assert Directory(bed).user("alice").columns["mail"] == address
    expected = (True, ["Enabled"]) if policy == "Manage" else (False, ["Enabled", "Retained"])
    assert (can_log_in(bed, FIRST), warnings(bed)) == expected


# --- the generated Secret --------------------------------------------------------------------


@pytest.mark.parametrize("value", [b"an edit", b""])
def test_an_edited_secret_is_not_deleted_without_a_warning(value):
    bed = once(Bed())
    first = generated(bed)
    bed.merge("Secret", "pw", {"data": {"password": base64.b64encode(value).decode()}})
    bed.run(2)
    assert (bed.exists("Secret", "pw"), warnings(bed)) == (False, ["SecretEdited"])
    assert can_log_in(bed, first)


@pytest.mark.parametrize("is_edited", [True, False])
def test_without_dates_a_failed_test_after_a_restore_shows_no_change(is_edited):
    bed = once(without_dates())
    if is_edited:
        bed.merge("Secret", "pw", {"data": {"password": base64.b64encode(b"an edit").decode()}})
    else:
        she_changes_it(bed)
    backups.restore(bed, ["team-a"])
    bed.start()
    bed.run(2)
    assert (bed.exists("Secret", "pw"), warnings(bed)) == (False, ["SecretEdited"])
    assert status(bed)["passwordState"] == "Unknown"


def test_a_missing_secret_mentions_generate_once():
    bed = Bed()
    with_password(bed)
    bed.settle()
    assert "or set passwordPolicy to GenerateOnce" in message(bed)


@pytest.mark.parametrize("has_dates", [True, False])
def test_a_dry_run_names_what_becomes_of_the_secret(has_dates):
    bed = once(Bed() if has_dates else without_dates())
    first = generated(bed)

    def preview(**spec):
        annotate(bed, "true", DRY_RUN_ANNOTATION)
        bed.merge("LldapUser", "alice", {"spec": spec})
        resync(bed, not spec)
        bed.run(2)
        said = message(bed).removeprefix("dry-run: would do: ").partition(". Remove")[0]
        annotate(bed, None, DRY_RUN_ANNOTATION)
        return said

    assert preview(secretTemplate={"labels": {"a": "b"}}) == "update Secret pw"
    assert bed.get("Secret", "pw")["metadata"]["labels"]["a"] == "b"
    moved = preview(passwordSecretRef={"name": "new"})
    assert moved == "move the password from Secret pw to Secret new"
    assert (generated(bed, "new"), bed.exists("Secret", "pw")) == (first, False)
    she_changes_it(bed)
    assert preview() == "delete Secret new, whose password no longer works"
    assert not bed.exists("Secret", "new")


@pytest.mark.parametrize(
    ("policy", "advice"),
    [
        ("Generate", "delete the Secret instead"),
        ("Ignore", "it needs passwordPolicy GenerateOnce or InitialOnly"),
        ("GenerateOnce", "the account was disabled. If a reset is still needed"),
    ],
)
def test_the_advice_on_an_ignored_reset_fits_the_account_as_it_is_now(policy, advice):
    bed = Bed()
    bed.user("alice", passwordPolicy=policy, disabled=True)
    bed.run(2)
    annotate(bed, "1")
    assert message(bed).endswith("the account is disabled. Enable the account first")
    bed.merge("LldapUser", "alice", {"spec": {"disabled": False}})
    bed.run(2)
    assert advice in message(bed)


def test_a_dry_run_says_after_its_changes_why_a_reset_would_be_ignored():
    bed = Bed()
    bed.group("family")
    with_password(bed, policy="Generate")
    annotate(bed, "true", DRY_RUN_ANNOTATION)
    bed.merge("LldapUser", "alice", {"spec": {"groups": ["family"]}})
    annotate(bed, "1")
    changes, why = message(bed).split("warn ResetIgnored: ")
    assert "add alice to family" in changes
    assert "with passwordPolicy Generate, delete the Secret instead" in why
    assert warnings(bed) == []
    annotate(bed, None, DRY_RUN_ANNOTATION)
    assert warnings(bed) == ["ResetIgnored"]


def test_the_text_of_a_warning_crowds_no_change_out_of_a_dry_run():
    bed, names = Bed(), [letter * 63 for letter in "ab"]
    for name in names:
        bed.group(name)
    with_password(bed, policy="Generate")
    bed.run(2)
    annotate(bed, "true", DRY_RUN_ANNOTATION)
    bed.merge("LldapUser", "alice", {"spec": {"groups": names}})
    annotate(bed, "1")
    assert "warn ResetIgnored;" in message(bed)
    assert all(f"add alice to {name}" in message(bed) for name in names)


def test_the_dry_run_of_an_edited_secret_does_not_call_the_first_password_dead():
    bed = once(Bed())
    first = generated(bed)
    annotate(bed, "true", DRY_RUN_ANNOTATION)
    bed.merge("Secret", "pw", {"data": {"password": base64.b64encode(HERS).decode()}})
    bed.run(2)
    assert "delete Secret pw, and warn SecretEdited" in message(bed)
    annotate(bed, None, DRY_RUN_ANNOTATION)
    assert (warnings(bed), bed.exists("Secret", "pw")) == (["SecretEdited"], False)
    assert bed.login("alice", first.decode()) == 200


@pytest.mark.parametrize("cause", ["enabled", "Secret deleted", "changed in lldap"])
def test_a_dry_run_says_whether_generate_makes_a_new_password(cause):
    bed = Bed()
    with_password(bed, policy="Generate")
    bed.run(2)
    first = generated(bed)
    bed.merge("LldapUser", "alice", {"spec": {"disabled": cause == "enabled"}})
    bed.run(2)
    annotate(bed, "true", DRY_RUN_ANNOTATION)
    bed.merge("LldapUser", "alice", {"spec": {"disabled": False}})
    if cause == "Secret deleted":
        bed.delete("Secret", "pw")
    elif cause == "changed in lldap":
        she_changes_it(bed)
    resync(bed)
    is_announced = "make a new password and its Secret" in message(bed)
    annotate(bed, None, DRY_RUN_ANNOTATION)
    assert is_announced == (generated(bed) != first) == (cause != "changed in lldap")


def test_the_advice_for_an_ignored_reset_fits_the_present_policy():
    bed = Bed()
    bed.user("alice", passwordPolicy="Ignore")
    bed.run(2)
    she_changes_it(bed)
    annotate(bed, "1")
    assert "it needs passwordPolicy GenerateOnce" in message(bed)
    bed.merge("LldapUser", "alice", {"spec": {"passwordPolicy": "GenerateOnce"}})
    bed.run(2)
    assert "came under another passwordPolicy. If a reset is still needed" in message(bed)
    annotate(bed, "2")
    assert bed.login("alice", generated(bed, "alice-password").decode()) == 200


@pytest.mark.parametrize("policy", ["Manage", "Generate"])
def test_the_advice_to_use_the_secret_says_how_the_advice_ends(policy):
    bed = Bed()
    if policy == "Manage":
        bed.secret("pw", HERS)
    with_password(bed, policy=policy)
    annotate(bed, "1")
    assert "the Secret instead, and remove the annotation" in message(bed)
    annotate(bed, None)
    assert message(bed) == "user alice is in lldap as declared"
