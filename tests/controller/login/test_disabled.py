"""Tests when a user counts as disabled, and which LldapUser is recorded as the cause."""

from dataclasses import replace
from datetime import UTC, datetime

import pytest

from controller.access.lockout import seems_locked_out
from controller.access.specs import disabled_address
from controller.harness import Resource
from controller.kubernetes.resource import may_be_disabled
from controller.login.disabled import disabled_by, disabled_reason, inherited_lock_out
from tests.controller.login.facts import SET, facts


def alice(spec, status=None):
    return Resource({"metadata": {"uid": "alice-uid"}, "spec": spec, "status": status})


@pytest.mark.parametrize(
    ("spec", "word", "is_guarded", "expected"),
    [
        ({}, "disabled=earlier", False, ("earlier", "earlier")),
        ({}, "disabled=alice-uid", True, ("", "")),
        ({}, "", True, ("", "")),
        ({"disabled": False}, "disabled=earlier", True, ("", "")),
        ({"disabled": True}, "disabled=earlier", False, ("", "alice-uid")),
        ({"disabled": True}, "", True, ("", "alice-uid")),
        ({"disabled": True}, "", False, ("", "")),
    ],
)
def test_lock_out_is_inherited_from_earlier_object_unless_spec_sets_disabled(
    spec, word, is_guarded, expected
):
    account = facts("Ignore", f"revoked {word}".strip(), SET).user
    account, user = replace(account, email=disabled_address("alice")), alice(spec)
    inherited = inherited_lock_out(user, account)
    assert (inherited, disabled_by(user, account, inherited, is_guarded=is_guarded)) == expected


@pytest.mark.parametrize(
    ("spec", "status", "reason", "is_queued", "is_indexed"),
    [
        ({}, {}, None, False, False),
        ({"disabled": False}, {}, None, False, False),
        ({"disabled": True}, {}, "Disabled", True, True),
        ({}, {"disabledBy": "earlier"}, "Disabled", True, True),
        ({"disabled": False}, {"disabledBy": "earlier"}, None, True, True),
        ({"expiresAt": "2030-01-01"}, {}, "Expired", True, True),
        ({"expiresAt": "2030-01-02"}, {}, None, False, True),
    ],
)
def test_may_be_disabled_is_true_for_every_disabled_or_expired_user(
    spec, status, reason, is_queued, is_indexed
):
    user, now = alice(spec, status), datetime(2030, 1, 1, tzinfo=UTC)
    assert disabled_reason(user, now) == reason
    assert (may_be_disabled(user, now), may_be_disabled(user)) == (is_queued, is_indexed)


@pytest.mark.parametrize(
    ("record", "expected"), [(f"revoked date={SET}", True), (None, True), ("revoking", False)]
)
def test_replaced_email_counts_as_locked_out_unless_lock_out_is_in_progress(record, expected):
    account = replace(facts("Ignore", record, SET).user, email=disabled_address("alice"))
    assert seems_locked_out(account) is expected
