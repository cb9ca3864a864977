"""Helpers that pause and relabel objects, and that block or count the operator's status writes."""

from controller.api import INSTANCE_LABEL
from tests.support.kubebed import on_write


def pause(bed, kind, name):
    bed.annotate(kind, name, "paused")
    bed.settle()


def go_on(bed, kind, name):
    bed.annotate(kind, name, "paused", None)
    bed.settle()


def relabel(bed, name, label, kind="LldapUser"):
    bed.merge(kind, name, {"metadata": {"labels": {INSTANCE_LABEL: label}}})
    bed.settle()


def refuse_statuses(bed, answer):
    """Fail the operator's status writes from now on with `answer`, a response or an exception."""
    bed.api_transport.before = on_write(answer, part="/status")


def take_statuses(bed):
    """Remove the fault hooks from the operator's transport, so that status writes succeed again."""
    bed.api_transport.before = lambda _call: None
    bed.api_transport.after = lambda _call, _status: None


def status_writes(bed):
    return sum(path.endswith("/status") for _, path in bed.api_writes())


def condition(bed, name="alice"):
    """Return the Ready condition of the named LldapUser as a dict."""
    conditions = bed.get("LldapUser", name)["status"]["conditions"]
    return next(c for c in conditions if c["type"] == "Ready")
