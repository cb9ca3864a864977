"""Tests that upgrades, restores and old reset requests do not replace a person's password.

The tests also check the warnings, advice and dry-run messages about passwords. In test names,
"old lldap" is a version that does not report when a password was changed.
"""

import base64

import pytest

from controller.api.names import DRY_RUN_ANNOTATION, RESET_PASSWORD_ANNOTATION
from controller.configuration.values import Adoption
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
    accounts.imitate_0_6_2(bed.lldap)
    return bed


def upgrade_lldap(bed):
    """Simulate the lldap upgrade that gives every password the date of the upgrade."""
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


# --- An lldap that reports no password dates, and its upgrade --------------------------------


def test_change_to_generate_once_keeps_password_of_account_that_was_disabled_before_upgrade():
    """The upgrade's date hides whether a password was set while the account was disabled."""
    bed = without_dates()
    bed.user("alice", disabled=True, deletionPolicy="Retain")
    bed.settle()
    bed.delete("LldapUser", "alice")
    bed.settle()
    bed.lldap.set_password("alice", "chosen before the upgrade")
    upgrade_lldap(bed)
    accounts.with_password(bed, policy="Manage", disabled=False)
    bed.run(3)
    bed.user("alice", passwordPolicy="GenerateOnce")
    bed.run(3)
    assert bed.login("alice", "chosen before the upgrade") == 200
    assert "reset-password" in bed.message("LldapUser", "alice")


def test_delayed_first_password_does_not_replace_chosen_password_on_old_lldap():
    bed = without_dates()
    forbid_secrets(bed)
    once(bed)
    she_changes_it(bed)
    bed.run(130, step=65)
    allow_secrets(bed)
    assert (can_log_in(bed, HERS), "PasswordNotSet" in warnings(bed)) == (True, True)
    assert "If it needs one, " in message(bed)
    assert "/reset-password-at=" in message(bed)
    annotate(bed, "1")
    assert can_log_in(bed, generated(bed))


@pytest.mark.parametrize(
    ("policy", "state"),
    [("InitialOnly", "Unknown"), ("Ignore", "Unknown"), ("GenerateOnce", "Initial")],
)
def test_lldap_upgrade_that_adds_password_dates_changes_no_password(policy, state):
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


def test_user_waiting_for_secret_during_lldap_upgrade_warns_password_not_set():
    bed = without_dates()
    with_password(bed, policy="InitialOnly")
    bed.run(2)
    upgrade_lldap(bed)
    assert (status(bed)["passwordState"], "PasswordNotSet" in warnings(bed)) == ("Unknown", True)


# --- Changes of lldap's private key ----------------------------------------------------------


@pytest.mark.parametrize("is_adopted", [False, True])
def test_changed_lldap_key_is_still_reported_after_objects_are_restored(is_adopted):
    bed = Bed(adoption=Adoption.IF_UNPRIVILEGED)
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


def test_restore_with_wrong_lldap_key_keeps_the_first_password():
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


def test_password_verification_just_after_lldap_key_change_keeps_the_secret():
    bed = once(Bed())
    first = generated(bed)
    bed.lldap.change_key()
    annotate(bed, "now", "reconcile-at")
    assert (generated(bed), warnings(bed)) == (first, ["KeyChanged"])


# --- resets ----------------------------------------------------------------------------------


@pytest.mark.parametrize("obstacle", ["a foreign Secret", "no permission"])
def test_reset_blocked_by_unwritable_secret_is_reported_and_can_be_withdrawn(obstacle):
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


def test_reverting_reset_annotation_to_earlier_ignored_value_keeps_the_password():
    bed = Bed()
    bed.user("alice", annotations={RESET_PASSWORD_ANNOTATION: "1"})
    bed.run(2)
    she_changes_it(bed)
    annotate(bed, "2")
    once(bed, annotations={RESET_PASSWORD_ANNOTATION: "2"})
    annotate(bed, "1")
    assert can_log_in(bed, HERS)


def test_reset_annotation_value_reapplied_from_git_never_resets_the_password():
    bed = once(Bed(), annotations={RESET_PASSWORD_ANNOTATION: "in Git"})
    assert (status(bed)["passwordResetAt"], warnings(bed)) == ("in Git", [])
    for number in range(10):
        annotate(bed, str(number))
        assert can_log_in(bed, generated(bed))
        she_changes_it(bed)
        annotate(bed, "in Git")
        assert can_log_in(bed, HERS), number


