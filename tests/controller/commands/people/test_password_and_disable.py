"""Tests for the commands `password`, `reset-password` and `disable`."""

import base64
import io
from unittest.mock import Mock

import pytest

from controller.api import DRY_RUN_ANNOTATION, INSTANCE_LABEL, PAUSED_ANNOTATION
from controller.api.names import RESET_PASSWORD_ANNOTATION
from sandbox.lldap.faults import refuse
from tests.support.commandline import Keyboard
from tests.support.docpages import DOCS
from tests.support.kubebed import status_answer
from tests.support.lldap_session import log_in


def change_bob(admin, **body):
    admin.bed.merge("LldapUser", "bob", body, "people")


def test_password_command_prints_initial_password_until_user_changes_password(admin):
    admin.bed.user("carol", "apps", object="other-name", passwordPolicy="GenerateOnce")
    code, out, err = admin.run("password Carol")
    assert (code, err, admin.logs_in("carol", out)) == (0, "", True)
    log_in(admin.bed.lldap).register("carol", "her own password", stretch=admin.bed.stretch)
    admin.bed.run(20)
    code, out, err = admin.run("password carol")
    assert (code, out) == (1, "")
    assert "has another password than the first" in err
    assert "`kubectl lldap reset-password carol -n apps`" in err


def test_password_command_times_out_once_and_prints_the_passwords_that_are_ready(admin):
    admin.bed.user("dave", "people", passwordPolicy="GenerateOnce")
    admin.bed.run(2)
    for name in ("erin", "finn", "gina"):
        admin.bed.user(name, "people", passwordPolicy="GenerateOnce")
    admin.meanwhile = lambda: None
    began = admin.bed.clock.monotonic()
    code, out, err = admin.run("password erin finn dave gina --timeout 30")
    assert (code, admin.bed.clock.monotonic() - began) == (1, 30)
    assert (out.split()[2], err.count("was not done with")) == ("dave", 3)


def test_password_command_prints_table_for_several_users_and_reports_failures(admin):
    for name in ("carol", "maximilian"):
        admin.bed.user(name, "people", passwordPolicy="GenerateOnce")
    code, out, err = admin.run("password maximilian bob Carol nobody carol")
    header, *rows = out.splitlines()
    passwords = dict(map(str.split, rows))
    assert (code, header, len(rows)) == (1, "USERNAME    PASSWORD", 2)
    assert list(passwords) == ["maximilian", "carol"]
    assert all(admin.bed.login(name, password) == 200 for name, password in passwords.items())
    assert "bob has no password that the operator made" in err
    assert 'has the username "nobody"' in err
    assert tuple(admin.run("password maximilian carol")) == (0, out, "")
    assert admin.run("password carol").out == f"{passwords['carol']}\n"


def test_password_command_prints_no_table_if_no_account_has_generated_password(admin):
    code, out, _ = admin.run("password bob nobody")
    assert (code, out) == (1, "")


@pytest.mark.parametrize("lines", [["reset-password bob -y"], ["disable bob -y", "enable bob"]])
def test_reset_password_and_enable_warn_of_sessions_on_older_lldap_and_cite_the_manual(
    admin, lines
):
    admin.bed.lldap.is_before_0_6_4 = True
    *_, (code, _, err) = map(admin.run, lines)
    (warning,) = (line for line in err.splitlines() if "30 days can still get in" in line)
    section = warning.split('"')[1]
    assert code == 0
    assert f"# {section}\n" in (DOCS / "run/older-lldap.md").read_text()


def test_password_command_waits_for_new_password_when_replacement_is_pending(admin):
    bed = admin.bed
    first = admin.run("reset-password bob --yes").out
    bed.annotate("LldapUser", "bob", RESET_PASSWORD_ANNOTATION, "by hand", "people")
    second = admin.run("password bob").out
    assert (admin.logs_in("bob", first), admin.logs_in("bob", second)) == (False, True)
    bed.user("wiki", "apps", passwordPolicy="Generate")
    first = admin.run("password wiki").out
    bed.admin.delete("/api/v1/namespaces/apps/secrets/wiki-password")
    second = admin.run("password wiki").out
    assert (admin.logs_in("wiki", first), admin.logs_in("wiki", second)) == (False, True)


def test_password_command_prints_edited_secret_only_after_lldap_has_new_password(admin):
    admin.bed.user("wiki", "apps", passwordPolicy="Generate")
    admin.bed.run(3)
    data = {"password": base64.b64encode(b"typed into the Secret").decode()}
    admin.bed.merge("Secret", "wiki-password", {"data": data}, "apps")
    admin.meanwhile = lambda: None
    code, out, _ = admin.run("password wiki --timeout 2")
    assert (code, out) == (1, "")
    admin.meanwhile = admin.bed.step
    assert admin.logs_in("wiki", admin.run("password wiki").out)


