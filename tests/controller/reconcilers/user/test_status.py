"""Tests that an LldapUser's conditions and dry-run messages reflect the state of lldap."""

import pytest

from controller.api import DRY_RUN_ANNOTATION
from tests.support import accounts
from tests.support.bed import Bed
from tests.support.directory import Directory, invitation

DRY_RUN = {DRY_RUN_ANNOTATION: "true"}


@pytest.fixture
def bed():
    bed = Bed()
    bed.settle()
    return bed


def warnings(bed, reason):
    return [note for _, kind, said, note in bed.events.seen if (kind, said) == ("Warning", reason)]


def groups_ready(bed):
    conditions = bed.get("LldapUser", "alice")["status"]["conditions"]
    return next((each["status"], each["reason"]) for each in conditions if "Groups" in each["type"])


def test_user_with_missing_groups_is_ready_and_message_names_the_groups(bed):
    bed.group("family", "team-b")
    bed.user("alice", groups=["family"])
    bed.run(3)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert "was not added to family" in bed.message("LldapUser", "alice")
    assert groups_ready(bed) == ("False", "GroupsMissing")
    bed.group("family", "team-b", allowedNamespaces=["team-a"])
    bed.run(3)
    assert bed.message("LldapUser", "alice").startswith("user alice is in lldap as declared")


def test_message_acknowledges_existing_membership_in_group_that_refuses_namespace(bed):
    bed.group("staff", "team-b")
    bed.user("alice")
    bed.run(3)
    Directory(bed).add("alice", "staff")
    bed.user("alice", groups=["staff", "wiki"])
    bed.run(3)
    assert bed.message("LldapUser", "alice").startswith(
        "user alice is in lldap, but was not added to wiki, and is a member of staff without"
    )


@pytest.mark.parametrize(
    ("name", "says"),
    [
        ("famly", 'lldap has no such group. If you mean "Family", write that in spec.groups'),
        ("family", "lldap has that group, but no object manages it. Create an LldapGroup in"),
        ("payrol", "lldap has no such group. Correct the name"),
        ("lldap_admn", 'If you mean "lldap_admin"'),
    ],
)
def test_groups_ready_message_distinguishes_missing_unmanaged_and_misspelt_groups(bed, name, says):
    Directory(bed).make_group("Family")
    bed.start()
    bed.group("payroll", "team-b")
    bed.run(3)
    bed.user("alice", groups=[name])
    bed.run(3)
    assert says in bed.condition("LldapUser", "alice", "GroupsReady")["message"]


@pytest.mark.parametrize(
    ("kind", "name", "call"),
    [("LldapUser", "alice", "update_user"), ("LldapGroup", "staff", "update_group")],
)
def test_object_stays_progressing_when_lldap_silently_drops_an_update(
    bed, monkeypatch, kind, name, call
):
    bed.user("alice")
    bed.group("staff")
    bed.settle()
    sent = []
    monkeypatch.setattr(f"lldap.Client.{call}", lambda *_, **fields: sent.append(fields))
    bed.merge(kind, name, {"spec": {"displayName": "Another"}})
    bed.run(120, step=2)
    assert bed.ready(kind, name) == ("False", "Progressing")
    assert "still to do" in bed.message(kind, name)
    assert len(sent) <= 10, "the retries back off"
    monkeypatch.undo()
    bed.run(130, step=10)
    assert bed.ready(kind, name) == ("True", "Verified")


def test_disabled_user_is_not_ready_while_group_removal_fails(bed):
    bed.group("staff")
    bed.user("alice", groups=["staff"])
    bed.run(3)
    bed.lldap.hooks.append(accounts.refused("removeUserFromGroup", "the database is locked"))
    bed.user("alice", groups=["staff"], disabled=True)
    bed.run(3)
    assert bed.ready("LldapUser", "alice")[0] == "False"
    assert groups_ready(bed) == ("False", "Progressing")


def test_disabled_user_who_is_put_into_a_privileged_group_leaves_it_again(bed):
    bed.user("alice", disabled=True)
    bed.run(3)
    Directory(bed).add("alice", "lldap_strict_readonly")
    accounts.resync(bed)
    assert bed.ready("LldapUser", "alice") == ("True", "Disabled")
    assert Directory(bed).members("lldap_strict_readonly") == set()


def test_secret_template_with_manage_policy_warns_even_before_the_secret_exists(bed):
    template = {"annotations": {"copier.example.org/to": "wiki"}}
    accounts.with_password(bed, secretTemplate=template)
    bed.run(30, step=10)
    (warning,) = warnings(bed, "FieldIgnored")
    assert "spec.secretTemplate has no effect with passwordPolicy Manage" in warning
    bed.secret("pw", "typed by a person")
    bed.run(3)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert "spec.secretTemplate has no effect" in bed.message("LldapUser", "alice")


@pytest.mark.parametrize("is_paused_in_between", [False, True])
def test_warnings_about_spec_are_sent_once_after_dry_run_ends(bed, is_paused_in_between):
    bed.user("alice", secretTemplate={"labels": {"a": "b"}}, annotations=DRY_RUN)
    bed.group("sales", displayName="Sales, EMEA")
    bed.annotate("LldapGroup", "sales", "dry-run")
    bed.settle()
    steps = [("dry-run", None)]
    if is_paused_in_between:
        steps = [("paused", "true"), *steps, ("paused", None)]
    for annotation, value in steps:
        bed.annotate("LldapUser", "alice", annotation, value)
        bed.annotate("LldapGroup", "sales", annotation, value)
        bed.settle()
    accounts.resync(bed)
    assert [len(warnings(bed, each)) for each in ("FieldIgnored", "NameNotSearchable")] == [1, 1]


def test_dry_run_sees_account_created_since_the_last_resync(bed):
    Directory(bed).make_user("alice", owner_attr=invitation("alice"))
    bed.user("alice", annotations=DRY_RUN)
    bed.settle()
    assert "would do: take over user alice" in bed.message("LldapUser", "alice")
    assert bed.mutations() == []


def test_dry_run_sees_membership_added_since_the_last_resync(bed):
    bed.user("alice")
    bed.group("payroll")
    bed.settle()
    Directory(bed).add("alice", "payroll")
    bed.user("alice", disabled=True, annotations=DRY_RUN)
    bed.settle()
    assert "take alice out of payroll" in bed.message("LldapUser", "alice")


def test_dry_run_predicts_email_conflict(bed):
    Directory(bed).make_user("bob")
    bed.user("alice", email="bob@by-hand.example", annotations=DRY_RUN)
    bed.settle()
    assert "it would fail: EmailConflict" in bed.message("LldapUser", "alice")
