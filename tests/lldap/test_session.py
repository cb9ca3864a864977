"""Tests the logins, retries, deadlines and thread safety of `Session`."""

import base64
import threading
from concurrent.futures import Future
from dataclasses import replace

import pytest

from lldap import (
    BadAnswer,
    ConnectionFailed,
    Credentials,
    Forbidden,
    LldapError,
    LoginRefused,
    OutcomeUnknown,
)
from lldap.classify import REGISTER_FINISH
from lldap.errors import RegistrationOutdated
from tests.lldap.crowd import together
from tests.lldap.session_bed import (
    EXPIRED,
    GRAPHQL,
    OK,
    READ,
    START,
    WRITE,
    ScriptedTransport,
    advancing,
    failed,
    json_answer,
    session_of,
    text_answer,
)
from tests.support.clock import FakeClock

CANARY = "S3cr3t-CANARY-é"


class Recorded:
    """A metrics stub that records each observed call and login."""

    def __init__(self):
        self.calls = []
        self.logins = []

    def observe_call(self, operation, outcome, seconds):
        self.calls.append((operation, outcome, seconds))

    def observe_login(self, outcome):
        self.logins.append(outcome)


def test_session_logs_in_on_first_call_and_reuses_token():
    transport = ScriptedTransport(OK)
    session = session_of(transport)
    assert session.generation == 0
    for _ in range(3):
        assert session.graphql(*READ) == {"users": []}
    assert [sent.json for sent in transport.logins] == [
        {"username": "Admin", "password": "password"}
    ]
    assert [(sent.path, sent.token, sent.max_bytes) for sent in transport.calls] == [
        (GRAPHQL, "token-1", 77)
    ] * 3
    assert session.generation == 1


def test_session_renews_token_and_retries_call_after_401():
    transport = ScriptedTransport(OK, EXPIRED, OK)
    session = session_of(transport)
    session.graphql(*READ)
    assert session.graphql(*READ) == {"users": []}
    assert [sent.token for sent in transport.calls] == ["token-1", "token-1", "token-2"]


def test_call_raises_forbidden_when_renewed_token_also_gets_401():
    transport = ScriptedTransport(EXPIRED)
    session = session_of(transport)
    with pytest.raises(Forbidden):
        session.graphql(*READ)
    assert len(transport.logins) == 2
    assert len(transport.calls) == 2


def test_session_accepts_very_long_token_that_is_not_a_jwt():
    login = json_answer({"token": "of-an-account-in-many-groups" * 4000})
    transport = ScriptedTransport(OK, logins=(login,))
    assert session_of(transport).graphql(*READ) == {"users": []}


@pytest.mark.parametrize(
    "login",
    [
        json_answer({}),
        json_answer({"token": ""}),
        json_answer({"token": "with\r\nX-Header: 1"}),
        json_answer({"token": "é"}),
        json_answer([]),
        text_answer("<html>Welcome</html>", 200, "text/html"),
        text_answer("", 200),
    ],
)
def test_login_fails_when_response_has_no_valid_token(login):
    transport = ScriptedTransport(OK, logins=(login,))
    with pytest.raises(BadAnswer):
        session_of(transport).graphql(*READ)
    assert transport.calls == []


def test_session_rereads_password_for_each_login():
    passwords = iter(["old", "new"])
    transport = ScriptedTransport(EXPIRED, OK)
    session = session_of(transport, credentials=lambda: Credentials("admin", next(passwords)))
    session.graphql(*READ)
    assert [sent.json["password"] for sent in transport.logins] == ["old", "new"]


def test_password_registration_is_retried_after_token_expired():
    transport = ScriptedTransport(EXPIRED, json_answer({"server_data": "x"}))
    session = session_of(transport)
    answer = session.post(START, {"username": "bob"}, authenticated=True, write=True)
    assert answer == {"server_data": "x"}


def test_persistent_401_from_one_endpoint_renews_token_only_once():
    transport = ScriptedTransport(lambda sent: EXPIRED if sent.path == START else OK)
    session = session_of(transport)
    for _ in range(5):
        with pytest.raises(Forbidden):
            session.post(START, {}, authenticated=True, write=True)
    assert len(transport.logins) == 2
    assert session.graphql(*READ) == {"users": []}


def test_expired_token_is_still_renewed_after_earlier_forbidden_call():
    transport = ScriptedTransport(EXPIRED, EXPIRED, OK, EXPIRED, OK)
    session = session_of(transport)
    with pytest.raises(Forbidden):
        session.post(START, {}, authenticated=True, write=True)
    for _ in range(2):
        assert session.graphql(*READ) == {"users": []}
    assert len(transport.logins) == 3


def test_outdated_registration_after_new_login_does_not_stop_later_renewals_of_the_token():
    outdated = text_answer("Authentication error: `Please restart the password change`", 401)
    transport = ScriptedTransport(EXPIRED, outdated, EXPIRED, json_answer({}))
    session = session_of(transport)
    with pytest.raises(RegistrationOutdated):
        session.post(REGISTER_FINISH, {}, authenticated=True, write=True)
    assert session.post(REGISTER_FINISH, {}, authenticated=True, write=True) == {}
    assert len(transport.logins) == 3


