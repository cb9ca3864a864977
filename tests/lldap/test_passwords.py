"""Setting and proving passwords on servers of either version, or upgraded meanwhile."""

import base64
import json
import traceback

import pytest

from lldap import Conflict, LldapError, LoginRefused, Refused, Unclassified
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
def test_a_value_that_people_cannot_type_is_rejected_and_reaches_no_server(value, reason):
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
def test_an_odd_password_earns_a_warning(value, warnings):
    check_password(value)
    assert password_warnings(value) == warnings


# Setting


@each_version
@pytest.mark.parametrize("password", [b"x", "pässwörd ❄".encode(), b"p" * 4096], ids=len)
def test_the_user_can_log_in_with_what_was_set(speaks, password):
    bed = PasswordBed(speaks)
    bed.passwords.set_password("Alice", password)
    assert bed.can_log_in(password)
    assert not bed.can_log_in(password + b"x")
    assert bed.passwords.has_password("ALICE", password)


def test_a_change_costs_four_calls_and_one_argon2():
    bed = PasswordBed(V0_7)
    bed.passwords.set_password("alice", b"first")
    bed.lldap.log.clear()
    before = bed.stretch.runs
    bed.passwords.set_password("alice", b"password")
    assert bed.calls() == ["register/start", "register/finish", "login/start", "login/start"]
    assert bed.logins() == 0
    assert bed.stretch.runs == before + 1


@pytest.mark.parametrize("call", range(1, 12))
def test_an_upgrade_before_any_call_ends_with_a_password_that_works(call):
    bed = PasswordBed(V0_7)
    bed.before_call(call, bed.lldap.upgrade)
    bed.passwords.set_password("alice", b"password")
    assert bed.can_log_in(b"password")
    assert bed.calls().count("register/finish") <= 2


def test_a_password_that_is_overwritten_meanwhile_is_registered_again():
    bed = PasswordBed(V0_7)
    bed.passwords.set_password("alice", b"first")
    bed.before_call(3, lambda: bed.lldap.set_password("alice", "a person's own"))
    bed.passwords.set_password("alice", b"password")
    assert bed.can_log_in(b"password")


def test_a_password_that_is_never_the_stored_one_is_given_up_after_two_registrations():
    bed = PasswordBed(V0_7)

    def overwrite(call, forward):
        response = forward(call)
        bed.lldap.set_password("alice", "another")
        return response

    bed.lldap.hooks.append(on(FINISH, overwrite, times=9))
    with pytest.raises(PasswordNotConfirmed, match="password of alice"):
        bed.passwords.set_password("alice", b"password")
    assert bed.calls().count("register/finish") == 2


def test_a_server_that_speaks_neither_version_gets_no_registration():
    bed = PasswordBed(V0_7)
    bed.lldap.hooks.append(on(PROOF, garble(lambda _: b'{"credential_response":"AAAA"}'), times=9))
    with pytest.raises(UnsupportedServer, match=r"neither OPAQUE 0\.7 nor 4\.0"):
        bed.passwords.set_password("alice", b"password")
    assert bed.calls() == ["login/start"] * 4
    assert bed.logins() == 2
    bed.lldap.hooks.clear()
    bed.passwords.set_password("alice", b"password")
    assert bed.can_log_in(b"password"), "it is looked for again"


def test_a_failed_own_proof_counts_only_after_a_login_with_the_file_read_again():
    bed = PasswordBed(V0_7)
    bed.passwords.set_password("alice", b"first")
    bed.lldap.set_password("admin", "rotated password")
    with pytest.raises(LoginRefused):
        bed.passwords.set_password("alice", b"password")
    bed.file = "rotated password"
    bed.passwords.set_password("alice", b"password")
    assert bed.can_log_in(b"password")


@pytest.mark.parametrize("fault", [refuse, lose_answer, answer(Response(500))])
def test_a_finish_that_failed_is_no_success(fault):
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
def test_an_answer_of_another_protocol_is_not_finished_and_shows_no_password(speaks, broken):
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


# Proving


def test_the_version_found_last_is_tried_first():
    bed = PasswordBed(V4_0)
    bed.passwords.has_password("alice", b"password")
    assert bed.calls("admin") == ["login/start"] * 3, "0.7 was tried once"


@each_version
def test_has_password_tells_the_stored_password_from_all_others(speaks):
    bed = PasswordBed(speaks)
    assert not bed.passwords.has_password("alice", b"password")
    bed.lldap.set_password("alice", "password")
    assert bed.passwords.has_password("alice", b"password")
    assert not bed.passwords.has_password("alice", b"other")
    assert not bed.passwords.has_password("nobody", b"password")
    assert set(bed.calls()) == {"login/start"}


@pytest.mark.parametrize("call", range(1, 5))
def test_a_record_that_waits_for_its_owners_login_is_proved_in_the_old_version(call):
    bed = PasswordBed(V0_7)
    bed.lldap.set_password("alice", "password")
    bed.before_call(call, bed.lldap.upgrade)
    assert bed.passwords.has_password("alice", b"password")
    assert not bed.passwords.has_password("alice", b"other")
    assert not bed.passwords.is_misregistered("alice", b"password")


def test_another_conflict_is_no_old_record():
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
def test_a_password_registered_in_the_wrong_version_is_not_one_that_works(
    registered_in, speaks, works, misregistered
):
    bed = PasswordBed(speaks)
    bed.register_in(registered_in, b"password")
    assert bed.can_log_in(b"password") == works
    assert bed.passwords.has_password("alice", b"password") == works
    assert bed.passwords.is_misregistered("alice", b"password") == misregistered
    assert not bed.passwords.is_misregistered("alice", b"other")


# Ending sessions; tests/e2e/reallldap/test_tokens.py shows what becomes of the tokens


def test_the_operators_own_sessions_are_never_ended():
    bed = PasswordBed(V0_7)
    with pytest.raises(Refused, match="own account"):
        bed.passwords.end_sessions("ADMIN", bed.file.encode())
    assert bed.calls() == []


@pytest.mark.parametrize("allowed", [0, 1])
def test_login_and_logout_of_a_user_are_fenced(allowed):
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
def test_a_proxys_answer_is_neither_a_logout_nor_a_refused_login(path, status):
    bed = PasswordBed(V0_7)
    bed.passwords.set_password("alice", CANARY)
    bed.lldap.hooks.append(on(f"/auth/{path}", answer(Response(status))))
    with pytest.raises(Unclassified, match="the logout of alice was not confirmed"):
        bed.passwords.end_sessions("alice", CANARY)
    assert bed.passwords.end_sessions("alice", CANARY)
