"""All workloads, by name. Importing a module registers what is in it."""

from tests.faults.workload import REGISTRY, Workload
from tests.faults.workloads import (
    attributes,
    claims,
    deletions,
    disasters,
    generated,
    groups,
    instances,
    memberships,
    nesting,
    offboarding,
    passwords,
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
    "memberships",
    "nesting",
    "offboarding",
    "passwords",
    "revocations",
    "sessions",
    "sharing",
    "starts",
    "successors",
    "users",
]
