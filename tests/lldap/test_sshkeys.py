"""Tests the mark that switches an SSH key off, which is a stored format."""

import random
import time

import pytest

from lldap.models import Digest, short
from lldap.sshkeys import MARK, switched_off, switched_on
from tests.support.sshkeys import key, key_data, working

DATA = key_data("mia")


def test_mark_stands_before_the_data_of_the_key():
    marked = f"ssh-ed25519 account-disabled:{DATA} mia@laptop"
    assert switched_off(key("mia")) == marked
    assert switched_on(marked) == key("mia")


@pytest.mark.parametrize(
    "value",
    [
        key("mia", "ssh-rsa", 512),
        key("mia", "ssh-ed25519-cert-v01@openssh.com", 300),
        f'from="10.0.0.1",command="echo a b" {key("mia")}',
        f"{key('one')}\n{key('two')}\r\n{key('three')}",
        f"ssh-ed25519\t{DATA}",
        f"# an old key: {key('mia')}",
        f"---- BEGIN SSH2 PUBLIC KEY ----\n{DATA}\n---- END SSH2 PUBLIC KEY ----",
    ],
)
def test_every_form_of_a_key_is_switched_off_once_and_comes_back_exactly(value):
    off = switched_off(value)
    assert (bool(working([value])), working([off])) == (True, [])
    assert (switched_off(off), switched_on(off)) == (off, value)


@pytest.mark.parametrize("skipped", "\v\f\r")
@pytest.mark.parametrize("place", [0, 1, 20])
def test_key_is_switched_off_despite_a_character_that_sshd_skips(skipped, place):
    value = f"ssh-ed25519 {DATA[:place]}{skipped}{DATA[place:]}"
    assert switched_off(value) == value.replace(" ", f" {MARK}")
    assert switched_on(switched_off(value)) == value


@pytest.mark.parametrize("value", ["", "room AAAA 7", f"{MARK} text", f"see {MARK}x", "/9j/" * 200])
def test_other_text_is_left_alone(value):
    assert (switched_off(value), switched_on(value)) == (value, value)


def test_random_text_comes_back_exactly():
    rng = random.Random(1)
    pieces = [DATA, DATA[:30], " ", "\t", "\n", "\f", "AAAA", "ssh-ed25519", ":", "é"]
    for _ in range(2000):
        value = "".join(rng.choices(pieces, k=rng.randrange(8)))
        assert switched_on(switched_off(value)) == value


@pytest.mark.parametrize("piece", [MARK, f" {MARK}", " AAAA", f" {DATA}"])
def test_value_of_two_megabytes_takes_no_quadratic_time(piece):
    value = " " + piece * (2_000_000 // len(piece))
    began = time.process_time()
    switched_on(switched_off(value))
    assert time.process_time() - began < 5


def test_mirror_keeps_a_long_key_whole_but_not_other_long_text():
    long_key = key("mia", "ssh-rsa", 512)
    assert not isinstance(short(long_key), Digest)
    assert not isinstance(short(switched_off(long_key)), Digest)
    assert isinstance(short("a word " * 100), Digest)
