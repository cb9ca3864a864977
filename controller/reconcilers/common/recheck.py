"""Looks every minute at what a session could undo: disabled accounts, and exact built-in groups."""

from collections.abc import Callable

from controller.access.declarations import Declarations
from controller.access.specs import disabled_reason, is_exact
from controller.ownership.entries import claim_of
from controller.process.clock import Clock
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.common.locks import group_lock, user_lock
from controller.watching.queues import Queues
from lldap.names import BUILT_IN_GROUPS

RECHECK_SECONDS = 50.0  # with the pause between two steps it stays within a minute


class Recheck:
    """Updates the cache and queues the objects. It makes no call if there is nothing to check."""

    def __init__(
        self,
        declarations: Callable[[], Declarations],
        directory: LiveDirectory,
        queues: Queues,
        clock: Clock,
    ) -> None:
        self._declarations = declarations
        self._directory = directory
        self._queues = queues
        self._clock = clock
        self._due = clock.monotonic() + RECHECK_SECONDS

    def step(self) -> None:
        """Run the checks if they are due. Raises what lldap's client raises."""
        if self._clock.monotonic() < self._due:
            return
        self._due = self._clock.monotonic() + RECHECK_SECONDS
        declared = self._declarations()
        self._check_disabled_accounts(declared)
        self._check_built_in_groups(declared)

    def _check_disabled_accounts(self, declared: Declarations) -> None:
        mirror = declared.mirror
        names = {
            claim_of(r) for r in declared.cache.users_that_end() if disabled_reason(r, declared.now)
        }
        states = self._directory.client.account_states(sorted(names)) if names else {}
        for user_id, now in states.items():
            user = mirror.user(user_id)
            owner = declared.active_owner(user) if user else None
            if user is None or owner is None:
                continue
            known = (user.email, user.password_modified_date, mirror.groups_of(user_id))
            if known != (now.email, now.password_modified_date, now.group_ids):
                self._reread_user(user_id)
                self._queues.set_timer(owner, 0)

    def _check_built_in_groups(self, declared: Declarations) -> None:
        mirror = declared.mirror
        for group in filter(None, map(mirror.group_by_name, sorted(BUILT_IN_GROUPS))):
            owner = declared.active_owner(group)
            if owner is None or not is_exact(owner):
                continue
            with self._directory.locks.hold([group_lock(group.id)]):
                self._directory.read_group(group.id)
            if not all(map(mirror.user, mirror.members(group.id))):
                self._directory.refresh()  # a member is an account that is new
            self._queues.set_timer(owner, 0)

    def _reread_user(self, user_id: str) -> None:
        with self._directory.locks.hold([user_lock(user_id)]):
            self._directory.read_user(user_id)
