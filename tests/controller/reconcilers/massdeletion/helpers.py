"""Sets up a namespace with people, deletes some of them, and reports what became of them."""

from controller.ownership.recyclestate import recycle_state
from tests.controller.reconcilers.recyclebin.helpers import USER
from tests.support.bed import Bed
from tests.support.directory import Directory

CHOSEN = "what the person chose"
RETAIN = {"deletionPolicy": "Retain"}


def firm(count, **settings):
    """Return a bed with the shipped defaults, and the names of its `count` people."""
    bed = Bed(**settings)
    names = [f"p{number:02}" for number in range(count)]
    for name in names:
        bed.user(name)
    bed.run(1)
    return bed, names


def delete(bed, names, gap=0):
    for name in names:
        bed.delete(USER, name)
        bed.run(gap)


def fates(bed, names):
    """Return a letter for each account: gone for good, in the recycle bin, or kept."""
    mirror = bed.operator.mirror
    return "".join(
        ("b" if recycle_state(mirror.user(name)) else "k") if Directory(bed).has_user(name) else "g"
        for name in names
    )


def stall(bed, kind, monkeypatch):
    (reflector,) = bed.operator.informers[kind].reflectors
    monkeypatch.setattr(reflector, "step", lambda: 1.0)
