"""Decides how long a deletion waits before it may be final, without I/O.

A prune reaches the operator one object at a time, and its first deletion looks like that of a
leaver. So a deletion first waits until its namespace has been quiet for a moment.
"""

from typing import Final

QUIET_SECONDS: Final = 3.0
RENAME_SECONDS: Final = 10.0
LONGEST_WAIT_SECONDS: Final = 30.0


def end_of_wait(seen_at: float, last_seen_at: float, renamed_at: float) -> float:
    """Return when the wait of a deletion ends. All times are monotonic.

    The operator learnt of this deletion at `seen_at`, of the namespace's latest deletion at
    `last_seen_at`, and of its latest renamed object at `renamed_at`.
    """
    quiet_at = last_seen_at + QUIET_SECONDS
    if renamed_at >= seen_at:
        quiet_at = max(quiet_at, renamed_at + RENAME_SECONDS)
    return min(quiet_at, seen_at + LONGEST_WAIT_SECONDS)
