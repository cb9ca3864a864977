"""Provides a test bed with a few accounts and groups for the tests of polling lldap."""

from dataclasses import replace

from tests.support.bed import CHECK, Bed
from tests.support.directory import Directory

POLL = 15


class PollingBed(Bed):
    """A test bed that records reconciles and lldap calls.

    The account alice is in the group staff, and bob is in sales. The group wiki includes staff.
    """

    def __init__(self, **rules):
        self.reconciled, self.calls, self.list_seconds = [], [], 0.0
        super().__init__(**rules)
        self.directory = Directory(self)
        self.lldap.hooks.append(self._on_call)
        self.group("staff")
        self.group("sales")
        self.group("wiki", includeGroups=["staff"])
        self.user("alice", groups=["staff"])
        self.user("bob", groups=["sales"])
        self.rest()

    def start(self, **options):
        operator = super().start(**options)
        done = operator.queues.done

        def note(work, result):
            self.reconciled.append(work.key.partition("/")[2])
            done(work, result)

        operator.queues.done = note
        return operator

    def _on_call(self, call, forward):
        self.calls.append(call.operation)
        if call.operation not in CHECK:
            self.clock.advance(self.list_seconds)
        return forward(call)

    def rest(self):
        self.run(2 * POLL, step=5)
        self.clear_logs()
        self.reconciled.clear()
        self.calls.clear()

    def email(self, user):
        return self.directory.user(user).columns["mail"]

    def set_email(self, user, email):
        with self.lldap.database() as store:
            store.update(store.state.users, user, columns={"mail": email}, remove=[], insert={})


def without_date_filter(call, forward):
    """Make a filter on the password date fail, as it does when lldap runs on PostgreSQL."""
    return forward(replace(call, data=call.data.replace(b'"password_modified_date"', b'"none"')))
