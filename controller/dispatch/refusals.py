"""Says why the API server refused one of the operator's requests, and what to do about it.

The HTTP code does not show the cause. For example, an admission policy refuses with 403, 413 or
422, and 403 can also mean a missing permission or an exhausted quota. So the cause is read from the
start of the server's message. `StatusError.quotable_message` decides whether the rest may be shown.
"""

import enum
import re
from dataclasses import dataclass
from http import HTTPStatus
from typing import Final
from urllib.parse import unquote

from controller.api import KINDS
from controller.harness import quoted
from informers import StatusError, StatusKind
from informers.errors import FORBIDDEN_PREFIX

MAY_NOT: Final = "the operator may not "
"""The first words of each message about a refusal by the API server. `doctor` looks for them."""

_REQUEST = re.compile(
    r"(?P<method>\w+) /(api|apis/[^/]+)/[^/]+(/namespaces/(?P<namespace>[^/]+))?"
    r"/(?P<plural>[^/]+)(/(?P<name>[^/]+))?(?P<status>/status)?"
)
_VERBS = {"GET": "read", "POST": "create", "DELETE": "delete"}
_KINDS = {each.plural: each.kind for each in KINDS} | {"secrets": "Secret"}

_NO_PERMISSION = re.compile(
    FORBIDDEN_PREFIX + r'(User ".*?" cannot (?P<verb>\w+) resource "(?P<resource>[\w./-]+)"'
    r"|cannot set (blockOwnerDeletion|an ownerRef))"
)
_QUOTA = re.compile(FORBIDDEN_PREFIX + r"exceeded quota: (?P<name>[\w.-]+),")
_WEBHOOK_DOWN = re.compile(r'Internal error occurred: failed calling webhook "(?P<name>[\w.-]+)"')
# The API server passes these errors of etcd's client on with HTTP 500.
_TOO_LARGE = re.compile(r"etcdserver: request is too large|rpc error: code = ResourceExhausted")
_IMMUTABLE = "field is immutable when `immutable` is set"

_APPLY_CRDS = "Have an admin apply the CRDs of the operator's release"


class Cause(enum.Enum):
    """The causes of a refusal for which a caller may know a better remedy than the general one."""

    PERMISSION = enum.auto()
    """RBAC does not allow the request."""
    ADMISSION = enum.auto()
    """An admission policy or webhook denied the request."""
    INVALID = enum.auto()
    """A field of the object breaks the rules of its schema."""
    IMMUTABLE = enum.auto()
    """The Secret is marked as immutable."""
    OTHER = enum.auto()


@dataclass(frozen=True, slots=True)
class Refusal:
    """The cause of a refused request, and the general remedy for that cause."""

    cause: Cause
    why: str
    """A clause that can follow the word "because"."""
    remedy: str
    """A sentence without its full stop."""

    def describe(self, action: str, remedy: str = "") -> str:
        """Return the message for a refused `action`, such as "delete Secret apps/wiki".

        `remedy` replaces the general remedy.
        """
        return f"{MAY_NOT}{action}, because {self.why}. {remedy or self.remedy}"


def describe_request(error: StatusError) -> str:
    """Return what the failed request was meant to do, such as "update LldapUser people/kim"."""
    found = _REQUEST.fullmatch(error.request)
    if found is None:
        return "send a request"
    verb = _VERBS.get(found["method"], "update")
    part = "the status of " if found["status"] else ""
    key = unquote("/".join(filter(None, found.group("namespace", "name"))))
    if found["name"]:
        return f"{verb} {part}{_KINDS.get(found['plural'], found['plural'])} {key}"
    return f"{verb} {found['plural']} in {key or 'all namespaces'}"


def refusal_of(error: StatusError) -> Refusal | None:
    """Return the cause and the remedy if the API server refused the request, or else None.

    An overloaded or failing API server and a conflict with another writer are not refusals.
    """
    if error.intercepted:
        return None
    return _by_admission(error) or _by_message(error) or _by_kind(error)


def _by_admission(error: StatusError) -> Refusal | None:
    if down := _WEBHOOK_DOWN.match(error.message):
        why = f"the API server cannot reach the admission webhook {down['name']}"
        return Refusal(Cause.OTHER, why, "Have an admin repair that webhook")
    denial = error.denial
    if denial is None:
        return None
    why = f"the {denial.kind} {denial.name} refuses that"
    if not error.quotable_message:
        why += " (its message is left out, because it could quote the Secret)"
    elif denial.explanation:
        why += f": {quoted(denial.explanation)}"
    remedy = f"Ask the owner of the {denial.kind} to allow the request"
    if error.request.startswith("PATCH ") and not error.is_secret_write:
        remedy = f"Change the object as the {denial.kind} demands, or ask its owner to allow this"
    return Refusal(Cause.ADMISSION, why, remedy)


def _by_message(error: StatusError) -> Refusal | None:
    if found := _NO_PERMISSION.match(error.message):
        needed = f"{found['verb']} {found['resource']}" if found["verb"] else "set owner references"
        why = f"its Roles lack the permission to {needed}"
        return Refusal(Cause.PERMISSION, why, "Have an admin apply the Roles of its release again")
    if found := _QUOTA.match(error.message):
        why = f"the ResourceQuota {found['name']} is used up"
        return Refusal(Cause.OTHER, why, "Have an admin raise that quota")
    if error.code == HTTPStatus.REQUEST_ENTITY_TOO_LARGE or _TOO_LARGE.match(error.message):
        why = "the object would be larger than Kubernetes allows"
        return Refusal(Cause.OTHER, why, "Remove large values from it, such as a picture")
    return None


def _by_kind(error: StatusError) -> Refusal | None:
    said = quoted(error.quotable_message) if error.quotable_message else f"HTTP {error.code}"
    match error.kind:
        case StatusKind.NAMESPACE_TERMINATING:
            why = "the namespace is being deleted"
            remedy = "To keep the object, apply it again once the namespace is gone"
        case StatusKind.UNAUTHORIZED:
            why = "the API server does not accept its credentials"
            remedy = "Have an admin check that its ServiceAccount exists, and restart the operator"
        case StatusKind.SCHEMA_MISMATCH:
            why = f"the CRDs of this cluster lack a field: {said}"
            remedy = _APPLY_CRDS
        case StatusKind.INVALID:
            return _by_validation(error)
        case StatusKind.FORBIDDEN | StatusKind.REFUSED:
            why = f"the API server answers {said}"
            remedy = "Have an admin look the request up in the API server's audit log"
        case _:
            return None
    return Refusal(Cause.OTHER, why, remedy)


def _by_validation(error: StatusError) -> Refusal:
    """Describe an HTTP 422 by the names of the invalid fields, without their values."""
    if _IMMUTABLE in error.message:
        return Refusal(Cause.IMMUTABLE, "it is immutable", "Replace it with one that is not")
    # The API server names the field "<nil>" for a rule about the whole object.
    fields = sorted({str(each.get("field") or "<nil>") for each in error.causes} - {"<nil>"})
    why = f"the API server finds {', '.join(fields[:3]) or 'the object'} invalid"
    # The operator writes the whole of a status or of a new object, so the user cannot correct it.
    is_ours = error.request.startswith("POST ") or any(e.startswith("status") for e in fields)
    is_fault_of_crd = is_ours and not error.is_secret_write
    return Refusal(Cause.INVALID, why, _APPLY_CRDS if is_fault_of_crd else "Correct that")
