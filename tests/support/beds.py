"""Helpers for tests in which several operators share an API server, an lldap, or both."""

from tests.support.bed import Bed


class SecondOperatorBed(Bed):
    """A test bed for a second operator, which uses the clock and servers of the bed `first`.

    `caller` is the name under which the second operator's requests appear in lldap's log.
    """

    def __init__(self, first, caller, *, api=None, lldap=None, options=None, **settings):
        """Start the second operator, and pass `options` to `Bed.start`.

        Pass another bed as `api` or `lldap` to use that bed's server instead of the one in `first`.
        """
        servers, directory = api or first, lldap or first
        self.caller = caller
        self.clock, self.random, self.stretch = first.clock, first.random, first.stretch
        self.api, self.admin = servers.api, servers.admin
        self.lldap = directory.lldap
        self._settings = settings
        self.start(**(options or {}))


def another_lldap():
    """Return a bed whose lldap was installed later than a default bed's, and so has other uuids."""
    bed = Bed(seed=2)
    bed.clock.advance(77)
    bed.lldap.reinstall()
    bed.start()
    return bed


def settle(*beds):
    """Step the operators of all `beds` until all are idle, without advancing the clock."""
    for _ in range(2000):
        # Build a list, because `any` would stop a generator at the first busy bed.
        busy = [bed.step() for bed in beds]
        if not any(busy):
            return
    raise AssertionError("the operators do not come to rest")


def run(seconds, *beds, step=5.0):
    """Advance the clock that `beds` share by `seconds`, and settle them after each `step`."""
    settle(*beds)
    passed = 0.0
    while passed < seconds:
        beds[0].clock.advance(step)
        passed += step
        settle(*beds)
