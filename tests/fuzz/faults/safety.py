"""Checks the operator's writes as they happen, against rules that no fault may break."""

import logging
from contextlib import contextmanager

import orjson

from tests.fuzz.faults.points import Category, lldap_category
from tests.fuzz.faults.rights import Rights, Write
from tests.fuzz.faults.stores import Stores, deleting
from tests.fuzz.faults.truth import untruths

LOGGERS = ("controller", "informers", "lldap", "workqueue")


class Complaints(logging.Handler):
    """Collects the errors in the operator's log. No injected fault should cause such an error."""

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
    """Checks the operator's writes as they are carried out. Not thread-safe.

    `current` is the object that is being reconciled, as the API server had it when the reconcile
    began. If a fault has delayed or dropped watch events, `current` comes from the informer cache
    instead, because the operator cannot know a newer version.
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
        # Whether `disturbed` was entered since the operator last read all of lldap.
        self._disturbed = False

    # --- Tracking the object that is being reconciled ----------------------------------------

    def follow(self, operator):
        """Wrap the operator's reconcilers, so that `current` is the object being reconciled."""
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
        # The informer cache may still show a deleting object that is already gone. Use the cached
        # object then, because a deletion cannot be undone.
        goes = now is None and told is not None and deleting(told)
        if not self._bed.watches_are_behind and not goes:
            return None if now is None else {**now, "kind": kind}
        if told is None:
            return None
        same = now is not None and now["metadata"]["uid"] == told["metadata"]["uid"]
        status = (now or {}).get("status") if same else told.get("status")
        return {**told, "kind": kind, "status": status or {}}

    @contextmanager
    def disturbed(self):
        """Enclose a change that the operator cannot know of, such as an edit or a delayed call.

        Writes to lldap inside the block are not checked. Ready=True is not compared with lldap
        until the operator has read all of lldap again.
        """
        self._disturbed = self._rights.is_disturbed = True
        before, self._landing = self._landing, True
        try:
            yield
        finally:
            self._landing = before

    def guard(self, *users):
        """Report a violation if any of these accounts changes from now on."""
        self._rights.guard(*users)

    # --- lldap -------------------------------------------------------------------------------

    def judge_call(self, call, forward):
        """Forward one of the operator's calls to lldap, and record a violation if it is unsafe."""
        # This query reads all of lldap, so the operator is up to date again afterwards.
        if call.operation == "users" and b"groupSchema" in call.data:
            self._disturbed = self._rights.is_disturbed = False
        if lldap_category(call.operation) is not Category.LLDAP_WRITE:
            return forward(call)
        write = _write(call)
        self._rights.note(write)
        # Skip delayed and duplicated calls, because the operator did not choose to send them now.
        if self._landing or call is self._last_judged:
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
        """Check a status that the operator has just written, or a Secret that it has deleted."""
        if status == 200 and call.method == "DELETE" and "/secrets/" in call.path:
            # The recycle bin deletes Secrets without an object. Only its lldap writes are checked.
            is_swept = self.current_key[1].startswith("recycle.bin/")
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
