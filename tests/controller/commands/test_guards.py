"""Tests for how commands report and handle the safeguards of the `one-admin` setup.

The safeguards include the recycle bin, the deletion delay and the hold.
"""

import datetime
import json
import re

import pytest

from controller.access.lockout import count_pending_lock_outs
from controller.api import PAUSED_ANNOTATION
from controller.commands.cluster.connections import OperatorDeployment
from controller.commands.doctor.deployment import check_deployment
from controller.commands.doctor.findings import DoctorFindings
from controller.ownership.recyclestate import format_time
from sandbox.lldap.faults import refuse
from tests.controller.commands.staff import BOSS, OTHERS, PEOPLE, person, run_doctor, staffed_bed
from tests.controller.reconcilers.recyclebin.helpers import purge
from tests.support import planning
from tests.support.access import groups_of
from tests.support.accounts import attributes
from tests.support.bed import ADMIN_PASSWORD, Bed
from tests.support.commandline import BedServers, settings_of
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
    in_bin,
    restart,
    wait,
)


@pytest.fixture
def bed():
    return staffed_bed()


def doctor(bed):
    """Return the findings of `doctor --strict`, or "" if the command exits with 0."""
    code, said = run_doctor(bed, "--strict")
    return said if code else ""


def test_commands_report_mass_deletion_as_held_until_confirmed(bed):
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
    code, said = command(bed, "deletions")
    assert (code, said.splitlines()[-1], doctor(bed)) == (0, "no deletion is held", "")
    assert not Directory(bed).has_group("staff")


def test_plan_counts_recent_deletions_toward_mass_deletion_threshold(bed):
    for name in PEOPLE[:2]:
        bed.delete(USER, name)
    wait(bed, 200)
    assert "held until" in planning.plan(bed, [BOSS, group("staff")], "--prune")[1]
    wait(bed, 200)
    assert "held until" not in planning.plan(bed, [BOSS, group("staff")], "--prune")[1]


@pytest.mark.parametrize(("scope", "is_held"), [("Cluster", True), ("Namespace", False)])
def test_plan_counts_deletions_of_other_namespaces_only_with_cluster_scope(bed, scope, is_held):
    bed.user("app", namespace="apps")
    wait(bed)
    bed.delete(USER, "app", "apps")
    wait(bed)
    files = [BOSS, group("staff"), user(PEOPLE[0])]
    said = planning.plan(bed, files, "--prune", f"--lldap-mass-deletion-scope={scope}")[1]
    assert "ben" in said
    assert ("held until" in said) is is_held


@pytest.mark.parametrize(
    "spec", [None, {"disabled": True}, {"groups": []}, {"expiresAt": "2999-01-01"}], ids=str
)
def test_plan_warns_when_change_would_remove_last_admin(bed, spec):
    files = OTHERS + ([BOSS | {"spec": BOSS["spec"] | spec}] if spec else [])
    first = planning.lines(bed, files, "--prune")[0]
    assert first.startswith("! boss")
    assert "but the operator" in first
    Directory(bed).make_user("deputy", "lldap_admin")
    assert not planning.lines(bed, files, "--prune")[0].startswith("!")


@pytest.mark.parametrize("may_read_secrets", [True, False])
def test_plan_reports_deletion_of_generated_secret_when_user_object_is_renamed(
    bed, may_read_secrets
):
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


def test_recreate_restores_named_or_all_accounts_deleted_in_lldap(bed):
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


def test_doctor_reports_reverted_group_removal_until_spec_is_edited_or_week_passes(bed):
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


@pytest.mark.parametrize(("policy", "label"), [("Ignore", "ACTION"), ("GenerateOnce", "note")])
def test_doctor_reports_reenabled_account_until_new_password_is_set(bed, policy, label):
    """With GenerateOnce the account has a first password, so only the person has to act."""
    for disabled in (True, False):
        planning.apply(bed, [person("ann", disabled=disabled, passwordPolicy=policy)])
    assert re.search(f"^{label} +destroyed passwords: .* ann$", run_doctor(bed)[1], re.MULTILINE)
    bed.lldap.set_password("ann", "a new one of her own")
    assert "destroyed passwords" not in run_doctor(bed)[1]


@pytest.mark.parametrize(("kind", "name"), [(USER, "ann"), (GROUP, "unused")])
def test_deletion_in_its_delay_fails_strict_doctor_only_once_it_is_overdue(bed, kind, name):
    planning.apply(bed, [group("unused")])
    bed.delete(kind, name)
    bed.run(3)
    code, said = run_doctor(bed, "--strict")
    assert code == 0, said
    assert re.search(rf"^note +recycle bin: \w+ {name} ", said, re.MULTILINE)
    # The delay ends while the operator does not run.
    bed.clock.advance(PAST_THE_DELAY)
    assert re.search(rf"^ACTION +recycle bin: \w+ {name} ", doctor(bed), re.MULTILINE)
    wait(bed)
    assert doctor(bed) == ""


