"""Tests on a real lldap that the manual's steps for a stolen password end the intruder's access.

The steps are read from docs/run/stolen-login.md and docs/run/older-lldap.md, and run with kubectl.
After each step, if lldap is running, a second client uses all its tokens and passwords to get more.
"""

import json
import sqlite3
from contextlib import ExitStack, closing
from urllib.parse import urlsplit

import pytest

from tests.docs.recoveries import OlderLldapPage, StolenLoginPage
from tests.e2e.reallldap.bed import LldapAdmin, RealLldapBed, hang_up
from tests.e2e.reallldap.servers import (
    SERVERS,
    VERSIONS,
    LldapProcess,
    is_before_0_6_4,
    needs_servers,
)
from tests.e2e.reallldap.sql import run_sql
from tests.support import docsetups
from tests.support.docshell import shows
from tests.support.docwalk import walk
from tests.support.kustomize import KUBECTL, NO_KUBECTL
from tests.support.lldap_session import Session, log_in, simple_login

pytestmark = [needs_servers, pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL), pytest.mark.slow]

STOLEN = "the stolen password"
CHOSEN = "the second client's password"
OTHER_ADDRESS = "second-client@example.net"
RESET = "lldap-operator.lukidoescode.com/reset-password-at"
EVERY_WAY = {"token", "refresh token", "password"}
CURRENT = [name for name in VERSIONS if not is_before_0_6_4(name)]
needs_current = pytest.mark.skipif(not CURRENT, reason="needs lldap 0.6.4 or later (LLDAP_SERVERS)")


class SecondClient:
    """A client that has logged in with dana's stolen password, and keeps every token it gets."""

    def __init__(self, bed, server):
        self._bed, self._server = bed, server
        self._tokens, self._refresh_tokens, self._reset_links = [], [], []
        assert self._log_in(STOLEN)

    def use_access(self):
        """Try each way to access dana's account, and return the names of the ways that worked.

        If the newest token is valid, also change dana's email address and password.
        """
        attempts = {
            "token": [Session(self._bed.lldap, each).rights() != "none" for each in self._tokens],
            "refresh token": [
                self._keep(self._get("/auth/refresh", {"refresh-token": each}))
                for each in self._refresh_tokens
            ],
            "reset link": [
                self._keep(self._get(f"/auth/reset/step2/{each}", {})) for each in self._reset_links
            ],
            "password": [self._log_in(each) for each in (STOLEN, CHOSEN)],
            "mailbox": [self._request_reset_link()],
        }
        session = Session(self._bed.lldap, self._tokens[-1])
        if session.rights() != "none":
            assert session.update_user("dana", email=OTHER_ADDRESS) == ""
            self._bed.set_password(session, CHOSEN)
            assert self._log_in(CHOSEN)
            assert self._request_reset_link()
        return {way for way, results in attempts.items() if any(results)}

    def _get(self, path, headers):
        return self._bed.lldap.handle("GET", path, headers, b"")

    def _log_in(self, password):
        return self._keep(simple_login(self._bed.lldap, "dana", password))

    def _keep(self, response):
        """Keep the tokens of a response, and return whether it had any."""
        assert response.status in {200, 401, 404}, response
        if response.status != 200:
            return False
        body = json.loads(response.body)
        self._tokens.append(body["token"])
        if body.get("refreshToken"):
            self._refresh_tokens.append(body["refreshToken"])
        return True

    def _request_reset_link(self):
        """Get a reset link if lldap would mail it to this client, and return whether it would.

        The test has no mail server, so it writes the row that "Forgot password" would write.
        """
        if self._bed.web_ui.session.attributes("dana")["mail"] != [OTHER_ADDRESS]:
            return False
        link = f"link{len(self._reset_links)}"
        run_sql(
            self._server.database_url,
            "INSERT INTO password_reset_tokens (token, user_id, expiry_date) "
            f"VALUES ('{link}', 'dana', '2999-01-01 00:00:00');",
        )
        self._reset_links.append(link)
        return True


