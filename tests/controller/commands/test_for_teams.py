"""Tests what `doctor`, `create` and `password` say in a cluster that several teams use."""

import re

import pytest
import yaml

from controller.api import API_VERSION
from controller.commands.cluster.permissions import Permission
from controller.commands.plugin.reader import NotAllowedError
from controller.configuration.values import Adoption
from informers import RestClient
from sandbox.apiserver.transport import InProcessTransport
from tests.support.bed import CALL_SECONDS
from tests.support.commandline import BedServers, operator_settings, run_on
from tests.support.directory import Directory, invitation
from tests.support.kubebed import status_answer
from tests.support.oneadmin import USER
from tests.support.setups import DEFAULTS, bed_for, with_both_setups

pytestmark = with_both_setups


@pytest.fixture
def bed(setup):
    bed = bed_for(setup)
    bed.run(2)
    return bed


def run(bed, line, **options):
    environ = operator_settings(bed) | {"POD_NAMESPACE": "lldap-system"}
    return run_on(bed, *line.split(), environ=environ, **options)


def adoptable(bed):
    code, out, _ = run(bed, "doctor --strict --timeout 1")
    notes = [each for each in out.splitlines() if each.startswith("note    LLDAP_ADOPTION")]
    return (code, out.splitlines()[-1]), [each.rpartition(": ")[2] for each in notes]


def test_doctor_notes_exactly_the_accounts_that_another_namespace_can_adopt(bed, setup):
    expected = [] if setup == DEFAULTS else ["sam"]
    web_ui = Directory(bed)
    trusted = bed.operator.settings.virtual_group_namespace
    result, notes = adoptable(bed)
    assert notes == []

    bed.group("payroll", trusted)
    bed.user("owned", "team-a")
    bed.run(2)
    web_ui.make_group("finance")
    web_ui.make_user("sam", "finance")
    web_ui.make_user("reader", "lldap_strict_readonly")
    web_ui.make_user("paid", "payroll")
    web_ui.make_user("invited", owner_attr="invite default team-a/invited")
    assert adoptable(bed) == (result, expected)

    for settings in ({"adoption": Adoption.NEVER}, {"namespaces": frozenset({trusted})}):
        bed.start(settings=settings)
        assert adoptable(bed)[1] == []
    bed.start()
    names = ("sam", "reader", "paid", "invited", "owned")
    for name in names:
        bed.user(name, "team-b")
    bed.run(40, step=10)
    assert [each for each in names if bed.ready(USER, each, "team-b")[0] == "True"] == expected


def test_doctors_advice_for_a_first_admin_works_without_allowing_another_namespace(bed):
    trusted = bed.operator.settings.virtual_group_namespace
    out = run(bed, "doctor --timeout 1").out
    assert f"an LldapUser in the namespace {trusted}, which makes that person an admin" in out
    bed.user("ann", trusted, groups=["lldap_admin"])
    bed.run(2)
    assert "ann" in Directory(bed).members("lldap_admin")


def namespace_of(ran):
    return yaml.safe_load(ran.out)["metadata"]["namespace"]


def test_create_uses_namespace_of_context_unless_setup_is_for_one_admin(bed, setup):
    line = "create user tom --email tom@example.org"
    expected = "team-a" if setup == DEFAULTS else "people"
    assert namespace_of(run(bed, line, namespace="team-a")) == expected
    assert namespace_of(run(bed, f"{line} -n team-b", namespace="team-a")) == "team-b"
    for context in (None, "lldap-system"):
        assert namespace_of(run(bed, line, namespace=context)) == "people"
    offline = run(bed, f"{line} --dry-run=client", namespace="team-a")
    assert (namespace_of(offline), "add -n team-a" in offline.err) == ("people", True)


def client_denied(bed, is_denied):
    transport = InProcessTransport(bed.api)
    denied = status_answer(403, "Forbidden")
    transport.before = lambda call: denied if is_denied(call.path) else None
    return RestClient(transport, call_seconds=CALL_SECONDS)


def test_enable_says_so_if_it_may_not_read_the_memberships_that_give_further_groups(bed):
    bed.group("family")
    bed.user("pia", groups=["family"], disabled=True)
    bed.run(5)
    help_desk = client_denied(bed, lambda path: "lldapmemberships" in path)
    ran = run(bed, f"enable pia -n {bed.home}", rest=help_desk, meanwhile=bed.settle)
    assert ran.code == 0, ran.said
    assert "ask for: family. It also joins" in ran.said
    assert "\nIts LldapMemberships cannot be read, and may ask for" in ran.said


