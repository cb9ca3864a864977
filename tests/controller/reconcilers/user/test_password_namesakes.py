"""Tests GenerateOnce with a reused username, and the status advice that recommends the policy."""

import pytest

from controller.api.names import RESET_PASSWORD_ANNOTATION
from controller.configuration.values import Adoption
from tests.support.access import password_in
from tests.support.accounts import imitate_0_6_2, with_password
from tests.support.bed import Bed
from tests.support.directory import Directory

USER, ONCE = "LldapUser", {"passwordPolicy": "GenerateOnce"}


@pytest.mark.parametrize("secret", ["alex-password", "another-name"])
@pytest.mark.parametrize("at_first", [ONCE, {"passwordPolicy": "Ignore"}])
@pytest.mark.parametrize("deletion", ["Retain", "Delete"])
def test_new_account_with_reused_username_does_not_get_the_old_password(deletion, at_first, secret):
    bed = Bed(recycle_bin_seconds=86_400, deletion_delay_seconds=300)
    bed.user("alex", deletionPolicy=deletion, **ONCE)
    bed.run(3)
    leavers = password_in(bed, "alex-password")
    bed.delete(USER, "alex")
    bed.run(3)
    Directory(bed).delete_user("alex")
    bed.run(20, step=10)
    for policy in (at_first, ONCE):
        bed.user("alex", passwordSecretRef={"name": secret}, **policy)
        bed.run(3)
    assert bed.login("alex", leavers) == 401
    assert bed.login("alex", password_in(bed, secret)) == 200


@pytest.mark.parametrize("has_dates", [True, False])
@pytest.mark.parametrize(
    ("policy", "is_adopted"),
    [("Manage", False), ("Manage", True), ("InitialOnly", False), ("Ignore", False)],
)
def test_status_advice_to_use_generate_once_works_when_followed_minutes_later(
    policy, is_adopted, has_dates
):
    bed = Bed(adoption=Adoption.IF_UNPRIVILEGED)
    if not has_dates:
        imitate_0_6_2(bed.lldap)
    if is_adopted:
        Directory(bed).make_user("carol")
    with_password(bed, "carol", policy)
    bed.run(3)
    advice = bed.message(USER, "carol")
    assert "set passwordPolicy to GenerateOnce" in advice
    needs_reset = "/reset-password-at=" in advice
    assert needs_reset == (is_adopted or not has_dates)
    bed.run(180, step=30)
    bed.user("carol", annotations={RESET_PASSWORD_ANNOTATION: "1"} if needs_reset else {}, **ONCE)
    bed.run(3)
    assert bed.login("carol", password_in(bed, "carol-password")) == 200
