"""Tests that an uninstall changes no group's members, in whatever order the objects go.

Kubernetes deletes the objects one by one, and the operator releases them with several workers. The
objects that are left are reconciled meanwhile, and must not mistake the uninstall for a revocation.
"""

import itertools
import os
import random

import orjson
import pytest
from urllib3 import HTTPHeaderDict

from controller.api import KINDS, LLDAP_GROUP, LLDAP_MEMBERSHIP, LLDAP_USER
from controller.harness import DONE
from controller.watching.queues import PRIORITY_DUE
from informers.transport import RawResponse
from tests.support.bed import definitions
from tests.support.commandline import run_on
from tests.support.directory import Directory, invitation
from tests.support.kubectl import MERGE
from tests.support.setups import DEFAULTS, ONE_ADMIN, bed_for, with_both_setups

CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
OWN_NAMESPACE = "/api/v1/namespaces/lldap-system"
USER = LLDAP_USER.kind
GROUP = LLDAP_GROUP.kind
MEMBERSHIP = LLDAP_MEMBERSHIP.kind
READERS = "lldap_strict_readonly"
# This is longer than the deletion delay, and than the minute for which exactMembers waits.
LONG_SECONDS = 400
# Set UNINSTALL_ORDERS to try more random orders. Each takes a few seconds.
ORDERS = int(os.environ.get("UNINSTALL_ORDERS", "2"))


def with_every_source(bed):
    """Apply objects that use each source of membership, and return all groups' members."""
    directory = Directory(bed)
    directory.make_user("adopted", owner_attr=invitation("adopted", bed.home))
    directory.make_user("unmanaged")
    bed.settle()
    built_in = {"spec": {"allowedNamespaces": [bed.home, "team-b"], "exactMembers": True}}
    privileged = bed.operator.settings.virtual_group_namespace
    bed.merge(GROUP, "default--lldap-strict-readonly", built_in, privileged)
    bed.group("family", allowedNamespaces=["team-b"])
    bed.group("media", includeGroups=["family"])
    bed.group("all", includeGroups=["media"], exactMembers=True)
    bed.group("vault", exactMembers=True)
    bed.user("explicit")
    bed.user("named", groups=["family", "vault", READERS])
    bed.user("adopted", groups=["family"], email="adopted@by-hand.example")
    bed.user("guest", "team-b", groups=["family", READERS])
    bed.membership("named", "family")
    for group in ("family", "vault", READERS):
        bed.membership("explicit", group)
    bed.settle()
    directory.add("unmanaged", "family")
    bed.run(80, step=40)
    everybody = {"explicit", "named", "adopted", "guest", "unmanaged"}
    expected = dict.fromkeys(("family", "media", "all"), everybody)
    expected |= {"vault": {"explicit", "named"}, READERS: {"explicit", "named", "guest"}}
    assert members(bed, expected) == expected
    return expected


def members(bed, groups):
    return {name: Directory(bed).members(name) for name in groups}


def objects(bed):
    found = (each for kind in KINDS for each in bed.operator.cache.all(kind))
    return sorted((each.kind, each.name, each.namespace) for each in found)


def delete_slowly(bed, path):
    """Delete a CRD or a namespace, and keep it Terminating with a finalizer.

    The operator's informers then see each object go before their watches end.
    """
    held = {"metadata": {"finalizers": ["example.org/held"]}}
    bed.admin.patch(path, held, content_type=MERGE)
    bed.admin.delete(path)


def occupy(bed, kind, name, namespace=""):
    """Take the object's key as a slow worker would, and return a function that gives it back."""
    queues = bed.operator.queues
    queues.add(kind, f"{namespace or bed.home}/{name}", PRIORITY_DUE)
    work = queues.get(wait=False)
    return lambda: queues.done(work, DONE)


def reconcile_the_rest(bed, seconds=0):
    """Reconcile every object that no worker holds, and again after `seconds`."""
    bed.settle()
    bed.operator.compare_all()
    bed.run(seconds, step=seconds / 2)


def assert_members_stayed(bed, expected):
    assert [note for _, _, why, note in bed.events.seen if why in {"Removed", "TakenOut"}] == []
    assert members(bed, expected) == expected


def play(bed, events, seconds=0):
    """Delete each object at its first place in `events`, and release it at its second place."""
    releases = {}
    for each in events:
        if each in releases:
            releases[each]()
        elif bed.exists(*each):
            releases[each] = occupy(bed, *each)
            bed.delete(*each)
        reconcile_the_rest(bed, seconds)


def with_included_member(bed):
    bed.user("alice")
    bed.group("family")
    bed.group("media", includeGroups=["family"])
    bed.membership("alice", "family")
    bed.settle()
    return {"family": {"alice"}, "media": {"alice"}}


@pytest.mark.sampled(every=4, ci=4)
@with_both_setups
@pytest.mark.parametrize(
    "order",
    list(itertools.permutations([(USER, "alice"), (GROUP, "family"), (GROUP, "media")])),
    ids=lambda order: " ".join(name for _, name in order),
)
def test_included_member_stays_while_deleted_membership_waits_for_release(setup, order):
    bed = bed_for(setup)
    expected = with_included_member(bed)
    delete_slowly(bed, OWN_NAMESPACE)
    bed.settle()
    membership = (MEMBERSHIP, "alice-family")
    play(bed, [membership, *(each for each in order for _ in range(2)), membership])
    assert_members_stayed(bed, expected)
    assert not any(bed.exists(*each) for each in (membership, *order))


