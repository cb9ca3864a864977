"""Tests of how the bytes of a watch response are split into lines and decoded into events."""

import itertools

import pytest
from hypothesis import given
from hypothesis import strategies as st

from informers import EndOfStream, GarbledStream
from informers.listwatch import RestWatchStream, decode_event
from tests.informers.faketransport import Bytes, line


def read(pieces, max_line=1 << 20):
    stream, found = RestWatchStream(Bytes(pieces), max_line), []
    try:
        while True:
            found.append(stream.next())
    except EndOfStream:
        return found


def test_incomplete_last_line_of_watch_stream_is_ignored():
    data = line("ADDED", {})
    assert read([data, data[:-1]]) == [("ADDED", {})]


@pytest.mark.parametrize("pieces", [[b"x" * 101], [b"x" * 60, b"x" * 60], [b"x" * 101 + b"\n"]])
def test_line_longer_than_limit_raises_garbled_stream_even_without_newline(pieces):
    with pytest.raises(GarbledStream, match="longer than 100 bytes"):
        read(pieces, max_line=100)


@pytest.mark.parametrize(
    "bad",
    [
        b"garbage",
        b"{}",
        b'{"type":1,"object":{}}',
        b'{"type":"ADDED","object":[]}',
        b'{"type":"ADDED","object":{}}{}',
        b'{"type":"ADDED","object":{"a":"\xff"}}',
        b'{"type":"ADDED","object":{"a":NaN}}',
        b"<html>secret</html>",
        b"[" * 100_000,
    ],
)
def test_decode_event_rejects_invalid_line_without_quoting_its_content(bad):
    with pytest.raises(GarbledStream) as caught:
        decode_event(bad)
    assert "secret" not in str(caught.value)
    # orjson's exception must not be chained, because it holds the whole input line.
    assert caught.value.__context__ is None


json = st.recursive(
    st.none() | st.booleans() | st.integers(-(2**53), 2**53) | st.text(),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(), inner, max_size=3),
    max_leaves=8,
)
objects = st.dictionaries(st.text(), json, max_size=4)


@given(
    st.lists(st.tuples(st.sampled_from(["ADDED", "BOOKMARK", "é"]), objects), max_size=6),
    st.lists(st.integers(0, 4000), max_size=20),
    st.sampled_from([b"", b"\r\n", b"\n \n"]),
)
def test_watch_stream_yields_identical_events_for_any_chunk_boundaries(expected, cuts, between):
    data = between.join([b"", *(line(kind, obj) for kind, obj in expected)])
    ends = sorted({min(cut, len(data)) for cut in cuts} | {0, len(data)})
    pieces = [data[a:b] for a, b in itertools.pairwise(ends)]
    assert read(pieces) == expected
