"""Tests the recovery procedures in docs/run/locked-out.md with the page's own commands."""

from base64 import b64decode, b64encode
from contextlib import ExitStack

import pytest

from controller.commands.cluster.connections import opaque_clients
from lldap import Credentials, Session
from lldap.passwords import OwnCredentials, Passwords
from tests.docs.sections import PATCH_SECRET
from tests.e2e.reallldap.bed import LldapAdmin, RealLldapBed, hang_up
from tests.e2e.reallldap.servers import NEWEST, LldapProcess, is_before_0_6_4, needs_newest
from tests.e2e.reallldap.sql import run_sql
from tests.support import docsetups
from tests.support.access import password_in
from tests.support.docpages import DOCS, blocks
from tests.support.docwalk import HOME, walk
from tests.support.kustomize import KUBECTL, NO_KUBECTL
from tests.support.lldap_session import log_in

pytestmark = [
    needs_newest,
    pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL),
    pytest.mark.slow,
]

PRINT, NEW_KEY, RESCUE = (each.text for each in blocks(DOCS / "run/locked-out.md"))
USER, OPERATORS, MINE = "LldapUser", "the operator's password", "my new password"
LLDAP_ADMIN = 1


class OperatorLoginBed(RealLldapBed):
    """A test bed whose operator logs in as `kubernetes` with the current password in its Secret."""

    def set_up(self, server, shell):
        self.server, self.shell, self.home = server, shell, docsetups.PEOPLE
        data = {"password": b64encode(OPERATORS.encode()).decode(), "hash-key": "a2V5"}
        body = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": HOME}, "data": data}
        self.admin.post(f"/api/v1/namespaces/{HOME}/secrets", body)
        self.create_operators_account(LldapAdmin(self))
        self.start_operator()
        self.user("admin", groups=["lldap_admin"])
        self.user("app", passwordPolicy="Generate")
        self.run(3)

    def start_operator(self):
        own = OwnCredentials(lambda: Credentials("kubernetes", self.stored("password")))
        session = Session(self.lldap_transport, own, clock=self.clock, call_seconds=30)
        rules = docsetups.reconciler_settings(
            docsetups.ONE_ADMIN | {"LLDAP_ADMIN_USERNAME": "kubernetes"}
        )
        self.start(
            session=session, passwords=Passwords(session, own, opaque_clients()), settings=rules
        )

    def stored(self, key):
        return b64decode(self.get("Secret", HOME, HOME)["data"][key]).decode()

    def type(self, commands):
        code, output = self.shell.run(commands, lambda: None)
        assert code == 0, output
        return output

    def variables(self, lines):
        text = lines.replace("PASSWORD", self.type(PRINT))
        return dict(each.removeprefix("LLDAP_").split("=") for each in text.splitlines())

    def set_password(self, admin, user, password):
        assert admin.session.register(user, password, stretch=self.stretch) == (200, 200)

    def create_operators_account(self, admin):
        admin.make_user("kubernetes")
        admin.add("kubernetes", LLDAP_ADMIN)
        self.set_password(admin, "kubernetes", self.type(PRINT))

    def check_that_the_message_leads_to_the_page(self):
        self.run(30, step=10)
        self.user("carol")
        self.run(3)
        assert "login as kubernetes" in self.message(USER, "carol")
        assert "docs/run/locked-out.md" in self.message(USER, "carol")

    def check_that_the_operator_works(self):
        self.user("carol", passwordPolicy="GenerateOnce")
        self.run(120, step=20)
        for name in ("carol", "app"):
            assert self.login(name, password_in(self, f"{name}-password")) == 200

    def check_that_a_lock_out_works(self, name):
        password = password_in(self, f"{name}-password")
        self.merge(USER, name, {"spec": {"disabled": True}})
        self.run(3)
        assert self.ready(USER, name) == ("True", "Disabled")
        assert self.login(name, password) == 401


@pytest.fixture
def site(tmp_path, monkeypatch):
    with ExitStack() as stack:
        server = LldapProcess(NEWEST, stack)
        monkeypatch.setattr(OperatorLoginBed, "url", server.url)
        bed = OperatorLoginBed()
        stack.callback(hang_up, bed)
        bed.set_up(server, stack.enter_context(walk(tmp_path, setup="installed", bed=bed)).shell)
        yield bed


