"""Tests adoption and lock-outs with real servers, and no setting but lldap's address."""

from contextlib import ExitStack

import pytest

from tests.e2e.reallldap.installation import SECONDS, Installation
from tests.e2e.reallldap.people import GROUP, OWN, USER
from tests.e2e.reallldap.servers import VERSIONS, needs_servers
from tests.support.backups import force_delete
from tests.support.commandline import run_cli
from tests.support.envtest import wait_until
from tests.support.lldap_session import ADMIN_PASSWORD
from tests.support.migration import apply_text
from tests.support.permissions import OWN_NAMESPACE

pytestmark = [needs_servers, pytest.mark.envtest, pytest.mark.slow]

MANAGED = "the password in the Secret"


@pytest.fixture(scope="module")
def site(installed_plane, tmp_path_factory):
    with ExitStack() as stack:
        yield Installation(stack, installed_plane, VERSIONS[-1], tmp_path_factory.mktemp("site"))


def make_by_hand(site, name):
    site.by_hand.make_user(name)
    site.set_password(name, OWN)


def environ_of(site, plane):
    return {
        "KUBECONFIG": str(plane.write_kubeconfig(plane.admin)),
        "POD_NAMESPACE": OWN_NAMESPACE,
        "LLDAP_URL": site.server.url,
        "LLDAP_ADMIN_PASSWORD": ADMIN_PASSWORD,
    }


def manage(site, name, namespace=""):
    site.secret(name, MANAGED, namespace)
    site.user(name, namespace, passwordPolicy="Manage", passwordSecretRef={"name": name})


@pytest.mark.parametrize(("name", "namespace"), [("hanna", "team-a"), ("hugo", OWN_NAMESPACE)])
def test_object_does_not_take_over_an_account_or_group_that_was_made_by_hand(site, name, namespace):
    make_by_hand(site, name)
    site.by_hand.make_group(f"{name}s")
    manage(site, name, namespace)
    site.group(f"{name}s", namespace)
    for kind, each in ((USER, name), (GROUP, f"{name}s")):
        site.wait(kind, each, "NotAdopted", namespace)
        site.delete(kind, each, namespace)
        wait_until(lambda k=kind, e=each: not site.exists(k, e, namespace), "it is gone", SECONDS)
    assert (site.binds(name, OWN), site.binds(name, MANAGED)) == (True, False)
    assert f"group {name}s" in site.by_hand.identities()


def test_account_that_an_earlier_setting_adopted_stays_adopted(site):
    make_by_hand(site, "ada")
    uuid = site.by_hand.identities()["ada"]
    with site.configured(LLDAP_ADOPTION="IfUnprivileged"):
        site.user("ada")
        site.wait(USER, "ada")
    manage(site, "ada")
    site.wait(USER, "ada")
    assert (site.binds("ada", MANAGED), site.by_hand.identities()["ada"]) == (True, uuid)


def test_leaver_who_was_disabled_by_a_patch_stays_disabled_after_a_rebuild(site):
    """To the operator, a rebuild with the same cluster id means new objects from the files."""
    site.group("staff")
    site.secret("leo", MANAGED)
    spec = {"groups": ["staff"], "passwordPolicy": "Manage", "passwordSecretRef": {"name": "leo"}}
    site.user("leo", **spec)
    site.wait(USER, "leo")
    assert site.binds("leo", MANAGED)
    site.edit(USER, "leo", "Disabled", disabled=True)

    site.operator.kill()
    force_delete(site, USER, "leo")
    force_delete(site, GROUP, "staff")
    site.group("staff")
    site.user("leo", **spec)
    site.operator = site.start("rebuilt")
    site.wait(GROUP, "staff")
    site.wait(USER, "leo", "Disabled")
    assert "disabled" not in site.get(USER, "leo")["spec"]
    assert (site.binds("leo", MANAGED), "leo" in site.ldap.members("staff")) == (False, False)


@pytest.mark.parametrize(("name", "group"), [("wanda", "choir"), ("walt", "lldap_admin")])
def test_disable_locks_out_a_person_who_has_no_object(site, installed_plane, tmp_path, name, group):
    """The folder is applied to team-a, which must not get the admin's account."""
    make_by_hand(site, name)
    if group == "lldap_admin":
        site.by_hand.add(name, 1)
    else:
        site.by_hand.make_group(group, name)
    assert (site.binds(name, OWN), name in site.ldap.members(group)) == (True, True)
    namespace = OWN_NAMESPACE if group == "lldap_admin" else "team-a"
    environ = environ_of(site, installed_plane)
    create = ("create", "user", "bob", "--email", "bob@example.org", "-n", "team-a")
    for words in (create, ("disable", name, "--yes")):
        ran = run_cli(*words, "--output", tmp_path, environ=environ)
        assert ran.code == 0, ran.said
    assert (site.binds(name, OWN), name in site.ldap.members(group)) == (False, False)
    assert site.current(USER, name, namespace)[1] == "Disabled"
    assert "disabled: true" in (tmp_path / namespace / "users" / f"{name}.yaml").read_text()


@pytest.mark.parametrize(
    "value",
    ["${DANA_PASSWORD}", "$DANA_PASSWORD", "<path:kv/dana#password>", "op://a/b", "<no value>"],
)
def test_placeholder_does_not_replace_the_password_or_prevent_a_lock_out(site, value):
    name = f"dana{len(value)}"
    site.secret(name, "$MY_DOG")
    site.user(name, passwordPolicy="Manage", passwordSecretRef={"name": name})
    site.wait(USER, name)
    site.secret(name, value)
    site.wait(USER, name, "PasswordRejected")
    assert (site.binds(name, "$MY_DOG"), site.binds(name, value)) == (True, False)
    site.edit(USER, name, "Disabled", disabled=True)
    assert not site.binds(name, "$MY_DOG")


def test_object_that_was_created_anew_locks_out_an_admin_but_sets_no_password(site):
    site.user("max")
    site.wait(USER, "max")
    site.by_hand.add("max", 1)
    site.set_password("max", OWN)
    site.operator.kill()
    force_delete(site, USER, "max")
    manage(site, "max")
    site.operator = site.start("restored")
    site.wait(USER, "max", "ProtectedAccount")
    assert (site.binds("max", OWN), site.binds("max", MANAGED)) == (True, False)
    site.edit(USER, "max", "Disabled", disabled=True)
    assert (site.binds("max", OWN), "max" in site.ldap.members("lldap_admin")) == (False, False)


def test_adopting_everybody_does_not_let_the_namespace_make_admins(site, installed_plane, tmp_path):
    def adopt(*words):
        environ = environ_of(site, installed_plane)
        ran = run_cli("adopt", *words, "--invite", "--output", tmp_path, environ=environ)
        assert ran.code == 0, ran.said
        for path in sorted(tmp_path.rglob("*.yaml")):
            apply_text(site, path.read_text())
        return ran.said

    for name in ("boss", "ulla"):
        make_by_hand(site, name)
    site.by_hand.add("boss", 1)
    said = adopt("--namespace", "team-b")
    site.wait(USER, "ulla", namespace="team-b")
    site.user("joe", "team-b", groups=["lldap_admin"])
    site.wait(USER, "joe", namespace="team-b")
    assert "joe" not in site.ldap.members("lldap_admin")
    assert f"kubectl lldap adopt boss -n {OWN_NAMESPACE} --invite" in said
    adopt("boss", "-n", OWN_NAMESPACE)
    site.wait(USER, "boss", namespace=OWN_NAMESPACE)
    assert (site.binds("boss", OWN), "boss" in site.ldap.members("lldap_admin")) == (True, True)
