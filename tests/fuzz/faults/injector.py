"""Injects each fault of a plan when the operator makes the call that the fault names."""

from tests.fuzz.faults.points import Points
from tests.fuzz.faults.ways import HTML, database_busy, status_body

# An injected timeout takes longer than the operator's deadline for a call (the bed's CALL_SECONDS).
TIMEOUT_SECONDS = 9.0


class Crash(BaseException):
    """A simulated end of the operator's process.

    It derives from BaseException so that the operator's `except Exception` does not catch it.
    """


class Injector:
    """Numbers the operator's calls and watch events, and injects the planned faults.

    `hit` lists the faults injected so far. After a crash, each further call raises Crash until the
    operator is restarted. This class is not thread-safe.
    """

    def __init__(self, world):
        self.points = Points()
        self.hit = []
        self.world = world
        self.crashing = False
        self._faults = {}

    def arm(self, faults):
        """Start numbering calls and watch events, and inject `faults` from now on."""
        self._faults = {fault.at: fault for fault in faults}
        self.points.armed = True

    @property
    def left(self):
        """The planned faults whose call or watch event has not occurred yet."""
        return list(self._faults.values())

    def fault_at(self, label, category):
        """Count one call or watch event, and return the fault that is planned for it, or None.

        Raise Crash if the operator has crashed and has not been restarted yet.
        """
        if self.crashing:
            raise Crash
        point = self.points.at(label, category)
        if point is None:
            return None
        fault = self._faults.pop(point.address, None)
        if fault is not None:
            self.hit.append(fault)
        return fault

    def carry_out(self, label, category, way, forward):
        """Make a call through `forward`, or inject the fault that is planned for the call."""
        fault = self.fault_at(label, category)
        return forward() if fault is None else self.do(fault, way, forward)

    def do(self, fault, way, forward):
        """Apply `fault` to the call `forward`, and return the response that the operator gets."""
        return DEEDS[fault.do](self, fault, way, forward)

    def crash(self):
        """Simulate the end of the operator's process by raising Crash."""
        self.crashing = True
        raise Crash


def _crash_before(injector, _fault, _way, _forward):
    injector.crash()


def _crash_after(injector, _fault, _way, forward):
    forward()
    injector.crash()


def _refuse(_injector, _fault, way, _forward):
    raise way.lost(sent=False)


def _lose_request(_injector, _fault, way, _forward):
    raise way.lost(sent=True)


def _lose_answer(_injector, _fault, way, forward):
    forward()
    raise way.lost(sent=True)


def _timeout(injector, _fault, way, _forward):
    injector.world.advance(TIMEOUT_SECONDS)
    raise way.late()


def _timeout_done(injector, _fault, way, forward):
    forward()
    injector.world.advance(TIMEOUT_SECONDS)
    raise way.late()


def _late(injector, fault, way, forward):
    """Let the call time out, and deliver it to the server `fault.seconds` later."""
    injector.world.advance(TIMEOUT_SECONDS)
    injector.world.later(fault.seconds, forward)
    raise way.late()


def _crash_late(injector, fault, _way, forward):
    """Crash the operator, and deliver its call to the server `fault.seconds` later."""
    injector.world.later(fault.seconds, forward)
    injector.crash()


def _twice(_injector, _fault, _way, forward):
    """Send the request twice and return the second response, as a retrying proxy would."""
    forward()
    return forward()


def _twice_first(_injector, _fault, _way, forward):
    answer = forward()
    forward()
    return answer


def _half(_injector, _fault, way, forward):
    return way.changed(forward(), lambda body: body[: len(body) // 2])


def _null(_injector, _fault, way, forward):
    return way.changed(forward(), lambda _body: b'{"data":null}')


def _empty(_injector, _fault, way, forward):
    return way.changed(forward(), lambda _body: b"{}")


def _busy(_injector, fault, way, _forward):
    """Respond that lldap's database is locked or deadlocked, without carrying out the call."""
    return way.answer(*database_busy(fault.do, fault.at.split(" ")[1]))


def _answered(status, body, content_type):
    """Return two fault functions that give this response in place of the server's response.

    The first function drops the call. The second lets the server carry out the call first.
    """

    def without(_injector, _fault, way, _forward):
        return way.answer(status, body, content_type)

    def done(_injector, _fault, way, forward):
        forward()
        return way.answer(status, body, content_type)

    return without, done


_TEXT, _JSON = "text/html", "application/json"

_ANSWERS = {
    "500": (500, b"", _TEXT),
    "502": (502, HTML, _TEXT),
    "401": (401, b"", _TEXT),
    "404": (404, b"404 page not found\n", "text/plain"),
    "html": (200, HTML, _TEXT),
    "status-500": (500, status_body(500, "InternalError"), _JSON),
    "status-403": (403, status_body(403, "Forbidden"), _JSON),
    "status-409": (409, status_body(409, "Conflict"), _JSON),
    "status-410": (410, status_body(410, "Expired"), _JSON),
    "status-429": (429, status_body(429, "TooManyRequests"), _JSON),
    "status-503": (503, status_body(503, "ServiceUnavailable"), _JSON),
}

DEEDS = {
    "crash-before": _crash_before,
    "crash-after": _crash_after,
    "crash-late": _crash_late,
    "refuse": _refuse,
    "lose-request": _lose_request,
    "lose-answer": _lose_answer,
    "timeout": _timeout,
    "timeout-done": _timeout_done,
    "late": _late,
    "twice": _twice,
    "twice-first": _twice_first,
    "half": _half,
    "null": _null,
    "empty": _empty,
    "locked": _busy,
    "deadlock": _busy,
    **{name: _answered(*answer)[0] for name, answer in _ANSWERS.items()},
    **{f"{name}-done": _answered(*answer)[1] for name, answer in _ANSWERS.items()},
}
"""The function that injects each fault into a call, by the fault's name.

The faults that apply only to lists or watch events are implemented in transports.py.
"""
