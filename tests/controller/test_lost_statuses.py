"""What a status that is not taken must not lead to: nothing that somebody else set is touched.

An object has no right to what a pass had only begun, or to what it had before it was another's.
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
    """Somebody edits right before the operator's first status write: a true 409."""
    done = []

    def edited(call):
        if call.method != "GET" and call.path.endswith("/status") and not done:
            done.append(1)
            edit()

    bed.api_transport.before = edited


def seen(bed):
    """The operator learns of what was done by hand."""
    bed.operator.directory.refresh()
    bed.settle()


# --- what was recorded first and never sent ------------------------------------------------------


def test_a_field_that_was_never_sent_is_not_cleared_when_the_edit_is_undone():
    bed = Bed()
    bed.user("alice")
    bed.run(5)
    Directory(bed).set_attribute("alice", "first_name", "By hand")
    seen(bed)
    overtaken(bed, lambda: bed.user("alice"))
    bed.user("alice", firstName="X")
    bed.run(60)
    assert account(bed)["first_name"] == ["By hand"]


def test_the_name_of_an_adopted_person_stays():
    bed = Bed()
    Directory(bed).make_user("alice")
    seen(bed)
    plain = {"username": "alice", "email": "alice@by-hand.example", "passwordPolicy": "Ignore"}
    overtaken(bed, lambda: bed.apply("LldapUser", "alice", plain))
    bed.apply("LldapUser", "alice", {**plain, "displayName": "Al"})
    bed.run(60)
    assert account(bed)["display_name"] == "alice's name"


# --- what the object made before it was another instance's ---------------------------------------


def released(**rules):
    """Alice's object went to another instance; one status was refused, one answer lost."""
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


def test_a_released_account_is_taken_back_only_by_its_note_of_the_former_owner():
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


def test_what_was_set_by_hand_while_the_object_was_anothers_stays():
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


# --- a password ----------------------------------------------------------------------------------


def test_a_mistake_that_is_undone_registers_no_password():
    bed = Bed()
    bed.user("alice")  # Ignore
    bed.secret("pw", FIRST)
    bed.run(5)
    bed.lldap.set_password("alice", "a password of her own")
    initial = {"passwordPolicy": "InitialOnly", "passwordSecretRef": reference()}
    overtaken(bed, lambda: bed.user("alice", **initial))
    with_password(bed, passwordSecretRef=reference("missing"))  # Manage, for a moment
    bed.run(60)
    assert registrations(bed) == 0


# --- an account that is found gone ---------------------------------------------------------------


@pytest.mark.parametrize("policy", ["Ignore", "Manage", "InitialOnly"])
def test_an_account_that_is_found_gone_is_made_in_one_pass(policy):
    bed = Bed()
    settled_user(bed, policy=policy)
    bed.run(5)
    forget_the_past(bed)
    Directory(bed).delete_user("alice")
    with_password(bed, policy=policy, displayName="N")
    bed.settle()
    assert status_writes(bed) == (1 if policy == "Ignore" else 2)  # One precedes the password.
    assert proofs(bed) <= 1


def goes_after(bed, operation, times):
    """Somebody deletes alice whenever the operator has made such a call."""
    left = iter(range(times))

    def hook(call, forward):
        response = forward(call)
        if call.operation.endswith(operation) and next(left, None) is not None:
            Directory(bed).delete_user("alice")
        return response

    bed.lldap.hooks.append(hook)


def test_a_pass_that_finds_its_account_gone_waits_before_the_next():
    bed = Bed()
    bed.secret("pw", FIRST)
    goes_after(bed, "register/finish", 50)
    with_password(bed)
    bed.settle()  # time does not move
    assert bed.mutations().count("createUser") < 5
