"""Tests the example operator of docs/own-operator.md.

It runs as two replicas on a real API server, with the permissions that the page lists.
"""

import json
import re
import subprocess
import sys
import threading
from contextlib import ExitStack, suppress
from dataclasses import fields
from http.server import BaseHTTPRequestHandler, HTTPServer
from inspect import signature
from operator import attrgetter
from types import SimpleNamespace

import pytest
import requests

from controller import harness as h
from controller.harness import HarnessConfig, NotLeader, ready_of
from controller.runtime import Runtime
from controller.runtime.runtime import VARIABLES
from sandbox.controlplane import free_ports
from tests.support.docpages import DOCS, ROOT, blocks, prose
from tests.support.envtest import APPLY, MERGE, admin_of, real_plane_of_its_own, wait_until

PAGE = DOCS / "own-operator.md"
SCRIPT = DOCS / "examples" / "hook-operator" / "hook_operator.py"
EXAMPLE, WATCH = (block.text for block in blocks(PAGE) if block.language == "python")
WITH_WATCH = EXAMPLE.replace("runtime.add_c", "controller = runtime.add_c").replace(
    "sys.exit", f"{WATCH}sys.exit"
)
WITHOUT_LLDAP = f"import sys; sys.modules['lldap'] = None\n{WITH_WATCH}"
HOOKS = "/apis/example.org/v1/namespaces/default/hooks"
SECRETS = "/api/v1/namespaces/default/secrets"
LEASE = "/apis/coordination.k8s.io/v1/namespaces/default/leases/hook-operator"
RBAC = "rbac.authorization.k8s.io/v1"
LEADS = 'leader_election_master_status{name="hook-operator"} 1.0'


class HookService(BaseHTTPRequestHandler):
    """A fake of the service that stores hooks. The first path segment names the calling replica."""

    def answer(self):
        _, replica, key = self.path.split("/", 2)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        hooks, status = self.server.hooks, 200
        self.server.callers.add(replica)
        if self.server.is_down:
            return
        if self.headers["Authorization"] != "Bearer hunter2":
            status = 401
        elif self.command == "PUT":
            hooks[key] = json.loads(body)
        elif key not in hooks:
            status = 404
        elif self.command == "DELETE":
            del hooks[key]
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(hooks.get(key)).encode())

    do_GET = do_PUT = do_DELETE = answer  # noqa: N815


class Replica:
    def __init__(self, name, stack, kubeconfig, service, log):
        self.name = name
        self.metrics, self.health = (f"127.0.0.1:{port}" for port in free_ports(2))
        url = f"http://127.0.0.1:{service.server_port}/{name}"
        environ = {
            "KUBECONFIG": kubeconfig,
            "POD_NAMESPACE": "default",
            "METRICS_ADDRESS": self.metrics,
            "HEALTH_ADDRESS": self.health,
        }
        command = [sys.executable, "-c", WITHOUT_LLDAP, url]
        self.process = stack.enter_context(
            subprocess.Popen(command, cwd=ROOT, env=environ, stderr=log)
        )
        stack.callback(self.process.kill)

    def get(self, path):
        assert self.process.poll() is None
        address = self.metrics if path == "/metrics" else self.health
        with suppress(requests.ConnectionError):
            return requests.get(f"http://{address}{path}", timeout=10).text
        return ""


