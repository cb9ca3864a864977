"""Tests setting and verifying passwords with both OPAQUE versions, also during an upgrade."""

import base64
import json
import traceback

import pytest

from lldap import BadAnswer, Conflict, LldapError, LoginRefused, Refused, Unclassified
from lldap.opaque import InvalidMessage, Version
from lldap.passwords import (
    PasswordNotConfirmed,
    PasswordRejected,
    PasswordWarning,
    UnsupportedServer,
    check_password,
    password_warnings,
)
from sandbox.lldap.exchange import Response
from sandbox.lldap.faults import answer, garble, lose_answer, on, refuse
from tests.lldap.password_bed import PasswordBed

V0_7, V4_0 = Version.V0_7, Version.V4_0
START, FINISH = "/auth/opaque/register/start", "/auth/opaque/register/finish"
PROOF = "/auth/opaque/login/start"
CANARY = "S3cr3t-CANARY-é".encode()
each_version = pytest.mark.parametrize("speaks", list(Version), ids=lambda version: version.name)


@pytest.mark.parametrize(
    ("value", "reason"),
    [
        (b"", "the password is empty"),
        (b"p" * 4097, "the password has 4097 bytes, more than 4096"),
        ("é".encode() * 2048 + b"e", "the password has 4097 bytes, more than 4096"),
        (CANARY + b"\xff", "the password is not UTF-8 text"),
    ],
)
def test_empty_oversized_or_non_utf8_password_is_rejected_before_any_request(value, reason):
    bed = PasswordBed(V0_7)
    with pytest.raises(PasswordRejected) as caught:
        bed.passwords.set_password("alice", value)
    assert str(caught.value) == reason
    assert caught.value.__context__ is None, "a UnicodeDecodeError carries the whole value"
    assert bed.lldap.log == []


@pytest.mark.parametrize(
    ("value", "warnings"),
    [
        (b"eight888", ()),
        ("sieb€n7".encode(), (PasswordWarning.SHORT,)),
        (b"long enough\r\n", (PasswordWarning.TRAILING_NEWLINE,)),
        (b"s\n", (PasswordWarning.TRAILING_NEWLINE, PasswordWarning.SHORT)),
        ("grüne Wiese 42 ❄".encode(), ()),
        (b"long enough\r", (PasswordWarning.TRAILING_NEWLINE,)),
        (b"long\nenough", (PasswordWarning.SEVERAL_LINES,)),
        (b" long enough", (PasswordWarning.OUTER_SPACE,)),
        (b"long enough \n", (PasswordWarning.TRAILING_NEWLINE, PasswordWarning.OUTER_SPACE)),
        ("gru\u0308ne Wiese".encode(), (PasswordWarning.NOT_COMPOSED,)),
        *(
            (f"long{each}enough".encode(), (PasswordWarning.INVISIBLE,))
            for each in "\0\t\x1b\xa0\xad\u200b\u202e\u2028\u3164\ufe0f\ufeff"
        ),
    ],
)
def test_password_warnings_flag_short_passwords_whitespace_and_unusual_characters(value, warnings):
    check_password(value)
    assert password_warnings(value) == warnings


# Setting passwords


@each_version
@pytest.mark.parametrize("password", [b"x", "pässwörd ❄".encode(), b"p" * 4096], ids=len)
def test_user_can_log_in_with_new_password_after_set_password(speaks, password):
    bed = PasswordBed(speaks)
    bed.passwords.set_password("Alice", password)
    assert bed.can_log_in(password)
    assert not bed.can_log_in(password + b"x")
    assert bed.passwords.has_password("ALICE", password)


def test_password_change_takes_four_requests_and_one_argon2_run():
    bed = PasswordBed(V0_7)
    bed.passwords.set_password("alice", b"first")
    bed.lldap.log.clear()
    before = bed.stretch.runs
    bed.passwords.set_password("alice", b"password")
    assert bed.calls() == ["register/start", "register/finish", "login/start", "login/start"]
    assert bed.logins() == 0
    assert bed.stretch.runs == before + 1


@pytest.mark.parametrize("call", range(1, 12))
def test_set_password_succeeds_when_lldap_is_upgraded_between_any_two_requests(call):
    bed = PasswordBed(V0_7)
    bed.before_call(call, bed.lldap.upgrade)
    bed.passwords.set_password("alice", b"password")
    assert bed.can_log_in(b"password")
    assert bed.calls().count("register/finish") <= 2


