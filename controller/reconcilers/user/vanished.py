"""Keeps the operator from recreating a person's account that was deleted directly in lldap.

LLDAP_RECREATE_DELETED_ACCOUNTS=true switches this protection off.

The deletion is recorded in a *deletion note*, which is stored in an attribute of the group
`lldap_admin`. The note therefore still applies if the LldapUser is replaced or the cluster is
rebuilt.
"""

from collections.abc import Sequence
from dataclasses import dataclass

from controller.api.commands import recreate_command
from controller.api.names import UndoneType
from controller.api.reasons import Reason
from controller.api.shared import parse_expiry
from controller.harness import ReasonedError, fail
from controller.harness.conditions import ready_of
from controller.login.status import as_word
from controller.ownership.leavers import former_uuid, noted_uuid, stays_deleted
from controller.ownership.notes import with_deleted, without_account
from controller.ownership.status import OwnershipStatus
from controller.reconcilers.common.changes import Change
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.entry.context import UserContext


def deleted_in_lldap_error(ctx: UserContext) -> ReasonedError | None:
    """Return a DeletedInLldap error if the account must not be created again, otherwise None."""
    settings = ctx.cache_view.settings
    resource = ctx.resource
    if not stays_deleted(settings, ctx.cache_view.mirror, resource):
        return None
    uuid = former_uuid(settings, ctx.cache_view.mirror, resource)
    recreate = recreate_command(resource.namespace, resource.name, uuid)
    return fail(
        Reason.DELETED_IN_LLDAP,
        f"{ctx.label} was deleted in lldap, and is not created again. If the person has left, "
        f"delete LldapUser {resource.key} and its file. To create the account with its declared "
        f"groups, run {recreate}. After a restore of an older database, see docs/run/backup.md",
    )


def report_return(ctx: UserContext) -> None:
    """Record in `status.undoneChanges` that an account reported as DeletedInLldap is back.

    That happens when lldap's database is restored from a backup. The `doctor` command reports it.
    """
    status = ctx.resource.recorded
    ready = ready_of(status)
    if (
        ready.get("reason") != Reason.DELETED_IN_LLDAP
        or OwnershipStatus(status).uuid != ctx.observed_user.uuid
    ):
        return
    # A matching uuid is not enough, because the status gets the uuid of a recreated account before
    # Ready changes. Only an account from before the DeletedInLldap condition is the original.
    created, missed = map(
        parse_expiry, (ctx.observed_user.creation_date, ready.get("lastTransitionTime"))
    )
    if not ctx.created and created and missed and created < missed:
        ctx.drift.undone.add(ctx.resource, UndoneType.DELETED, "restored")


@dataclass(frozen=True)
class DeletionNotes:
    """Maintains the notes in lldap that record which people's accounts were deleted there."""

    directory: LiveDirectory

    def write_if_deleted(self, ctx: UserContext) -> None:
        """Record in lldap that the person's account was deleted there, if it must stay deleted.

        Each reconcile of such an LldapUser checks the note, so a lost note is written again.
        """
        view = ctx.cache_view
        resource = ctx.resource
        mirror = self.directory.mirror
        uuid = as_word(former_uuid(view.settings, mirror, resource))
        user = mirror.user(ctx.lldap_name)
        if not uuid or (user and not view.ownership.is_namesake(resource, user)):
            return
        # The `recreate` command reads the deleted account's uuid from the status. `former_uuid`
        # trusts that uuid only together with `server`.
        status = OwnershipStatus(resource.status)
        status.uuid = uuid
        status.server = mirror.server_uuid
        if noted_uuid(view.settings, mirror, resource) != uuid:
            person = view.settings.instance, ctx.lldap_name, ctx.spec.email
            with self.directory.writing(resource, ()):
                self.directory.edit_notes(lambda admins: with_deleted(admins, *person, uuid))

    def plan_removal(self, ctx: UserContext) -> list[Change]:
        """Return one change, hidden in dry runs, if an existing account is recorded as deleted."""
        return [Change("")] if self._noted(ctx) else []

    def remove(self, ctx: UserContext, _changes: Sequence[Change]) -> None:
        """Remove the note in lldap which says that this person's account was deleted."""
        self.directory.edit_notes(lambda admins: without_account(admins, self._noted(ctx)))

    def _noted(self, ctx: UserContext) -> str:
        return noted_uuid(ctx.cache_view.settings, self.directory.mirror, ctx.resource)
