"""Tests `Signer`, which signs status fields against forgery and hashes passwords."""

import hashlib
import hmac

import pytest
from hypothesis import given
from hypothesis import strategies as st

from controller.ownership.signature import LONGEST, Signer

KEY = b"k" * 32
VALUES = st.lists(st.text(max_size=8), max_size=4)


def test_signature_is_hmac_sha256_of_length_prefixed_values():
    message = b"record" + b"\x00\x03uid" + b"\x00\x07default" + b"\x00\x01a" + b"\x00\x0242"
    expected = hmac.new(KEY, message, hashlib.sha256).hexdigest()
    assert Signer(KEY).sign("uid", "default", ["a", 42]) == expected


@given(VALUES, VALUES)
def test_signature_verifies_only_for_the_signed_values(one, other):
    signer = Signer(KEY)
    seal = signer.sign("uid", "default", one)
    assert signer.verify(seal, "uid", "default", other) == (one == other)


@given(st.text(max_size=8), st.text(max_size=8))
def test_signature_verifies_only_for_the_signed_uid_and_instance(uid, instance):
    signer = Signer(KEY)
    seal = signer.sign("uid", "default", ["a"])
    assert signer.verify(seal, uid, instance, ["a"]) == ((uid, instance) == ("uid", "default"))


def test_signature_does_not_verify_with_another_key():
    seal = Signer(KEY).sign("uid", "default", ["a"])
    assert not Signer(b"l" * 32).verify(seal, "uid", "default", ["a"])


def test_signer_without_key_signs_nothing_and_rejects_every_signature():
    signer = Signer(None)
    assert signer.sign("uid", "default", ["a"]) is None
    assert not signer.verify(Signer(KEY).sign("uid", "default", ["a"]), "uid", "default", ["a"])
    assert not signer.verify(None, "uid", "default", ["a"])


@pytest.mark.parametrize("seal", [None, 7, "", "0" * 64, "ä" * 64, ["a"], {"a": 1}])
def test_verify_rejects_malformed_or_wrong_signature(seal):
    assert not Signer(KEY).verify(seal, "uid", "default", ["a"])


def test_verify_returns_false_for_value_too_long_for_length_prefix():
    assert not Signer(KEY).verify("0" * 64, "uid", "default", ["x" * (LONGEST + 1)])


def test_signer_repr_does_not_reveal_key():
    assert "k" * 32 not in repr(Signer(KEY))


def test_password_hash_is_hmac_salted_with_object_uid():
    signer = Signer(KEY)
    message = b"\x00\x03uid" + b"secret-1"
    expected = hmac.new(KEY, message, hashlib.sha256).hexdigest()
    assert signer.password_hash("uid", b"secret-1") == expected
    assert signer.password_hash("other", b"secret-1") != expected


def test_password_hash_is_plain_sha256_without_key():
    expected = hashlib.sha256(b"secret-1").hexdigest()
    assert Signer(None).password_hash("uid", b"secret-1") == expected
