"""Keeps the plan of an account's access within one pass, so that it is not made again and again."""

from dataclasses import dataclass, replace

from controller.access.cacheview import CacheView
from controller.access.plan import AccessPlan, plan_access
from lldap import User


@dataclass(slots=True)
class AccessPlans:
    """Plans for the steps of one pass. One thread uses it."""

    _last: tuple[CacheView, AccessPlan] | None = None
    _is_current: bool = False

    def expire(self) -> None:
        """Note that a call is made, during which the caches may change."""
        self._is_current = False

    def current(self, view: CacheView, user: User) -> AccessPlan:
        """Return the plan for all groups. It is made anew if anything has happened since."""
        if self._last is not None and self._is_current:
            made_with, plan = self._last
            is_same = made_with is view and plan.account.user is user
            if is_same and plan.account.group_ids == view.mirror.groups_of(user.id):
                return plan
        plan = plan_access(view, user)
        self._last, self._is_current = (view, plan), True
        return plan

    def after_creation(self, view: CacheView, user: User) -> AccessPlan:
        """Return the plan with which to compare an account that this pass has created.

        If the account has exactly the groups and the record of the last plan, its decisions stand.
        """
        if self._last is not None and self._last[0] is view:
            plan, account = self._last[1], view.account(user)
            done = replace(plan, account=account, join=[])
            has_joined = account.group_ids == {each.group.id for each in plan.join}
            if has_joined and not done and not done.missing:
                return done
        return self.current(view, user)
