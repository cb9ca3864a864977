"""Tests that a failed status write does not make the operator overwrite manual changes in lldap.

An object must not manage a field that an interrupted reconcile never wrote, or that the object
managed only before it moved to another instance.
"""

import pytest

from controller.api import INSTANCE_LABEL
from controller.configuration.values import Adoption
from informers import ConnectionFailed
from tests.support.accounts import (
    FIRST,
    account,
    forget_the_past,
    proofs,
    reference,
    registrations,
    settled_user,
    status,
    with_password,
)
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.edits import refuse_statuses, relabel, status_writes, take_statuses
from tests.support.kubebed import status_answer

FAILED = status_answer(500, "InternalError")


def overtaken(bed, edit):
    """Call `edit` just before the operator's next status write, causing a real 409 conflict."""
    done = []

    def edited(call):
        if call.method != "GET" and call.path.endswith("/status") and not done:
            done.append(1)
            edit()

    bed.api_transport.before = edited


def seen(bed):
    """Make the operator reread lldap, so that it notices manual changes."""
    bed.operator.directory.refresh()
    bed.settle()


# --- Changes that were planned but never sent to lldap --------------------------------------------


def test_manual_first_name_is_kept_when_spec_edit_is_reverted_before_status_write():
    bed = Bed()
    bed.user("alice")
    bed.run(5)
    Directory(bed).set_attribute("alice", "first_name", "By hand")
    seen(bed)
    overtaken(bed, lambda: bed.user("alice"))
    bed.user("alice", firstName="X")
    bed.run(60)
    assert account(bed)["first_name"] == ["By hand"]


def test_adopted_account_keeps_display_name_when_spec_edit_is_reverted_mid_reconcile():
    bed = Bed(adoption=Adoption.IF_UNPRIVILEGED)
    Directory(bed).make_user("alice")
    seen(bed)
    plain = {"username": "alice", "email": "alice@by-hand.example", "passwordPolicy": "Ignore"}
    overtaken(bed, lambda: bed.apply("LldapUser", "alice", plain))
    bed.apply("LldapUser", "alice", {**plain, "displayName": "Al"})
    bed.run(60)
    assert account(bed)["display_name"] == "alice's name"


# --- Objects that move to another instance and back -----------------------------------------------


def released(**rules):
    """Return a bed in which the LldapUser alice has moved to another instance.

    Status writes fail before the move, and their responses are lost during the move.
    """
    bed = Bed(**rules)
    bed.user("alice")
    bed.run(5)
    refuse_statuses(bed, FAILED)
    bed.user("alice", displayName="")
    bed.settle()
    take_statuses(bed)

    def lost(call, _status):
        if call.method != "GET" and call.path.endswith("/status"):
            raise ConnectionFailed("the answer was lost", sent=True)

    bed.api_transport.after = lost
    relabel(bed, "alice", "other")
    take_statuses(bed)
    bed.run(60)
    assert Directory(bed).owner_attr("alice") is None
    assert status(bed) == {}
    return bed


def test_released_account_is_reclaimed_only_if_former_owner_attribute_is_present():
    bed = released(adoption=Adoption.NEVER)
    relabel(bed, "alice", "default")
    bed.run(60)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    bed = released(adoption=Adoption.NEVER)
    with bed.lldap.database() as store:
        del store.state.users.rows["alice"].attributes["kubernetes-former-owner"]
    relabel(bed, "alice", "default")
    bed.run(60)
    assert bed.ready("LldapUser", "alice") == ("False", "NotAdopted")
    assert Directory(bed).owner_attr("alice") is None


def test_manual_first_name_is_kept_when_user_returns_from_another_instance():
    bed = Bed()
    refuse_statuses(bed, FAILED)
    bed.user("alice", firstName="X")
    bed.settle()
    take_statuses(bed)
    relabel(bed, "alice", "other")
    bed.run(60)
    Directory(bed).set_attribute("alice", "first_name", "By hand")
    bed.user("alice", labels={INSTANCE_LABEL: "other"})
    relabel(bed, "alice", "default")
    bed.run(60)
    assert account(bed)["first_name"] == ["By hand"]


# --- Passwords ------------------------------------------------------------------------------------


def test_no_password_is_set_when_manage_policy_is_reverted_before_status_write():
    bed = Bed()
    # The passwordPolicy is Ignore at first.
    bed.user("alice")
    bed.secret("pw", FIRST)
    bed.run(5)
    bed.lldap.set_password("alice", "a password of her own")
    initial = {"passwordPolicy": "InitialOnly", "passwordSecretRef": reference()}
    overtaken(bed, lambda: bed.user("alice", **initial))
    # The passwordPolicy is Manage only until the operator's next status write.
    with_password(bed, passwordSecretRef=reference("missing"))
    bed.run(60)
    assert registrations(bed) == 0


# --- Accounts that were deleted in lldap ----------------------------------------------------------


@pytest.mark.parametrize("policy", ["Ignore", "Manage", "InitialOnly"])
def test_recreating_deleted_account_needs_at_most_two_status_writes(policy):
    bed = Bed(recreate_deleted_accounts=True)
    settled_user(bed, policy=policy)
    bed.run(5)
    forget_the_past(bed)
    Directory(bed).delete_user("alice")
    with_password(bed, policy=policy, displayName="N")
    bed.settle()
    # If there is a password to set, the operator writes the status once more beforehand.
    assert status_writes(bed) == (1 if policy == "Ignore" else 2)
    assert proofs(bed) <= 1


def goes_after(bed, operation, times):
    """Delete the account alice after each of the next `times` lldap calls of `operation`."""
    left = iter(range(times))

    def hook(call, forward):
        response = forward(call)
        if call.operation.endswith(operation) and next(left, None) is not None:
            Directory(bed).delete_user("alice")
        return response

    bed.lldap.hooks.append(hook)


def test_account_that_keeps_being_deleted_is_not_recreated_in_a_hot_loop():
    bed = Bed()
    bed.secret("pw", FIRST)
    goes_after(bed, "register/finish", 50)
    with_password(bed)
    # The clock stands still, so only retries without a delay can run.
    bed.settle()
    assert bed.mutations().count("createUser") < 5
