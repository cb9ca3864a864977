"""Lets the independent parts of a pass go on when one of them fails."""

from collections.abc import Iterator
from contextlib import contextmanager

from controller.dispatch.errors import closes_gate
from controller.harness import ReasonedError, StaleObject
from informers import ApiFailure, StatusKind
from lldap import LldapError

# What admission answers. A webhook that sets no code gives 400, which is REFUSED.
DENIED = frozenset({StatusKind.FORBIDDEN, StatusKind.INVALID, StatusKind.REFUSED})


class Failures:
    """Keeps the first failure. One thread."""

    def __init__(self) -> None:
        self.first: Exception | None = None

    @contextmanager
    def deferred(self) -> Iterator[None]:
        """Keep what the block raises for `raise_first`, unless lldap as a whole is down."""
        try:
            yield
        except (ReasonedError, LldapError, ApiFailure, StaleObject) as error:
            if closes_gate(error):
                raise
            self.first = self.first or error

    def raise_first(self) -> None:
        """Raise it, if there was one."""
        if self.first is not None:
            raise self.first
