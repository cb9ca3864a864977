"""Decides what it shows that the password in the Secret of GenerateOnce does not work."""

from typing import NamedTuple

from controller.login.facts import LoginFacts
from controller.login.record import PasswordRecord, Stage, has_exact_date
from controller.login.transitions import Transition, advance


class FailedVerification(NamedTuple):
    """What happens before the Secret is deleted."""

    record: PasswordRecord | None
    """None: the record stays as it is."""
    warns: bool
    """Whether the Secret may have been edited, so that the first password may still work."""


def decide_failed_verification(facts: LoginFacts, digest: str | None) -> FailedVerification:
    """`digest` is that of the password that failed, or None if the Secret holds none."""
    is_edited = digest is not None and facts.status.hash not in {None, digest}
    is_in_use = facts.stage is Stage.FIRST
    if digest is None or is_edited or _is_date_conclusive(facts):
        return FailedVerification(None, is_edited or is_in_use)
    if facts.stage is Stage.OWN or (facts.status.hash and _describes_last_verification(facts)):
        return FailedVerification(advance(facts.record, Transition.INVALIDATE_FIRST), warns=False)
    if not is_in_use:
        return FailedVerification(None, warns=False)
    return FailedVerification(
        advance(facts.record, Transition.LOSE_TRACK, was=Stage.FIRST), warns=True
    )


def _is_date_conclusive(facts: LoginFacts) -> bool:
    """Return whether lldap's date would show by itself that the person has a new password."""
    has_lost_track = facts.record is not None and facts.record.was == Stage.FIRST
    return has_exact_date(facts.user) and not has_lost_track


def _describes_last_verification(facts: LoginFacts) -> bool:
    """Return whether the record is as new as the status. An older database has an older one."""
    record, version = facts.record, (facts.status.secret or {}).get("resourceVersion")
    if record is None:
        return True
    # The record of release 0.3.0 names no version of the Secret.
    return Stage.FIRST in {record.stage, record.was} and record.secret in {"", version}
