"""Sets Ready in the middle of a reconcile. Only the harness ever sets it to True."""

import datetime
from typing import Literal

from controller.api.reasons import Reason
from controller.harness import Resource, set_condition
from controller.harness.conditions import READY


def mark_progressing(
    resource: Resource, status: Literal["False", "Unknown"], message: str, now: datetime.datetime
) -> None:
    """Say in a status that is stored early that the reconcile has not ended."""
    set_condition(resource, READY, status, Reason.PROGRESSING, message, now=lambda: now)
