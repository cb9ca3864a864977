"""Tests for when the plugin uses `kubectl port-forward`, and how it manages that process."""

import os
import signal
from contextlib import closing

import pytest

from controller.commands.plugin.discovery import find_operator
from controller.commands.plugin.portforward import ForwardError, Tunnels
from controller.commands.plugin.reader import NotAllowedError
from tests.controller.commands.plugin.installs import (
    HOME,
    Cluster,
    forwarding,
    service,
    write_kubectl,
)

SERVICES = (
    service(),
    service(HOME, "near"),
    service(name="nas", externalName="nas.example.org"),
    service(name="alias", externalName="lldap.lldap.svc.cluster.local"),
    service(name="loop", externalName="loop.lldap.svc"),
    service(name="bare", ports=[]),
)


def tunnels(folder, script=None, forbidden=(), seconds=30.0):
    cluster = Cluster(*SERVICES)
    operator = find_operator(cluster.reader(), None, None).deployment
    cluster.forbidden = forbidden
    write_kubectl(folder, script or forwarding(4711))
    return closing(Tunnels(cluster.reader(), operator, "prod", {"PATH": str(folder)}, seconds))


@pytest.mark.parametrize(
    ("host", "namespace", "target"),
    [
        ("lldap.lldap.svc", "lldap", "service/lldap"),
        ("LLDAP.lldap.svc.cluster.local.", "lldap", "service/lldap"),
        ("lldap.lldap.svc.k8s.example.org", "lldap", "service/lldap"),
        ("lldap.lldap", "lldap", "service/lldap"),
        ("alias.lldap", "lldap", "service/lldap"),
        ("near", HOME, "service/near"),
        ("lldap-0.lldap.lldap.svc", "lldap", "pod/lldap-0"),
        ("localhost", HOME, f"deployment/{HOME}"),
        ("127.0.0.1", HOME, f"deployment/{HOME}"),
    ],
)
def test_in_cluster_host_starts_single_port_forward_that_ends_on_close(
    tmp_path, host, namespace, target
):
    with tunnels(tmp_path) as opened:
        assert opened.reach(host, 80) == opened.reach(host, 80) == ("127.0.0.1", 4711)
    (call,) = (tmp_path / "calls").read_text().splitlines()
    assert call.startswith(
        f"port-forward --namespace={namespace} --address=127.0.0.1 --context=prod"
    )
    assert call.endswith(f" {target} :80")
    with pytest.raises(ProcessLookupError):
        os.kill(int((tmp_path / "pid").read_text()), 0)


@pytest.mark.parametrize(
    "host", ["lldap.example.org", "nas.lan", "a.b.svc.example.org", "10.1.2.3"]
)
def test_external_host_is_reached_without_port_forward(tmp_path, host):
    with tunnels(tmp_path) as opened:
        assert opened.reach(host, 80) == (host, 80)
        assert opened.reach("nas.lldap.svc", 80) == ("nas.example.org", 80)
    assert not (tmp_path / "calls").exists()


@pytest.mark.parametrize(
    ("host", "script", "words"),
    [
        ("gone.lldap.svc", None, "there is no Service lldap/gone"),
        ("gone", None, "there is no Service lldap-operator/gone"),
        ("bare.lldap.svc", None, "selects no Pods"),
        ("loop.lldap.svc", None, "leads back to itself"),
        ("near", "echo 'error: pod is not running' >&2; exit 1", r"\(error: pod is not running\)"),
    ],
)
def test_reach_raises_forward_error_when_service_cannot_be_forwarded(tmp_path, host, script, words):
    with tunnels(tmp_path, script) as opened, pytest.raises(ForwardError, match=words):
        opened.reach(host, 80)


def test_port_forward_times_out_when_kubectl_prints_nothing(tmp_path):
    with (
        tunnels(tmp_path, "exec /bin/sleep 100", seconds=0.1) as opened,
        pytest.raises(ForwardError, match=r"no answer within 0\.1 s"),
    ):
        opened.reach("near", 80)


@pytest.mark.parametrize(
    ("word", "right"),
    [("services", "get services lldap"), ("portforward", "create pods/portforward")],
)
def test_port_forward_error_names_missing_rbac_permission(tmp_path, word, right):
    with (
        tunnels(tmp_path, "exit 1", {word}) as opened,
        pytest.raises(NotAllowedError, match=f"you may not {right} in namespace lldap"),
    ):
        opened.reach("lldap.lldap", 80)


def test_port_forward_is_restarted_after_kubectl_dies(tmp_path):
    with tunnels(tmp_path) as opened:
        opened.reach("near", 80)
        pid = int((tmp_path / "pid").read_text())
        os.kill(pid, signal.SIGKILL)
        os.waitpid(pid, 0)
        write_kubectl(tmp_path, forwarding(4712))
        assert opened.reach("near", 80) == ("127.0.0.1", 4712)
