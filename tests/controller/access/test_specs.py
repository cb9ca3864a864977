"""When an earlier object's spec.disabled holds, and whom the record names for it."""

from dataclasses import replace

import pytest

from controller.access.specs import disabled_address, disabled_by, inherited_lock_out
from tests.controller.access.test_decision import obj
from tests.controller.login.facts import SET, facts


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
def test_the_cause_of_a_lock_out(spec, word, is_guarded, expected):
    account = facts("Ignore", f"revoked {word}".strip(), SET).user
    account, user = replace(account, email=disabled_address("alice")), obj("alice", **spec)
    inherited = inherited_lock_out(user, account)
    assert (inherited, disabled_by(user, account, inherited, is_guarded=is_guarded)) == expected
