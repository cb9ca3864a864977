"""Checks that a mass deletion is recycled and any other is final, independently of the operator.

The checks apply while LLDAP_RECYCLE_BIN_SECONDS is not set, except that a lock-out must never be
planned too late. They count in the API server's history of all objects, which no crash of the
operator can erase.
"""

import datetime
import math
from collections import Counter
from itertools import product
from typing import NamedTuple

from tests.fuzz.faults.stores import labelled
from tests.fuzz.faults.truth import is_virtual
from tests.fuzz.shrinking import MINUTE, is_mass_loss

QUIET_SECONDS = 3
LONGEST_WAIT_SECONDS = 30
DELAY_SECONDS = 5 * MINUTE
BIN_SECONDS = 7 * 24 * 60 * MINUTE


class _Life(NamedTuple):
    """An LldapUser or LldapGroup. `deleted` is infinite as long as nobody has deleted it."""

    manifest: tuple
    claims: set
    created: float
    deleted: float


def against_final_deletion(bed, obj):
    """Yield the reasons why the entry of the deleted `obj` must not be deleted for good now."""
    if bed.operator.settings.recycle_bin_seconds is not None:
        return
    own, lives = _life(obj), _lives_beside(bed, obj)
    if _is_mass_deletion(own, lives):
        yield "it is part of a mass deletion"
    # The operator cannot wait for a deletion of which a lagging watch has not told it.
    known = [own] if bed.watches_are_behind else lives
    last = max(each.deleted for each in known if each.deleted < math.inf)
    if bed.clock.now().timestamp() < min(last + QUIET_SECONDS, own.deleted + LONGEST_WAIT_SECONDS):
        yield "more deletions may follow"


def against_recycling(bed, obj, values):
    """Yield the reasons why the entry of `obj` must not get these values of the recycle bin.

    The delay begins with this write, because an outage can keep the operator from making it sooner.
    """
    settings, words = bed.operator.settings, dict(value.split(" ", 1) for value in values)
    is_default = settings.recycle_bin_seconds is None
    delay = max(settings.deletion_delay_seconds, DELAY_SECONDS if is_default else 0)
    if _seconds(words["lock-out-at"]) > math.ceil(bed.clock.now().timestamp() + delay):
        yield "the lock-out is planned for after the end of the delay"
    if not is_default:
        return
    own = _life(obj)
    if not _is_mass_deletion(own, _lives_beside(bed, obj)):
        yield "it is not part of a mass deletion"
    if _seconds(words["lock-out-at"]) < own.deleted + DELAY_SECONDS:
        yield "a mass deletion keeps access for five minutes"
    if _seconds(words["delete-at"]) < own.deleted + BIN_SECONDS:
        yield "a mass deletion stays in the recycle bin for seven days"


def _is_mass_deletion(own, lives):
    """Return whether the namespace shrank by enough in some minute that includes this deletion."""
    living = [each for each in lives if each.deleted == math.inf]
    replaced = [
        old
        for old in lives
        if old not in living
        and any(new.claims & old.claims and new.manifest != old.manifest for new in living)
    ]
    lost = [each for each in lives if each not in living and each not in replaced]
    # An object and its replacement are one object that was always there.
    heirs = [new for new in living if any(new.claims & old.claims for old in replaced)]
    spans = [
        (e.manifest[0], -math.inf if e in heirs else e.created, e.deleted) for e in living + lost
    ]
    for first, last in product({each.deleted for each in lost}, repeat=2):
        before = Counter(kind for kind, created, deleted in spans if created <= first <= deleted)
        after = Counter(kind for kind, created, deleted in spans if created <= last < deleted)
        if first <= own.deleted <= last <= first + MINUTE and is_mass_loss(before, after):
            return True
    return False


def _lives_beside(bed, obj):
    """Return all LldapUsers and LldapGroups that the namespace of `obj` has ever had."""
    stores = bed.safety.stores
    newest = {
        each["metadata"]["uid"]: {**each, "kind": kind}
        for kind in ("LldapUser", "LldapGroup")
        for each in stores.ever(kind)
        if each["metadata"]["namespace"] == obj["metadata"]["namespace"]
    }
    return [
        _life(each)
        for uid, each in newest.items()
        if labelled(each) and not is_virtual(each)
        # An object that is gone without a deletion time had no finalizer, and so no lldap entry.
        if "deletionTimestamp" in each["metadata"] or stores.by_uid(uid)
    ]


def _life(obj):
    metadata, spec = obj["metadata"], obj["spec"]
    name = spec["username" if obj["kind"] == "LldapUser" else "displayName"].lower()
    deleted = metadata.get("deletionTimestamp")
    return _Life(
        manifest=(obj["kind"], metadata["name"], name),
        claims={(obj["kind"], each) for each in (name, spec.get("email")) if each},
        created=_seconds(metadata["creationTimestamp"]),
        deleted=_seconds(deleted) if deleted else math.inf,
    )


def _seconds(text):
    return datetime.datetime.fromisoformat(text).timestamp()
