"""Tests `decide_deletion`, which chooses what happens to the lldap entry of a deleted object."""

from dataclasses import replace

import pytest

from controller.api.names import OWNER_ATTRIBUTE
from controller.api.reasons import Reason
from controller.harness import Resource
from controller.ownership.ownerattribute import Invitation
from controller.reconcilers.entry.decision import DeletionFacts, decide_deletion
from lldap import User

ALICE = User("alice", "", "", "", "", "uuid", "", {})
OTHER = Resource({"kind": "LldapUser", "metadata": {"namespace": "away", "name": "al"}})
ADMIN = {"protecting_groups": ("lldap_admin",)}
OWN_ACCOUNT = {"built_in": (Reason.PROTECTED_ACCOUNT, "it is the operator's")}
INVITED = {"retains": True, "invitation": Invitation("default", "away", "al")}
LEAVE, WAIT = "leave user alice in lldap", "wait while LldapUser away/al is paused or in dry-run"


@pytest.mark.parametrize(
    ("facts", "action", "words", "refusal"),
    [
        ({}, "DELETE", "delete user alice", None),
        ({"has_recycle_bin": True}, "RECYCLE", "move user alice to the recycle bin", None),
        ({"suspended_successors": (OTHER,)}, "DELETE", WAIT, None),
        ({"retains": True}, "RETAIN", LEAVE, None),
        ({"retains": True, "says_retain": True}, "RETAIN", "", None),
        (INVITED, "RETAIN", "keep user alice for away/al", None),
        ({"successor": OTHER}, "TRANSFER", "hand user alice over to away/al", None),
        (ADMIN | {"successor": OTHER}, "PROTECT", LEAVE, "ProtectedAccount"),
        (ADMIN | {"suspended_groups": (OTHER,)}, "PROTECT", WAIT, "ProtectedAccount"),
        (OWN_ACCOUNT, "IGNORE", "", "ProtectedAccount"),
        ({"is_owned": False}, "IGNORE", "", "NotAdopted"),
        ({"is_owned": False, "retains": True}, "IGNORE", "", None),
    ],
)
def test_decide_deletion_returns_expected_action_description_and_refusal(
    facts, action, words, refusal
):
    plan = decide_deletion(DeletionFacts(entry=ALICE, **facts))
    assert (plan.action.name, plan.description) == (action, words)
    assert (plan.refusal and plan.refusal[0]) == refusal
    assert bool(plan.waits_for) == (words == WAIT)


@pytest.mark.parametrize(
    "owner_attr", ["created there default away/al uid", "invite default away/al", "?"]
)
def test_decide_deletion_ignores_entry_with_another_owner_and_reports_conflict(owner_attr):
    entry = replace(ALICE, attributes={OWNER_ATTRIBUTE: (owner_attr,)})
    plan = decide_deletion(DeletionFacts(entry=entry, is_owned=False))
    assert (plan.action.name, plan.refusal[0]) == ("IGNORE", "Conflict")
