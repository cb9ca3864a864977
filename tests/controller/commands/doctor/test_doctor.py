"""Tests that `lldap-operator doctor` reports faults in the installation and changes nothing."""

import socketserver
import ssl
import threading
from dataclasses import replace

import pytest

from controller.api import GROUP, INSTANCE_LABEL, KINDS, LLDAP_GROUP, LLDAP_USER
from controller.api.names import GRANTS_ATTRIBUTE, OWNER_ATTRIBUTE, RECYCLE_BIN_ATTRIBUTE
from controller.configuration.values import Adoption, server_context
from controller.process.clock import SystemClock
from lldap import Session
from lldap.serverkey import ServerKey
from sandbox.controlplane import free_ports
from sandbox.lldap.opaque import cheap_stretching
from sandbox.lldap.server import Lldap
from sandbox.lldap.tables import Attribute
from sandbox.lldap.transport import InProcessTransport
from tests.controller.commands.doctor.bed import ADMISSION
from tests.e2e.reallldap.servers import VERSIONS, needs_servers, running_lldap
from tests.informers.rawserver import RawServer
from tests.support.bed import Bed
from tests.support.certificates import Authority
from tests.support.commandline import run_cli, run_on
from tests.support.directory import Directory
from tests.support.envtest import wait_until
from tests.support.laterlldap import BOOLEAN, redefining
from tests.support.live import ADMIN_PASSWORD, LiveLldap
from tests.support.planning import run_reading
from tests.support.sandboxed import DEFINITIONS

pytestmark = pytest.mark.slow

MERGE = "application/merge-patch+json"
BINDINGS = f"{ADMISSION}/validatingadmissionpolicybindings"
GROUPS = f"{DEFINITIONS}/{LLDAP_GROUP.crd_name}"


def test_doctor_exits_0_and_changes_nothing_on_healthy_setup(doctor_bed):
    before = doctor_bed.lldap.directory()
    version = doctor_bed.admin.get("/api/v1/namespaces")["metadata"]["resourceVersion"]
    code, said = doctor_bed.doctor()
    assert code == 0, said
    assert said.endswith("nothing is wrong\n")
    for expected in (
        "ok      lldap: admin can log in at http",
        "ok      polling: a poll takes ",
        "ok      passwords: lldap speaks OPAQUE 0.7",
        ", asked as admin\n",
        "ok      rights in Kubernetes: all ",
        *(f"ok      {kind.crd_name}: installed" for kind in KINDS),
        "ok      lldap-operator-status: the policy is installed, and it denies",
    ):
        assert expected in said
    assert doctor_bed.lldap.directory() == before
    assert doctor_bed.admin.get("/api/v1/namespaces")["metadata"]["resourceVersion"] == version


def test_doctor_advises_upgrade_only_of_an_lldap_before_0_6_4(doctor_bed):
    code, said = doctor_bed.doctor(("--strict", "--verbose"))
    assert (code, "ok      lldap's version: this lldap is 0.6.4 or later" in said) == (0, True)
    doctor_bed.lldap.lldap.is_before_0_6_4 = True
    code, said = doctor_bed.doctor(("--strict",))
    assert code == 1
    assert "ACTION  lldap's version: this lldap is older than the security release 0.6.4" in said
    assert doctor_bed.doctor()[0] == 0


def test_doctor_names_no_version_if_it_does_not_understand_the_token(doctor_bed):
    def with_wrapped_tokens(call, forward):
        headers = {name: value.replace("a.b.", "") for name, value in call.headers.items()}
        response = forward(replace(call, headers=headers))
        return response._replace(body=response.body.replace(b'"token":"', b'"token":"a.b.'))

    doctor_bed.lldap.lldap.hooks.append(with_wrapped_tokens)
    code, said = doctor_bed.doctor(("--strict", "--verbose"))
    assert (code, "0.6.4" in said) == (0, False)


def test_doctor_exits_1_for_action_finding_only_with_strict_flag(doctor_bed):
    code, said = doctor_bed.doctor(["--strict"])
    assert (code, said.count("\nok "), said.count("set LLDAP_MASS_DELETION_THRESHOLD")) == (0, 1, 1)
    assert "one-admin" not in said
    doctor_bed.user("unserved")
    assert [doctor_bed.doctor(flags)[0] for flags in ([], ["--strict"])] == [0, 1]
    assert doctor_bed.doctor([])[1].startswith("ACTION  LldapUser team-a/unserved: ")


