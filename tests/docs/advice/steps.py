"""Provides the steps, message readers and outcome checks for the rows of table.py.

Each of them is a function that takes an AdviceBed.
"""

import re
from pathlib import Path

import yaml

from controller.api import INSTANCE_LABEL
from controller.commands.servers import Servers
from informers import RestClient
from sandbox.apiserver.transport import InProcessTransport
from sandbox.controlplane import free_ports
from sandbox.lldap import faults
from sandbox.lldap.exchange import Response
from tests.support import accounts, appliers, oneadmin
from tests.support.backups import rebuild_cluster
from tests.support.bed import CALL_SECONDS
from tests.support.helm import helm
from tests.support.kubebed import status_answer
from tests.support.oneadmin import USER
from tests.support.permissions import policies

CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"

# --- messages: each returns a list of texts ----------------------------------------------------


def status(name="bob", kind=USER, namespace="", condition="Ready"):
    return lambda admin: [admin.bed.condition(kind, name, condition, namespace)["message"]]


def event(reason):
    return lambda admin: [note for _, _, why, note in admin.bed.events.seen if why == reason]


def output(line):
    return lambda admin: [admin.run(line).said]


def doctor(admin):
    return re.split(r"\n(?! )", admin.run("doctor --timeout 1").said)


def last_output(admin):
    """Return the output of the last command, for commands that a user would not run twice.

    This cannot show that the complaint has gone, so the row's `outcome` must check the result.
    """
    return [admin.said]


# --- outcomes ----------------------------------------------------------------------------------


def shows(pattern):
    return lambda _, said: re.search(pattern, said)


def prints_password(name="bob"):
    return lambda admin, said: admin.logs_in(name, said)


def has_generated_password(name="bob"):
    """Return an outcome that runs the command in the status, which prints the first password."""

    def outcome(admin, _):
        (command,) = re.findall(r"For its first password, run `(.*)`", status(name)(admin)[0])
        return admin.logs_in(name, admin.type(command)[1])

    return outcome


def is_out(*names):
    return lambda admin, _: all(map(admin.is_out, names or ["bob"]))


def is_ready(name="bob", kind=USER, namespace=""):
    def outcome(admin, _):
        which = kind, name, namespace
        assert admin.bed.ready(*which) == ("True", "Verified"), admin.bed.message(*which)
        return True

    return outcome


def is_gone(admin, _):
    return not admin.web_ui.has_user("bob")


def is_unharmed(admin, _):
    return admin.logs_in("bob") and "bob" in admin.web_ui.members("family")


def has_members(group, *names):
    return lambda admin, _: admin.web_ui.members(group) == set(names)


def keeps_logins(admin, _):
    family = {"bob", "carol", "dave"}
    members = admin.web_ui.members("family"), admin.web_ui.members("lldap_admin")
    return members == (family, {"admin", "alice"}) and all(map(admin.logs_in, {"alice", *family}))


# --- steps -------------------------------------------------------------------------------------


def run(line, code=0):
    return lambda admin: admin.must(line, code)


def web_ui(action, *arguments):
    return lambda admin: getattr(admin.web_ui, action)(*arguments)


def cluster(action, *arguments, **options):
    return lambda admin: getattr(admin.bed, action)(*arguments, **options)


def edit(name="bob", **spec):
    return cluster("merge", USER, name, {"spec": spec})


def delete(*names):
    return lambda admin: admin.delete(*names)


def wait(seconds):
    return lambda admin: oneadmin.wait(admin.bed, seconds)


def restart(**rules):
    return lambda admin: admin.restart(**rules)


def settings(**variables):
    return lambda admin: admin.settings.update(variables)


def write(path, text):
    return lambda admin: admin.write(path, text)


def edit_file(old, new):
    def step(admin):
        text = admin.file("bob").read_text()
        admin.file("bob").write_text(text.replace(old, new))

    return step


def editor(old, new):
    """Return a step that decides what the admin changes in the editor of `kubectl edit`."""
    return lambda admin: admin.type(appliers.choose_editor(old, new))


def remove_file(admin):
    admin.file("bob").unlink()


def rename_folder(_admin):
    Path("accounts").rename("my files")


def apply(admin):
    admin.apply()


def sync_with_flux(admin):
    appliers.flux(admin.bed, yaml.safe_load(admin.file("bob").read_text()))


def sync_with_own_cause(admin):
    """Sync bob's file through a kustomization that sets the change-cause annotation itself."""
    body = yaml.safe_load(admin.file("bob").read_text())
    body["metadata"]["annotations"] = {"kubernetes.io/change-cause": "from commonAnnotations"}
    appliers.server_side(admin.bed, body, "kustomize-controller")
    appliers.flux(admin.bed, body)


def hand_to_flux(admin):
    body = yaml.safe_load(admin.file("bob").read_text())
    appliers.server_side(admin.bed, body, "kustomize-controller")
    sync_with_flux(admin)


