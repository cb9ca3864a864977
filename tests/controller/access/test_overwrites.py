"""Tests two operators that write the same account's record of grants at the same time.

The first operator manages pia. The second manages the groups `team` and `wiki`.
"""

import random

import pytest

from controller.access.grants import Source, parse_record
from controller.access.overwrites import REMEMBER_SECONDS
from controller.api.names import GRANTS_ATTRIBUTE
from controller.configuration.values import Adoption
from sandbox.lldap.faults import lose_answer, on, refuse
from tests.support import backups, beds
from tests.support.access import groups_of
from tests.support.accounts import imitate_0_6_2
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.twooperators import POLL, OtherInstance, overtaken, wait

WEEK = 7 * 86_400.0
VERIFIED = ("True", "Verified")


def other_cluster(first, **settings):
    """Return a second operator that has the same instance name as the first."""
    return beds.SecondOperatorBed(first, "second", api=Bed(seed=2), cluster="cluster-2", **settings)


def start(second=OtherInstance, one=None, **settings):
    """Return both operators, with pia in `staff` by her spec and in `team` by an edit in lldap."""
    one = one or Bed(**settings)
    two = second(one, **settings)
    for name in ("staff", "vpn"):
        one.group(name)
    for name in ("team", "wiki"):
        two.group(name)
    one.user("pia", groups=["staff"])
    beds.settle(one, two)
    Directory(one).add("pia", "team")
    wait(one, two)
    return one, two


def grants(bed, group, user="pia"):
    """Return the sources of the grants that lldap stores for the user and the group."""
    directory = Directory(bed)
    record = parse_record(tuple(directory.user(user).attributes.get(GRANTS_ATTRIBUTE, ())))
    uuid = directory.group_uuid(group)
    return {each.source for each in record.all_grants() if each.group_uuid == uuid}


def names_in_record(bed):
    """Return the group names in pia's record of grants, as the bed's operator reads the record."""
    view = bed.operator.reconcilers.cache_view()
    return {each.name for each in view.account(view.mirror.user("pia")).record.all_grants()}


def drop_grant(bed, group):
    """Remove pia's grant for the group from her attribute in lldap."""
    directory = Directory(bed)
    values = directory.user("pia").attributes[GRANTS_ATTRIBUTE]
    kept = [each for each in values if directory.group_uuid(group) not in each]
    directory.set_attribute("pia", GRANTS_ATTRIBUTE, *kept)


def overwrite(one, two, groups=("staff", "vpn")):
    """Let the first operator's write drop the grant that the second has recorded for `wiki`."""
    with overtaken(one, two):
        one.user("pia", groups=list(groups))
        two.group("wiki", includeGroups=["team"])
    assert "wiki" in groups_of(one, "pia")
    assert grants(one, "wiki") == set()


def include(one, two):
    """Let the second operator add pia to `wiki` while the first is idle."""
    two.group("wiki", includeGroups=["team"])
    beds.settle(one, two)
    assert grants(one, "wiki") == {Source.INCLUDE}


def stays_without_team(*operators):
    """Remove pia from `team` in lldap, and return whether she stays in `wiki`."""
    Directory(operators[0]).remove("pia", "team")
    wait(*operators)
    return "wiki" in groups_of(operators[0], "pia")


# --- the race --------------------------------------------------------------------------------


@pytest.mark.parametrize("second", [OtherInstance, other_cluster])
@pytest.mark.parametrize("groups", [("staff", "vpn"), ()], ids=["joins", "leaves her last group"])
def test_grant_is_put_back_after_operator_of_account_overwrites_it(second, groups):
    one, two = start(second)
    overwrite(one, two, groups)
    wait(one, two)
    assert grants(one, "wiki") == {Source.INCLUDE}
    assert not stays_without_team(one, two)
    assert groups_of(one, "pia") == set(groups)
    assert two.ready("LldapGroup", "wiki") == one.ready("LldapUser", "pia") == VERIFIED


