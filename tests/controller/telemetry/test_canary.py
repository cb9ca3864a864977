"""Tests that failures leak no password into logs, events, statuses, metrics or API requests."""

import logging

import orjson
import pytest
from prometheus_client import generate_latest

from controller.api import API_VERSION, KINDS
from controller.telemetry.log import OWN_LOGGERS, JsonFormatter, TextFormatter
from informers import RawResponse
from lldap.passwords import Passwords
from sandbox.lldap.exchange import Response
from sandbox.lldap.faults import lose_answer, lose_request, on, refuse
from tests.controller.telemetry.leaks import forms_of
from tests.support.bed import ADMIN_PASSWORD, Bed

CANARY = "S3cr3t-CANARY-é"
ANOTHER = "An0ther-CANARY-ß"


OPERATIONS = (
    "/auth/simple/login",
    "/auth/opaque/register/start",
    "/auth/opaque/register/finish",
    "/auth/opaque/v07/login/start",
    "/auth/opaque/login/start",
    "createUser",
    "updateUser",
    "user",
    "users",
)


class Log(logging.Handler):
    """A log handler that collects every record in both JSON and text format."""

    def __init__(self):
        super().__init__(logging.DEBUG)
        self.text = []
        self._forms = (JsonFormatter(), TextFormatter())

    def emit(self, record):
        self.text += [form.format(record) for form in self._forms]


@pytest.fixture
def log():
    handler = Log()
    loggers = [logging.getLogger(name) for name in OWN_LOGGERS]
    levels = [logger.level for logger in loggers]
    for logger in loggers:
        logger.addHandler(handler)
        logger.setLevel(logging.DEBUG)
    yield handler
    for logger, level in zip(loggers, levels, strict=True):
        logger.removeHandler(handler)
        logger.setLevel(level)


def secrets():
    found = forms_of(CANARY) | forms_of(ANOTHER) | forms_of(ADMIN_PASSWORD)
    assert all(len(form) >= 8 for form in found)
    return found


def told(bed, log):
    """Return the operator's log, events, statuses, metrics and API requests, each as text."""
    objects = [bed.admin.get(f"/apis/{API_VERSION}/{kind.plural}") for kind in KINDS]
    statuses = [obj.get("status") for found in objects for obj in found["items"]]
    return {
        "log": "\n".join(log.text),
        "events": repr(bed.events.seen),
        "status": orjson.dumps(statuses).decode() + repr(statuses),
        "metrics": generate_latest(bed.metrics.registry).decode(),
        "api": "\n".join(
            f"{answered.call.path} {answered.call.query} {answered.call.body!r}"
            for answered in bed.api_transport.calls
        ),
    }


def assert_clean(bed, log):
    for where, text in told(bed, log).items():
        leaked = [form for form in secrets() if form in text]
        assert not leaked, f"{where} has {leaked}"


MANAGED = {
    "passwordPolicy": "Manage",
    "passwordSecretRef": {"name": "alice", "key": "password"},
}


def make_user(bed, value=None):
    bed.secret("alice", value or CANARY.encode())
    bed.user("alice", **MANAGED)


def echo(status, content_type="text/plain"):
    """Return a hook that echoes the request and the passwords, as a debugging proxy might."""

    def hook(call, _forward):
        said = f"cannot serve {call.data.decode(errors='replace')} {CANARY} {ADMIN_PASSWORD}"
        if content_type == "application/json":
            return Response.of_json(status, {"errors": [{"message": "no"}], "echo": said})
        return Response(status, [("content-type", content_type)], said.encode())

    return hook


FAULTS = {
    "500": echo(500),
    "502": echo(502, "text/html"),
    "401": echo(401),
    "400": echo(400),
    "409": echo(409),
    "200": echo(200),
    "json": echo(200, "application/json"),
    "refused": refuse,
    "lost request": lose_request,
    "lost answer": lose_answer,
}


@pytest.mark.parametrize("fault", FAULTS)
@pytest.mark.sampled(every=4)
def test_passwords_do_not_leak_when_lldap_fails_or_echoes_requests(fault, log):
    bed = Bed()
    bed.lldap.hooks += [on(operation, FAULTS[fault], times=4) for operation in OPERATIONS]
    make_user(bed)
    bed.run(3)
    bed.secret("alice", ANOTHER.encode())
    bed.user("alice", email="other@example.org", **MANAGED)
    bed.run(4000, step=100)
    assert_clean(bed, log)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert bed.login("alice", ANOTHER) == 200


@pytest.mark.parametrize(
    ("value", "reason"),
    [
        (CANARY.encode() * 400, "PasswordRejected"),
        (CANARY.encode() + b"\xff", "PasswordRejected"),
        (CANARY.encode() + b"\n", "Verified"),
    ],
)
def test_oversized_non_utf8_or_newline_terminated_password_does_not_leak(value, reason, log):
    bed = Bed()
    make_user(bed, value)
    bed.run(3)
    assert bed.ready("LldapUser", "alice")[1] == reason
    assert_clean(bed, log)


def status_that_quotes(code):
    message = f"the Secret is {CANARY}"
    body = {"kind": "Status", "code": code, "reason": "Invalid", "message": message}
    return RawResponse(code, {}, orjson.dumps(body))


SECRET_ANSWERS = {
    "half": lambda: RawResponse(200, {}, b'{"data":{"password":"' + CANARY.encode()),
    "no base64": lambda: RawResponse(
        200,
        {},
        orjson.dumps(
            {"metadata": {"uid": "1", "resourceVersion": "1"}, "data": {"password": CANARY}}
        ),
    ),
    "no metadata": lambda: RawResponse(
        200, {}, orjson.dumps({"data": {"password": "UzNjcjN0LUNBTkFSWS3DqQ=="}})
    ),
    "400": lambda: status_that_quotes(400),
    "422": lambda: status_that_quotes(422),
    "500": lambda: status_that_quotes(500),
    "text": lambda: RawResponse(200, {}, CANARY.encode()),
}


@pytest.mark.parametrize("answer", SECRET_ANSWERS)
def test_password_does_not_leak_from_malformed_or_error_response_to_secret_read(answer, log):
    bed = Bed()
    make_user(bed)

    def before(call):
        return SECRET_ANSWERS[answer]() if call.path.endswith("/secrets/alice") else None

    bed.api_transport.before = before
    bed.run(10)
    assert bed.ready("LldapUser", "alice")[0] == "False"
    assert_clean(bed, log)
    bed.api_transport.before = lambda _call: None
    bed.run(2000, step=50)
    assert bed.ready("LldapUser", "alice")[0] == "True"


def test_password_does_not_leak_when_operator_raises_internal_error(log, monkeypatch):
    def broken(_self, _user, password, *_, **__):
        return password + None

    monkeypatch.setattr(Passwords, "set_password", broken)
    monkeypatch.setattr(Passwords, "has_password", broken)
    bed = Bed()
    make_user(bed)
    bed.run(3)
    assert bed.ready("LldapUser", "alice") == ("False", "InternalError")
    assert "TypeError" in "\n".join(log.text)
    assert_clean(bed, log)


def test_password_in_last_applied_annotation_of_secret_is_not_cached(log):
    bed = Bed()
    make_user(bed)
    bed.admin.patch(
        "/api/v1/namespaces/team-a/secrets/alice",
        {"metadata": {"annotations": {"kubectl.kubernetes.io/last-applied-configuration": CANARY}}},
        content_type="application/merge-patch+json",
    )
    bed.run(3)
    assert_clean(bed, log)
    assert CANARY not in repr(bed.operator.secrets.lister.list())
