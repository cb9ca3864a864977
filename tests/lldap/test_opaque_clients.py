"""Tests how the OPAQUE 0.7 and 4.0 clients handle bad responses and keep passwords secret."""

import functools
import os
import traceback

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from lldap.opaque import ClientV07, ClientV40, InvalidMessage, KeptKey, Version
from sandbox.lldap.opaque import PasswordServer, cheap_stretching

CANARY = "S3cr3t-CANARY-é".encode()
CLIENTS = {
    Version.V0_7: ClientV07(random=os.urandom, stretch=cheap_stretching),
    Version.V4_0: ClientV40(),
}
each_version = pytest.mark.parametrize("version", list(Version), ids=lambda version: version.name)


def server_of(version):
    return PasswordServer(version, seed=b"seed", random=os.urandom, stretch=cheap_stretching)


def registered(server, password, version):
    registration = CLIENTS[version].begin_registration(password, KeptKey())
    response = server.registration_start("alice", registration.request)
    return server.registration_finish(registration.finish(response))


BAD_ELEMENTS = {
    "identity": bytes(32),
    "not canonical": b"\xff" * 32,
    "negative": (1).to_bytes(32, "little"),
    "too large": b"\x00" * 31 + b"\x80",
}


@each_version
@pytest.mark.parametrize("bad", BAD_ELEMENTS.values(), ids=BAD_ELEMENTS.keys())
def test_response_with_invalid_curve_point_raises_invalid_message(version, bad):
    server, client = server_of(version), CLIENTS[version]
    registration = client.begin_registration(b"password", KeptKey())
    proof = client.begin_proof(b"password", KeptKey())
    answer = server.registration_start("alice", registration.request)
    credential = server.login_start("alice", proof.request, None).response

    # The client must also reject its own point if the server echoes it. Otherwise the derived key
    # would depend on the password alone, and not on the server's secret.
    own = registration.request
    for broken in (bad + answer[32:], answer[:32] + bad, own + answer[32:]):
        with pytest.raises(InvalidMessage, match="element"):
            registration.finish(broken)
    own = proof.request[:32]
    for broken in (
        bad + credential[32:],
        credential[:224] + bad + credential[256:],
        own + credential[32:],
    ):
        with pytest.raises(InvalidMessage, match="element"):
            proof.check(broken)


def mutations(length):
    """Return a strategy for functions that overwrite, truncate or replace a valid message."""

    def replace(start, piece):
        return lambda message: (message[:start] + piece + message[start + len(piece) :])[:length]

    def cut(end):
        return lambda message: message[:end]

    def fixed(whole):
        return lambda _: whole

    return st.one_of(
        st.builds(replace, st.integers(0, length - 1), st.binary(min_size=1, max_size=length)),
        st.builds(cut, st.integers(0, length)),
        st.builds(fixed, st.binary(max_size=length + 1)),
        st.builds(fixed, st.binary(min_size=length, max_size=length)),
    )


@pytest.mark.slow
@each_version
@settings(max_examples=100)
@given(mutate=mutations(64))
def test_mutated_registration_response_yields_upload_or_raises_invalid_message(version, mutate):
    registration = CLIENTS[version].begin_registration(CANARY, KeptKey())
    response = server_of(version).registration_start("alice", registration.request)
    try:
        upload = registration.finish(mutate(response))
    except InvalidMessage as error:
        assert_canary_is_not_in("".join(traceback.format_exception(error)))
    else:
        assert len(upload) == 192


@functools.cache
def server_with_canary(version):
    server = server_of(version)
    return server, registered(server, CANARY, version)


@pytest.mark.slow
@each_version
@settings(max_examples=100)
@given(mutate=mutations(320))
def test_password_verification_fails_when_credential_response_is_altered(version, mutate):
    server, record = server_with_canary(version)
    proof = CLIENTS[version].begin_proof(CANARY, KeptKey())
    response = server.login_start("alice", proof.request, record).response
    altered = mutate(response)
    # OPAQUE 0.7 verifies the password without the key exchange, so it ignores the last 128 bytes.
    decisive = 192 if version is Version.V0_7 else 320
    try:
        assert proof.check(altered) == (altered[:decisive] == response[:decisive])
    except InvalidMessage as error:
        assert_canary_is_not_in("".join(traceback.format_exception(error)))


def assert_canary_is_not_in(text):
    assert "S3cr3t" not in text
    assert CANARY.hex() not in text


@each_version
def test_repr_of_opaque_objects_does_not_contain_password(version):
    client, kept = CLIENTS[version], KeptKey()
    registration = client.begin_registration(CANARY, kept)
    server = server_of(version)
    record = server.registration_finish(
        registration.finish(server.registration_start("alice", registration.request))
    )
    proof = client.begin_proof(CANARY, kept)

    for thing in (client, kept, registration, proof, record):
        assert_canary_is_not_in(repr(thing) + str(thing))


def test_opaque_ke_library_error_is_raised_as_invalid_message(monkeypatch):
    registration = CLIENTS[Version.V4_0].begin_registration(b"password", KeptKey())
    answer = server_of(Version.V4_0).registration_start("alice", registration.request)
    monkeypatch.setattr(registration, "_state", b"not a state")

    with pytest.raises(InvalidMessage, match="opaque-ke refuses"):
        registration.finish(answer)
