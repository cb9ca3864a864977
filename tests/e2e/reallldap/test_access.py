"""Tests granting and revoking access with LDAP binds, memberOf searches and existing tokens.

All tests for one lldap server share an installation, so each test uses its own object names.
"""

import csv
import datetime
import time
from contextlib import ExitStack, closing

import pytest

from controller.api import GROUP as API_GROUP
from tests.e2e.reallldap.installation import Installation
from tests.e2e.reallldap.ldap import Ldap
from tests.e2e.reallldap.people import FIRST, GROUP, MEMBERSHIP, OWN, USER, login, person
from tests.e2e.reallldap.servers import SERVERS, is_before_0_6_4, needs_servers
from tests.support.envtest import wait_until
from tests.support.lldap_session import log_in
from tests.support.permissions import OWN_NAMESPACE

pytestmark = [needs_servers, pytest.mark.envtest, pytest.mark.slow]

ADMINS, READERS = "default--lldap-admin", "default--lldap-strict-readonly"
RESET = "reset-password-at"
PROMISED_SECONDS = 5.0


@pytest.fixture(scope="module", params=SERVERS or ["none"])
def site(request, installed_plane, tmp_path_factory):
    with ExitStack() as stack:
        folder = tmp_path_factory.mktemp("site")
        # Some tests give an LldapUser to an account that they have made by hand.
        adoption = {"LLDAP_ADOPTION": "IfUnprivileged"}
        site = Installation(stack, installed_plane, request.param, folder, **adoption)
        site.wait(GROUP, ADMINS, "BuiltIn", OWN_NAMESPACE)
        site.edit(GROUP, ADMINS, "BuiltIn", OWN_NAMESPACE, allowedNamespaces=[site.home])
        group(site, "staff")
        yield site


def group(site, name, namespace="", **spec):
    site.group(name, namespace, **spec)
    site.wait(GROUP, name, namespace=namespace)


def after_demotion(site):
    """Return the rights of a token whose account has left a built-in group.

    The operator logs the account out of an older lldap. A later lldap only takes the privileges.
    """
    return "none" if is_before_0_6_4(site.server.version) else "own"


def expire(site, kind, name, moment):
    text = datetime.datetime.fromtimestamp(moment, datetime.UTC).isoformat()
    site.merge(kind, name, {"spec": {"expiresAt": text}})


@pytest.mark.parametrize("policy", ["Manage", "Generate", "InitialOnly", "Ignore"])
def test_disabled_account_loses_password_groups_and_sessions(site, policy):
    """Enabling the account again restores its address and declared groups, but no session."""
    name = policy.lower()
    password = person(site, name, "staff", "lldap_admin", policy=policy)
    site.by_hand.make_group(f"{name}-club", name)
    session = log_in(site.lldap, name, password)
    (uuid,) = site.ldap.attribute(name, "entryUUID")
    assert (session.rights(), len(site.ldap.attribute(name, "memberOf"))) == ("admin", 3)

    site.edit(USER, name, "Disabled", disabled=True)
    assert (site.binds(name, password), session.rights()) == (False, "none")
    assert site.ldap.attribute(name, "memberOf") == set()
    assert site.ldap.attribute(name, "mail").pop().endswith(".invalid")
    wait_until(lambda: site.notes(name, "GroupsLost"), "the event")
    assert site.notes(name, "GroupsLost")[0].endswith(f": {name}-club")

    site.edit(USER, name, disabled=None)
    assert site.binds(name, password) is (policy == "Manage")
    assert site.binds(name, site.password_in(name)) is (policy in {"Manage", "Generate"})
    assert name in site.ldap.members("staff") - site.ldap.members(f"{name}-club")
    assert site.ldap.attribute(name, "mail") == {f"{name}@example.org"}
    assert (site.ldap.attribute(name, "entryUUID"), session.rights()) == ({uuid}, "none")


@pytest.mark.parametrize("kind", [USER, MEMBERSHIP])
def test_access_ends_within_five_seconds_after_expires_at(site, kind):
    """Moving `expiresAt` into the future afterwards restores the access."""
    name = kind.lower()
    person(site, name)
    site.membership(name, "lldap_admin", name=name)
    site.wait(MEMBERSHIP, name)
    session = log_in(site.lldap, name, FIRST)
    assert session.rights() == "admin"

    expire(site, kind, name, moment := time.time() + 3)
    wait_until(lambda: name not in site.ldap.members("lldap_admin"), "the group is left")
    assert time.time() >= moment
    left = "none" if kind == USER else after_demotion(site)
    wait_until(lambda: session.rights() == left, "the session loses its privileges")
    assert time.time() - moment <= PROMISED_SECONDS
    assert site.binds(name, FIRST) is (kind == MEMBERSHIP)
    site.wait(kind, name, "Expired")

    site.edit(kind, name, expiresAt="2999-01-01")
    site.wait(MEMBERSHIP, name)
    assert site.binds(name, FIRST)
    assert name in site.ldap.members("lldap_admin")


