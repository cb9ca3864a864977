"""Tests the lock-out of a leaver who keeps changing the password.

From 0.6.4 on, lldap refuses to finish a password change if another one came after its start.
"""

import json
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest

from lldap import SystemClock
from lldap.classify import REGISTER_FINISH
from lldap.opaque import Argon2
from lldap.passwords import REGISTRATIONS
from tests.e2e.reallldap.bed import RealLldap
from tests.e2e.reallldap.servers import NEWEST, VERSIONS, is_before_0_6_4
from tests.e2e.reallldap.sessions import OWN, USER, session_bed
from tests.support.accounts import only, registrations
from tests.support.lldap_session import Session, simple_login

pytestmark = [
    pytest.mark.skipif(
        NEWEST not in VERSIONS or is_before_0_6_4(NEWEST),
        reason="needs lldap 0.6.4 or later (LLDAP_SERVERS)",
    ),
    pytest.mark.slow,
]


class Script:
    """A client of the leaver bob that logs in, and gives his account a new password."""

    def __init__(self, lldap):
        self._lldap = lldap
        self._stretch = Argon2(permits=1)
        self.password = OWN
        self.changes = 0

    def change_password(self):
        """Return whether lldap has accepted the login and the new password."""
        login = simple_login(self._lldap, "bob", self.password)
        if login.status != 200:
            return False
        session = Session(self._lldap, json.loads(login.body)["token"])
        password = f"password number {self.changes}"
        if session.register("bob", password, stretch=self._stretch) != (200, 200):
            return False
        self.password = password
        self.changes += 1
        return True


@pytest.fixture
def bed():
    with session_bed(NEWEST) as bed:
        bed.join("bob")
        yield bed


@pytest.fixture
def script(bed):
    with closing(RealLldap(bed.url, SystemClock())) as lldap:
        yield Script(lldap)


def come_first(bed, script, times):
    """Let the script change the password just before the operator finishes, that many times."""

    def change_first(call, forward):
        if script.changes < times:
            assert script.change_password()
        return forward(call)

    bed.lldap.hooks.append(only(REGISTER_FINISH, change_first))


def test_lock_out_starts_again_at_once_without_login_when_leaver_comes_first(bed, script):
    come_first(bed, script, 3)
    bed.merge(USER, "bob", {"spec": {"disabled": True}})
    bed.settle()
    assert (script.changes, registrations(bed), script.change_password()) == (3, 5, False)
    bed.until(lambda: bed.ready(USER, "bob")[1] == "Disabled")
    assert bed.logins() == []
    assert [each for each in bed.events.seen if each[1] == "Warning"] == []


def test_status_names_other_client_when_leaver_comes_first_at_every_attempt(bed, script):
    come_first(bed, script, REGISTRATIONS)
    bed.merge(USER, "bob", {"spec": {"disabled": True}})
    bed.settle()
    assert bed.ready(USER, "bob") == ("False", "Refused")
    assert "another client keeps changing the account's password" in bed.message(USER, "bob")
    bed.until(lambda: bed.ready(USER, "bob")[1] == "Disabled")
    assert (script.change_password(), bed.logins()) == (False, [])


def test_leaver_is_locked_out_while_his_script_changes_password_without_pause(bed, script):
    is_running, is_over = threading.Event(), threading.Event()

    def keep_changing():
        while not is_over.is_set() and script.change_password():
            is_running.set()

    with ThreadPoolExecutor(1) as pool:
        running = pool.submit(keep_changing)
        try:
            assert is_running.wait(60)
            bed.disable("bob")
            running.result(60)
        finally:
            is_over.set()
    assert (script.change_password(), bed.logins()) == (False, [])