class OwnOperatorBed:
    def __init__(self, stack, log):
        plane = stack.enter_context(real_plane_of_its_own())
        plane.install(SCRIPT.parent)
        self.api = stack.enter_context(admin_of(plane))
        self.permit(but="secrets")
        binding = {
            "metadata": {"name": "hooks"},
            "roleRef": {"kind": "ClusterRole", "name": "hooks"},
            "subjects": [{"kind": "User", "name": plane.tenant.name}],
        }
        assert self.api.call("POST", f"/apis/{RBAC}/clusterrolebindings", binding).ok
        self.service = service = stack.enter_context(HTTPServer(("127.0.0.1", 0), HookService))
        service.hooks, service.callers, service.is_down = {}, set(), False
        thread = threading.Thread(target=service.serve_forever)
        thread.start()
        stack.callback(thread.join)
        stack.callback(service.shutdown)
        kubeconfig = plane.write_kubeconfig(plane.tenant)
        self.replicas = [Replica(name, stack, kubeconfig, service, log) for name in "ab"]

    def apply(self, path, api_version, kind, **body):
        body |= {"apiVersion": api_version, "kind": kind}
        body["metadata"] = {"name": path.rpartition("/")[2]}
        assert self.api.call("PATCH", path, body, content_type=APPLY, fieldManager="tests").ok

    def permit(self, but=""):
        rows = [re.findall("`(.*?)`", row) for row in table_rows("API group")]
        rows.append(["", "configmaps", "list", "watch"])
        rules = [
            {"apiGroups": [group.strip('"')], "resources": [resource], "verbs": verbs}
            for group, resource, *verbs in rows
            if resource != but
        ]
        self.apply(f"/apis/{RBAC}/clusterroles/hooks", RBAC, "ClusterRole", rules=rules)

    def hook(self, target):
        self.apply(f"{HOOKS}/a", "example.org/v1", "Hook", spec={"target": target, "secret": "t"})

    def secret(self, **body):
        self.apply(f"{SECRETS}/t", "v1", "Secret", **body)

    def shows(self, reason, words=""):
        def is_shown():
            ready = ready_of(self.api.call("GET", f"{HOOKS}/a").body.get("status", {}))
            return ready.get("reason") == reason and words in ready["message"]

        wait_until(is_shown, f"{reason}: {words}")

    def all_answer(self, path, words):
        wait_until(lambda: all(words in each.get(path) for each in self.replicas), words, 60)


def table_rows(heading):
    return PAGE.read_text().partition(f"| {heading} |")[2].partition("\n\n")[0].splitlines()[2:]


@pytest.fixture
def bed(tmp_path):
    with (tmp_path / "log").open("a") as log, ExitStack() as stack:
        yield OwnOperatorBed(stack, log)


@pytest.mark.slow
@pytest.mark.envtest
def test_example_operator_waits_for_caches_watches_secrets_and_fails_over(bed, tmp_path):
    bed.hook("first")
    bed.all_answer("/readyz", "[-] Secret: cannot be listed")
    bed.all_answer("/readyz?verbose", "[+] Hook")
    bed.all_answer("/healthz", "ok\n")
    assert bed.api.call("GET", LEASE).status == 404
    assert "status" not in bed.api.call("GET", f"{HOOKS}/a").body
    bed.permit()
    bed.all_answer("/readyz", "ok\n")

    # SecretNotFound is not retried, so each new message shows that the watch on Secrets caused a
    # reconcile.
    bed.shows("SecretNotFound", "default/t does not exist")
    bed.secret()
    bed.shows("SecretNotFound", "has no key token")
    bed.secret(data={"token": "/w=="})
    bed.shows("SecretNotFound", "UTF-8")
    bed.secret(stringData={"token": "hunter1"})
    bed.shows("Refused", "401")
    bed.secret(stringData={"token": "hunter2\n"})
    bed.shows("Registered")
    assert bed.service.hooks == {"default/a": {"target": "first"}}
    bed.service.hooks.clear()
    bed.apply("/api/v1/namespaces/default/configmaps/any", "v1", "ConfigMap")
    wait_until(lambda: bed.service.hooks, "the watch of ConfigMaps causes a reconcile")
    standby, leader = sorted(bed.replicas, key=lambda each: LEADS in each.get("/metrics"))
    assert bed.service.callers == {leader.name}
    for name in ("controller_runtime_reconcile_total", "workqueue_adds_total"):
        assert re.search(rf'{name}{{controller="Hook".* [1-9]', leader.get("/metrics"))
    assert "lldap" not in leader.get("/metrics")

    bed.service.is_down = True
    bed.hook("second")
    bed.shows("Unavailable")
    holder = bed.api.call("GET", LEASE).body["spec"]["holderIdentity"]
    leader.process.terminate()
    assert leader.process.wait(30) == 0
    assert bed.api.call("GET", LEASE).body["spec"]["holderIdentity"] != holder
    bed.service.is_down = False
    bed.shows("Registered")
    assert bed.service.hooks == {"default/a": {"target": "second"}}
    assert bed.api.call("DELETE", f"{HOOKS}/a").ok
    wait_until(lambda: bed.api.call("GET", f"{HOOKS}/a").status == 404, "the Hook is gone")
    assert bed.service.hooks == {}

    assert bed.api.call("PATCH", LEASE, {"spec": {"holderIdentity": "c"}}, content_type=MERGE).ok
    assert standby.process.wait(30) == 1
    events = str(bed.api.call("GET", "/apis/events.k8s.io/v1/events").body)
    assert "SecretNotFound" in events
    assert not re.search("Traceback|hunter", events + (tmp_path / "log").read_text())


