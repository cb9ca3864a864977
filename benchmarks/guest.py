"""What an idle operator costs lldap in a day: bytes, refused logins, and lines of its log.

These are counts, so the operator runs on the tests' bed with a stepped clock. A read takes no time
by that clock, and so no interval is stretched by a busy machine.
"""

from collections.abc import Iterator
from contextlib import closing, contextmanager
from typing import Any

from benchmarks import photos
from benchmarks.bare import LldapConnection
from benchmarks.bed import BenchmarkBed
from benchmarks.floor import ADD_MEMBER
from benchmarks.lldap_server import start_logging_lldap
from benchmarks.results import Run
from benchmarks.settled import UPDATE_USER
from controller.commands.cluster.connections import opaque_clients
from controller.configuration.values import Adoption
from lldap import Answer, Credentials, HttpTransport, Session, SystemClock
from lldap.classify import LOGIN
from lldap.passwords import OwnCredentials, Passwords
from tests.support.bed import Bed as SteppedBed

BYTES = "idle, six photos of 480 kB"
DISABLED = "idle, five disabled people with photos of 480 kB"
REFUSED = "a wrong password of the operator"
LOG = "idle, 82 users in 64 groups"
SENT = "MB from lldap a day"
LOGINS = "refused logins a day"
LOGGED = "MB of lldap's log a day"
UNDONE = "seconds until a new group or address is undone"

# The sampled period is long enough for two resyncs.
DAY_SECONDS = 86_400
SAMPLE_SECONDS = 1_200
LOG_USERS = 82
LOG_GROUPS = 64
GROUPS_OF_USER = 5


class CountingTransport(HttpTransport):
    """Counts the bytes of lldap's answers without their headers, and refused logins."""

    received = refused = 0

    def send(self, method: str, path: str, **options: Any) -> Answer:  # noqa: ANN401 - passed on
        """Send as usual."""
        answer = super().send(method, path, **options)
        self.received += len(answer.body)
        self.refused += path == LOGIN and answer.status == 401
        return answer


@contextmanager
def _operator(
    url: str, password: str, **options: object
) -> Iterator[tuple[SteppedBed, CountingTransport]]:
    stepped = SteppedBed()
    own = OwnCredentials(lambda: Credentials("admin", password))
    with closing(CountingTransport(url, clock=SystemClock())) as transport:
        session = Session(transport, own, clock=stepped.clock, call_seconds=60.0)
        passwords = Passwords(session, own, opaque_clients(1))
        stepped.start(session=session, passwords=passwords, **options)
        stepped.group("family")
        stepped.user("bob", groups=["family"])
        stepped.run(30)
        yield stepped, transport


def _rest(stepped: SteppedBed) -> None:
    stepped.run(SAMPLE_SECONDS)
    if not stepped.operator.gate.is_open or stepped.ready("LldapUser", "bob")[0] != "True":
        raise RuntimeError("the operator could not work with lldap")


def _daily_megabytes(sampled: int) -> float:
    return sampled * DAY_SECONDS / SAMPLE_SECONDS / 1e6


def sent_bytes(bed: BenchmarkBed, size: int) -> Iterator[Run]:
    """Measure the bytes that lldap sends to an idle operator when `size` people have photos."""
    bed.clean_lldap()
    bed.create_accounts(names := bed.names(size))
    photos.upload(bed, names, 480_000)
    with _operator(bed.lldap, bed.password) as (stepped, transport):
        transport.received = 0
        _rest(stepped)
    yield Run(BYTES, "operator", size, {SENT: _daily_megabytes(transport.received)})


def disabled_people(bed: BenchmarkBed, size: int) -> Iterator[Run]:
    """Measure idle traffic with `size` disabled accounts with photos, and then two repairs."""
    bed.clean_lldap()
    bed.create_accounts(names := bed.names(size))
    photos.upload(bed, names, 480_000)
    adopting = {"adoption": Adoption.IF_UNPRIVILEGED}
    with _operator(bed.lldap, bed.password, settings=adopting) as (stepped, transport):
        for name in names:
            stepped.user(name, disabled=True)
        stepped.run(60)
        if any(stepped.ready("LldapUser", name)[1] != "Disabled" for name in names):
            raise RuntimeError("the people were not disabled")
        transport.received = 0
        _rest(stepped)
        sent = _daily_megabytes(transport.received)
        with bed.directory() as lldap:
            seconds = _time_repairs(stepped, lldap, names)
    yield Run(DISABLED, "operator", size, {SENT: sent, UNDONE: seconds})


def _time_repairs(stepped: SteppedBed, lldap: LldapConnection, names: list[str]) -> int:
    """Make two changes in lldap, and return the seconds that the slower repair took.

    The second change is made just after the poll that found the first change.
    """
    query = "{ users { email groups { id } } }"
    seconds = []
    wanted = lldap.graphql(query)
    family = stepped.operator.mirror.group_by_name("family").id
    changes: dict[str, dict[str, Any]] = {
        ADD_MEMBER: {"user": names[0], "group": family},
        UPDATE_USER: {"user": {"id": names[-1], "email": "back@example.org"}},
    }
    for mutation, variables in changes.items():
        lldap.graphql(mutation, variables)
        seconds.append(0)
        while lldap.graphql(query) != wanted and seconds[-1] < SAMPLE_SECONDS:
            stepped.run(1)
            seconds[-1] += 1
    return max(seconds)


def refused_logins(bed: BenchmarkBed, size: int) -> Iterator[Run]:
    """Count the logins that lldap refuses in a day when the operator has a wrong password."""
    with _operator(bed.lldap, "not the password") as (stepped, transport):
        end = stepped.clock.monotonic() + DAY_SECONDS
        while stepped.clock.monotonic() < end:
            stepped.clock.advance(stepped.operator.gate.step())
    if not transport.refused:
        raise RuntimeError("no login has reached lldap")
    yield Run(REFUSED, "operator", size, {LOGINS: transport.refused})


def log_growth(bed: BenchmarkBed, size: int) -> Iterator[Run]:
    """Measure how fast lldap's log grows with an idle operator, on a new lldap for each setting."""
    for setting, is_verbose, options in (
        ("operator", False, {}),
        ("verbose lldap", True, {}),
        ("verbose lldap, `LLDAP_POLL_SECONDS=120`", True, {"poll_seconds": 120.0}),
    ):
        log = bed.log("lldap")
        with start_logging_lldap(log, is_verbose=is_verbose) as server:
            _fill_office(BenchmarkBed(bed.plane, server, bed.folder), size)
            with _operator(server.url, server.password, **options) as (stepped, _):
                before = log.stat().st_size
                _rest(stepped)
        yield Run(LOG, setting, size, {LOGGED: _daily_megabytes(log.stat().st_size - before)})


def _fill_office(bed: BenchmarkBed, size: int) -> None:
    bed.create_accounts(names := bed.names(size))
    with bed.directory() as lldap:
        groups = lldap.mutate_each(
            "createGroup(name: $it) { id }", "String!", bed.names(LOG_GROUPS)
        )
    for number, group in enumerate(groups):
        members = [n for at, n in enumerate(names) if (number - at) % LOG_GROUPS < GROUPS_OF_USER]
        add = f"addUserToGroup(userId: $it, groupId: {group['id']}) {{ ok }}"
        bed.change_each(add, "String!", members)
