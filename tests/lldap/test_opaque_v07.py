"""Tests the OPAQUE 0.7 client against vectors from the Rust crate, and its use of Argon2."""

import os
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import pytest

from lldap.opaque import Argon2, ClientV07, KeptKey
from sandbox.lldap.opaque import CountedStretching
from tests.support.opaque_vectors import RecordedRandomness, load_vectors

ARGON2 = Argon2(permits=2)
each_vector = pytest.mark.parametrize("vector", load_vectors(), ids=lambda vector: vector.username)


@each_vector
def test_registration_messages_match_vectors_from_rust_crate(vector):
    recorded = vector.registration
    drawn = RecordedRandomness(recorded["blind_random_bytes"], recorded["envelope_nonce"])
    client = ClientV07(random=drawn, stretch=ARGON2)

    registration = client.begin_registration(vector.password, KeptKey())

    assert registration.request == recorded["request"]
    assert registration.finish(recorded["response"]) == recorded["upload"]
    assert drawn.left == b""


@each_vector
def test_login_request_matches_rust_crate_vector_and_password_verifies(vector):
    drawn = RecordedRandomness(vector.login["client_random_bytes"])
    client = ClientV07(random=drawn, stretch=ARGON2)

    proof = client.begin_proof(vector.password, KeptKey())

    assert proof.request == vector.login["request"]
    assert proof.check(vector.login["response"])
    assert drawn.left == b""


def test_cached_argon2_key_is_not_reused_for_different_password():
    vector, *_ = load_vectors()
    stretch = CountedStretching(ARGON2)
    client, kept = ClientV07(random=os.urandom, stretch=stretch), KeptKey()
    client.begin_registration(vector.password, kept).finish(vector.registration["response"])

    drawn = RecordedRandomness(vector.login["client_random_bytes"])
    other = ClientV07(random=drawn, stretch=stretch).begin_proof(b"another", kept)

    assert not other.check(vector.login["response"])
    assert stretch.runs == 2


def test_concurrent_argon2_runs_are_limited_to_number_of_permits(monkeypatch):
    running, two_run = threading.Semaphore(2), threading.Barrier(2)

    def derive(message):
        assert running.acquire(blocking=False), "a third one runs"
        two_run.wait(10.0)
        running.release()
        return message

    monkeypatch.setattr(
        "cryptography.hazmat.primitives.kdf.argon2.Argon2id",
        lambda **_: SimpleNamespace(derive=derive),
    )
    messages = [bytes([number]) for number in range(6)]
    with ThreadPoolExecutor(max_workers=6) as pool:
        assert list(pool.map(Argon2(permits=2), messages)) == messages


@pytest.mark.slow
def test_loading_ristretto255_library_leaves_no_temporary_file(tmp_path):
    code = (
        "import os; from lldap.opaque import ristretto255; ristretto255.load();"
        "print(os.listdir(os.environ['TMPDIR']))"
    )
    environment = {"TMPDIR": str(tmp_path), "PYTHONPATH": ":".join(sys.path)}

    done = subprocess.run(
        [sys.executable, "-c", code], env=environment, capture_output=True, text=True, check=True
    )

    assert done.stdout.strip() == "[]"
