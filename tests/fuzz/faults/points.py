"""Labels and numbers the points of a run, which are the operator's calls and watch events."""

import enum
from collections import Counter
from dataclasses import dataclass


class Category(enum.Enum):
    """The type of a call or watch event, which decides the faults that can be injected."""

    LLDAP_READ = "lldap read"
    LLDAP_WRITE = "lldap write"
    API_READ = "api read"
    API_WRITE = "api write"
    LIST = "list"
    WATCH = "watch"
    EVENT = "event"


WRITES = frozenset({Category.LLDAP_WRITE, Category.API_WRITE})


@dataclass(frozen=True, slots=True)
class Point:
    """One call or watch event in a run. Points with the same label are numbered from 1."""

    label: str
    number: int
    category: Category

    @property
    def address(self):
        return f"{self.label}#{self.number}"


class Points:
    """Numbers and records calls and watch events while `armed` is true. Not thread-safe."""

    def __init__(self):
        self.armed = False
        self.passed = []
        self._counts = Counter()

    def at(self, label, category):
        """Record and return the next point with `label`, or return None while `armed` is false."""
        if not self.armed:
            return None
        self._counts[label] += 1
        point = Point(label, self._counts[label], category)
        self.passed.append(point)
        return point


_MUTATIONS = ("create", "update", "delete", "add", "remove")


def lldap_category(operation):
    """Classify an lldap call as a read or a write, by its GraphQL field or its URL path.

    register/start changes nothing in lldap. It still counts as a write here, so that both steps of
    setting a password get the faults and the safety checks for writes.
    """
    write = operation.startswith(_MUTATIONS) or "/register/" in operation or "logout" in operation
    return Category.LLDAP_WRITE if write else Category.LLDAP_READ


_BASES = ("/apis/lldap-operator.lukidoescode.com/v1alpha1/", "/api/v1/", "/apis/")


def short(path):
    """Shorten a path of the API server by removing the API prefix and `namespaces/`."""
    for base in _BASES:
        if path.startswith(base):
            path = path.removeprefix(base)
            break
    return path.removeprefix("namespaces/") if path.count("/") > 1 else path