@pytest.mark.parametrize("is_key_lost", [False, True])
def test_operator_account_can_restore_admin_login_after_last_admin_is_disabled(site, is_key_lost):
    site.user("admin", groups=["lldap_admin"], disabled=True)
    site.run(3)
    assert site.ready(USER, "admin")[1] == "Disabled"
    if is_key_lost:
        site.server.stop()
        site.run(10)
        site.server.change_key(**site.variables(NEW_KEY))
    operator = LldapAdmin(site, "kubernetes", site.type(PRINT))
    site.user("admin", groups=["lldap_admin"])
    site.run(3)
    site.set_password(operator, "admin", MINE)
    site.check_that_the_operator_works()
    assert log_in(site.lldap, "admin", MINE).rights() == "admin"


def test_operator_recovers_from_empty_lldap_after_its_account_is_recreated(site):
    site.server.restart(DATABASE_URL=site.server.database_url.replace("users.db", "empty.db"))
    site.check_that_the_message_leads_to_the_page()
    site.create_operators_account(LldapAdmin(site))
    site.check_that_the_operator_works()


def test_deleted_operator_account_can_be_recreated_after_forced_admin_password_reset(site):
    LldapAdmin(site).delete_user("kubernetes")
    site.check_that_the_message_leads_to_the_page()
    last_three = NEW_KEY.partition("\n")[2].replace("kubernetes", "admin")
    site.server.run_once(**site.variables(last_three))
    site.create_operators_account(LldapAdmin(site, "admin", OPERATORS))
    site.check_that_the_operator_works()


def test_rescue_admin_can_recreate_deleted_operator_account_when_no_admin_is_left(site):
    site.user("admin", groups=[])
    site.run(3)
    # No admin is left who could delete the account in the web UI.
    deletion = "PRAGMA foreign_keys = ON; DELETE FROM users WHERE user_id = 'kubernetes';"
    run_sql(site.server.database_url, deletion)
    site.check_that_the_message_leads_to_the_page()
    site.server.restart(**site.variables(RESCUE))
    site.create_operators_account(LldapAdmin(site, "rescue", OPERATORS))
    site.server.restart()
    LldapAdmin(site, "kubernetes", OPERATORS).delete_user("rescue")
    site.check_that_the_operator_works()


def test_patching_secret_with_new_password_restores_operator_login_and_keeps_hash_key(site):
    site.shell.typed = new = ' 100% "new", long and \\odd ' * 4
    site.set_password(LldapAdmin(site), "kubernetes", new)
    site.server.stop()
    site.run(10)
    site.server.restart()
    site.start_operator()
    site.check_that_the_message_leads_to_the_page()
    site.type(PATCH_SECRET)
    site.settle()
    assert (site.operator.gate.is_open, site.stored("hash-key")) == (True, "key")
    site.check_that_the_operator_works()


def test_changing_secret_before_lldap_delays_no_lock_out(site):
    """Follow the manual so slowly that the refused logins reach their longest pause."""
    site.check_that_the_operator_works()
    browser = LldapAdmin(site)
    site.shell.typed = MINE
    site.type(PATCH_SECRET)
    site.run(300, step=20)
    assert "LoginRefused" in site.events.reasons()
    site.check_that_a_lock_out_works("carol")

    site.set_password(browser, "kubernetes", MINE)
    site.check_that_a_lock_out_works("app")
    site.run(120, step=20)
    assert "LoginRenewed" in site.events.reasons()


def test_password_mistyped_in_secret_stops_no_lock_out_even_after_lldap_restarts(site):
    site.shell.typed = "mistyped"
    site.type(PATCH_SECRET)
    site.run(5)
    assert "LoginRefused" in site.events.reasons()
    site.server.stop()
    site.run(10)
    site.server.restart()
    site.check_that_the_operator_works()
    site.check_that_a_lock_out_works("carol")


def test_password_mistyped_in_lldap_stops_operator_from_0_6_4_on_until_it_is_set_again(site):
    site.shell.typed = MINE
    site.type(PATCH_SECRET)
    site.run(5)
    site.set_password(LldapAdmin(site), "kubernetes", "mistyped")
    if is_before_0_6_4(NEWEST):
        site.check_that_the_operator_works()
    else:
        site.check_that_the_message_leads_to_the_page()
    site.set_password(LldapAdmin(site), "kubernetes", MINE)
    site.check_that_the_operator_works()


def test_forced_reset_gives_operators_account_the_password_in_the_secret(site):
    site.set_password(LldapAdmin(site), "kubernetes", "a password that nobody remembers")
    site.start_operator()
    site.check_that_the_message_leads_to_the_page()
    site.server.run_once(**site.variables(NEW_KEY.partition("\n")[2]))
    site.check_that_the_operator_works()
    assert log_in(site.lldap).rights() == "admin"
