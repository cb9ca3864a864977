"""Reads the password in a user's Secret, proves it, registers it, and notes that in the status."""

import base64
from dataclasses import dataclass, replace
from functools import partial

from controller.access.privileges import refuse_protected
from controller.api import PasswordPolicy
from controller.api.reasons import Reason
from controller.harness import Object, Outcome, fail, progressing
from controller.kubernetes.secrets import Secrets
from controller.login.decision import FollowKey, decide_key
from controller.login.facts import LoginFacts
from controller.login.record import (
    GENERATING,
    PasswordRecord,
    ResetResult,
    has_exact_date,
    password_date,
    read_record,
)
from controller.login.status import PasswordStatus, as_word, secret_version
from controller.login.transitions import Transition, advance
from controller.login.verdict import how_to_generate, key_changed_note
from controller.ownership.signature import Signer
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.common.publisher import Publisher
from controller.reconcilers.login.observer import LoginObserver
from controller.reconcilers.login.passes import LoginPass
from controller.reconcilers.login.recordwriter import write_record
from controller.telemetry.events import EventReason
from lldap import Mirror, User
from lldap.passwords import PasswordRejected, Passwords, check_password, password_warnings

SECOND = 1.1  # The margin is for timers that fire early.


@dataclass(frozen=True, slots=True, repr=False)
class SecretPassword:
    """A password as it was read just now, with its digest. It is never kept or shown."""

    value: bytes
    digest: str
    version: Object


