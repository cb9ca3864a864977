"""Sets up a namespace with people, deletes some of them, and reports what became of them."""

from controller.api.names import FLUX_LABEL
from controller.ownership.recyclestate import recycle_state
from tests.controller.reconcilers.recyclebin.helpers import USER
from tests.support.access import groups_of
from tests.support.bed import Bed
from tests.support.directory import Directory

CHOSEN = "what the person chose"
FLUX = {"labels": {FLUX_LABEL: "people"}}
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


def with_ann(tool=FLUX, others=0, spec=(), **settings):
    """Return a bed on which ann has chosen a password, and was added to `choir` in the web UI."""
    bed, _ = firm(others, **settings)
    bed.group("staff")
    bed.user("ann", groups=["staff"], **dict(spec), **tool)
    bed.run(1)
    Directory(bed).make_group("choir", "ann")
    bed.lldap.set_password("ann", CHOSEN)
    bed.run(20, step=10)
    bed.events.seen.clear()
    return bed


def access(bed):
    return bed.login("ann", CHOSEN) == 200, groups_of(bed, "ann")
