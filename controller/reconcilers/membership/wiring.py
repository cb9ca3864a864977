"""Builds the LldapMembership reconciler, and the parts with which other kinds change members."""

from collections.abc import Callable
from dataclasses import dataclass

from controller.access.declarations import Declarations
from controller.access.recovery import GrantRecords
from controller.reconcilers.common.parts import SharedParts
from controller.reconcilers.login.sessions import Sessions
from controller.reconcilers.membership.confirmation import Confirmation
from controller.reconcilers.membership.generated import GeneratedMemberships
from controller.reconcilers.membership.reconciler import MembershipReconciler
from controller.reconcilers.membership.writer import Members


@dataclass(frozen=True, kw_only=True)
class AccessParts:
    """Holds the parts that decide and change who is in a group."""

    declarations: Callable[[], Declarations]
    confirmation: Confirmation
    sessions: Sessions
    members: Members
    generated: GeneratedMemberships


def build_access_parts(parts: SharedParts) -> AccessParts:
    """Build the parts that users, groups and memberships share to change members."""
    directory = parts.directory
    grants = GrantRecords(parts.signer, parts.rules.instance)

    def declarations() -> Declarations:
        return Declarations(
            rules=parts.rules,
            cache=parts.cache,
            mirror=directory.mirror,
            ownership=parts.ownership,
            signer=parts.signer,
            records=grants,
            now=parts.clock.now(),
        )

    confirmation = Confirmation(parts.kube, parts.cache, parts.guard, parts.clock)
    sessions = Sessions(
        passwords=parts.passwords,
        directory=directory,
        secrets=parts.secrets,
        events=parts.publisher.events,
    )
    members = Members(
        directory=directory,
        records=grants,
        confirmation=confirmation,
        sessions=sessions,
        queues=parts.queues,
        publisher=parts.publisher,
    )
    return AccessParts(
        declarations=declarations,
        confirmation=confirmation,
        sessions=sessions,
        members=members,
        generated=GeneratedMemberships(parts.kube, parts.guard),
    )


def build_membership_reconciler(parts: SharedParts, access: AccessParts) -> MembershipReconciler:
    """Build the reconciler of LldapMembership objects."""
    return MembershipReconciler(
        declarations=access.declarations,
        members=access.members,
        generated=access.generated,
        queues=parts.queues,
        publisher=parts.publisher,
    )
