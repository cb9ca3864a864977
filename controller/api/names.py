"""Names and words that the API shares with the people who use it."""

from enum import StrEnum
from typing import Final

GROUP: Final = "lldap-operator.lukidoescode.com"
VERSION: Final = "v1alpha1"
API_VERSION: Final = f"{GROUP}/{VERSION}"
CATEGORY: Final = "lldap"  # `kubectl get lldap` lists all kinds

FIELD_MANAGER: Final = "lldap-operator"  # owner of what the operator applies
OPERATE_VERB: Final = "operate"  # RBAC verb that tells operators from everybody else

INSTANCE_LABEL: Final = f"{GROUP}/lldap-instance"
DEFAULT_INSTANCE: Final = "default"  # of objects without the label
INSTANCE_MAX_LENGTH: Final = 40  # it stands before the names of virtual groups, which have 253
INSTANCE_PATTERN: Final = "^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$"  # a DNS label of that length

BUILT_IN_ANNOTATION: Final = "lldap-resources-operator.lukidoescode.com/built-in"
DRY_RUN_ANNOTATION: Final = f"{GROUP}/dry-run"
PAUSED_ANNOTATION: Final = f"{GROUP}/paused"
RECONCILE_AT_ANNOTATION: Final = f"{GROUP}/reconcile-at"
RESET_PASSWORD_ANNOTATION: Final = f"{GROUP}/reset-password-at"
RECREATE_ANNOTATION: Final = f"{GROUP}/recreate"
SECRET_NAME_ANNOTATION: Final = f"{GROUP}/secret-name"
SUCCESSOR_ANNOTATION: Final = f"{GROUP}/successor"
USER_LABEL: Final = f"{GROUP}/user"
ACCOUNT_ANNOTATION: Final = f"{GROUP}/account"
PASSWORD_REVOKED_ANNOTATION: Final = f"{GROUP}/password-revoked"
TEMPLATE_KEYS_ANNOTATION: Final = f"{GROUP}/template-keys"

ALL_NAMESPACES: Final = "*"  # in spec.allowedNamespaces
RESERVED_GROUP_PREFIX: Final = "lldap_"  # of the groups by which lldap gives rights

READY: Final = "Ready"
RECONCILING: Final = "Reconciling"
STALLED: Final = "Stalled"
DISABLED_BY: Final = "disabledBy"  # This is a field of the status of an LldapUser.
DISABLED_BY_SEAL: Final = "disabledBySeal"
GROUPS_READY: Final = "GroupsReady"
PENDING: Final = "Pending"
# The operator's; others may add theirs.
CONDITION_TYPES: Final = (READY, RECONCILING, STALLED, GROUPS_READY, PENDING)

# What a Secret that the operator writes has beside the password. All but the last two are entries
# that the Service Binding specification names.
BINDING_ENTRIES: Final = (
    "type",
    "provider",
    "username",
    "host",
    "port",
    "uri",
    "base-dn",
    "bind-dn",
)

MARK_ATTRIBUTE: Final = "kubernetes-owner"  # says in lldap which object an account belongs to
GRANTS_ATTRIBUTE: Final = "kubernetes-grants"  # says which groups the operator gave an account
PASSWORD_ATTRIBUTE: Final = "kubernetes-password-state"  # noqa: S105 - the password record
FORMER_OWNER_ATTRIBUTE: Final = "kubernetes-former-owner"  # says where an entry came from
RECYCLE_BIN_ATTRIBUTE: Final = "kubernetes-recycle-bin"  # says when an entry is deleted
DELETION_ATTRIBUTES: Final = (FORMER_OWNER_ATTRIBUTE, RECYCLE_BIN_ATTRIBUTE)
OPERATOR_ATTRIBUTES: Final = (
    MARK_ATTRIBUTE,
    GRANTS_ATTRIBUTE,
    PASSWORD_ATTRIBUTE,
    *DELETION_ATTRIBUTES,
)

_OFF_VALUES: Final = (
    "Any value switches it on, except `false`, `f`, `no`, `n`, `off`, `0` and an empty one."
)

