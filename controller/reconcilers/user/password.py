"""A user's password: when the Secret is read, when lldap is asked, when one is registered."""

import base64
from collections.abc import Sequence
from dataclasses import dataclass

from controller.access.privileges import refuse_protected
from controller.api import PasswordPolicy
from controller.api.reasons import Reason
from controller.harness import Outcome, ReasonedError, fail, progressing
from controller.kubernetes.cache import Cache
from controller.kubernetes.resource import Object, Resource
from controller.kubernetes.secrets import Secrets
from controller.ownership.mark import Origin
from controller.ownership.ownership import Ownership
from controller.ownership.seal import Sealer
from controller.reconcilers.common.changes import SetPassword
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.common.publisher import Publisher
from controller.reconcilers.common.reading import full_pass_asked
from controller.reconcilers.entry.passes import UserPass
from controller.reconcilers.user.generatedsecrets import GeneratedSecrets
from controller.telemetry.events import EventReason
from lldap import User
from lldap.passwords import PasswordRejected, Passwords, check_password, password_warnings

SECOND = 1.1  # with a margin for timers that are early

HASH, SECRET, DATE = RECORD = ("passwordHash", "passwordSecret", "passwordModifiedDate")


def forget_password(status: Object) -> None:
    """Drop the record: the account is another one, or the password is nobody's business."""
    for name in RECORD:
        status.pop(name, None)


def read_again_if_changed(resource: Resource) -> None:
    """After a change of the spec, another key of the Secret may be the password."""
    if resource.recorded.get("observedGeneration") != resource.generation:
        resource.status.pop(SECRET, None)


def keep_by_policy(status: Object, policy: PasswordPolicy) -> None:
    """Drop of the record what the policy does not use, so that Manage proves before it relies.

    Ignore uses nothing; InitialOnly, once done, its date alone.
    """
    if policy is PasswordPolicy.IGNORE:
        forget_password(status)
    elif policy is PasswordPolicy.INITIAL_ONLY and status.get(DATE) is not None:
        record_date_only(status, status[DATE])


