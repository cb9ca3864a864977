"""What a command needs to know of a kubeconfig's context."""

from typing import NamedTuple


class Context(NamedTuple):
    """Holds the name of a context, and its namespace if it has one."""

    name: str
    namespace: str | None