def test_reused_reset_annotation_value_is_ignored_with_a_warning():
    bed = once(Bed())
    annotate(bed, "true")
    assert status(bed)["passwordResetAt"] == "true"
    (note,) = [note for _, _, reason, note in bed.events.seen if reason == "PasswordReset"]
    assert "its sessions in lldap have ended" in note
    annotate(bed, None)
    she_changes_it(bed)
    annotate(bed, "true")
    assert (can_log_in(bed, HERS), warnings(bed)) == (True, ["ResetIgnored"])
    assert "passwordResetAt" not in status(bed)
    assert "its value was used before" in message(bed)


def test_user_restored_from_backup_shows_completed_reset_in_status():
    bed = once(Bed())
    annotate(bed, "1")
    backups.restore(bed)
    bed.start()
    bed.run(2)
    assert (status(bed)["passwordResetAt"], warnings(bed)) == ("1", [])


def test_reset_annotation_is_ignored_when_account_is_restored_from_recycle_bin():
    bed = Bed(deletion_delay_seconds=10, recycle_bin_seconds=86_400)
    settled_user(bed, policy="InitialOnly")
    bed.delete("LldapUser", "alice")
    bed.run(20, step=5)
    with_password(bed, policy="InitialOnly", annotations={RESET_PASSWORD_ANNOTATION: "back"})
    bed.run(2)
    assert ("passwordResetAt" in status(bed), "ResetIgnored" in warnings(bed)) == (False, True)


@pytest.mark.parametrize("later_value", ["leak", None])
def test_restoring_lldap_database_from_before_a_reset_warns_reset_undone(later_value):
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
def test_retained_account_is_enabled_when_user_is_enabled_and_deleted_together(policy):
    bed = Bed()
    settled_user(bed, policy=policy, deletionPolicy="Retain")
    address = Directory(bed).user("alice").columns["mail"]
    for disabled in (True, None):
        bed.run(2)
        bed.merge("LldapUser", "alice", {"spec": {"disabled": disabled}})
    bed.delete("LldapUser", "alice")
    # After the restart, the operator sees the spec edit and the deletion in the same reconcile.
    bed.start()
    bed.run(2)
    assert not bed.exists("LldapUser", "alice")
    assert Directory(bed).user("alice").columns["mail"] == address
    expected = (True, ["Enabled"]) if policy == "Manage" else (False, ["Enabled", "Retained"])
    assert (can_log_in(bed, FIRST), warnings(bed)) == expected


# --- the generated Secret --------------------------------------------------------------------


@pytest.mark.parametrize("value", [b"an edit", b""])
def test_edited_first_password_secret_is_deleted_with_a_warning(value):
    bed = once(Bed())
    first = generated(bed)
    bed.merge("Secret", "pw", {"data": {"password": base64.b64encode(value).decode()}})
    bed.run(2)
    assert (bed.exists("Secret", "pw"), warnings(bed)) == (False, ["SecretEdited"])
    assert can_log_in(bed, first)


@pytest.mark.parametrize("is_edited", [True, False])
def test_password_state_is_unknown_if_restored_secret_fails_login_on_old_lldap(is_edited):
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


def test_message_for_missing_secret_suggests_generate_once():
    bed = Bed()
    with_password(bed)
    bed.settle()
    assert "or set passwordPolicy to GenerateOnce" in message(bed)


@pytest.mark.parametrize("has_dates", [True, False])
def test_dry_run_previews_update_move_and_deletion_of_generated_secret(has_dates):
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
def test_advice_for_ignored_reset_changes_after_account_is_enabled(policy, advice):
    bed = Bed()
    bed.user("alice", passwordPolicy=policy, disabled=True)
    bed.run(2)
    annotate(bed, "1")
    assert message(bed).endswith("the account is disabled. Enable the account first")
    bed.merge("LldapUser", "alice", {"spec": {"disabled": False}})
    bed.run(2)
    assert advice in message(bed)


def test_dry_run_lists_changes_before_explaining_why_reset_would_be_ignored():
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


def test_long_dry_run_message_drops_warning_text_to_list_all_changes():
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


def test_dry_run_previews_deletion_and_warning_for_edited_secret():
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
def test_dry_run_predicts_whether_generate_policy_creates_a_new_password(cause):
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


def test_advice_for_ignored_reset_changes_after_password_policy_changes():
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
def test_advice_for_ignored_reset_disappears_when_annotation_is_removed(policy):
    bed = Bed()
    if policy == "Manage":
        bed.secret("pw", HERS)
    with_password(bed, policy=policy)
    annotate(bed, "1")
    assert "the Secret instead, and remove the annotation" in message(bed)
    annotate(bed, None)
    assert message(bed) == "user alice is in lldap as declared"
