"""Tests that people who move between groups keep their access, because edits keep their order."""

import orjson
import pytest

from lldap.classify import LOGIN
from sandbox.lldap import faults
from tests.support.accounts import calls_of
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.leavers import deliver_events, disable, people

ADD = "addUserToGroup"
REMOVE = "removeUserFromGroup"
SET_PASSWORD = "/auth/opaque/register/finish"
MEMBERSHIP = "LldapMembership"


def order(bed, *operations):
    return [each for each in bed.operations() if each in operations]


def count_people_outside(bed, names, *groups):
    """Return a list that notes, after each request, how many people are in none of the groups."""
    counts = []

    def count(call, forward):
        response = forward(call)
        inside = set().union(*(Directory(bed).members(each) for each in groups))
        counts.append(len(set(names) - inside))
        return response

    bed.lldap.hooks.append(count)
    return counts


def begin_outage(bed):
    bed.lldap.hooks.append(faults.refuse)
    bed.until(lambda: not bed.operator.gate.is_open)


def end_outage(bed):
    bed.run(10)
    bed.lldap.hooks.remove(faults.refuse)
    bed.until(lambda: bed.operator.gate.is_open)
    bed.clear_logs()
    bed.run(5)


def split_staff(bed, names):
    bed.group("backend")
    bed.group("staff", includeGroups=["backend", "frontend"])
    bed.group("frontend")
    for number, name in enumerate(names):
        bed.user(name, groups=["frontend" if number % 2 else "backend"])


def test_nobody_leaves_a_department_that_is_split_during_an_outage_and_a_lock_out_comes_first():
    bed = Bed(is_before_0_6_4=True)
    *names, leaver = people(bed, 41)
    begin_outage(bed)
    counts = count_people_outside(bed, names, "staff")
    split_staff(bed, names)
    disable(bed, [leaver])
    end_outage(bed)
    creations = ["createGroupWithDetails"] * 2
    expected = [REMOVE, SET_PASSWORD, LOGIN, *creations, *[ADD] * 40]
    assert order(bed, ADD, *expected) == expected
    assert set(counts) == {0}


def test_new_group_does_not_wait_for_all_the_people_who_move_to_it():
    bed = Bed()
    names = people(bed, 20)
    bed.group("mail", includeGroups=["staff", "tenth"])
    bed.settle()
    counts = count_people_outside(bed, names, "mail")
    for name in names:
        bed.user(name, groups=["tenth"])
    bed.group("tenth")
    deliver_events(bed)
    bed.run(2)
    assert max(counts) <= 1
    assert Directory(bed).members("tenth") == Directory(bed).members("mail") == set(names)


def test_edits_that_waited_for_the_end_of_an_outage_keep_their_order():
    bed = Bed()
    bed.settle()
    begin_outage(bed)
    names = [f"person-{number}" for number in (7, 2, 9, 0, 5, 3, 8)]
    for name in names:
        bed.user(name)
    end_outage(bed)
    created = [orjson.loads(each.data)["variables"]["user"] for each in calls_of(bed, "createUser")]
    assert [each["id"] for each in created] == names


def test_deleted_lldap_memberships_do_not_overtake_their_replacements():
    bed = Bed()
    names = [f"person-{number}" for number in range(40)]
    bed.group("readers")
    bed.group("editors")
    for name in names:
        bed.user(name)
        bed.membership(name, "readers")
    bed.settle()
    counts = count_people_outside(bed, names, "readers", "editors")
    for name in names:
        bed.membership(name, "editors")
    for name in names:
        bed.delete(MEMBERSHIP, f"{name}-readers")
    deliver_events(bed)
    bed.run(2)
    assert max(counts) <= 1
    assert (Directory(bed).members("readers"), counts[-1]) == (set(), 0)


@pytest.mark.parametrize("deletes_first", [False, True])
def test_member_stays_when_one_lldap_membership_replaces_another(deletes_first):
    bed = Bed()
    bed.group("vpn")
    bed.user("ann")
    bed.membership("ann", "vpn", name="old")
    bed.run(2)
    steps = [
        lambda: bed.membership("ann", "vpn", name="new"),
        lambda: bed.delete(MEMBERSHIP, "old"),
    ]
    for step in steps[::-1] if deletes_first else steps:
        step()
    deliver_events(bed)
    bed.run(2)
    assert bed.ready(MEMBERSHIP, "new") == ("True", "Verified")
    assert REMOVE not in bed.operations()


def test_person_leaves_the_old_group_although_the_new_group_is_mistyped():
    bed = Bed()
    (name,) = people(bed, 1)
    bed.user(name, groups=["stafff"])
    bed.settle()
    assert Directory(bed).members("staff") == set()


def test_leaver_is_logged_out_before_other_people_have_moved():
    bed = Bed(is_before_0_6_4=True)
    *names, leaver = people(bed, 6)
    bed.group("tenth")
    bed.settle()
    for name in names:
        bed.user(name, groups=["tenth"])
    disable(bed, [leaver])
    deliver_events(bed)
    bed.clear_logs()
    bed.settle()
    assert order(bed, LOGIN, ADD) == [LOGIN, *[ADD] * 5]


@pytest.mark.parametrize("how", ["retained", "handed over"])
def test_deletion_that_keeps_the_account_does_not_overtake_the_accounts_new_group(how):
    bed = Bed()
    names = people(bed, 6)
    bed.group("mail", includeGroups=["staff", "tenth"])
    bed.settle()
    counts = count_people_outside(bed, names, "mail")
    bed.group("tenth")
    for name in names:
        if how == "retained":
            bed.user(name, groups=["tenth"], deletionPolicy="Retain")
        else:
            bed.user(f"new-{name}", username=name, email=f"{name}@example.org", groups=["tenth"])
        bed.delete("LldapUser", name)
    deliver_events(bed)
    bed.run(10)
    # The kinds take turns, so one LldapUser can come before the LldapGroup.
    assert max(counts) <= 1
    assert Directory(bed).members("tenth") >= set(names[1:])