class TenantServers(BedServers):
    """Servers for a user who may read only team-a. `context` is the kubeconfig's namespace."""

    def __init__(self, bed, flags, context):
        rest = client_denied(bed, lambda path: "/namespaces/team-a/" not in path)
        super().__init__(bed, flags, {}, namespace=context, rest=rest)

    def use_operator(self):
        raise NotAllowedError(Permission("list", "", "clusterrolebindings"))


def run_as_tenant(bed, line, context="team-a"):
    return run_on(bed, *line.split(), new_servers=lambda flags: TenantServers(bed, flags, context))


def test_create_as_tenant_finds_groups_and_names_in_the_tenants_namespace(bed, tmp_path):
    def create(line):
        return run_as_tenant(bed, f"create {line}")

    bed.group("admins", "team-a")
    bed.user("uma", "team-a")
    bed.run(2)
    ran = create(f"user tom --email tom@example.org --group admins --output {tmp_path}")
    assert (tmp_path / "team-a/users/tom.yaml").exists(), ran.said
    assert not any(each in ran.err for each in ("no group", "to do", "plugin-role")), ran.err
    mistyped = create("user val --email val@example.org --group admin").err
    assert 'no group "admin" was found in namespace team-a; the nearest is "admins"' in mistyped
    assert "team-a/uma has that name already" in create("user uma --email u@example.org").err


def test_create_tells_only_a_tenant_why_an_attribute_is_not_known(bed, tmp_path):
    people = tmp_path / "people.csv"
    people.write_text("user,mail,Desk\ntom,tom@example.org,7")
    why = "You may not list the LldapAttributeSchemas of other namespaces"
    for flag in ("", "--column Desk=phone", "--column Desk= --attribute phone=7"):
        line = f"create user --from-csv {people} {flag}"
        assert (why in run_as_tenant(bed, line).err, why in run(bed, line).err) == (True, False)


def test_create_as_tenant_names_missing_group_although_namespace_has_no_group_yet(bed):
    err = run_as_tenant(bed, "create user tom --email tom@example.org --group sales").err
    assert 'no group "sales" was found in namespace team-a' in err
    assert "to do" not in err
    unread = run_as_tenant(bed, "create user tom --email tom@example.org --group sales -n team-b")
    assert "no group" not in unread.err


def test_tenant_can_run_the_commands_that_disable_and_password_advise(bed, tmp_path, monkeypatch):
    """The context names no namespace, so each command depends on -n."""

    def follow(line):
        advice = re.findall("`kubectl lldap ([^`]*)`", run_as_tenant(bed, line, None).err)
        ran = run_as_tenant(bed, next(each for each in advice if "--output" in each), None)
        assert ran.code == 0, ran.said

    monkeypatch.chdir(tmp_path)
    run_as_tenant(bed, "create user tom --email tom@example.org --output accounts")
    file = tmp_path / "accounts/team-a/users/tom.yaml"
    bed.user("tom", "team-a", passwordPolicy="GenerateOnce")
    bed.run(2)
    follow("disable tom -n team-a --yes")
    assert "disabled: true" in file.read_text()
    follow("password tom -n team-a")
    assert "disabled: true" not in file.read_text()
    assert bed.ready(USER, "tom", "team-a") == ("True", "Verified")


def test_password_of_moved_user_says_that_its_secret_may_have_stayed_behind(bed):
    for namespace in ("team-a", "team-b"):
        bed.user("tom", namespace, passwordPolicy="GenerateOnce")
        bed.run(2)
    bed.annotate(USER, "tom", "successor", "team-b/tom", "team-a")
    bed.delete(USER, "tom", "team-a")
    bed.run(40, step=10)
    assert bed.exists("Secret", "tom-password", "team-a")
    stayed = "or has stayed in the namespace from which the account was moved"
    assert stayed in run(bed, "password tom").err
    assert stayed in bed.message(USER, "tom", "team-b")


@pytest.mark.parametrize("may_read_secrets", [True, False])
def test_plan_warns_of_replaced_password_only_if_it_can_compare_it(bed, tmp_path, may_read_secrets):
    Directory(bed).make_user("sam", owner_attr=invitation("sam", "team-b"))
    bed.secret("sam", "the team's password", "team-b")
    spec = {"username": "sam", "email": "sam@by-hand.example", "passwordSecretRef": {"name": "sam"}}
    metadata = {"name": "sam", "namespace": "team-b"}
    body = {"apiVersion": API_VERSION, "kind": USER, "metadata": metadata, "spec": spec}
    (tmp_path / "sam.yaml").write_text(yaml.safe_dump(body))
    rest = client_denied(bed, lambda path: "/secrets" in path and not may_read_secrets)
    out = run(bed, f"plan {tmp_path}", rest=rest).out
    assert ("has replaced its password" in out) is may_read_secrets, out
    assert ("unknown: whether the password of sam changes" in out) is not may_read_secrets
