"""`disable` locks a person out now, without waiting for Git."""

import argparse
from string import Template
from typing import Final

from controller.api import PasswordPolicy
from controller.api.reasons import Reason
from controller.commands.advice import with_context
from controller.commands.output import complain, say
from controller.commands.people.users import (
    PASSING,
    RefusedError,
    Users,
    confirm,
    describe_state,
    reason_of,
    reporting,
    require_active,
)
from controller.commands.servers import Servers
from controller.commands.words import printable
from controller.harness import Resource
from controller.ownership.entries import claim_of
from lldap.names import LLDAP_ADMIN, group_key

_WITHOUT_ACCOUNT: Final = frozenset(
    {
        Reason.CONFLICT,
        Reason.NOT_ADOPTED,
        Reason.PROTECTED_ACCOUNT,
        Reason.HELD_BY_OTHER_INSTANCE,
        Reason.DELETED_IN_LLDAP,
    }
)
_AFTERWARDS: Final = Template("""\
$username is disabled: no password, no groups, no e-mail address.
Commit `disabled: true` in the spec of LldapUser $namespace/$name.
  Without that, an object that is made anew from its file enables the account.
To enable the account, take the field out of the file, apply that, and run:
  kubectl -n $namespace patch lldapuser $name --field-manager=flux-client-side-apply \
--type=merge --patch='{"spec": {"disabled": null}}'
Still valid: sessions and tokens of applications, open LDAP connections, and passkeys and SSH keys
  where the application's filter finds disabled people. See "What stays valid" in the manual.""")


@reporting
def main(arguments: argparse.Namespace, servers: Servers) -> int:
    """Run the command and return its exit code."""
    users = Users(servers)
    user = users.find(arguments.name)
    username, was = printable(claim_of(user)), user.spec.get("disabled")
    require_active(user)
    if reason_of(user) in _WITHOUT_ACCOUNT:
        raise RefusedError(f"{username} was not disabled. {describe_state(user)}")
    if not was:
        who = f"{_role_of(user)}{username} (LldapUser {user.key})"
        confirm(servers, f"locks {who} out, and destroys the password")
        user = users.patch(user, {"spec": {"disabled": True}})
    if was is False:
        complain(
            "warning: the object had `disabled: false`. If its file says so, the next sync of Flux "
            "or Argo CD enables the account again. Change the file now."
        )
    try:
        next(filter(_is_disabled, users.watch(user)))
    except BaseException:
        complain(f"{username} MAY STILL LOG IN, until LldapUser {user.key} says Disabled.")
        complain("Commit `disabled: true` in its file too.")
        raise
    text = _AFTERWARDS.substitute(username=username, namespace=user.namespace, name=user.name)
    say(with_context(text, vars(arguments)))
    return 0


def _role_of(user: Resource) -> str:
    if LLDAP_ADMIN in map(group_key, user.spec.get("groups") or ()):
        return "the admin "
    return "the application " if user.spec.get("passwordPolicy") == PasswordPolicy.GENERATE else ""


def _is_disabled(user: Resource) -> bool:
    if not user.spec.get("disabled"):
        raise RefusedError(f"spec.disabled of {user.key} was set back. Commit `disabled: true`")
    if reason_of(user) not in {*PASSING, Reason.DISABLED}:
        raise RefusedError(describe_state(user))
    return reason_of(user) == Reason.DISABLED