def test_password_commands_fail_immediately_when_operator_may_not_write_secrets(admin):
    bed, began = admin.bed, admin.bed.clock.monotonic()
    bed.api_transport.before = lambda call: (
        status_answer(403, "Forbidden") if call.path.endswith("people/secrets") else None
    )
    bed.user("carol", "people", passwordPolicy="GenerateOnce")
    for line in ("password carol", "reset-password bob --yes"):
        code, out, err = admin.run(line)
        assert (code, out, "may not write Secret" in err) == (1, "", True), err
    assert bed.clock.monotonic() - began < 5


@pytest.mark.parametrize("earlier_resets", [0, 1])
def test_password_command_reports_when_lldap_restore_undid_password_reset(admin, earlier_resets):
    for _ in range(earlier_resets):
        admin.run("reset-password bob --yes")
    dump = admin.bed.lldap.snapshot()
    admin.run("reset-password bob --yes")
    admin.bed.lldap.restore(dump)
    admin.bed.run(30, step=10)
    code, out, err = admin.run("password bob")
    assert (code, out, "a restore of lldap undid" in err) == (1, "", True), err


def test_adopted_account_keeps_password_until_reset_password_is_confirmed(admin):
    err = admin.run("password bob").err
    assert ("adopted an existing account" in err, "reset-password" in err) == (True, False)
    assert "only to the person who had it" in admin.run("reset-password bob").err
    former = "bob's own password"
    for _ in range(2):
        assert admin.logs_in("bob", former)
        code, out, err = admin.run("reset-password bob --yes")
        assert (code, out.strip() in err) == (0, False)
        admin.apply()
        assert (admin.logs_in("bob", former), admin.logs_in("bob", out)) == (False, True)
        former = out


def test_reset_password_uses_referenced_secret_when_policy_is_initial_only(admin):
    change_bob(admin, spec={"passwordPolicy": "InitialOnly", "passwordSecretRef": {"name": "own"}})
    assert "Secret people/own" in admin.run("reset-password bob --yes").err
    admin.bed.secret("own", "what the admin chose", "people")
    code, out, _ = admin.run("reset-password bob --yes")
    assert (code, out) == (0, "what the admin chose\n")
    assert admin.logs_in("bob", "what the admin chose")


@pytest.mark.parametrize("lines", [["password bob"], ["disable bob -y", "enable bob"]])
def test_advice_for_initial_only_is_a_new_password_in_the_secret_and_a_reset(admin, lines):
    """A changed Secret alone has no effect, and a reset alone brings back the first password."""
    admin.bed.secret("own", "the first password", "people")
    change_bob(admin, spec={"passwordPolicy": "InitialOnly", "passwordSecretRef": {"name": "own"}})
    *_, (_, _, err) = map(admin.run, lines)
    assert "Secret people/own. For a new password, put it into that Secret, and run" in err
    assert "`kubectl lldap reset-password bob" in err
    admin.bed.secret("own", "the second password", "people")
    admin.run("reset-password bob --yes")
    assert admin.logs_in("bob", "the second password")


def test_reset_password_keeps_the_password_if_secret_of_initial_only_is_still_encrypted(admin):
    former = admin.run("reset-password bob --yes").out
    admin.bed.secret("own", "ENC[AES256_GCM,data:bWFkZSB1cA==,type:str]", "people")
    change_bob(admin, spec={"passwordPolicy": "InitialOnly", "passwordSecretRef": {"name": "own"}})
    code, out, err = admin.run("reset-password bob --yes")
    assert (code, out, admin.logs_in("bob", former)) == (1, "", True)
    assert "Secret people/own, whose value is still encrypted" in err


@pytest.mark.parametrize(
    ("command", "change", "advice"),
    [
        ("reset-password", {"spec": {"passwordPolicy": "Ignore"}}, "in lldap's web UI"),
        ("reset-password", {"spec": {"passwordPolicy": "Generate"}}, "delete Secret"),
        ("reset-password", {"spec": {"expiresAt": "2020-01-01"}}, "spec.expiresAt"),
        ("reset-password", {"spec": {"email": "alice@by-hand.example"}}, "EmailConflict"),
        ("reset-password", {"spec": {"passwordSecretRef": {"name": "own"}}}, "did not make"),
        ("reset-password", {"metadata": {"annotations": {DRY_RUN_ANNOTATION: "true"}}}, "dry-run"),
        ("disable", {"metadata": {"annotations": {PAUSED_ANNOTATION: "true"}}}, "paused"),
    ],
)
def test_reset_password_and_disable_fail_fast_without_changes_when_precondition_is_unmet(
    admin, command, change, advice
):
    bed = admin.bed
    bed.secret("own", "somebody's secret", "people")
    change_bob(admin, **change)
    bed.run(3)
    before = bed.get("LldapUser", "bob", "people"), bed.clock.now()
    code, out, err = admin.run(f"{command} bob --yes")
    assert (code, out, advice in err) == (1, "", True), err
    assert (bed.get("LldapUser", "bob", "people"), bed.clock.now()) == before