@pytest.mark.parametrize(("is_first_account", "label"), [(True, "note"), (False, "ACTION")])
def test_lack_of_an_admin_is_a_note_only_if_operator_has_lldaps_first_account(
    is_first_account, label
):
    bed = Bed()
    bed.clock.advance(1 if is_first_account else 300)
    with bed.lldap.database() as store:
        store.create_user("kubernetes", "kubernetes@lldap.invalid", "")
        store.add_member("kubernetes", 1)
        store.delete_user("admin")
    bed.lldap.set_password("kubernetes", ADMIN_PASSWORD)
    said = run_doctor(bed, LLDAP_ADMIN_USERNAME="kubernetes")[1]
    assert re.search(f"^{label} +admins: lldap has no admin", said, re.MULTILINE), said


def test_doctor_refers_to_the_status_for_a_destroyed_password_under_initial_only(bed):
    bed.secret("first", "the first password")
    login = {"passwordPolicy": "InitialOnly", "passwordSecretRef": {"name": "first"}}
    for disabled in (False, True, False):
        planning.apply(bed, [person("ann", disabled=disabled, **login)])
    assert "for ann, do what the LldapUser's Ready message says" in doctor(bed)
    assert "put a new password into its Secret, and run `kubectl -n" in bed.message(USER, "ann")


def test_doctor_notes_application_account_that_lost_its_only_group(bed):
    bed.user("app", passwordPolicy="Generate")
    bed.membership("app", "lldap_strict_readonly", name="reads")
    wait(bed)
    assert "applications" not in run_doctor(bed)[1]
    bed.delete("LldapMembership", "reads")
    wait(bed)
    code, said = run_doctor(bed, "--strict")
    assert (code, "app (in no group)" in said) == (0, True)


def test_doctor_reports_changed_virtual_group_namespace_as_first_finding(bed):
    bed.start()
    wait(bed)
    assert doctor(bed).startswith(
        "ACTION  LLDAP_VIRTUAL_GROUP_NAMESPACE: it is lldap-system, but it was people"
    )


