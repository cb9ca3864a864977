"""Defines the state machine of the password record, which lists the allowed changes of stage.

The stages SETTING and REVOKING are written before the password is changed in lldap, so the next
reconcile can resume after a crash.
"""

import enum
from dataclasses import replace
from typing import Final

from controller.login.record import PasswordRecord, Stage


class Transition(enum.Enum):
    """An event that moves the password record from one stage to another."""

    BEGIN_RESET = enum.auto()
    SEND_FIRST = enum.auto()
    VERIFY_FIRST = enum.auto()
    """The first password, which is in the Secret, was verified against lldap."""
    INVALIDATE_FIRST = enum.auto()
    """The first password, which is in the Secret, has stopped working."""
    GIVE_UP = enum.auto()
    """An interrupted first password is abandoned, because the person may have set their own."""
    WITHDRAW_FIRST = enum.auto()
    WITHDRAW_RESET = enum.auto()
    OVERTAKE_RESET = enum.auto()
    """A pending reset is dropped, because the password was changed after the reset began."""
    LOSE_TRACK = enum.auto()
    """The operator can no longer tell whether the person has changed the password.

    Either an upgrade to lldap 0.6.3 has given the password a new date, or the generated password
    has failed for an unknown cause.
    """
    MANAGE = enum.auto()
    BEGIN_LOCK_OUT = enum.auto()
    CONFIRM_LOCK_OUT = enum.auto()
    CLEAR_LOCK_OUT = enum.auto()
    """The recorded lock-out no longer holds in lldap, for example because an admin undid it."""
    ENABLE_AS_NEW = enum.auto()
    """The account is enabled. It had no password before its lock-out, and the policy sets none."""
    ENABLE_FOR_FIRST = enum.auto()
    ENABLE_FOR_RESET = enum.auto()
    """The account is enabled, and its password is reset.

    The lock-out was interrupted, or a person who was still logged in may have set a password during
    it. The reset replaces that password and revokes the person's tokens.
    """
    ENABLE_WITHOUT_PASSWORD = enum.auto()
    ENABLE_AS_FOUND = enum.auto()
    """The account is enabled without a reset, although the person may know its password."""


# In these sets of stages, None stands for an account without a password record. For example, the
# account was adopted, or an earlier operator release created it.
_ANY: Final = frozenset({None, *Stage})
_LOCKED: Final = frozenset({None, Stage.REVOKING, Stage.REVOKED})
_WITHOUT_FIRST: Final = frozenset(
    {None, Stage.NONE, Stage.DUE, Stage.RESET, Stage.SETTING, Stage.MANAGED, Stage.LOST}
)

# This table maps each transition to the stages in which it is allowed, and to the stage that it
# leads to. A new account starts at NONE or DUE without a transition. If lldap before 0.6.3 fails
# to store a first password, the record goes from SETTING back to its previous value, also without a
# transition.
TRANSITIONS: Final[dict[Transition, tuple[frozenset[Stage | None], Stage]]] = {
    Transition.BEGIN_RESET: (_ANY, Stage.RESET),
    Transition.SEND_FIRST: (_WITHOUT_FIRST, Stage.SETTING),
    Transition.VERIFY_FIRST: (_ANY, Stage.FIRST),
    Transition.INVALIDATE_FIRST: (_ANY, Stage.OWN),
    Transition.GIVE_UP: (frozenset({Stage.SETTING}), Stage.UNKNOWN),
    Transition.WITHDRAW_FIRST: (frozenset({Stage.DUE}), Stage.NONE),
    Transition.WITHDRAW_RESET: (frozenset({Stage.RESET, Stage.SETTING}), Stage.UNKNOWN),
    Transition.OVERTAKE_RESET: (frozenset({Stage.RESET}), Stage.OWN),
    Transition.LOSE_TRACK: (
        frozenset({Stage.NONE, Stage.DUE, Stage.RESET, Stage.FIRST, Stage.LOST}),
        Stage.UNKNOWN,
    ),
    Transition.MANAGE: (_ANY, Stage.MANAGED),
    Transition.BEGIN_LOCK_OUT: (_ANY, Stage.REVOKING),
    Transition.CONFIRM_LOCK_OUT: (frozenset({Stage.REVOKING}), Stage.REVOKED),
    Transition.CLEAR_LOCK_OUT: (_LOCKED, Stage.UNKNOWN),
    Transition.ENABLE_AS_NEW: (_LOCKED, Stage.NONE),
    Transition.ENABLE_FOR_FIRST: (_LOCKED, Stage.DUE),
    Transition.ENABLE_FOR_RESET: (_LOCKED, Stage.RESET),
    Transition.ENABLE_WITHOUT_PASSWORD: (_LOCKED, Stage.LOST),
    Transition.ENABLE_AS_FOUND: (_LOCKED, Stage.UNKNOWN),
}


def advance(
    record: PasswordRecord | None, transition: Transition, *, date: str = "", was: str = ""
) -> PasswordRecord:
    """Return the password record after the transition.

    Fields that do not depend on the stage, such as `by`, `resets` and `key`, are kept. Raises
    ValueError if TRANSITIONS does not allow the transition from the record's stage.
    """
    sources, stage = TRANSITIONS[transition]
    source = record.stage if record else None
    if source not in sources:
        raise ValueError(f"{transition.name} cannot follow the stage {source}")
    record = record or PasswordRecord(stage)
    secret = record.secret if was == Stage.FIRST else ""
    if stage not in _LOCKED:
        record = replace(record, sessions="", disabled_by="")
    return replace(record, stage=stage, date=date, was=was, secret=secret, since=0)