@pytest.mark.parametrize("trouble", ["operator runs", "LldapUnavailable", "Forbidden", "Ctrl-C"])
def test_failed_or_interrupted_reset_password_does_not_take_effect_later(admin, trouble):
    bed, before = admin.bed, admin.bed.api_transport.before
    if trouble == "operator runs":
        admin.meanwhile = lambda: None
    if trouble == "LldapUnavailable":
        bed.lldap.hooks.append(refuse)
    if trouble == "Forbidden":
        bed.api_transport.before = lambda call: (
            status_answer(403, "Forbidden") if call.path.endswith("people/secrets") else None
        )
    if trouble == "Ctrl-C":
        admin.meanwhile = Mock(side_effect=SystemExit(130))
        assert admin.run("reset-password bob --yes").code == 130
    else:
        code, out, err = admin.run("reset-password bob --yes")
        assert (code, out, trouble in err, "was withdrawn" in err) == (1, "", True, True), err
    bed.lldap.hooks.clear()
    bed.api_transport.before = before
    if trouble in {"operator runs", "Ctrl-C"}:
        bed.start()
    bed.run(90, step=5)
    assert admin.logs_in("bob")
    assert bed.ready("LldapUser", "bob", "people") == ("True", "Verified")


@pytest.mark.parametrize("command", ["disable", "reset-password"])
def test_disable_and_reset_password_proceed_only_after_confirmation_on_terminal(admin, command):
    for stdin, code in ((io.BytesIO(b"y\n"), 1), (Keyboard(b"\n"), 1), (Keyboard(b"Y\n"), 0)):
        ended, _, err = admin.run(f"{command} bob", stdin=stdin)
        admin.bed.run(3)
        assert (ended, admin.logs_in("bob")) == (code, bool(code))
        assert "context home" in err
        assert "LldapUser people/bob" in err


def test_disable_survives_reapply_and_uses_field_manager_that_flux_preserves(admin):
    code, _, err = admin.run("disable bob --yes")
    assert (code, admin.logs_in("bob")) == (0, False)
    assert "`kubectl lldap disable bob -n people --output accounts`" in err
    admin.apply()
    assert admin.bed.ready("LldapUser", "bob", "people") == ("True", "Disabled")
    fields = admin.bed.get("LldapUser", "bob", "people")["metadata"]["managedFields"]
    managers = [each["manager"] for each in fields if "f:disabled" in str(each)]
    assert managers == ["flux-client-side-apply"]
    assert admin.run("disable bob").code == 0, "there is nothing to ask the second time"


def test_disable_prompt_lists_built_in_groups_from_spec_when_lldap_is_unreachable(admin):
    err = admin.run("disable alice").err
    assert ("is in lldap_admin" in err, "only spec.groups" in err) == (True, True)


def test_disable_succeeds_for_expired_user_and_warns_when_manifest_sets_disabled_false(admin):
    with (admin.folder / "people/users/bob.yaml").open("a") as file:
        file.write('  disabled: false\n  expiresAt: "2020-01-01"\n')
    admin.apply()
    code, _, err = admin.run("disable bob --yes")
    assert (code, "a sync may enable the account" in err) == (0, True)


def test_disable_exits_1_during_lldap_outage_but_takes_effect_afterwards(admin):
    admin.bed.lldap.hooks.append(refuse)
    code, out, err = admin.run("disable bob --yes --timeout 10s")
    assert (code, out, "MAY STILL LOG IN" in err, "LldapUnavailable" in err) == (1, "", True, True)
    admin.bed.lldap.hooks.clear()
    admin.bed.run(60, step=5)
    assert not admin.logs_in("bob")


def test_disable_picks_owning_lldapuser_and_refuses_username_found_in_several_instances(admin):
    for name in ("bobb", "bob@by-hand.example"):
        assert 'the nearest is "bob"' in admin.run(f"disable {name} --yes").err
    admin.bed.user("bob", "apps")
    admin.bed.run(3)
    assert "(LldapUser people/bob)" in admin.run("disable bob").err
    assert "was not disabled" in admin.run("disable bob -n apps --yes").err
    spec = {"username": "bob", "email": "b@example.org", "passwordPolicy": "Ignore"}
    admin.bed.apply("LldapUser", "bob", spec, "auth", labels={INSTANCE_LABEL: "team"})
    assert "auth/bob (instance team)" in admin.run("disable bob --yes").err
    assert admin.logs_in("bob")
    assert admin.run("disable bob --yes --lldap-instance default").code == 0
