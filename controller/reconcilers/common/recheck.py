"""Checks disabled accounts, and built-in groups with `spec.exactMembers`, about once a minute.

An admin can set a new password or add a member in lldap's web UI. Before lldap 0.6.4, so can a
session that has outlasted its account's access. These checks find such a change even if lldap is
polled rarely or not at all. They find no new password on an lldap before 0.6.3, which does not
report when a password was changed.
"""

from collections.abc import Callable

from controller.access.cacheview import CacheView
from controller.access.lockout import accounts_to_lock_out
from controller.access.specs import is_exact
from controller.api import LLDAP_USER
from controller.process.clock import Clock
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.common.locks import group_lock, user_lock
from controller.watching.lockoutkeys import lock_out_keys
from controller.watching.queues import Queues
from lldap.names import BUILT_IN_GROUPS

# The interval between checks. It leaves ten seconds for the requests, so that a change in lldap is
# found within a minute.
RECHECK_SECONDS = 50.0


class Recheck:
    """Rereads disabled accounts and built-in groups from lldap, and enqueues the affected objects.

    The reads are skipped if there is nothing to check, or if all of lldap was read recently. A poll
    that leaves out the users' photos does not count as such a read.
    """

    def __init__(
        self,
        cache_view: Callable[[], CacheView],
        directory: LiveDirectory,
        queues: Queues,
        clock: Clock,
    ) -> None:
        self._cache_view = cache_view
        self._directory = directory
        self._queues = queues
        self._clock = clock
        self._read_at = self._queued_at = clock.monotonic()

    def step(self) -> float:
        """Run the checks if they are due, and return the seconds until they are due again.

        Errors of the lldap client propagate to the caller.
        """
        now = self._clock.monotonic()
        self._read_at = max(self._read_at, now - (self._directory.mirror.age or 0.0))
        must_read = now >= self._read_at + RECHECK_SECONDS
        if must_read:
            self._read_at = now
            self._check_disabled_accounts(self._cache_view())
        if must_read or now >= self._queued_at + RECHECK_SECONDS:
            # Enqueue the built-in groups even if a poll has read lldap recently. A change in
            # Kubernetes can leave a member that no object declares, and a poll does not see that.
            self._queued_at = now
            self._check_built_in_groups(self._cache_view(), must_read=must_read)
        due = min(self._read_at, self._queued_at) + RECHECK_SECONDS
        return max(0.0, due - self._clock.monotonic())

    def _check_disabled_accounts(self, view: CacheView) -> None:
        mirror = view.mirror
        names = {user.id for user in accounts_to_lock_out(view)}
        states = self._directory.client.account_states(names, mirror.user_with_groups)
        for user_id, now in states.items():
            user = mirror.user(user_id)
            if user is None:
                continue
            known = (user.email, user.password_modified_date, mirror.groups_of(user_id))
            if known != (now.email, now.password_modified_date, now.group_ids):
                self._reread_user(user_id)
                for key, priority in lock_out_keys(view.cache, mirror, user, view.now).items():
                    self._queues.add(LLDAP_USER.kind, key, priority)

    def _check_built_in_groups(self, view: CacheView, *, must_read: bool) -> None:
        mirror = view.mirror
        for group in filter(None, map(mirror.group_by_name, sorted(BUILT_IN_GROUPS))):
            owner = view.active_owner(group)
            if owner is None or not is_exact(owner):
                continue
            if must_read:
                with self._directory.locks.hold([group_lock(group.id)]):
                    self._directory.read_group(group.id)
            if not all(map(mirror.user, mirror.members(group.id))):
                # The group has a member whose account is not cached yet, so read all of lldap.
                self._directory.refresh()
            self._queues.set_timer(owner, 0)

    def _reread_user(self, user_id: str) -> None:
        with self._directory.locks.hold([user_lock(user_id)]):
            self._directory.read_user(user_id, report=False)
