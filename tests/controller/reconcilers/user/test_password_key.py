"""A password works only under the private key of lldap that it was set with."""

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
def test_managed_passwords_are_set_again(policy, while_down):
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
def test_other_users_get_one_warning_and_a_message_until_it_is_mended(policy, remedy):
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
def test_a_password_set_under_a_key_that_no_resync_has_seen_brings_no_warning(policy):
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


def test_an_upgrade_of_the_protocol_keeps_the_passwords_and_brings_no_warning():
    bed = Bed()
    settled_user(bed, policy="InitialOnly")
    before = status(bed)["passwordServerKey"]
    bed.lldap.upgrade()
    resync(bed)
    assert status(bed)["passwordServerKey"] != before
    assert (bed.events.reasons(), can_log_in(bed)) == ([], True)


def test_the_check_is_one_request_a_resync_for_any_number_of_users():
    bed = Bed()
    for name in ("alice", "bob", "carol"):
        settled_user(bed, name)
    resync(bed)
    assert bed.operations().count(PROOF_START) == 1
    assert bed.mutations() == bed.api_writes() == []
