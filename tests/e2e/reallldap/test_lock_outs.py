"""Tests on each real lldap that a lock-out ends an admin's access, SSH keys and racing logins."""

import json
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest

from lldap import SystemClock
from tests.e2e.reallldap.bed import LldapAdmin, RealLldap
from tests.e2e.reallldap.servers import SERVERS, is_before_0_6_4, needs_servers
from tests.e2e.reallldap.sessions import ADMINS, OWN, USER, Browser, session_bed
from tests.support.lldap_session import Session, simple_login
from tests.support.sshkeys import KEYS, key, working

pytestmark = [needs_servers, pytest.mark.slow]

ACCOUNT = '{user(userId: "bob") {attributes {name value} groups {displayName}}}'
MORE_KEYS = "gitkeys"


@pytest.fixture(params=SERVERS)
def bed(request):
    with session_bed(request.param) as bed:
        yield bed


def stored(admin):
    attributes = admin.ask(ACCOUNT)["user"]["attributes"]
    return {each["name"]: each["value"] for each in attributes if each["name"] in {KEYS, MORE_KEYS}}


def with_keys(bed, values):
    """Create bob with these values, which no manifest declares, and return lldap's admin."""
    for name in values:
        bed.schema(name, isList=True, isVisible=True, isEditable=True)
    bed.join("bob")
    admin = LldapAdmin(bed)
    inserted = [{"name": name, "value": each} for name, each in values.items()]
    admin.update_user("bob", insertAttributes=inserted)
    assert stored(admin) == values
    return admin


def test_admin_from_the_web_ui_is_locked_out_and_enabled_without_the_group(bed):
    bed.merge("LldapGroup", ADMINS, {"spec": {"allowedNamespaces": None}}, "lldap-system")
    bed.join("bob")
    admin = LldapAdmin(bed)
    admin.add("bob", 1)
    browser = Browser(bed.outside, "bob", OWN)
    assert browser.rights() == "admin"
    bed.disable("bob")
    assert (browser.rights(), bed.login("bob", OWN)) == ("none", 401)
    bed.merge(USER, "bob", {"spec": {"disabled": None}})
    bed.until(lambda: bed.ready(USER, "bob")[1] == "Verified")
    assert admin.ask(ACCOUNT)["user"]["groups"] == []


def test_keys_are_off_while_disabled_and_come_back_exactly(bed):
    values = {KEYS: [key("rsa", "ssh-rsa", 512), f"restrict {key('a')}\r\n{key('b')}", "grün"]}
    admin = with_keys(bed, values)
    bed.disable("bob")
    assert working(stored(admin)[KEYS]) == []
    bed.merge(USER, "bob", {"spec": {"disabled": None}})
    bed.until(lambda: bed.ready(USER, "bob")[1] == "Verified")
    assert stored(admin) == values


def test_attribute_that_is_full_on_mariadb_does_not_keep_other_keys_working(bed, request):
    full = [key("git").ljust(65_535 - 16, "x")]
    admin = with_keys(bed, {MORE_KEYS: full, KEYS: [key("work")]})
    bed.merge(USER, "bob", {"spec": {"disabled": True}})
    reason = "Refused" if "mariadb" in request.node.callspec.id else "Disabled"
    bed.until(lambda: bed.ready(USER, "bob")[1] == reason)
    assert (working(stored(admin)[KEYS]), bed.login("bob", OWN)) == ([], 401)
    assert (MORE_KEYS in bed.message(USER, "bob")) == (reason == "Refused")


def test_programs_that_keep_logging_in_keep_no_token(bed):
    is_running = threading.Event()

    def keep_logging_in():
        """Log in until lldap refuses the password, and return the last token."""
        token = None
        with closing(RealLldap(bed.url, SystemClock())) as lldap:
            while (login := simple_login(lldap, "bob", OWN)).status == 200:
                token = json.loads(login.body)
                is_running.set()
        return token

    bed.join("bob")
    with ThreadPoolExecutor(2) as pool:
        programs = [pool.submit(keep_logging_in) for _ in range(2)]
        try:
            assert is_running.wait(60)
            bed.disable("bob")
        except BaseException:
            bed.set_password(LldapAdmin(bed).session, "bob", "ends the programs")
            raise
    for tokens in filter(None, (each.result() for each in programs)):
        assert Session(bed.outside, tokens["token"]).rights() == "none"
        cookie = {"refresh-token": tokens["refreshToken"]}
        status = bed.outside.handle("GET", "/auth/refresh", cookie, b"").status
        assert status == 401 or is_before_0_6_4(bed.server.version)
