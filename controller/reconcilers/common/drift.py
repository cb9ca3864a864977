"""Reports drift, which is a change made directly in lldap after lldap has matched the spec.

Metrics count the drift, and `status.undoneChanges` lists the latest changes that were undone.
"""

import datetime
import threading
from dataclasses import dataclass, field

from controller.api import LLDAP_USER
from controller.api.names import OWNER_ATTRIBUTE, UndoneType
from controller.api.reasons import Reason
from controller.api.shared import MAX_UNDONE, UNDONE_CHANGES
from controller.harness import Object, Resource, ready_of
from controller.login.disabled import disabled_reason, how_to_enable
from controller.ownership.entries import lldap_name_of
from controller.ownership.recyclestate import format_time
from controller.process.clock import Clock
from controller.telemetry.events import EventReason, EventRecorder
from controller.telemetry.metrics import Metrics
from controller.watching.queues import PRIORITY_CHANGED, Queues

# After this many repairs of an entry's owner attribute, an event warns that a second operator uses
# the same cluster id. One repair is not enough, because restoring an older lldap database also
# brings back a former owner.
SHARED_ID_COUNT = 3


def advise_on_reopened_account(user: Resource, now: datetime.datetime) -> str:
    """Return advice for a locked-out account whose password or address was changed in lldap.

    Usually an admin wanted to let the person back in, so that advice comes first. Otherwise the
    change probably came from a person who is logged in to the account or to an admin's account.
    """
    name = lldap_name_of(user)
    if disabled_reason(user, now) is Reason.EXPIRED:
        way_back = "set a later spec.expiresAt"
    else:
        way_back = how_to_enable(user)
    return (
        f"To let {name} back in, {way_back}. If no admin made the change, follow "
        '"Somebody else has used an account" in docs/run/stolen-login.md'
    )


def was_as_declared(resource: Resource) -> bool:
    """Return whether the stored status shows that lldap has matched the object's current spec.

    The reason Drifted counts, because it is set only after such a match. An object that was Ready
    before it was paused also counts, because pausing leaves Ready=True in place.
    """
    ready = ready_of(resource.recorded)
    if ready.get("observedGeneration") != resource.generation:
        return False
    reason = ready.get("reason")
    return reason == Reason.DRIFTED or (ready.get("status") == "True" and reason != Reason.DRY_RUN)


def describe_undone(resource: Resource, what: str, name: str) -> tuple[str, str]:
    """Return a description of an undone change in lldap, and advice on how to make it permanent.

    The advice is empty for an LldapUser whose account was reopened or added to a group. Those
    changes are recorded when the person's access had ended. The person may have left, so the
    operator does not suggest restoring the access.
    """
    is_user = resource.kind == LLDAP_USER.kind
    user, group = (lldap_name_of(resource), name) if is_user else (name, lldap_name_of(resource))
    edit = f"write the new value of {name} into the spec"
    if is_user and name == "email":
        edit = (
            f"write the new address into spec.email. Ask {user} for that address, because the "
            "operator did not record it"
        )
    elif is_user and not resource.spec.get("profilePolicy"):
        edit += "; profilePolicy: InitialOnly lets people edit their own profile in lldap"
    elif not is_user and name == "displayName":
        edit += ", and into every manifest that names the group"
    labels: dict[str, tuple[str, str]] = {
        UndoneType.EDITED: (f"{name} was changed", edit),
        UndoneType.MEMBER_REMOVED: (
            f"{user} was removed from {group}",
            f"remove {group} from spec.groups"
            if group.lower() in map(str.lower, resource.spec.get("groups") or ())
            else f"remove the LldapMembership or the includeGroups that puts {user} there",
        ),
        UndoneType.MEMBER_ADDED: (
            f"{user} was added to {group}",
            "" if is_user else f"add {group} to spec.groups of {user}, or write an LldapMembership",
        ),
        UndoneType.PASSWORD_SET: (
            "the password was changed",
            "put that password into a Secret for passwordPolicy: Manage, or choose Ignore",
        ),
        UndoneType.DELETED: (
            f"the {'account' if is_user else 'group'} was deleted",
            "delete the object and its file",
        ),
    }
    return labels.get(what, (f"{what} {name}", ""))


