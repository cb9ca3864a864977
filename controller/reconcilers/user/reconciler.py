"""LldapUser: an account of lldap, its groups, its fields and its password."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from controller.access.declarations import Declarations
from controller.access.plan import AccessPlan, open_sessions
from controller.access.privileges import refuse_own_account, refuse_protected
from controller.access.specs import disabled_address
from controller.api import LLDAP_USER, PasswordPolicy, Target, UserSpec
from controller.api.names import GROUPS_READY, PASSWORD_ATTRIBUTE
from controller.api.reasons import Reason
from controller.harness import Outcome, ReasonedError, Resource, StaleObject, fail, remove_condition
from controller.kubernetes.cache import pair
from controller.login.record import GENERATING, PASSWORD_SHAPE, awaits_new_password
from controller.login.status import PasswordStatus
from controller.ownership.binned import describe_delay
from controller.ownership.entries import claim_of
from controller.ownership.leavers import former_uuid
from controller.ownership.ownership import Ownership
from controller.reconcilers.common.changes import (
    Change,
    CreateMembership,
    DeleteMembership,
    Join,
    Leave,
    OwnMembership,
    describe_changes,
    report_of,
)
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.common.failures import Failures
from controller.reconcilers.common.publisher import Publisher
from controller.reconcilers.common.reading import is_repeated_dry_run, read_spec
from controller.reconcilers.entry.attributes import AttributeDependencies
from controller.reconcilers.entry.converge import Entries, Step
from controller.reconcilers.entry.fields import Fields
from controller.reconcilers.entry.passes import UserPass
from controller.reconcilers.login.logins import Logins
from controller.reconcilers.login.observer import is_new_spec
from controller.reconcilers.login.preview import describe_with_warnings
from controller.reconcilers.membership.generated import (
    GeneratedMemberships,
    plan_existing_memberships,
    plan_missing_memberships,
)
from controller.reconcilers.membership.writer import Members, grants, revocations
from controller.reconcilers.user.comparison import UserDifferences, compare_user
from controller.reconcilers.user.deletion import UserDeletion
from controller.reconcilers.user.lostgroups import LostGroups, describe_lost_groups
from controller.reconcilers.user.status import (
    ready_outcome,
    refuse_protected_differences,
    set_groups_ready,
    warn_of_blocked_expiry,
    warn_of_ignored_fields,
    warn_of_kept_profile,
)
from controller.reconcilers.user.vanished import (
    DeletionNotes,
    deleted_in_lldap_error,
    report_return,
)
from controller.telemetry.events import EventRecorder
from controller.watching.queues import Queues
from informers import ApiFailure
from lldap import ConstraintViolation, LldapError, Unclassified, UniqueViolation, User
from lldap import Target as LldapTarget

MIGRATION_RETRY_SECONDS = 10.0


def begin_user_pass(
    declarations: Callable[[], Declarations],
    dependencies: AttributeDependencies,
    publisher: Publisher,
    resource: Resource,
) -> UserPass:
    """Raises ReasonedError if the spec is invalid, or names the operator's own account."""
    spec, claim, declared = read_spec(UserSpec, resource), claim_of(resource), declarations()
    refuse_own_account(declared, claim)
    PasswordStatus(resource.status).keep_by_policy(spec.password_policy)
    return UserPass(
        resource=resource,
        spec=spec,
        claim=claim,
        words=f"user {claim}",
        wanted=dependencies.wanted(Target.USER, spec.attributes, resource),
        drift=publisher.drift(resource),
        declarations=declared,
        is_edited=is_new_spec(resource),
    )


