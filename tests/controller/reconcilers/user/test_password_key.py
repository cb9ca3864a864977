"""Tests how the operator reacts when lldap's private key changes.

A password works only with the key that lldap had when the password was set.
"""

import base64

import pytest

from tests.support.accounts import (
    FIRST,
    PROOF_START,
    can_log_in,
    forget_the_past,
    registrations,
    resync,
    settled_user,
    status,
    with_password,
)
from tests.support.bed import Bed

CHANGED = "The private key of lldap has changed"


def secret(bed):
    return base64.b64decode(bed.get("Secret", "pw")["data"]["password"])


@pytest.mark.parametrize("while_down", [False, True])
@pytest.mark.parametrize("policy", ["Manage", "Generate"])
def test_managed_password_is_set_again_after_lldap_private_key_changes(policy, while_down):
    bed = Bed()
    if policy == "Manage":
        bed.secret("pw", FIRST)
    with_password(bed, policy=policy)
    bed.settle()
    password = secret(bed)
    bed.lldap.change_key()
    assert not can_log_in(bed, password)
    if while_down:
        bed.start()
    bed.run(0 if while_down else 610, step=61)
    assert can_log_in(bed, password)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")


@pytest.mark.parametrize("remedy", ["a new password", "the former key"])
@pytest.mark.parametrize("policy", ["InitialOnly", "GenerateOnce", "Ignore"])
def test_user_with_unmanaged_password_reports_key_change_until_password_works_again(policy, remedy):
    bed = Bed()
    if policy != "GenerateOnce":
        bed.secret("pw", FIRST)
    with_password(bed, policy=policy)
    bed.user("without-password")
    bed.run(1)
    if policy == "Ignore":
        bed.lldap.set_password("alice", FIRST.decode())
    forget_the_past(bed)
    former = bed.lldap.change_key()
    resync(bed, 2)
    assert (bed.events.reasons(), registrations(bed)) == (["KeyChanged"], 0)
    assert CHANGED in bed.message("LldapUser", "alice")
    assert bed.exists("Secret", "pw")
    if remedy == "the former key":
        bed.lldap.change_key(former)
    else:
        bed.lldap.set_password("alice", "her own")
    resync(bed)
    assert CHANGED not in bed.message("LldapUser", "alice")
    assert bed.exists("Secret", "pw") is (policy != "GenerateOnce" or remedy == "the former key")


@pytest.mark.parametrize("policy", ["InitialOnly", "GenerateOnce"])
def test_password_set_just_after_key_change_causes_no_warning(policy):
    bed = Bed()
    if policy == "InitialOnly":
        bed.secret("pw", FIRST)
    bed.settle()
    bed.lldap.change_key()
    with_password(bed, policy=policy)
    bed.run(3)
    forget_the_past(bed)
    resync(bed)
    assert (bed.events.reasons(), can_log_in(bed, secret(bed))) == ([], True)


def test_opaque_upgrade_keeps_passwords_and_causes_no_warning():
    bed = Bed()
    settled_user(bed, policy="InitialOnly")
    before = status(bed)["passwordServerKey"]
    bed.lldap.upgrade()
    resync(bed)
    assert status(bed)["passwordServerKey"] != before
    assert (bed.events.reasons(), can_log_in(bed)) == ([], True)


def test_server_key_check_sends_one_request_per_resync_for_all_users():
    bed = Bed()
    for name in ("alice", "bob", "carol"):
        settled_user(bed, name)
    resync(bed)
    assert bed.operations().count(PROOF_START) == 1
    assert bed.mutations() == bed.api_writes() == []