def test_set_password_registers_again_when_password_is_overwritten_concurrently():
    bed = PasswordBed(V0_7)
    bed.passwords.set_password("alice", b"first")
    bed.before_call(3, lambda: bed.lldap.set_password("alice", "a person's own"))
    bed.passwords.set_password("alice", b"password")
    assert bed.can_log_in(b"password")


def test_set_password_gives_up_after_two_registrations_fail_verification():
    bed = PasswordBed(V0_7)

    def overwrite(call, forward):
        response = forward(call)
        bed.lldap.set_password("alice", "another")
        return response

    bed.lldap.hooks.append(on(FINISH, overwrite, times=9))
    with pytest.raises(PasswordNotConfirmed, match="password of alice"):
        bed.passwords.set_password("alice", b"password")
    assert bed.calls().count("register/finish") == 2


def test_set_password_sends_no_registration_when_opaque_version_is_unsupported():
    bed = PasswordBed(V0_7)
    bed.lldap.hooks.append(on(PROOF, garble(lambda _: b'{"credential_response":"AAAA"}'), times=9))
    with pytest.raises(UnsupportedServer, match=r"neither OPAQUE 0\.7 nor 4\.0"):
        bed.passwords.set_password("alice", b"password")
    assert bed.calls() == ["login/start"] * 4
    assert bed.logins() == 2
    bed.lldap.hooks.clear()
    bed.passwords.set_password("alice", b"password")
    assert bed.can_log_in(b"password"), "it is looked for again"


def with_refused_own_password(speaks):
    """Return a bed whose client has a token, but not the password that its account has now."""
    bed = PasswordBed(speaks)
    bed.lldap.is_before_0_6_4 = True
    bed.session.login()
    bed.lldap.set_password("admin", "rotated password")
    return bed


@pytest.mark.parametrize("speaks", [V0_7, V4_0])
def test_passwords_are_set_and_verified_with_one_refused_login_while_old_token_works(speaks):
    bed = with_refused_own_password(speaks)
    for password in (b"first", b"second"):
        assert bed.passwords.set_password("alice", password) is speaks
        assert bed.can_log_in(password)
        assert bed.passwords.has_password("alice", password)
        assert not bed.passwords.is_misregistered("alice", password)
    assert not bed.passwords.has_password("alice", b"first")
    assert not bed.passwords.has_password("alice", b"\xff")
    assert bed.logins("admin") == 2


def test_misregistered_password_is_detected_while_own_password_is_refused():
    bed = with_refused_own_password(V4_0)
    bed.register_in(V0_7, b"password")
    assert not bed.passwords.has_password("alice", b"password")
    assert bed.passwords.is_misregistered("alice", b"password")


def test_response_without_token_does_not_verify_password_while_own_password_is_refused():
    bed = with_refused_own_password(V0_7)
    bed.passwords.set_password("alice", b"password")
    bed.lldap.hooks.append(answer(Response.of_json(200, {})))
    with pytest.raises(BadAnswer):
        bed.passwords.has_password("alice", b"another password")


def test_set_password_stops_logging_in_as_the_user_once_rotated_password_is_in_file():
    bed = with_refused_own_password(V0_7)
    bed.passwords.set_password("alice", b"first")
    bed.file = "rotated password"
    bed.lldap.log.clear()
    bed.passwords.set_password("alice", b"password")
    assert bed.logins("alice") == 0
    assert bed.can_log_in(b"password")


def test_set_password_raises_login_refused_if_own_password_is_refused_and_there_is_no_token():
    bed = PasswordBed(V0_7)
    bed.file = "mistyped password"
    with pytest.raises(LoginRefused):
        bed.passwords.set_password("alice", b"password")
    assert bed.calls() == []


@pytest.mark.parametrize("fault", [refuse, lose_answer, answer(Response(500))])
def test_set_password_raises_when_register_finish_request_fails(fault):
    bed = PasswordBed(V0_7)
    bed.lldap.hooks.append(on(FINISH, fault))
    with pytest.raises(LldapError):
        bed.passwords.set_password("alice", b"password")
    assert bed.calls("alice") == ["register/start"], "nothing is proved"


BROKEN = {
    "no body": lambda _body, _name: {},
    "truncated": lambda body, name: {**body, name: body[name][:40]},
    "stray characters": lambda body, name: {**body, name: "*" + body[name]},
    "not ASCII": lambda body, name: {**body, name: "é" * 88},
    "no text": lambda body, name: {**body, name: {"bytes": [1, 2]}},
    "no element": lambda body, name: {**body, name: "/" * 43 + body[name][43:]},
    "no server data": lambda body, _name: {**body, "server_data": None},
}