def test_member_of_search_finds_members_of_included_groups(site):
    group(site, "family")
    group(site, "media", includeGroups=["family"], exactMembers=True)
    group(site, "wiki", "team-b", includeGroups=["media"], allowedNamespaces=[site.home])
    person(site, "child", "family")
    person(site, "parent", "family", "media")
    assert site.ldap.members("media") == site.ldap.members("wiki") == {"child", "parent"}

    site.edit(GROUP, "family", "IncludeCycle", includeGroups=["media"])
    site.edit(USER, "child", groups=[])
    assert site.ldap.attribute("child", "memberOf") == set()

    site.edit(GROUP, "family", includeGroups=None)
    site.edit(USER, "parent", groups=["media"])
    assert (site.ldap.members("family"), site.ldap.members("wiki")) == (set(), {"parent"})
    site.edit(GROUP, "wiki", namespace="team-b", includeGroups=None)
    assert site.ldap.members("wiki") == set()


def test_access_command_lists_each_group_of_user_with_source_of_membership(site):
    group(site, "coders")
    group(site, "oncall")
    group(site, "docs", includeGroups=["coders"])
    person(site, "reviewed", "coders", policy="Generate")
    site.membership("reviewed", "oncall", expiresAt="2999-01-31")
    site.wait(MEMBERSHIP, "reviewed-oncall")
    site.by_hand.make_group("book-club", "reviewed")

    code, output = site.command("access", "--user=reviewed", "--output=csv")
    rows = {row["group"]: row for row in csv.DictReader(output.splitlines())}
    assert code == 0
    assert {name: row["reasons"] for name, row in rows.items()} == {
        "coders": "spec.groups of team-a/reviewed",
        "oncall": "LldapMembership team-a/reviewed-oncall",
        "docs": "includes coders",
        "book-club": "added in lldap",
    }
    assert rows["oncall"]["until"].startswith("2999-01-31")
    assert {f"cn={name}" for name in rows} == {
        dn.partition(",")[0] for dn in site.ldap.attribute("reviewed", "memberOf")
    }
    code, output = site.command("access", "--user=reviewd")
    assert (code, "reviewed" in output) == (1, True)


def test_application_can_search_ldap_only_while_readonly_group_allows_its_namespace(site):
    def admins_found():
        with closing(Ldap(site.ldap_port)) as ldap:
            assert ldap.bind("app", site.password_in("app", "team-b"))
            return ldap.members("lldap_admin")

    secret = {"passwordPolicy": "Generate", "passwordSecretRef": {"name": "app"}}
    site.user("app", "team-b", groups=["lldap_strict_readonly"], **secret)
    site.wait(USER, "app", namespace="team-b")
    assert admins_found() == set()

    site.edit(GROUP, READERS, "BuiltIn", OWN_NAMESPACE, allowedNamespaces=["team-b"])
    wait_until(lambda: site.ldap.members("lldap_strict_readonly") == {"app"}, "it joins")
    session = log_in(site.lldap, "app", site.password_in("app", "team-b"))
    assert ("admin" in admins_found(), session.rights()) == (True, "admin")

    site.edit(GROUP, READERS, "BuiltIn", OWN_NAMESPACE, allowedNamespaces=None)
    assert admins_found() == set()
    wait_until(lambda: session.rights() == after_demotion(site), "the session loses its privileges")


@pytest.mark.parametrize("password", [FIRST, "a second password"])
def test_demoted_admin_loses_privileges_with_or_without_password_change(site, password):
    name = password.split()[1]
    session = log_in(site.lldap, name, person(site, name, "lldap_admin"))
    assert session.rights() == "admin"
    site.secret(f"{name}-next", password)
    site.edit(USER, name, groups=[], passwordSecretRef={"name": f"{name}-next"})
    left = after_demotion(site) if password == FIRST else "none"
    assert (session.rights(), site.binds(name, password)) == (left, True)
    assert name not in site.ldap.members("lldap_admin")


@pytest.mark.parametrize("name", ["deleted", "demoted-first"])
def test_deleted_admin_is_logged_out_even_if_operator_does_not_know_password(site, name):
    session = log_in(site.lldap, name, person(site, name, "lldap_admin", policy="Ignore"))
    assert session.rights() == "admin"
    if name == "demoted-first":
        site.edit(USER, name, groups=[])
        if is_older := is_before_0_6_4(site.server.version):
            wait_until(lambda: site.notes(name, "SessionsRemain"), "the Warning")
        assert session.rights() == ("admin" if is_older else "own")
    site.delete(USER, name, cascade="foreground")
    wait_until(lambda: not site.exists(USER, name), "the object goes")
    assert (session.rights(), site.binds(name, OWN)) == ("none", False)
    assert site.ldap.attribute(name, "uid") == set()


