"""Tests how the operator ends a person's sessions on each real lldap, and what it says about them.

From 0.6.4 on, lldap ends them itself. An older lldap needs a login as the person, and a logout.
"""

import pytest

from sandbox.lldap.exchange import Response
from tests.e2e.reallldap.servers import SERVERS, VERSIONS, is_before_0_6_4, needs_servers
from tests.e2e.reallldap.sessions import OWN, USER, session_bed
from tests.support.access import warnings
from tests.support.accounts import only
from tests.support.commandline import run_on

pytestmark = [needs_servers, pytest.mark.slow]

BROWSER_WARNING = "can still get in"
OLDER = "this lldap is older than the security release 0.6.4"


@pytest.fixture(params=SERVERS)
def bed(request):
    with session_bed(request.param) as bed:
        yield bed


@pytest.fixture
def is_older(bed):
    return is_before_0_6_4(bed.server.version)


def test_lock_out_logs_in_as_leaver_and_enable_warns_only_before_0_6_4(bed, is_older):
    browser = bed.join("bob")
    bed.disable("bob")
    assert (browser.rights(), browser.can_refresh()) == ("none", is_older)
    assert bed.logins_as_people() == (["bob"] if is_older else [])
    assert [each.status for each in bed.lldap.log if each.call.path == "/auth/refresh"] == [200]

    enabled = run_on(bed, "enable", "bob")
    assert (enabled.code, BROWSER_WARNING in enabled.said) == (0, is_older), enabled.said
    assert (browser.rights(), browser.can_refresh()) == ("none", is_older)
    assert bed.login("bob", OWN) == 401
    assert not warnings(bed, "SessionsRemain")


def test_reset_logs_in_as_person_and_warns_of_browsers_only_before_0_6_4(bed, is_older):
    browser = bed.join("bob")
    reset = run_on(bed, "reset-password", "bob", "--yes")
    assert (reset.code, BROWSER_WARNING in reset.said) == (0, is_older), reset.said
    assert (browser.rights(), browser.can_refresh()) == ("none", is_older)
    assert bed.logins_as_people() == (["bob"] if is_older else [])
    (note,) = (note for *_, reason, note in bed.events.seen if reason == "PasswordReset")
    assert ("stays logged in" in note) == is_older


def test_demoted_admin_keeps_privileges_and_causes_warning_only_before_0_6_4(bed, is_older):
    browser = bed.join("bob", "lldap_admin")
    assert browser.rights() == "admin"
    bed.merge(USER, "bob", {"spec": {"groups": []}})
    bed.run(30, step=10)
    assert browser.rights() == ("admin" if is_older else "own")
    assert bool(warnings(bed, "SessionsRemain")) == is_older
    assert bed.logins_as_people() == []
    assert bed.login("bob", OWN) == 200


def test_deleting_admin_ends_session_with_login_only_before_0_6_4(bed, is_older):
    browser = bed.join("bob", "lldap_admin")
    assert browser.rights() == "admin"
    bed.delete(USER, "bob")
    bed.until(lambda: not bed.exists(USER, "bob"))
    assert (browser.rights(), browser.can_refresh()) == ("none", False)
    assert bed.logins_as_people() == (["bob"] if is_older else [])
    assert not warnings(bed, "SessionsRemain")


def test_purge_during_deletion_delay_ends_session_with_login_only_before_0_6_4(bed, is_older):
    bed.configure(recycle_bin_seconds=86_400, deletion_delay_seconds=3_600)
    browser = bed.join("bob")
    bed.delete(USER, "bob")
    bed.until(lambda: not bed.exists(USER, "bob"))
    assert browser.rights() == "own"
    purged = run_on(bed, "purge", "--user", "bob")
    assert purged.code == 0, purged.said
    assert (browser.rights(), browser.can_refresh()) == ("none", False)
    assert bed.logins_as_people() == (["bob"] if is_older else [])


def test_lock_out_logs_leaver_out_on_every_version_when_proxy_refuses_refresh(bed):
    browser = bed.join("bob")
    bed.lldap.hooks.append(only("/auth/refresh", lambda *_: Response(403, [], b"Forbidden")))
    bed.disable("bob")
    assert (browser.rights(), bed.logins_as_people()) == ("none", ["bob"])
    assert not warnings(bed, "SessionsRemain")


def test_operator_logs_one_warning_only_before_0_6_4(bed, is_older, caplog):
    bed.start()
    bed.run(1_300, step=100)
    assert caplog.text.count(OLDER) == (1 if is_older else 0)


@pytest.mark.parametrize("version", VERSIONS)
def test_doctor_asks_for_upgrade_and_fails_with_strict_only_before_0_6_4(version):
    with session_bed(version, installed=True) as bed:
        bed.join("bob", "lldap_admin")
        plain, strict = run_on(bed, "doctor"), run_on(bed, "doctor", "--strict", "--verbose")
    assert plain.code == 0, plain.said
    actions = [line for line in strict.said.splitlines() if line.startswith("ACTION")]
    if is_before_0_6_4(version):
        assert (strict.code, actions) == (1, [f"ACTION  lldap's version: {OLDER}"]), strict.said
    else:
        assert (strict.code, actions) == (0, []), strict.said
        assert "this lldap is 0.6.4 or later" in strict.said