class StolenLoginBed(RealLldapBed):
    """A test bed with the user dana, whose password is STOLEN, and a shell with kubectl.

    With the setup for one admin, dana is an admin of lldap.
    """

    def __init__(self, stack, folder, name, policy, *, is_for_one_admin):
        self.server = LldapProcess(name, stack, SMTP_OPTIONS__ENABLE_PASSWORD_RESET="true")
        self.url = self.server.url
        super().__init__()
        stack.callback(hang_up, self)
        self.home = docsetups.PEOPLE
        if is_for_one_admin:
            docsetups.install(self)
        else:
            self.admin.post("/api/v1/namespaces", {"metadata": {"name": self.home}})
        self.shell = stack.enter_context(walk(folder, bed=self)).shell
        self.web_ui = LldapAdmin(self)
        self.policy = policy
        if policy != "GenerateOnce":
            self.secret("dana-password", STOLEN.encode())
        self.user(
            "dana",
            email="dana@example.org",
            groups=["lldap_admin"] if is_for_one_admin else [],
            passwordPolicy=policy,
            passwordSecretRef={"name": "dana-password", "key": "password"},
        )
        self.run(3)
        self.set_password(self.web_ui.session, STOLEN)
        self.run(20, step=5)

    def set_password(self, session, password):
        """Set dana's password as the web UI of this server would."""
        version = self.server.opaque_version
        assert session.register("dana", password, version, self.stretch) == (200, 200)

    def follow(self, step, *, meanwhile=None):
        """Run a step of the page, compare its output with the page, and return the output."""
        code, output = self.shell.run(step.commands, meanwhile or (lambda: self.run(1)))
        assert code == 0, output
        assert not shows(step.output, output), output
        return output

    def remove_logins(self):
        """Run the SQL statements, with a username whose case differs from lldap's."""
        step = OlderLldapPage.write_statements
        step = step._replace(commands=step.commands.replace("=dana", "=Dana"))
        self.follow(step, meanwhile=lambda: None)
        run_sql(self.server.database_url, (self.shell.folder / "end-logins.sql").read_text())

    def give_account_back(self):
        """Do steps 2 and 3, and return the printed password."""
        if self.policy != "GenerateOnce":
            self.follow(StolenLoginPage.replace_password)
        password = self.follow(StolenLoginPage.enable).splitlines()[-1]
        if self.policy == "InitialOnly":
            self.annotate("LldapUser", "dana", RESET, "1")
            self.run(3)
        return password

    def back_up(self, stack):
        """Return a copy of lldap's SQLite database, which lasts until `stack` closes."""
        backup = stack.enter_context(closing(sqlite3.connect(":memory:")))
        with self._open_database() as database:
            database.backup(backup)
        return backup

    def stop_and_restore(self, backup):
        self.server.stop()
        with self._open_database() as database:
            backup.backup(database)

    def start_with_new_jwt_secret(self):
        self.server.restart(JWT_SECRET="a new secret")
        self.web_ui = LldapAdmin(self)

    def _open_database(self):
        return closing(sqlite3.connect(urlsplit(self.server.database_url).path))


def assert_only_dana_gets_the_account_back(site, client, uuid, rights):
    assert client.use_access() == set()
    password = site.give_account_back()
    assert client.use_access() == set()
    assert log_in(site.lldap, "dana", password).rights() == rights
    assert site.web_ui.identities()["dana"] == uuid
    assert site.web_ui.session.attributes("dana")["mail"] == ["dana@example.org"]


@pytest.mark.parametrize(
    ("name", "policy", "is_for_one_admin"),
    [(name, "GenerateOnce", True) for name in SERVERS]
    + [(name, policy, False) for name in VERSIONS for policy in ("Manage", "InitialOnly")],
)
def test_documented_steps_end_stolen_login_and_need_sql_only_before_0_6_4(
    name, policy, is_for_one_admin, tmp_path
):
    with ExitStack() as stack:
        site = StolenLoginBed(stack, tmp_path, name, policy, is_for_one_admin=is_for_one_admin)
        uuid = site.web_ui.identities()["dana"]
        rights = log_in(site.lldap, "dana", STOLEN).rights()
        assert (rights == "admin") == is_for_one_admin
        client = SecondClient(site, site.server)
        assert client.use_access() == EVERY_WAY

        site.follow(StolenLoginPage.disable)
        if is_before_0_6_4(name):
            # The operator gets no time to undo the client's changes before lldap stops.
            assert client.use_access() == {"refresh token", "reset link"}
            site.server.stop()
            site.remove_logins()
            site.server.restart()
        if is_for_one_admin:
            assert "lldap_admin" in site.follow(StolenLoginPage.list_access)
        assert_only_dana_gets_the_account_back(site, client, uuid, rights)


