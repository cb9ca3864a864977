"""Tests that deleting the CRDs and the operator at once removes nothing from lldap."""

import os
import subprocess
import sys
import time

import pytest

from controller.api import GROUP, KINDS
from tests.support.cluster import items, namespace_controller
from tests.support.envtest import wait_until
from tests.support.kustomize import DEPLOY
from tests.support.live import ADMIN_PASSWORD, Replica, new_lldap, running
from tests.support.people import people

pytestmark = [pytest.mark.slow, pytest.mark.envtest]

HOME = "lldap-operator"
PLACES = [
    "/api/v1/namespaces",
    "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
    *(f"/apis/{GROUP}/v1alpha1/{kind.plural}" for kind in KINDS),
]


def terminating(api):
    """Return the names of the namespaces, CRDs and lldap objects that are still terminating."""
    found = [item["metadata"] for path in PLACES for item in items(api, path)]
    return [metadata["name"] for metadata in found if "deletionTimestamp" in metadata]


def content(lldap):
    """Return the e-mail address and badge of each lldap account, and each group's members."""
    users, groups = lldap.directory()["users"], lldap.directory()["groups"].values()
    return (
        {name: (user["mail"], user.get("badge")) for name, user in users.items()},
        {group["display_name"]: group["links"] for group in groups},
    )


def populate(team):
    team.attribute("badge", deletionPolicy="Delete")
    team.user("alice", deletionPolicy="Delete", attributes=[{"name": "badge", "value": ["7"]}])
    team.group("staff", deletionPolicy="Delete")
    team.membership("alice", "staff", deletionPolicy="Delete")
    team.wait("LldapUser", "alice")
    team.wait("LldapMembership", "alice-staff")


@pytest.mark.parametrize("operator", ["alive", "stopped"])
def test_uninstall_and_release_keep_lldap_data_and_leave_no_object_terminating(
    cluster, tmp_path, operator
):
    cluster.apply("crds")
    cluster.apply("policies", "user-roles", "operator")
    cluster.released_lease(HOME, "lldap-operator-default")
    account = cluster.account(HOME, "lldap-operator")
    lldap = new_lldap()
    with people(cluster, "team-a") as team, namespace_controller(cluster), lldap.door() as url:
        environ = {"KUBECONFIG": str(cluster.write_kubeconfig(account)), "LLDAP_URL": url}
        replica = Replica("operator", tmp_path, environ)
        with running(replica):
            replica.wait_ready()
            populate(team)
            before = content(lldap)
            if operator == "stopped":
                replica.stop()
            for folder in ("crds", "policies", "user-roles", "operator", "lldap"):
                kept = ("--ignore-not-found", "--wait=false")
                cluster.kubectl("delete", *kept, "-k", str(DEPLOY / folder))
            # Give a running operator time to react. It must not delete anything in lldap.
            time.sleep(3.0)
        assert content(lldap) == before
        release(cluster, url)
        wait_until(lambda: not terminating(team.api), "nothing that is Terminating", 40.0)
        assert content(lldap) == before


def release(cluster, url):
    """Run `release --all` with the cluster admin's kubeconfig, as during an uninstall."""
    environ = {
        "PATH": os.environ["PATH"],
        "HOME": str(cluster.folder),
        "KUBECONFIG": str(cluster.write_kubeconfig(cluster.admin)),
        "LLDAP_URL": url,
        "LLDAP_ADMIN_PASSWORD": ADMIN_PASSWORD,
    }
    command = [sys.executable, "-m", "controller", "release", "--all"]
    subprocess.run(command, env=environ, timeout=60, check=True)
