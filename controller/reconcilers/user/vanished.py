"""Decides whether an account that somebody has deleted in lldap is created again."""

from controller.api.commands import command_line
from controller.api.names import RECREATE_ANNOTATION
from controller.api.reasons import Reason
from controller.harness import ReasonedError, fail
from controller.login.record import ENFORCING
from controller.reconcilers.entry.passes import UserPass


def deleted_in_lldap_error(task: UserPass) -> ReasonedError | None:
    """Return why an object without an account does not get a new one, if it does not.

    The status needs no valid signature, because a forged one only holds its own object back.
    """
    rules, resource = task.declarations.rules, task.resource
    if rules.recreate_deleted_accounts or task.spec.password_policy in ENFORCING:
        return None
    uuid, server = resource.recorded.get("uuid"), resource.recorded.get("server")
    if not uuid or server != task.declarations.mirror.server_uuid:
        return None
    # The annotation names the lost account, so one that stays behind brings no later one back.
    if resource.annotations.get(RECREATE_ANNOTATION) == uuid:
        return None
    operand = ("--", task.claim) if task.claim.startswith("-") else (task.claim,)
    return fail(
        Reason.DELETED_IN_LLDAP,
        f"{task.words} was deleted in lldap, and is not created again. If the person has left, "
        f"delete LldapUser {resource.key} and its file. To create the account with its declared "
        f"groups, run {command_line('recreate', *operand, instance=rules.instance)}; after a "
        "restore of an older database, give --all instead of the name",
    )