@dataclass(frozen=True, kw_only=True)
class UserReconciler:
    """Makes an account match its LldapUser. Each object is reconciled by one thread at a time."""

    kind = LLDAP_USER

    declarations: Callable[[], Declarations]
    begin: Callable[[Resource], UserPass]
    directory: LiveDirectory
    ownership: Ownership
    entries: Entries
    members: Members
    memberships: GeneratedMemberships
    logins: Logins
    lost_groups: LostGroups
    notes: DeletionNotes
    fields: Fields
    deletion: UserDeletion
    queues: Queues
    events: EventRecorder

    @cached_property
    def steps(self) -> list[Step[UserPass]]:
        """Return the steps of a reconcile. Those that take access away come first."""
        return [
            Step(self.lost_groups.plan, self.lost_groups.apply, independent=True),
            Step(self._plan_revocations_before_password, self._revoke, independent=True),
            Step(self.logins.plan_lock_out, self.logins.apply_lock, independent=True),
            Step(self.logins.plan_enabling, self.logins.apply_lock),
            self.fields.step(_refuse_protected, self.explain_refusal),
            Step(self.logins.plan_password, self.logins.apply_password, runs_after_failure=True),
            Step(self._plan_revocations_after_password, self._revoke, independent=True),
            Step(self._plan_logout, self._revoke),
            Step(_plan_missing_memberships, self._create_memberships, independent=True),
            Step(self._plan_grants, self._grant, independent=True),
            Step(_plan_existing_memberships, self._update_memberships, independent=True),
            Step(self.notes.plan_removal, self.notes.remove, independent=True),
        ]

    def converge(self, resource: Resource, _client: object) -> Outcome:
        """Change the account to match the spec, then compare the two for the conditions."""
        self.queues.set_expiry_timer(resource)
        try:
            task = self.begin(resource)
        except ReasonedError:
            if self.owns(resource):  # an invalid spec holds up no revocation
                self.members.converge(self.declarations().of(resource), claim_of(resource), None)
            raise
        if task.is_edited:
            PasswordStatus(resource.status).secret = None  # The spec may name another key.
        warn_of_ignored_fields(resource, self.events)
        try:
            waiting = self.entries.converge(task, self)
        except ReasonedError:
            self.notes.write_if_deleted(task)
            raise
        finally:
            differences = self._compare(task)
            set_groups_ready(task, differences)
        if task.spec.password_policy not in GENERATING:
            self.logins.generated.release(resource)
        if waiting is not None:
            return waiting
        if differences is None:
            raise StaleObject  # The account has lost its owner attribute in the meantime.
        notes = (
            differences.password_note,
            describe_lost_groups(task),
            warn_of_kept_profile(task, self.events),
            self.entries.successor_note(task),
            warn_of_blocked_expiry(task, self.events),
        )
        return ready_outcome(task, differences, notes)

    def plan(self, resource: Resource, _client: object) -> list[str]:
        """Describe what a reconcile would change, for a dry run."""
        remove_condition(resource, GROUPS_READY)
        return describe_with_warnings(self.changes(resource))

    def changes(self, resource: Resource) -> list[Change]:
        """Return what a reconcile would change."""
        task = self.begin(resource)
        task.declarations, refusal = self.memberships.ask_admission(task.declarations, resource)
        changes = self.entries.changes(task, self)
        if refusal is not None:
            changes = [each for each in changes if not _is_denied(task, each)]
            changes.append(report_of(refusal))
        changes, password_fails = self.logins.foresee(task, changes)
        if password_fails and not task.created and awaits_new_password(resource, task.user):
            # The account joins nothing, so it may lose an including group.
            task.declarations = replace(task.declarations, password_fails=True)
            said = describe_changes(changes)
            lost = [each for each in self._plan_revocations(task) if each.words not in said]
            changes = [*lost, *(each for each in changes if not isinstance(each, Join))]
        try:
            if not task.created:
                login = self.logins.observer.facts(task)
                refuse_protected_differences(
                    task, compare_user(task, self._plan_access(task), login)
                )
        except ReasonedError as error:
            changes.append(report_of(error))
        return changes

    def migrate(self, resource: Resource) -> None:
        """Remove the owner reference that an older release put on the generated Secret.

        A failure holds up only a deletion, in which the garbage collector would delete the Secret.
        """
        try:
            self.logins.generated.remove_owner_references(resource)
        except ApiFailure:
            if resource.deleting:
                raise
            self.queues.set_timer(resource, MIGRATION_RETRY_SECONDS)

    # --- groups ----------------------------------------------------------------------------

    def _plan_access(self, task: UserPass) -> AccessPlan:
        return task.plans.current(task.declarations, self.directory.latest(task.user))

    def _plan_revocations(self, task: UserPass) -> list[Leave]:
        """Return the revocations for all groups. Nothing is decided for a new account."""
        account = task.declarations.account(self.directory.latest(task.user))
        has_any = account.group_ids or account.record.group_ids
        return revocations(self._plan_access(task)) if has_any else []

    def _plan_revocations_before_password(self, task: UserPass) -> list[Leave]:
        """Leave out the groups that the account keeps if this pass can set its password."""
        changes = self._plan_revocations(task)
        later = self._plan_revocations_after_password(task) if changes else []
        return [each for each in changes if each not in later]

    def _plan_revocations_after_password(self, task: UserPass) -> list[Leave]:
        """Return the groups that the account leaves only because its password is still not set."""
        if task.created or not awaits_new_password(task.resource, self.directory.latest(task.user)):
            return []
        plan = self._plan_access(task)
        return [each for each in revocations(plan) if plan.stays_once_unblocked(each.decision)]

    def _plan_logout(self, task: UserPass) -> list[Leave]:
        """Sessions that outlived their rights end as soon as lldap has the Secret's password."""
        policies = {PasswordPolicy.MANAGE, PasswordPolicy.GENERATE}
        if task.disabled or task.spec.password_policy not in policies:
            return []
        account = task.declarations.account(self.directory.latest(task.user))
        return [Leave("", task.claim, each) for each in open_sessions(task.declarations, account)]

    def _plan_grants(self, task: UserPass) -> list[Change]:
        return grants(self._plan_access(task))

    def _revoke(self, task: UserPass, changes: Sequence[Leave]) -> None:
        self.members.revoke(task.declarations, self.directory.latest(task.user), changes)
        if task.disabled:  # Ending its sessions may have replaced the password.
            task.observe(self.directory.latest(task.user))

    def _grant(self, task: UserPass, changes: Sequence[Change]) -> None:
        self.members.grant(task.declarations, self.directory.latest(task.user), changes)

    def _create_memberships(self, task: UserPass, changes: Sequence[CreateMembership]) -> None:
        failures = Failures()
        task.declarations = self.memberships.create(
            task.declarations, task.resource, changes, failures
        )
        if due := self._plan_revocations(task):  # They have waited for admission's answer.
            self._revoke(task, due)
        failures.raise_first()

    def _update_memberships(
        self, task: UserPass, changes: Sequence[OwnMembership | DeleteMembership]
    ) -> None:
        self.memberships.update(task.resource, changes)

    def _compare(self, task: UserPass) -> UserDifferences | None:
        """Compare the account with the spec. Return None if the object has no account."""
        declared = task.declarations
        if declared.subject is None or not self.owns(task.resource):
            return None
        plan_for = task.plans.after_creation if task.created else task.plans.current
        plan = plan_for(declared, self.directory.latest(task.user))
        task.live = plan.account.user
        declared.copy_lock_out_to_status(task.resource, task.user)
        report_return(task)
        self.members.set_timer(declared, plan)
        declared.records.follow(declared.mirror, plan.account.user.id)
        declared.records.copy_to_status(plan.account.user, task.resource)
        return compare_user(task, plan, self.logins.observer.facts(task))

    # --- the account -----------------------------------------------------------------------

    def as_created(self, task: UserPass) -> User:
        """Return the account that `create` would make. Raises DeletedInLldap if it may not."""
        if error := deleted_in_lldap_error(task):
            raise error
        spec = task.spec
        email = disabled_address(task.claim) if task.disabled else spec.email
        names = (spec.display_name or "", spec.first_name or "", spec.last_name or "")
        return User(task.claim, email, *names, "", "", task.wanted.values)

    def create(self, task: UserPass, attributes: Mapping[str, tuple[str, ...]]) -> User:
        """Create the account in lldap, and put it into the cache."""
        if deleted_in_lldap_error(task) and self.directory.read_named_by(task.resource):
            raise StaleObject  # The account is back, as after a restore of lldap's database.
        wanted = self.as_created(task)
        if former_uuid(task.declarations.rules, self.directory.mirror, task.resource):
            self.logins.generated.revoke_password(task.resource)  # The leaver may know it.
        record = self.logins.initial_record(task)
        self.directory.ensure_own(LldapTarget.USER, PASSWORD_SHAPE)
        user = self.directory.client.create_user(
            wanted.id,
            email=wanted.email,
            display_name=wanted.display_name or None,
            first_name=wanted.first_name or None,
            last_name=wanted.last_name or None,
            attributes={**attributes, PASSWORD_ATTRIBUTE: (str(record),)},
        )
        self.directory.mirror.put_user(user)
        return user

    def explain_refusal(self, task: UserPass, error: LldapError) -> None:
        """Raise the conflict behind a refusal. Ask lldap, since each database words it anew."""
        if not isinstance(error, (ConstraintViolation, Unclassified)):
            return
        if conflict := self._find_email_conflict(task):
            raise conflict from error
        if isinstance(error, UniqueViolation):
            raise fail(
                Reason.CONFLICT,
                f"lldap's database takes {task.claim} or its e-mail address for one that it "
                "already has: choose another username or e-mail address",
            ) from error

    def foresee_refusal(self, task: UserPass) -> None:
        """Raise EmailConflict if the spec sets an e-mail address that another account has."""
        is_free = self.directory.mirror.email_owner(task.spec.email) in {None, task.claim}
        if is_free and is_repeated_dry_run(task.resource):
            return
        sets_email = task.created or task.user.email != task.spec.email
        if sets_email and not task.disabled and (conflict := self._find_email_conflict(task)):
            raise conflict

    def _find_email_conflict(self, task: UserPass) -> ReasonedError | None:
        other = self.directory.client.find_user_by_email(task.spec.email)
        if other in (None, task.claim):
            return None
        holder = self.directory.mirror.user(other or "")
        if holder is not None and (delay := describe_delay(holder, "its e-mail address")):
            return fail(
                Reason.EMAIL_CONFLICT,
                f"the e-mail of {task.claim} is still in use: {delay}. Wait, or choose another "
                "address",
            )
        if not task.spec.email:
            return fail(
                Reason.EMAIL_CONFLICT,
                f"only one user in lldap can have an empty e-mail address, and {other} has it: "
                f"set spec.email of {task.claim}",
            )
        return fail(
            Reason.EMAIL_CONFLICT,
            f"the e-mail of {task.claim} belongs to user {other} in lldap: change one of "
            "the two; to swap two addresses, give one of the users a temporary one first",
        )

    def owns(self, resource: Resource) -> bool:
        """Tell whether the cache of lldap shows an account of this object."""
        return bool(self.ownership.entries(resource))


def _refuse_protected(task: UserPass) -> None:
    refuse_protected(task.declarations, task.resource.namespace, task.user)


def _is_denied(task: UserPass, change: Change) -> bool:
    admissions = task.declarations.admissions
    return isinstance(change, CreateMembership) and not admissions.get(
        pair(task.claim, change.group)
    )


def _plan_missing_memberships(task: UserPass) -> list[CreateMembership]:
    return plan_missing_memberships(task.declarations, task.resource)


def _plan_existing_memberships(task: UserPass) -> list[OwnMembership | DeleteMembership]:
    return plan_existing_memberships(task.declarations, task.resource)