@pytest.mark.parametrize("name", SERVERS)
def test_sql_statements_end_stolen_login_without_the_operator(name, tmp_path):
    with ExitStack() as stack:
        site = StolenLoginBed(stack, tmp_path, name, "GenerateOnce", is_for_one_admin=True)
        client = SecondClient(site, site.server)
        assert client.use_access() == EVERY_WAY
        site.server.stop()
        site.remove_logins()
        site.server.restart()
        assert client.use_access() == set()


@needs_current
@pytest.mark.parametrize("name", CURRENT)
def test_steps_in_web_ui_end_stolen_login_without_the_operator(name, tmp_path):
    """Follow the runbook LldapOperatorLockOutFails, while the client acts between two steps."""
    with ExitStack() as stack:
        site = StolenLoginBed(stack, tmp_path, name, "Manage", is_for_one_admin=False)
        admin = site.web_ui.session
        client = SecondClient(site, site.server)
        assert admin.update_user("dana", email="dana@disabled.invalid") == ""
        assert client.use_access() == EVERY_WAY
        site.set_password(admin, "a password that the client does not know")
        assert admin.attributes("dana")["mail"] == [OTHER_ADDRESS]
        assert client.use_access() == {"mailbox"}

        # The changed address makes the admin repeat the steps.
        assert admin.update_user("dana", email="dana@disabled.invalid") == ""
        site.set_password(admin, "another password that the client does not know")
        assert client.use_access() == set()


@needs_current
@pytest.mark.parametrize("name", CURRENT)
def test_documented_steps_end_stolen_login_again_after_restore_of_older_database(name, tmp_path):
    with ExitStack() as stack:
        site = StolenLoginBed(stack, tmp_path, name, "GenerateOnce", is_for_one_admin=True)
        uuid = site.web_ui.identities()["dana"]
        client = SecondClient(site, site.server)
        backup = site.back_up(stack)
        site.follow(StolenLoginPage.disable)
        site.give_account_back()

        site.stop_and_restore(backup)
        site.follow(StolenLoginPage.disable_without_waiting)
        site.start_with_new_jwt_secret()
        assert client.use_access() == {"refresh token", "password"}, "the page names this gap"
        site.run(20, step=5)
        site.follow(StolenLoginPage.disable_again)
        assert_only_dana_gets_the_account_back(site, client, uuid, "admin")


@pytest.mark.parametrize("name", VERSIONS)
def test_sql_statements_and_new_jwt_secret_leave_no_gap_after_restore(name, tmp_path):
    with ExitStack() as stack:
        site = StolenLoginBed(stack, tmp_path, name, "GenerateOnce", is_for_one_admin=True)
        uuid = site.web_ui.identities()["dana"]
        client = SecondClient(site, site.server)
        backup = site.back_up(stack)
        later_login = log_in(site.lldap, "dana", STOLEN)
        site.follow(StolenLoginPage.disable)
        site.server.stop()
        site.remove_logins()
        site.server.restart()
        site.give_account_back()
        assert later_login.rights() == "none"

        site.stop_and_restore(backup)
        site.follow(StolenLoginPage.disable_without_waiting)
        site.remove_logins()
        site.server.restart()
        # An older lldap accepts a token that its database does not list.
        assert later_login.rights() == ("admin" if is_before_0_6_4(name) else "none")
        site.start_with_new_jwt_secret()
        assert later_login.rights() == "none"
        assert client.use_access() == set()

        site.run(20, step=5)
        site.follow(StolenLoginPage.disable_again)
        assert_only_dana_gets_the_account_back(site, client, uuid, "admin")


@pytest.mark.skipif(
    not CURRENT or "0.6.3" not in VERSIONS,
    reason="needs lldap 0.6.3 and a later release (LLDAP_SERVERS)",
)
def test_token_that_0_6_4_has_ended_works_after_rollback_until_jwt_secret_changes(tmp_path):
    with ExitStack() as stack:
        site = StolenLoginBed(stack, tmp_path, CURRENT[-1], "GenerateOnce", is_for_one_admin=True)
        client = SecondClient(site, site.server)
        login = log_in(site.lldap, "dana", STOLEN)
        site.follow(StolenLoginPage.disable)
        assert login.rights() == "none"

        site.server.version = "0.6.3"
        site.server.restart()
        assert login.rights() == "admin"
        site.start_with_new_jwt_secret()
        assert login.rights() == "none"
        assert client.use_access() == set()
