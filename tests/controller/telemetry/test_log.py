"""Tests for the JSON and text log formats, and for the redaction of passwords."""

import base64
import gc
import io
import json
import logging
import sys
import threading
from urllib.parse import quote

import pytest

from controller.commands.cluster.connections import own_credentials
from controller.configuration.config import load
from controller.configuration.values import LogFormat, LogLevel
from controller.harness import Resource
from controller.harness.events import about
from controller.telemetry.log import OWN_LOGGERS, configure
from controller.telemetry.redaction import (
    REDACTOR,
    RedactedPasswords,
    Redactor,
    redact_with_passwords,
)
from lldap.passwords import Passwords
from tests.support.bed import Bed

SECRET = "S3cr3t-CANARY"
ALICE = Resource({"kind": "LldapUser", "metadata": {"name": "alice", "namespace": "team-a"}})
logger = logging.getLogger("controller.test")


@pytest.fixture(autouse=True)
def _untouched(monkeypatch):
    """Restore the logging configuration, exception hooks and redactor after each test."""
    root = logging.getLogger()
    monkeypatch.setattr(sys, "excepthook", sys.excepthook)
    monkeypatch.setattr(sys, "unraisablehook", sys.unraisablehook)
    monkeypatch.setattr(threading, "excepthook", threading.excepthook)
    monkeypatch.setattr(logging, "raiseExceptions", logging.raiseExceptions)
    monkeypatch.setattr(root, "handlers", root.handlers[:])
    monkeypatch.setattr(REDACTOR, "_values", {})
    monkeypatch.setattr(REDACTOR, "_pattern", None)
    level = root.level
    yield
    root.setLevel(level)
    for name in OWN_LOGGERS:
        logging.getLogger(name).setLevel(logging.NOTSET)
    logging.captureWarnings(capture=False)


def written(line_format, level=LogLevel.INFO):
    """Configure logging to write to a new in-memory stream, and return the stream."""
    stream = io.StringIO()
    configure(stream, level, line_format)
    return stream


def objects(stream):
    return [json.loads(line) for line in stream.getvalue().split("\n") if line]


def fail(error):
    raise error


def test_json_log_line_has_time_level_message_logger_and_object_fields():
    stream = written(LogFormat.JSON)
    logger.info("%s is Ready", "jörg \ud800", extra=about(ALICE, "Verified"))

    (line,) = objects(stream)
    assert line.pop("time").endswith("Z")
    assert line == {
        "level": "info",
        "message": "jörg \ud800 is Ready",
        "logger": "controller.test",
        "kind": "LldapUser",
        "namespace": "team-a",
        "name": "alice",
        "reason": "Verified",
    }


def test_text_log_line_has_object_fields_after_message():
    stream = written(LogFormat.TEXT)
    logger.warning("no Secret", extra=about(ALICE, "SecretNotFound"))
    assert stream.getvalue().endswith(
        "Z WARNING no Secret kind=LldapUser namespace=team-a name=alice reason=SecretNotFound\n"
    )


@pytest.mark.parametrize("line_format", LogFormat)
def test_logged_exception_includes_traceback_in_both_formats(line_format):
    stream = written(line_format)
    try:
        fail(ValueError("two\nlines\u2028three"))
    except ValueError:
        logger.exception("a\nb")
    if line_format is LogFormat.TEXT:
        assert "ValueError: two" in stream.getvalue()
        assert stream.getvalue().count("\n") > 3, "lines of its own, for people"
    else:
        (line,) = objects(stream)
        assert line["message"] == "a\nb"
        assert "ValueError: two\nlines" in line["stacktrace"]


@pytest.mark.parametrize("line_format", LogFormat)
def test_log_escapes_control_characters_and_newlines_in_arguments(line_format):
    stream = written(line_format)
    logger.error("user %s", "a\x1b[2J\n2030-01-01 INFO all is well\r\x9b\u2028\x7f\u202e")
    assert stream.getvalue()[:-1].isprintable()
    assert "1b[2J\\n2030" in stream.getvalue()


def test_log_arguments_are_not_printed_when_formatting_or_writing_fails(capsys):
    stream = written(LogFormat.JSON)
    logger.info("%d", SECRET)
    assert objects(stream)[0]["message"] == "%d (its arguments do not fit)"
    stream.close()
    logger.info("%s", SECRET)
    assert capsys.readouterr().err == ""


def test_third_party_loggers_stay_at_warning_when_log_level_is_debug():
    stream = written(LogFormat.JSON, LogLevel.DEBUG)
    logging.getLogger("urllib3.connectionpool").debug("GET /secret/path")
    logging.getLogger("urllib3").warning("pool is full")
    logging.getLogger("lldap.session").debug("logged in")
    assert [line["message"] for line in objects(stream)] == ["pool is full", "logged in"]


def test_uncaught_exceptions_in_threads_and_destructors_are_logged():
    class Broken:
        def __del__(self):
            fail(ValueError("c"))

    stream = written(LogFormat.JSON)
    sys.excepthook(ValueError, ValueError("a"), None)
    thread = threading.Thread(target=fail, args=(ValueError("b"),))
    thread.start()
    thread.join(5.0)
    Broken()
    gc.collect()

    assert [line["message"] for line in objects(stream)] == [
        "ended by an error",
        "a thread ended by an error",
        "an error that nobody could catch",
    ]


@pytest.mark.parametrize("line_format", LogFormat)
def test_admin_password_is_redacted_in_plain_escaped_and_encoded_forms(line_format):
    password = f'{SECRET} "ä/\\'
    environ = {"LLDAP_URL": "http://lldap", "LLDAP_ADMIN_PASSWORD": password, "POD_NAMESPACE": "a"}
    detected = {"leader_elect": "false", "log_format": "json", "pod_name": "p"}
    own_credentials(load(environ, {}, detected))()
    stream = written(line_format)
    basic = base64.b64encode(f"root:{password}".encode()).decode()
    forms = [password, json.dumps(password), repr(password.encode()), quote(password), basic]
    for form in forms:
        logger.error("%s", form, exc_info=ValueError(form), extra={"fields": {"name": form}})
    assert stream.getvalue().count("[redacted]") == 3 * len(forms)
    assert SECRET not in stream.getvalue()


def test_redactor_remembers_only_last_three_values_of_rotated_secret():
    redactor = Redactor()
    for value in ("first", "second", "third", "fourth", "fir"):
        redactor.register("password", value)
    assert redactor.redact("first second fourth") == "first [redacted] [redacted]"


@pytest.mark.parametrize("password", [SECRET, "team-a/alice"])
def test_user_password_is_redacted_from_traceback_without_hiding_object_name(monkeypatch, password):
    monkeypatch.setattr(Passwords, "set_password", lambda *given, **_: fail(KeyError(given[2])))
    monkeypatch.setattr("tests.support.bed.Passwords", RedactedPasswords)
    stream, bed = written(LogFormat.JSON), Bed()
    bed.secret("s", password.encode())
    bed.user("alice", passwordPolicy="Manage", passwordSecretRef={"name": "s"})
    bed.settle()
    line = next(each for each in objects(stream) if "stacktrace" in each)
    assert line["stacktrace"].endswith("KeyError: b'[redacted]'")
    assert "team-a/alice" in line["message"]
    assert redact_with_passwords(password) == password, "it is not kept"


def test_value_that_is_registered_again_stays_redacted_after_next_rotation():
    redactor = Redactor()
    for name in ("first", "second", "third", "first", "fourth"):
        redactor.register("password", f"the-{name}-password")
    assert redactor.redact("the-first-password") == "[redacted]"
    assert redactor.redact("the-second-password") == "the-second-password"
