"""What must hold at every step, whatever fails: looked at as each write of an operator is done."""

import logging
from contextlib import contextmanager

import orjson

from tests.fuzz.faults.points import Category, lldap_category
from tests.fuzz.faults.rights import Rights, Write
from tests.fuzz.faults.stores import Stores, deleting
from tests.fuzz.faults.truth import untruths

LOGGERS = ("controller", "informers", "lldap", "workqueue")


class Complaints(logging.Handler):
    """Errors in the operator's own log: nothing that a test does is unexpected."""

    def __init__(self):
        super().__init__(logging.ERROR)
        self.seen = []

    def emit(self, record):
        cause = record.exc_info[1] if record.exc_info else None
        self.seen.append(f"{record.getMessage()} {cause!r}" if cause else record.getMessage())

    @contextmanager
    def listening(self):
        loggers = [logging.getLogger(name) for name in LOGGERS]
        for logger in loggers:
            logger.addHandler(self)
        try:
            yield
        finally:
            for logger in loggers:
                logger.removeHandler(self)


class Safety:
    """Judges writes as they are carried out. One thread.

    `current` is the object whose pass is under way, as the API server had it when the pass began;
    where watches are behind, as the operator was told of it, for it cannot know better.
    """

    def __init__(self, bed):
        self.violations = []
        self.stores = Stores(bed)
        self.current = None
        self.current_key = ("", "")
        self._bed = bed
        self._rights = Rights(bed, self.stores)
        self._landing = False
        self._last_judged = None
        self._disturbed = False  # since the operator has read all of lldap

    # --- who writes --------------------------------------------------------------------------

    def follow(self, operator):
        """Know which object each pass of this operator is about."""
        reconcilers = operator.pool._reconcilers
        for kind, reconcile in reconcilers.items():
            reconcilers[kind] = self._noting(kind, operator.informers[kind].lister, reconcile)

    def _noting(self, kind, lister, reconcile):
        def noting(key):
            before = self.current, self.current_key
            self.current = self._known(kind, key, lister.get(*key.split("/")))
            self.current_key = (kind, key)
            self._rights.registered.clear()
            self._rights.recorded.clear()
            try:
                return reconcile(key)
            finally:
                self.current, self.current_key = before

        return noting

    def _known(self, kind, key, told):
        now = self.stores.object(kind, key)
        goes = now is None and told is not None and deleting(told)  # nothing else can come of it
        if not self._bed.watches_are_behind and not goes:
            return None if now is None else {**now, "kind": kind}
        if told is None:
            return None
        same = now is not None and now["metadata"]["uid"] == told["metadata"]["uid"]
        status = (now or {}).get("status") if same else told.get("status")
        return {**told, "kind": kind, "status": status or {}}

    @contextmanager
    def disturbed(self):
        """Somebody else acts, or a call lands late: what the operator knows is older."""
        self._disturbed = self._rights.is_disturbed = True
        before, self._landing = self._landing, True
        try:
            yield
        finally:
            self._landing = before

    def guard(self, *users):
        """See Rights.guard."""
        self._rights.guard(*users)

    # --- lldap -------------------------------------------------------------------------------

    def judge_call(self, call, forward):
        """Look at a call of the operator, then let it be carried out."""
        if call.operation == "users" and b"groupSchema" in call.data:  # all of lldap
            self._disturbed = self._rights.is_disturbed = False
        if lldap_category(call.operation) is not Category.LLDAP_WRITE:
            return forward(call)
        write = _write(call)
        self._rights.note(write)
        if self._landing or call is self._last_judged:  # The network may send a call twice.
            return forward(call)
        self._last_judged = call
        wrongs = self._rights.wrongs(write, self.current)
        who = "/".join(self.current_key)
        self.violations += [f"{who}: {write}: {wrong}" for wrong in wrongs]
        response = forward(call)
        if write.operation.endswith("/register/finish"):
            self._rights.registered.add(self._rights.registering)
        self.violations += [f"{who}: {write}: {wrong}" for wrong in self._rights.damages()]
        return response

    # --- the API server ----------------------------------------------------------------------

    def judge_write(self, call, status):
        """Look at a status that was just written, or a Secret that was just deleted."""
        if status == 200 and call.method == "DELETE" and "/secrets/" in call.path:
            is_swept = self.current_key[1].startswith(
                "recycle.bin/"
            )  # Its lldap writes are judged.
            wrongs = (
                () if self._landing or is_swept else self._rights.against_lost_secret(self.current)
            )
            self.violations += [f"{call.path} was deleted, but {wrong}" for wrong in wrongs]
        if status != 200 or call.method != "PATCH" or not call.path.endswith("/status"):
            return
        body = orjson.loads(call.body)
        conditions = (body.get("status") or {}).get("conditions") or []
        ready = next((c for c in conditions if c["type"] == "Ready"), None)
        if ready is None or ready["status"] != "True" or ready["reason"] == "DryRun":
            return
        metadata = body["metadata"]
        obj = self.stores.object(body["kind"], f"{metadata['namespace']}/{metadata['name']}")
        generation = obj["metadata"]["generation"]
        if ready["observedGeneration"] > generation:
            self.violations.append(f"{call.path}: Ready for a generation that is not there yet")
        if ready["observedGeneration"] != generation or self._disturbed or self._landing:
            return
        wrongs = untruths(self.stores, {**obj, "kind": body["kind"]})
        self.violations += [f"{call.path}: Ready is True, but {wrong}" for wrong in wrongs]


def _write(call):
    if call.operation == "/auth/logout":
        return Write(call.operation, {"userId": call.refresh_token().partition("+")[2]})
    body = orjson.loads(call.data)
    variables = body.get("variables") or body
    return Write(call.operation, variables)
