"""A small directory that the operator polls."""

from dataclasses import replace

from tests.support.bed import CHECK, Bed
from tests.support.directory import Directory

POLL = 15


class PollingBed(Bed):
    """Has alice in staff, which wiki includes, and bob and the group sales beside them."""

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
    """lldap on PostgreSQL answers a filter for a date with an error."""
    return forward(replace(call, data=call.data.replace(b'"password_modified_date"', b'"none"')))
