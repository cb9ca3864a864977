"""Counts the changes in lldap that the operator undoes, and keeps the last ones in the status."""

import datetime
import threading
from dataclasses import dataclass, field

from controller.api import LLDAP_USER, MARK_ATTRIBUTE
from controller.api.commands import folder_command
from controller.api.names import UndoneType
from controller.api.reasons import Reason
from controller.api.shared import MAX_UNDONE, UNDONE_CHANGES
from controller.harness import Object, Resource, ready_of
from controller.kubernetes.resource import instance_of
from controller.login.disabled import disabled_reason
from controller.ownership.entries import lldap_name_of
from controller.ownership.recyclestate import format_time
from controller.process.clock import Clock
from controller.telemetry.events import EventReason, EventRecorder
from controller.telemetry.metrics import Metrics
from controller.watching.queues import PRIORITY_CHANGED, Queues

SHARED_ID_COUNT = 3  # A restore of an older database brings a former owner back once.


def advise_on_reopened_account(user: Resource, now: datetime.datetime) -> str:
    """Say what to do after the password or address of a locked-out account was set in lldap.

    Usually an admin wanted to let the person back in, so that advice comes first. Otherwise the
    change came from a browser that is still logged in to the account.
    """
    name = lldap_name_of(user)
    if disabled_reason(user, now) is Reason.EXPIRED:
        way_back = "set a later spec.expiresAt"
    else:
        way_back = f"run {folder_command('enable', name, instance=instance_of(user.raw))}"
    return (
        f"To let {name} back in, {way_back}. If no admin made the change, a browser is still "
        'logged in to the account: follow "Somebody else has used an account" in '
        "docs/guides/joining-and-leaving.md"
    )


def was_as_declared(resource: Resource) -> bool:
    """Tell whether lldap has matched this very spec. A pause keeps the status from before it."""
    ready = ready_of(resource.recorded)
    if ready.get("observedGeneration") != resource.generation:
        return False
    reason = ready.get("reason")
    return reason == Reason.DRIFTED or (ready.get("status") == "True" and reason != Reason.DRY_RUN)


def describe_undone(resource: Resource, what: str, name: str) -> tuple[str, str]:
    """Say what somebody did in lldap, and which edit of the object would make that stay.

    There is no edit for access that has ended, because the person may have left.
    """
    is_user = resource.kind == LLDAP_USER.kind
    user, group = (lldap_name_of(resource), name) if is_user else (name, lldap_name_of(resource))
    edit = f"write the new value of {name} into the spec"
    if is_user and name == "email":
        edit = f"ask {user} for the address, which was not recorded, and write it into spec.email"
    elif is_user and not resource.spec.get("profilePolicy"):
        edit += "; profilePolicy: InitialOnly leaves to people what they may edit"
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
    """Keeps status.undoneChanges of users and groups. It is thread-safe.

    The lists stay in memory too, because another object's reconcile may put a member back.
    """

    events: EventRecorder
    queues: Queues
    clock: Clock
    _lists: dict[str, list[Object]] = field(default_factory=dict)  # By the object's uid.
    _lock: threading.Lock = field(default_factory=threading.Lock)

    def add(self, resource: Resource, what: UndoneType, name: str = "") -> None:
        """Note a change that was just undone, and warn if that concerns access."""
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
                f"{resource.key}: {change} in lldap, and the operator has undone that. To make "
                f"the change stay, {edit}"
            )
            self.events.warning(resource, EventReason.CHANGE_UNDONE, note)
        elif what is UndoneType.ENABLED and name:
            note = (
                f"{resource.key}: somebody set the {name} of the disabled account in lldap, and "
                f"the operator has undone that. "
                f"{advise_on_reopened_account(resource, self.clock.now())}"
            )
            self.events.warning(resource, EventReason.CHANGE_UNDONE, note)
        elif name == MARK_ATTRIBUTE and count >= SHARED_ID_COUNT:
            note = (
                f"{resource.key}: a second operator with the same LLDAP_CLUSTER_ID keeps taking "
                "it over in lldap. Stop the operator of the old cluster"
            )
            self.events.warning(resource, EventReason.CLUSTER_ID_SHARED, note)

    def add_for_other(self, resource: Resource, what: UndoneType, name: str) -> None:
        """Do the same from the reconcile of any object, and have the status written."""
        self.add(resource, what, name)
        self.queues.add(resource.kind, resource.key, PRIORITY_CHANGED, overtake=False)

    def copy_to_status(self, resource: Resource) -> None:
        """Put the object's list into the draft of its status."""
        if self._lists and (items := self._lists.get(resource.uid)):
            resource.status[UNDONE_CHANGES.name] = items

    def forget(self, uid: str) -> None:
        """Drop what is kept in memory for an object."""
        self._lists.pop(uid, None)


@dataclass(slots=True)
class Drift:
    """Whether somebody has changed lldap after it was made as declared. One thread."""

    resource: Resource
    metrics: Metrics
    undone: UndoneChanges
    is_found: bool = False

    def differs(self) -> None:
        """Lldap differs from the spec. That is drift if it was as declared before."""
        if not self.is_found and was_as_declared(self.resource):
            self.is_found = True
            self.metrics.drift_found.labels(self.resource.kind).inc()

    def undid(self, what: UndoneType, name: str = "") -> None:
        """Keep in the status of a user or group what was set back, if that was drift."""
        if self.is_found:
            self.undone.add(self.resource, what, name)

    def repaired(self) -> None:
        """Lldap is as declared again: count the repair."""
        if self.is_found:
            self.metrics.drift_repaired.labels(self.resource.kind).inc()
