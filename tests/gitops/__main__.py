"""`make gitops-test`: plays the GitOps guide with a real Argo CD, API server and lldap.

Arguments name the cases to play. No Pod runs: Argo CD installs the chart, and the operator is a
process with the chart's settings and service account. Every run begins with the start page.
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

from controller.api import KINDS
from controller.process.clock import SystemClock
from sandbox.controlplane import ASSETS_VARIABLE
from tests.gitops import argocd
from tests.gitops.argocd import Application
from tests.gitops.cases import CASES, DELAY_SECONDS
from tests.gitops.startpage import Admin
from tests.gitops.team import Team
from tests.reallldap.bed import RealLldap
from tests.reallldap.servers import VERSIONS, running_lldap
from tests.support.cluster import Cluster
from tests.support.kustomize import DEPLOY, KUBECTL, ROOT
from tests.support.live import Replica
from tests.support.network import remove_proxy_variables
from tests.tools import gomodules
from tests.tools.argocd import VERSION

NAME = "lldap-operator"
LLDAP = "0.6.3"
LOGS = ROOT / "build" / "gitops-test"


def main(names):
    """Print a table of the cases. Return 0 if all passed, or else 1 or what is missing."""
    assets = Path(os.environ.get(ASSETS_VARIABLE, "no assets"))
    manager = gomodules.find("kube-controller-manager", assets)
    if not (manager and KUBECTL and (assets / "kube-apiserver").exists() and LLDAP in VERSIONS):
        return f"needs kubectl, {ASSETS_VARIABLE} (make envtest) and lldap {LLDAP} in LLDAP_SERVERS"
    cases = {case.__name__: case for case in CASES}
    if unknown := set(names) - cases.keys():
        return f"no case {', '.join(sorted(unknown))}; there are {', '.join(cases)}"
    if Path("/proc/self/net/route").read_text().splitlines()[1:]:
        return "Argo CD listens on all addresses: use make gitops-test, which isolates it"
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    remove_proxy_variables()

    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="gitops-")))
        stack.callback(keep_logs, folder)
        cluster = stack.enter_context(Cluster(assets, start_seconds=argocd.SECONDS))
        cluster.install(ROOT / "tests" / "data" / "gitops")
        url, _ = stack.enter_context(running_lldap(LLDAP))
        argocd.start(stack, cluster, folder)
        api = stack.enter_context(cluster.api())
        kubeconfig = shutil.copy(cluster.write_kubeconfig(cluster.admin), folder / "admin")
        lldap = stack.enter_context(closing(RealLldap(url, SystemClock())))
        admin = Admin(api, lldap, url, folder, kubeconfig)
        admin.install()
        cluster.start_garbage_collector(manager)
        start = partial(running_operator, cluster, api, folder, url)
        with start("helm"):
            admin.move_in()
        admin.type(f"helm uninstall {NAME} -n {NAME}")
        operator = install_the_operator(api, folder)

        def play(case):
            with cluster.api() as own, closing(RealLldap(url, SystemClock())) as lldap:
                return case(Team(own, lldap, folder / case.__name__.replace("_", "-"), kubeconfig))

        say(f"Argo CD {VERSION}, lldap {LLDAP}, deletion delay {DELAY_SECONDS} s\n")
        say("| case | result | seen |\n|---|---|---|")
        with start("argocd"):
            passed = [row(step.__name__, step) for step in admin.steps()]
        # These cases run side by side, so their single deletions would add up to a mass deletion.
        stack.enter_context(start("cases", LLDAP_MASS_DELETION_THRESHOLD="0"))
        chosen = names or list(cases)
        # Most of a case is waiting for the deletion delay.
        with ThreadPoolExecutor(max_workers=4) as pool:
            passed += list(pool.map(lambda name: row(name, partial(play, cases[name])), chosen))
        passed.append(row("delete_the_operator", partial(delete_the_operator, cluster, operator)))
    return 0 if all(passed) else 1


def install_the_operator(api, folder):
    operator = Application(api, folder / NAME, "operator")
    operator.copy(DEPLOY, "deploy")
    operator.commit()
    operator.wait_synced(health=None)
    return operator


@contextmanager
def running_operator(cluster, api, folder, url, name, **changed):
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
    replica = Replica("operator", folder / f"operator-{name}", settings | here | changed)
    replica.log = folder / f"operator-{name}.log"
    try:
        replica.start()
        replica.wait_working(argocd.SECONDS)
        yield
        replica.stop()
    finally:
        replica.kill()


def delete_the_operator(cluster, chart):
    """Delete the Application of the chart, and one of the raw manifests."""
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
    """Play a case, print its row, and return whether it passed."""
    try:
        result, seen = "passed", case()
    except Exception:  # noqa: BLE001  the other cases go on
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
