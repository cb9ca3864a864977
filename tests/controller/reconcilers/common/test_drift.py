"""Tests how the status and events report changes in lldap that the operator has undone."""

import pytest

from controller.api import PAUSED_ANNOTATION
from tests.support.access import groups_of, password_in, warnings
from tests.support.accounts import refused
from tests.support.directory import Directory
from tests.support.oneadmin import GROUP, PAST_THE_DELAY, USER, one_admin_bed, restart, wait


@pytest.fixture
def bed():
    bed = one_admin_bed()
    Directory(bed).make_user("guest")
    bed.group("staff")
    bed.group("club")
    bed.group("board", exactMembers=True)
    bed.group("all", includeGroups=["staff"])
    bed.user("ann", displayName="Ann", groups=["staff", "lldap_admin"])
    bed.user("app", passwordPolicy="Generate", groups=["staff"])
    bed.user("old", disabled=True)
    for user in ("ann", "guest"):
        bed.membership(user, "club")
    wait(bed)
    return bed


def undone(bed):
    return [
        (name, each["type"], each.get("name"), each["count"])
        for kind in (USER, GROUP)
        for name in bed.names(kind, "people")
        for each in bed.get(kind, name)["status"].get("undoneChanges", ())
    ]


CHANGES = {
    ("ann", "MemberRemoved", "lldap_admin"): lambda ui, _: ui.remove("ann", "lldap_admin"),
    ("ann", "MemberRemoved", "club"): lambda ui, _: ui.remove("ann", "club"),
    ("ann", "MemberRemoved", "all"): lambda ui, _: ui.remove("ann", "all"),
    ("club", "MemberRemoved", "guest"): lambda ui, _: ui.remove("guest", "club"),
    ("ann", "Edited", "email"): lambda ui, _: ui.edit("ann", mail="private@example.org"),
    ("ann", "Edited", "displayName"): lambda ui, _: ui.edit("ann", display_name="private"),
    ("club", "Edited", "displayName"): lambda ui, _: ui.rename_group("club", "other"),
    ("club", "Deleted", None): lambda ui, _: ui.delete_group("club"),
    ("app", "Deleted", None): lambda ui, _: ui.delete_user("app"),
    ("board", "MemberAdded", "ann"): lambda ui, _: ui.add("ann", "board"),
    ("old", "MemberAdded", "club"): lambda ui, _: ui.add("old", "club"),
    ("old", "Enabled", "password"): lambda _, lldap: lldap.set_password("old", "a private one"),
    ("app", "PasswordSet", None): lambda _, lldap: lldap.set_password("app", "a private one"),
}


@pytest.mark.parametrize("expected", CHANGES, ids=str)
@pytest.mark.sampled(every=4)
def test_status_counts_undone_changes_across_restarts_without_showing_values(bed, expected):
    is_grave = expected[1] == "MemberRemoved" or expected[2] in {"email", "password"}
    for count in (1, 2):
        CHANGES[expected](Directory(bed), bed.lldap)
        wait(bed, 100)
        assert undone(bed) == [(*expected, count)]
        warned = [each[0].split()[1] for each in bed.events.seen if each[2] == "ChangeUndone"]
        assert warned == [expected[0]] * is_grave
        assert "private" not in str([bed.get(USER, "ann"), bed.events.seen])
        restart(bed)


def test_status_keeps_only_the_last_five_undone_changes(bed):
    names = [f"g{number}" for number in range(6)]
    for name in names:
        bed.group(name)
    bed.user("ann", groups=names)
    for name in names:
        wait(bed)
        Directory(bed).remove("ann", name)
    wait(bed)
    assert [each[2] for each in undone(bed)] == names[:0:-1]


def test_membership_removed_during_pause_is_listed_in_undone_changes_after_resume(bed):
    bed.annotate(USER, "ann", PAUSED_ANNOTATION)
    Directory(bed).remove("ann", "lldap_admin")
    wait(bed)
    bed.annotate(USER, "ann", PAUSED_ANNOTATION, None)
    wait(bed)
    assert undone(bed) == [("ann", "MemberRemoved", "lldap_admin", 1)]


def test_changes_made_by_the_operator_are_not_reported_as_undone_changes(bed):
    bed.lldap.hooks.append(refused("addUserToGroup", "busy"))
    bed.user("ann", email="new@example.org", groups=["board"])
    bed.settle()
    bed.lldap.hooks.clear()
    for step in (
        lambda: bed.user("ann", disabled=True, groups=["board"]),
        lambda: bed.user("ann", groups=["board"]),
        lambda: bed.delete("Secret", "app-password"),
        lambda: bed.delete(GROUP, "staff"),
        lambda: bed.group("staff"),
        bed.lldap.reinstall,
    ):
        wait(bed, PAST_THE_DELAY)
        step()
    wait(bed)
    assert (undone(bed), warnings(bed, "ChangeUndone")) == ([], [])


@pytest.mark.parametrize("over", ["password", "group"])
def test_user_reports_drifted_while_another_writer_keeps_changing_the_account(bed, over):
    def is_as_declared():
        password = password_in(bed, "app-password")
        return bed.login("app", password) == 200 and "staff" in groups_of(bed, "app")

    seen = []
    for _ in range(30):
        if over == "password":
            bed.lldap.set_password("app", "of a forgotten job")
        elif is_as_declared():
            Directory(bed).remove("app", "staff")
        bed.run(15, step=15)
        seen.append((is_as_declared(), bed.ready(USER, "app")[1]))
    assert set(seen) == {(True, "Verified"), (False, "Drifted")}
    assert bed.ready(GROUP, "staff")[1] == "Verified"
    wait(bed, 700)
    assert (is_as_declared(), bed.ready(USER, "app")[1]) == (True, "Verified")


def test_disabling_user_takes_effect_immediately_during_drift_backoff(bed):
    for _ in range(6):
        Directory(bed).edit("ann", display_name="other")
        bed.run(15, step=15)
    assert bed.ready(USER, "ann") == ("False", "Drifted")
    bed.user("ann", disabled=True)
    bed.settle()
    assert bed.ready(USER, "ann") == ("True", "Disabled")


def test_groups_ready_becomes_true_again_after_group_rename_is_undone(bed):
    Directory(bed).rename_group("staff", "other")
    operator = bed.operator
    operator.mirror.refresh(operator.directory.client)
    for kind, name, status in ((USER, "app", "False"), (GROUP, "staff", "True")):
        operator.queues.add(kind, f"people/{name}", 0)
        bed.settle()
        assert bed.condition(USER, "app", "GroupsReady")["status"] == status