# --- Faults in lldap, the cluster or the settings ----------------------------------------------


def test_doctor_reports_why_lldap_is_unreadable_and_still_checks_api_server(doctor_bed):
    def wrong(**environ):
        code, said = doctor_bed.doctor(**environ)
        assert code == 1
        assert "ok      API server" in said
        return said

    assert "WRONG   LLDAP_URL: " in wrong(LLDAP_URL="http://127.0.0.1:1")
    assert "WRONG   LLDAP_URL: " in wrong(LLDAP_URL=f"{doctor_bed.environ['LLDAP_URL']}/elsewhere")
    assert "WRONG   login: lldap refuses" in wrong(LLDAP_ADMIN_PASSWORD="not-this")
    advice = "-> if the username is wrong, correct LLDAP_ADMIN_USERNAME, which needs a restart"
    assert advice in wrong(LLDAP_ADMIN_USERNAME="nobody")
    with doctor_bed.lldap.lldap.database() as store:
        store.remove_member("admin", 1)
    assert "WRONG   rights: " in wrong()


@pytest.mark.parametrize("path", ["/login", "/api/graphql"])
def test_doctor_reports_http_status_when_lldap_url_has_wrong_path(doctor_bed, path):
    found, fix, *_ = doctor_bed.doctor(LLDAP_URL=doctor_bed.environ["LLDAP_URL"] + path)[
        1
    ].splitlines()
    assert "HTTP 40" in found
    assert "check the path" in fix


def test_doctor_suggests_port_17170_when_lldap_url_does_not_speak_http(doctor_bed):
    class HangsUp(socketserver.BaseRequestHandler):
        def handle(self):
            self.request.recv(4096)

    with socketserver.TCPServer(("127.0.0.1", 0), HangsUp) as server:
        threading.Thread(target=server.serve_forever).start()
        try:
            _, said = doctor_bed.doctor(LLDAP_URL=f"http://127.0.0.1:{server.server_address[1]}")
        finally:
            server.shutdown()
    assert "no HTTP answer" in said
    assert "17170" in said


@pytest.mark.parametrize(
    ("kind", "flags", "code"),
    [
        ("STRING", {}, 0),
        ("INTEGER", {}, 1),
        ("STRING", {"is_list": False}, 1),
        ("STRING", {"is_visible": True}, 1),
        ("STRING", {"is_editable": True}, 1),
    ],
)
def test_doctor_fails_unless_grants_attribute_is_hidden_read_only_string_list(
    doctor_bed, kind, flags, code
):
    flags = {"is_list": True, "is_visible": False, "is_editable": False, **flags}
    with doctor_bed.lldap.lldap.database() as store:
        grants = Attribute(GRANTS_ATTRIBUTE, kind, **flags)
        store.state.users.add_attribute(grants, store.state.groups)
    ended, said = doctor_bed.doctor()
    assert ended == said.count(f"WRONG   grants: {GRANTS_ATTRIBUTE}") == code


@pytest.mark.parametrize(("name", "code"), [("vip", 0), (OWNER_ATTRIBUTE, 1)])
def test_doctor_objects_to_unknown_type_only_in_operators_own_attribute(doctor_bed, name, code):
    with doctor_bed.lldap.lldap.database() as store:
        hidden = Attribute(name, is_visible=False, is_editable=False)
        store.state.users.add_attribute(hidden, store.state.groups)
    doctor_bed.lldap.lldap.hooks.append(redefining(name, BOOLEAN))
    ended, said = doctor_bed.doctor()
    assert ended == said.count("WRONG ") == said.count(f"WRONG   owner: {name}") == code


