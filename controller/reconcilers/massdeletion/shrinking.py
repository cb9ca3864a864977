"""Decides which deletions belong to a mass deletion, without I/O.

A mass deletion is one in which a namespace shrinks, within a minute, by at least three LldapUsers
and LldapGroups, and by at least a quarter of them. Losing every object of one of these kinds is a
mass deletion too, if there were at least three.

All times are the API server's timestamps, in seconds. So the result does not depend on when the
operator gets to reconcile a deletion. An object's *claims* are its name in lldap and its e-mail
address, by which a renamed or corrected object is matched to the deleted one.
"""

import bisect
import math
from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Iterable, Iterator
from typing import Final, NamedTuple

WINDOW_SECONDS: Final = 60.0
FEWEST_OBJECTS: Final = 3
SMALLEST_SHARE: Final = 0.25


class Lifetime(NamedTuple):
    """The identity of one LldapUser or LldapGroup, and when the object was created and deleted."""

    kind: str
    name: str
    lldap_name: str
    email: str = ""
    created: float = -math.inf
    deleted: float = math.inf
    is_dry_run: bool = False

    @property
    def manifest(self) -> tuple[str, str, str]:
        """The values that a new object shares with this one if the same file is applied again."""
        return self.kind, self.name, self.lldap_name

    @property
    def claims(self) -> list[tuple[str, str, str]]:
        """The values that a renamed object, or one with a corrected username, keeps."""
        found = (("name", self.lldap_name), ("email", self.email))
        return [(self.kind, field, value) for field, value in found if value]


def find_mass_deletions(
    living: Collection[Lifetime], deleted: Collection[Lifetime], known: Collection[Lifetime]
) -> set[Lifetime]:
    """Return those of a namespace's `deleted` objects that belong to a mass deletion.

    `known` has the deleted objects that are already known to belong to one. A deletion within a
    minute of such an object continues that mass deletion, unless the object had been applied again
    or replaced by then. Otherwise the end of a prune would be final after a restart.
    """
    objects = _without_replacements(living, deleted)
    spans = list(_shrinking_spans(objects, SMALLEST_SHARE))
    for kind in {each.kind for each in deleted}:
        spans += _shrinking_spans([each for each in objects if each.kind == kind], 1.0)
    found = {*known, *_within(spans, deleted)}
    claimants = _index_claims([*living, *deleted])
    near = []
    for old in found:
        later = (each.created for each in claimants(old) if each.deleted > old.deleted)
        back = min(later, default=math.inf)
        near.append((old.deleted - WINDOW_SECONDS, min(old.deleted + WINDOW_SECONDS, back - 1)))
    return found.union(_within(near, deleted))


def _index_claims(objects: Iterable[Lifetime]) -> Callable[[Lifetime], list[Lifetime]]:
    """Return a function that lists those of `objects` which share a claim with a deleted one.

    An object in dry-run takes nothing over, so it has no claims here.
    """
    by_claim = defaultdict(list)
    for each in objects:
        for claim in () if each.is_dry_run else each.claims:
            by_claim[claim].append(each)
    return lambda old: [each for claim in old.claims for each in by_claim.get(claim, ())]


def _without_replacements(
    living: Collection[Lifetime], deleted: Collection[Lifetime]
) -> list[Lifetime]:
    """Return the objects whose creations and deletions changed the namespace's size.

    A deleted object and the object that replaces it count as one object that was always there. A
    file that is applied again replaces nothing, because it shows that the deletion was a mistake.
    """
    claimants = _index_claims(living)
    replacements: set[Lifetime] = set()
    lost = []
    for old in deleted:
        others = [each for each in claimants(old) if each.manifest != old.manifest]
        replacements.update(others)
        if not others:
            lost.append(old)
    kept = (each._replace(created=-math.inf) if each in replacements else each for each in living)
    return [*kept, *lost]


def _shrinking_spans(objects: Collection[Lifetime], share: float) -> Iterator[tuple[float, float]]:
    """Yield the first and last second of each period in which `objects` shrank by that share.

    The order within one second is unknown. An object that was created in the last second of the
    period makes up for no deletion, because Argo CD may have pruned first. Its own deletion in
    that second does not count either.
    """
    created = sorted(each.created for each in objects)
    deleted = sorted(each.deleted for each in objects if each.deleted < math.inf)
    short_lived = Counter(each.created for each in objects if each.created == each.deleted)
    seconds = sorted(set(deleted))
    for index, first in enumerate(seconds):
        existed = bisect.bisect_right(created, first)
        before = existed - bisect.bisect_left(deleted, first)
        for last in seconds[index : bisect.bisect_right(seconds, first + WINDOW_SECONDS)]:
            arrived = max(existed, bisect.bisect_left(created, last) + short_lived[last])
            after = arrived - bisect.bisect_right(deleted, last)
            if before - after >= max(FEWEST_OBJECTS, before * share):
                yield first, last


def _within(spans: list[tuple[float, float]], deleted: Iterable[Lifetime]) -> Iterator[Lifetime]:
    """Yield the objects that were deleted during one of the periods."""
    ahead = sorted(spans, reverse=True)
    end = -math.inf
    for each in sorted(deleted, key=lambda each: each.deleted):
        while ahead and ahead[-1][0] <= each.deleted:
            end = max(end, ahead.pop()[1])
        if each.deleted <= end:
            yield each
