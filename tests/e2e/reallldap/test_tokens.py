"""Tests that logouts and password changes work alike on the sandbox's lldap and real servers."""

import json
import os
import time
from contextlib import ExitStack, closing

import pytest

from lldap import AccountState, Client, Credentials, HttpTransport, Session, SystemClock
from lldap.opaque import Argon2, ClientV07, ClientV40, Version
from lldap.passwords import OwnCredentials, Passwords
from sandbox.lldap.opaque import cheap_stretching
from sandbox.lldap.transport import InProcessTransport
from tests.e2e.reallldap.bed import RealLldap
from tests.e2e.reallldap.servers import SERVERS, LldapProcess, is_before_0_6_4
from tests.support import lldap_session
from tests.support.lldap_session import ADMIN_PASSWORD, new_lldap, simple_login
from tests.support.pictures import picture

PASSWORD = "grüne Wiese 42"
SANDBOXES = {"sandbox": False, "older-sandbox": True}
"""Whether each simulated lldap behaves as a release before 0.6.4."""


class Server:
    """A real or sandbox lldap that can be restarted, and the operator's API clients for it."""

    def __init__(self, name, stack):
        self.version, _, self.database = name.partition("+")
        self.is_older = SANDBOXES.get(name, is_before_0_6_4(name))
        if name in SANDBOXES:
            self.lldap, self.stretch = new_lldap(is_before_0_6_4=self.is_older), cheap_stretching
            transport, self.restart = InProcessTransport(self.lldap), self.lldap.restart
            self.opaque_version = Version.V0_7
        else:
            process = LldapProcess(name, stack)
            url, self.restart = process.url, process.restart
            self.opaque_version = process.opaque_version
            self.lldap = stack.enter_context(closing(RealLldap(url, SystemClock())))
            self.stretch = Argon2(permits=1)
            transport = stack.enter_context(closing(HttpTransport(url, clock=SystemClock())))
        own = OwnCredentials(lambda: Credentials("admin", ADMIN_PASSWORD))
        session = Session(transport, own, clock=SystemClock(), call_seconds=60.0)
        clients = [ClientV07(random=os.urandom, stretch=self.stretch), ClientV40()]
        self.client, self.passwords = Client(session), Passwords(session, own, clients)

    def new_admin(self, name):
        """Create an admin account, log in to it, and return the token and the refresh token."""
        self.client.create_user(name, f"{name}@example.org")
        self.client.add_user_to_group(name, 1)
        self.passwords.set_password(name, PASSWORD.encode())
        found = json.loads(simple_login(self.lldap, name, PASSWORD).body)
        return found["token"], found["refreshToken"]

    def refresh(self, refresh_token):
        answer = self.lldap.handle("GET", "/auth/refresh", {"refresh-token": refresh_token}, b"")
        return None if answer.status == 401 else json.loads(answer.body)["token"]

    def rights(self, token):
        return lldap_session.Session(self.lldap, token).rights()


@pytest.fixture(params=[*SANDBOXES, *(pytest.param(v, marks=pytest.mark.slow) for v in SERVERS)])
def server(request):
    with ExitStack() as stack:
        yield Server(request.param, stack)


def test_logout_revokes_access_tokens_but_refresh_token_can_still_set_password(server):
    token, refresh_token = server.new_admin("bob")
    tokens = [token, server.refresh(refresh_token)]
    server.client.remove_user_from_group("bob", 1)
    assert not server.passwords.end_sessions("bob", b"another password")
    assert not server.passwords.end_sessions("nobody", PASSWORD.encode())
    assert [server.rights(each) for each in tokens] == ["admin" if server.is_older else "own"] * 2
    assert server.passwords.end_sessions("Bob", PASSWORD.encode())
    assert [server.rights(each) for each in tokens] == ["none", "none"]

    before = server.client.account_states(["BOB", "nobody", "admin"])
    bob = lldap_session.Session(server.lldap, server.refresh(refresh_token))
    assert server.rights(bob.token) == "own"
    if server.database == "mariadb":
        time.sleep(1)  # MariaDB stores the date of a password change in whole seconds.
    assert bob.register("bob", "back again", server.opaque_version, server.stretch) == (200, 200)
    assert simple_login(server.lldap, "bob", "back again").status == 200

    assert {name: each.group_ids for name, each in before.items()} == {"admin": {1}, "bob": set()}
    user = server.client.user("bob")
    date = user.password_modified_date
    assert server.client.account_states(["bob"]) == {
        "bob": AccountState(user.uuid, "bob@example.org", date, frozenset())
    }
    assert (date == before["bob"].password_modified_date) == (server.version == "0.6.2")


def test_new_password_ends_token_and_refresh_token_only_from_0_6_4_on(server):
    token, refresh_token = server.new_admin("bob")
    assert server.passwords.needs_logout() == server.is_older
    server.passwords.set_password("bob", b"another password")
    found = server.rights(token), server.refresh(refresh_token) is not None
    assert found == (("admin", True) if server.is_older else ("none", False))


def test_account_states_detects_new_password_without_reading_photo_except_on_postgresql(server):
    client = server.client
    client.create_user("bob", "bob@example.org")
    client.update_user("bob", insert={"avatar": [picture(20_000)]})
    (bob,) = (user for user in client.read_directory().users if user.id == "bob")
    if server.database == "mariadb":
        time.sleep(1)
    server.passwords.set_password("bob", PASSWORD.encode())
    now = client.user("bob")
    states = client.account_states(["bob"], lambda _: (bob, frozenset()))
    assert states["bob"].password_modified_date == now.password_modified_date
    assert client.needs_photo_for_state(now) == (server.database == "postgresql")


def test_revoked_token_of_deleted_user_works_again_after_restart_only_before_0_6_4(server):
    kept = "jörg; 100%+ "
    logins = [server.new_admin(name) for name in (kept, "logged-out", "only-deleted")]
    for name in (kept, "logged-out"):
        assert server.passwords.end_sessions(name, PASSWORD.encode())
    for name in ("logged-out", "only-deleted"):
        server.client.delete_user(name)
    left = "admin" if server.is_older else "none"
    assert [server.rights(token) for token, _ in logins] == ["none", "none", left]
    assert server.refresh(logins[2][1]) is None
    server.restart()
    assert [server.rights(token) for token, _ in logins] == ["none", left, left]
