"""Errors of the process that code in other packages has to recognise."""


class NotLeader(Exception):  # noqa: N818 -- a state, not a fault
    """Nothing may be written now by this process, or a write could end after its lease."""
