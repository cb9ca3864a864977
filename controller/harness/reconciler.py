"""Keeps the `Reconciler` protocol of version 0.1.0 importable."""

from typing import Any, Protocol

from controller.harness.handler import Handler


class Reconciler(Handler[Any], Protocol):
    """The name that version 0.1.0 used for a `Handler` with `deletion_policy` and `let_go`."""
