"""What the commands say and do about the guards of the setup for one admin."""

import pytest

from controller.access.lockout import count_pending_lock_outs
from controller.api import PAUSED_ANNOTATION
from controller.commands.cluster.connections import OperatorDeployment
from controller.commands.doctor.deployment import check_deployment
from controller.commands.doctor.findings import Findings
from sandbox.lldap.faults import refuse
from tests.controller.commands.staff import BOSS, OTHERS, PEOPLE, person, run_doctor, staffed_bed
from tests.controller.reconcilers.recyclebin.helpers import purge
from tests.support import planning
from tests.support.access import groups_of
from tests.support.accounts import attributes
from tests.support.commandline import BedServers
from tests.support.directory import Directory
from tests.support.docsetups import ONE_ADMIN, reconciler_settings
from tests.support.kubebed import status_answer
from tests.support.manifestfiles import group, user
from tests.support.oneadmin import (
    GROUP,
    PAST_THE_DELAY,
    USER,
    command,
    has_own_password,
    held,
    restart,
    wait,
)


@pytest.fixture
def bed():
    return staffed_bed()


def doctor(bed):
    """What `doctor` says, if anything needs attention."""
    code, said = run_doctor(bed, "--strict")
    return said if code else ""


def test_a_mass_deletion_is_loud_from_the_plan_until_it_is_confirmed(bed):
    bed.start(settings=reconciler_settings(ONE_ADMIN), poll_seconds=0)
    assert doctor(bed) == ""
    said = planning.lines(bed, [BOSS], "--prune")
    assert "- ann move to the recycle bin; held until you confirm; " in "".join(said)
    assert "held accounts can still log in" in said[-2]
    for each in OTHERS:
        bed.delete(each["kind"], each["metadata"]["name"])
    wait(bed, PAST_THE_DELAY)
    assert doctor(bed).startswith("ACTION  held deletions: these still give access: user ann")
    assert "ann (its deletion is held" in command(bed, "access")[1]
    assert "user/ann     people/ann" in command(bed, "deletions")[1]
    assert command(bed, "deletions", "--confirm", "ann", "bem")[0] == 1
    assert held(bed) == {*PEOPLE, "staff"}
    assert command(bed, "deletions", "--confirm", "Ann", "user/ben")[0] == 0
    bed.run(1)
    assert [has_own_password(bed, each) for each in PEOPLE] == [False, False, True]
    assert command(bed, "deletions", "--confirm-all")[0] == 0
    bed.settle()
    assert (command(bed, "deletions"), doctor(bed)) == ((0, "no deletion is held\n"), "")
    assert not Directory(bed).has_group("staff")


def test_plan_counts_the_deletions_of_the_last_delay(bed):
    for name in PEOPLE[:2]:
        bed.delete(USER, name)
    wait(bed, 200)
    assert "held until" in planning.plan(bed, [BOSS, group("staff")], "--prune")[1]
    wait(bed, 200)
    assert "held until" not in planning.plan(bed, [BOSS, group("staff")], "--prune")[1]


@pytest.mark.parametrize(
    "spec", [None, {"disabled": True}, {"groups": []}, {"expiresAt": "2999-01-01"}], ids=str
)
def test_plan_marks_each_way_of_losing_the_last_admin(bed, spec):
    files = OTHERS + ([BOSS | {"spec": BOSS["spec"] | spec}] if spec else [])
    first = planning.lines(bed, files, "--prune")[0]
    assert first.startswith("! boss")
    assert "but the operator" in first
    Directory(bed).make_user("deputy", "lldap_admin")
    assert not planning.lines(bed, files, "--prune")[0].startswith("!")


@pytest.mark.parametrize("may_read_secrets", [True, False])
def test_plan_names_the_secret_that_a_rename_deletes(bed, may_read_secrets):
    def answer(call):
        if "secrets" in call.path and not may_read_secrets:
            return status_answer(403, "Forbidden")
        return None

    app = user("app", passwordPolicy="Generate")
    planning.apply(bed, [app])
    app["metadata"]["name"] = "svc"
    said = planning.lines(bed, [BOSS, *OTHERS, app], "--prune", answer=answer)
    advice = "Pods that mount it must switch to people/svc-password"
    assert f"- Secret people/app-password delete; {advice}" in said
    assert said[-1].endswith("1 to delete")