def rebuild(**rules):
    return lambda admin: rebuild_cluster(admin.bed, **rules)


def back_up(admin):
    admin.backup = admin.bed.lldap.snapshot()


def restore(admin):
    admin.bed.lldap.restore(admin.backup)
    oneadmin.wait(admin.bed, 100)


def change_key(admin):
    admin.bed.lldap.change_key()
    admin.restart()


def choose_password(admin):
    admin.bed.lldap.set_password("bob", "a new one of his own")


def lldap_does(hook):
    return lambda admin: admin.bed.lldap.hooks.append(hook)


LLDAP_IS_DOWN = lldap_does(faults.refuse)
PROXY_FAILS = lldap_does(faults.answer(Response(502, body=b"Bad Gateway")))
LLDAP_GARBLES = lldap_does(faults.answer(Response(200, body=b"not JSON")))
WITHOUT_DATES = lldap_does(accounts.without_dates)


def interrupt_first_password(admin):
    """Interrupt the operator as it sets fay's password, set another by hand, and restart it."""

    def lose_answer(call, forward):
        admin.bed.lldap.hooks.append(faults.refuse)
        return faults.lose_answer(call, forward)

    admin.bed.lldap.hooks.append(faults.on("/auth/opaque/register/finish", lose_answer))
    admin.bed.user("fay", passwordPolicy="GenerateOnce")
    admin.bed.run(2)
    admin.bed.lldap.hooks.clear()
    admin.bed.lldap.set_password("fay", "from the web UI")
    admin.restart()


def reset_too_slowly(admin):
    """Make `reset-password` time out, because the operator cannot write the reset's status."""
    down, transport = status_answer(503, "ServiceUnavailable"), admin.bed.api_transport
    transport.before = lambda call: down if call.path.endswith("/status") else None
    admin.must("reset-password bob --timeout 1", 1)
    transport.before = lambda _: None


def enable_during_an_apply(admin):
    admin.meanwhile = admin.apply
    admin.must("enable bob", 1)
    admin.meanwhile = admin.bed.settle


def forbid_secrets(admin):
    why = 'secrets is forbidden: User "operator" cannot create resource "secrets" in API group ""'
    denied = status_answer(403, "Forbidden", why)
    admin.bed.api_transport.before = lambda call: (
        denied if call.method == "POST" and call.path.endswith("/secrets") else None
    )


def allow_secrets(admin):
    admin.bed.api_transport.before = lambda _: None
    oneadmin.wait(admin.bed, 700)


def forbid_lists_of_the_cluster(admin):
    transport, denied = InProcessTransport(admin.bed.api), status_answer(403, "Forbidden")
    transport.before = lambda call: denied if "v1alpha1/lldap" in call.path else None
    admin.bed.admin = RestClient(transport, call_seconds=CALL_SECONDS)


def install_warning(admin):
    for path, document in policies():
        if document["metadata"]["name"] == "lldap-operator-remaining-login":
            admin.bed.admin.post(path, document)


def delete_crd(kind):
    return lambda admin: admin.bed.admin.delete(f"{CRDS}/{kind.crd_name}")


def stop_operator(admin):
    admin.bed.step = admin.bed.api.step


def move_to_other_instance(admin):
    for name in ("bob", "carol"):
        admin.bed.merge(USER, name, {"metadata": {"labels": {INSTANCE_LABEL: "other"}}})
    admin.restart(instance="other")


def stop_for_a_year(admin):
    admin.bed.clock.advance(365 * 86_400)
    admin.restart()


def unreachable_cluster(current="home"):
    """Return a step that gives the plugin and kubectl a kubeconfig whose API server is down."""

    def step(admin):
        server = {"server": f"http://127.0.0.1:{free_ports(1)[0]}"}
        config = {
            "current-context": current,
            "clusters": [{"name": "home", "cluster": server}],
            "contexts": [{"name": "home", "context": {"cluster": "home"}}],
        }
        admin.write(admin.kubeconfig, yaml.safe_dump(config))
        environ, admin.is_served = {"KUBECONFIG": str(admin.kubeconfig)}, True
        admin.new_servers = lambda flags: Servers(flags, environ, admin.bed.clock)

    return step


def write_chart(admin):
    helm("version")
    admin.write("chart/Chart.yaml", "{apiVersion: v2, name: people, version: 1.0.0}")
    for file in (admin.file("bob"), Path("accounts/people/groups/family.yaml")):
        text = file.read_text().replace("people", "{{ .Release.Namespace }}")
        admin.write(f"chart/templates/{file.name}", text)


def imitate_flux(admin):
    """Define `flux` as a shell function that runs Kustomize, because Flux is not installed."""
    admin.type('flux() { kubectl kustomize "$5"; }')
