"""`Passwords` in front of the sandbox's lldap, with the client's Argon2 counted."""

import json
import os

from lldap import Credentials, Session
from lldap.opaque import ClientV07, ClientV40, KeptKey
from lldap.passwords import OwnCredentials, Passwords
from sandbox.lldap.opaque import CountedStretching, cheap_stretching
from sandbox.lldap.transport import InProcessTransport
from tests.support.clock import FakeClock
from tests.support.lldap_session import ADMIN_PASSWORD, new_lldap, simple_login

LOGIN = "/auth/simple/login"


class PasswordBed:
    """The operator is admin, whose password is in `file`; there is alice, without a password."""

    def __init__(self, speaks, **options):
        clock = FakeClock()
        self.file = ADMIN_PASSWORD
        self.lldap = new_lldap(clock, speaks=speaks)
        with self.lldap.database() as store:
            store.create_user("alice", "alice@example.com", "")
        self.stretch = CountedStretching(cheap_stretching)
        self.clients = [ClientV07(random=os.urandom, stretch=self.stretch), ClientV40()]
        own = OwnCredentials(lambda: Credentials("admin", self.file))
        transport = InProcessTransport(self.lldap)
        session = Session(transport, own, clock=clock, call_seconds=8.0, **options)
        self.session, self.own = session, own
        self.passwords = Passwords(session, own, self.clients)

    def can_log_in(self, password, user="alice"):
        return simple_login(self.lldap, user, password.decode()).status == 200

    def calls(self, user=None):
        """What was asked for, with the logins left out; of one user if it is named."""
        calls = [entry.call for entry in self.lldap.log if entry.call.path != LOGIN]
        return [
            call.path.removeprefix("/auth/opaque/")
            for call in calls
            if user is None or json.loads(call.data).get("username") == user
        ]

    def logins(self):
        return sum(entry.call.path == LOGIN for entry in self.lldap.log)

    def before_call(self, number, act):
        """Do `act` right before call `number` (from 1) from now on is served."""
        seen = 0

        def hook(call, forward):
            nonlocal seen
            seen += 1
            if seen == number:
                act()
            return forward(call)

        self.lldap.hooks.append(hook)

    def register_in(self, version, password):
        """As a client would that does not ask which version the server speaks."""
        client = next(each for each in self.clients if each.version is version)
        server = self.lldap._passwords
        registration = client.begin_registration(password, KeptKey())
        response = server.registration_start("alice", registration.request)
        record = server.registration_finish(registration.finish(response))
        with self.lldap.database() as store:
            store.set_password("alice", record)
