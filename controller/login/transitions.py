"""Every way in which the password record goes from one stage to another.

The record is written before the call that it describes, so the next reconcile can go on after a
crash at any point.
"""

import enum
from dataclasses import replace
from typing import Final

from controller.login.record import PasswordRecord, Stage


class Transition(enum.Enum):
    """Why the record is written."""

    BEGIN_RESET = enum.auto()
    SEND_FIRST = enum.auto()
    VERIFY_FIRST = enum.auto()  # The Secret's password works.
    INVALIDATE_FIRST = enum.auto()  # The Secret's password has stopped working.
    GIVE_UP = enum.auto()  # The person may have a password by now.
    WITHDRAW_FIRST = enum.auto()
    WITHDRAW_RESET = enum.auto()
    OVERTAKE_RESET = enum.auto()  # The account has a password that is newer than the record.
    LOSE_TRACK = enum.auto()  # lldap has begun to show dates, or a failed proof shows nothing.
    MANAGE = enum.auto()
    BEGIN_LOCK_OUT = enum.auto()
    CONFIRM_LOCK_OUT = enum.auto()
    CLEAR_LOCK_OUT = enum.auto()  # An admin or an earlier release has enabled the account.
    ENABLE_AS_NEW = enum.auto()  # The account never had a password, and is to get none.
    ENABLE_FOR_FIRST = enum.auto()
    ENABLE_FOR_RESET = enum.auto()  # A session may have set a password, and may still be open.
    ENABLE_WITHOUT_PASSWORD = enum.auto()
    ENABLE_AS_FOUND = enum.auto()  # The password may have outlasted the lock-out.


# None is an account without a record: one that was adopted, or is from an earlier release.
_ANY: Final = frozenset({None, *Stage})
_LOCKED: Final = frozenset({None, Stage.REVOKING, Stage.REVOKED})
_WITHOUT_FIRST: Final = frozenset(
    {None, Stage.NONE, Stage.DUE, Stage.RESET, Stage.SETTING, Stage.MANAGED, Stage.LOST}
)

# The operator creates an account at NONE or DUE. A first password that lldap refuses takes the
# record from SETTING back to what it was.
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
    """Return the record after a transition. Its author, its resets and its key stay.

    Raises ValueError for a transition that the table lacks, before anything is written.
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
