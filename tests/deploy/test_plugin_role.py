"""Tests the kubectl plugin on a real API server, with the RBAC roles that the manual describes."""

import json
import shlex
from pathlib import Path

import pytest
import yaml

from controller.process.clock import SystemClock
from sandbox.lldap.http import LldapServer
from sandbox.lldap.server import Lldap
from tests.controller.commands.plugin.installs import forwarding, secret, write_kubectl
from tests.e2e.cluster.plugin import BIND_ROLES, person
from tests.support.bed import ADMIN_PASSWORD
from tests.support.cluster import new_cluster
from tests.support.commandline import run_cli
from tests.support.kustomize import KUBECTL

pytestmark = [pytest.mark.slow, pytest.mark.envtest]


def test_plugin_names_missing_permission_until_all_three_roles_are_bound(tmp_path, monkeypatch):
    def as_ann(*words):
        return tuple(run_cli(*words))

    with (
        new_cluster() as cluster,
        LldapServer(Lldap(SystemClock(), admin_password=ADMIN_PASSWORD)) as lldap,
    ):
        cluster.apply("crds", "policies", "user-roles", "operator", "lldap", "plugin-role")
        cluster.kubectl("create", "-f", "-", text=json.dumps({"apiVersion": "v1", **secret()}))
        config = yaml.safe_load(Path(cluster.write_kubeconfig(cluster.admin)).read_text())
        config["users"][0]["user"]["as"] = "ann"
        (tmp_path / "ann").write_text(yaml.safe_dump(config))
        monkeypatch.setenv("KUBECONFIG", str(tmp_path / "ann"))
        monkeypatch.setenv("HOME", str(tmp_path))
        monkeypatch.setenv("PATH", str(tmp_path))
        write_kubectl(tmp_path, f'exec {KUBECTL} "$@"')
        lacking = ("list clusterrolebindings", "list deployments", "create pods/portforward")
        bindings = BIND_ROLES.replace("\\\n", "").splitlines()[1:]
        for binding, right in zip(bindings, lacking, strict=True):
            code, out, err = as_ann("access")
            assert (code, out, right in err) == (2, "", True), err
            cluster.kubectl(*shlex.split(binding)[1:])
        # The permissions now suffice, but port-forward fails because this cluster runs no Pods.
        code, _, err = as_ann("access")
        assert (code, "kubectl port-forward failed" in err) == (2, True), err

        write_kubectl(tmp_path, forwarding(lldap.url.rpartition(":")[2]))
        assert "lldap_admin" in as_ann("access")[1]
        assert as_ann("export")[0] == 0
        (tmp_path / "new.yaml").write_text(yaml.safe_dump(person("new")))
        code, out, err = as_ann("plan", str(tmp_path / "new.yaml"))
        assert (code, out.startswith("+ new")) == (1, True), out + err
        assert "namespace plugin does not exist" in out
        assert as_ann("adopt")[0] == 0
        out = as_ann("doctor", "--verbose")[1]
        assert "ok      rights in Kubernetes" in out
        assert out.endswith("\n1 wrong\n"), "only that no Pod of the operator is ready"

        cluster.kubectl("delete", "clusterrolebinding", "lldap-operator")
        assert "may not list lldapusers" in as_ann("doctor")[1].partition("WRONG   rights in")[2]


def test_disable_command_needs_permission_only_for_the_named_user(tmp_path):
    with new_cluster() as cluster:
        cluster.apply("crds")
        cluster.kubectl("create", "namespace", "plugin")
        cluster.kubectl("create", "-f", "-", text=yaml.safe_dump_all(map(person, ["pia", "paul"])))
        rule = ("--verb=get,patch", "--resource=lldapusers", "--resource-name=pia")
        cluster.kubectl("-n=plugin", "create", "role", "one", *rule)
        cluster.kubectl("-n=plugin", "create", "rolebinding", "one", "--role=one", "--user=hal")
        config = yaml.safe_load(Path(cluster.write_kubeconfig(cluster.admin)).read_text())
        config["users"][0]["user"]["as"] = "hal"
        config["contexts"][0]["context"]["namespace"] = "plugin"
        (tmp_path / "hal").write_text(yaml.safe_dump(config))
        options = ("--yes", "--timeout=1", f"--kubeconfig={tmp_path / 'hal'}")
        code, _, err = run_cli("disable", "paul", *options)
        assert code == 2
        assert "lldap-operator-help-desk" in err
        code, _, err = run_cli("disable", "pia", *options)
        assert code == 1, "no operator runs"
        assert "was not done with plugin/pia" in err
