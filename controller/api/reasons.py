"""Defines the reasons of the Ready condition, each with its meaning, remedy and retry rule.

controller/dispatch/config.py configures the retries of failed reconciles from this table, and
docs/reference/reasons.md is generated from it.
"""

import enum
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
    """How the operator reports and retries an object whose Ready condition has a given reason."""

    seconds: float | None
    """The default delay before a failed reconcile is retried. None means exponential back-off.

    An individual error can set its own delay. The field is unused unless `ready` is "False".
    """
    terminal: bool = False
    """Whether the operator treats the failure as one that only a person can fix.

    If so, the object gets the condition Stalled, unless the individual error sets its own delay.
    """
    ready: Literal["True", "False", "Unknown"] = "False"
    """The status that the Ready condition has with this reason."""
    patience: float = 0.0
    """How many seconds Ready must have been False before the operator sends a Warning event.

    This avoids warnings while objects that were applied together briefly wait for each other.
    """


PROGRESSING_SECONDS: Final = 5.0

# A Ready object needs no retry. It is reconciled again after a change or at a resync, for example.
SETTLED: Final = Rule(None, ready="True")
WAITING: Final = Rule(None, ready="Unknown")
TERMINAL: Final = Rule(600.0, terminal=True)
BACKOFF: Final = Rule(None)


