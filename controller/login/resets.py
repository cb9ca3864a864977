"""Answers each value of the annotation reset-password-at: with a reset, or with the reason why not.

The record has the digests of the last values, and the result of the newest one.
"""

from dataclasses import replace
from typing import Final

from controller.api import PasswordPolicy
from controller.login.facts import LoginFacts
from controller.login.record import PasswordRecord, ResetResult, reset_digest

REMEMBERED_RESETS: Final = 8

UNDONE: Final = (
    "lldap no longer has the record of the last reset, as after a restore of an older database, "
    "so the password from before may work again"
)
_CAUSES: Final = {
    ResetResult.DISABLED: "the account was disabled",
    ResetResult.POLICY: "its value came under another passwordPolicy",
    ResetResult.OLD: "its value was used before, or came with the object",
    ResetResult.INTERRUPTED: "the reset was interrupted",
}
_OTHER_WAYS: Final = {
    PasswordPolicy.MANAGE: (
        "with passwordPolicy Manage, change the Secret instead, and remove the annotation"
    ),
    PasswordPolicy.GENERATE: (
        "with passwordPolicy Generate, delete the Secret instead, and remove the annotation"
    ),
    PasswordPolicy.IGNORE: (
        "it needs passwordPolicy GenerateOnce or InitialOnly, and then a new value"
    ),
}


def decide_result(facts: LoginFacts) -> ResetResult | None:
    """Return what the record has to say of the annotation's value, unless that begins a reset."""
    result, value, status = facts.reset_result, facts.reset_value, facts.status
    if not value:
        return None
    if facts.sets_once and facts.is_first_password_due:
        # That password does what a reset would do. A value that was ignored stays ignored.
        return result or ResetResult.BEGUN
    was_done = status.done_reset == reset_digest(value)
    if result is not None:
        # A write that lldap carries out late can put the record back to the reset's beginning.
        end = ResetResult.DONE if was_done else ResetResult.INTERRUPTED
        return end if result is ResetResult.BEGUN else result
    if was_done and facts.is_reset_undone:
        return ResetResult.UNDONE
    if value == status.reset_at and facts.has_recorded_reset:  # An earlier release has done it.
        return ResetResult.DONE
    refusal = ResetResult.DISABLED if facts.is_disabled else ResetResult.POLICY
    return ResetResult.OLD if facts.sets_once else refusal


def with_result(
    record: PasswordRecord, facts: LoginFacts, result: ResetResult | None
) -> PasswordRecord:
    """Return the record with the result of the annotation's value.

    A value moves to the end whenever it is seen, so one that Git keeps putting back stays known.
    """
    status, value = facts.status, facts.reset_value
    seen = (status.done_reset, facts.observed_reset, value and reset_digest(value))
    digests = [*record.resets, *filter(None, seen)]
    newest = [*dict.fromkeys(reversed(digests))][:REMEMBERED_RESETS]
    return replace(record, resets=(*reversed(newest),), result=result)


def describe_result(facts: LoginFacts, result: ResetResult | None) -> str:
    """Return why the annotation's value has reset nothing, or nothing if that is not so."""
    if result is ResetResult.UNDONE:
        return f"{UNDONE}: run {facts.reset_command()}"
    if result is None or result not in _CAUSES:
        return ""
    # The advice follows from the account as it is now, so that it works whatever the cause was.
    if facts.is_disabled:
        why = "the account is disabled. Enable the account first"
    elif facts.policy in _OTHER_WAYS:
        why = _OTHER_WAYS[facts.policy]
    else:
        why = f"{_CAUSES[result]}. If a reset is still needed, run {facts.reset_command()}"
    return f"The annotation reset-password-at has reset nothing: {why}"