def test_page_shows_complete_example_script_of_at_most_fifty_lines():
    assert SCRIPT.read_text() == EXAMPLE
    assert sum(map(bool, EXAMPLE.splitlines())) <= 50


def test_page_lists_every_harness_setting_and_environment_variable():
    listed = re.findall(r"`(\w+)`", "".join(row.split("|")[1] for row in table_rows("setting")))
    assert sorted(listed) == sorted(each.name for each in fields(HarnessConfig))
    assert all(f"`{name.upper()}`" in PAGE.read_text() for name in VARIABLES)


@pytest.fixture
def runtime(tmp_path, monkeypatch):
    """Return a Runtime that is never run, and so sends no request."""
    kubeconfig = {
        "current-context": "a",
        "contexts": [{"name": "a", "context": {"cluster": "a", "user": "a"}}],
        "clusters": [{"name": "a", "cluster": {"server": "https://127.0.0.1:1"}}],
        "users": [{"name": "a", "user": {"token": "unused"}}],
    }
    (tmp_path / "config").write_text(json.dumps(kubeconfig))
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "config"))
    return Runtime("hook-operator", "example.org/v1", {"Hook": "hooks"})


# The page writes these words as code, but they are neither exports nor attributes of this project.
OTHER_WORDS = """
    controller.py controller Hook observedGeneration status.observedGeneration
    True None ImportError ValueError timeout informer error keys secret_names Delete Retain
    SecretNotFound ResolveFailed ReconcileFailed Progressing Degraded DryRun Paused
    example.org events.k8s.io coordination.k8s.io hooks secrets leases watch create update
    KUBECONFIG POD_NAME POD_NAMESPACE METRICS_ADDRESS HEALTH_ADDRESS
"""


def names_on_page():
    """Yield the section, the name and the keyword arguments of each Python name on the page."""
    for section in prose(PAGE).split("\n## "):
        heading = section.partition("\n")[0]
        for span in re.findall(r"`([^`]+)`", section):
            found = re.fullmatch(r"\.?(\w+(?:\.\w+)*)(\(.*\)|\[.*\])?", span)
            if found and found[1] not in OTHER_WORDS.split():
                yield heading, found[1], re.findall(r"(\w+)=", found[2] or "")
    for name in re.findall(r"\b(?:h|runtime|controller)\.\w+\b(?! import)", EXAMPLE + WATCH):
        yield "", name, []


def owners_in(section, runtime):
    """Return the objects whose attributes a section of the page names without a prefix."""
    resource = h.Resource({"metadata": {"name": "a"}, "spec": {}})
    informer = runtime.informers["Hook"]
    config = HarnessConfig(kube=runtime.kube, resolve=print, taxonomy=h.Taxonomy({}))
    variables = SimpleNamespace(
        h=h,
        Runtime=Runtime,
        runtime=runtime,
        controller=h.Controller,
        informer=informer,
        resource=resource,
    )
    if section == "Runtime":
        return h, variables, runtime, runtime.rest, informer.lister, resource
    protocols = (h.Handler, h.PlanHandler, h.DeletionPolicyProvider, h.RetainHandler)
    protocols += (h.CleanupHandler, h.DryRunDeletion, h.PlanDeletionHandler, h.MigrateHandler)
    values = (h.Disposition, h.DeleteSemantics, h.ObservedGenPolicy)
    settings = (config, config.kube, config.taxonomy, config.cadences)
    return h, variables, *protocols, *values, *settings, resource


def test_each_python_name_on_the_page_exists_with_its_keyword_arguments(runtime):
    names = list(names_on_page())
    assert len(names) > 150
    missing = []
    for section, name, keywords in names:
        found = []
        for owner in owners_in(section, runtime):
            with suppress(AttributeError):
                found.append(attrgetter(name)(owner))
        if not found or any(each not in signature(found[0]).parameters for each in keywords):
            missing.append((section, name))
    assert missing == []


@pytest.mark.parametrize(("timeout", "error"), [(8, NotLeader), (12, NotLeader), (15, ValueError)])
def test_check_lease_raises_value_error_if_timeout_can_never_fit_in_lease(timeout, error, runtime):
    with pytest.raises(error, match="Lease"):
        runtime.check_lease(timeout)
