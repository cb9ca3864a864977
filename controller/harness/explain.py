"""The path that `controller.lifecycle.errors` had in 0.1.0."""

from controller.lifecycle.errors import (
    REFUSALS,
    TABLE,
    Row,
    Text,
    closes_gate,
    explain,
    explain_probe,
    quiet_retries,
    row_of,
)

__all__ = [
    "REFUSALS",
    "TABLE",
    "Row",
    "Text",
    "closes_gate",
    "explain",
    "explain_probe",
    "quiet_retries",
    "row_of",
]