@pytest.mark.sampled(every=4, ci=4)
@with_both_setups
@pytest.mark.parametrize(
    "kinds",
    list(itertools.permutations([LLDAP_USER, LLDAP_GROUP, LLDAP_MEMBERSHIP])),
    ids=lambda kinds: " ".join(each.plural for each in kinds),
)
def test_all_members_stay_when_crds_are_deleted_minutes_apart_in_any_order(setup, kinds):
    bed = bed_for(setup)
    expected = with_every_source(bed)
    for kind in kinds:
        delete_slowly(bed, f"{CRDS}/{kind.crd_name}")
        reconcile_the_rest(bed, LONG_SECONDS)
    assert_members_stayed(bed, expected)
    assert objects(bed) == []


@pytest.mark.parametrize("seed", range(ORDERS))
def test_all_members_stay_when_objects_are_deleted_and_released_in_random_order(seed):
    bed = bed_for(ONE_ADMIN if seed % 2 else DEFAULTS)
    expected = with_every_source(bed)
    delete_slowly(bed, OWN_NAMESPACE)
    bed.settle()
    events = objects(bed) * 2
    random.Random(seed).shuffle(events)
    play(bed, events, seconds=80 if seed % 4 > 1 else 0)
    assert_members_stayed(bed, expected)


@with_both_setups
def test_all_members_stay_when_operator_is_stopped_released_and_installed_again(setup):
    bed = bed_for(setup)
    expected = with_every_source(bed)
    assert run_on(bed, "release", "--all").code == 0
    for kind in KINDS:
        bed.admin.delete(f"{CRDS}/{kind.crd_name}")
    bed.until_collected(lambda: not bed.admin.get(CRDS)["items"])
    bed.install_definitions()
    bed.start()
    bed.run(LONG_SECONDS, step=LONG_SECONDS / 2)
    assert_members_stayed(bed, expected)


@with_both_setups
def test_members_from_released_namespace_stay_in_shared_and_including_groups(setup):
    bed = bed_for(setup)
    expected = with_included_member(bed)
    bed.group("family", allowedNamespaces=["team-b"])
    bed.user("named", "team-b", groups=["family"])
    bed.user("explicit", "team-b")
    bed.membership("explicit", "family", "team-b")
    bed.settle()
    bed.start(settings={"namespaces": frozenset({bed.home, "lldap-system"})})
    bed.settle()
    assert run_on(bed, "release", "--namespace", "team-b").code == 0
    bed.delete_namespace("team-b")
    reconcile_the_rest(bed, LONG_SECONDS)
    assert_members_stayed(bed, {group: {"alice", "named", "explicit"} for group in expected})


# --- revocations that are not part of an uninstall ---------------------------------------------


def refuse_reading_crds(bed, code):
    refusal = {"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": code}
    response = RawResponse(code, HTTPHeaderDict(), orjson.dumps(refusal))
    bed.api_transport.before = lambda call: response if call.path.startswith(CRDS) else None


@with_both_setups
@pytest.mark.parametrize("state", ["uninstalling", "may not read the CRDs"])
@pytest.mark.parametrize("edit", ["spec.groups", "includeGroups", "disabled"])
def test_edit_removes_included_member_while_another_membership_is_deleted(setup, state, edit):
    bed = bed_for(setup)
    bed.group("family")
    bed.group("chess")
    bed.group("media", includeGroups=["family"])
    bed.user("alice", groups=["family"])
    bed.membership("alice", "chess")
    bed.settle()
    if state == "uninstalling":
        delete_slowly(bed, OWN_NAMESPACE)
        bed.settle()
    else:
        refuse_reading_crds(bed, 403)
    occupy(bed, MEMBERSHIP, "alice-chess")
    bed.delete(MEMBERSHIP, "alice-chess")
    assert Directory(bed).members("media") == {"alice"}
    if edit == "includeGroups":
        bed.group("media")
    else:
        bed.user("alice", **{"groups": ["family"], "disabled": True} if edit == "disabled" else {})
    bed.run(2)
    assert Directory(bed).members("media") == set()


def with_undeclared_member():
    bed = bed_for(DEFAULTS)
    Directory(bed).make_user("mallory")
    bed.group("vault", exactMembers=True)
    bed.settle()
    Directory(bed).add("mallory", "vault")
    return bed


def test_exact_members_reports_kept_member_during_uninstall_and_resumes_after_install():
    bed = with_undeclared_member()
    bed.admin.delete(f"{CRDS}/{LLDAP_USER.crd_name}")
    bed.run(100, step=20)
    assert Directory(bed).members("vault") == {"mallory"}
    assert bed.ready(GROUP, "vault") == ("False", "DependencyNotReady")
    assert "being deleted: mallory. Finish the uninstall" in bed.message(GROUP, "vault")
    (users,) = (each for each in definitions() if each["spec"]["names"]["kind"] == USER)
    bed.admin.post(CRDS, users)
    bed.run(80, step=20)
    assert Directory(bed).members("vault") == set()


@pytest.mark.parametrize(("code", "left"), [(403, set()), (500, {"mallory"})])
def test_exact_members_waits_for_failed_uninstall_check_unless_it_is_forbidden(code, left):
    bed = with_undeclared_member()
    refuse_reading_crds(bed, code)
    bed.run(100, step=20)
    assert Directory(bed).members("vault") == left
    bed.api_transport.before = lambda _call: None
    bed.run(60, step=20)
    assert Directory(bed).members("vault") == set()
