"""Tests the comparison that decides which values of a list attribute are withdrawn."""

import base64
import random

import pytest

from controller.reconcilers.entry import withdrawal
from lldap import AttributeSchema, AttributeType, InvalidValue
from lldap.models import LARGE_VALUE, Digest, short
from lldap.values import equal, parse

LONG = "k" * (LARGE_VALUE + 1)
ZEROS = "0" * LARGE_VALUE
PHOTOS = [b"\xff\xd8a", b"\xff\xd8b", b"\xff\xd8" + b"a" * 600, b"\xff\xd8" + b"b" * 600, b"png"]
TIMES = ["00:00:00Z", "01:00:00+01:00", f"00:00:00.{ZEROS}Z", "00:00:00.5Z", "25:00:00Z"]
VALUES = {
    AttributeType.STRING: ["a", "A", LONG[1:], LONG, LONG + "x", str(Digest.of(LONG))],
    AttributeType.INTEGER: ["7", "+7", "007", ZEROS + "7", "-0", "0", " 7", str(2**63)],
    AttributeType.DATE_TIME: [f"2024-01-01T{time}" for time in TIMES],
    AttributeType.JPEG_PHOTO: [base64.b64encode(photo).decode() for photo in PHOTOS],
}


def is_equal(schema, wanted, stored):
    try:
        return equal(schema, [wanted], [stored])
    except InvalidValue:
        return False


@pytest.mark.parametrize("kind", AttributeType)
def test_values_match_exactly_if_the_comparison_of_single_values_calls_them_equal(kind):
    schema = AttributeSchema("keys", kind, is_list=True)
    pool = [*VALUES[kind], "", "?" * 600]
    rng = random.Random(1)
    for _ in range(300):
        wanted = rng.choices(pool, k=rng.randint(0, 4))
        stored = [rng.choice([each, short(each)]) for each in rng.choices(pool, k=3)]
        kept = [one for one in wanted if any(is_equal(schema, one, each) for each in stored)]
        listed = [each for each in stored if any(is_equal(schema, one, each) for one in wanted)]
        assert list(withdrawal._matching(schema, wanted, stored)) == kept
        assert list(withdrawal._matching(schema, stored, wanted)) == listed


def test_comparison_of_long_lists_parses_each_value_once(monkeypatch):
    parsed = []

    def counting(schema, texts):
        parsed.extend(texts)
        return parse(schema, texts)

    monkeypatch.setattr(withdrawal, "parse", counting)
    schema = AttributeSchema("aliases", AttributeType.STRING, is_list=True)
    stored = [f"alias-{number}@example.org" for number in range(5000)]
    assert withdrawal._matching(schema, stored, stored[1:]) == tuple(stored[1:])
    assert len(parsed) == 5000 + 4999
