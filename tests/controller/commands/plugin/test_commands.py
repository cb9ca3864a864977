"""Tests for commands run as `kubectl lldap`, with a kubeconfig but no LLDAP_* variables."""

import os
import select
import shutil
import signal
import subprocess
import sys
from contextlib import ExitStack
from unittest.mock import Mock

import pytest
import yaml

from controller.commands import servers
from controller.commands.table import PLUGIN, PROGRAM
from lldap import ConnectionFailed
from sandbox.apiserver.http import ApiServerHttp
from sandbox.lldap.http import LldapServer
from tests.controller.commands.plugin.installs import (
    CRASHING,
    Cluster,
    forwarding,
    pod,
    secret,
    service,
    write_kubectl,
)
from tests.support.bed import CLUSTER, Bed
from tests.support.commandline import run_cli
from tests.support.docsetups import moved_in

WHERE = (
    "working on context prod, Deployment lldap-operator/lldap-operator, "
    "lldap at http://lldap.lldap.svc:17170\n"
)


class PluginBed:
    """A test cluster with an installed operator, reachable through the kubeconfig context "prod".

    The kubeconfig's current context does not exist, so a command fails if it ignores --context.
    """

    def __init__(self, folder):
        self.folder = folder
        self.bed = Bed()
        moved_in(self.bed)
        self.cluster = Cluster(secret(), service(), folder="setups/one-admin")
        self.cluster.container["env"] += [
            {"name": "LLDAP_CLUSTER_ID", "value": CLUSTER},
            {"name": "LLDAP_PASSWORD_HASH_KEY_FILE", "value": ""},
        ]

    def write_kubeconfig(self, api):
        api.kubeconfig(path := self.folder / "config")
        config = yaml.safe_load(path.read_text())
        prod = {**config["contexts"][0]["context"], "namespace": "people"}
        config["contexts"] = [{"name": "prod", "context": prod}]
        path.write_text(yaml.safe_dump({**config, "current-context": "other"}))
        return str(path)

    def run(self, *words, program=PLUGIN):
        return tuple(run_cli("--context=prod", *words, program=program))


@pytest.fixture
def plugin_bed(tmp_path, monkeypatch):
    plugin_bed = PluginBed(tmp_path)
    with ExitStack() as stack:
        api = stack.enter_context(ApiServerHttp(plugin_bed.bed.api))
        lldap = stack.enter_context(LldapServer(plugin_bed.bed.lldap))
        write_kubectl(tmp_path, forwarding(lldap.url.rpartition(":")[2]))
        monkeypatch.setenv("KUBECONFIG", plugin_bed.write_kubeconfig(api))
        monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
        monkeypatch.setattr("controller.commands.servers.Reader", plugin_bed.cluster.reader)
        monkeypatch.setattr(
            "controller.commands.cluster.connections.Argon2", lambda _: plugin_bed.bed.stretch
        )
        plugin_bed.lldap_url = lldap.url
        yield plugin_bed


def test_access_and_export_reach_lldap_with_settings_of_discovered_operator(plugin_bed):
    code, out, err = plugin_bed.run("access", "--user", "bob")
    assert (code, out.splitlines()[1].split()[0], err) == (0, "family", "")
    code, out, err = plugin_bed.run("export", "--user=bob", "-n", "people")
    assert (code, "username: bob" in out, "working on" in err) == (0, True, False)


def test_plan_uses_operators_recycle_bin_setting_and_kubeconfig_namespace(plugin_bed):
    user = {"apiVersion": "lldap-operator.lukidoescode.com/v1alpha1", "kind": "LldapUser"}
    user["metadata"] = {"name": "carol"}
    user["spec"] = {"username": "carol", "email": "c@example.org", "passwordPolicy": "Ignore"}
    plugin_bed.bed.admin.post(
        "/apis/lldap-operator.lukidoescode.com/v1alpha1/namespaces/people/lldapusers", user
    )
    plugin_bed.bed.run(3)
    user["metadata"], user["spec"]["username"] = {"name": "dave"}, "dave"
    (file := plugin_bed.folder / "dave.yaml").write_text(yaml.safe_dump(user))
    code, out, _ = plugin_bed.run("plan", "--prune", str(file))
    (line,) = (each for each in out.splitlines() if each.startswith("- carol"))
    assert (code, "recycle bin" in line) == (1, True), out


def test_mutating_commands_first_print_context_deployment_and_lldap_url(plugin_bed):
    assert plugin_bed.run("purge", "--user=bob")[2].startswith(WHERE)
    assert plugin_bed.run("export", "--invite", "--dry-run", "-n=people")[2].startswith(
        f"# {WHERE}"
    )
    plugin_bed.cluster.one("Deployment")["spec"]["replicas"] = 0
    code, out, err = plugin_bed.run("release", "-n", "people")
    assert (code, err) == (0, WHERE)
    assert "user bob in lldap is no longer owned by people/bob" in out