class Reason(enum.StrEnum):
    """A reason of the Ready condition. `kinds` lists the kinds that can report the reason."""

    rule: Rule
    meaning: str
    action: str
    kinds: tuple[Kind, ...]

    def __new__(
        cls, value: str, rule: Rule, meaning: str, action: str, kinds: tuple[Kind, ...] = KINDS
    ) -> Self:
        """Create an enum member whose value is `value`, and store the other arguments on it."""
        reason = str.__new__(cls, value)
        reason._value_ = value
        reason.rule = rule
        reason.kinds = kinds
        reason.meaning = meaning
        reason.action = action
        return reason

    VERIFIED = (
        "Verified",
        SETTLED,
        "The operator read lldap, and found that it matches the object's spec.",
        "Nothing.",
    )
    BUILT_IN = (
        "BuiltIn",
        SETTLED,
        "The object stands for one of lldap's three built-in groups.",
        "Nothing. You may set `exactMembers` and `allowedNamespaces` in its spec.",
        (LLDAP_GROUP,),
    )
    DISABLED = (
        "Disabled",
        SETTLED,
        (
            "The account is in no group, and its password and e-mail address were replaced. Its "
            "SSH keys in lldap are switched off, and its LldapMemberships are suspended. Passkeys, "
            "and copies of SSH keys outside lldap, are not affected."
        ),
        (
            "To give the access back, remove `spec.disabled` from the LldapUser, or set it to "
            "`false` if `status.disabledBy` is set. With the plugin, run "
            "`kubectl lldap enable NAME --output accounts`."
        ),
        (LLDAP_USER, LLDAP_MEMBERSHIP),
    )
    EXPIRED = (
        "Expired",
        SETTLED,
        "`spec.expiresAt` has passed: the account is disabled, or the membership has ended.",
        "Set a later time to give the access back, or delete the object.",
        (LLDAP_USER, LLDAP_MEMBERSHIP),
    )
    DRY_RUN = (
        "DryRun",
        SETTLED,
        (
            "The dry-run annotation is set. The operator changed nothing, and the message says "
            "what it would do."
        ),
        "Remove the annotation to apply the change.",
    )
    PAUSED = (
        "Paused",
        WAITING,
        (
            "The paused annotation is set. The operator does nothing for the object, and does not"
            " process its deletion either."
        ),
        "Remove the annotation to continue.",
    )
    PENDING = (
        "Pending",
        WAITING,
        "No operator serves the object yet.",
        (
            "Wait a few seconds. Then check that an operator runs, watches the object's "
            "namespace, and serves the instance in the object's label."
        ),
    )
    PROGRESSING = (
        "Progressing",
        Rule(PROGRESSING_SECONDS),
        (
            "lldap does not match the object's spec yet. The message names the differences. "
            "During an object's first reconcile, Ready can be Unknown with this reason. A disabled "
            "or expired LldapUser has this reason until the operator has confirmed its lock-out."
        ),
        (
            "Wait a few seconds, or some minutes for many leavers on a slow lldap. If the reason "
            "stays, look for another tool that undoes the change in lldap."
        ),
        (LLDAP_USER, LLDAP_GROUP),
    )
    DRIFTED = (
        "Drifted",
        Rule(30.0),
        (
            "lldap differs from the spec, because something else keeps undoing the operator's "
            "changes. The operator waits longer before each new attempt."
        ),
        (
            "Stop the other writer, such as a script or a second operator, or change the spec to "
            "match its values."
        ),
    )
    DELETING = (
        "Deleting",
        Rule(5.0),
        "The object is being deleted. The message says what the deletion waits for.",
        ("Do what the message says. With `deletionPolicy: Retain`, nothing is deleted in lldap."),
    )
    DEPENDENCY_NOT_READY = (
        "DependencyNotReady",
        Rule(10.0, patience=60.0),
        (
            "A user, group or attribute that the object names does not exist, is not Ready, or "
            "does not allow the object's namespace."
        ),
        (
            "Create or correct what the message names. The object then continues by itself. A "
            "Warning event is sent only after a minute, because objects that are applied "
            "together wait for each other."
        ),
        (LLDAP_USER, LLDAP_GROUP, LLDAP_MEMBERSHIP),
    )
    CONFLICT = (
        "Conflict",
        TERMINAL,
        (
            "Another object, cluster or instance owns the account, group, membership or "
            "attribute. Or the account or group is in another namespace's recycle bin. Or an "
            "earlier LldapUser with another e-mail address left the account behind when it was "
            "deleted. Nothing was changed."
        ),
        (
            "The message names the owner. Choose another name, or delete one of the two objects. "
            "Only a group's name can be edited; for another name of any other kind, replace the "
            "object. "
            "When the owner is deleted, this object continues at once. If you have rebuilt the "
            "cluster, run `kubectl lldap doctor`."
        ),
    )
    DELETED_IN_LLDAP = (
        "DeletedInLldap",
        TERMINAL,
        "The account was deleted in lldap, and the operator does not create it again.",
        (
            "To accept the deletion, delete the LldapUser and its manifest. To create the account "
            "again, run the command from the message."
        ),
        (LLDAP_USER,),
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
            "The account or group exists in lldap without an owner, and `LLDAP_ADOPTION` does "
            "not allow this object to adopt it."
        ),
        (
            "For a new account or group, choose another name. To give the existing one to this "
            "object, with its groups or members, have an admin run the command in the message, or "
            "open it under Users or Groups in lldap's web UI, set the "
            "field `Kubernetes-owner` to `invite INSTANCE NAMESPACE/NAME`, such as "
            '`invite default people/bob`, and click "Save changes". '
            "Before that, set the `passwordPolicy` that the message names, because `Manage` and "
            "`Generate` replace the account's password."
        ),
        (LLDAP_USER, LLDAP_GROUP),
    )
    PROTECTED_ACCOUNT = (
        "ProtectedAccount",
        TERMINAL,
        (
            "The object would change a privileged account, or add a member to a built-in group, "
            "from a namespace that the group does not allow. Or it names the operator's own "
            "account. A deleted object stays Terminating with this reason if the account or "
            "membership that it would delete is protected."
        ),
        (
            "Leave the group out, or use another account. An admin can add the namespace to "
            "`spec.allowedNamespaces` of the built-in group's LldapGroup, but anyone who may write "
            "lldap objects there then gets that group's rights, such as those of an admin. "
            "No object can manage the operator's own account. If the object is Terminating, "
            "removing the person from the built-in group in lldap finishes its deletion, and so "
            "does `disabled: true` in an LldapUser. To keep the account or membership, first set "
            "`deletionPolicy: Retain`."
        ),
        (LLDAP_USER, LLDAP_MEMBERSHIP),
    )
    BUILT_IN_CONFLICT = (
        "BuiltInConflict",
        TERMINAL,
        "lldap has a built-in group of this name.",
        (
            "Choose another name. To join the built-in group, name it in `spec.groups`. Its "
            "LldapGroup must allow your namespace, which gives the whole namespace its rights."
        ),
        (LLDAP_GROUP,),
    )
    INCLUDE_CYCLE = (
        "IncludeCycle",
        TERMINAL,
        "The group includes itself through other groups. Members still join and leave.",
        "Remove one of the groups that the message names from `spec.includeGroups`.",
        (LLDAP_GROUP,),
    )
    INCLUDE_TOO_DEEP = (
        "IncludeTooDeep",
        TERMINAL,
        (
            "Groups are included through too many levels. Members of the deepest groups are not "
            "added."
        ),
        "List the groups from the message directly in `spec.includeGroups` of this group.",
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
        "Correct the field that the message names, or change the object as the policy demands.",
    )
    INVALID_VALUE = (
        "InvalidValue",
        TERMINAL,
        (
            "A value does not fit the attribute's type, a single-valued attribute has several "
            "values, or lldap refused the value."
        ),
        "Correct the attribute that the message names.",
        (LLDAP_USER, LLDAP_GROUP),
    )
    SCHEMA_MISMATCH = (
        "SchemaMismatch",
        TERMINAL,
        "lldap has an attribute of this name with another type or other flags.",
        (
            "Replace the object with one that has another name, or that declares the attribute as "
            "it is in lldap. lldap cannot change an attribute. To keep both the name and the spec, "
            "delete the attribute in lldap's web UI. The operator then creates it again, but every "
            "value that no object enforces is lost."
        ),
        (LLDAP_ATTRIBUTE_SCHEMA,),
    )
    ATTRIBUTE_IN_USE = (
        "AttributeInUse",
        Rule(10.0),
        (
            "The attribute cannot be deleted yet: a user or group has a value for it, or an "
            "object names it."
        ),
        (
            "To keep the attribute, set `deletionPolicy: Retain`, and apply the object again once "
            "it is gone. To delete the attribute, remove the values that the message names."
        ),
        (LLDAP_ATTRIBUTE_SCHEMA,),
    )
    SECRET_NOT_FOUND = (
        "SecretNotFound",
        Rule(30.0),
        "The Secret that `passwordSecretRef` names does not exist in the object's namespace.",
        "Create the Secret. The object continues as soon as it exists.",
        (LLDAP_USER,),
    )
    SECRET_KEY_NOT_FOUND = (
        "SecretKeyNotFound",
        Rule(30.0),
        "The Secret does not have the key that `passwordSecretRef.key` names.",
        "Add the key, or correct `passwordSecretRef.key`.",
        (LLDAP_USER,),
    )
    SECRET_NOT_OWNED = (
        "SecretNotOwned",
        TERMINAL,
        (
            "`Generate` or `GenerateOnce` names a Secret that the operator did not generate for "
            "this account. The operator neither changes that Secret nor uses its password."
        ),
        (
            "Name another Secret, or delete this one. To keep the password that is in it, set "
            "`passwordPolicy: Manage`."
        ),
        (LLDAP_USER,),
    )
    PASSWORD_REJECTED = (
        "PasswordRejected",
        TERMINAL,
        (
            "The password is empty, longer than 4,096 bytes, not UTF-8, still encrypted by a tool "
            "such as SOPS, or a placeholder such as `${DANA_PASSWORD}`. The account keeps its "
            "earlier password."
        ),
        (
            "Put another password into the Secret, or let the tool that applies the Secret decrypt "
            "or replace the value."
        ),
        (LLDAP_USER,),
    )
    LLDAP_UNAVAILABLE = (
        "LldapUnavailable",
        BACKOFF,
        "lldap does not respond, or the operator does not understand the response.",
        "Check lldap and `LLDAP_URL`. The object continues as soon as lldap responds.",
    )
    FORBIDDEN = (
        "Forbidden",
        BACKOFF,
        (
            "lldap refuses the operator's login, the operator is not an lldap admin, or the API "
            "server denies one of its requests."
        ),
        (
            "Do what the message says. It names the cause, such as a wrong password for lldap, a "
            "missing RBAC permission, an admission policy or webhook, or a quota."
        ),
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
        "lldap refused the change; the message quotes lldap's response.",
        "Do what the message says. The operator tries again by itself.",
    )
    KUBERNETES_UNAVAILABLE = (
        "KubernetesUnavailable",
        BACKOFF,
        (
            "The API server did not respond to a request that the object needs, or could not "
            "complete it, for example because an admission webhook is down."
        ),
        "Do what the message says, if it names a remedy. The operator tries again by itself.",
    )
    INTERNAL_ERROR = (
        "InternalError",
        BACKOFF,
        "The operator met an unexpected error. This is a bug.",
        "Please report it with the traceback from the log.",
    )
