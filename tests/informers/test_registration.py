"""Tests of a handler's Registration when notifications are enqueued without an informer."""

import logging
from types import SimpleNamespace

from informers import Registration
from informers.handler import Notification
from informers.reflector import NoMetrics


def test_enqueue_requests_wakeup_only_for_first_pending_notification():
    told, added = [], [Notification("on_add", {}, True)]
    handler = SimpleNamespace(on_add=lambda *_: told.append(registration.has_synced()))
    registration = Registration(handler, "users", NoMetrics(), logging.getLogger())
    assert not registration.enqueue_locked([])
    assert registration.enqueue_locked(added)
    registration.synced_locked()
    assert not registration.enqueue_locked(added)
    registration.step()
    assert told == [False, True]
    registration.stop()
    assert not registration.enqueue_locked(added)
