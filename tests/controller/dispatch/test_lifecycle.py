"""Tests for behaviour that all kinds share: pause, dry-run, other instances and lldap outages."""

import pytest

from controller.api import DRY_RUN_ANNOTATION, PAUSED_ANNOTATION, UNTOUCHED
from controller.configuration.values import Adoption
from sandbox.lldap.exchange import Response
from sandbox.lldap.faults import answer, on, refuse
from tests.support.accounts import attributes
from tests.support.edits import condition, go_on, pause, relabel, status_writes
from tests.support.groups import drop_attribute, rename_by_hand

VERIFIED = ("True", "Verified")


def would(do):
    end = f"Remove the annotation {DRY_RUN_ANNOTATION} to end the dry run"
    return f"dry-run: would do: {do}. {end}"


# --- pausing -------------------------------------------------------------------------------------


def test_pausing_and_resuming_preserves_status_of_ready_condition(bed):
    bed.user("alice")
    bed.settle()
    before = condition(bed)
    bed.clock.advance(60)
    pause(bed, "LldapUser", "alice")
    words = "team-a/alice is paused: nothing is done for it until the annotation "
    words += f"{PAUSED_ANNOTATION} is removed"
    assert condition(bed) == {**before, "reason": "Paused", "message": words}
    bed.clock.advance(60)
    go_on(bed, "LldapUser", "alice")
    assert condition(bed) == before


@pytest.mark.parametrize(
    ("annotation", "reason"), [(PAUSED_ANNOTATION, "Paused"), (DRY_RUN_ANNOTATION, "DryRun")]
)
def test_built_in_group_keeps_extra_members_while_paused_or_in_dry_run(
    bed, directory, annotation, reason
):
    def change(patch):
        bed.merge("LldapGroup", "default--lldap-admin", patch, "lldap-system")
        bed.settle()

    directory.make_user("boss", "lldap_admin")
    bed.run(610, step=10)
    change({"spec": {"exactMembers": True}})
    change({"metadata": {"annotations": {annotation: "true"}}})
    bed.run(700, step=10)
    assert bed.ready("LldapGroup", "default--lldap-admin", "lldap-system") == ("True", reason)
    assert "boss" in directory.members("lldap_admin")
    change({"metadata": {"annotations": {annotation: None}}})
    bed.run(80, step=10)
    assert "boss" not in directory.members("lldap_admin")


# --- dry-run -------------------------------------------------------------------------------------

DRY = {DRY_RUN_ANNOTATION: "true"}


def test_dry_run_writes_nothing_to_lldap_on_create_adopt_or_delete(bed, directory):
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    directory.make_user("bob")
    before = directory.dump()
    bed.clear_logs()
    # Without dry-run, the account alice would be created and the account bob would be adopted.
    bed.user("alice", annotations=DRY)
    bed.user("bob", annotations=DRY)
    bed.user("carol", annotations=DRY, attributes=[{"name": "phone", "value": ["1"]}])
    bed.settle()
    assert bed.message("LldapUser", "alice") == would("create user alice")
    assert "take over user bob" in bed.message("LldapUser", "bob")
    assert "it would fail: DependencyNotReady" in bed.message("LldapUser", "carol")
    for name in ("alice", "bob", "carol"):
        assert bed.ready("LldapUser", name) == ("True", "DryRun")
        bed.delete("LldapUser", name)
    bed.settle()
    for name in ("alice", "bob", "carol"):
        assert not bed.exists("LldapUser", name)
    assert bed.mutations() == []
    assert directory.dump() == before


def test_dry_run_reports_lldap_outage_and_shows_plan_after_recovery(bed):
    bed.lldap.hooks.append(refuse)
    bed.start()
    bed.user("alice", annotations=DRY)
    bed.settle()
    assert bed.ready("LldapUser", "alice") == ("True", "DryRun")
    assert "it would fail: LldapUnavailable" in bed.message("LldapUser", "alice")
    bed.lldap.hooks.clear()
    bed.run(10)
    assert bed.message("LldapUser", "alice") == would("create user alice")


@pytest.mark.parametrize(("kind", "name"), [("LldapUser", "alice"), ("LldapGroup", "team")])
def test_deletion_waits_until_dry_run_annotation_is_removed(bed, kind, name):
    bed.user("alice")
    bed.group("Team")
    bed.settle()
    bed.annotate(kind, name, "dry-run")
    bed.delete(kind, name)
    bed.clear_logs()
    bed.run(60)
    assert bed.ready(kind, name) == ("True", "DryRun")
    assert bed.mutations() == []
    bed.annotate(kind, name, "dry-run", None)
    bed.settle()
    assert not bed.exists(kind, name)


# --- reconcile-at --------------------------------------------------------------------------------