@pytest.mark.parametrize("status", [400, 401, 403, 404, 500])
def test_session_asks_again_whether_lldap_ends_sessions_after_one_error_status(status):
    """Only lldap's own refusal of the refresh token would be repeated for the same login."""
    claims = base64.urlsafe_b64encode(b'{"user": "admin", "refresh_token_hash": 1}').decode()
    refreshed = json_answer({"token": f"header.{claims}.signature"})
    transport = ScriptedTransport(text_answer("not now", status), refreshed)
    session = session_of(transport)
    assert [session.ends_sessions_itself() for _ in range(2)] == [False, True]
    assert len(transport.logins) == 1


# Threads


def test_concurrent_logins_send_one_request_and_all_get_login_refused(monkeypatch):
    joined = threading.Semaphore(0)

    class CountedFuture(Future):
        def result(self, timeout=None):
            joined.release()
            return super().result(timeout)

    def refuse(_):
        assert all(joined.acquire(timeout=20.0) for _ in range(19))
        return text_answer("`Authentication error`", 401)

    monkeypatch.setattr("lldap.session.Future", CountedFuture)
    transport = ScriptedTransport(OK, logins=(refuse,))
    results = together(20, session_of(transport).login)
    assert [type(result) for result in results] == [LoginRefused] * 20
    assert len(transport.logins) == 1


def test_concurrent_calls_that_get_401_renew_token_only_once():
    transport = ScriptedTransport(lambda sent: OK if sent.token == "token-2" else EXPIRED)
    session = session_of(transport)
    session.login()
    results = together(20, lambda: session.graphql(*READ))
    assert results == [{"users": []}] * 20
    assert len(transport.logins) == 2


def test_next_login_succeeds_after_keyboard_interrupt_during_login():
    def interrupt(_):
        raise KeyboardInterrupt

    session = session_of(ScriptedTransport(OK, logins=(interrupt, json_answer({"token": "t"}))))
    with pytest.raises(KeyboardInterrupt):
        session.login()
    assert session.login().generation == 1


# Writes


def test_write_is_not_retried_after_connection_or_server_error():
    for fault in (
        ConnectionFailed("refused"),
        OutcomeUnknown("reset"),
        text_answer("bad gateway", 502),
        text_answer("", 200),
        failed("odd"),
    ):
        transport = ScriptedTransport(fault)
        with pytest.raises(LldapError):
            session_of(transport).graphql(*WRITE)
        assert len(transport.calls) == 1


def test_before_write_hook_is_called_for_writes_but_not_reads():
    asked = []
    clock = FakeClock()
    session = session_of(ScriptedTransport(OK), clock, before_write=asked.append)
    session.graphql(*READ)
    session.post("/auth/opaque/login/start", {}, authenticated=False, write=False)
    assert asked == []
    session.graphql(*WRITE)
    session.post(START, {}, authenticated=True, write=True)
    assert asked == [8.0, 8.0]


# Deadlines


def test_logins_and_retry_each_get_the_whole_timeout():
    clock = FakeClock()
    token = json_answer({"token": "token"})
    transport = ScriptedTransport(
        advancing(clock, 2.0, EXPIRED), OK, logins=(advancing(clock, 1.0, token),)
    )
    session_of(transport, clock).graphql(*READ)
    assert [sent.timeout for sent in transport.sent] == [8.0] * 4


# Metrics, secrecy and slow servers


def test_metrics_record_outcome_of_each_call_and_login():
    clock, metrics = FakeClock(), Recorded()
    transport = ScriptedTransport(advancing(clock, 0.5, OK), failed("odd"))
    session = session_of(transport, clock, metrics=metrics)
    session.graphql(*READ)
    with pytest.raises(LldapError):
        session.graphql(*WRITE)
    assert metrics.calls == [("users", "ok", 0.5), ("deleteUser", "Unclassified", 0.0)]
    assert metrics.logins == ["ok"]


def test_reprs_and_errors_contain_neither_password_nor_token():
    credentials = Credentials("admin", CANARY)
    token = json_answer({"token": "S3cr3t-TOKEN"})
    echo = text_answer(f"{CANARY} S3cr3t-TOKEN", 500)
    transport = ScriptedTransport(echo, logins=(token, echo))
    session = session_of(transport, credentials=lambda: credentials)
    seen = [repr(credentials), repr(session.login()), repr(token)]
    for attempt in (lambda: session.graphql(*READ), session.renew):
        with pytest.raises(LldapError) as caught:
            attempt()
        error = caught.value
        while error is not None:
            seen.append(f"{error!r}{error.__dict__}")
            error = error.__cause__ or error.__context__
    assert not [text for text in seen if "S3cr3t" in text]


def test_http_408_retries_read_once_but_never_write():
    busy = text_answer("", 408)
    assert session_of(ScriptedTransport(busy, OK)).graphql(*READ) == {"users": []}
    for call, replies in ((READ, [busy, busy, OK]), (WRITE, [busy, OK])):
        with pytest.raises(BadAnswer):
            session_of(ScriptedTransport(*replies)).graphql(*call)


def test_login_keeps_normal_timeout_when_query_has_longer_timeout():
    transport = ScriptedTransport(OK)
    session_of(transport, call_seconds=2.0).graphql(replace(READ[0], min_seconds=300.0), *READ[1:])
    assert [each.timeout for each in transport.sent] == [2.0, 300.0]
