"""What the operator undoes stays visible, and so does a fight with another writer."""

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
def test_the_status_counts_each_undone_change_across_restarts_without_its_value(bed, expected):
    is_grave = expected[1] == "MemberRemoved" or expected[2] in {"email", "password"}
    for count in (1, 2):
        CHANGES[expected](Directory(bed), bed.lldap)
        wait(bed, 100)
        assert undone(bed) == [(*expected, count)]
        warned = [each[0].split()[1] for each in bed.events.seen if each[2] == "ChangeUndone"]
        assert warned == [expected[0]] * is_grave
        assert "private" not in str([bed.get(USER, "ann"), bed.events.seen])
        restart(bed)


def test_only_the_last_five_are_kept(bed):
    names = [f"g{number}" for number in range(6)]
    for name in names:
        bed.group(name)
    bed.user("ann", groups=names)
    for name in names:
        wait(bed)
        Directory(bed).remove("ann", name)
    wait(bed)
    assert [each[2] for each in undone(bed)] == names[:0:-1]


def test_a_removal_during_a_pause_is_reported_when_it_is_undone(bed):
    bed.annotate(USER, "ann", PAUSED_ANNOTATION)
    Directory(bed).remove("ann", "lldap_admin")
    wait(bed)
    bed.annotate(USER, "ann", PAUSED_ANNOTATION, None)
    wait(bed)
    assert undone(bed) == [("ann", "MemberRemoved", "lldap_admin", 1)]


def test_the_operators_own_work_is_no_undone_change(bed):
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
def test_in_a_fight_the_object_never_says_verified_while_lldap_differs(bed, over):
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


def test_a_back_off_holds_up_no_lock_out(bed):
    for _ in range(6):
        Directory(bed).edit("ann", display_name="other")
        bed.run(15, step=15)
    assert bed.ready(USER, "ann") == ("False", "Drifted")
    bed.user("ann", disabled=True)
    bed.settle()
    assert bed.ready(USER, "ann") == ("True", "Disabled")


def test_a_user_that_saw_its_group_renamed_learns_that_the_name_is_back(bed):
    Directory(bed).rename_group("staff", "other")
    operator = bed.operator
    operator.mirror.refresh(operator.directory.client)
    for kind, name, status in ((USER, "app", "False"), (GROUP, "staff", "True")):
        operator.queues.add(kind, f"people/{name}", 0)
        bed.settle()
        assert bed.condition(USER, "app", "GroupsReady")["status"] == status
