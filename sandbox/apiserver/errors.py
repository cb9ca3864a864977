"""Builds the API's failure `Status` responses, worded like those of kube-apiserver."""

from __future__ import annotations

import json
from dataclasses import dataclass
from typing import TYPE_CHECKING

from sandbox.apiserver.objects import Value

if TYPE_CHECKING:
    from collections.abc import Sequence

    from sandbox.apiserver.resources import Resource

TOO_OLD_LIST = "The resourceVersion for the provided list is too old."
TOO_OLD_CONTINUE = (
    "The provided continue parameter is too old to display a consistent list result. You can "
    "start a new list without the continue parameter, or use the continue token in this response "
    "to retrieve the remainder of the results. Continuing with the provided token results in an "
    "inconsistent list - objects that were created, modified, or deleted between the time the "
    "first chunk was returned and now may show up in the list."
)
BLOCKED_RULES = (
    "Invalid value: null: some validation rules were not checked because the object was invalid; "
    "correct the existing errors to complete validation"
)


@dataclass(frozen=True, slots=True)
class Cause:
    """One entry of a Status's `details.causes`: a problem and the field that has it."""

    reason: str
    message: str
    field: str

    def as_dict(self) -> dict[str, str]:
        """Return the cause as an entry of `details.causes`."""
        parts = {"reason": self.reason, "message": self.message, "field": self.field}
        return {key: value for key, value in parts.items() if value}


class StatusError(Exception):
    """An API error, which is sent to the client as a failure `Status`."""

    def __init__(
        self,
        code: int,
        reason: str,
        message: str,
        details: dict[str, Value] | None = None,
        retry_after: int = 0,
    ) -> None:
        super().__init__(message)
        self.code = code
        self.reason = reason
        self.message = message
        self.details = details
        self.retry_after = retry_after
        self.metadata: dict[str, Value] = {}

    def status(self) -> dict[str, Value]:
        """Return the `Status` object for the response body."""
        body: dict[str, Value] = {
            "kind": "Status",
            "apiVersion": "v1",
            "metadata": self.metadata,
            "status": "Failure",
            "message": self.message,
        }
        if self.reason:
            body["reason"] = self.reason
        if self.details is not None:
            body["details"] = self.details
        return {**body, "code": self.code}


class DecodeError(ValueError):
    """An object cannot be decoded as its kind.

    The client gets a 400 if it sent the whole object, or a 422 if a patch produced the object.
    """


def quote(value: object) -> str:
    """Format a value as compact JSON for an error message."""
    return json.dumps(value, ensure_ascii=False, separators=(",", ":"))


def invalid_value(field: str, value: object, message: str) -> Cause:
    """Return the cause for an invalid value, quoting the value."""
    return Cause("FieldValueInvalid", f"Invalid value: {quote(value)}: {message}", field)


def required(field: str, message: str = "") -> Cause:
    """Return the cause for a missing required field."""
    return Cause("FieldValueRequired", "Required value" + (message and f": {message}"), field)


def forbidden_value(field: str, message: str) -> Cause:
    """Return the cause for a field that must not be set or changed."""
    return Cause("FieldValueForbidden", f"Forbidden: {message}", field)


def unsupported(field: str, value: object, supported: Sequence[object]) -> Cause:
    """Return the cause for a value that is not among the supported values."""
    listed = ", ".join(quote(each) for each in supported)
    message = f"Unsupported value: {quote(value)}: supported values: {listed}"
    return Cause("FieldValueNotSupported", message, field)


def too_long(field: str, limit: int) -> Cause:
    """Return the cause for a value that exceeds its length limit."""
    return Cause("FieldValueTooLong", f"Too long: may not be more than {limit} bytes", field)


def _details(
    name: str, group: str, kind: str, causes: Sequence[dict[str, str]] = ()
) -> dict[str, Value]:
    parts = {"name": name, "group": group, "kind": kind, "causes": list(causes)}
    return {key: value for key, value in parts.items() if value}


def _about(resource: Resource, name: str) -> str:
    return f"{resource.qualified} {quote(name)}" if name else resource.qualified


def bad_request(message: str) -> StatusError:
    """Return a 400 BadRequest error."""
    return StatusError(400, "BadRequest", message)


def unauthorized() -> StatusError:
    """Return the 401 error for an unknown token."""
    return StatusError(401, "Unauthorized", "Unauthorized")


