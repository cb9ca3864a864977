"""Tests people with so many grants that a value of their record is longer than LARGE_VALUE."""

import pytest

from controller.api import names
from controller.api.names import GRANTS_ATTRIBUTE, OPERATOR_ATTRIBUTES
from lldap.models import LARGE_VALUE
from tests.support.access import groups_of, wait_out, warnings
from tests.support.bed import CLUSTER, Bed
from tests.support.directory import Directory
from tests.support.manifestfiles import user
from tests.support.manygroups import STRAY_DIGEST, group_names, person_with_grants, record_of
from tests.support.planning import apply_object, report
from tests.support.setups import bed_for, with_both_setups

READERS = "default--lldap-strict-readonly"
SLOW = pytest.mark.slow
# A case with 400 grants needs a core for several minutes. Only the full run has all of these cases,
# and their timeout allows for a core that other tests share.
LONGEST = [SLOW, pytest.mark.sampled(every=5, ci=5, per_file=True), pytest.mark.timeout(1800)]
with_many_grants = pytest.mark.parametrize(
    "count", [60, pytest.param(128, marks=SLOW), pytest.param(400, marks=LONGEST)]
)


def resync(bed):
    bed.run(700, step=350)


def add_to_record(bed, *values):
    Directory(bed).set_attribute("ann", GRANTS_ATTRIBUTE, *record_of(bed), *values)


def give_memberships(bed, count):
    """Give ann, who has no LldapUser, an LldapMembership in each of `count` groups."""
    Directory(bed).make_user("ann")
    for name in group_names(count):
        bed.group(name)
        bed.membership("ann", name)
    bed.settle(rounds=count)
    wait_out(bed)


def give_inclusions(bed, count):
    """Put ann, who has no LldapUser, into a group that `count` other groups include."""
    bed.group("team")
    for name in group_names(count):
        bed.group(name, includeGroups=["team"])
    bed.settle()
    Directory(bed).make_user("ann", "team")
    resync(bed)


def give_all_kinds_of_grants(bed, count):
    for each in person_with_grants(count, bed.home):
        apply_object(bed, each)
    bed.settle(rounds=count)


def test_list_of_operator_attributes_has_every_attribute_that_is_defined():
    defined = {value for name, value in vars(names).items() if name.endswith("_ATTRIBUTE")}
    assert defined == set(OPERATOR_ATTRIBUTES)


@pytest.mark.parametrize("attribute", OPERATOR_ATTRIBUTES)
def test_mirror_keeps_long_value_of_operator_attribute_after_each_kind_of_read(attribute):
    text = "x" * (LARGE_VALUE + 1)
    bed = Bed()
    directory = Directory(bed)
    directory.make_attribute(attribute)
    directory.make_attribute(attribute, group=True)
    directory.make_user("ann", **{attribute: text})
    with bed.lldap.database() as store:
        store.create_group("team", {attribute: [text]})
    bed.settle()
    mirror = bed.operator.mirror
    ann, team = mirror.user("ann"), mirror.group_by_name("team")
    assert ann.attributes[attribute] == team.attributes[attribute] == (text,)
    mirror.put_user(ann)
    mirror.put_group(team.with_members([]))
    assert mirror.user("ann").attributes[attribute] == (text,)
    assert mirror.group(team.id).attributes[attribute] == (text,)


@with_both_setups
@with_many_grants
def test_restart_and_resync_write_nothing_and_plan_works(setup, count):
    bed = bed_for(setup)
    give_all_kinds_of_grants(bed, count)
    wait_out(bed)
    assert groups_of(bed, "ann") == set(group_names(count))
    assert max(map(len, record_of(bed))) > LARGE_VALUE
    bed.start()
    bed.clear_logs()
    resync(bed)
    assert bed.mutations() == []
    changes = report(bed, [user("bob")])["changes"]
    assert [each["name"] for each in changes] == ["bob"]


@with_many_grants
def test_member_leaves_when_included_built_in_group_stops_allowing_the_namespace(count):
    bed = Bed()
    give_all_kinds_of_grants(bed, count)
    bed.merge("LldapGroup", READERS, {"spec": {"allowedNamespaces": ["team-a"]}}, "lldap-system")
    bed.group("audit", includeGroups=["lldap_strict_readonly"], allowedNamespaces=["lldap-system"])
    bed.settle()
    Directory(bed).add("ann", "lldap_strict_readonly")
    resync(bed)
    assert "audit" in groups_of(bed, "ann")
    bed.merge("LldapGroup", READERS, {"spec": {"allowedNamespaces": []}}, "lldap-system")
    wait_out(bed)
    assert "audit" not in groups_of(bed, "ann")
    assert warnings(bed, "MembersKept") == []


@with_many_grants
def test_member_leaves_group_whose_successor_does_not_allow_the_namespace(count):
    bed = Bed()
    give_all_kinds_of_grants(bed, count)
    bed.annotate("LldapGroup", "app-001", "successor", "team-b/app-001")
    bed.group("app-001", "team-b")
    bed.settle()
    bed.delete("LldapGroup", "app-001")
    wait_out(bed)
    assert bed.ready("LldapGroup", "app-001", "team-b") == ("True", "Verified")
    assert groups_of(bed, "ann") == set(group_names(count)) - {"app-001"}
    assert warnings(bed, "MembersKept") == []


@with_many_grants
def test_deleted_membership_of_former_cluster_id_ends_once_that_id_is_listed(count):
    bed = Bed(allow_unmanaged_references=True)
    give_memberships(bed, count)
    bed.start(settings={"cluster": "new"})
    bed.settle()
    bed.delete("LldapMembership", "ann-app-001")
    wait_out(bed)
    assert "app-001" in groups_of(bed, "ann")
    bed.start(settings={"cluster": "new", "dead_clusters": frozenset({CLUSTER})})
    wait_out(bed)
    assert groups_of(bed, "ann") == set(group_names(count)) - {"app-001"}


@pytest.mark.parametrize("give", [give_all_kinds_of_grants, give_memberships, give_inclusions])
def test_one_write_removes_digests_of_older_release_and_keeps_other_unknown_values(give):
    bed = Bed(allow_unmanaged_references=True)
    give(bed, 60)
    add_to_record(bed, "sha256:of a later release", "future " + "x" * LARGE_VALUE)
    expected = record_of(bed)
    add_to_record(bed, *[STRAY_DIGEST] * 3000)
    bed.start()
    bed.clear_logs()
    resync(bed)
    assert bed.mutations() == ["updateUser"]
    assert record_of(bed) == expected


@pytest.mark.parametrize("annotation", ["paused", "dry-run"])
def test_digests_stay_while_the_only_object_of_the_account_may_not_write(annotation):
    bed = Bed()
    bed.group("team")
    bed.user("ann")
    bed.settle()
    bed.user("ann", groups=["team"])
    bed.settle()
    bed.user("ann", groups=[])
    bed.settle()
    bed.annotate("LldapUser", "ann", annotation)
    add_to_record(bed, STRAY_DIGEST)
    resync(bed)
    assert record_of(bed) == [STRAY_DIGEST]
    bed.annotate("LldapUser", "ann", annotation, None)
    bed.settle()
    assert record_of(bed) == []