def test_recreate_brings_back_one_account_or_all_that_were_deleted_in_lldap(bed):
    for name in PEOPLE:
        Directory(bed).delete_user(name)
    wait(bed)
    said = planning.plan(bed, [BOSS, *OTHERS])
    assert (said[0], "still blocked: LldapUser people/ann: DeletedInLldap" in said[1]) == (0, True)
    assert said[1].endswith(" 3 blocked")
    assert "LldapUser people/ann says why" in command(bed, "access", "--user", "ann")[1]
    assert doctor(bed).endswith("people/ben, LldapUser people/cem\n1 finding needs attention")
    assert command(bed, "recreate", "ann", "boss")[0] == 1
    assert command(bed, "recreate", "ben")[0] == 0
    assert Directory(bed).members("staff") == {"ben"}
    assert command(bed, "recreate", "--all")[0] == 0
    assert Directory(bed).members("staff") == set(PEOPLE)


def test_doctor_lists_an_undone_change_until_the_edit_is_made_or_a_week_is_over(bed):
    for name in ("ann", "ben"):
        Directory(bed).remove(name, "staff")
    wait(bed)
    assert "ann was removed from staff in lldap; the operator undid that 1 time" in doctor(bed)
    assert "to make the change stay, remove staff from spec.groups" in doctor(bed)
    planning.apply(bed, [person("ann", groups=[])])
    assert groups_of(bed, "ann") == set()
    wait(bed, 6 * 86_400)
    assert doctor(bed).endswith("1 finding needs attention")
    wait(bed, 86_400)
    assert doctor(bed) == ""


@pytest.mark.parametrize("policy", ["Ignore", "GenerateOnce"])
def test_doctor_names_an_enabled_account_whose_password_was_destroyed(bed, policy):
    for disabled in (True, False):
        planning.apply(bed, [person("ann", disabled=disabled, passwordPolicy=policy)])
    assert doctor(bed).splitlines()[0].endswith(" ann")
    assert "destroyed passwords" in doctor(bed)
    bed.lldap.set_password("ann", "a new one of her own")
    assert doctor(bed) == ""


def test_doctor_names_an_application_that_lost_its_group(bed):
    bed.user("app", passwordPolicy="Generate")
    bed.membership("app", "lldap_strict_readonly", name="reads")
    wait(bed)
    assert doctor(bed) == ""
    bed.delete("LldapMembership", "reads")
    wait(bed)
    assert "app (in no group)" in doctor(bed)


def test_doctor_starts_with_the_setting_that_an_upgrade_has_lost(bed):
    bed.start()
    wait(bed)
    assert doctor(bed).startswith(
        "ACTION  LLDAP_VIRTUAL_GROUP_NAMESPACE: it is lldap-system, but it was people"
    )


@pytest.mark.parametrize(
    ("fault", "restarts"), [("down", False), ("down", True), ("password", True)]
)
def test_doctor_shows_that_the_running_operator_cannot_use_lldap(bed, fault, restarts):
    def check():
        findings, deployment = (
            Findings(),
            OperatorDeployment(
                namespace="a",
                name="b",
                service_account="c",
                image="d",
                replicas=1,
                ready_replicas=1,
            ),
        )
        check_deployment(
            deployment, BedServers(bed).config, bed.admin, findings, reaches_lldap=True
        )
        return findings.needs_attention and next(findings.lines(verbose=False))

    before = bed.lldap.snapshot()
    if fault == "down":
        bed.lldap.hooks.append(refuse)
    else:
        bed.lldap.set_password("admin", "changed in lldap alone")
    if restarts:
        restart(bed)
    wait(bed)
    assert "the operator's connection: its groups report: " in check()
    bed.lldap.hooks.clear()
    bed.lldap.restore(before)
    wait(bed, 130)
    assert not check()


