"""Tests that an entry which a manifest drops leaves the spec, although an edit had set it too."""

import copy

import pytest

from controller.api import DRY_RUN_ANNOTATION, INSTANCE_LABEL, PAUSED_ANNOTATION
from controller.kubernetes.managedfields import HAS_SHARED_CLAIMS, without_shared_claims
from controller.reconcilers.sharedclaims import LONGEST_SECONDS
from informers import StatusError
from informers.errors import ApiFailure
from sandbox.lldap import faults
from tests.support import appliers
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.manifestfiles import group, user

USER = "LldapUser"
BOTH = ["staff", "payroll"]
KEY = {"name": "sshkey", "value": ["first"]}
TWO_KEYS = KEY | {"value": ["first", "second"]}
ROOM = {"name": "room", "value": ["1"]}


def ida(**spec):
    return user("ida", "team-a", **spec)


def crew(**spec):
    return group("crew", "team-a", **spec)


def apply(bed, body, manager="kubectl"):
    appliers.server_side(bed, body, manager)


def edit(bed, body, **spec):
    appliers.patch(bed, body, {"spec": spec}, "kubectl-edit")


def live(bed, body=None):
    body = body or ida()
    return bed.get(body["kind"], body["metadata"]["name"])


def managers(bed):
    return live(bed)["metadata"]["managedFields"]


def is_shared(bed):
    return sum('v:"payroll"' in str(each) for each in managers(bed)) > 1


def share(bed, **spec):
    """Let `kubectl edit` and an apply both own ida's group payroll. The operator does not run."""
    apply(bed, ida(groups=["staff"], **spec))
    edit(bed, ida(), groups=BOTH)
    apply(bed, ida(groups=BOTH, **spec))
    assert is_shared(bed)


def is_write(call):
    return call.method == "PATCH" and b"/metadata/managedFields" in call.body


def writes(bed):
    return [each.status for each in bed.api_transport.calls if is_write(each.call)]


def with_groups(bed):
    for name in BOTH:
        bed.group(name)
    bed.settle()
    return bed


@pytest.fixture
def bed():
    return with_groups(Bed())


# --- entries that go ---------------------------------------------------------------------------


def test_person_leaves_edited_group_when_file_drops_it_under_shipped_roles(installed_bed):
    bed = with_groups(installed_bed)
    share(bed)
    before = live(bed)
    bed.until(lambda: not is_shared(bed) and "ida" in Directory(bed).members("payroll"))
    after = live(bed)
    assert after["spec"] == before["spec"]
    assert after["metadata"]["generation"] == before["metadata"]["generation"]
    apply(bed, ida(groups=["staff"]))
    bed.until(lambda: "ida" not in Directory(bed).members("payroll"))
    assert "ida" in Directory(bed).members("staff")


@pytest.mark.parametrize("drops_list", [False, True], ids=["one of two", "whole list"])
@pytest.mark.parametrize(
    ("make", "name", "entries"),
    [
        (ida, "groups", ["staff", "payroll"]),
        (ida, "attributes", [ROOM, KEY]),
        (crew, "attributes", [ROOM, KEY]),
        (crew, "includeGroups", ["staff", "payroll"]),
        (crew, "allowedNamespaces", ["team-b", "team-c"]),
    ],
)
def test_edited_entry_goes_when_file_drops_it(installed_bed, make, name, entries, drops_list):
    bed = installed_bed
    body = make() if drops_list else make(**{name: entries[:1]})
    apply(bed, body)
    spec = live(bed, body)["spec"]
    edit(bed, body, **{name: entries})
    apply(bed, make(**{name: entries}))
    bed.until(lambda: 200 in writes(bed))
    apply(bed, body)
    assert {k: v for k, v in live(bed, body)["spec"].items() if v is not None} == spec


def test_manager_that_loses_its_last_entry_loses_the_list_too(bed_without_policies):
    bed = with_groups(bed_without_policies)
    apply(bed, ida())
    edit(bed, ida(), groups=BOTH)
    apply(bed, ida(groups=BOTH))
    bed.until(lambda: 200 in writes(bed))
    assert "kubectl-edit" not in {each["manager"] for each in managers(bed)}