@each_version
@pytest.mark.parametrize("broken", BROKEN.values(), ids=BROKEN.keys())
def test_malformed_response_aborts_registration_without_leaking_password(speaks, broken):
    bed = PasswordBed(speaks)

    def change(body):
        return json.dumps(broken(json.loads(body), "registration_response")).encode()

    bed.lldap.hooks.append(on(START, garble(change)))
    with pytest.raises(InvalidMessage) as caught:
        bed.passwords.set_password("alice", CANARY)
    assert "register/finish" not in bed.calls()
    text = "".join(traceback.format_exception(caught.value))
    for secret in (CANARY.decode(), repr(CANARY), base64.b64encode(CANARY).decode(), CANARY.hex()):
        assert secret not in text


# Verifying passwords


def test_version_detection_tries_last_detected_opaque_version_first():
    bed = PasswordBed(V4_0)
    bed.passwords.has_password("alice", b"password")
    assert bed.calls("admin") == ["login/start"] * 3, "0.7 was tried once"


@each_version
def test_has_password_is_true_only_for_stored_password(speaks):
    bed = PasswordBed(speaks)
    assert not bed.passwords.has_password("alice", b"password")
    bed.lldap.set_password("alice", "password")
    assert bed.passwords.has_password("alice", b"password")
    assert not bed.passwords.has_password("alice", b"other")
    assert not bed.passwords.has_password("nobody", b"password")
    assert set(bed.calls()) == {"login/start"}


@pytest.mark.parametrize("call", range(1, 5))
def test_has_password_verifies_old_format_password_after_lldap_upgrade(call):
    bed = PasswordBed(V0_7)
    bed.lldap.set_password("alice", "password")
    bed.before_call(call, bed.lldap.upgrade)
    assert bed.passwords.has_password("alice", b"password")
    assert not bed.passwords.has_password("alice", b"other")
    assert not bed.passwords.is_misregistered("alice", b"password")


def test_has_password_raises_conflict_for_http_409_with_unknown_error_code():
    bed = PasswordBed(V4_0)
    conflict = Response.of_json(409, {"error_code": "something_new"})
    bed.lldap.hooks.append(on(PROOF, answer(conflict)))
    with pytest.raises(Conflict):
        bed.passwords.has_password("alice", b"password")


@pytest.mark.parametrize(
    ("registered_in", "speaks", "works", "misregistered"),
    [
        (V0_7, V0_7, True, False),
        (V4_0, V0_7, False, False),
        (V0_7, V4_0, False, True),
        (V4_0, V4_0, True, False),
    ],
)
def test_has_password_is_false_when_registered_with_wrong_opaque_version(
    registered_in, speaks, works, misregistered
):
    bed = PasswordBed(speaks)
    bed.register_in(registered_in, b"password")
    assert bed.can_log_in(b"password") == works
    assert bed.passwords.has_password("alice", b"password") == works
    assert bed.passwords.is_misregistered("alice", b"password") == misregistered
    assert not bed.passwords.is_misregistered("alice", b"other")


# Ending a user's sessions. tests/e2e/reallldap/test_tokens.py checks the effect on real tokens.


def test_end_sessions_refuses_operators_own_account():
    bed = PasswordBed(V0_7)
    with pytest.raises(Refused, match="own account"):
        bed.passwords.end_sessions("ADMIN", bed.file.encode())
    assert bed.calls() == []


@pytest.mark.parametrize("allowed", [0, 1])
def test_ending_sessions_stops_when_before_write_hook_raises_at_login_or_logout(allowed):
    permits = [None] * allowed
    bed = PasswordBed(V0_7, before_write=lambda _: permits.pop())
    bed.lldap.set_password("alice", CANARY.decode())
    with pytest.raises(IndexError):
        bed.passwords.end_sessions("alice", CANARY)
    assert (bed.logins(), bed.calls()) == (1 + allowed, [])


@pytest.mark.parametrize(
    ("path", "status"),
    [("simple/login", 401), ("logout", 401), ("logout", 404), ("logout", 200)],
)
def test_end_sessions_reports_unconfirmed_logout_when_proxy_responds_instead_of_lldap(path, status):
    bed = PasswordBed(V0_7)
    bed.passwords.set_password("alice", CANARY)
    bed.lldap.hooks.append(on(f"/auth/{path}", answer(Response(status))))
    with pytest.raises(Unclassified, match="the logout of alice was not confirmed"):
        bed.passwords.end_sessions("alice", CANARY)
    assert bed.passwords.end_sessions("alice", CANARY)
