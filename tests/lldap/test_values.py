"""Tests that attribute values are parsed and compared by type, as lldap and the sandbox do."""

import base64
import string

import pytest
from hypothesis import given
from hypothesis import strategies as st

from lldap import AttributeSchema, AttributeType, InvalidValue
from lldap.models import Digest, short
from lldap.values import equal, parse
from sandbox.lldap.values import canonical
from tests.lldap.recordings import exchange
from tests.support.migration import picture

STRING = AttributeSchema("department", AttributeType.STRING)
INTEGER = AttributeSchema("age", AttributeType.INTEGER)
DATE = AttributeSchema("hired", AttributeType.DATE_TIME)
PHOTO = AttributeSchema("photo", AttributeType.JPEG_PHOTO)
STRINGS = AttributeSchema("aliases", AttributeType.STRING, is_list=True)
INTEGERS = AttributeSchema("ports", AttributeType.INTEGER, is_list=True)
DATES = AttributeSchema("days", AttributeType.DATE_TIME, is_list=True)
PHOTOS = AttributeSchema("photos", AttributeType.JPEG_PHOTO, is_list=True)
ALL = (STRING, INTEGER, DATE, PHOTO, STRINGS, INTEGERS, DATES, PHOTOS)

JPEG = base64.b64encode(b"\xff\xd8\xff\xe0 and so on").decode()


# The expected values below were observed on a real lldap server.


@pytest.mark.parametrize(
    ("text", "live"),
    [
        ("2024-05-01T12:00:00+02:00", "2024-05-01T10:00:00+00:00"),
        ("2024-02-29T12:00:00.5+02:00", "2024-02-29T10:00:00.500+00:00"),
        ("2024-05-01t12:00:00z", "2024-05-01T12:00:00+00:00"),
        ("2024-05-01 12:00:00Z", "2024-05-01T12:00:00+00:00"),
        ("2024-05-01T12:00:00.1234567899Z", "2024-05-01T12:00:00.123456789+00:00"),
        ("2024-05-01T12:00:00-00:00", "2024-05-01T12:00:00+00:00"),
        ("2024-05-01T12:00:00\N{MINUS SIGN}01:30", "2024-05-01T13:30:00+00:00"),
        ("2016-12-31T23:59:60.25+01:00", "2016-12-31T22:59:60.250+00:00"),
        ("9999-12-31T23:59:59.999999999Z", "9999-12-31T23:59:59.999999999+00:00"),
        ("2024-01-01T00:00:00+23:59", "2023-12-31T00:01:00+00:00"),
    ],
)
def test_date_equals_utc_form_that_lldap_returns(text, live):
    assert equal(DATE, [text], [live])
    assert canonical([text], "DATE_TIME", is_list=False) == [live]


@pytest.mark.parametrize(
    "text",
    [
        "2024-05-01",
        "2024-05-01T12:00:00",
        "2024-05-01T12:00Z",
        "2024-05-01T12:00:00.Z",
        "2024-02-30T12:00:00Z",
        "2024-05-01T24:00:00Z",
        "2024-05-01T12:00:61Z",
        "2024-05-01T12:00:00+24:00",
        "2024-05-01T12:00:00+12:60",
        "2024-05-01T12:00:00+0200",
        "2024-05-01T12:00:00Z\n",
        "٢٠٢٤-05-01T12:00:00Z",
        "2024-05-01_12:00:00Z",
    ],
)
def test_parse_rejects_date_that_is_not_valid_rfc_3339(text):
    with pytest.raises(InvalidValue, match="attribute hired: ") as caught:
        parse(DATE, [text])
    assert caught.value.attribute == "hired"
    with pytest.raises(ValueError, match=r"\w"):
        canonical([text], "DATE_TIME", is_list=False)


@pytest.mark.parametrize("text", ["9999-12-31T23:59:59-00:01", "0001-01-01T00:00:00+00:01"])
def test_parse_rejects_date_outside_years_1_to_9999(text):
    with pytest.raises(InvalidValue, match="years 1 to 9999"):
        parse(DATE, [text])


