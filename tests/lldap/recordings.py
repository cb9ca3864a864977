"""Loads requests and responses recorded from a real lldap on SQLite, PostgreSQL and MariaDB."""

import re
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import orjson

from lldap import Answer
from lldap.classify import Asked

DATA = Path(__file__).parent.parent / "data"
DATABASES = ("sqlite", "postgresql", "mariadb")

_FIRST_FIELD = re.compile(r"\{\s*(?:\w+:)?(\w+)")


@dataclass(frozen=True)
class Exchange:
    """One recorded request to lldap and its response."""

    case: str
    path: str
    body: Any
    status: int
    content_type: str | None
    answered: Any

    @property
    def answer(self):
        if isinstance(self.answered, str):
            return Answer(self.status, self.content_type or "", self.answered.encode())
        return Answer(self.status, self.content_type or "", orjson.dumps(self.answered))

    @property
    def asked(self):
        """The request's operation and its user, group or attribute, for classifying errors."""
        if self.path != "/api/graphql":
            body = self.body if isinstance(self.body, dict) else {}
            return Asked(self.path, user=body.get("username"))
        if not isinstance(self.body, dict):
            return Asked("")
        found = _FIRST_FIELD.search(self.body["query"])
        operation = found[1] if found else ""
        variables = self.body.get("variables") or {}
        return Asked(operation, **dict(_things(operation, variables)))


def exchanges(database):
    recorded = orjson.loads((DATA / "lldap" / f"lldap-0.6.3-{database}.json").read_bytes())
    return [
        Exchange(
            one["case"],
            one["request"]["path"],
            one["request"]["body"],
            one["status"],
            one["content_type"],
            one["body"],
        )
        for one in recorded
    ]


def exchange(case, database="sqlite"):
    return next(one for one in exchanges(database) if one.case == case)


def _things(operation, variables):
    of_group = "roup" in operation and "User" not in operation
    found = []
    for name, value in variables.items():
        plain = value.get("id") if isinstance(value, dict) else value
        if name == "n":
            found.append(("attribute", plain))
        elif name == "g" or (name == "i" and of_group):
            found.append(("group", plain))
        elif name in {"i", "u"}:
            found.append(("user", plain))
    return found
