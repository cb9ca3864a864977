"""Tests that the LldapUser of a protected account stays Terminating instead of leaving an admin."""

import pytest

from controller.reconcilers.common.namespaces import NAMESPACE_CHECK_SECONDS
from controller.reconcilers.massdeletion.wait import QUIET_SECONDS
from tests.support import manifestfiles, planning
from tests.support.bed import Bed
from tests.support.commandline import run_on
from tests.support.directory import Directory
from tests.support.kubebed import status_answer

USER = "LldapUser"
PROTECTED = ("False", "ProtectedAccount")


@pytest.fixture
def bed():
    """Return a bed on which ann is in staff by her spec, and was made an admin in lldap."""
    bed = Bed(installed=True)
    bed.group("staff")
    bed.user("ann", groups=["staff"])
    bed.run(1)
    Directory(bed).add("ann", "lldap_admin")
    return bed


def test_deletion_waits_with_both_remedies_after_the_groups_of_the_spec_have_ended(bed):
    bed.delete(USER, "ann")
    bed.run(4)
    assert Directory(bed).members("staff") == set()
    bed.clear_logs()
    bed.run(700, step=NAMESPACE_CHECK_SECONDS)
    assert bed.ready(USER, "ann") == PROTECTED
    message = bed.message(USER, "ann")
    assert "user ann is in a built-in group of lldap (lldap_admin)" in message
    assert "set disabled: true" in message
    assert "set deletionPolicy: Retain" in message
    assert bed.mutations() == []
    warnings = [each[2] for each in bed.events.seen if each[:2] == ("LldapUser ann", "Warning")]
    assert warnings == ["ProtectedAccount"]


def test_removal_from_the_built_in_group_ends_the_wait_and_deletes_the_account(bed):
    bed.delete(USER, "ann")
    bed.run(5)
    Directory(bed).remove("ann", "lldap_admin")
    bed.run(NAMESPACE_CHECK_SECONDS)
    assert not bed.exists(USER, "ann")
    assert not Directory(bed).has_user("ann")


@pytest.mark.parametrize("command", ["disable", "enable"])
def test_command_for_an_admin_whose_deletion_waits_names_the_step_that_ends_it(bed, command):
    bed.delete(USER, "ann")
    bed.run(5)
    ran = run_on(bed, command, "ann")
    assert (ran.code, "set disabled: true" in ran.said) == (1, True), ran.said
    assert "when it is gone" not in ran.said


def test_wait_goes_on_if_the_namespace_check_fails(bed):
    failure = status_answer(500, "InternalError")
    bed.api_transport.before = lambda call: failure if call.method == "POST" else None
    bed.delete(USER, "ann")
    bed.run(60, step=NAMESPACE_CHECK_SECONDS)
    assert bed.ready(USER, "ann") == PROTECTED


@pytest.mark.parametrize("gap", [0, 10])
def test_mass_deletion_leaves_the_account_alone_so_that_it_can_be_undone(bed, gap):
    uuid = Directory(bed).uuid("ann")
    bed.user("bob")
    bed.run(NAMESPACE_CHECK_SECONDS)
    for kind, name in ((USER, "ann"), (USER, "bob"), ("LldapGroup", "staff")):
        bed.delete(kind, name)
        bed.run(gap)
    bed.run(5)
    assert not bed.exists(USER, "ann")
    assert "LeftAlone" in bed.events.reasons()

    bed.group("staff")
    bed.user("ann", groups=["staff"])
    bed.start()
    Directory(bed).remove("ann", "lldap_admin")
    bed.run(120, step=30)
    assert (Directory(bed).uuid("ann"), Directory(bed).members("staff")) == (uuid, {"ann"})


def test_deletion_asks_for_no_admin_while_it_may_still_become_a_mass_deletion(bed):
    bed.run(NAMESPACE_CHECK_SECONDS)
    bed.delete(USER, "ann")
    bed.run(QUIET_SECONDS - 1)
    assert "ProtectedAccount" not in bed.events.reasons()
    bed.run(1)
    assert "ProtectedAccount" in bed.events.reasons()


def retain(bed):
    bed.user("ann", groups=["staff"], deletionPolicy="Retain")


def rename(bed):
    bed.user("ann", object="renamed")


def delete_namespace(bed):
    bed.delete_namespace("team-a")


def uninstall(bed):
    bed.delete_namespace("lldap-system")


@pytest.mark.parametrize("while_waiting", [False, True])
@pytest.mark.parametrize("step", [retain, rename, delete_namespace, uninstall])
def test_deletion_ends_and_keeps_the_account(bed, step, while_waiting):
    if step is uninstall:
        # The operator's Pods keep its namespace Terminating for a while.
        bed.secret("pod", "value", "lldap-system")
        bed.merge("Secret", "pod", {"metadata": {"finalizers": ["a.example/b"]}}, "lldap-system")
    if not while_waiting:
        step(bed)
    bed.delete(USER, "ann")
    bed.run(5)
    if while_waiting:
        assert bed.ready(USER, "ann") == PROTECTED
        step(bed)
        bed.run(NAMESPACE_CHECK_SECONDS)
    assert not bed.exists(USER, "ann")
    assert "ann" in Directory(bed).members("lldap_admin")


def test_dry_run_and_plan_predict_the_wait(bed):
    said = planning.report(bed, [manifestfiles.group("staff")], "--prune")
    assert [(each["object"], each["reason"]) for each in said["blocked"]] == [
        ("LldapUser team-a/ann", "ProtectedAccount")
    ]
    bed.annotate(USER, "ann", "dry-run")
    bed.delete(USER, "ann")
    bed.run(5)
    assert "wait until user ann is no longer in lldap_admin" in bed.message(USER, "ann")


def test_access_names_no_end_for_a_protected_account_in_its_deletion_delay(bed):
    bed.start(settings={"deletion_delay_seconds": 60})
    bed.delete(USER, "ann")
    bed.run(5)
    ran = run_on(bed, "access", "--user=ann")
    assert "lldap_admin" in ran.said
    assert f"{bed.clock.now():%Y-%m-%d}" not in ran.said
