"""Tests that the operator continues with a warning when MFA prevents it from ending sessions."""

import orjson
import pytest

from controller.api.names import RESET_PASSWORD_ANNOTATION
from sandbox.lldap.exchange import Response
from tests.controller.reconcilers.recyclebin.helpers import purge
from tests.support.access import password_in, warnings
from tests.support.accounts import LOGIN, has_account, resync, status
from tests.support.bed import Bed

USER = "LldapUser"


def second_factor_of(user):
    def hook(call, forward):
        response = forward(call)
        is_login = call.operation == LOGIN and response.status == 200
        is_asked = is_login and orjson.loads(call.data)["username"] == user
        return Response.of_json(200, {"mfaRequired": True}) if is_asked else response

    return hook


def enrolled_admin(**options):
    bed = Bed(is_before_0_6_4=True, **options)
    bed.home = "lldap-system"
    bed.user("bob", groups=["lldap_admin"], passwordPolicy="GenerateOnce")
    bed.run(3)
    bed.lldap.hooks.append(second_factor_of("bob"))
    return bed


@pytest.mark.parametrize("whole_seconds", [False, True])
def test_disabled_user_with_mfa_reports_remaining_sessions_until_enabled(whole_seconds):
    bed = enrolled_admin(whole_seconds=whole_seconds)
    password = password_in(bed, "bob-password")
    bed.user("bob", disabled=True)
    bed.run(5)
    assert "second factor" in warnings(bed, "SessionsRemain")[-1]
    bed.start()
    bed.clear_logs()
    resync(bed)
    assert (bed.ready(USER, "bob")[1], bed.mutations()) == ("Disabled", [])
    assert "Its sessions were not ended" in bed.message(USER, "bob")
    assert bed.login("bob", password) == 401
    bed.user("bob")
    bed.run(3)
    assert "sessions" not in bed.message(USER, "bob")


def test_password_reset_and_admin_removal_finish_with_warning_when_sessions_remain():
    bed = enrolled_admin()
    bed.annotate(USER, "bob", RESET_PASSWORD_ANNOTATION, "1")
    bed.run(3)
    assert status(bed, "bob", bed.home)["passwordResetAt"] == "1"
    bed.user("bob", passwordPolicy="GenerateOnce")
    bed.run(3)
    assert bed.ready(USER, "bob") == ("True", "Verified")
    said = [each.partition(".")[0] for each in warnings(bed, "SessionsRemain")]
    assert said == ["the password of bob was reset", "user bob has left lldap_admin"]


@pytest.mark.parametrize("seconds", [0, 100])
def test_account_is_deleted_with_warning_when_sessions_cannot_be_ended(seconds):
    bed = enrolled_admin(deletion_delay_seconds=0, recycle_bin_seconds=seconds)
    bed.delete(USER, "bob")
    bed.run(200, step=10)
    assert not has_account(bed, "bob")
    assert "not ended" in warnings(bed, "SessionsRemain")[-1]


def test_purge_deletes_account_and_reports_that_sessions_were_not_ended():
    bed = enrolled_admin(recycle_bin_seconds=1000, deletion_delay_seconds=300)
    bed.delete(USER, "bob")
    bed.run(3)
    code, said = purge(bed, user="bob")
    assert (code, "not ended" in said, has_account(bed, "bob")) == (0, True, False)


def test_status_advises_mfa_exemption_when_operator_login_needs_second_factor():
    bed = Bed()
    bed.lldap.hooks.append(second_factor_of("admin"))
    bed.user("bob")
    bed.run(3)
    assert "exempt that account from MFA" in bed.message(USER, "bob")
