"""The workloads, which are the short scenarios into which faults are injected.

A workload is a generator function with the `@workload()` decorator. The code before its first
`yield` is the setup, and runs without faults. At each later `yield`, the operator runs for a few
seconds. For example, `user_deleted` applies an LldapUser, yields, and deletes the object, so faults
are injected only into the calls from the deletion on. `bed.expect` states the access that a user
must have in the end.

Importing a module adds its workloads to REGISTRY, so import any new module here. Saved plans in
../plans refer to workloads by name, so do not rename the functions. Read users.py first.
"""

from tests.fuzz.faults.workload import REGISTRY, Workload
from tests.fuzz.faults.workloads import (
    attributes,
    claims,
    deletions,
    disasters,
    generated,
    groups,
    instances,
    massdeletions,
    memberships,
    nesting,
    offboarding,
    passwords,
    recyclebin,
    revocations,
    sessions,
    sharing,
    starts,
    successors,
    users,
)

__all__ = [
    "REGISTRY",
    "Workload",
    "attributes",
    "claims",
    "deletions",
    "disasters",
    "generated",
    "groups",
    "instances",
    "massdeletions",
    "memberships",
    "nesting",
    "offboarding",
    "passwords",
    "recyclebin",
    "revocations",
    "sessions",
    "sharing",
    "starts",
    "successors",
    "users",
]
