"""Checks that the operator writes nothing in a steady state, even with many objects."""

import math
from dataclasses import dataclass

from controller.api import DRY_RUN_ANNOTATION, PAUSED_ANNOTATION
from lldap.bulk import SMALL_DIRECTORY, USERS_TOGETHER
from tests.support.accounts import attributes, reference
from tests.support.bed import Bed
from tests.support.directory import Directory

RESYNC_SECONDS = 660.0
RESYNCS = 3
ATTRIBUTES = 20


@dataclass(frozen=True, slots=True)
class Rest:
    """The requests that the operator made during resyncs in which nothing had changed."""

    objects: int
    accounts: int
    """The number of accounts in lldap, including the operator's own."""
    missing: int
    """The number of LldapUsers that have no account, because they are paused or in dry-run."""
    api_writes: list[tuple[str, str]]
    mutations: list[str]
    queries: int

    @property
    def good(self):
        """Whether the operator wrote nothing, and read lldap in batches instead of per object.

        A resync makes one bulk read, and one request that checks lldap's private key. A run without
        any query also fails, because then no resync has read lldap.
        """
        quiet = not self.api_writes and not self.mutations
        per_resync = _queries_of_bulk_read(self.accounts, self.missing) + 1
        return quiet and 0 < self.queries <= per_resync * RESYNCS

    def __str__(self):
        return (
            f"rest: {self.objects} objects over {RESYNCS} resyncs: {len(self.api_writes)} writes "
            f"to Kubernetes, {len(self.mutations)} mutations in lldap, {self.queries} queries"
        )


def _queries_of_bulk_read(accounts, missing):
    """Return the number of requests in the steps that the docstring of `lldap.bulk` lists.

    The search for other accounts takes one request, because `fill` creates no large group.
    """
    if accounts + missing <= SMALL_DIRECTORY:
        return 1
    known = math.ceil(accounts / USERS_TOGETHER)
    # An account that lldap did not have at the last read may exist now, and have a large photo.
    # So those ids are requested in batches that begin with one id, and then double.
    growing = 0
    while missing > 0:
        missing -= min(2**growing, USERS_TOGETHER)
        growing += 1
    search = 1
    groups_and_schema = 1
    return known + growing + search + groups_and_schema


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
    directory = Directory(bed)
    created = sum(directory.has_user(f"user-{number}") for number in range(users))
    queries = len(bed.operations())
    return Rest(made, created + 1, users - created, bed.api_writes(), bed.mutations(), queries)
