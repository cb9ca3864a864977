"""Compares an LldapUser with the account that lldap was seen to have. Nothing here does I/O."""

from dataclasses import dataclass

from controller.access.plan import AccessPlan
from controller.access.specs import has_disabled_address
from controller.access.verdict import Cause
from controller.login.facts import LoginFacts
from controller.login.verdict import PasswordSyncState, describe_obstacles, judge_password
from controller.reconcilers.common.telemetry import list_names
from controller.reconcilers.entry.comparison import compare_fields
from controller.reconcilers.entry.context import UserContext

_PASSWORD_DIFFERENCES = {
    PasswordSyncState.DUE: "its password is not set and tested",
    PasswordSyncState.NOT_REVOKED: "its password may still work",
}


@dataclass(frozen=True, slots=True, kw_only=True)
class UserDifferences:
    """Says how an account differs from its LldapUser. Groups are given by name."""

    account: list[str]
    """Differences in fields, attributes and password, in words."""
    password_note: str
    """What else people should know about the password. It does not make a user unready."""
    password_command: str
    """The sentence with the command that shows the first password."""
    surplus_groups: list[str]
    """Groups that the account is in although it has to leave them."""
    protected_groups: list[str]
    """Those among them that this namespace may no longer take the account out of."""
    missing_groups: dict[str, Cause]
    """Groups of spec.groups that the account was not given. They do not make a user unready."""

    @property
    def not_ready(self) -> list[str]:
        """Return the differences that keep the user from being Ready, in words."""
        surplus = [f"it is still in {list_names(self.surplus_groups)}"]
        return self.account + (surplus if self.surplus_groups else [])


def compare_user(ctx: UserContext, access: AccessPlan, login: LoginFacts) -> UserDifferences:
    """Return how the account, as it was read last, differs from the spec."""
    account, groups = compare_fields(ctx), ctx.cache_view.groups(access.account.group_ids)
    password = judge_password(login)
    if difference := _PASSWORD_DIFFERENCES.get(password.sync_state):
        account.append(difference)
    if ctx.disabled:
        if not has_disabled_address(ctx.user):
            account.append('"Forgot password" still reaches its e-mail address')
        surplus, missing = [each.display_name for each in groups], {}
    else:
        surplus, missing = list(access.extra), access.missing
    return UserDifferences(
        account=account,
        password_note=". ".join(filter(None, (describe_obstacles(login), password.note))),
        password_command=password.command,
        surplus_groups=surplus,
        protected_groups=[name for name, why in access.extra.items() if why is Cause.PROTECTED],
        missing_groups=missing,
    )
