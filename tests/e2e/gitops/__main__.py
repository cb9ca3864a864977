"""Runs `make gitops-test`, which tests the GitOps guide with real Argo CD, Flux and lldap.

Each argument is the name of a case in cases.py, edits.py, moves.py or pruning.py, which then runs
with Argo CD, or `flux` for all that runs with Flux. Flux is tested only if KUSTOMIZE_CONTROLLER is
the path of its kustomize-controller.

Each tool gets its own API server, on which an admin first follows docs/start.md. No Pods run there,
so the operator is a local process that uses the chart's settings and service account.
"""

import os
import shutil
import subprocess
import sys
import tempfile
import traceback
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager
from functools import partial
from pathlib import Path
from types import SimpleNamespace

import yaml

from controller.api import KINDS
from controller.process.clock import SystemClock
from hack.tools import gomodules
from hack.tools.argocd import VERSION
from hack.tools.lldapserver import VERSION as LLDAP
from sandbox.controlplane import ASSETS_VARIABLE
from tests.e2e.gitops import argocd, edits, flux, moves, pruning
from tests.e2e.gitops.argocd import Application
from tests.e2e.gitops.cases import CASES, DELAY_SECONDS
from tests.e2e.gitops.repository import SECONDS
from tests.e2e.gitops.startpage import GitOpsHandoverBed
from tests.e2e.gitops.team import Team
from tests.e2e.reallldap.bed import RealLldap
from tests.e2e.reallldap.servers import VERSIONS, running_lldap
from tests.support.cluster import Cluster
from tests.support.kustomize import DEPLOY, KUBECTL, ROOT
from tests.support.live import Replica
from tests.support.network import remove_proxy_variables

NAME = "lldap-operator"
LOGS = ROOT / "build" / "gitops-test"
WITH_DEFAULTS = (*moves.CASES, *pruning.CASES, *edits.CASES)
ONE_ADMIN = yaml.safe_load((DEPLOY / "chart/setups/one-admin.yaml").read_text())["settings"]


def main(names):
    """Run the selected cases, and print a table of their results.

    Return 0 if all cases passed, 1 if a case failed, or an error message if the test cannot start.
    """
    assets = Path(os.environ.get(ASSETS_VARIABLE, "no assets"))
    manager = gomodules.find("kube-controller-manager", assets)
    if not (manager and KUBECTL and (assets / "kube-apiserver").exists() and LLDAP in VERSIONS):
        return f"needs kubectl, {ASSETS_VARIABLE} (make envtest) and lldap {LLDAP} in LLDAP_SERVERS"
    cases = {case.__name__: case for case in (*CASES, *WITH_DEFAULTS)}
    if unknown := set(names) - {*cases, "flux"}:
        return f"no case {', '.join(sorted(unknown))}; there are flux, {', '.join(cases)}"
    program = os.environ.get(flux.VARIABLE, "")
    if (program or "flux" in names) and not shutil.which(program):
        return f"{flux.VARIABLE} must be the path of Flux's kustomize-controller"
    if Path("/proc/self/net/route").read_text().splitlines()[1:]:
        return "Argo CD listens on all addresses: use make gitops-test, which isolates it"
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    remove_proxy_variables()

    passed, site = [], partial(after_the_start_page, assets, manager)
    if program and (not names or "flux" in names):
        passed += play_flux(site, program)
    if chosen := [case for name, case in cases.items() if not names or name in names]:
        passed += play_argo_cd(site, chosen)
    if not program:
        say(f"\nFlux was NOT tested: set {flux.VARIABLE} to the path of kustomize-controller")
    return 0 if all(passed) else 1


def after_the_start_page(assets, manager, stack, tool, new_app):
    """Start an API server and lldap, and follow docs/start.md with Helm and kubectl.

    Return the servers and the simulated admin. The servers stop when `stack` closes.
    """
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="gitops-")))
    stack.callback(keep_logs, folder)
    cluster = stack.enter_context(Cluster(assets, start_seconds=SECONDS))
    cluster.install(ROOT / "tests" / "data" / "gitops")
    url, _ = stack.enter_context(running_lldap(LLDAP))
    api = stack.enter_context(cluster.api())
    kubeconfig = shutil.copy(cluster.write_kubeconfig(cluster.admin), folder / "admin")
    lldap = stack.enter_context(closing(RealLldap(url, SystemClock())))
    admin = GitOpsHandoverBed(new_app(api, folder / "people"), lldap, url, folder, kubeconfig)
    admin.install()
    cluster.start_garbage_collector(manager)
    start = partial(running_operator, cluster, api, folder, url)
    with start("helm"):
        admin.move_in()
    say(f"\n{tool}, lldap {LLDAP}, deletion delay {DELAY_SECONDS} s\n")
    say("| case | result | seen |\n|---|---|---|")
    return SimpleNamespace(
        tool=tool,
        new_app=new_app,
        folder=folder,
        cluster=cluster,
        url=url,
        api=api,
        kubeconfig=kubeconfig,
        admin=admin,
        start=start,
    )


def play_flux(new_site, program):
    with ExitStack() as stack:
        site = new_site(stack, "Flux", partial(flux.Kustomization, stack))
        flux.start(stack, site.cluster, site.folder, program)
        with site.start("flux"):
            passed = [play_in_order(site.admin.steps_with_flux())]
        return passed + play_with_defaults(site, WITH_DEFAULTS)


