"""Sets the Ready condition for a status that is written in the middle of a reconcile.

A reconciler may set Ready to False or Unknown. Only the harness sets Ready to True.
"""

import datetime
from typing import Literal

from controller.api.reasons import Reason
from controller.harness import Resource, set_condition
from controller.harness.conditions import READY


def mark_progressing(
    resource: Resource, status: Literal["False", "Unknown"], message: str, now: datetime.datetime
) -> None:
    """Set Ready to the reason Progressing, to show that the reconcile has not finished yet."""
    set_condition(resource, READY, status, Reason.PROGRESSING, message, now=lambda: now)
