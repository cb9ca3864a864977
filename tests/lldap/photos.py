"""Provides a sandbox lldap whose users can have large photos, and records its response sizes."""

from lldap import Client, Credentials, Session
from sandbox.lldap.transport import InProcessTransport
from tests.support.lldap_session import ADMIN_PASSWORD, new_lldap

PHOTO = 100_000


def photo(name):
    return name.ljust(PHOTO, "A")


class RecordingTransport(InProcessTransport):
    """A transport to a sandbox lldap that records the size of each accepted response in `sizes`."""

    def __init__(self, users, with_photo=slice(0), **options):
        self.lldap = new_lldap()
        super().__init__(self.lldap)
        self.ids = [f"u{number:05}" for number in range(users)]
        self.sizes = []
        with self.lldap.database() as store:
            for name in self.ids:
                store.create_user(name, f"{name}@example.org")
                store.add_member(name, 3)
        self.upload(with_photo)
        own = Credentials("admin", ADMIN_PASSWORD)
        self.session = Session(self, lambda: own, clock=self.lldap.clock, call_seconds=8.0)
        self.session.login()
        self.client = Client(self.session, **options)
        self.requests()

    def send(self, *arguments, **options):
        answer = super().send(*arguments, **options)
        self.sizes.append(len(answer.body))
        return answer

    def upload(self, which):
        with self.lldap.database() as store:
            for name in self.ids[which]:
                store.state.users.rows[name].attributes["avatar"] = [photo(name)]

    def requests(self):
        """Return the numbers of accepted and of discarded responses, and reset both counts."""
        found = len(self.sizes), len(self.lldap.log) - len(self.sizes)
        self.sizes.clear()
        self.lldap.log.clear()
        return found
