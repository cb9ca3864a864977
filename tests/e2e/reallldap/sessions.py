"""A test bed on a real lldap, and a person's browser that keeps its session there."""

import json
from contextlib import ExitStack, closing, contextmanager

from lldap import SystemClock
from tests.e2e.reallldap.bed import RealLldap, RealLldapBed, hang_up
from tests.e2e.reallldap.servers import LldapProcess
from tests.support.access import password_in
from tests.support.accounts import forget_the_past
from tests.support.lldap_session import Session, simple_login

USER = "LldapUser"
OWN = "a password of one's own"
ADMINS = "default--lldap-admin"


class SessionBed(RealLldapBed):
    """A test bed whose namespace may declare admins. `server` is its lldap process."""

    def __init__(self, server, outside, **settings):
        self.server = server
        self.url = server.url
        self.outside = outside
        """A connection for other clients than the operator. It has no hooks, and no log."""
        super().__init__(**settings)
        self.run(3)
        allowed = {"spec": {"allowedNamespaces": [self.home]}}
        self.merge("LldapGroup", ADMINS, allowed, "lldap-system")

    def join(self, name, *groups):
        """Create a person who has chosen the password OWN, and return that person's Browser."""
        self.user(name, passwordPolicy="GenerateOnce", groups=list(groups))
        self.run(3)
        first = Browser(self.outside, name, password_in(self, f"{name}-password"))
        assert self.set_password(first.session, name, OWN) == (200, 200)
        self.run(30, step=10)
        forget_the_past(self)
        return Browser(self.outside, name, OWN)

    def set_password(self, session, name, password):
        return session.register(name, password, self.server.opaque_version, self.stretch)

    def disable(self, name):
        self.merge(USER, name, {"spec": {"disabled": True}})
        self.until(lambda: self.ready(USER, name)[1] == "Disabled")

    def logins(self):
        """Return the usernames with which the operator and its commands have logged in."""
        calls = (each.call for each in self.lldap.log)
        logins = (each for each in calls if each.operation == "/auth/simple/login")
        return [json.loads(each.data)["username"] for each in logins]

    def logins_as_people(self):
        return [name for name in self.logins() if name != "admin"]

    def replace_lldap(self, version):
        """Run another release on the same database. The operator sends no request meanwhile."""
        self.server.version = version
        self.server.restart()


@contextmanager
def session_bed(name, **settings):
    """Run one of SERVERS, and yield a SessionBed whose operator has these settings."""
    with ExitStack() as stack:
        server = LldapProcess(name, stack)
        outside = RealLldap(server.url, SystemClock())
        bed = SessionBed(server, stack.enter_context(closing(outside)), **settings)
        stack.callback(hang_up, bed)
        yield bed


class Browser:
    """The token and the refresh token of one login."""

    def __init__(self, lldap, name, password):
        response = simple_login(lldap, name, password)
        assert response.status == 200, response
        tokens = json.loads(response.body)
        self.session = Session(lldap, tokens["token"])
        self._refresh = {"refresh-token": tokens["refreshToken"]}

    def rights(self):
        return self.session.rights()

    def can_refresh(self):
        """Return whether the refresh token still gives a new token."""
        status = self.session.lldap.handle("GET", "/auth/refresh", self._refresh, b"").status
        assert status in {200, 401}
        return status == 200
