"""The closed table of reasons: whose, what each means, what to do, when it is looked at again.

Nothing else decides how a failure is retried. The page docs/reference/reasons.md is generated
from this table.
"""

import enum
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final, Literal, Self

from controller.api import (
    KINDS,
    LLDAP_ATTRIBUTE_SCHEMA,
    LLDAP_GROUP,
    LLDAP_MEMBERSHIP,
    LLDAP_USER,
    Kind,
)


@dataclass(frozen=True, slots=True)
class Rule:
    """When an object with a reason is looked at again, beside the moments when something changes.

    After `seconds`; None is the queue's exponential back-off. What is `terminal` waits for a
    change. `ready` is the status of the Ready condition. No event tells of a failure that is
    younger than `patience`, in seconds: objects that were applied together wait for each other.
    """

    seconds: float | None
    terminal: bool = False
    ready: Literal["True", "False", "Unknown"] = "False"
    patience: float = 0.0


PROGRESSING_SECONDS: Final = 5.0

SETTLED: Final = Rule(None, ready="True")  # it waits for the resync
WAITING: Final = Rule(None, ready="Unknown")
TERMINAL: Final = Rule(600.0, terminal=True)
BACKOFF: Final = Rule(None)


class Reason(enum.StrEnum):
    """The reasons of the Ready condition. `kinds` are those whose objects can have it."""

    rule: Rule
    meaning: str
    action: str
    kinds: tuple[Kind, ...]

    def __new__(
        cls, value: str, rule: Rule, meaning: str, action: str, kinds: tuple[Kind, ...] = KINDS
    ) -> Self:
        """With its row of the table."""
        reason = str.__new__(cls, value)
        reason._value_, reason.rule, reason.kinds = value, rule, kinds
        reason.meaning, reason.action = meaning, action
        return reason

    VERIFIED = (
        "Verified",
        SETTLED,
        "lldap has what the object says. The operator checked it.",
        "Nothing.",
    )
    BUILT_IN = (
        "BuiltIn",
        SETTLED,
        "The object shows one of lldap's three built-in groups.",
        "Use it in memberships. Of its spec, set only exactMembers and allowedNamespaces.",
        (LLDAP_GROUP,),
    )
    DISABLED = (
        "Disabled",
        SETTLED,
        (
            "The account is in no group, and its password and e-mail address were replaced. Its "
            "memberships give nothing meanwhile. SSH keys, passkeys and open LDAP connections are "
            "not affected."
        ),
        "Remove spec.disabled from the LldapUser to give the access back.",
        (LLDAP_USER, LLDAP_MEMBERSHIP),
    )
    EXPIRED = (
        "Expired",
        SETTLED,
        "spec.expiresAt has come: the account is disabled, or the membership has ended.",
        "Set a later time to give the access back, or delete the object.",
        (LLDAP_USER, LLDAP_MEMBERSHIP),
    )
    DRY_RUN = (
        "DryRun",
        SETTLED,
        "The dry-run annotation is set. Nothing was done; the message says what would be.",
        "Remove the annotation to let it happen.",
    )
    PAUSED = (
        "Paused",
        WAITING,
        (
            "The paused annotation is set. The operator does nothing for the object, and does not"
            " delete it either. An object that was Ready stays so."
        ),
        "Remove the annotation to continue.",
    )
    PENDING = (
        "Pending",
        WAITING,
        "No operator serves the object yet.",
        (
            "Wait a few seconds. Then see whether an operator runs for its instance label and its"
            " namespace."
        ),
    )
    PROGRESSING = (
        "Progressing",
        Rule(PROGRESSING_SECONDS),
        "lldap does not have what the object says yet. The message names the differences.",
        "Wait a few seconds. If it lasts, look for another program that changes lldap back.",
        (LLDAP_USER, LLDAP_GROUP),
    )
    DELETING = (
        "Deleting",
        Rule(5.0),
        "The deletion in lldap waits; the message says for what.",
        "Do what the message says. With deletionPolicy Retain nothing is deleted in lldap.",
    )
    DEPENDENCY_NOT_READY = (
        "DependencyNotReady",
        Rule(10.0, patience=60.0),
        "The object needs something that does not exist or is not Ready yet; the message names it.",
        (
            "Create or correct it, or wait: the object continues as soon as it is Ready. An event"
            " follows only after a minute."
        ),
        (LLDAP_USER, LLDAP_GROUP, LLDAP_MEMBERSHIP),
    )
    CONFLICT = (
        "Conflict",
        TERMINAL,
        (
            "Another object, cluster or instance owns the account, group, membership or "
            "attribute. Nothing was changed."
        ),
        (
            "Delete one of the two, or choose another name; the message names the owner. When the"
            " owner is deleted, this object continues at once."
        ),
    )
    EMAIL_CONFLICT = (
        "EmailConflict",
        Rule(30.0),
        "The e-mail address belongs to another account in lldap.",
        "Change one of the two addresses. To swap two, give one user a temporary address first.",
        (LLDAP_USER,),
    )
    NOT_ADOPTED = (
        "NotAdopted",
        TERMINAL,
        (
            "The account or group exists in lldap without an owner, and LLDAP_ADOPTION does not "
            "let this object take it over."
        ),
        (
            "Run lldap-operator export --invite, or ask an lldap admin to set the invitation from "
            "the message."
        ),
        (LLDAP_USER, LLDAP_GROUP),
    )
    PROTECTED_ACCOUNT = (
        "ProtectedAccount",
        TERMINAL,
        (
            "The account is the operator's own or in a built-in group, or a membership names a "
            "built-in group."
        ),
        (
            "Add the namespace to allowedNamespaces of the built-in group's object. No object can "
            "manage the operator's own account."
        ),
        (LLDAP_USER, LLDAP_MEMBERSHIP),
    )
    BUILT_IN_CONFLICT = (
        "BuiltInConflict",
        TERMINAL,
        "lldap has a built-in group of this name.",
        (
            "Choose another name. For members of the built-in group, create memberships in its "
            "namespace."
        ),
        (LLDAP_GROUP,),
    )
    INCLUDE_CYCLE = (
        "IncludeCycle",
        TERMINAL,
        "The group includes itself through others. Members still join and leave.",
        "Remove one of the groups that the message names from spec.includeGroups.",
        (LLDAP_GROUP,),
    )
    INCLUDE_TOO_DEEP = (
        "IncludeTooDeep",
        TERMINAL,
        "Groups are included through too many levels. Members of the lowest do not count.",
        "Name the groups from the message in spec.includeGroups of this one.",
        (LLDAP_GROUP,),
    )
    HELD_BY_OTHER_INSTANCE = (
        "HeldByOtherInstance",
        Rule(30.0, patience=120.0),
        "The object belonged to another instance, whose operator has not released it.",
        "Wait for that operator. If it no longer runs, run the command from the message.",
    )
    INVALID_SPEC = (
        "InvalidSpec",
        TERMINAL,
        (
            "The spec breaks a rule of the CRD that is newer than the object, or an admission "
            "policy refuses the operator's changes."
        ),
        "Correct the field that the message names.",
    )
    INVALID_VALUE = (
        "InvalidValue",
        TERMINAL,
        "A value does not fit the attribute's type, is one of too many, or was refused by lldap.",
        "Correct the attribute that the message names.",
        (LLDAP_USER, LLDAP_GROUP),
    )
    SCHEMA_MISMATCH = (
        "SchemaMismatch",
        TERMINAL,
        "lldap has an attribute of this name with another type or other flags.",
        "Choose another name, or declare it as it is in lldap. lldap cannot change an attribute.",
        (LLDAP_ATTRIBUTE_SCHEMA,),
    )
    ATTRIBUTE_IN_USE = (
        "AttributeInUse",
        Rule(10.0),
        "The attribute is not deleted while somebody has a value or an object names it.",
        "Remove the values that the message names, or set deletionPolicy Retain.",
        (LLDAP_ATTRIBUTE_SCHEMA,),
    )
    SECRET_NOT_FOUND = (
        "SecretNotFound",
        Rule(30.0),
        "The Secret of passwordSecretRef does not exist in the object's namespace.",
        "Create the Secret. The object continues as soon as it exists.",
        (LLDAP_USER,),
    )
    SECRET_KEY_NOT_FOUND = (
        "SecretKeyNotFound",
        Rule(30.0),
        "The Secret has no such key.",
        "Add the key, or correct passwordSecretRef.key.",
        (LLDAP_USER,),
    )
    SECRET_NOT_OWNED = (
        "SecretNotOwned",
        TERMINAL,
        (
            "With passwordPolicy Generate: the Secret exists and is not the object's own. It stays "
            "as it is, and its password is not used."
        ),
        (
            "Name another Secret, or delete this one. To keep the password that is in it, set "
            "passwordPolicy Manage."
        ),
        (LLDAP_USER,),
    )
    PASSWORD_REJECTED = (
        "PasswordRejected",
        TERMINAL,
        "The password is empty, longer than 4,096 bytes or not UTF-8. None was set.",
        "Put another password into the Secret.",
        (LLDAP_USER,),
    )
    LLDAP_UNAVAILABLE = (
        "LldapUnavailable",
        BACKOFF,
        "lldap does not answer, or its answer makes no sense.",
        "Check lldap and LLDAP_URL. The object continues as soon as lldap answers.",
    )
    FORBIDDEN = (
        "Forbidden",
        BACKOFF,
        "lldap refuses the operator's login or rights, or the API server refuses a request.",
        "Check the operator's password, its membership in lldap_admin, and its Roles.",
    )
    UNSUPPORTED_SERVER = (
        "UnsupportedServer",
        TERMINAL,
        "lldap or the CRDs are too old for the object.",
        (
            "Upgrade lldap to 0.6 or later, or apply the CRDs of the operator's release; the "
            "message says which."
        ),
    )
    REFUSED = (
        "Refused",
        BACKOFF,
        "lldap refused the change; the message has its words.",
        "Do what the message says. The operator tries again by itself.",
    )
    KUBERNETES_UNAVAILABLE = (
        "KubernetesUnavailable",
        BACKOFF,
        "The API server did not answer a request that the object needs.",
        "Nothing. The operator tries again by itself.",
    )
    INTERNAL_ERROR = (
        "InternalError",
        BACKOFF,
        "An unexpected error: a bug.",
        "Please report it with the traceback from the log.",
    )


RULES: Final[Mapping[str, Rule]] = {reason: reason.rule for reason in Reason}
