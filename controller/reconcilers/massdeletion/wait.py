"""Decides how long a deletion waits before it may be final, without I/O.

A prune reaches the operator one object at a time, and its first deletion looks like that of a
leaver. So a deletion first waits until its namespace has been quiet for a moment. Two tools need
another wait:

- Argo CD prunes first, and then applies every file. In a large folder, the new object of a rename
  comes long after the prune, so an object with its tracking annotation waits for the longest time.
  Argo CD can also track objects by a label that other tools set too. So each renamed object that
  arrives extends the wait of the others.
- Helm does not wait for finalizers. If a release is installed again at once, Helm takes the objects
  that are still Terminating for its own, and they then vanish. So the wait ends as soon as all
  LldapUsers and LldapGroups of the release are deleted.
"""

from typing import Final

QUIET_SECONDS: Final = 3.0
RENAME_SECONDS: Final = 10.0
LONGEST_WAIT_SECONDS: Final = 30.0


def end_of_wait(
    seen_at: float,
    *,
    last_seen_at: float,
    renamed_at: float,
    uninstalled_at: float | None,
    waits_longest: bool,
) -> float:
    """Return when the wait of a deletion ends. All times are monotonic.

    The operator learnt of this deletion at `seen_at`, of the namespace's latest deletion at
    `last_seen_at`, and of its latest renamed object at `renamed_at`. At `uninstalled_at`, the
    object's Helm release had no living object left.
    """
    longest = seen_at + LONGEST_WAIT_SECONDS
    if waits_longest:
        return longest
    if uninstalled_at is not None:
        return uninstalled_at
    quiet_at = last_seen_at + QUIET_SECONDS
    if renamed_at >= seen_at:
        quiet_at = max(quiet_at, renamed_at + RENAME_SECONDS)
    return min(quiet_at, longest)
