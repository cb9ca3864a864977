"""Compares an LldapUser with the account that lldap was seen to have. Nothing here does I/O."""

from dataclasses import dataclass

from controller.access.plan import AccessPlan
from controller.access.specs import has_disabled_address
from controller.access.verdict import Cause
from controller.login.facts import LoginFacts
from controller.login.verdict import PasswordStanding, describe_obstacles, judge_password
from controller.reconcilers.common.publisher import list_names
from controller.reconcilers.entry.comparison import compare_fields
from controller.reconcilers.entry.passes import UserPass

_PASSWORD_DIFFERENCES = {
    PasswordStanding.DUE: "its password is not set and tested",
    PasswordStanding.NOT_REVOKED: "its password may still work",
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


def compare_user(task: UserPass, access: AccessPlan, login: LoginFacts) -> UserDifferences:
    """Return how the account, as it was read last, differs from the spec."""
    account, groups = compare_fields(task), task.declarations.groups(access.account.group_ids)
    password = judge_password(login)
    if difference := _PASSWORD_DIFFERENCES.get(password.standing):
        account.append(difference)
    if task.disabled:
        if not has_disabled_address(task.user):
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