@pytest.mark.parametrize("second", [OtherInstance, other_cluster])
@pytest.mark.parametrize("source", [Source.GROUPS, Source.MEMBERSHIP, Source.INCLUDE])
def test_grant_is_put_back_after_operator_of_group_overwrites_it(second, source):
    one, two = start(second)
    with overtaken(two, one):
        two.group("wiki", includeGroups=["team"])
        if source is Source.MEMBERSHIP:
            one.membership("pia", "vpn")
        one.user("pia", groups=["staff", "vpn"] if source is Source.GROUPS else ["staff"])
        one.group("vpn", includeGroups=["staff"] if source is Source.INCLUDE else [])
    assert "vpn" in groups_of(one, "pia")
    assert grants(one, "vpn") == set()
    wait(one, two)
    assert (grants(one, "vpn"), grants(one, "wiki")) == ({source}, {Source.INCLUDE})
    one.delete("LldapMembership", "")
    one.user("pia", groups=["staff"])
    one.group("vpn")
    wait(one, two)
    assert groups_of(one, "pia") == {"staff", "team", "wiki"}


@pytest.mark.parametrize("operation", ["updateUser", "addUserToGroup"])
def test_overwritten_grant_is_put_back_although_response_of_lldap_was_lost(operation):
    """The second operator retries while the first operator's write is held back."""
    one, two = start()
    hook = on(operation, lose_answer)

    def hold_first_write(call, forward):
        if call.caller == one.caller and call.operation == "updateUser":
            one.lldap.hooks[one.lldap.hooks.index(hold_first_write)] = hook
            two.group("wiki", includeGroups=["team"])
            two.until(lambda: "wiki" in groups_of(one, "pia"))
        return forward(call)

    one.lldap.hooks.append(hold_first_write)
    one.user("pia", groups=["staff", "vpn"])
    one.settle()
    assert grants(one, "wiki") == set()
    wait(one, two)
    assert not stays_without_team(one, two)


@pytest.mark.parametrize("is_answered", [True, False], ids=["answered", "response lost"])
def test_grant_is_put_back_although_poll_saw_overwrite_before_member_was_added(is_answered):
    one, two = start()

    def overwrite_and_poll(call, forward):
        one.user("pia", groups=["staff", "vpn"])
        one.settle()
        drop_grant(one, "wiki")
        two.operator.directory.refresh()
        assert names_in_record(two) == {"staff", "vpn"}
        return forward(call) if is_answered else lose_answer(call, forward)

    one.lldap.hooks.append(on("addUserToGroup", overwrite_and_poll))
    two.group("wiki", includeGroups=["team"])
    two.settle()
    assert "wiki" in groups_of(one, "pia")
    wait(one, two)
    assert not stays_without_team(one, two)


def test_member_leaves_if_overwritten_grant_ends_before_next_poll():
    one, two = start()
    overwrite(one, two)
    assert not stays_without_team(one, two)


def test_retained_member_stays_after_overwrite_brings_back_grant_of_deleted_membership():
    one, two = start()
    one.membership("pia", "vpn", deletionPolicy="Retain")
    wait(one, two)
    with overtaken(two, one):
        two.group("wiki", includeGroups=["team"])
        one.delete("LldapMembership", "pia-vpn")
    wait(one, two)
    assert groups_of(one, "pia") == {"staff", "team", "vpn", "wiki"}


@pytest.mark.parametrize("slow", ["first", "second"])
def test_ended_grant_that_overwrite_brings_back_is_erased_before_next_resync(slow):
    """The grant would otherwise remove pia if an admin added her to `wiki` in lldap."""
    one, two = start()
    include(one, two)
    one.group("vpn", includeGroups=["staff"])
    wait(one, two)
    with overtaken(*((one, two) if slow == "first" else (two, one))):
        one.group("vpn")
        two.group("wiki")
    wait(one, two)
    wait(one, two)
    assert grants(one, "wiki") == grants(one, "vpn") == set()


def test_overwritten_grant_costs_one_write():
    one, two = start()
    overwrite(one, two)
    one.clear_logs()
    beds.run(1400, one, two, step=100)
    assert (one.mutations(), two.mutations()) == ([], ["updateUser"])


def test_grant_is_put_back_after_short_outage():
    one, two = start()
    overwrite(one, two)
    one.lldap.hooks.append(refuse)
    beds.run(120, one, two, step=20)
    one.lldap.hooks.clear()
    beds.run(120, one, two, step=20)
    assert not stays_without_team(one, two)


# --- grants that must not come back ----------------------------------------------------------