def test_reconcile_at_annotation_rereads_lldap_and_repairs_drift(bed, directory):
    bed.schema("phone")
    bed.schema("badge")
    bed.user("alice", attributes=attributes(phone=["1"]))
    bed.group("Team")
    bed.membership("alice", "Team")
    bed.settle()
    before = directory.kept()

    def repaired(kind, name):
        assert directory.kept() != before
        bed.clear_logs()
        bed.annotate(kind, name, "reconcile-at", "now")
        bed.settle()
        assert directory.kept() == before
        return bed.operations()

    directory.set_attribute("alice", "phone", "2")
    assert repaired("LldapUser", "alice") == ["user", "updateUser", "user"]
    rename_by_hand(bed, "Team", "Crew")
    assert repaired("LldapGroup", "team") == ["group", "updateGroup", "group"]
    directory.remove("alice", "Team")
    assert repaired("LldapMembership", "alice-team") == ["user", "addUserToGroup"]
    drop_attribute(bed, "badge")
    assert repaired("LldapAttributeSchema", "user-badge") == ["schema", "addUserAttribute"]


# --- other instances -----------------------------------------------------------------------------


def forge_instance(bed, kind, name):
    bed.forge(kind, name, {"instance": "other"})


def test_object_of_other_instance_waits_and_suggests_release_command(bed, directory):
    bed.user("alice", annotations={PAUSED_ANNOTATION: "true"})
    bed.settle()
    forge_instance(bed, "LldapUser", "alice")
    go_on(bed, "LldapUser", "alice")
    assert bed.ready("LldapUser", "alice") == ("False", "HeldByOtherInstance")
    assert "the operator of instance other" in bed.message("LldapUser", "alice")
    bed.run(110, step=10)
    assert "HeldByOtherInstance" not in bed.events.reasons()
    bed.run(60, step=10)
    told = [note for _, _, reason, note in bed.events.seen if reason == "HeldByOtherInstance"]
    where = "--lldap-instance other --namespace team-a"
    command = f"`kubectl lldap release {where} --moved --object lldapuser/alice`"
    assert told[0].endswith(command)
    assert command in bed.message("LldapUser", "alice")
    assert not directory.has_user("alice")
    bed.forge("LldapUser", "alice", {"instance": None})
    bed.settle()
    assert bed.ready("LldapUser", "alice") == VERIFIED


def test_deleting_membership_or_schema_of_other_instance_keeps_it_in_lldap(bed, directory):
    """Memberships and attributes have no owner attribute, so they stay despite policy Delete."""
    bed.user("alice")
    bed.group("Team")
    bed.membership("alice", "Team")
    bed.schema("phone", deletionPolicy="Delete")
    bed.settle()
    objects = [("LldapMembership", "alice-team"), ("LldapAttributeSchema", "user-phone")]
    before = directory.kept()
    for kind, name in objects:
        forge_instance(bed, kind, name)
    bed.clear_logs()
    for kind, name in objects:
        bed.delete(kind, name)
    bed.settle()
    for kind, name in objects:
        assert not bed.exists(kind, name)
    # The only write removes the LldapMembership from the account's record of grants.
    assert bed.mutations() == ["updateUser"]
    assert directory.kept() == before
    assert bed.events.reasons().count("LeftAlone") == 2


@pytest.mark.parametrize("annotation", [PAUSED_ANNOTATION, DRY_RUN_ANNOTATION])
def test_instance_label_change_has_no_effect_until_pause_or_dry_run_ends(
    bed, directory, annotation
):
    bed.user("alice")
    bed.settle()
    bed.annotate("LldapUser", "alice", annotation)
    bed.settle()
    bed.clear_logs()
    relabel(bed, "alice", "other")
    assert bed.mutations() == []
    assert bed.api_writes() == []
    assert directory.owner_attr("alice") is not None
    bed.annotate("LldapUser", "alice", annotation, None)
    bed.settle()
    assert directory.owner_attr("alice") is None
    obj = bed.get("LldapUser", "alice")
    assert obj["metadata"].get("finalizers", []) == []
    assert obj["status"] == UNTOUCHED


# --- short-lived objects ------ ------------------------------------------------------------------


def test_users_deleted_right_after_creation_leave_no_accounts_or_objects(bed, directory):
    bed.settle()
    names = [f"user{number}" for number in range(40)]
    for number, name in enumerate(names):
        bed.user(name)
        if number % 3 == 0:
            bed.step()
        bed.delete("LldapUser", name)
    bed.settle(200)
    bed.run(60, step=10)
    assert not any(directory.has_user(name) for name in names)
    assert not any(bed.exists("LldapUser", name) for name in names)
    assert bed.operator.queues["LldapUser"].idle()


# --- lldap is down -------------------------------------------------------------------------------