def test_doctor_reports_all_lldap_crd_and_policy_faults_in_single_run(doctor_bed):
    with doctor_bed.lldap.lldap.database() as store:
        odd = Attribute(OWNER_ATTRIBUTE, "STRING", is_editable=True)
        store.state.users.add_attribute(odd, store.state.groups)
        store.delete_group(3)
    doctor_bed.admin.delete(f"{DEFINITIONS}/{LLDAP_USER.crd_name}")
    wait_until(
        lambda: len(doctor_bed.admin.get(DEFINITIONS)["items"]) < len(KINDS), "the CRD is gone"
    )
    live = doctor_bed.admin.get(GROUPS)
    properties = live["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]
    del properties["spec"]["properties"]["displayName"]
    doctor_bed.admin.put(GROUPS, live)
    doctor_bed.admin.delete(f"{BINDINGS}/lldap-operator-status")
    warns = {"spec": {"validationActions": ["Warn"]}}
    doctor_bed.admin.patch(f"{BINDINGS}/lldap-operator-built-in", warns, content_type=MERGE)
    code, said = doctor_bed.doctor()
    assert code == 1
    wrong = [line.partition(" (")[0] for line in said.splitlines() if line.startswith("WRONG")]
    assert [line.removeprefix("WRONG   ") for line in wrong] == [
        "owner: kubernetes-owner of users has another type or other flags than the operator needs",
        "built-in groups: lldap has no group lldap_strict_readonly",
        f"{LLDAP_USER.crd_name}: the CRD is not installed",
        f"{LLDAP_GROUP.crd_name}: the CRD differs from that of this release",
        "lldap-operator-built-in: the policy's binding does not deny",
        "lldap-operator-status: the policy, or its binding, is not installed",
    ]
    assert said.endswith("6 wrong\n")


def test_doctor_reports_unsupported_opaque_password_protocol(doctor_bed):
    other = LiveLldap(Lldap(SystemClock(), admin_password=ADMIN_PASSWORD, stretch=cheap_stretching))
    with other.door() as url:
        _, said = doctor_bed.doctor(LLDAP_URL=url)
    assert "WRONG   passwords: lldap speaks neither OPAQUE 0.7 nor 4.0" in said


def test_doctor_reports_missing_kubernetes_permissions(doctor_bed):
    doctor_bed.ask_as("somebody")
    said = doctor_bed.doctor()[1]
    assert f"may not operate lldapattributeschemas.{GROUP}" in said
    assert said.count("WRONG   rights in Kubernetes") == said.count("WRONG") == 1
    doctor_bed.ask_as("nobody")
    assert "WRONG   API server: GET /version" in doctor_bed.doctor()[1]


def test_doctor_reports_finalizers_in_unwatched_namespace(doctor_bed):
    doctor_bed.user("alice", finalizers=[LLDAP_USER.finalizer])
    code, said = doctor_bed.doctor(WATCH_NAMESPACES="lldap-operator")
    assert code == 1
    assert "WRONG   namespace team-a: objects have our finalizer" in said
    assert "run `kubectl lldap release --namespace team-a`" in said
    code, said = doctor_bed.doctor(WATCH_NAMESPACES="lldap-operator,team-a")
    assert code == 0, said


def test_doctor_finds_unwatched_namespace_from_owner_attribute_without_cluster_wide_list(
    doctor_bed,
):
    doctor_bed.ask_as("namespaced")
    settings = {"WATCH_NAMESPACES": "lldap-operator", "LLDAP_CLUSTER_ID": "home"}
    assert doctor_bed.doctor(**settings)[1].endswith("nothing is wrong\n")
    with doctor_bed.lldap.lldap.database() as store:
        owner_attr = Attribute(OWNER_ATTRIBUTE, is_visible=False, is_editable=False)
        store.state.users.add_attribute(owner_attr, store.state.groups)
        owner = {OWNER_ATTRIBUTE: ["created home default team-a/bob uid"]}
        store.create_user("bob", "bob@example.org", "bob", owner)
    _, said = doctor_bed.doctor(**settings)
    assert "unknown namespace team-a: it is not watched" in said
    assert said.endswith("0 wrong, 1 not checked\n")


# --- Findings about settings and accounts ------------------------------------------------------


def test_doctor_mentions_risky_settings_and_unserved_objects_without_failing(doctor_bed):
    cluster = doctor_bed.admin.get("/api/v1/namespaces/kube-system")["metadata"]["uid"]
    alice = doctor_bed.user("alice")
    doctor_bed.user("carol", labels={INSTANCE_LABEL: "taem"})
    with doctor_bed.lldap.lldap.database() as store:
        owner_attr = Attribute(OWNER_ATTRIBUTE, is_visible=False, is_editable=False)
        store.state.users.add_attribute(owner_attr, store.state.groups)
        for name, uid in (("alice", alice["metadata"]["uid"]), ("bob", "gone")):
            value = [f"created {cluster} default team-a/{name} {uid}"]
            store.create_user(name, f"{name}@example.org", name, {OWNER_ATTRIBUTE: value})
    code, said = doctor_bed.doctor(LLDAP_PASSWORD_HASH_KEY_FILE="", LLDAP_ADOPTION="Always")
    assert code == 0, said
    assert "note    LLDAP_ADOPTION: it is Always" in said
    assert "note    LLDAP_PASSWORD_HASH_KEY_FILE" in said
    assert "was deleted: they can still log in: bob (team-a/bob)" in said
    assert "note    objects: no operator serves " in said
    assert "LldapUser team-a/carol (instance taem)" in said


def test_doctor_reports_broken_passwords_after_lldap_server_key_changes(doctor_bed):
    transport = InProcessTransport(doctor_bed.lldap.lldap, caller="test")
    key = ServerKey(Session(transport, None, clock=SystemClock(), call_seconds=30))
    key.refresh()
    alice = {**doctor_bed.user("alice"), "status": {"passwordServerKey": key.current}}
    doctor_bed.admin.put(f"/apis/{GROUP}/v1alpha1/namespaces/team-a/lldapusers/alice/status", alice)
    assert "ok      lldap's key" in doctor_bed.doctor()[1]
    doctor_bed.lldap.lldap.change_key()
    code, said = doctor_bed.doctor()
    assert code == 1
    assert "lldap's key: it has changed, so the passwords of team-a/alice no longer work" in said


def test_doctor_lists_privileged_accounts_without_lldapuser(doctor_bed):
    assert "ok      privileged accounts" in doctor_bed.doctor()[1]
    alice = doctor_bed.user("alice")["metadata"]["uid"]
    owners = {
        "alice": f"created home default team-a/alice {alice}",
        "elsewhere": "created other default team-a/elsewhere uid",
        "invited": "invite default team-a/invited",
        "orphan": "created home default team-a/orphan gone",
        "by-hand": "",
    }
    with doctor_bed.lldap.lldap.database() as store:
        owner_attr = Attribute(OWNER_ATTRIBUTE, is_visible=False, is_editable=False)
        store.state.users.add_attribute(owner_attr, store.state.groups)
        store.create_user("plain", "plain@example.org", "plain", {})
        for name, owner in owners.items():
            values = {OWNER_ATTRIBUTE: [owner]} if owner else {}
            store.create_user(name, f"{name}@example.org", name, values)
            store.add_member(name, 1)
        store.add_member("by-hand", 3)
    code, said = doctor_bed.doctor(LLDAP_CLUSTER_ID="home")
    assert code == 0
    assert (
        "note    privileged accounts: no object for by-hand (lldap_admin, lldap_strict_readonly), "
        "invited (lldap_admin)\n"
    ) in said
    assert "orphan (team-a/orphan, lldap_admin)" in said
    assert "cluster other: it owns these, so no object here manages them: user elsewhere" in said


# --- Checking LLDAP_BASE_DN over LDAP ----------------------------------------------------------


@needs_servers
@pytest.mark.parametrize("version", VERSIONS or [""])
def test_doctor_fails_when_base_dn_differs_from_real_lldap(doctor_bed, version):
    with running_lldap(version) as (url, port):
        ldap = {"LLDAP_LDAP_URL": f"ldap://127.0.0.1:{port}"}
        code, said = doctor_bed.doctor(**ldap, LLDAP_BASE_DN="DC=Example, dc=com")
        assert code == 0, said
        assert "ok      LLDAP_BASE_DN: lldap serves dc=example,dc=com" in said
        code, said = doctor_bed.doctor(**ldap, LLDAP_BASE_DN="dc=example,dc=org")
        assert code == 1
        assert "-> set LLDAP_BASE_DN=dc=example,dc=com" in said
        code, said = doctor_bed.doctor(
            LLDAP_LDAP_URL=url.replace("http", "ldap"), LLDAP_BASE_DN="dc=a"
        )
        assert code == 1
        assert "WRONG   LLDAP_LDAP_URL: " in said


@pytest.mark.parametrize("url", ["", "ldap://127.0.0.1:{}", "ldaps://127.0.0.1:{}"])
def test_doctor_reports_base_dn_as_unchecked_without_reachable_ldap_url(doctor_bed, url):
    code, said = doctor_bed.doctor(LLDAP_BASE_DN="dc=a", LLDAP_LDAP_URL=url.format(*free_ports(1)))
    assert code == 0
    assert ("unknown LLDAP_LDAP_URL: " if url else "unknown LLDAP_BASE_DN: ") in said
    assert said.endswith("0 wrong, 1 not checked\n")


def test_doctor_exits_2_when_lldap_url_is_empty():
    code, _, err = run_cli("doctor", environ={"LLDAP_URL": ""})
    assert (code, "LLDAP_URL: is not set" in err) == (2, True)


def test_doctor_trusts_private_ca_for_ldaps_despite_strict_x509_default(
    doctor_bed, tmp_path, monkeypatch
):
    authority, made_here = Authority("ours"), ssl.create_default_context
    ca, *files = (tmp_path / name for name in ("ca.pem", "server.pem", "server.key"))
    ca.write_bytes(authority.pem)
    authority.issue(*files)

    def strict(**options):
        context = made_here(**options)
        # Python 3.13 and later set this flag by default.
        context.verify_flags |= ssl.VERIFY_X509_STRICT
        return context

    def answer_without_ldap(peer):
        peer.sock.recv(1024)
        peer.sock.sendall(b"no LDAP")

    monkeypatch.setattr(ssl, "create_default_context", strict)
    with RawServer(answer_without_ldap, server_context(*files)) as server:
        url = server.url.replace("https", "ldaps")
        _, said = doctor_bed.doctor(LLDAP_BASE_DN="dc=a", LLDAP_LDAP_URL=url, LLDAP_CA_FILE=str(ca))
    assert "does not answer as lldap's LDAP port does" in said, "the handshake must succeed"


# --- Findings about individual objects ---------------------------------------------------------


def examined(bed):
    """Run `doctor`, and return its output lines with runs of spaces collapsed."""
    said = run_on(bed, "doctor", "--timeout=0.01", meanwhile=bed.api.step).out.splitlines()
    return [" ".join(line.split()) for line in said]


def test_doctor_lists_users_that_are_not_ready_or_reference_missing_group():
    bed = Bed()
    bed.group("family")
    bed.user("alice", groups=["famly"])
    bed.user("bob", passwordPolicy="Manage", passwordSecretRef={"name": "missing"})
    bed.user("carol", groups=["family"], disabled=True)
    bed.user("theirs", labels={INSTANCE_LABEL: "other"})
    bed.run(3)
    said = examined(bed)
    alice, bob = sorted(line for line in said if line.startswith("ACTION Lldap"))
    assert alice.startswith("ACTION LldapUser team-a/alice: GroupsReady is False (GroupsMissing)")
    assert 'If you mean "family"' in alice
    assert bob.startswith("ACTION LldapUser team-a/bob: Ready is False (SecretNotFound)")
    assert said[-1].endswith(", 2 findings need attention")


def test_doctor_counts_unreconciled_object_in_summary_but_exits_0(doctor_bed):
    doctor_bed.user("alice")
    code, said = doctor_bed.doctor()
    assert (code, said.splitlines()[-1]) == (0, "1 finding needs attention")


def test_doctor_reports_account_that_can_still_log_in_after_lldapuser_is_deleted():
    bed = Bed(deletion_delay_seconds=0, recycle_bin_seconds=3600, adoption=Adoption.IF_UNPRIVILEGED)
    for name in ("adopted", "by-hand", "disabled", "back"):
        Directory(bed).make_user(name)
    bed.start()
    for name in ("adopted", "disabled", "back", "binned"):
        bed.user(name, disabled=name == "disabled")
    bed.run(3)
    bed.delete("LldapUser", "")
    bed.run(3)
    bed.user("back")
    bed.run(3)
    assert (
        "ACTION accounts whose object was deleted: they can still log in: adopted (team-a/adopted)"
    ) in examined(bed)
    undeclared = run_reading(bed, "access", "--undeclared").out.splitlines()
    (deleted,) = (line for line in undeclared if "object was deleted" in line)
    assert "adopted" in deleted.split()


def test_doctor_reports_recycle_bin_account_owned_by_another_cluster(doctor_bed):
    times = [f"{word} 2030-01-01T00:00:00Z" for word in ("deleted-at", "lock-out-at", "delete-at")]
    values = {
        OWNER_ATTRIBUTE: ["created old default people/dana 1"],
        RECYCLE_BIN_ATTRIBUTE: ["uid 1", "name dana", *times],
    }
    with doctor_bed.lldap.lldap.database() as store:
        for name, each in values.items():
            shape = Attribute(name, is_list=len(each) > 1, is_visible=False, is_editable=False)
            store.state.users.stored[name] = shape
        store.create_user("dana", "dana@example.org", "Dana", values)
    said = doctor_bed.doctor(LLDAP_RECYCLE_BIN_SECONDS="7d")[1]
    assert (
        "cluster old, as after a rebuild. Without an object here: user dana "
        "(in the recycle bin, and it still gives access)" in said
    )
    assert "set LLDAP_CLUSTER_ID=old" in said
    assert "it is empty" not in said