@pytest.mark.parametrize("case", ["at once", "after the other operator", "lldap 0.6.2"])
def test_grant_is_not_put_back_after_restore(case):
    """The backup has pia in `wiki` without a grant, and has other grants of the first operator."""
    one = Bed()
    if case == "lldap 0.6.2":
        imitate_0_6_2(one.lldap)
    one, two = start(one=one)
    Directory(one).add("pia", "wiki")
    backup = one.lldap.snapshot()
    Directory(one).remove("pia", "wiki")
    one.user("pia", groups=["staff", "vpn"])
    wait(one, two)
    include(one, two)
    one.lldap.restore(backup)
    if case == "after the other operator":
        one.user("pia", groups=["vpn"])
        wait(one)
    wait(one, two)
    assert stays_without_team(one, two)


def test_grant_is_not_put_back_after_restore_that_leaves_group_unchanged():
    one, two = start()
    Directory(one).add("pia", "vpn")
    backup = one.lldap.snapshot()
    include(one, two)
    one.membership("pia", "vpn")
    wait(one, two)
    assert grants(one, "vpn") == {Source.MEMBERSHIP}
    backups.force_delete(one, "LldapMembership", "pia-vpn")
    wait(one, two)
    one.lldap.restore(backup)
    wait(one, two)
    assert "vpn" in groups_of(one, "pia")
    assert grants(one, "vpn") == set()


def test_grant_is_not_put_back_by_new_leader():
    one, two = start()
    overwrite(one, two)
    two.start()
    wait(one, two)
    assert grants(one, "wiki") == set()


def test_former_leader_does_not_put_back_grant_that_new_leader_has_ended():
    one, old = start()
    include(one, old)
    new = OtherInstance(one)
    new.group("wiki")
    new.settle()
    Directory(one).add("pia", "wiki")
    wait(one, old)
    assert "wiki" in groups_of(one, "pia")
    assert grants(one, "wiki") == set()


def test_former_leader_does_not_put_back_grant_that_new_leader_has_replaced():
    one, old = start()
    include(one, old)
    new = OtherInstance(one)
    new.group("crew")
    new.settle()
    Directory(one).add("pia", "crew")
    wait(new)
    new.group("wiki", includeGroups=["crew"])
    one.user("pia", groups=["staff", "vpn"])
    beds.settle(one, new)
    old.operator.directory.refresh()
    assert names_in_record(old) == {"staff", "vpn", "crew"}


@pytest.mark.parametrize("annotation", [None, "paused", "dry-run"])
def test_grant_is_not_put_back_after_other_operator_disabled_account(annotation):
    """An admin adds pia to `wiki` in lldap after she has been enabled again."""
    one, two = start()
    include(one, two)
    if annotation:
        two.annotate("LldapGroup", "wiki", annotation)
    one.user("pia", groups=["staff"], disabled=True)
    wait(one, two)
    assert groups_of(one, "pia") == set()
    one.user("pia", groups=["staff", "vpn"], disabled=False)
    one.settle()
    Directory(one).add("pia", "wiki")
    wait(one, two)
    if annotation:
        two.annotate("LldapGroup", "wiki", annotation, None)
    wait(one, two)
    assert groups_of(one, "pia") == {"staff", "vpn", "wiki"}


def test_overwritten_grant_is_forgotten_when_member_is_removed_in_lldap():
    one, two = start()
    overwrite(one, two)
    Directory(one).remove("pia", "wiki")
    assert not stays_without_team(one, two)
    Directory(one).add("pia", "wiki")
    wait(one, two)
    assert "wiki" in groups_of(one, "pia")


def test_grant_is_not_put_back_after_other_operator_adopts_account():
    one = Bed(allow_unmanaged_references=True)
    two = OtherInstance(one, adoption=Adoption.ALWAYS)
    Directory(one).make_user("pia")
    one.group("vpn")
    two.group("team")
    one.membership("pia", "vpn")
    wait(one, two)
    assert grants(one, "vpn") == {Source.MEMBERSHIP}
    one.annotate("LldapMembership", "pia-vpn", "paused")
    two.user("pia", groups=["team"])
    two.settle()
    drop_grant(one, "vpn")
    wait(one)
    assert names_in_record(one) == {"team"}


@pytest.mark.parametrize(("seconds", "stays"), [(POLL, False), (REMEMBER_SECONDS, True)])
def test_write_is_remembered_only_for_limited_time(seconds, stays):
    one, two = start()
    overwrite(one, two)
    one.clock.advance(seconds)
    assert stays_without_team(one, two) is stays