@dataclass(frozen=True, kw_only=True)
class SecretPasswords:
    """Compares the password in a Secret with lldap's, and sets it.

    It is thread-safe. The caller holds the account's lock. Methods raise ReasonedError and the
    errors of lldap and of the API server.
    """

    passwords: Passwords
    directory: LiveDirectory
    observer: LoginObserver
    secrets: Secrets
    signer: Signer
    publisher: Publisher

    def read(self, task: LoginPass) -> SecretPassword:
        """Read the password. Raises ReasonedError for every way in which there is none."""
        reference, resource = task.secret, task.resource
        name = f"Secret {resource.namespace}/{reference.name}"
        found = self.secrets.read(resource.namespace, reference.name)
        if found is None:
            words = f"{name} does not exist: create it with the key {reference.key}"
            if task.spec.password_policy not in GENERATING:
                words += (
                    f", or {how_to_generate(self.observer.facts(task))} to have a password made"
                )
            raise fail(Reason.SECRET_NOT_FOUND, words)
        encoded = (found.get("data") or {}).get(reference.key)
        if encoded is None:
            raise fail(
                Reason.SECRET_KEY_NOT_FOUND,
                f"{name} has no key {reference.key}: add it, or correct spec.passwordSecretRef.key",
            )
        value = base64.b64decode(encoded)
        try:
            check_password(value)
        except PasswordRejected as error:
            words = f"{name}, key {reference.key}: {error}. Put another password into it"
            raise fail(Reason.PASSWORD_REJECTED, words) from None
        version = secret_version(found["metadata"]["uid"], found["metadata"]["resourceVersion"])
        return SecretPassword(value, self.signer.password_hash(resource.uid, value), version)

    def is_already_proved(self, task: LoginPass, secret: SecretPassword) -> bool:
        """Return whether the status has a proof of this value that still holds."""
        facts = self.observer.facts(task)
        return secret.digest == facts.status.hash and facts.is_proof_recent

    def prove(self, task: LoginPass, secret: SecretPassword) -> bool:
        """Ask lldap whether the account can log in with the password."""
        result = "error"
        try:
            holds = self.passwords.has_password(task.claim, secret.value)
            result = "holds" if holds else "fails"
        finally:
            self.publisher.metrics.password_proofs.labels(result).inc()
        return holds

    def works(self, task: LoginPass, value: bytes) -> bool:
        """Return whether a password logs in. lldap is asked only if the status has no proof."""
        secret = SecretPassword(value, self.signer.password_hash(task.resource.uid, value), {})
        return self.is_already_proved(task, secret) or self.prove(task, secret)

    def register(self, task: LoginPass, secret: SecretPassword) -> None:
        """Set and prove the password. After an error it may or may not be set.

        `task.user` is read between the two, so its date is that of the password that was proved.
        """
        resource, events = task.resource, self.publisher.events
        refuse_protected(task.declarations, resource.namespace, task.user)
        outcome, read = "ok", partial(self.directory.read_user, task.claim, report=False)
        try:
            # The key may have changed since the last resync, and the status must name this one.
            self.directory.server_key.refresh()
            self.passwords.set_password(
                task.claim,
                secret.value,
                registered=lambda: task.observe(read()),
            )
        except Exception as error:
            outcome = type(error).__name__
            raise
        finally:
            self.publisher.metrics.password_registrations.labels(outcome).inc()
        for warning in password_warnings(secret.value):
            where = f"Secret {resource.namespace}/{task.secret.name}, key {task.secret.key}"
            events.warning(resource, EventReason.PASSWORD_ODD, f"{where}: {warning.value}")
        words = f"the password of {task.claim} was set and tested"
        events.normal(resource, EventReason.PASSWORD_SET, words)

    def write_record(self, task: LoginPass, record: PasswordRecord) -> None:
        """Write the password record of the task's account."""
        task.observe(write_record(self.directory, task.user, record))

    def write_proved(self, task: LoginPass, record: PasswordRecord) -> None:
        """Write the record of a password that has just worked, and so has lldap's present key."""
        key = self.directory.server_key.current or record.key
        self.write_record(task, replace(record, by=task.resource.uid, key=key, invalid=""))

    def note_first(
        self, task: LoginPass, secret: SecretPassword, *, registered: bool
    ) -> Outcome | None:
        """Record that the first password works, and return what to wait for, if anything."""
        date = password_date(task.user)
        record = advance(read_record(task.user), Transition.PROVE_FIRST, date=date)
        if record.result is ResetResult.BEGUN:
            record = replace(record, result=ResetResult.DONE)
        is_generated = task.spec.password_policy is PasswordPolicy.GENERATE_ONCE
        if is_generated and not has_exact_date(task.user):
            record = replace(record, secret=as_word(secret.version["resourceVersion"]) or "")
        self.write_proved(task, record)
        if is_generated:
            return self.note_proof(task, secret, registered=registered)
        self._note_key(task)
        PasswordStatus(task.resource.status).date = date
        return None

    def note_proof(
        self, task: LoginPass, secret: SecretPassword, *, registered: bool
    ) -> Outcome | None:
        """Write into the status that the password works, and return what to wait for, if any.

        If dates have whole seconds, somebody can change the password within the same second and
        leave its date as it is. So a new date counts only after a second proof, a second later.
        An event can bring the next reconcile sooner than that.
        """
        status, date = PasswordStatus(task.resource.status), password_date(task.user)
        is_known_date = not registered and (date == status.date or self.observer.is_date_over(task))
        if task.user.password_modified_date is None:
            self.observer.note_proof(task.resource.uid)
        status.hash, status.secret = secret.digest, secret.version
        self._note_key(task)
        if not is_known_date and has_whole_seconds(self.directory.mirror, task.user):
            status.date = None
            self.observer.note_date(task)
            words = f"the password of {task.claim} is set; it will be tested once more"
            return progressing(Reason.PROGRESSING, words).after(SECOND)
        status.date = date
        return None

    def check_key(self, task: LoginPass) -> bool:
        """After a failed proof, ask lldap whether it still has the key of the password."""
        self.directory.server_key.refresh()
        facts = self.observer.facts(task)
        if (action := decide_key(facts)) is not None:
            self.follow_key(task, facts, action)
        return self.observer.facts(task).invalid_date is None

    def follow_key(self, task: LoginPass, facts: LoginFacts, action: FollowKey) -> None:
        """Record that the password belongs to lldap's present key, or warn that it does not."""
        former, server_key = action.former_key, self.directory.server_key
        if former is None or server_key.accepts(former):
            if facts.record is not None:
                self.write_record(
                    task, replace(facts.record, key=server_key.current or "", invalid="")
                )
            self._note_key(task)
            return
        words = f"{task.words}: {key_changed_note(facts)}"
        self.publisher.events.warning(task.resource, EventReason.KEY_CHANGED, words)
        self.write_record(task, replace(facts.implied_record, key=former, invalid=facts.date))

    def _note_key(self, task: LoginPass) -> None:
        """Write into the status that the password belongs to lldap's present key."""
        status = PasswordStatus(task.resource.status)
        status.invalid_date = None
        if self.directory.server_key.current is not None:
            status.server_key = self.directory.server_key.current


def has_whole_seconds(mirror: Mirror, user: User) -> bool:
    """Return whether two changes can have the same date, as on MariaDB.

    Any date may happen to have no fraction, so the dates of the groups are looked at as well.
    """
    date = password_date(user)
    return "." not in date and not any("." in each.creation_date for each in mirror.groups())
