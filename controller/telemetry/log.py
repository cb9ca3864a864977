"""Log records of the operator: text for people, one JSON object a line for machines.

Libraries other than ours are heard from WARNING on, whatever the level: the Kubernetes client
logs whole answers at DEBUG, Secrets included, and urllib3 every path.
"""

import datetime
import json
import logging
import sys
import threading
from typing import Any, Final, TextIO

from controller.configuration.values import LogFormat, LogLevel
from controller.harness.conditions import CONTROL_CHARACTERS, escape_controls
from controller.harness.events import about
from controller.telemetry.redaction import REDACTOR, redact_with_passwords

__all__ = ["OWN_LOGGERS", "JsonFormatter", "TextFormatter", "about", "configure"]

OWN_LOGGERS: Final = ("controller", "informers", "lldap", "workqueue")

_logger = logging.getLogger(__name__)


class JsonFormatter(logging.Formatter):
    """One JSON object a line: time, level, message, logger, then the record's fields."""

    def format(self, record: logging.LogRecord) -> str:
        """The line, without its end."""
        line = {
            "time": _time_of(record),
            "level": record.levelname.lower(),
            "message": _message_of(record),
            "logger": record.name,
            **_fields_of(record),
        }
        if record.exc_info:
            line["stacktrace"] = redact_with_passwords(self.formatException(record.exc_info))
        text = json.dumps(line, ensure_ascii=False)  # which escapes only those below the space
        return CONTROL_CHARACTERS.sub(lambda found: f"\\u{ord(found[0]):04x}", text)


class TextFormatter(logging.Formatter):
    """Time, level, message, fields as key=value; a traceback on lines of its own."""

    def format(self, record: logging.LogRecord) -> str:
        """The lines, without the last one's end."""
        fields = "".join(f" {k}={v}" for k, v in _fields_of(record).items())
        head = f"{_time_of(record)} {record.levelname:<7} {_message_of(record)}{fields}"
        trace = (
            redact_with_passwords(self.formatException(record.exc_info)) if record.exc_info else ""
        )
        return "\n".join(escape_controls(line) for line in (head, *trace.split("\n")) if line)


def _message_of(record: logging.LogRecord) -> str:
    """The message; what logging itself says of arguments that do not fit would quote them."""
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
    """Send all logging to `stream`, and errors that nobody catches as well.

    Once, at the start of a process; takes the place of whatever was configured before.
    """
    logging.raiseExceptions = False  # it would print the arguments of what cannot be written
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
