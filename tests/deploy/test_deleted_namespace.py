"""Tests a restricted operator whose watched namespace is deleted, with real Kubernetes programs."""

import os
import re
import subprocess
from contextlib import ExitStack
from pathlib import Path

import pytest

from controller.api.names import RECYCLE_BIN_ATTRIBUTE
from hack.tools import gomodules
from sandbox.controlplane import ASSETS_VARIABLE
from tests.deploy.operators import HOME
from tests.support.bed import ADMIN_PASSWORD
from tests.support.cluster import new_cluster
from tests.support.commandline import run_cli
from tests.support.docpages import DOCS, ROOT, blocks
from tests.support.envtest import wait_until
from tests.support.installed import NO_MANAGER
from tests.support.live import Replica, new_lldap, running
from tests.support.people import people

pytestmark = [pytest.mark.slow, pytest.mark.envtest]

TEAMS = ("people", "team-a", "team-b")
APPLY = "kubectl apply --server-side --force-conflicts"
RESTRICT = f"""
{APPLY} -f deploy/install.yaml
for name in {HOME} {" ".join(TEAMS)}; do {APPLY} -n $name -f deploy/watched-namespace.yaml; done
{APPLY} -f deploy/some-namespaces.yaml
"""
# The namespace controller deletes the kinds in random order. This is the order that hangs.
DELETE = (
    "kubectl delete -n {0} -f deploy/watched-namespace.yaml; kubectl delete ns {0} --wait=false"
)
(FREE_OBJECTS,) = (e.text for e in blocks(DOCS / "run/uninstall.md") if "finalizers" in e.text)
SECONDS = 120.0


@pytest.fixture
def stack():
    with ExitStack() as stack:
        yield stack


def shell(cluster, commands):
    environ = {"KUBECONFIG": str(cluster.write_kubeconfig(cluster.admin))}
    environ |= {"PATH": os.environ["PATH"], "HOME": str(cluster.folder)}
    command = ["/bin/sh", "-ec", commands]
    ran = subprocess.run(
        command, cwd=ROOT, env=environ, text=True, capture_output=True, check=False
    )
    assert ran.returncode == 0, ran.stdout + ran.stderr
    return ran.stdout


def doctor_in_pod(environ):
    """Run `doctor`, and return its output and the subjects of the findings that are not notes."""
    in_pod = {"POD_NAME": "operator", "POD_NAMESPACE": HOME, "LLDAP_ADMIN_PASSWORD": ADMIN_PASSWORD}
    said = run_cli("doctor", "--verbose", "--timeout=1", environ=environ | in_pod).said
    found = re.findall(r"(?m)^(?:WRONG|ACTION|unknown) +(.*?):", said)
    # The test's lldap has no admin besides the operator.
    return said, [each for each in found if each != "admins"]


def test_rollout_and_lock_outs_go_on_and_advice_of_doctor_ends_deleted_namespace(stack, tmp_path):
    manager = gomodules.find("kube-controller-manager", Path(os.environ[ASSETS_VARIABLE]))
    if manager is None:
        pytest.skip(NO_MANAGER)
    cluster, lldap = stack.enter_context(new_cluster()), new_lldap()
    home, team_a, team_b = (stack.enter_context(people(cluster, name)) for name in TEAMS)
    shell(cluster, RESTRICT)
    cluster.start_garbage_collector(manager, "namespace")
    environ = {
        "KUBECONFIG": str(cluster.write_kubeconfig(cluster.account(HOME, HOME))),
        "LLDAP_URL": stack.enter_context(lldap.door()),
        "WATCH_NAMESPACES": ",".join(TEAMS),
        "LLDAP_RECYCLE_BIN_SECONDS": "7d",
        "LLDAP_DELETION_DELAY_SECONDS": "1h",
        "LEADER_ELECT": "false",
        "CALL_SECONDS": "60",
        "LEASE_SECONDS": "90",
    }
    home.group("staff", exactMembers=True, allowedNamespaces=["team-b"])
    home.user("dana", groups=["staff"])
    team_a.user("ann")
    team_b.user("tom", groups=["staff"])
    old = Replica("old", tmp_path / "old", environ)
    with running(old):
        old.wait_ready()
        for team, name in ((home, "dana"), (team_a, "ann"), (team_b, "tom")):
            team.wait("LldapUser", name, seconds=SECONDS)
        wait_until(lambda: members(lldap) == ["dana", "tom"], "both are members", SECONDS)
    shell(cluster, DELETE.format("team-b"))

    new = Replica("new", tmp_path / "new", environ)
    stack.enter_context(running(new))
    new.wait_ready()
    home.user("dana", groups=["staff"], disabled=True)
    home.wait("LldapUser", "dana", "Disabled", SECONDS)
    assert members(lldap) == ["tom"]

    said, subjects = doctor_in_pod(environ)
    assert subjects == ["namespace team-b"], said
    assert re.search("(?m)^ok +objects: each is Ready", said), said
    assert "Terminating" in shell(cluster, re.search("its status with `(.*?)`", said)[1])
    shell(cluster, re.search("If it is Terminating, .*?`(.*?)`", said)[1])
    assert "team-b" not in shell(cluster, "kubectl get namespaces,clusterrolebindings -o name")
    assert RECYCLE_BIN_ATTRIBUTE in lldap.directory()["users"]["tom"]
    assert "Once it is gone, remove it from WATCH_NAMESPACES" in said
    said, _ = doctor_in_pod(environ | {"WATCH_NAMESPACES": "people,team-a"})
    assert "WRONG" not in said

    # The manual's loop frees one namespace, and leaves the other namespaces alone.
    shell(cluster, f"{DELETE.format('team-a')}\n{FREE_OBJECTS}")
    assert home.get("LldapUser", "dana")["metadata"]["finalizers"]
    team_a.wait_gone("LldapUser", "ann", SECONDS)


def members(lldap):
    groups = lldap.directory()["groups"].values()
    return next(each["links"] for each in groups if each["display_name"] == "staff")