def play_argo_cd(new_site, cases):
    with ExitStack() as stack:
        site = new_site(stack, f"Argo CD {VERSION}", Application)
        cluster, folder = site.cluster, site.folder
        argocd.start(stack, cluster, folder)
        site.admin.type(f"helm uninstall {NAME} -n {NAME}")
        operator = install_the_operator(site.api, folder)
        with site.start("argocd"):
            passed = [play_in_order(site.admin.steps_with_argo_cd())]
        # Turn off the hold. The cases run in parallel, so their separate deletions would add up.
        with site.start("cases", LLDAP_MASS_DELETION_THRESHOLD="0"):
            passed += play_in_parallel(site, [case for case in cases if case in CASES])
        passed += play_with_defaults(site, [case for case in cases if case in WITH_DEFAULTS])
        passed.append(row("delete_the_operator", partial(delete_the_operator, cluster, operator)))
    return passed


def play_with_defaults(site, cases):
    """Run the cases with an operator that has none of the `settings` of the setup for one admin."""
    with site.start(f"defaults-{site.tool.split()[0].lower()}", **dict.fromkeys(ONE_ADMIN)):
        return play_in_parallel(site, cases, "defaults: ")


def play_in_parallel(site, cases, prefix=""):
    """Run several cases at a time, because they mostly wait. Return whether each one passed."""

    def play(case):
        folder = site.folder / case.__name__.replace("_", "-")
        with site.cluster.api() as api, closing(RealLldap(site.url, SystemClock())) as lldap:
            return case(Team(partial(site.new_app, api), folder, lldap, site.kubeconfig))

    with ThreadPoolExecutor(max_workers=4) as pool:
        return list(pool.map(lambda case: row(prefix + case.__name__, partial(play, case)), cases))


def play_in_order(steps):
    """Run the steps in order, and return whether all of them passed.

    Stop at the first failure, because each step builds on the previous step.
    """
    return all(row(step.__name__, step) for step in steps)


def install_the_operator(api, folder):
    operator = Application(api, folder / NAME, "operator")
    operator.copy(DEPLOY, "deploy")
    operator.commit()
    operator.wait_synced(health=None)
    return operator


@contextmanager
def running_operator(cluster, api, folder, url, name, **changed):
    """Run the operator during the block. A variable that is None in `changed` is not set."""
    settings = api.call("GET", f"/api/v1/namespaces/{NAME}/configmaps/{NAME}-config").body["data"]
    here = {
        "KUBECONFIG": str(cluster.write_kubeconfig(cluster.account(NAME, NAME))),
        "LLDAP_URL": url,
        "LLDAP_ADMIN_USERNAME": "admin",
        "LLDAP_DELETION_DELAY_SECONDS": str(DELAY_SECONDS),
        "LEASE_SECONDS": "60",
        "RENEW_SECONDS": "50",
        "RETRY_SECONDS": "5",
        "CALL_SECONDS": "30",
    }
    environ = {
        key: value for key, value in (settings | here | changed).items() if value is not None
    }
    replica = Replica("operator", folder / f"operator-{name}", environ)
    replica.log = folder / f"operator-{name}.log"
    try:
        replica.start()
        replica.wait_working(SECONDS)
        yield
        replica.stop()
    finally:
        replica.kill()


def delete_the_operator(cluster, chart):
    """Check that deleting the operator's Application keeps the namespace, Secret and CRDs.

    This is checked both for the Helm chart and for the raw manifests.
    """
    raw = Application(chart.api, chart.folder.with_name("raw-manifests"), "operator")
    raw.copy(DEPLOY, "deploy")
    raw.manifest["spec"]["source"]["path"] = "deploy/second-instance"
    del raw.manifest["spec"]["source"]["helm"]
    raw.commit()
    raw.wait_synced(health=None)
    cluster.kubectl("-n", f"{NAME}-team", "create", "secret", "generic", NAME)
    for application, namespace in ((raw, f"{NAME}-team"), (chart, NAME)):
        application.delete_with_its_resources()
        path = f"/api/v1/namespaces/{namespace}"
        assert not chart.api.call("GET", f"{path}/serviceaccounts").body["items"]
        assert chart.api.call("GET", path).body["status"]["phase"] == "Active"
        assert chart.api.call("GET", f"{path}/secrets/{NAME}").ok
    for kind in KINDS:
        path = f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{kind.crd_name}"
        assert "deletionTimestamp" not in chart.api.call("GET", path).body["metadata"]
    return "chart and raw manifests: the namespace, the Secret and the CRDs stay"


def row(name, case):
    """Run a case, print its row of the results table, and return whether it passed."""
    try:
        result, seen = "passed", case()
    except Exception:  # noqa: BLE001 - a failed case must not stop the other cases
        traceback.print_exc()
        result, seen = "FAILED", f"logs are in {LOGS.relative_to(ROOT)}"
    say(f"| {name.replace('_', ' ')} | {result} | {seen} |")
    return result == "passed"


def keep_logs(folder):
    LOGS.mkdir(parents=True, exist_ok=True)
    for log in folder.glob("*.log"):
        shutil.copy(log, LOGS)


def say(text):
    sys.stdout.write(f"{text}\n")
    sys.stdout.flush()


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
