"""Tests that the sandbox's OPAQUE server returns the same bytes as the opaque-ke 0.7.0 crate."""

import pytest

from lldap.opaque import Argon2
from sandbox.lldap.opaque import ServerV07
from tests.support.opaque_vectors import RecordedRandomness, load_vectors

ARGON2 = Argon2(permits=2)
VECTORS = load_vectors()
each_vector = pytest.mark.parametrize("vector", VECTORS, ids=lambda vector: vector.username)


def server_of(vector, *randomness):
    drawn = RecordedRandomness(*randomness)
    return ServerV07(vector.server_setup, random=drawn, stretch=ARGON2)


@each_vector
def test_registration_response_matches_vectors_recorded_from_opaque_ke(vector):
    recorded = vector.registration
    server = server_of(vector)

    assert server.registration_start(vector.username, recorded["request"]) == recorded["response"]
    assert server.registration_finish(recorded["upload"]) == recorded["upload"]


@each_vector
def test_login_response_and_finalization_match_vectors_recorded_from_opaque_ke(vector):
    recorded = vector.login
    server = server_of(vector, recorded["server_random_bytes"])

    start = server.login_start(vector.username, recorded["request"], vector.registration["upload"])

    assert start.response == recorded["response"]
    assert start.state == recorded["finalization"]
