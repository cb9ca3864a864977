"""Access begins and ends as applications see it: by LDAP binds, memberOf searches and old tokens.

The tests of one lldap share an installation, so each has names of its own.
"""

import datetime
import time
from contextlib import ExitStack, closing

import pytest

from tests.reallldap.installation import Installation
from tests.reallldap.ldap import Ldap
from tests.reallldap.servers import SERVERS, needs_servers
from tests.support.envtest import wait_until
from tests.support.installed import OWN_NAMESPACE
from tests.support.lldap_session import log_in

pytestmark = [needs_servers, pytest.mark.envtest, pytest.mark.slow, pytest.mark.timeout(300)]

USER, GROUP, MEMBERSHIP = "LldapUser", "LldapGroup", "LldapMembership"
ADMINS, READERS = "default--lldap-admin", "default--lldap-strict-readonly"
FIRST, OWN = "the first password", "a password of one's own"
PROMISED_SECONDS = 5.0


@pytest.fixture(scope="module", params=SERVERS or ["none"])
def site(request, installed_plane, tmp_path_factory):
    with ExitStack() as stack:
        site = Installation(stack, installed_plane, request.param, tmp_path_factory.mktemp("site"))
        site.wait(GROUP, ADMINS, "BuiltIn", OWN_NAMESPACE)
        site.edit(GROUP, ADMINS, "BuiltIn", OWN_NAMESPACE, allowedNamespaces=[site.home])
        group(site, "staff")
        yield site


def group(site, name, namespace="", **spec):
    site.group(name, namespace, **spec)
    site.wait(GROUP, name, namespace=namespace)


def person(site, name, *groups, policy="Manage"):
    """Returns the password, which is the person's own where the policy allows it."""
    if policy != "Generate":
        site.secret(name, FIRST)
    site.user(name, groups=list(groups), passwordPolicy=policy, passwordSecretRef={"name": name})
    site.wait(USER, name)
    password = site.password_in(name)
    if policy in {"InitialOnly", "Ignore"}:
        site.set_password(name, password := OWN)
    assert site.binds(name, password)
    assert all(name in site.ldap.members(each) for each in groups)
    return password


def expire(site, kind, name, moment):
    text = datetime.datetime.fromtimestamp(moment, datetime.UTC).isoformat()
    site.merge(kind, name, {"spec": {"expiresAt": text}})


@pytest.mark.parametrize("policy", ["Manage", "Generate", "InitialOnly", "Ignore"])
def test_a_disabled_account_has_no_way_in_until_it_is_enabled(site, policy):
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
def test_access_ends_within_five_seconds_and_a_later_time_gives_it_back(site, kind):
    name = kind.lower()
    person(site, name)
    site.membership(name, "lldap_admin", name=name)
    site.wait(MEMBERSHIP, name)
    session = log_in(site.lldap, name, FIRST)
    assert session.rights() == "admin"

    expire(site, kind, name, moment := time.time() + 3)
    wait_until(lambda: name not in site.ldap.members("lldap_admin"), "the group is left")
    assert time.time() >= moment
    wait_until(lambda: session.rights() == "none", "the session ends")
    assert time.time() - moment <= PROMISED_SECONDS
    assert site.binds(name, FIRST) is (kind == MEMBERSHIP)
    site.wait(kind, name, "Expired")

    site.edit(kind, name, expiresAt="2999-01-01")
    site.wait(MEMBERSHIP, name)
    assert site.binds(name, FIRST)
    assert name in site.ldap.members("lldap_admin")


def test_members_of_included_groups_are_found_by_member_of(site):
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


def test_an_application_searches_only_while_its_namespace_is_allowed(site):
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
    assert "admin" in admins_found()

    site.edit(GROUP, READERS, "BuiltIn", OWN_NAMESPACE, allowedNamespaces=None)
    assert admins_found() == set()
    wait_until(lambda: session.rights() == "none", "the session ends")


@pytest.mark.parametrize("password", [FIRST, "a second password"])
def test_a_demoted_admin_is_logged_out_also_if_the_password_changes_with_it(site, password):
    name = password.split()[1]
    session = log_in(site.lldap, name, person(site, name, "lldap_admin"))
    assert session.rights() == "admin"
    site.secret(f"{name}-next", password)
    site.edit(USER, name, groups=[], passwordSecretRef={"name": f"{name}-next"})
    assert (session.rights(), site.binds(name, password)) == ("none", True)
    assert name not in site.ldap.members("lldap_admin")


@pytest.mark.parametrize("name", ["deleted", "demoted-first"])
def test_a_deleted_admin_is_logged_out_though_the_password_was_unknown(site, name):
    session = log_in(site.lldap, name, person(site, name, "lldap_admin", policy="Ignore"))
    if name == "demoted-first":
        site.edit(USER, name, groups=[])
        wait_until(lambda: site.notes(name, "SessionsRemain"), "the Warning")
    assert session.rights() == "admin"
    site.delete(USER, name, cascade="foreground")
    wait_until(lambda: not site.exists(USER, name), "the object goes")
    assert (session.rights(), site.binds(name, OWN)) == ("none", False)
    assert site.ldap.attribute(name, "uid") == set()


@pytest.mark.parametrize("name", ["restart", "failover"])
def test_what_expired_meanwhile_comes_before_all_other_work(site, name):
    """With one worker, the versions of the objects show the order of the work."""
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
    expired = int(site.get(USER, name)["metadata"]["resourceVersion"])
    for each in others:
        site.wait(GROUP, each)
        assert int(site.get(GROUP, each)["metadata"]["resourceVersion"]) > expired
