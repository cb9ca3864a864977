"""Defines the part of a kubeconfig context that the commands use."""

from typing import NamedTuple


class Context(NamedTuple):
    """The name of a kubeconfig context, and its namespace or None if it sets none."""

    name: str
    namespace: str | None
