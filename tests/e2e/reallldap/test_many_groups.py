"""Upgrades a person in many groups from 0.12.3, with a real API server and lldap.

Release 0.12.3 adds a digest to her record of grants at each resync. If LLDAP_DATABASES names
MariaDB, the tests use that database, and let 0.12.3 fill the attribute to its limit.
"""

import json
import os
import subprocess
from contextlib import ExitStack

import pytest
from prometheus_client.parser import text_string_to_metric_families

from controller.access.grants import parse_record
from controller.api.names import GRANTS_ATTRIBUTE, RECONCILE_AT_ANNOTATION
from tests.compat.upgrade.releases import variables_to_run
from tests.e2e.reallldap.installation import Installation
from tests.e2e.reallldap.servers import NEWEST, SERVERS, needs_servers
from tests.support.docpages import ROOT, blocks
from tests.support.envtest import wait_until
from tests.support.manifestfiles import user
from tests.support.manygroups import group_names, person_with_grants
from tests.support.permissions import OWN_NAMESPACE
from tests.support.planning import apply_object

pytestmark = [needs_servers, pytest.mark.slow, pytest.mark.envtest]

SERVER = max([NEWEST, *SERVERS], key=lambda name: name.endswith("mariadb"))
GROUP = "LldapGroup"
READERS = "default--lldap-strict-readonly"
GRANTS = 400
# On a busy machine, one wait of the test with 400 grants can take more than five minutes.
SECONDS = 600
ANN = '{user(userId: "ann") {groups {displayName} attributes {name value}}}'


@pytest.fixture
def site(installed_plane, tmp_path):
    with ExitStack() as stack:
        yield Installation(stack, installed_plane, SERVER, tmp_path, RESYNC_SECONDS="600")


@pytest.fixture
def old_release(tmp_path):
    return variables_to_run("0.12.3", tmp_path)


def groups(site):
    found = site.by_hand.ask(ANN)
    return {each["displayName"] for each in found["user"]["groups"]} if "user" in found else set()


def record(site):
    attributes = site.by_hand.ask(ANN)["user"]["attributes"]
    return next(each["value"] for each in attributes if each["name"] == GRANTS_ATTRIBUTE)


def digests(site):
    return [each for each in record(site) if each.startswith("sha256:")]


def fill_record(site):
    """Request reconciles of ann, in place of days of resyncs, until lldap refuses her record."""

    def is_full():
        return "too many groups" in site.message("LldapUser", "ann")

    def add_digest():
        count = len(digests(site))
        site.annotate("LldapUser", "ann", RECONCILE_AT_ANNOTATION, str(count))
        wait_until(lambda: len(digests(site)) > count or is_full(), "the record grows", SECONDS)

    while not is_full():
        add_digest()


def erase_authors(site, *names):
    """Request a reconcile of ann, in which 0.12.3 erases the authors of the grants that it keeps.

    Until that write, only the release's cache lacks the authors. A later release would still find
    them in lldap, and would end the memberships at once.
    """
    group_ids = {id_of(site, name) for name in names}

    def without_author():
        grants = parse_record(tuple(record(site))).all_grants()
        return {each.group_id for each in grants if each.author is None}

    site.annotate("LldapUser", "ann", RECONCILE_AT_ANNOTATION, "erase")
    wait_until(lambda: without_author() >= group_ids, "0.12.3 erases the authors", SECONDS)


def is_idle(site):
    """Return whether the operator has no reconcile that is running or waiting for a worker."""
    families = {each.name: each for each in text_string_to_metric_families(site.operator.scrape())}
    gauges = ("workqueue_depth", "workqueue_unfinished_work_seconds")
    return not any(each.value for name in gauges for each in families[name].samples)


def id_of(site, name):
    found = site.by_hand.ask("{groups {id displayName}}")["groups"]
    return next(each["id"] for each in found if each["displayName"] == name)


def give_grants(site, count):
    expected = set(group_names(count))
    for each in person_with_grants(count, site.home):
        apply_object(site, each)
    wait_until(lambda: groups(site) == expected, "ann is in all groups", SECONDS)
    return expected