@pytest.mark.parametrize(
    ("text", "live"),
    [
        ("007", "7"),
        ("+5", "5"),
        ("-0", "0"),
        ("9223372036854775807", "9223372036854775807"),
        ("-9223372036854775808", "-9223372036854775808"),
        ("0" * 5000 + "7", "7"),
    ],
)
def test_integer_equals_normalized_form_that_lldap_returns(text, live):
    assert equal(INTEGER, [text], [live])
    assert canonical([text], "INTEGER", is_list=False) == [live]


@pytest.mark.parametrize(
    "text",
    [
        "9223372036854775808",
        "-9223372036854775809",
        "9" * 5000,
        "1e3",
        "5\n",
        "-",
        "1_000",
        "\N{ARABIC-INDIC DIGIT FIVE}",
        "\N{SUPERSCRIPT TWO}",
    ],
)
def test_parse_rejects_value_that_is_not_signed_64_bit_integer(text):
    with pytest.raises(InvalidValue, match="attribute age: ") as caught:
        parse(INTEGER, [text])
    assert caught.value.attribute == "age"
    assert text not in str(caught.value) or len(text) < 3
    with pytest.raises(ValueError, match=r"\w"):
        canonical([text], "INTEGER", is_list=False)


@pytest.mark.parametrize("schema", ALL, ids=lambda schema: schema.name)
def test_single_empty_string_is_treated_as_unset_attribute(schema):
    assert parse(schema, [""]) is None
    assert equal(schema, [""], None)
    assert equal(schema, None, [""])
    assert equal(schema, [""], [""])


def test_unset_attribute_differs_from_attribute_with_value():
    assert equal(STRING, None, None)
    assert not equal(STRING, None, ["x"])
    assert not equal(STRING, ["x"], None)
    assert not equal(INTEGER, None, ["no number"])


@pytest.mark.parametrize("schema", [STRING, INTEGER, DATE, PHOTO], ids=lambda schema: schema.name)
@pytest.mark.parametrize("values", [[], ["1", "1"]], ids=len)
def test_single_valued_attribute_rejects_zero_or_two_values(schema, values):
    with pytest.raises(InvalidValue, match=f"exactly one value, not {len(values)}"):
        parse(schema, values)


def test_list_attribute_keeps_order_and_duplicates_and_may_be_empty():
    assert parse(STRINGS, ["b", "a", "a"]) == ("b", "a", "a")
    assert parse(STRINGS, []) == ()
    assert parse(STRINGS, ["", ""]) == ("", "")
    assert equal(STRINGS, [], [])
    assert not equal(STRINGS, [], None)
    assert not equal(STRINGS, ["a", "b"], ["b", "a"])
    assert not equal(STRINGS, ["a", "a"], ["a"])
    assert equal(INTEGERS, ["01", "+2"], ["1", "2"])


def test_parse_decodes_base64_photo_with_jpeg_header():
    assert parse(PHOTO, [JPEG]) == (base64.b64decode(JPEG),)
    # lldap accepts an empty string as an empty photo.
    assert parse(PHOTOS, [JPEG, ""]) == (base64.b64decode(JPEG), b"")


@pytest.mark.parametrize(
    "text",
    [
        "***",
        "aGVsbG8=",  # This is valid base64, but not a JPEG.
        JPEG.rstrip("="),
        JPEG + "\n",
        " " + JPEG,
        "/9j/" + "AB==",  # The unused bits of the last base64 character are not zero.
        "_9j_",
    ],
)
def test_parse_rejects_photo_that_is_not_strict_base64_of_jpeg(text):
    with pytest.raises(InvalidValue, match="attribute photo: "):
        parse(PHOTO, [text])


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (f"{JPEG[:8]}\n{JPEG[8:]}\n", "must be one line"),
        (f"{JPEG[:8]}\r\n{JPEG[8:]}", "must be one line"),
        (f"{JPEG}\n", "must be one line"),
        # YAML turns the line breaks of a folded or plain scalar into spaces.
        (f"{JPEG[:8]} {JPEG[8:]}", "must be one line"),
        ("my picture.jpg\n", "is not base64"),
    ],
)
def test_error_asks_for_one_line_only_if_joining_the_lines_gives_base64(text, message):
    with pytest.raises(InvalidValue, match=f"attribute photo: .*{message}"):
        parse(PHOTO, [text])


