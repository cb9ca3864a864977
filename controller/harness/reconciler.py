"""The protocol of this operator's handlers in 0.1.0."""

from typing import Any, Protocol

from controller.harness.handler import Handler


class Reconciler(Handler[Any], Protocol):
    """Describes a handler with `deletion_policy` and `let_go`."""
