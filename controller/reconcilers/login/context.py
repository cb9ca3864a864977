"""What the procedures of this folder use of the reconcile of a user."""

from typing import Protocol

from controller.access.cacheview import CacheView
from controller.api import SecretKey, UserSpec
from controller.api.reasons import Reason
from controller.harness import Resource
from controller.reconcilers.common.drift import Drift
from lldap import User


class LoginContext(Protocol):
    """One reconcile of an LldapUser. UserContext implements it."""

    resource: Resource
    spec: UserSpec
    lldap_name: str
    label: str
    drift: Drift
    cache_view: CacheView
    created: bool

    @property
    def user(self) -> User:
        """Return the account as it was read last."""

    @property
    def disabled(self) -> Reason | None:
        """Return Disabled or Expired, if the account is to have no access."""

    @property
    def secret(self) -> SecretKey:
        """Return where the password is. Only Ignore has no such place."""

    def observe(self, entry: User | None) -> None:
        """Take the account as it was read after a change. Raises ReasonedError if it is gone."""
