"""Connects to the API server, and determines the id of its cluster."""

import functools
import logging
import os
import time
from collections.abc import Callable
from typing import TYPE_CHECKING

from controller.configuration.config import ConfigError, mistaken
from controller.kubernetes.context import Context
from controller.kubernetes.proxy import with_proxy
from controller.process.loop import FOREVER
from informers import (
    ApiClientTransport,
    ApiFailure,
    ConnectionFailed,
    RestClient,
    StatusError,
    StatusKind,
    UnexpectedAnswer,
)
from informers.server import Server, TlsContexts

if TYPE_CHECKING:
    from controller.kubernetes.kubeconfig import Kubeconfig

_LOG = logging.getLogger("controller.cluster")

RETRY_SECONDS = 2.0
# An unchanged error is logged once in this many attempts, which take half a minute or more.
TOLD_EVERY = 15
KUBE_SYSTEM = "/api/v1/namespaces/kube-system"
# After these responses, reading the namespace kube-system is not retried, because it would not
# help.
_NO_PERMISSION = {StatusKind.FORBIDDEN, StatusKind.NOT_FOUND}


def connect(
    kubeconfig: str | None,
    *,
    user_agent: str,
    pool_size: int = 8,
    now: Callable[[], float] = time.time,
    context: str | None = None,
) -> ApiClientTransport:
    """Connect to the API server with a kubeconfig or the Pod's service account.

    The service account is used if it is mounted and neither `kubeconfig` nor `context` is given.
    Otherwise the file is `kubeconfig`, $KUBECONFIG or ~/.kube/config, in that order.

    Credentials are loaded again when they expire or are rejected. They come from the same context
    as before, even if the kubeconfig's current-context has changed. Raises ConfigError.
    """
    # Import late, because this loads the `kubernetes` package, which is slow to import.
    from controller.kubernetes.serviceaccount import load_service_account  # noqa: PLC0415

    files = _kubeconfig(kubeconfig, context, now)
    load = files.load if files else functools.partial(load_service_account, TlsContexts())

    def renew() -> Server:
        try:
            return with_proxy(load(), os.environ)
        except ConfigError as error:
            why = f"the credentials cannot be loaded: {error.mistakes[0]}"
        raise ConnectionFailed(why, sent=False)

    server = with_proxy(load(), os.environ)
    return ApiClientTransport(server, user_agent=user_agent, pool_size=pool_size, renew=renew)


def current_context(kubeconfig: str | None, context: str | None = None) -> Context | None:
    """Return the context that `connect` uses, or None for a service account. Raises ConfigError."""
    files = _kubeconfig(kubeconfig, context, time.time)
    return files.context() if files else None


def _kubeconfig(
    kubeconfig: str | None, context: str | None, now: Callable[[], float]
) -> "Kubeconfig | None":
    # The `kubernetes` package is slow to import, and some commands never connect.
    from controller.kubernetes import serviceaccount  # noqa: PLC0415
    from controller.kubernetes.kubeconfig import Kubeconfig  # noqa: PLC0415

    if not (kubeconfig or context) and serviceaccount.is_mounted():
        return None
    return Kubeconfig(kubeconfig or os.environ.get("KUBECONFIG") or "~/.kube/config", now, context)


def read_default_cluster_id(rest: RestClient) -> str:
    """Return the uid of the namespace kube-system. Raises ApiFailure."""
    metadata = rest.get(KUBE_SYSTEM).get("metadata")
    uid = metadata.get("uid") if isinstance(metadata, dict) else None
    if not isinstance(uid, str) or not uid:
        raise UnexpectedAnswer(f"GET {KUBE_SYSTEM}: an object without a uid")
    return uid


class ClusterId:
    """Determines the cluster id that the operator writes into owner attributes in lldap.

    The id is LLDAP_CLUSTER_ID, or else the default id, which is the uid of the namespace
    kube-system. The default id is read in both cases, because lldap may still have it from the time
    before LLDAP_CLUSTER_ID was set.

    `step` retries reading that namespace until it succeeds, or gets a 403 or 404 response. Without
    LLDAP_CLUSTER_ID, `mistake` then holds the error. Call `step` from one thread only. The rest is
    thread-safe.
    """

    def __init__(self, configured: str | None, rest: RestClient) -> None:
        self.value = configured
        self.default: str | None = None
        self.mistake: ConfigError | None = None
        # Whether the default id has been read, or has proved to be unreadable.
        self.decided = False
        self._rest = rest
        self._failure = "not asked yet"
        self._tries = 0

    def check(self) -> str | None:
        """Return a message for the readiness probe, or None if the cluster id is known."""
        return None if self.decided and self.value is not None else self._failure

    def step(self) -> float:
        """Read the default id unless `decided`, and return the seconds until the next attempt."""
        if self.decided:
            return FOREVER
        try:
            self.default = read_default_cluster_id(self._rest)
        except StatusError as error:
            if error.kind not in _NO_PERMISSION:
                return self._later(str(error))
            if self.value is None:
                self.mistake = _unreadable(error)
            else:
                _LOG.info(
                    "the namespace kube-system cannot be read (%s), so its uid counts as another "
                    "cluster's id. If this operator has ever run without LLDAP_CLUSTER_ID, list "
                    "that uid in LLDAP_DEAD_CLUSTERS",
                    error,
                )
        except ApiFailure as error:
            return self._later(str(error))
        self.value = self.value or self.default
        self.decided = True
        return FOREVER

    def _later(self, failure: str) -> float:
        if failure != self._failure or self._tries % TOLD_EVERY == 0:
            self._failure = failure
            _LOG.warning(
                "the API server does not say which cluster this is: %s; trying again every %g s, "
                "and nothing is done before it answers",
                failure,
                RETRY_SECONDS,
            )
        self._tries += 1
        return RETRY_SECONDS


def _unreadable(error: StatusError) -> ConfigError:
    why = (
        f"is not set, and the namespace kube-system cannot be read ({error}). Set it, or give the "
        "operator permission to get that namespace"
    )
    return mistaken("LLDAP_CLUSTER_ID", why)
