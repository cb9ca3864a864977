"""Configures the operator's log, as plain text or as one JSON object per line.

Third-party libraries log only at WARNING and above, whatever LOG_LEVEL says. At DEBUG, urllib3
would log every request path, for example.
"""

import datetime
import json
import logging
import sys
import threading
from typing import Any, Final, TextIO

from controller.configuration.values import LogFormat, LogLevel
from controller.harness.conditions import CONTROL_CHARACTERS, escape_controls
from controller.telemetry.redaction import REDACTOR, redact_with_passwords

OWN_LOGGERS: Final = ("controller", "informers", "lldap", "workqueue")

_logger = logging.getLogger(__name__)


class JsonFormatter(logging.Formatter):
    """Formats a log record as one line of JSON with time, level, message, logger and fields."""

    def format(self, record: logging.LogRecord) -> str:
        """Return the record as one line of JSON, with secrets redacted and no trailing newline."""
        line = {
            "time": _time_of(record),
            "level": record.levelname.lower(),
            "message": _message_of(record),
            "logger": record.name,
            **_fields_of(record),
        }
        if record.exc_info:
            line["stacktrace"] = redact_with_passwords(self.formatException(record.exc_info))
        text = json.dumps(line, ensure_ascii=False)
        # json.dumps escapes only the control characters below U+0020, so escape the others here.
        return CONTROL_CHARACTERS.sub(lambda found: f"\\u{ord(found[0]):04x}", text)


class TextFormatter(logging.Formatter):
    """Formats a log record as a line of text with time, level, message and `key=value` fields.

    A traceback follows on separate lines.
    """

    def format(self, record: logging.LogRecord) -> str:
        """Return the record as text, with secrets redacted and no trailing newline."""
        fields = "".join(f" {k}={v}" for k, v in _fields_of(record).items())
        head = f"{_time_of(record)} {record.levelname:<7} {_message_of(record)}{fields}"
        trace = (
            redact_with_passwords(self.formatException(record.exc_info)) if record.exc_info else ""
        )
        return "\n".join(escape_controls(line) for line in (head, *trace.split("\n")) if line)


def _message_of(record: logging.LogRecord) -> str:
    """Return the log record's message, with secrets redacted.

    If the arguments do not fit the format string, leave them out. The logging module's own error
    report would print the arguments, which may contain a secret.
    """
    try:
        message = record.getMessage()
    except Exception:  # noqa: BLE001 -- any __str__ may raise anything
        message = f"{record.msg} (its arguments do not fit)"
    is_own = record.name.partition(".")[0] in OWN_LOGGERS
    return REDACTOR.redact(message) if is_own else redact_with_passwords(message)


def _fields_of(record: logging.LogRecord) -> dict[str, Any]:
    fields = getattr(record, "fields", {})
    return {k: REDACTOR.redact(v) if isinstance(v, str) else v for k, v in fields.items()}


def _time_of(record: logging.LogRecord) -> str:
    moment = datetime.datetime.fromtimestamp(record.created, datetime.UTC)
    return moment.isoformat(timespec="milliseconds").removesuffix("+00:00") + "Z"


def configure(stream: TextIO, level: LogLevel, line_format: LogFormat) -> None:
    """Send all log records, warnings and uncaught exceptions to `stream`.

    Call this once, when the process starts. It replaces the root logger's existing handlers.
    """
    # If a record cannot be written, logging would otherwise print its arguments without redaction.
    logging.raiseExceptions = False
    handler = logging.StreamHandler(stream)
    handler.setFormatter(TextFormatter() if line_format is LogFormat.TEXT else JsonFormatter())
    root = logging.getLogger()
    root.handlers[:] = [handler]
    root.setLevel(logging.WARNING)
    for name in OWN_LOGGERS:
        logging.getLogger(name).setLevel(level.upper())
    logging.captureWarnings(capture=True)
    sys.excepthook = lambda *error: _logger.critical("ended by an error", exc_info=error)
    threading.excepthook = lambda thread: _logger.critical(
        "a thread ended by an error", exc_info=thread.exc_value
    )
    sys.unraisablehook = lambda error: _logger.error(
        "an error that nobody could catch", exc_info=error.exc_value
    )