@dataclass(frozen=True)
class UndoneChanges:
    """Maintains `status.undoneChanges` of LldapUsers and LldapGroups. The class is thread-safe.

    The lists are also kept in memory, because a change can be undone while another object is being
    reconciled. For example, an LldapMembership's reconcile may add a removed member again. The
    LldapUser's next reconcile then copies the list into its status.
    """

    events: EventRecorder
    queues: Queues
    clock: Clock
    _lists: dict[str, list[Object]] = field(default_factory=dict)
    """The undone changes of each object, newest first, by the object's uid."""
    _lock: threading.Lock = field(default_factory=threading.Lock)

    def add(self, resource: Resource, what: UndoneType, name: str = "") -> None:
        """Record a change in lldap that has been undone, normally by the operator.

        A Warning event is emitted for a removed member, a changed address, a password that was set
        on a disabled account, and an owner attribute that keeps being overwritten.
        """
        with self._lock:
            items = self._lists.get(resource.uid) or resource.recorded.get(UNDONE_CHANGES.name, [])
            same = [each for each in items if (each["type"], each.get("name", "")) == (what, name)]
            count = sum(each["count"] for each in same) + 1
            item = {
                "type": what.value,
                **({"name": name} if name else {}),
                "lastTime": format_time(self.clock.now()),
                "count": count,
                "observedGeneration": resource.generation,
            }
            self._lists[resource.uid] = [item, *(e for e in items if e not in same)][:MAX_UNDONE]
        if what is UndoneType.MEMBER_REMOVED or (what, name) == (UndoneType.EDITED, "email"):
            change, edit = describe_undone(resource, what, name)
            note = (
                f"{resource.key}: {change} in lldap, and the operator has undone that. If an older "
                "backup of lldap was restored, nothing needs doing. Otherwise, to make the change "
                f"stay, {edit}"
            )
            self.events.warning(resource, EventReason.CHANGE_UNDONE, note)
        elif what is UndoneType.ENABLED and name:
            note = (
                f"{resource.key}: somebody set the {name} of the disabled account in lldap, and "
                f"the operator has undone that. "
                f"{advise_on_reopened_account(resource, self.clock.now())}"
            )
            self.events.warning(resource, EventReason.CHANGE_UNDONE, note)
        elif name == OWNER_ATTRIBUTE and count >= SHARED_ID_COUNT:
            note = (
                f"{resource.key}: a second operator with the same LLDAP_CLUSTER_ID keeps taking "
                "it over in lldap. Stop the operator of the old cluster"
            )
            self.events.warning(resource, EventReason.CLUSTER_ID_SHARED, note)

    def add_for_other(self, resource: Resource, what: UndoneType, name: str) -> None:
        """Record an undone change for `resource`, which need not be the object being reconciled.

        `resource` is enqueued, so that its own reconcile writes the change into its status.
        """
        self.add(resource, what, name)
        self.queues.add(resource.kind, resource.key, PRIORITY_CHANGED, overtake=False)

    def copy_to_status(self, resource: Resource) -> None:
        """Copy the object's undone changes from memory into the status that will be written."""
        if self._lists and (items := self._lists.get(resource.uid)):
            resource.status[UNDONE_CHANGES.name] = items

    def forget(self, uid: str) -> None:
        """Drop the in-memory list of undone changes for the object with this uid."""
        self._lists.pop(uid, None)


@dataclass(slots=True)
class Drift:
    """Tracks whether one reconcile has found drift. The class is not thread-safe.

    Drift is a difference that appears in lldap after lldap has matched the object's current spec.
    """

    resource: Resource
    metrics: Metrics
    undone: UndoneChanges
    is_found: bool = False

    def differs(self) -> None:
        """Record that lldap differs from the spec.

        The difference counts as drift only if lldap has matched this spec before.
        """
        if not self.is_found and was_as_declared(self.resource):
            self.is_found = True
            self.metrics.drift_found.labels(self.resource.kind).inc()

    def undid(self, what: UndoneType, name: str = "") -> None:
        """Add a reverted change to `status.undoneChanges`, if this reconcile has found drift."""
        if self.is_found:
            self.undone.add(self.resource, what, name)

    def repaired(self) -> None:
        """Count a repair in the metrics, if this reconcile has found drift."""
        if self.is_found:
            self.metrics.drift_repaired.labels(self.resource.kind).inc()
