"""Constructs and connects the objects that set passwords and lock accounts out."""

from collections.abc import Callable

from controller.harness import Resource
from controller.reconcilers.common.dependencies import SharedDependencies
from controller.reconcilers.login.firstpassword import FirstPasswords
from controller.reconcilers.login.firstsecret import FirstSecrets
from controller.reconcilers.login.generatedsecrets import GeneratedSecrets
from controller.reconcilers.login.keyswitch import KeySwitch
from controller.reconcilers.login.lockout import LockOuts
from controller.reconcilers.login.logins import Logins
from controller.reconcilers.login.managedpassword import ManagedPasswords
from controller.reconcilers.login.observer import LoginObserver
from controller.reconcilers.login.preview import LoginPreview
from controller.reconcilers.login.secretpassword import SecretPasswords
from controller.reconcilers.login.sessions import Sessions


def build_logins(
    deps: SharedDependencies, sessions: Sessions, raise_if_changed: Callable[[Resource], None]
) -> Logins:
    """Build `Logins` and its helper objects from the reconcilers' shared dependencies."""
    events = deps.telemetry.events
    directory = deps.directory
    generated = GeneratedSecrets(
        settings=deps.settings,
        secrets=deps.secrets,
        cache=deps.cache,
        mirror=directory.mirror,
        events=events,
        signer=deps.signer,
        new_password=deps.new_password,
    )
    observer = LoginObserver(
        directory=directory, cache=deps.cache, generated=generated, clock=deps.clock
    )
    lock_outs = LockOuts(
        directory=directory,
        observer=observer,
        raise_if_changed=raise_if_changed,
        sessions=sessions,
        keys=KeySwitch(directory=directory, events=events),
        generated=generated,
        status=deps.status,
        clock=deps.clock,
        events=events,
    )
    secret = SecretPasswords(
        passwords=deps.passwords,
        directory=directory,
        observer=observer,
        secrets=deps.secrets,
        signer=deps.signer,
        telemetry=deps.telemetry,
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
            secret=secret, generated=generated, cache=deps.cache, queues=deps.queues
        ),
        generated=generated,
        events=events,
    )