@pytest.mark.parametrize("is_deleted", [False, True])
def test_memory_is_freed_at_resync(is_deleted):
    one, two = start()
    include(one, two)
    remembered = two.operator.reconcilers.cache_view().records._recent._accounts
    assert remembered
    if is_deleted:
        one.delete("LldapUser", "pia")
    beds.run(600 if is_deleted else 1200, one, two, step=300)
    assert not remembered


@pytest.mark.parametrize("cluster", ["cluster-1", "renamed"])
def test_single_operator_sends_no_request_to_put_back_grant_removed_in_lldap(cluster):
    """The grant for `staff` is the operator's own, also if it has a former cluster id."""
    bed = Bed()
    for name in ("staff", "team", "wiki"):
        bed.group(name)
    bed.user("pia", groups=["staff"])
    bed.settle()
    bed.start(settings={"cluster": cluster, "dead_clusters": frozenset({"cluster-1"} - {cluster})})
    Directory(bed).add("pia", "team")
    wait(bed)
    bed.group("wiki", includeGroups=["team"])
    bed.settle()
    drop_grant(bed, "wiki")
    bed.clear_logs()
    wait(bed)
    assert bed.operations() == []
    assert stays_without_team(bed)


# --- pause, dry-run and the recycle bin ------------------------------------------------------


@pytest.mark.parametrize("annotation", ["paused", "dry-run"])
def test_suspended_group_writes_nothing_and_puts_grant_back_when_resumed(annotation):
    one, two = start()
    overwrite(one, two)
    two.annotate("LldapGroup", "wiki", annotation)
    two.clear_logs()
    assert stays_without_team(one, two)
    beds.run(2 * REMEMBER_SECONDS, one, two, step=300)
    assert two.mutations() == []
    two.annotate("LldapGroup", "wiki", annotation, None)
    wait(one, two)
    assert "wiki" not in groups_of(one, "pia")


@pytest.mark.parametrize("kind", ["LldapUser", "LldapGroup"])
def test_overwritten_grant_is_not_restored_from_recycle_bin_as_member_added_in_lldap(kind):
    one, two = start(deletion_delay_seconds=0, recycle_bin_seconds=WEEK)
    overwrite(one, two)
    wait(one, two)
    if kind == "LldapUser":
        one.delete(kind, "pia")
    else:
        two.delete(kind, "wiki")
    wait(one, two)
    assert "wiki" not in groups_of(one, "pia")
    one.user("pia", groups=["staff", "vpn"])
    two.group("wiki", includeGroups=["team"])
    beds.run(2 * POLL, one, two)
    assert groups_of(one, "pia") == {"staff", "team", "vpn", "wiki"}
    assert not stays_without_team(one, two)


def test_overwritten_grant_is_not_written_to_account_in_recycle_bin():
    one, two = start(deletion_delay_seconds=0, recycle_bin_seconds=WEEK)
    overwrite(one, two)
    one.delete("LldapUser", "pia")
    one.settle()
    two.clear_logs()
    wait(one, two)
    assert groups_of(one, "pia") == set()
    assert two.mutations() == []
    assert grants(one, "staff") == grants(one, "wiki") == set()


# --- random rounds ---------------------------------------------------------------------------


@pytest.mark.parametrize("seed", range(2))
def test_shared_people_have_exactly_their_groups_after_random_simultaneous_edits(seed):
    """Each operator manages one person, and two groups that may include its group of people.

    In each round, both operators get edits, and one operator's first write is held back.
    """
    rng = random.Random(seed)
    one = Bed()
    two = OtherInstance(one)
    sides = {"a": one, "b": two}
    for side, bed in sides.items():
        for name in ("people", "own", "x", "y"):
            bed.group(f"{side}-{name}")
        bed.user(f"user-{side}")
    beds.settle(one, two)
    for side in sides:
        for user in sides:
            Directory(one).add(f"user-{user}", f"{side}-people")
    wait(one, two)
    races = 0
    for _ in range(8):
        shared = {"a-people", "b-people"}
        own = {}
        with overtaken(*rng.sample([one, two], 2)) as held:
            for side, bed in sides.items():
                own[side] = rng.choice([[], [f"{side}-own"]])
                bed.user(f"user-{side}", groups=own[side])
                for name in (f"{side}-x", f"{side}-y"):
                    included = rng.choice([[], [f"{side}-people"]])
                    bed.group(name, includeGroups=included)
                    shared.update([name] if included else [])
        races += len(held)
        wait(one, two)
        for side in sides:
            assert groups_of(one, f"user-{side}") == {*shared, *own[side]}
    assert races >= 4