def test_an_account_that_got_a_password_after_its_object_is_not_called_disabled(bed):
    planning.apply(bed, [person("ann", disabled=True, deletionPolicy="Retain")])
    bed.delete(USER, "ann")
    wait(bed)
    assert ("ann (disabled)" in command(bed, "access", "--undeclared")[1], doctor(bed)) == (
        True,
        "",
    )
    bed.lldap.set_password("ann", "set in the web UI")
    assert "ann (its object was deleted" in command(bed, "access", "--undeclared")[1]
    assert "they can still log in: ann" in doctor(bed)


def test_whatever_is_given_the_name_of_a_group_in_the_bin_says_that_it_is_there(bed):
    uuid = Directory(bed).group_uuid("staff")
    bed.delete(GROUP, "staff")
    bed.user("far", "auth", groups=["staff"])
    bed.group("all", includeGroups=["staff"])
    wait(bed, PAST_THE_DELAY)
    for said in (
        command(bed, "access", "--group", "staff")[1],
        command(bed, "access", "--user", "ann")[1],
        command(bed, "export", "--group", "staff")[1],
        planning.plan(bed, [person("dan")])[1],
        bed.condition(USER, "far", "GroupsReady", "auth")["message"],
        bed.message(GROUP, "all"),
    ):
        assert "is in the recycle bin" in said
    assert purge(bed, group=f"recycle-bin-{uuid}")[0] == 0


def test_purging_the_last_holder_deletes_the_attribute_that_waited_for_it(bed):
    bed.schema("room", deletionPolicy="Delete")
    planning.apply(bed, [person(each, attributes=attributes(room=["7"])) for each in PEOPLE])
    for name in PEOPLE:
        bed.delete(USER, name)
    bed.delete("LldapAttributeSchema", "user-room")
    wait(bed)
    for name in PEOPLE:
        assert "user attribute room" in Directory(bed).dump()
        assert purge(bed, user=name)[0] == 0
    assert "user attribute room" not in Directory(bed).dump()


def test_a_lock_out_that_a_pause_holds_up_is_reported(bed):
    bed.annotate(USER, "ann", PAUSED_ANNOTATION)
    planning.apply(bed, [person("ann", disabled=True)])
    assert "but can still log in: ann" in doctor(bed)
    assert count_pending_lock_outs(bed.operator.reconcilers.cache_view()) == 1


def test_an_undone_address_needs_attention_until_the_file_has_it(bed):
    Directory(bed).edit("ann", mail="new@example.org")
    wait(bed)
    assert "for the address, which was not recorded, and write it into spec.email" in doctor(bed)
    planning.apply(bed, [person("ann", email="new@example.org")])
    assert doctor(bed) == ""


def test_plan_warns_of_a_lock_out_that_the_file_lacks(bed):
    assert command(bed, "disable", "ann", "--yes")[0] == 0
    assert "but its file does not say so" in planning.plan(bed, OTHERS)[1]
    assert planning.lines(bed, [person("ann", disabled=True)]) == ["nothing to do"]


def test_doctor_names_a_deleted_namespace_and_plan_blames_nobody(bed):
    bed.delete_namespace("people")
    wait(bed)
    assert "`kubectl create namespace people`" in command(bed, "doctor")[1]
    admins = group("default--lldap-admin", displayName="lldap_admin")
    assert "undid" not in planning.plan(bed, [admins, BOSS])[1]


def test_a_reset_waits_through_an_outage_that_begins_halfway(bed):
    def fail_for_a_while(call, forward):
        is_down = not has_own_password(bed, "ann") and bed.clock.monotonic() < end
        return refuse(call, forward) if is_down else forward(call)

    planning.apply(bed, [person("ann", passwordPolicy="GenerateOnce")])
    end = bed.clock.monotonic() + 30
    bed.lldap.hooks.append(fail_for_a_while)
    code, said = command(bed, "reset-password", "ann", "--yes")
    assert (code, bed.login("ann", said.split()[-1])) == (0, 200)
    assert bed.clock.monotonic() >= end
