"""Helpers for tests in which many people lose their access at once."""

from contextlib import contextmanager

import orjson

from controller.harness import DONE
from controller.watching.queues import PRIORITY_DELETED
from tests.support.accounts import LOGIN, calls_of
from tests.support.lldap_session import log_in

OWN = "a password of their own"


def people(bed, count):
    """Create `count` accounts in the group staff, and return their names."""
    names = [f"person-{number}" for number in range(count)]
    bed.group("staff")
    for name in names:
        bed.user(name, groups=["staff"])
    bed.settle()
    return names


def disable(bed, names):
    for name in names:
        bed.user(name, groups=["staff"], disabled=True)


def has_groups(bed, name):
    query = "query($id:String!){user(userId:$id){groups{id}}}"
    return bool(log_in(bed.lldap).data(query, id=name)["user"]["groups"])


@contextmanager
def another_lock_out_running(bed):
    """Keep the line of logouts from moving, as a worker does that locks somebody else out."""
    queues = bed.operator.queues
    queues.add("LldapUser", "team-a/somebody", PRIORITY_DELETED)
    running = queues.get(wait=False)
    yield
    queues.done(running, DONE)


def deliver_events(bed):
    """Let the informers enqueue the changed objects, without reconciling them."""
    for informer in bed.operator.informers.values():
        (reflector,) = informer.reflectors
        while reflector.step() == 0.0:
            pass
        for registration in informer.registrations:
            while registration.pending:
                registration.step()


def logged_in(bed, names):
    """Give each account the password OWN, and return a session for each."""
    for name in names:
        bed.lldap.set_password(name, OWN)
    sessions = [log_in(bed.lldap, name, OWN) for name in names]
    bed.run(20, step=10)
    bed.clear_logs()
    return sessions


def logins(bed):
    return [orjson.loads(call.data)["username"] for call in calls_of(bed, LOGIN)]


def order(bed, *operations):
    return [each for each in bed.operations() if each in operations]


def stop_before_logins(bed, names):
    """Disable the people, and reconcile each LldapUser once."""
    disable(bed, names)
    deliver_events(bed)
    for _ in names:
        assert bed.operator.pool.try_step()
