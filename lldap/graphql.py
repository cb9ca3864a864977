"""Documents of one's own, for `Session.graphql(request, write=...)`."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

import orjson

from lldap.classify import Asked
from lldap.documents import MAX_BYTES


@dataclass(frozen=True, slots=True)
class Document:
    """Holds a GraphQL document whose answer is plain JSON. `name` is the field it asks for."""

    name: str
    text: str
    read: Callable[[bytes], object] = orjson.loads
    max_bytes: int = MAX_BYTES
    min_seconds: float = 0.0


@dataclass(frozen=True, slots=True)
class Request:
    """Holds a document with its variables, and what it asks for."""

    document: Document
    variables: Mapping[str, Any]
    asked: Asked
