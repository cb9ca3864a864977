"""Builds the parts that set passwords and lock accounts out."""

from collections.abc import Callable

from controller.harness import Resource
from controller.reconcilers.common.parts import SharedParts
from controller.reconcilers.login.firstpassword import FirstPasswords
from controller.reconcilers.login.firstsecret import FirstSecrets
from controller.reconcilers.login.generatedsecrets import GeneratedSecrets
from controller.reconcilers.login.lockout import LockOuts
from controller.reconcilers.login.logins import Logins
from controller.reconcilers.login.managedpassword import ManagedPasswords
from controller.reconcilers.login.observer import LoginObserver
from controller.reconcilers.login.preview import LoginPreview
from controller.reconcilers.login.secretpassword import SecretPasswords
from controller.reconcilers.login.sessions import Sessions


def build_logins(
    parts: SharedParts, sessions: Sessions, refuse_if_changed: Callable[[Resource], None]
) -> Logins:
    """Build the owner of passwords and lock-outs."""
    events, directory = parts.publisher.events, parts.directory
    generated = GeneratedSecrets(
        rules=parts.rules,
        secrets=parts.secrets,
        cache=parts.cache,
        mirror=directory.mirror,
        events=events,
        new_password=parts.new_password,
    )
    observer = LoginObserver(
        directory=directory, cache=parts.cache, generated=generated, clock=parts.clock
    )
    lock_outs = LockOuts(
        directory=directory,
        observer=observer,
        refuse_if_changed=refuse_if_changed,
        sessions=sessions,
        generated=generated,
        status=parts.status,
        clock=parts.clock,
        events=events,
    )
    secret = SecretPasswords(
        passwords=parts.passwords,
        directory=directory,
        observer=observer,
        secrets=parts.secrets,
        signer=parts.signer,
        publisher=parts.publisher,
    )
    return Logins(
        observer=observer,
        lock_outs=lock_outs,
        sessions=sessions,
        secret=secret,
        first=FirstPasswords(secret=secret, generated=generated, sessions=sessions, events=events),
        first_secret=FirstSecrets(secret=secret, generated=generated, events=events),
        preview=LoginPreview(secret=secret, generated=generated),
        managed=ManagedPasswords(
            secret=secret, generated=generated, cache=parts.cache, queues=parts.queues
        ),
        generated=generated,
        events=events,
    )
