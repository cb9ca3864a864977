"""The events of this operator."""

import enum
import random
from collections.abc import Callable
from typing import Final, Self

from controller.api import API_VERSION
from controller.harness import EventType, events
from controller.process.clock import Clock


class EventReason(enum.StrEnum):
    """Reasons of events beside those of failures, which carry the reason of the condition."""

    meaning: str
    type: EventType

    def __new__(cls, value: str, meaning: str, kind: EventType = "Normal") -> Self:
        """With what the docs say of it."""
        reason = str.__new__(cls, value)
        reason._value_, reason.meaning, reason.type = value, meaning, kind
        return reason

    CREATED = "Created", "A user, a group or an attribute was created in lldap."
    UPDATED = "Updated", "It was changed; the text names the fields."
    DRIFT = "DriftRepaired", "Somebody had changed it in lldap, and it was changed back."
    DELETED = "Deleted", "It was deleted in lldap."
    RECYCLED = "Recycled", "An account or group was moved to the recycle bin."
    RESTORED = (
        "Restored",
        "An object got the old account or group of its name back from the recycle bin.",
        "Warning",
    )
    RETAINED = (
        "Retained",
        "The object was deleted; its account or group stays. A Warning if access stays too.",
    )
    DISABLED = "Disabled", "An account lost its password, its address and its sessions."
    ENABLED = "Enabled", "A disabled or expired account was enabled again.", "Warning"
    GROUPS_LOST = (
        "GroupsLost",
        "A disabled account leaves groups that no manifest will bring back; the text names them.",
        "Warning",
    )
    SESSIONS_ENDED = "SessionsEnded", "An account lost rights in lldap, and was logged out."
    SESSIONS_REMAIN = (
        "SessionsRemain",
        "An account left a built-in group, but its open sessions keep the rights for up to a day.",
        "Warning",
    )
    SECRET_DELETED = "SecretDeleted", "A generated Secret was deleted: it is no longer in use."
    SECRET_LEFT = (
        "SecretLeft",
        "The operator may not delete a generated Secret, or not take its owner reference off.",
        "Warning",
    )
    LEFT_ALONE = (
        "LeftAlone",
        "The object was deleted. Its account or group stays: the operator may not delete it.",
        "Warning",
    )
    ADDED = "Added", "A user was added to a group."
    REMOVED = "Removed", "A user was taken out of a group."
    SECRET_WRITTEN = (
        "SecretWritten",
        "A generated Secret was written; the text says if its password is new.",
    )
    TAKEN_OUT = (
        "TakenOut",
        "A user was in a group with `exactMembers` without an LldapMembership, and was taken out.",
        "Warning",
    )
    MEMBERS_KEPT = (
        "MembersKept",
        "A group has members that only an older release allowed. They leave when its spec changes.",
        "Warning",
    )
    PASSWORD_SET = (
        "PasswordSet",
        "A password was set, and a test login worked.",
    )
    PASSWORD_RESET = "PasswordReset", "An account got a new first password, and was logged out."
    PASSWORD_NOT_SET = (
        "PasswordNotSet",
        "No first password was set, because the account may have a password of its own.",
        "Warning",
    )
    RESET_IGNORED = (
        "ResetIgnored",
        "The annotation `reset-password-at` does nothing with this policy, or while disabled.",
        "Warning",
    )
    KEY_CHANGED = (
        "KeyChanged",
        "lldap's private key has changed, so the person's password no longer works.",
        "Warning",
    )
    PASSWORD_ODD = (
        "PasswordOdd",
        "A password is short, or has characters that nobody sees. It was set all the same.",
        "Warning",
    )
    NAME_NOT_SEARCHABLE = (
        "NameNotSearchable",
        "A group's name has a comma, `=`, or a blank at an end: `memberOf` filters find nobody.",
        "Warning",
    )
    FIELD_IGNORED = (
        "FieldIgnored",
        "A field of the spec has no effect. The text says which field, and why.",
        "Warning",
    )
    EXPIRY_BLOCKED = (
        "ExpiryBlocked",
        "`expiresAt` will not end the access, or has not ended it. The text says why.",
        "Warning",
    )
    ADOPTED = "Adopted", "An existing account or group without an owner was taken over."
    TAKEN_BACK = (
        "TakenBack",
        "An object was created again and has its former account or group back.",
    )
    HANDED_OVER = (
        "HandedOver",
        "The owner was deleted, and this object has taken its place.",
    )
    MARK_RESTORED = (
        "MarkRestored",
        "Somebody had removed the owner attribute from an account or group; it was set again.",
        "Warning",
    )
    RECORD_LOST = (
        "RecordLost",
        "The status is not trusted: somebody changed it, or the hash key is another one.",
        "Warning",
    )
    RELEASED = "Released", "The object belongs to another instance now."
    SPEC_RESTORED = (
        "SpecRestored",
        "Somebody changed the object of a built-in group; the change was undone.",
        "Warning",
    )


CONTROLLER: Final = "lldap-operator"


class EventRecorder(events.EventRecorder):
    """The recorder of the harness, under this operator's name."""

    def __init__(
        self,
        client: events.EventClient,
        *,
        clock: Clock,
        rng: random.Random,
        instance: str,
        count: Callable[[str], None],
    ) -> None:
        super().__init__(
            client,
            api_version=API_VERSION,
            controller=CONTROLLER,
            clock=clock,
            rng=rng,
            instance=instance,
            count=count,
        )
