"""Tests that `doctor` reports leftover access and lost values even when all objects are Ready."""

import datetime
import re

import pytest

from controller.api import INSTANCE_LABEL
from controller.api.names import OWNER_ATTRIBUTE, RECYCLE_BIN_ATTRIBUTE
from controller.commands.doctor import command
from controller.ownership.recyclestate import format_time, recycle_state
from lldap import Target
from sandbox.lldap.exchange import Response
from sandbox.lldap.faults import answer
from tests.controller.commands.staff import person, run_doctor, staffed_bed
from tests.support import planning
from tests.support.accounts import imitate_0_6_2, only, without_dates
from tests.support.directory import Directory
from tests.support.leavers import another_lock_out_running
from tests.support.manifestfiles import group
from tests.support.oneadmin import GROUP, PAST_THE_DELAY, USER, has_own_password, wait

HEALTHY = (0, "nothing is wrong")


@pytest.fixture
def bed():
    return staffed_bed()


def strict_doctor(bed):
    """Run `doctor --strict` without letting the operator reconcile in the meantime."""
    return run_doctor(bed, "--strict")


def recycle_state_of(bed, name):
    return recycle_state(bed.operator.mirror.user(name))


def in_seconds(bed, seconds):
    return format_time(bed.clock.now() + datetime.timedelta(seconds=seconds))


def test_doctor_reports_expired_account_until_operator_locks_account_out(bed):
    """The expiry time passes before the operator's timer fires, as when the node's clock jumps."""
    planning.apply(bed, [person("ann", expiresAt=in_seconds(bed, 300))])
    assert strict_doctor(bed)[0] == 0
    bed.clock.advance(301)
    code, said = strict_doctor(bed)
    assert bed.ready(USER, "ann")[1] == "Verified"
    assert (code, "disabled or expired, but can still log in: ann\n" in said) == (1, True)
    wait(bed)
    assert strict_doctor(bed) == HEALTHY


@pytest.mark.parametrize("why", ["disabled", "deleted"])
def test_doctor_reports_locked_out_account_that_regained_group_or_password(bed, why):
    if why == "disabled":
        planning.apply(bed, [person("ann", disabled=True)])
    else:
        bed.delete(USER, "ann")
        wait(bed)
    wait(bed, PAST_THE_DELAY)
    assert strict_doctor(bed)[0] == 0
    Directory(bed).add("ann", "staff")
    code, said = strict_doctor(bed)
    assert (code, "but are still in a group: ann\n" in said) == (1, True)
    Directory(bed).remove("ann", "staff")
    bed.lldap.set_password("ann", "set in an open browser")
    code, said = strict_doctor(bed)
    assert (code, "but can still log in: ann\n" in said) == (1, True)


@pytest.mark.parametrize("has_dates", [True, False], ids=["with dates", "0.6.2"])
@pytest.mark.parametrize("why", ["disabled", "deleted", "disabled and deleted"])
def test_doctor_advises_waiting_while_only_the_logout_is_missing(bed, why, has_dates):
    if not has_dates:
        imitate_0_6_2(bed.lldap)
    disabled = [person("ann", disabled=True)]
    if why == "disabled and deleted":
        planning.apply(bed, disabled)
    if why != "disabled":
        bed.delete(USER, "ann")
        wait(bed)
        bed.clock.advance((recycle_state_of(bed, "ann").lock_out_at - bed.clock.now()).seconds - 1)
    with another_lock_out_running(bed):
        if why == "disabled":
            planning.apply(bed, disabled)
        bed.run(3)
        code, said = strict_doctor(bed)
    assert not has_own_password(bed, "ann")
    assert "can still log in" not in said
    # Without password dates, a repeated lock-out leaves no trace in lldap.
    if has_dates or why != "disabled and deleted":
        assert code == 1
        assert "but their lock-out is not complete yet: ann\n" in said
        assert "-> wait, and run doctor again" in said
        # An lldap without dates is also too old, which is the second finding.
        assert ("1 finding needs" if has_dates else "2 findings need") in said
    wait(bed)
    assert "lock-outs" not in strict_doctor(bed)[1]


def test_doctor_advises_no_restart_if_a_lock_out_ends_after_it_has_read_lldap(bed, monkeypatch):
    with another_lock_out_running(bed):
        planning.apply(bed, [person("ann", disabled=True)])
    check_base_dn = command.check_base_dn

    def finish_lock_out_first(*arguments):
        wait(bed)
        check_base_dn(*arguments)

    monkeypatch.setattr(command, "check_base_dn", finish_lock_out_first)
    _, said = strict_doctor(bed)
    assert bed.ready(USER, "ann") == ("True", "Disabled")
    assert "not complete yet: ann\n" in said
    assert "restart the operator" not in said


@pytest.mark.parametrize(
    ("hooks", "words"),
    [([], "but can still log in"), ([without_dates], "so they may be able to log in")],
    ids=["with dates", "0.6.2"],
)
def test_doctor_warns_of_a_login_if_the_lock_out_cannot_replace_the_password(bed, hooks, words):
    bed.lldap.hooks += hooks
    bed.lldap.hooks.append(only("/auth/opaque/register/finish", answer(Response(400))))
    bed.merge(USER, "ann", {"spec": {"disabled": True}})
    bed.run(3)
    code, said = strict_doctor(bed)
    assert has_own_password(bed, "ann")
    assert (code, f"{words}: ann\n" in said, "-> wait" in said) == (1, True, False)


