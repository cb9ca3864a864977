"""Types for sending a custom GraphQL query with `Session.graphql(request, write=...)`."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

import orjson

from lldap.classify import Asked
from lldap.documents import MAX_BYTES


@dataclass(frozen=True, slots=True)
class Document:
    """A custom GraphQL query or mutation, whose response is parsed as plain JSON by default.

    `name` is the top-level field that the document selects.
    """

    name: str
    text: str
    read: Callable[[bytes], object] = orjson.loads
    max_bytes: int = MAX_BYTES
    min_seconds: float = 0.0


@dataclass(frozen=True, slots=True)
class Request:
    """A GraphQL document with its variables. `asked` is used to classify the request's errors."""

    document: Document
    variables: Mapping[str, Any]
    asked: Asked