def test_lldap_outage_makes_only_new_or_changed_users_not_ready(bed):
    for number in range(5):
        bed.user(f"user{number}")
    bed.settle()
    bed.lldap.hooks.append(refuse)
    for name in ("new", "user0"):
        bed.user(name, displayName="changed")
    bed.settle()
    waiting = {"user0", "new"}
    assert bed.ready("LldapUser", "new") == ("False", "LldapUnavailable")
    bed.clear_logs()
    bed.run(900, step=5)
    assert [path.split("/")[-2] for _, path in bed.api_writes()] == ["default--lldap-admin"]
    for number in range(1, 5):
        assert bed.ready("LldapUser", f"user{number}") == VERIFIED
    bed.lldap.hooks.clear()
    bed.run(7)
    for name in waiting:
        assert bed.ready("LldapUser", name) == VERIFIED


def test_unchanged_user_stays_ready_when_operator_restarts_during_lldap_outage(bed):
    bed.user("alice")
    bed.user("bob")
    bed.settle()
    bed.lldap.hooks.append(refuse)
    bed.start()
    bed.user("bob", displayName="Bob")
    bed.user("carol")
    bed.settle()
    bed.clear_logs()
    bed.run(300, step=5)
    assert [path.split("/")[-2] for _, path in bed.api_writes()] == ["default--lldap-admin"]
    assert bed.ready("LldapUser", "alice") == VERIFIED
    for name in ("bob", "carol"):
        assert bed.ready("LldapUser", name) == ("False", "LldapUnavailable")
    bed.lldap.hooks.clear()
    bed.run(7)
    for name in ("alice", "bob", "carol"):
        assert bed.ready("LldapUser", name) == VERIFIED


def test_lldap_http_500_for_one_user_does_not_block_other_users(bed):
    """The failure also must not make the operator log in again or keep listing all users."""
    bed.settle()
    broken = Response.of_text(500, "panicked")

    def poisoned(call, forward):
        return broken if b'"poison' in call.data and b"createUser" in call.data else forward(call)

    bed.lldap.hooks.append(poisoned)
    bed.user("poison")
    bed.settle()
    bed.clear_logs()
    reads = []
    for number in range(30):
        bed.user(f"user{number}")
        bed.run(10, step=5)
        assert bed.ready("LldapUser", f"user{number}") == VERIFIED
        reads = [op for op in bed.operations() if op == "users"]
    assert bed.ready("LldapUser", "poison") == ("False", "LldapUnavailable")
    # The retries for the failing user did not cause repeated reads of all users.
    assert len(reads) <= 1
    assert logins(bed) == 0


# --- privileges ----------------------------------------------------------------------------------


def logins(bed):
    return sum(op == "/auth/simple/login" for op in bed.operations())


def test_persistent_http_401_on_one_endpoint_causes_no_login_storm(bed):
    """lldap refuses one endpoint even with a new token, although the operator is an admin."""
    bed.secret("s", b"correct horse battery")
    bed.settle()
    refused = answer(Response.of_text(401, "Unauthorized: `Not authorized`"))
    bed.lldap.hooks.append(on("/auth/opaque/register/start", refused, times=10**6))
    bed.clear_logs()
    bed.user("alice", passwordPolicy="Manage", passwordSecretRef={"name": "s", "key": "password"})
    bed.run(300, step=1)
    assert bed.ready("LldapUser", "alice") == ("False", "Forbidden")
    assert logins(bed) < 5
    starts = [op for op in bed.operations() if op == "/auth/opaque/register/start"]
    # The back-off grows, so five minutes bring few retries.
    assert len(starts) < 40
    bed.user("bob")
    bed.settle()
    assert bed.ready("LldapUser", "bob") == VERIFIED


def test_operator_without_admin_privileges_reports_forbidden_without_logging_in_again(
    bed, directory
):
    """The old token keeps its privileges, so the operator learns of the loss by reading lldap."""
    names = [f"user{number}" for number in range(20)]
    for name in names:
        bed.user(name)
    bed.settle(100)
    directory.remove("admin", "lldap_admin")
    directory.add("admin", "lldap_password_manager")
    bed.run(700, step=5)
    bed.clear_logs()
    for name in names:
        bed.user(name, displayName="changed")
    bed.run(300, step=1)
    assert {bed.ready("LldapUser", name) for name in names} == {("False", "Forbidden")}
    assert bed.mutations() == []
    assert logins(bed) == 0
    assert status_writes(bed) == 20
    directory.add("admin", "lldap_admin")
    bed.run(10)
    assert {bed.ready("LldapUser", name) for name in names} == {VERIFIED}


def test_control_characters_in_group_name_are_escaped_in_conditions(bed):
    bed.user("eva", groups=["red\x1b[31m\ncrew"])
    bed.run(70, step=10)
    memberships = bed.admin.get(bed.path("LldapMembership", "team-a", "").rstrip("/"))["items"]
    objects = [bed.get("LldapUser", "eva"), *memberships]
    said = "".join(c["message"] for each in objects for c in each["status"]["conditions"])
    assert r"red\x1b[31m\ncrew" in said
    assert said.isprintable()