# What each label and annotation is for, as the reference says it.
METADATA: Final = {
    INSTANCE_LABEL: (
        "Label: the instance that the object belongs to, and so its operator and its lldap. "
        f"Objects without the label belong to `{DEFAULT_INSTANCE}`. The value is a DNS label of "
        f"at most {INSTANCE_MAX_LENGTH} characters. It cannot be changed once an operator serves "
        "the object."
    ),
    DRY_RUN_ANNOTATION: (
        (
            'Annotation, `"true"`: the operator says what it would do, in the Ready condition '
            "and an event, and changes nothing. A deletion that would change lldap waits. "
        )
        + _OFF_VALUES
    ),
    PAUSED_ANNOTATION: (
        'Annotation, `"true"`: the operator does nothing for the object; its deletion waits too. '
        + _OFF_VALUES
    ),
    RECONCILE_AT_ANNOTATION: (
        "Annotation, any text: a new value makes the operator compare the object with lldap now, "
        "without waiting for a poll. With `Manage` and `Generate` it also tests the password."
    ),
    RESET_PASSWORD_ANNOTATION: (
        "Annotation of an LldapUser, any text: a new value replaces a forgotten password. "
        "`GenerateOnce` makes a new first password, and `InitialOnly` sets "
        "the Secret's value again. A value that the object has when it is created does nothing."
    ),
    RECREATE_ANNOTATION: (
        "Annotation of an LldapUser with the reason `DeletedInLldap`, its `status.uuid`: the "
        "operator creates the account again. `kubectl lldap recreate NAME` sets it."
    ),
    SUCCESSOR_ANNOTATION: (
        "Annotation of an LldapUser or LldapGroup, `namespace/name`: the only object that takes "
        "over the account or group when this one is deleted."
    ),
    USER_LABEL: (
        "Label of an LldapMembership generated for `spec.groups`: the name of its LldapUser. A "
        "name of more than 63 characters is shortened. Written by the operator."
    ),
    ACCOUNT_ANNOTATION: (
        "Annotation of a generated Secret, `instance/username`: whose password it holds. Written "
        "by the operator."
    ),
    SECRET_NAME_ANNOTATION: (
        "Annotation of a generated Secret: the name under which the operator wrote it, so that a "
        "copy is not mistaken for the original. Written by the operator."
    ),
    PASSWORD_REVOKED_ANNOTATION: (
        "Annotation of a generated Secret: its password was revoked, so the operator makes a new "
        "one when the account is enabled. Written by the operator."
    ),
    TEMPLATE_KEYS_ANNOTATION: (
        "Annotation of a generated Secret: the labels and annotations that came from "
        "`spec.secretTemplate`. Written by the operator."
    ),
    BUILT_IN_ANNOTATION: (
        'Annotation, `"true"`: the LldapGroup stands for a built-in group of lldap. Written by '
        "the operator only."
    ),
}


class PasswordPolicy(StrEnum):
    """What the operator does with a user's password."""

    MANAGE = "Manage"
    GENERATE = "Generate"
    GENERATE_ONCE = "GenerateOnce"
    INITIAL_ONLY = "InitialOnly"
    IGNORE = "Ignore"


class ProfilePolicy(StrEnum):
    """Who decides a person's names, picture and the attributes that people may edit."""

    MANAGE = "Manage"
    INITIAL_ONLY = "InitialOnly"


class PasswordState(StrEnum):
    """What the operator knows of a user's password."""

    NOT_SET = "NotSet"
    INITIAL = "Initial"
    CHANGED = "Changed"
    MANAGED = "Managed"
    REVOKED = "Revoked"
    UNKNOWN = "Unknown"


class UndoneType(StrEnum):
    """What somebody did in lldap, in an item of status.undoneChanges."""

    EDITED = "Edited"
    MEMBER_REMOVED = "MemberRemoved"
    MEMBER_ADDED = "MemberAdded"
    PASSWORD_SET = "PasswordSet"  # noqa: S105
    ENABLED = "Enabled"
    DELETED = "Deleted"


class DeletionPolicy(StrEnum):
    """What becomes of the thing in lldap when its object is deleted."""

    DELETE = "Delete"
    RETAIN = "Retain"


class AttributeType(StrEnum):
    """The types of lldap's attributes."""

    STRING = "String"
    INTEGER = "Integer"
    JPEG_PHOTO = "JpegPhoto"
    DATE_TIME = "DateTime"


class Target(StrEnum):
    """Whose attribute it is."""

    USER = "User"
    GROUP = "Group"


class Origin(StrEnum):
    """Whether the operator made an account or found it."""

    CREATED = "Created"
    ADOPTED = "Adopted"