@pytest.mark.parametrize("name", ["restart", "failover"])
def test_expired_user_is_reconciled_before_new_groups_after_restart_or_failover(site, name):
    """The new operator process has one worker, so its log shows the order of the reconciles."""
    session = log_in(site.lldap, name, person(site, name, "staff"))
    site.operator.kill()
    if name == "failover":
        leader = site.start("leader", LEADER_ELECT="true")
        leader.wait_working()
        site.operator = site.start(name, LEADER_ELECT="true", WORKERS="1")
        leader.kill()
    others = [f"before-{name}-{number}" for number in range(5)]
    for each in others:
        site.group(each)
    expire(site, USER, name, moment := time.time() + 1)
    wait_until(lambda: time.time() > moment, "it expires")
    assert name in site.ldap.members("staff")
    if name == "restart":
        site.operator = site.start(name, WORKERS="1")

    site.wait(USER, name, "Expired")
    assert (site.binds(name, FIRST), session.rights()) == (False, "none")
    assert name not in site.ldap.members("staff")
    for each in others:
        site.wait(GROUP, each)
    log = site.operator.text()
    assert log.index(f"{USER} team-a/{name}: reason") < log.index(f"{GROUP} team-a/before-{name}")


# --- Tests that the status agrees with the state in lldap ----------------------------------------


def test_disabling_user_revokes_password_set_in_same_second_as_account_creation(site, monkeypatch):
    """MariaDB stores dates in whole seconds, so this account seems never to have had a password.

    From 0.6.4 on, lldap gives each password a later date than the account had before.
    """
    handle = site.lldap.handle

    def create_again(method, path, *rest):
        """Recreate the account just before the last, fast request that sets its password."""
        if path.endswith("/register/finish"):
            site.by_hand.delete_user("hasty")
            site.by_hand.make_user("hasty")
        return handle(method, path, *rest)

    def dates():
        """Return when the account was created, and when its password was set."""
        found = site.by_hand.ask('{user(userId: "hasty") {attributes {name value}}}')["user"]
        values = {each["name"]: each["value"][0] for each in found["attributes"]}
        names = ("creation_date", "password_modified_date")
        return [values[name] for name in names if name in values]

    def is_made_in_one_second():
        site.by_hand.make_user("hasty")
        with monkeypatch.context() as patch:
            patch.setattr(site.lldap, "handle", create_again)
            site.set_password("hasty", OWN)
        return len({each[:19] for each in dates()}) == 1

    if is_before_0_6_4(site.server.version):
        wait_until(is_made_in_one_second, "both dates are in one second", 120)
    else:
        site.by_hand.make_user("hasty")
        site.set_password("hasty", OWN)
        created, password_set = map(datetime.datetime.fromisoformat, dates())
        assert created < password_set
    assert site.binds("hasty", OWN)
    site.user("hasty", disabled=True, **login("hasty", "InitialOnly"))
    site.wait(USER, "hasty", "Disabled")
    assert not site.binds("hasty", OWN)
    assert "cannot log in" not in site.message(USER, "hasty")


def test_changing_policy_from_ignore_to_initial_only_sets_password_or_advises_reset(site):
    site.user("late")
    site.wait(USER, "late")
    site.secret("late", FIRST)
    site.edit(USER, "late", **login("late", "InitialOnly"))
    # lldap 0.6.2 does not report whether a password has been set, so the operator needs a reset.
    if site.server.version == "0.6.2":
        assert not site.binds("late", FIRST)
        assert "/reset-password-at=" in site.message(USER, "late")
        site.annotate(USER, "late", RESET, "1")
        wait_until(lambda: site.binds("late", FIRST), "the reset")
    assert site.binds("late", FIRST)


def test_ready_message_names_groups_that_user_could_not_join(site):
    group(site, "closed", "team-b")
    site.user("outside", groups=["closed", "absent"])
    site.wait(USER, "outside")
    message = site.message(USER, "outside")
    assert site.ldap.attribute("outside", "memberOf") == set()
    assert ("closed" in message, "absent" in message) == (True, True)
    assert "as declared" not in message