def test_file_can_drop_an_edited_value_of_an_attribute_without_a_conflict(bed_without_policies):
    bed = bed_without_policies
    apply(bed, ida(attributes=[KEY]))
    edit(bed, ida(), attributes=[TWO_KEYS])
    apply(bed, ida(attributes=[TWO_KEYS]))
    bed.until(lambda: 200 in writes(bed))
    apply_without_force(bed, ida(attributes=[KEY]))
    assert live(bed)["spec"]["attributes"] == [KEY]


def apply_without_force(bed, body):
    options = {"content_type": "application/apply-patch+yaml", "field_manager": "kubectl"}
    bed.admin.patch(bed.path(USER, name="ida"), body, **options)


def test_claims_from_before_the_start_end_while_lldap_is_down(bed):
    share(bed)
    bed.lldap.hooks.append(faults.refuse)
    bed.start()
    bed.settle()
    assert not is_shared(bed)


# --- what stays --------------------------------------------------------------------------------


def test_entry_that_no_file_had_stays(bed_without_policies):
    bed = bed_without_policies
    apply(bed, ida())
    edit(bed, ida(), groups=BOTH)
    apply(bed, ida(groups=["staff"]))
    bed.until(lambda: 200 in writes(bed))
    apply(bed, ida())
    assert live(bed)["spec"]["groups"] == ["payroll"]


def test_entry_of_two_appliers_stays_until_both_have_dropped_it(bed):
    share(bed)
    apply(bed, ida(groups=["payroll"]), "payroll-team")
    bed.settle()
    apply(bed, ida(groups=["staff"]))
    bed.settle()
    assert "ida" in Directory(bed).members("payroll")
    apply(bed, ida(), "payroll-team")
    bed.settle()
    assert "ida" not in Directory(bed).members("payroll")


def test_patched_lock_out_outlasts_reverted_file(bed_without_policies):
    bed = bed_without_policies
    apply(bed, ida())
    edit(bed, ida(), groups=BOTH, disabled=True)
    apply(bed, ida(groups=BOTH, disabled=True))
    bed.until(lambda: 200 in writes(bed))
    apply(bed, ida())
    spec = live(bed)["spec"]
    assert (spec["disabled"], spec.get("groups")) == (True, None)


def test_apply_still_conflicts_with_value_that_only_an_edit_has_set(bed_without_policies):
    """The edit may have removed a stolen key, which the file must not bring back silently."""
    bed = bed_without_policies
    apply(bed, ida())
    edit(bed, ida(), attributes=[TWO_KEYS])
    apply(bed, ida(attributes=[TWO_KEYS]))
    edit(bed, ida(), attributes=[KEY])
    bed.until(lambda: 200 in writes(bed))
    with pytest.raises(StatusError, match="kubectl-edit"):
        apply_without_force(bed, ida(attributes=[TWO_KEYS]))
    apply(bed, ida())
    assert not live(bed)["spec"].get("attributes")


@pytest.mark.parametrize("annotation", [PAUSED_ANNOTATION, DRY_RUN_ANNOTATION])
def test_claims_end_only_after_pause_or_dry_run(bed, annotation):
    share(bed)
    bed.annotate(USER, "ida", annotation)
    bed.run(5)
    assert writes(bed) == []
    bed.annotate(USER, "ida", annotation, None)
    bed.settle()
    assert not is_shared(bed)


def test_terminating_object_keeps_its_claims(bed):
    share(bed, metadata={"finalizers": ["example.org/keep"]})
    bed.delete(USER, "ida")
    bed.run(5)
    assert (writes(bed), is_shared(bed)) == ([], True)


@pytest.mark.parametrize(
    ("label", "recorded"), [("other", None), ("default", "other")], ids=["foreign", "held"]
)
def test_object_of_another_instance_keeps_its_claims(bed, label, recorded):
    share(bed, metadata={"labels": {INSTANCE_LABEL: label}})
    bed.forge(USER, "ida", {"instance": recorded})
    bed.start()
    bed.run(5)
    assert (writes(bed), is_shared(bed)) == ([], True)