def test_release_changes_nothing_without_permission_to_read_operator_secret(plugin_bed):
    plugin_bed.cluster.forbidden = {"secrets"}
    code, out, err = plugin_bed.run("release", "--all")
    assert (code, out) == (2, "")
    assert err.startswith("you may not get secrets lldap-operator in namespace lldap-operator")
    assert plugin_bed.bed.ready("LldapUser", "bob", "people") == ("True", "Verified")


@pytest.mark.parametrize("program", [PLUGIN, PROGRAM])
def test_release_keeps_owner_attributes_when_operator_is_missing_or_not_run_as_plugin(
    plugin_bed, program
):
    if program == PLUGIN:
        plugin_bed.cluster.objects.clear()
    code, out, err = plugin_bed.run("release", "--all", program=program)
    assert (code, err.splitlines()[-1]) == (0, "working on context prod")
    assert "LldapUser people/bob released" in out
    assert "no longer owned" not in out


def test_plugin_skips_operator_discovery_when_lldap_url_is_set(plugin_bed, monkeypatch):
    monkeypatch.setenv("LLDAP_URL", "http://127.0.0.1:1")
    code, _, err = plugin_bed.run("access")
    assert (code, "LLDAP_ADMIN_PASSWORD" in err, plugin_bed.cluster.asked) == (2, True, [])


def test_plugin_reads_kubeconfig_from_pipe(plugin_bed):
    readable, writable = os.pipe()
    os.write(writable, (plugin_bed.folder / "config").read_bytes())
    os.close(writable)
    with os.fdopen(readable):
        assert plugin_bed.run("access", f"--kubeconfig=/dev/fd/{readable}")[0] == 0


@pytest.mark.parametrize(
    ("replicas", "ready", "is_cut_off", "line"),
    [
        (2, 2, False, "ok      the operator's connection: it reports no failure"),
        (2, 2, True, "WRONG   the operator's connection: its groups report: no route"),
        (2, 0, False, "WRONG   operator: Deployment lldap-operator/lldap-operator has no Pod"),
        (0, 0, False, "WRONG   operator: Deployment lldap-operator/lldap-operator is scaled to 0"),
    ],
)
def test_doctor_reports_operator_readiness_and_operators_own_lldap_connection(
    plugin_bed, replicas, ready, is_cut_off, line
):
    deployment = plugin_bed.cluster.one("Deployment")
    deployment["spec"]["replicas"], deployment["status"] = replicas, {"readyReplicas": ready}
    plugin_bed.cluster.container["image"] = "lldap-operator:0.3.0"
    plugin_bed.cluster.container["env"].append({"name": "LLDAP_BASE_DN", "value": ""})
    if is_cut_off:
        plugin_bed.bed.lldap_transport.send = Mock(side_effect=ConnectionFailed("no route"))
        plugin_bed.bed.group("new", namespace="people")
        plugin_bed.bed.run(3)
    out = plugin_bed.run("doctor")[1]
    assert line in out
    assert "note    version: the operator is 0.3.0" in out


def test_purge_dry_run_predicts_real_output_and_deletes_nothing(plugin_bed):
    bed = plugin_bed.bed
    code, out, err = plugin_bed.run("purge", "--user=bob")
    assert (code, out, "user bob is not in the recycle bin" in err) == (1, "", True)
    bed.user("app", namespace="people", passwordPolicy="Generate", deletionPolicy="Delete")
    bed.run(3)
    bed.delete("LldapUser", "app", "people")
    bed.run(3)
    before = bed.mutations()
    code, foreseen, _ = plugin_bed.run("purge", "--user=app", "--dry-run")
    assert (code, bed.mutations(), foreseen.count("would be deleted")) == (0, before, 2)
    code, out, err = plugin_bed.run("purge", "--user=app")
    assert (code, out, err.startswith(WHERE)) == (0, foreseen.replace("would be", "was"), True)
    assert plugin_bed.run("access", "--user=app")[0] == 1


def test_advised_commands_include_context_flag_on_stdout_and_stderr(plugin_bed):
    plugin_bed.cluster.one("Deployment")["spec"]["replicas"] = 0
    out = plugin_bed.run("doctor", "--namespace", "lldap-operator")[1]
    assert "kubectl --context prod -n lldap-operator scale deployment" in out
    assert "`kubectl lldap deletions --context prod`" in plugin_bed.run("purge", "--user=bob")[2]


def test_access_treats_namespace_flag_as_namespace_of_operator(plugin_bed):
    assert "Leave the namespace out" in plugin_bed.run("access", "-n", "people")[2]
    code, _, err = plugin_bed.run("access", "-n", "lldap-operator")
    assert (code, "Deployment lldap-operator/lldap-operator" in err) == (0, True)


