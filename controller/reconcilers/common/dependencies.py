"""The dependencies from which each kind's `wiring` module builds its reconciler."""

from collections.abc import Callable
from dataclasses import dataclass

from controller.configuration.settings import Settings
from controller.dispatch.uninstall import UninstallGuard
from controller.harness import StatusWriter
from controller.kubernetes.cache import Cache
from controller.kubernetes.client import Kube
from controller.kubernetes.secrets import Secrets
from controller.ownership.ownership import Ownership
from controller.ownership.pending import PendingStatuses
from controller.ownership.ratelimiter import DeletionRateLimiter
from controller.ownership.signature import Signer
from controller.process.clock import Clock
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.common.namespaces import NamespaceCheck
from controller.reconcilers.common.telemetry import Telemetry
from controller.watching.queues import Queues
from lldap.passwords import Passwords


@dataclass(frozen=True, kw_only=True)
class SharedDependencies:
    """Holds the clients, caches and settings that all reconcilers share.

    This class is used only to build the reconcilers. Each reconciler receives just the fields that
    it needs.
    """

    settings: Settings
    clock: Clock
    cache: Cache
    kube: Kube
    secrets: Secrets
    status: StatusWriter
    queues: Queues
    directory: LiveDirectory
    passwords: Passwords
    new_password: Callable[[], str]
    ownership: Ownership
    signer: Signer
    pending: PendingStatuses
    guard: UninstallGuard
    namespaces: NamespaceCheck
    rate_limiter: DeletionRateLimiter
    telemetry: Telemetry
