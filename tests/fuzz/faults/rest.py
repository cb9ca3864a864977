"""Checks that the operator writes nothing in a steady state, even with many objects."""

from dataclasses import dataclass

from controller.api import DRY_RUN_ANNOTATION, PAUSED_ANNOTATION
from lldap.bulk import USERS_TOGETHER
from tests.support.accounts import attributes, reference
from tests.support.bed import Bed

RESYNC_SECONDS = 660.0
RESYNCS = 3
ATTRIBUTES = 20


@dataclass(frozen=True, slots=True)
class Rest:
    """The requests that the operator made during resyncs in which nothing had changed."""

    objects: int
    users: int
    api_writes: list[tuple[str, str]]
    mutations: list[str]
    queries: int

    @property
    def good(self):
        """Whether the operator wrote nothing, and read lldap in batches instead of per object.

        A resync may make four queries, and one more for each full batch of accounts. A run without
        any query also fails, because then no resync has read lldap.
        """
        quiet = not self.api_writes and not self.mutations
        per_resync = 4 + self.users // USERS_TOGETHER
        return quiet and 0 < self.queries <= per_resync * RESYNCS

    def __str__(self):
        return (
            f"rest: {self.objects} objects over {RESYNCS} resyncs: {len(self.api_writes)} writes "
            f"to Kubernetes, {len(self.mutations)} mutations in lldap, {self.queries} queries"
        )


def fill(bed, users, groups):
    """Create objects of all four kinds.

    Every tenth user has a password, and a few users are paused or in dry-run.
    """
    bed.secret("pw", b"a good password")
    for number in range(ATTRIBUTES):
        target = "User" if number % 4 else "Group"
        kind = ("String", "Integer", "DateTime")[number % 3]
        bed.schema(f"attribute-{number}", target, kind, isList=number % 2 == 0)
    for number in range(groups):
        values = attributes(attribute_0=["x", "y"]) if number % 3 == 0 else []
        bed.group(f"Group-{number}", "team-b" if number % 2 else "team-a", attributes=values)
    for number in range(users):
        secret = {"passwordPolicy": "Manage", "passwordSecretRef": reference()}
        more = secret if number % 10 == 0 else {}
        values = attributes(attribute_1=["007"], attribute_5=["2024-05-01T12:00:00+02:00"])
        annotation = {3: PAUSED_ANNOTATION, 4: DRY_RUN_ANNOTATION}.get(number % 100)
        annotations = {annotation: "true"} if annotation else {}
        bed.user(f"user-{number}", attributes=values, annotations=annotations, **more)
        bed.membership(f"user-{number}", f"Group-{number * 2 % groups}")


def at_rest(objects):
    """Create about `objects` objects, let them converge, and record three resyncs' requests."""
    bed = Bed()
    groups = objects // 10
    users = (objects - groups - ATTRIBUTES) // 2
    fill(bed, users, groups)
    bed.settle(rounds=objects)
    bed.run(700, step=100)
    bed.clear_logs()
    bed.run(RESYNCS * RESYNC_SECONDS, step=220)
    made = ATTRIBUTES + groups + 2 * users
    return Rest(made, users, bed.api_writes(), bed.mutations(), len(bed.operations()))
