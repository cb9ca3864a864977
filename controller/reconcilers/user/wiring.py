"""Builds the LldapUser reconciler."""

from functools import partial

from controller.reconcilers.common.parts import SharedParts
from controller.reconcilers.entry.wiring import EntryParts
from controller.reconcilers.membership.wiring import AccessParts
from controller.reconcilers.user.deletion import UserDeletion
from controller.reconcilers.user.disabling import Disabling
from controller.reconcilers.user.enabling import Enabling
from controller.reconcilers.user.firstpassword import FirstPasswords
from controller.reconcilers.user.generatedsecrets import GeneratedSecrets
from controller.reconcilers.user.lostgroups import LostGroups
from controller.reconcilers.user.password import UserPasswords
from controller.reconcilers.user.reconciler import UserReconciler, begin_user_pass
from controller.reconcilers.user.secretpassword import SecretPasswords


def build_user_reconciler(
    parts: SharedParts, entry: EntryParts, access: AccessParts
) -> UserReconciler:
    """Build the reconciler of LldapUser objects."""
    events = parts.publisher.events
    generated = GeneratedSecrets(
        rules=parts.rules,
        secrets=parts.secrets,
        cache=parts.cache,
        events=events,
        new_password=parts.new_password,
    )
    disabling = Disabling(
        directory=parts.directory,
        confirmation=access.confirmation,
        sessions=access.sessions,
        generated=generated,
        status=parts.status,
        clock=parts.clock,
        events=events,
    )
    secret = SecretPasswords(
        passwords=parts.passwords,
        directory=parts.directory,
        cache=parts.cache,
        secrets=parts.secrets,
        signer=parts.signer,
        publisher=parts.publisher,
    )
    passwords = UserPasswords(
        secret=secret,
        first=FirstPasswords(
            secret=secret, generated=generated, sessions=access.sessions, events=events
        ),
        generated=generated,
        directory=parts.directory,
        cache=parts.cache,
        queues=parts.queues,
        events=events,
    )
    begin = partial(
        begin_user_pass, access.declarations, entry.dependencies, parts.publisher.metrics
    )
    deletion = UserDeletion(
        declarations=access.declarations,
        begin=begin,
        entries=entry.deletion,
        queues=parts.queues,
        members=access.members,
        memberships=access.generated,
        disabling=disabling,
        sessions=access.sessions,
        passwords=passwords,
        generated=generated,
        events=events,
    )
    return UserReconciler(
        declarations=access.declarations,
        begin=begin,
        directory=parts.directory,
        ownership=parts.ownership,
        entries=entry.entries,
        members=access.members,
        memberships=access.generated,
        disabling=disabling,
        enabling=Enabling(directory=parts.directory, generated=generated, events=events),
        lost_groups=LostGroups(parts.status),
        fields=entry.fields,
        passwords=passwords,
        generated=generated,
        deletion=deletion,
        queues=parts.queues,
        events=events,
    )
