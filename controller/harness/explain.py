"""Re-exports `controller.dispatch.errors` under the import path that it had in version 0.1.0."""

from controller.dispatch.errors import (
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
