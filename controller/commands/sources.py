"""Read-only connections to the API server and lldap, for the `plan` and `access` commands."""

import datetime
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from functools import cache, partial
from typing import Final, NoReturn

from controller.access.cacheview import RESTORE_SECONDS
from controller.commands.cluster.connections import OperatorDeployment
from controller.commands.cluster.permissions import may_create_secrets
from controller.commands.plugin.mismatches import Mismatch
from controller.commands.plugin.reader import DiscoveryError
from controller.commands.servers import Servers
from controller.configuration.config import mistaken, require_own_namespace
from controller.configuration.settings import Settings
from informers import ApiFailure, RestClient
from lldap import Session
from lldap.passwords import Passwords

BIND_THE_ROLE: Final = (
    "Bind the ClusterRole lldap-operator-plan of deploy/plan-role to your account"
)


@dataclass(frozen=True, kw_only=True)
class Sources:
    """The operator's settings, and clients of the real cluster and lldap that refuse to write."""

    settings: Settings
    rest: RestClient
    session: Session
    passwords: Passwords
    hash_key: bytes | None
    now: datetime.datetime
    operator: OperatorDeployment | None = None
    may_create_secrets: Callable[[str], bool] = lambda _namespace: True
    """Returns whether the operator may create Secrets in a namespace, or True if unknown."""
    find_mismatches: Callable[[], list[Mismatch]] = list
    """Returns the reasons why the operator's Pods may run with other settings than `settings`."""


@contextmanager
def connect_sources(servers: Servers) -> Iterator[Sources]:
    """Yield read-only clients of the cluster and lldap. Raises ConfigError and ApiFailure."""
    servers.use_operator()
    servers.before_lldap_write = raise_on_write
    hash_key = servers.hash_key
    require_own_namespace(servers.environ, servers.flags)
    if servers.cluster.mistake is not None:
        why = f"is not set, and the namespace kube-system cannot be read. {BIND_THE_ROLE}"
        raise mistaken("LLDAP_CLUSTER_ID", why)
    if not servers.cluster.decided:
        raise ApiFailure(servers.cluster.check())
    yield Sources(
        settings=servers.settings,
        rest=servers.rest.fenced(raise_on_write),
        session=servers.session,
        passwords=servers.passwords,
        hash_key=hash_key,
        now=servers.clock.now(),
        operator=servers.installed_operator,
        may_create_secrets=cache(partial(_may_create_secrets, servers)),
        find_mismatches=partial(_find_mismatches, servers),
    )


def _find_mismatches(servers: Servers) -> list[Mismatch]:
    try:
        running = servers.running_operator()
        return running.mismatches() if running else []
    except DiscoveryError:
        # A plan does not depend on this check, and `doctor` says why the check cannot be made.
        return []


def _may_create_secrets(servers: Servers, namespace: str) -> bool:
    try:
        return not servers.operator or may_create_secrets(servers.rest, namespace, servers.operator)
    except ApiFailure:
        return True


def raise_on_write(_seconds: float) -> NoReturn:
    """Raise RuntimeError. The read-only clients call this hook before they would send a write."""
    raise RuntimeError("plan writes nothing")


class PlanClock:
    """A simulated clock that advances only through `wait` or by setting `seconds`.

    `now()` stops just after RESTORE_SECONDS, the time that a new object waits for related objects.
    `monotonic()` keeps advancing.
    """

    def __init__(self, start: datetime.datetime) -> None:
        self._start = start
        self.seconds = 0.0

    def monotonic(self) -> float:
        """Return the seconds since the start of the simulation."""
        return self.seconds

    def now(self) -> datetime.datetime:
        """Return the simulated time of day."""
        return self._start + datetime.timedelta(seconds=min(self.seconds, RESTORE_SECONDS + 1))

    def wait(self, _condition: threading.Condition, timeout: float | None) -> None:
        """Advance the clock by `timeout` instead of blocking."""
        self.seconds += timeout or 0.0
