"""Tests of Store and Lister, which store and look up the objects of the informer cache."""

import sys
import threading

import pytest
from hypothesis import given
from hypothesis import strategies as st

from informers import Lister, Store, key_of
from tests.informers.scripted import obj


def labels(item):
    return list(item["metadata"].get("labels", ()))


def labelled(name, *found, namespace="a"):
    item = obj(name, 1, namespace=namespace)
    item["metadata"]["labels"] = list(found)
    return item


def test_lister_finds_stored_objects_by_name_namespace_and_index():
    store = Store({"label": labels})
    lister = Lister(store)
    x, y, node = labelled("x", "l"), labelled("y", namespace="a-b"), labelled("n", namespace=None)
    store.replace({key_of(each): each for each in (x, y, node)})
    assert store.keys() == ["a/x", "a-b/y", "n"]
    assert lister.get("a", "x") is x
    assert lister.get("b", "x") is None
    assert lister.get(None, "n") is node
    assert lister.list("a") == [x]
    assert len(lister.list()) == len(store) == 3
    assert lister.by_index("label", "l") == [x]
    assert list(lister.index_values("label")) == ["l"]
    with pytest.raises(KeyError):
        lister.by_index("x", "y")


names = st.sampled_from(["x", "y", "z"])
values = st.sets(st.sampled_from(["p", "q"]))
changes = st.lists(
    st.tuples(st.just("set"), names, values)
    | st.tuples(st.just("delete"), names, st.just(set[str]()))
    | st.tuples(st.just("replace"), st.just("b"), st.dictionaries(names, values)),
    max_size=20,
)


@given(changes)
def test_indexes_match_stored_objects_after_random_changes(done):
    store = Store({"label": labels})
    other = labelled("x", "p", namespace="b")
    expected = {"b/x": other}
    store.replace(expected)
    for what, name, value in done:
        if what == "set":
            expected[f"a/{name}"] = labelled(name, *value)
            store.set(f"a/{name}", expected[f"a/{name}"])
        elif what == "delete":
            expected.pop(f"a/{name}", None)
            store.delete(f"a/{name}")
        else:
            fresh = {f"a/{n}": labelled(n, *v) for n, v in value.items()}
            expected = {"b/x": other, **fresh}
            store.replace(fresh, "a/")
        assert store.snapshot() == expected
        for label in ("p", "q"):
            keys = {key for key, item in expected.items() if label in labels(item)}
            assert (label in store.index_values("label")) == bool(keys)
            assert {key_of(item) for item in store.by_index("label", label)} == keys


def test_store_replace_is_atomic_for_concurrent_readers():
    store = Store({"label": labels})
    states = [{f"a/{s}{i}": labelled(f"{s}{i}", s) for i in range(50)} for s in ("p", "q")]
    store.replace(states[0])
    stop = threading.Event()
    torn = []

    def read():
        while not stop.is_set():
            kinds = {labels(item)[0] for item in store.list()}
            if len(kinds) != 1 or len(store.by_index("label", "p")) not in {0, 50}:
                torn.append(kinds)

    interval = sys.getswitchinterval()
    sys.setswitchinterval(1e-5)
    reader = threading.Thread(target=read, name="reader")
    reader.start()
    try:
        for n in range(200):
            store.replace(states[n % 2])
    finally:
        stop.set()
        reader.join(10)
        sys.setswitchinterval(interval)
    assert not torn