def test_advised_lldap_url_flag_works_when_port_forward_is_impossible(plugin_bed):
    del plugin_bed.cluster.one("Service")["spec"]["selector"]
    write_kubectl(plugin_bed.folder, "exit 1")
    advice = "--operator-namespace lldap-operator --lldap-url"
    assert advice in plugin_bed.run("access")[2]
    code, out, _ = plugin_bed.run("access", *advice.split(), plugin_bed.lldap_url)
    assert (code, "spec.groups of people/bob" in out) == (0, True)
    assert (
        "LLDAP_ADMIN_PASSWORD" in plugin_bed.run("access", "--lldap-url", plugin_bed.lldap_url)[2]
    )


def test_kubeconfig_credentials_are_loaded_once_per_command(plugin_bed, monkeypatch):
    monkeypatch.setattr(servers, "connect", connect := Mock(wraps=servers.connect))
    code = plugin_bed.run("export", "--undeclared", "--invite", "--dry-run")[0]
    assert (code, connect.call_count) == (0, 1)


WAITING_COMMAND = """
import os, signal, sys, time
from controller.__main__ import plugin
from controller.commands import servers
from controller.commands.doctor import command
from tests.controller.commands.plugin.installs import Cluster, secret, service

def wait(*_):
    print("waiting", flush=True)
    # A signal does not interrupt a sleep if it comes just before it, or reaches another thread.
    for _ in range(1000):
        time.sleep(0.1)

servers.Reader, command.run_doctor = Cluster(secret(), service()).reader, wait
os.environ["PATH"] = sys.argv.pop()
signal.signal(signal.SIGHUP, signal.SIG_DFL)  # The tests may run under nohup.
sys.exit(plugin())
"""


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("pgrep"), reason="needs pgrep")
@pytest.mark.parametrize("names", ["HUP TERM", "USR1"])
def test_signal_removes_key_file_and_stops_port_forward_started_by_wrapper_script(
    plugin_bed, names
):
    (private := plugin_bed.folder / "private").mkdir()
    os.mkfifo(fifo := plugin_bed.folder / "held-open-by-the-forward")
    write_kubectl(plugin_bed.folder, f"({forwarding(1)}) 3> {fifo}; exit")
    words = [sys.executable, "-c", WAITING_COMMAND, "doctor", "--context=prod", os.environ["PATH"]]
    numbers = [signal.Signals[f"SIG{each}"] for each in names.split()]
    environ = {**os.environ, "TMPDIR": str(private), "PATH": os.environ["PATH"].partition(":")[2]}
    with (
        os.fdopen(os.open(fifo, os.O_RDONLY | os.O_NONBLOCK)) as forward,
        subprocess.Popen(words, env=environ, stdout=subprocess.PIPE) as process,
    ):
        assert process.stdout.readline() == b"waiting\n"
        assert list(private.glob("*/*key_file"))
        for number in numbers:
            process.send_signal(number)
        assert process.wait(30) - 128 in numbers
        assert select.select([forward], [], [], 10)[0], "the forward goes on"
    assert not list(private.iterdir())


def test_doctor_and_plan_report_mistyped_setting_and_the_rollout_that_it_stops(plugin_bed):
    cluster = plugin_bed.cluster
    cluster.one("ConfigMap")["data"]["LLDAP_ADOPTON"] = "Never"
    cluster.one("Deployment")["status"] = {"replicas": 2, "updatedReplicas": 1, "readyReplicas": 1}
    cluster.objects += [pod("old"), pod("new", **CRASHING)]
    code, out, _ = plugin_bed.run("doctor")
    assert code == 1
    assert "WRONG   LLDAP_ADOPTON: is not a known variable. Write LLDAP_ADOPTION" in out
    assert "is stuck: Pod new has crashed (Error, exit code 2)" in out
    assert "Pods ready" not in out
    (file := plugin_bed.folder / "group.yaml").write_text(
        "{apiVersion: lldap-operator.lukidoescode.com/v1alpha1, kind: LldapGroup, "
        "metadata: {name: chess}, spec: {displayName: chess}}"
    )
    out = plugin_bed.run("plan", str(file))[1]
    assert "warning: this plan may be wrong: LLDAP_ADOPTON: is not a known variable" in out
    assert "warning: this plan may be wrong: rollout: " in out


def test_doctor_names_cause_when_first_pods_never_become_ready(plugin_bed):
    state = {"waiting": {"reason": "ErrImagePull", "message": "not found"}}
    plugin_bed.cluster.objects.append(pod("new", ready=False, state=state))
    out = plugin_bed.run("doctor")[1]
    assert "has no Pod that is ready: Pod new cannot start (ErrImagePull: not found)" in out