def test_equal_is_false_for_invalid_live_value_and_raises_for_invalid_desired_value():
    assert not equal(INTEGER, ["5"], ["five"])
    assert not equal(DATE, ["2024-05-01T12:00:00Z"], ["1", "2"])
    assert not equal(DATE, ["2016-12-31T23:59:60Z"], ["2016-12-31T23:59:59+00:00"])
    for live in (["five"], None):
        with pytest.raises(InvalidValue):
            equal(INTEGER, ["five"], live)


def test_digest_equals_only_its_original_value():
    long = "x" * 600
    digest = Digest.of(long)
    assert equal(STRINGS, ["a", long], ["a", digest])
    assert not equal(STRING, [long + "y"], [digest])
    assert not equal(STRING, None, [digest])
    assert not equal(STRINGS, ["a"], ["a", digest])
    assert not equal(STRING, [long], [str(digest)]), "its text is not the digest"
    assert not equal(STRING, [str(digest)], [digest])


# These tests use requests and responses that were recorded from a real lldap.


def test_written_values_equal_values_read_back_in_lldap_recording():
    read = exchange("alice after 2").answered["data"]["user"]["attributes"]
    live = {attribute["name"]: attribute["value"] for attribute in read}
    assert equal(INTEGER, ["-007"], live["age"])
    assert equal(STRINGS, [], live["tags"])
    assert equal(STRING, [""], live.get("phone"))
    read = exchange("alice after 3").answered["data"]["user"]["attributes"]
    live = {attribute["name"]: attribute["value"] for attribute in read}
    assert equal(DATE, ["2024-02-29T12:00:00.5+02:00"], live["hired"])
    assert equal(STRING, ["9"], live["phone"])
    assert equal(INTEGER, None, live.get("age"))


@pytest.mark.parametrize("schema", [INTEGER, DATE, PHOTO], ids=lambda schema: schema.name)
def test_parse_rejects_values_that_real_lldap_rejected(schema):
    refused = {
        INTEGER: ["updateUser integer not a number", "updateUser integer overflow"],
        DATE: ["updateUser date bad"],
        PHOTO: ["updateUser photo not a jpeg", "updateUser photo not base64"],
    }
    for case in refused[schema]:
        (attribute,) = exchange(case).body["variables"]["u"]["insertAttributes"]
        with pytest.raises(InvalidValue):
            parse(schema, attribute["value"])


# Properties

integers = st.integers(-(2**63), 2**63 - 1).flatmap(
    lambda number: st.sampled_from([str(number), f"{number:+}", f"{number:+040}"])
)
dates = st.builds(
    "{:04}-{:02}-{:02}{}{:02}:{:02}:{:02}{}{}".format,
    st.integers(1, 9998),
    st.integers(1, 12),
    st.integers(1, 28),
    st.sampled_from("Tt "),
    st.integers(0, 23),
    st.integers(0, 59),
    st.integers(0, 60),
    st.one_of(st.just(""), st.text(string.digits, min_size=1, max_size=12).map(".{}".format)),
    st.sampled_from(["Z", "z", "+00:00", "-23:59", "+23:59", "\N{MINUS SIGN}05:30"]),
)
photos = st.integers(2_000, 9_000).map(picture)
valid = st.one_of(
    st.tuples(st.just(STRINGS), st.lists(st.text())),
    st.tuples(st.just(INTEGERS), st.lists(integers)),
    st.tuples(st.just(DATES), st.lists(dates)),
    st.tuples(st.just(PHOTOS), st.lists(photos)),
)


@given(valid)
def test_any_valid_value_equals_form_that_sandbox_lldap_returns(case):
    schema, values = case
    printed = canonical(values, schema.attribute_type.value, is_list=True)
    assert equal(schema, values, printed)
    assert equal(schema, values, [short(text) for text in printed])


@given(st.sampled_from(ALL), st.lists(st.text()))
def test_parse_of_arbitrary_text_raises_only_invalid_value_naming_attribute(schema, values):
    try:
        parse(schema, values)
    except InvalidValue as error:
        named = error.attribute
    else:
        named = schema.name
    assert named == schema.name
