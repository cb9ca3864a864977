"""Defines `NotLeader`, which other packages catch without importing the leader election."""


class NotLeader(Exception):  # noqa: N818 -- an expected situation, so no Error suffix
    """Raised when this replica must not write now.

    The replica does not hold the Lease, is still waiting for the previous leader's requests to
    finish, or could lose the Lease before the write ends.
    """