def disallow_two_groups(site):
    """Make app-001 and audit stop allowing ann, by a move and by a change of a built-in group."""
    site.wait(GROUP, READERS, "BuiltIn", OWN_NAMESPACE)
    site.edit(GROUP, READERS, "BuiltIn", OWN_NAMESPACE, allowedNamespaces=[site.home])
    site.group("audit", includeGroups=["lldap_strict_readonly"], allowedNamespaces=[OWN_NAMESPACE])
    site.by_hand.add("ann", id_of(site, "lldap_strict_readonly"))
    wait_until(lambda: "audit" in groups(site), "ann is in audit", SECONDS)
    # Right after the join, 0.12.3 may read ann's record from lldap again. If the next edit arrives
    # during that reconcile, the release sees the author of her grant, and does not keep her.
    wait_until(lambda: is_idle(site), "the reconciles after the join have ended", SECONDS)
    site.edit(GROUP, READERS, "BuiltIn", OWN_NAMESPACE, allowedNamespaces=[])
    site.annotate(GROUP, "app-001", "successor", "team-b/app-001")
    site.group("app-001", "team-b")
    site.wait(GROUP, "app-001", "Conflict", "team-b")
    site.delete(GROUP, "app-001")
    site.wait(GROUP, "app-001", namespace="team-b")


def kept_members(plane):
    """Run the command of the changelog, and return its lines by namespace and name."""
    (block,) = (each for each in blocks(ROOT / "CHANGELOG.md") if "older release" in each.text)
    environ = os.environ | {"KUBECONFIG": str(plane.write_kubeconfig(plane.admin))}
    command = ["bash", "-c", block.text]
    done = subprocess.run(command, env=environ, capture_output=True, text=True, check=False)
    assert not done.stderr
    return {tuple(line.split()[:2]): line for line in done.stdout.splitlines()}


def test_person_in_60_groups_leaves_groups_that_no_longer_allow_her(site, installed_plane):
    expected = give_grants(site, 60) - {"app-001"} | {"lldap_strict_readonly"}
    disallow_two_groups(site)
    wait_until(lambda: groups(site) == expected, "ann leaves both groups", SECONDS)
    assert kept_members(installed_plane) == {}


def test_advice_for_the_upgrade_ends_memberships_that_0_12_3_kept(
    site, installed_plane, old_release
):
    with site.configured(**old_release):
        expected = give_grants(site, 60) - {"app-001"} | {"lldap_strict_readonly"}
        disallow_two_groups(site)
        wait_until(lambda: len(kept_members(installed_plane)) == 2, "0.12.3 keeps ann", SECONDS)
        erase_authors(site, "app-001", "audit")
    wait_until(lambda: not digests(site), "the record is repaired", SECONDS)
    assert groups(site) == expected | {"app-001", "audit"}
    kept = kept_members(installed_plane)
    assert kept.keys() == {("team-b", "app-001"), (site.home, "audit")}
    for (namespace, name), line in kept.items():
        assert "spec: ann" in line
        allowed = site.get(GROUP, name, namespace)["spec"].get("allowedNamespaces", [])
        site.merge(GROUP, name, {"spec": {"allowedNamespaces": [*allowed, namespace]}}, namespace)
    wait_until(lambda: groups(site) == expected, "ann leaves both groups", SECONDS)
    wait_until(lambda: not kept_members(installed_plane), "no group keeps a member", SECONDS)


@pytest.mark.timeout(3 * SECONDS)
def test_record_that_0_12_3_filled_is_repaired(site, old_release, tmp_path):
    # 0.12.5 writes the first record, which has all authors and which 0.12.3 can read.
    with site.configured(**variables_to_run("0.12.5", tmp_path)):
        expected = give_grants(site, GRANTS)
        whole = record(site)
        with site.configured(**old_release):
            wait_until(lambda: digests(site), "0.12.3 adds digests", SECONDS)
            if SERVER.endswith("mariadb"):
                fill_record(site)
                site.group("new")
                site.membership("ann", "new")
                site.wait("LldapMembership", "ann-new", "Refused")
            assert groups(site) == expected
            assert {each for each in whole if not each.startswith("author ")} <= set(record(site))

    site.group("new")
    site.membership("ann", "new")
    wait_until(lambda: groups(site) == expected | {"new"}, "ann joins", SECONDS)
    assert digests(site) == []

    newcomer = tmp_path / "bob.json"
    newcomer.write_text(json.dumps(user("bob", site.home)))
    _, said = site.command("plan", str(newcomer), "--output=json")
    assert [each["name"] for each in json.loads(said)["changes"]] == ["bob"]
    site.delete("LldapMembership", "ann-new")
    wait_until(lambda: not site.exists("LldapMembership", "ann-new"), "ann leaves", SECONDS)
    assert groups(site) == expected
    assert {each for each in record(site) if not each.startswith("revision ")} == set(whole)
