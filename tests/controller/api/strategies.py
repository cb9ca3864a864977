"""Hypothesis strategies that generate values for the fields of a spec."""

from hypothesis import strategies as st

from controller.api.fields import Array, Boolean, Integer, Map, Object, String

json = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats() | st.text(max_size=20),
    lambda inner: (
        st.lists(inner, max_size=4) | st.dictionaries(st.text(max_size=10), inner, max_size=4)
    ),
    max_leaves=12,
)


def nearly(kind):
    """Return a strategy for values that mostly, but not always, have the field type `kind`.

    Purely random JSON would rarely get past the parser's first checks.
    """
    match kind:
        case String():
            words = st.sampled_from(kind.enum) if kind.enum else st.text(max_size=70)
            values = words | st.sampled_from(["alice", "a@b.c", ".."])
        case Boolean():
            values = st.booleans()
        case Integer():
            values = st.integers(kind.minimum, kind.maximum)
        case Array():
            values = st.lists(nearly(kind.items), max_size=4)
        case Map():
            values = st.dictionaries(st.text(max_size=10), nearly(kind.values), max_size=4)
        case Object():
            values = st.fixed_dictionaries(
                {}, optional={f.name: nearly(f.type) for f in kind.fields}
            )
    return st.one_of(*[values] * 6, st.none(), json)