def forbidden(resource: Resource, name: str, message: str) -> StatusError:
    """Return a 403 Forbidden error."""
    details = _details(name, resource.group, resource.plural)
    return StatusError(
        403, "Forbidden", f"{_about(resource, name)} is forbidden: {message}", details
    )


def terminating(resource: Resource, name: str, namespace: str) -> StatusError:
    """Return the 403 error for creating an object in a terminating namespace."""
    why = f"unable to create new content in namespace {namespace} because it is being terminated"
    error = forbidden(resource, name, why)
    assert error.details is not None
    message = f"namespace {namespace} is being terminated"
    error.details["causes"] = [
        Cause("NamespaceTerminating", message, "metadata.namespace").as_dict()
    ]
    return error


def not_found(resource: Resource, name: str) -> StatusError:
    """Return the 404 error for a missing object."""
    details = _details(name, resource.group, resource.plural)
    return StatusError(404, "NotFound", f"{_about(resource, name)} not found", details)


def method_not_allowed(resource: Resource, verb: str) -> StatusError:
    """Return the 405 error for a verb that the resource does not support."""
    message = f'{verb} is not supported on resources of kind "{resource.qualified}"'
    details = _details("", resource.group, resource.plural)
    return StatusError(405, "MethodNotAllowed", message, details)


def not_acceptable(message: str) -> StatusError:
    """Return the 406 error for an Accept header that cannot be satisfied."""
    return StatusError(406, "NotAcceptable", message)


def already_exists(resource: Resource, name: str, *, deleting: bool) -> StatusError:
    """Return the 409 error for creating an object whose name is taken."""
    prefix = "object is being deleted: " if deleting else ""
    details = _details(name, resource.group, resource.plural)
    message = f"{prefix}{_about(resource, name)} already exists"
    return StatusError(409, "AlreadyExists", message, details)


def conflict(resource: Resource, name: str, message: str, *, kind: bool = False) -> StatusError:
    """Return a 409 Conflict error.

    If `kind` is true, the message names the kind (`Secret`) instead of the resource (`secrets`).
    """
    word = resource.kind if kind else resource.plural
    about = f"{word}.{resource.group}" if resource.group else word
    text = f"Operation cannot be fulfilled on {about} {quote(name)}: {message}"
    return StatusError(409, "Conflict", text, _details(name, resource.group, word))


def modified(resource: Resource, name: str) -> StatusError:
    """Return the 409 error for a write with a stale resourceVersion."""
    message = (
        "the object has been modified; please apply your changes to the latest version and "
        "try again"
    )
    return conflict(resource, name, message)


def apply_conflict(message: str, causes: Sequence[Cause]) -> StatusError:
    """Return the 409 error for an apply that would change fields of other field managers."""
    details = {"causes": [cause.as_dict() for cause in causes]}
    return StatusError(409, "Conflict", message, details)


def expired(message: str) -> StatusError:
    """Return the 410 error for a resourceVersion or continue token that is too old."""
    return StatusError(410, "Expired", message)


def unsupported_media_type(accepted: Sequence[str]) -> StatusError:
    """Return the 415 error for an unsupported Content-Type."""
    listed = ", ".join(accepted)
    message = (
        f"the body of the request was in an unknown format - accepted media types include: {listed}"
    )
    return StatusError(415, "UnsupportedMediaType", message)


def invalid(kind: str, group: str, name: str, causes: Sequence[Cause]) -> StatusError:
    """Return the 422 error for an object that failed validation.

    Duplicate causes appear once in the message, but are all kept in `details.causes`.
    """
    told = list(dict.fromkeys(f"{cause.field}: {cause.message}" for cause in causes))
    listed = told[0] if len(told) == 1 else f"[{', '.join(told)}]"
    about = f"{kind}.{group}" if group else kind
    details = _details(name, group, kind, [cause.as_dict() for cause in causes])
    return StatusError(422, "Invalid", f"{about} {quote(name)} is invalid: {listed}", details)


def unprocessable_patch() -> StatusError:
    """Return the 422 error for a JSON patch that cannot be applied."""
    message = "the server rejected our request due to an error in our request"
    return StatusError(422, "Invalid", message, {})


def version_too_large(asked: int, current: int) -> StatusError:
    """Return the 504 error for a resourceVersion that the server has not reached yet."""
    cause = Cause("ResourceVersionTooLarge", "Too large resource version", "")
    details = {"causes": [cause.as_dict()], "retryAfterSeconds": 1}
    message = f"Timeout: Too large resource version: {asked}, current: {current}"
    return StatusError(504, "Timeout", message, details, retry_after=1)