def test_adopted_account_becomes_admin_only_after_password_is_replaced(site):
    site.by_hand.make_user("inherited")
    site.set_password("inherited", OWN)
    site.user("inherited", groups=["lldap_admin"], **login("inherited", "Manage"))
    site.wait(USER, "inherited", "SecretNotFound")
    site.membership("inherited", "staff")
    site.wait(MEMBERSHIP, "inherited-staff", "DependencyNotReady")
    assert site.binds("inherited", OWN)
    assert site.ldap.attribute("inherited", "memberOf") == set()

    site.secret("inherited", FIRST)
    wait_until(lambda: "inherited" in site.ldap.members("lldap_admin"), "it joins")
    assert not site.binds("inherited", OWN)
    site.wait(MEMBERSHIP, "inherited-staff")


def test_exact_members_dry_run_reports_admin_added_since_last_resync(site):
    site.by_hand.make_user("intruder")
    site.by_hand.add("intruder", 1)
    preview = {"annotations": {f"{API_GROUP}/dry-run": "true"}}
    site.merge(GROUP, ADMINS, {"metadata": preview, "spec": {"exactMembers": True}}, OWN_NAMESPACE)
    try:
        site.wait(GROUP, ADMINS, "DryRun", OWN_NAMESPACE)
        assert "take intruder out of lldap_admin" in site.message(GROUP, ADMINS, OWN_NAMESPACE)
        assert "intruder" in site.ldap.members("lldap_admin")
    finally:
        site.edit(GROUP, ADMINS, "DryRun", OWN_NAMESPACE, exactMembers=None)
        site.annotate(GROUP, ADMINS, "dry-run", None, OWN_NAMESPACE)
        site.wait(GROUP, ADMINS, "BuiltIn", OWN_NAMESPACE)


# --- first passwords and the recycle bin ---------------------------------------------------------


def password_state(site, name):
    return site.get(USER, name)["status"]["passwordState"]


def test_generate_once_secret_is_deleted_after_password_change_and_recreated_by_reset(site):
    first = person(site, "newcomer", "staff", policy="GenerateOnce")
    assert password_state(site, "newcomer") == "Initial"
    time.sleep(1)  # MariaDB stores the date of a password change in whole seconds.
    site.set_password("newcomer", OWN)
    site.annotate(USER, "newcomer", "reconcile-at", "1")
    wait_until(lambda: not site.exists("Secret", "newcomer"), "the Secret is deleted")
    wait_until(lambda: password_state(site, "newcomer") == "Changed", "the status says so")
    session = log_in(site.lldap, "newcomer", OWN)

    site.annotate(USER, "newcomer", RESET, "1")
    wait_until(lambda: password_state(site, "newcomer") == "Initial", "the reset")
    second = site.password_in("newcomer")
    assert [site.binds("newcomer", each) for each in (first, OWN, second)] == [False, False, True]
    assert session.rights() == "none"


def test_password_reset_restores_password_from_secret_for_initial_only_user(site):
    person(site, "forgetful", policy="InitialOnly")
    site.annotate(USER, "forgetful", RESET, "1")
    wait_until(lambda: site.binds("forgetful", FIRST), "the reset")
    assert not site.binds("forgetful", OWN)


def test_recycle_bin_restores_reapplied_user_and_group_and_deletes_expired_entries(site):
    def apply():
        group(site, "crew")
        person(site, "binned", "crew", policy="Generate")

    def delete():
        for kind, name in ((USER, "binned"), (GROUP, "crew")):
            site.delete(kind, name)
        wait_until(
            lambda: not site.exists(USER, "binned") and not site.exists(GROUP, "crew"),
            "the objects go",
        )

    with site.configured(LLDAP_RECYCLE_BIN_SECONDS="7d", LLDAP_DELETION_DELAY_SECONDS="0"):
        apply()
        site.by_hand.make_group("choir", "binned")
        uuids, password = site.by_hand.identities(), site.password_in("binned")
        delete()
        wait_until(lambda: not site.ldap.attribute("binned", "memberOf"), "it leaves its groups")
        wait_until(lambda: not site.binds("binned", password), "the lock-out")
        wait_until(lambda: "group crew" not in site.by_hand.identities(), "the group is renamed")
        site.user("binned", "team-b")
        site.wait(USER, "binned", "Conflict", "team-b")
        site.delete(USER, "binned", "team-b")

        apply()
        assert site.by_hand.identities() == uuids
        assert site.ldap.members("choir") == {"binned"}
        assert not site.binds("binned", password)

    with site.configured(LLDAP_RECYCLE_BIN_SECONDS="3", LLDAP_DELETION_DELAY_SECONDS="0"):
        delete()
        gone = {uuids["binned"], uuids["group crew"]}
        wait_until(lambda: gone.isdisjoint(site.by_hand.identities().values()), "the bin is empty")
        wait_until(lambda: not site.exists("Secret", "binned"), "the Secret is deleted")
