"""Lets the independent steps of a reconcile continue after one step has failed."""

from collections.abc import Iterator
from contextlib import contextmanager

from controller.dispatch.errors import closes_gate
from controller.harness import ReasonedError, StaleObject
from informers import ApiFailure, StatusKind
from lldap import LldapError

# The errors that the API server usually returns when admission control denies a request. REFUSED
# includes HTTP 400, which results from a webhook that sets no status code.
DENIED = frozenset({StatusKind.FORBIDDEN, StatusKind.INVALID, StatusKind.REFUSED})


class Failures:
    """Remembers the first error of several steps, to raise it later. It is not thread-safe."""

    def __init__(self) -> None:
        self.first: Exception | None = None

    @contextmanager
    def deferred(self) -> Iterator[None]:
        """Catch an expected error from the `with` block, and save the first one for `raise_first`.

        An error that makes all of lldap unusable is raised at once, because the remaining steps
        would fail too.
        """
        try:
            yield
        except (ReasonedError, LldapError, ApiFailure, StaleObject) as error:
            if closes_gate(error):
                raise
            self.first = self.first or error

    def raise_first(self) -> None:
        """Raise the first error that `deferred` has caught, if there is one."""
        if self.first is not None:
            raise self.first
