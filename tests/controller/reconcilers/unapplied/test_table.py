"""Tests each way to take access away against each reason for which an object can be unready.

Either the access ends, or the status of the object that takes it away says that this change is not
applied. An unrelated error message alone does not say so.
"""

import itertools

import pytest

from controller.api.reasons import Reason
from tests.controller.reconcilers.unapplied.obstacles import NO_ROW_NEEDED, OBSTACLES
from tests.controller.reconcilers.unapplied.ways import WAYS
from tests.controller.reconcilers.unapplied.world import World
from tests.support.setups import DEFAULTS, ONE_ADMIN


def cells():
    for obstacle, (name, way) in itertools.product(OBSTACLES, WAYS.items()):
        cases = [(DEFAULTS, way.kind), (ONE_ADMIN, way.kind)]
        # Also put the obstacle on the other objects that the access depends on. One setup is enough
        # for that, and an outage affects those objects anyway.
        if not obstacle.is_outage and obstacle.reason is not Reason.VERIFIED:
            cases += [(DEFAULTS, kind) for kind in way.others]
        for setup, kind in cases:
            if kind in obstacle.kinds and name not in obstacle.cannot_meet:
                label = f"{name}/{kind} {obstacle.reason} ({obstacle.name})-{setup}"
                yield pytest.param(setup, name, obstacle, kind, id=label)


def test_each_reason_of_an_unready_object_has_a_row_for_each_of_its_kinds():
    unready = {
        (kind.kind, reason)
        for reason in Reason
        for kind in reason.kinds
        if reason.rule.ready != "True"
    }
    covered = {(kind, each.reason) for each in OBSTACLES for kind in each.kinds}
    assert unready - covered == NO_ROW_NEEDED.keys()


@pytest.mark.slow
@pytest.mark.sampled(every=16, ci=12)
@pytest.mark.parametrize(("setup", "name", "obstacle", "kind"), list(cells()))
# This step is a multiple of `ci`, so that CI runs each case that `make test` runs.
@pytest.mark.short(every=60)
def test_access_ends_or_status_says_that_the_change_is_not_applied(setup, name, obstacle, kind):
    way = WAYS[name]
    world = World(setup, obstacle.home)
    way.give(world)
    world.wait()
    assert way.has_access(world)

    obstacle.arrange(world, kind)
    world.wait()
    reasons = {world.reason(kind)}
    earlier_message = world.message(way.kind)
    way.take(world)
    world.wait()
    reasons.add(world.reason(kind))

    if not way.has_access(world):
        assert obstacle.is_outage or obstacle.reason in reasons
        return
    assert obstacle.reason in reasons
    assert name in (obstacle.blocks if kind == way.kind else obstacle.blocks_others)
    if world.reason(way.kind) is None and "LeftAlone" in world.bed.events.reasons():
        # A deleted object has no status any more, so a Warning event reports what stays in lldap.
        return
    # An object that no operator has taken over has no finalizer, and is deleted at once.
    message = world.message(way.kind) or earlier_message
    note = message.partition("Not applied to lldap yet: ")[2]
    assert way.note in note or (obstacle.says and obstacle.says in message), message
    assert "…" not in message
