"""Carries out the faults of a plan when their points come."""

from tests.fuzz.faults.points import Points
from tests.fuzz.faults.ways import HTML, database_busy, status_body

TIMEOUT_SECONDS = 9.0  # more than CALL_SECONDS of a bed


class Crash(BaseException):
    """The operator's process ends here: no error, so that nothing of the product catches it."""


class Injector:
    """Numbers points and does what the plan says at them. One thread.

    `hit` are the faults that happened. While the operator crashes, no call of it goes out.
    """

    def __init__(self, world):
        self.points = Points()
        self.hit = []
        self.world = world
        self.crashing = False
        self._faults = {}

    def arm(self, faults):
        """From now on calls are points, with these faults at them."""
        self._faults = {fault.at: fault for fault in faults}
        self.points.armed = True

    @property
    def left(self):
        """Faults whose point has not come."""
        return list(self._faults.values())

    def fault_at(self, label, category):
        """Count the point; the fault for it, if there is one. Raises Crash while crashing."""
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
        """Pass a call on, or do something else."""
        fault = self.fault_at(label, category)
        return forward() if fault is None else self.do(fault, way, forward)

    def do(self, fault, way, forward):
        """Do what the fault says with a call."""
        return DEEDS[fault.do](self, fault, way, forward)

    def crash(self):
        """End the operator's process here."""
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
    """No answer in time, and the call takes effect when the operator has moved on."""
    injector.world.advance(TIMEOUT_SECONDS)
    injector.world.later(fault.seconds, forward)
    raise way.late()


def _crash_late(injector, fault, _way, forward):
    """The operator is stopped with the call in hand, which takes effect in its successor's term."""
    injector.world.later(fault.seconds, forward)
    injector.crash()


def _twice(_injector, _fault, _way, forward):
    """Something on the way sends the request again and passes on the second answer."""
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
    """lldap's database takes nothing for a moment, and the call is not carried out."""
    return way.answer(*database_busy(fault.do, fault.at.split(" ")[1]))


def _answered(status, body, content_type):
    """Somebody answers so in the server's stead: without the call, and after it was done."""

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
"""What can be done at a call. Lists and watch events have deeds of their own: see transports."""