def test_doctor_reports_disabled_account_that_was_recreated_in_lldap(bed):
    planning.apply(bed, [person("ann", disabled=True)])
    wait(bed)
    Directory(bed).delete_user("ann")
    Directory(bed).make_user("ann")
    assert "but can still log in: ann\n" in strict_doctor(bed)[1]


def test_doctor_reports_account_that_can_still_log_in_after_deletion_delay(bed):
    bed.delete(USER, "ann")
    wait(bed)
    assert "lock-outs" not in strict_doctor(bed)[1]
    bed.clock.advance(PAST_THE_DELAY)
    assert "delay in the recycle bin, but can still log in: ann\n" in strict_doctor(bed)[1]


def test_doctor_reports_disabled_user_with_mistyped_instance_label(bed):
    Directory(bed).make_user("dan")
    manifest = person("dan", disabled=True)
    manifest["metadata"]["labels"] = {INSTANCE_LABEL: "defualt"}
    planning.apply(bed, [manifest])
    code, said = strict_doctor(bed)
    assert has_own_password(bed, "dan")
    assert (code, "lock nobody out: people/dan\n" in said) == (1, True)


def test_doctor_reports_group_whose_owner_attribute_names_a_deleted_object(bed):
    planning.apply(bed, [group("media", deletionPolicy="Retain")])
    wait(bed)
    owner = Directory(bed).group_owner_attr("media")
    bed.delete(GROUP, "media")
    wait(bed)
    finding = "owned by objects that no longer exist: group media"
    assert finding not in run_doctor(bed)[1]
    Directory(bed).set_group_owner_attr("media", owner)
    assert finding in run_doctor(bed)[1]


@pytest.mark.parametrize("remedy", ["apply the file", "remove the member"])
def test_doctor_reports_member_of_retained_group_who_left_the_included_group(bed, remedy):
    media = group("media", includeGroups=["staff"], deletionPolicy="Retain")
    planning.apply(bed, [media])
    wait(bed)
    bed.delete(GROUP, "media")
    wait(bed)
    assert strict_doctor(bed) == HEALTHY
    planning.apply(bed, [person("ben", groups=[])])
    wait(bed)
    code, said = strict_doctor(bed)
    assert code == 1
    assert re.match("ACTION  group media: .* have left staff: ben\n", said)

    if remedy == "apply the file":
        planning.apply(bed, [media])
    else:
        Directory(bed).remove("ben", "media")
    wait(bed, 100)
    assert Directory(bed).members("media") == {"ann", "cem"}
    assert strict_doctor(bed) == HEALTHY


def test_doctor_reports_recycle_bin_entries_after_owner_attribute_is_deleted_from_schema(bed):
    planning.apply(bed, [group("club", deletionPolicy="Delete")])
    Directory(bed).add("ben", "club")
    bed.delete(USER, "ann")
    wait(bed)
    wait(bed, PAST_THE_DELAY)
    bed.delete(GROUP, "club")
    wait(bed)
    client = bed.operator.directory.client
    for target in Target:
        client.delete_attribute(target, OWNER_ATTRIBUTE)
    wait(bed, 100)
    code, said = strict_doctor(bed)
    assert code == 1
    assert re.search("user ann was in the recycle bin .* never delete it\n", said)
    assert re.search("group club was in the recycle bin .* It still has members\n", said)

    Directory(bed).delete_group("club")
    with bed.lldap.database() as store:
        users = store.state.users
        store.update(users, "ann", columns={}, remove=[RECYCLE_BIN_ATTRIBUTE], insert={})
    assert "recycle bin" not in strict_doctor(bed)[1]


def test_doctor_reports_warning_event_after_attribute_is_deleted_in_lldap(bed):
    schema = bed.schema("department", "User")
    wait(bed)
    assert strict_doctor(bed) == HEALTHY
    bed.operator.directory.client.delete_attribute(Target.USER, "department")
    bed.run(1300, step=100)
    ((_, kind, reason, note),) = (each for each in bed.events.seen if each[2] == "ChangeUndone")
    assert (kind, "Its values are lost" in note) == ("Warning", True)

    # The test bed only records events in memory. Post the event to the API server, as the real
    # operator would, so that `doctor` can read it.
    event = {
        "apiVersion": "events.k8s.io/v1",
        "kind": "Event",
        "metadata": {"name": "undone"},
        "regarding": {"namespace": bed.home, "uid": schema["metadata"]["uid"]},
        "eventTime": bed.clock.now().strftime("%Y-%m-%dT%H:%M:%S.%fZ"),
        "reportingController": "example.org/test",
        "reportingInstance": "test",
        "action": "Reconcile",
        "type": kind,
        "reason": reason,
    }
    bed.admin.post(f"/apis/events.k8s.io/v1/namespaces/{bed.home}/events", event)
    code, said = strict_doctor(bed)
    assert code == 1
    assert re.match("ACTION  undone changes: LldapAttributeSchema .*department: .* deleted", said)
