"""Follows "Upgrade lldap" in docs/run/upgrade.md, from a real lldap 0.6.3 to the newest release.

The operator runs as a process with the default settings, and is never restarted.
"""

import json
import os
import subprocess
from contextlib import ExitStack, closing

import pytest

from tests.docs.recoveries import UpgradePage
from tests.e2e.reallldap.installation import SECONDS, Installation
from tests.e2e.reallldap.ldap import Ldap
from tests.e2e.reallldap.people import OWN, USER
from tests.e2e.reallldap.servers import NEWEST, VERSIONS, is_before_0_6_4
from tests.support.envtest import wait_until
from tests.support.kustomize import KUBECTL, NO_KUBECTL
from tests.support.lldap_session import ADMIN_PASSWORD, Session, simple_login

OLDER = "0.6.3"
pytestmark = [
    pytest.mark.skipif(
        OLDER not in VERSIONS or is_before_0_6_4(NEWEST),
        reason="needs lldap 0.6.3 and a later release (LLDAP_SERVERS)",
    ),
    pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL),
    pytest.mark.slow,
    pytest.mark.envtest,
]

ENABLED = ("stays", "program")
LEAVERS = ("disabled", "expired")
DELETED = ("purged", "restored")
SETTINGS = {"LLDAP_RECYCLE_BIN_SECONDS": "7d", "LLDAP_DELETION_DELAY_SECONDS": "0"}


@pytest.fixture
def site(installed_plane, tmp_path):
    with ExitStack() as stack:
        yield Installation(stack, installed_plane, OLDER, tmp_path, **SETTINGS)


def change_image(site, version):
    site.server.version = version
    site.server.restart()


def hire(site, name, policy="GenerateOnce"):
    site.user(name, passwordPolicy=policy, groups=["staff"])
    site.wait(USER, name)


def refresh_token_of(site, name, password):
    return json.loads(simple_login(site.lldap, name, password).body)["refreshToken"]


def still_logged_in(site, tokens):
    """Return the names of the people whose refresh token gets them a token that lldap accepts."""

    def works(token):
        answer = site.lldap.handle("GET", "/auth/refresh", {"refresh-token": token}, b"")
        if answer.status == 401:
            return False
        return Session(site.lldap, json.loads(answer.body)["token"]).rights() != "none"

    return {name for name, token in tokens.items() if works(token)}


def assert_access_is_kept(site, passwords):
    assert all(site.binds(name, passwords[name]) for name in ENABLED)
    with closing(Ldap(site.ldap_port)) as ldap:
        assert ldap.bind("admin", ADMIN_PASSWORD)
        assert ldap.members("staff") == {*ENABLED, "restored"}


def test_steps_end_the_logins_of_earlier_leavers_and_keep_enabled_accounts(site, installed_plane):
    site.group("staff")
    hire(site, "program", "Generate")
    passwords = {"program": site.password_in("program-password")}
    for name in ("stays", *LEAVERS, *DELETED):
        hire(site, name)
        site.set_password(name, OWN)
        passwords[name] = OWN
    tokens = {name: refresh_token_of(site, name, each) for name, each in passwords.items()}
    site.user("disabled", passwordPolicy="GenerateOnce", groups=["staff"], disabled=True)
    site.wait(USER, "disabled", "Disabled")
    site.edit(USER, "expired", "Expired", expiresAt="2020-01-01")
    for name in DELETED:
        site.delete(USER, name)
    wait_until(lambda: not any(site.binds(each, OWN) for each in DELETED), "locked out", SECONDS)
    code, said = site.command("doctor", "--strict")
    assert (code, "0.6.4" in said) == (1, True), said

    change_image(site, NEWEST)
    assert still_logged_in(site, tokens) == set(tokens), "the upgrade ends no login"

    kubeconfig = installed_plane.write_kubeconfig(installed_plane.admin)
    script = f'kubectl() {{ "{KUBECTL}" "$@"; }}\n{UpgradePage.end_logins_of_leavers}'
    identities = site.by_hand.identities()
    subprocess.run(["bash", "-ec", script], env=os.environ | {"KUBECONFIG": kubeconfig}, check=True)
    left = {*ENABLED, *DELETED}
    wait_until(lambda: still_logged_in(site, tokens) == left, "the leavers are out", SECONDS)
    assert site.by_hand.identities() == identities

    assert site.command("purge", "--user", "purged")[0] == 0
    hire(site, "restored", "Ignore")
    assert still_logged_in(site, tokens) == {*ENABLED, "restored"}
    site.set_password("restored", "a new password")
    assert still_logged_in(site, tokens) == set(ENABLED)
    code, said = site.command("doctor", "--strict")
    assert code == 0, said
    assert_access_is_kept(site, passwords)

    change_image(site, OLDER)
    assert_access_is_kept(site, passwords)


def test_upgrade_changes_list_filters_hidden_attributes_and_open_connections(site):
    site.schema("alias", isList=True, isVisible=True)
    site.schema("room")
    values = {"alias": ["dana@example.org"], "room": ["7"]}
    site.user("ann", attributes=[{"name": key, "value": value} for key, value in values.items()])
    site.wait(USER, "ann")
    site.set_password("ann", OWN)
    site.by_hand.make_user("reader")
    site.by_hand.add("reader", 3)  # lldap_strict_readonly
    site.set_password("reader", OWN)
    by_alias = "(|(mail=ann@example.org)(alias=dana@example.org))"

    with ExitStack() as stack:

        def connect(name):
            ldap = stack.enter_context(closing(Ldap(site.ldap_port)))
            assert ldap.bind(name, OWN)
            return ldap

        assert connect("reader").users(by_alias) == {"ann"}
        assert connect("ann").attribute("ann", "room") == {"7"}

        change_image(site, NEWEST)
        reader = connect("reader")
        with pytest.raises(AssertionError, match="UNWILLING_TO_PERFORM"):
            reader.users(by_alias)
        assert connect("ann").attribute("ann", "room") == set()
        assert reader.attribute("ann", "room") == {"7"}
        assert connect("ann").attribute("ann", "alias") == {"dana@example.org"}

        site.set_password("reader", "another password")
        with pytest.raises((AssertionError, ConnectionError), match=r"closed|reset"):
            reader.attribute("ann", "room")