@pytest.mark.parametrize(
    ("fault", "restarts"), [("down", False), ("down", True), ("password", True)]
)
def test_doctor_reports_when_running_operator_cannot_reach_or_log_in_to_lldap(bed, fault, restarts):
    def check():
        findings, deployment = (
            DoctorFindings(),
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
            deployment, BedServers(bed).config, bed.admin, findings, None, reaches_lldap=True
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


def test_retained_account_is_no_longer_listed_as_disabled_after_password_is_set(bed):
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


def test_commands_and_conditions_say_when_referenced_group_is_in_recycle_bin(bed):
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


def test_purge_completes_attribute_deletion_after_last_account_with_value_is_purged(bed):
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


def test_purge_sends_nothing_more_after_the_read_for_an_attribute_has_failed(bed):
    bed.schema("room", deletionPolicy="Delete")
    planning.apply(bed, [person(each, attributes=attributes(room=["7"])) for each in PEOPLE])
    for name in PEOPLE:
        bed.delete(USER, name)
    bed.delete("LldapAttributeSchema", "user-room")
    wait(bed)
    seen = []

    def fail_after_deletion(call, forward):
        answer = refuse if "deleteUser" in seen else lambda *_: forward(call)
        seen.append(call.operation)
        return answer(call, forward)

    bed.lldap.hooks.append(fail_after_deletion)
    code, said = command(bed, "purge", "--user", *PEOPLE)
    assert (code, "attribute room is left for you to delete" in said) == (1, True)
    assert len(seen) - seen.index("deleteUser") == 2


def test_doctor_reports_disabled_user_that_can_still_log_in_while_paused(bed):
    bed.annotate(USER, "ann", PAUSED_ANNOTATION)
    planning.apply(bed, [person("ann", disabled=True)])
    assert "but can still log in: ann" in doctor(bed)
    assert count_pending_lock_outs(bed.operator.reconcilers.cache_view()) == 1


def test_doctor_reports_reverted_email_change_until_spec_email_is_updated(bed):
    Directory(bed).edit("ann", mail="new@example.org")
    wait(bed)
    assert "write the new address into spec.email. Ask ann for that address" in doctor(bed)
    planning.apply(bed, [person("ann", email="new@example.org")])
    assert doctor(bed) == ""


def test_doctor_names_restore_as_possible_cause_of_account_that_was_created_again(bed):
    backup = bed.lldap.snapshot()
    planning.apply(bed, [person("sven", passwordPolicy="Generate")])
    bed.lldap.restore(backup)
    wait(bed)
    assert re.search(
        "sven: the account was deleted.*\n.*restored.*back in former groups", doctor(bed)
    )


def test_doctor_notes_expiries_of_next_two_weeks_without_failing(bed):
    def after(days):
        return format_time(bed.clock.now() + datetime.timedelta(days=days))

    soon, later = after(1), after(13)
    bed.membership("cem", "staff", expiresAt=soon)
    planning.apply(bed, [person("ann", expiresAt=later), person("ben", expiresAt=after(15))])
    code, said = run_doctor(bed, "--strict")
    assert code == 0
    assert re.findall(r"(\S+) expires at (\S+)", said) == [
        ("people/cem-staff", soon),
        ("people/ann", later),
    ]


def test_doctor_says_during_outage_which_lock_outs_are_waiting(bed):
    planning.apply(bed, [person("ann", disabled=True)])
    wait(bed)
    bed.lldap.hooks.append(refuse)
    planning.apply(bed, [person("ben", disabled=True), person("cem", displayName="Cem")])
    wait(bed, 700)
    assert "may be able to log in: people/ben\n" in doctor(bed)
    bed.lldap.hooks.clear()
    wait(bed, 100)
    assert doctor(bed) == ""


def test_access_shows_end_of_deletion_delay_but_no_end_for_held_deletion(bed):
    def rows():
        return {each["user"]: each for each in json.loads(command(bed, *listing)[1])}

    listing = "access", "--group", "staff", "--output", "json"
    bed.delete(USER, "ann")
    wait(bed, 100)
    bed.delete(GROUP, "staff")
    wait(bed)
    ends = {name: format_time(state.lock_out_at) for name, (_, state) in in_bin(bed).items()}
    assert (rows()["ann"]["until"], rows()["ben"]["until"]) == (ends["ann"], ends["staff"])
    assert "the user can still log in until the deletion takes effect" in rows()["ann"]["reasons"]
    bed.delete(USER, "ben")
    bed.delete(USER, "cem")
    wait(bed)
    assert [each["until"] for each in rows().values()] == [None] * 3


@pytest.mark.parametrize("has_bin", [True, False], ids=["recycle bin", "delay only"])
def test_access_shows_when_deletions_end_direct_and_included_memberships(bed, has_bin):
    """`all` includes `staff` through `office`. Only cem is in `all` for another reason too."""
    no_bin = {"LLDAP_RECYCLE_BIN_SECONDS": "0", "LLDAP_MASS_DELETION_THRESHOLD": "0"}
    settings = {} if has_bin else no_bin
    restart(bed, **settings)
    including = [group("office", includeGroups=["staff"]), group("all", includeGroups=["office"])]
    planning.apply(bed, [*including, person("cem", groups=["staff", "all"])])
    wait(bed, 100)

    def delete(kind, name):
        bed.delete(kind, name)
        bed.settle()
        end = bed.clock.now() + datetime.timedelta(minutes=5)
        wait(bed, 100)
        return pytest.approx(end.timestamp(), abs=2)

    def ends():
        environ = ONE_ADMIN | settings_of(bed) | settings
        rows = json.loads(command(bed, "access", "--output", "json", environ=environ)[1])
        return {
            (each["user"], each["group"]): datetime.datetime.fromisoformat(until).timestamp()
            for each in rows
            if (until := each["until"])
        }

    user_end = delete(USER, "ann")
    group_end = delete(GROUP, "staff")
    assert ends() == {
        **{("ann", each): user_end for each in ("staff", "office", "all")},
        **{("ben", each): group_end for each in ("staff", "office", "all")},
        **{("cem", each): group_end for each in ("staff", "office")},
    }
    wait(bed, 220)
    assert [set(groups_of(bed, each)) for each in ("ben", "cem")] == [set(), {"all"}]


def test_plan_warns_when_user_is_disabled_in_cluster_but_not_in_manifest(bed):
    assert command(bed, "disable", "ann", "--yes")[0] == 0
    assert "but its file does not say so" in planning.plan(bed, OTHERS)[1]
    assert planning.lines(bed, [person("ann", disabled=True)]) == ["nothing to do"]


def test_doctor_advises_recreating_deleted_namespace_and_plan_reports_no_undone_change(bed):
    bed.delete_namespace("people")
    wait(bed)
    assert "`kubectl create namespace people`" in command(bed, "doctor")[1]
    admins = group("default--lldap-admin", displayName="lldap_admin")
    assert "undid" not in planning.plan(bed, [admins, BOSS])[1]


def test_reset_password_waits_and_succeeds_when_lldap_goes_down_midway(bed):
    def fail_for_a_while(call, forward):
        is_down = not has_own_password(bed, "ann") and bed.clock.monotonic() < end
        return refuse(call, forward) if is_down else forward(call)

    planning.apply(bed, [person("ann", passwordPolicy="GenerateOnce")])
    end = bed.clock.monotonic() + 30
    bed.lldap.hooks.append(fail_for_a_while)
    code, said = command(bed, "reset-password", "ann", "--yes")
    assert (code, bed.login("ann", said.split()[-1])) == (0, 200)
    assert bed.clock.monotonic() >= end