@pytest.mark.parametrize(
    "fields", [7, {"f:spec": 7}, {"f:spec": {"f:groups": 7}}, {"f:spec": {"f:groups": {"v:1": 7}}}]
)
def test_malformed_managed_fields_are_not_changed(bed, fields):
    share(bed)
    obj = live(bed)
    assert without_shared_claims(obj, "default")
    obj["metadata"]["managedFields"].append({"operation": "Update", "fieldsV1": fields})
    assert without_shared_claims(obj, "default") is None


# --- races, order and cost ---------------------------------------------------------------------


def before_first_write(bed, action):
    pending = [action]

    def hook(call):
        if is_write(call) and pending:
            pending.pop()()

    bed.api_transport.before = hook


def test_apply_between_read_and_write_keeps_its_entries_and_ownership(bed_without_policies):
    bed = bed_without_policies
    share(bed)
    before_first_write(bed, lambda: apply(bed, ida(groups=[*BOTH, "wiki"])))
    bed.until(lambda: 200 in writes(bed))
    assert writes(bed) == [409, 200]
    assert live(bed)["spec"]["groups"] == [*BOTH, "wiki"]
    apply(bed, ida(groups=["staff"]))
    assert live(bed)["spec"]["groups"] == ["staff"]


def test_pause_between_read_and_write_keeps_the_claims(bed):
    share(bed)
    before_first_write(bed, lambda: bed.annotate(USER, "ida", PAUSED_ANNOTATION))
    bed.run(5)
    assert (writes(bed), is_shared(bed)) == ([409], True)


def test_failed_write_is_repeated_and_leaves_the_object_ready(bed, caplog):
    def fail():
        raise ApiFailure("no connection")

    share(bed)
    before_first_write(bed, fail)
    bed.run(1)
    assert (is_shared(bed), bed.ready(USER, "ida")) == (False, ("True", "Verified"))
    assert "LldapUser team-a/ida: managedFields was not updated: no connection" in caplog.text


@pytest.mark.parametrize("is_start", [True, False], ids=["at the start", "while running"])
def test_lock_outs_come_before_the_write(bed, is_start):
    apply(bed, ida(groups=["staff"]))
    bed.user("zoe", groups=["staff"])
    bed.settle()
    share(bed, disabled=True)
    bed.user("zoe", groups=["staff"], disabled=True)
    if is_start:
        bed.start()
    # Let the operator see all changes before it reconciles any.
    (reflector,) = bed.operator.informers[USER].reflectors
    while reflector.step() == 0.0:
        pass
    seen = []
    before_first_write(bed, lambda: seen.extend(bed.ready(USER, e)[1] for e in ("ida", "zoe")))
    bed.settle()
    assert seen == ["Disabled", "Disabled"]


def test_object_without_shared_claims_costs_no_request_and_no_memory(bed):
    apply(bed, ida(groups=["staff"], firstName="Ida"))
    edit(bed, ida(), groups=BOTH, lastName="Li")
    apply(bed, ida(groups=["staff"], lastName="Li"))
    bed.run(3)
    bed.start()
    bed.run(3)
    assert [each.call.path for each in bed.api_transport.calls if "/ida" in each.call.path] == []
    cached = bed.operator.informers[USER].store.get("team-a/ida")
    assert HAS_SHARED_CLAIMS not in cached
    assert "managedFields" not in cached["metadata"]


def test_tool_that_restores_its_claims_gets_ever_fewer_writes_until_the_spec_changes(bed):
    share(bed)
    theirs = copy.deepcopy([each for each in managers(bed) if each["manager"] == "kubectl-edit"])

    def restore():
        others = [each for each in managers(bed) if each["manager"] != "kubectl-edit"]
        appliers.patch(bed, ida(), {"metadata": {"managedFields": others + theirs}})

    bed.api_transport.after = lambda call, _status: is_write(call) and restore()
    bed.run(10)
    assert len(writes(bed)) == 3
    bed.run(3 * LONGEST_SECONDS, step=300)
    assert len(writes(bed)) == 9
    bed.api_transport.after = lambda _call, _status: None
    apply(bed, ida(groups=BOTH, firstName="Ida"))
    bed.settle()
    assert not is_shared(bed)


def test_last_write_is_forgotten_after_an_hour(bed):
    share(bed)
    bed.settle()
    remembered = bed.operator._claims._writes
    assert len(remembered) == 1
    bed.run(LONGEST_SECONDS, step=LONGEST_SECONDS)
    assert remembered == {}