class UserPasswords:
    """Makes passwords what the policies say. Any thread, one thread an object."""

    def __init__(
        self,
        *,
        passwords: Passwords,
        directory: LiveDirectory,
        cache: Cache,
        secrets: Secrets,
        generated: GeneratedSecrets,
        ownership: Ownership,
        sealer: Sealer,
        publisher: Publisher,
    ) -> None:
        self._passwords = passwords
        self._directory = directory
        self._cache = cache
        self._secrets = secrets
        self._generated = generated
        self._ownership = ownership
        self._sealer = sealer
        self._publisher = publisher
        # uids of the objects whose passwords were proved since lldap was last read as a whole
        self._seen_right: set[str] = set()
        self._generation = 0

    def plan(self, task: UserPass) -> list[SetPassword]:
        """See Step."""
        if task.disabled or self._is_settled(task, task.user):
            return []
        if task.spec.password_policy is PasswordPolicy.GENERATE:
            return [
                SetPassword(
                    "make a password and its Secret if there is none, and set it if it differs"
                )
            ]
        if task.spec.password_policy is PasswordPolicy.INITIAL_ONLY:
            return [SetPassword("set the first password if the account is new")]
        return [SetPassword("compare the password with the Secret and set it if it differs")]

    def _is_settled(self, task: UserPass, user: User) -> bool:
        """Whether nothing has to be read, proved or registered; calls nothing."""
        status = task.resource.status
        match task.spec.password_policy:
            case PasswordPolicy.IGNORE:
                return True
            case PasswordPolicy.INITIAL_ONLY:
                return status.get(DATE) is not None
            case PasswordPolicy.MANAGE | PasswordPolicy.GENERATE:
                version = self._cache.secret_version(task.resource.namespace, task.secret.name)
                return (
                    not full_pass_asked(task.resource)
                    and status.get(HASH) is not None
                    and status.get(DATE) == password_date(user)
                    and version is not None
                    and status.get(SECRET) == _recorded(*version)
                    and not self._is_due_for_proof(task, user)
                    and self._generated.settled(task)
                )

    def apply(self, task: UserPass, _changes: Sequence[SetPassword]) -> Outcome | None:
        """Make the password what the policy says; None, or what to wait for.

        The caller holds the account's lock, and it was read under it. Raises ReasonedError,
        what lldap and what the API server raise; then the password may or may not be registered,
        and the next pass proves it.
        """
        user = task.user
        if task.spec.password_policy is PasswordPolicy.INITIAL_ONLY:
            return self._initial(task, user)
        if task.spec.password_policy is PasswordPolicy.GENERATE:
            self._generated.ensure(task)
        return self._managed(task, user)

    # --- Manage, Generate --------------------------------------------------------------------

    def _managed(self, task: UserPass, user: User) -> Outcome | None:
        status, date = task.resource.status, password_date(user)
        secret = self._read(task)
        known, same_date = secret.digest == status.get(HASH), date == status.get(DATE)
        due = full_pass_asked(task.resource) or self._is_due_for_proof(task, user)
        if same_date and known and not due:
            return self._record(task, secret, date)  # only the Secret's version is another
        counts = same_date or (known and DATE not in status)  # or proved a second ago
        if task.created or not self._proved(user.id, secret.value):
            if known:
                task.drift.differs()
            date, counts = self._register(task, user, secret), False
        return self._record(task, secret, date, counts=counts or not self._is_whole(date))

    def _is_whole(self, date: str) -> bool:
        """Whether another change can have the same date: MariaDB keeps whole seconds.

        Any date may happen to have no fraction: so the three built-in groups are asked as well.
        """
        groups = () if "." in date else self._directory.mirror.groups()
        return not any("." in each for each in (date, *(each.creation_date for each in groups)))

    def _is_due_for_proof(self, task: UserPass, user: User) -> bool:
        """Before 0.6.3, lldap does not tell of a changed password: each resync proves it once.

        The first read, at the start, asks for no proof: all would come at once.
        """
        generation = self._directory.mirror.generation
        if generation != self._generation:
            self._generation = generation
            self._seen_right = set()
        untold = user.password_modified_date is None
        return untold and generation > 1 and task.resource.uid not in self._seen_right

    def _record(
        self, task: UserPass, secret: "_Secret", date: str, *, counts: bool = True
    ) -> Outcome | None:
        """Write down what was proved; without `counts` it is proved again when the second is over.

        Until then somebody else can change the password, and its date stays the same.
        """
        self._seen_right.add(task.resource.uid)
        status = task.resource.status
        status[HASH] = secret.digest
        status[SECRET] = _recorded(secret.uid, secret.resource_version)
        if not counts:
            status.pop(DATE, None)
            words = f"the password of {task.claim} is set; it is proved once more"
            return progressing(Reason.PROGRESSING, words).after(SECOND)
        status[DATE] = date
        return None

    # --- InitialOnly -------------------------------------------------------------------------

    def _initial(self, task: UserPass, user: User) -> Outcome | None:
        """One working registration for an account that we created; never for another."""
        if not self._is_due(task, user):
            record_date_only(task.resource.status, password_date(user))
            return None
        # In the second of the creation the dates would stay equal, as if none had been set.
        if task.created and self._is_whole(user.creation_date):
            words = f"the password of {user.id} is set in the next second"
            return progressing(Reason.PROGRESSING, words).after(SECOND)
        record_date_only(task.resource.status, self._register(task, user, self._read(task)))
        return None

    def _is_due(self, task: UserPass, user: User) -> bool:
        created = self._ownership.origin(task.resource, user) is Origin.CREATED
        if not created or task.password_was_ignored or HASH in task.resource.status:
            return False
        if user.password_modified_date is None:
            return self._was_never_done(task, user)
        never_set = user.password_modified_date == user.creation_date
        return never_set or self._went_wrong(task, user)

    def _was_never_done(self, task: UserPass, user: User) -> bool:
        """By our own record, for an lldap that does not tell (before 0.6.3)."""
        if task.created or task.before is not None:
            return True
        words = (
            f"this lldap does not tell whether user {user.id} has a password, so that it stays "
            "as it is; if it has none, set passwordPolicy to Manage until the user is Ready"
        )
        self._publisher.events.warning(task.resource, EventReason.PASSWORD_ODD, words)
        return False

    def _went_wrong(self, task: UserPass, user: User) -> bool:
        """Whether the password that is set is ours, registered so that nobody can log in."""
        try:
            secret = self._read(task)
        except ReasonedError:
            return False  # nothing to compare with: somebody's password is left alone
        return self._passwords.is_misregistered(user.id, secret.value)

    # --- lldap -------------------------------------------------------------------------------

    def _proved(self, user_id: str, value: bytes) -> bool:
        result = "error"
        try:
            holds = self._passwords.has_password(user_id, value)
            result = "holds" if holds else "fails"
        finally:
            self._publisher.metrics.password_proofs.labels(result).inc()
        return holds

    def _register(self, task: UserPass, user: User, secret: "_Secret") -> str:
        """Register, proved; lldap's date of it, read before the proof."""
        resource = task.resource
        refuse_protected(task.declarations, resource.namespace, user)
        dates: list[str] = []
        outcome = "ok"
        try:
            self._passwords.set_password(
                user.id, secret.value, registered=lambda: dates.append(self._date_now(task))
            )
        except Exception as error:
            outcome = type(error).__name__
            raise
        finally:
            self._publisher.metrics.password_registrations.labels(outcome).inc()
        for warning in password_warnings(secret.value):
            words = f"Secret {_where(task)}: {warning.value}"
            self._publisher.events.warning(resource, EventReason.PASSWORD_ODD, words)
        words = f"the password of {user.id} was set and proved"
        self._publisher.events.normal(resource, EventReason.PASSWORD_SET, words)
        return dates[-1]

    def _date_now(self, task: UserPass) -> str:
        user = self._directory.read_user(task.claim)
        if user is None:
            words = f"user {task.claim} went away while its password was set: it comes back"
            raise fail(Reason.DEPENDENCY_NOT_READY, words)
        return password_date(user)

    # --- the Secret --------------------------------------------------------------------------

    def _read(self, task: UserPass) -> "_Secret":
        """The password now. Raises ReasonedError for every way in which there is none."""
        reference, resource = task.secret, task.resource
        found = self._secrets.read(resource.namespace, reference.name)
        if found is None:
            raise fail(
                Reason.SECRET_NOT_FOUND,
                f"Secret {resource.namespace}/{reference.name} does not exist: create it with the "
                f"key {reference.key}",
            )
        encoded = (found.get("data") or {}).get(reference.key)
        if encoded is None:
            raise fail(
                Reason.SECRET_KEY_NOT_FOUND,
                f"Secret {resource.namespace}/{reference.name} has no key {reference.key}: add it, "
                "or correct spec.passwordSecretRef.key",
            )
        value = _checked(base64.b64decode(encoded), _where(task))
        digest = self._sealer.password_hash(resource.uid, value)
        metadata = found["metadata"]
        return _Secret(value, digest, metadata["uid"], metadata["resourceVersion"])


@dataclass(frozen=True, slots=True, repr=False)
class _Secret:
    """A password as read just now, and its digest for the status. Never kept, never shown."""

    value: bytes
    digest: str
    uid: str
    resource_version: str


def record_date_only(status: Object, date: str) -> None:
    """Record that InitialOnly has nothing more to do, and nothing that Manage would rely on."""
    forget_password(status)
    status[DATE] = date


def password_date(user: User) -> str:
    """When the password was changed last; the creation, where this lldap does not tell."""
    return user.password_modified_date or user.creation_date


def _recorded(uid: str, resource_version: str) -> Object:
    """A version of a Secret as the status has it."""
    return {"uid": uid, "resourceVersion": resource_version}


def _where(task: UserPass) -> str:
    return f"{task.resource.namespace}/{task.secret.name}, key {task.secret.key}"


def _checked(value: bytes, where: str) -> bytes:
    try:
        check_password(value)
    except PasswordRejected as error:
        raise fail(
            Reason.PASSWORD_REJECTED, f"Secret {where}: {error}. Put another password into it"
        ) from None
    return value
