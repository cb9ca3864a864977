"""A client for lldap's HTTP API, with an in-memory copy of lldap's users, groups and schema.

The package does not depend on Kubernetes and starts no threads. The caller passes in the clock, the
transport, the credentials and the metrics. There are three main classes:

- `Session` shares one login among all threads, and slows down when lldap does.
- `Client` has methods for lldap's GraphQL queries and mutations. Start with `operations.py`.
- `Mirror` is the in-memory copy of lldap. It holds the last full read, updated with later
  confirmed writes and reads of single entries.

For example, `Client.add_user_to_group("alice", 7)` sends a mutation through the `Session`, which
logs in first if necessary. If lldap confirms the write, the caller stores the membership with
`Mirror.add_edge`. If lldap reports an error, `classify` turns its text into an exception from
`errors`. If the response is lost, the call raises `OutcomeUnknown` and is not repeated, because
lldap may have carried out the write.

`names` and `values` compare names and attribute values in the same way as lldap. `passwords` sets
and verifies passwords. Keep response bodies, tokens and passwords out of exceptions, reprs and
logs.
"""

from lldap.clock import Clock, SystemClock
from lldap.errors import (
    AnswerTooLarge,
    BadAnswer,
    Conflict,
    ConnectionFailed,
    ConstraintViolation,
    Forbidden,
    ForeignKeyViolation,
    InvalidValue,
    LldapError,
    LoginRefused,
    NotAdmin,
    NotFound,
    OutcomeUnknown,
    Refused,
    Rejected,
    Transient,
    Unavailable,
    Unclassified,
    UniqueViolation,
    UnknownAttribute,
    Unsupported,
)
from lldap.mirror import Mirror, Refreshed
from lldap.models import (
    AccountState,
    Attributes,
    AttributeSchema,
    AttributeType,
    Directory,
    Group,
    GroupWithMembers,
    Schema,
    Target,
    UnknownType,
    User,
)
from lldap.operations import Client
from lldap.session import Credentials, Login, Metrics, Session
from lldap.transport import Answer, HttpTransport, Transport

__all__ = [
    "AccountState",
    "Answer",
    "AnswerTooLarge",
    "AttributeSchema",
    "AttributeType",
    "Attributes",
    "BadAnswer",
    "Client",
    "Clock",
    "Conflict",
    "ConnectionFailed",
    "ConstraintViolation",
    "Credentials",
    "Directory",
    "Forbidden",
    "ForeignKeyViolation",
    "Group",
    "GroupWithMembers",
    "HttpTransport",
    "InvalidValue",
    "LldapError",
    "Login",
    "LoginRefused",
    "Metrics",
    "Mirror",
    "NotAdmin",
    "NotFound",
    "OutcomeUnknown",
    "Refreshed",
    "Refused",
    "Rejected",
    "Schema",
    "Session",
    "SystemClock",
    "Target",
    "Transient",
    "Transport",
    "Unavailable",
    "Unclassified",
    "UniqueViolation",
    "UnknownAttribute",
    "UnknownType",
    "Unsupported",
    "User",
]
