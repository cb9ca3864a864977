"""Tests of how `import-bootstrap` reads irregular or invalid JSON, schemas and values."""

import json
import re
import time
import tracemalloc
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
import yaml
from hypothesis import given, settings
from hypothesis import strategies as st

from controller.api import KINDS
from controller.api.specs import read_object
from controller.commands.migrate.bootstrap import STANDARD
from controller.commands.migrate.bootstrapfolder import PARTS
from controller.commands.migrate.jsontext import NotJson, read_json
from lldap import Target
from tests.support.bootstrapfolder import Bootstrap

CANARY = "S3cr3t-CANARY"
ANN = '{"id": "ann", "email": "ann@example.org", "displayName": "Ann, // #1 ,}"}'
WHOLE = {
    "username": "ann",
    "email": "ann@example.org",
    "displayName": "Ann, // #1 ,}",
    "passwordPolicy": "Ignore",
}


@pytest.fixture
def folder(tmp_path):
    return Bootstrap(tmp_path)


@pytest.mark.parametrize(
    ("text", "note"),
    [
        (ANN, ""),
        (f"[{ANN}]", ""),
        (f"{{}} null []\n{ANN},", ""),
        (ANN.encode("utf-8-sig"), ""),
        (ANN.encode("utf-16"), ""),
        (ANN.replace(" ", "\r\n").replace("Ann,\r\n//\r\n#1\r\n,", "Ann, // #1 ,"), ""),
        (ANN[:-1] + ', "firstName": NaN}', ""),
        (ANN.replace("displayName", "display_name"), '"display_name" is read as displayName'),
        (ANN.replace("displayName", "Display Name"), '"Display Name" is read as displayName'),
        (ANN.replace("email", "mail").replace("id", "user_id"), '"mail" is read as email'),
        (
            ANN.replace("ann@example.org", " ann@example.org "),
            "spaces around email are removed",
        ),
        (ANN.replace('"ann"', '"\uff41nn\\u0000"'), "spaces around id are removed"),
        (ANN[:-1] + ', "id": "ann"}', 'line 1: "id" is there twice, the later counts'),
    ],
)
def test_import_accepts_unambiguous_json_variants_and_notes_each_repair(folder, text, note):
    folder.write("user-configs/people.json", text)
    run = folder.run()
    assert run.left_out == []
    assert run.spec("LldapUser", "ann") == WHOLE
    assert note in "\n".join(run.notes)
    assert bool(note) == bool(run.notes)


@pytest.mark.parametrize(
    ("text", "says"),
    [
        ('{\n "id": "ann"\n "email": "a"}', "line 2, column 13: a comma or a closing bracket is"),
        ('{"displayName": "Ann "Nan" Lee"}', 'or a " in a text: write \\"'),
        ('{"id": "ann"', "line 1, column 13: a comma or a closing bracket is missing here"),
        ("{'id': 'ann'}", "line 1, column 2: a name in double quotes must come here, not '"),
        ("{\u201cid\u201d: 1}", "a name in double quotes must come here, not \u201c"),
        ('{"id" "ann"}', "a colon must come here, after the name"),
        ('{"password": S3cr3t}', "line 1, column 14: a value must come here: text in double"),
        ('{"id": "ann\n"}', "a text goes on over a line"),
        ('{"id": "ann}', "the text that begins here does not end"),
        ('{"id": "HOME\\ann"}', "a backslash in a text must be doubled"),
        ('[{"id": "ann"},\n{"id": "bob"}', "line 1: the list that begins here has no end: write ]"),
        ('{"id": "J\xf6rg"}'.encode("latin-1"), "line 1: a letter is not UTF-8: save the file as"),
        ('\n{"id": Infinity}', "line 2: Infinity in the value that begins here is no number"),
        (f"```json\n{ANN}\n```\n", "line 1: a Markdown fence is no JSON"),
        ('{"id": "ann",\n # S3cr3t\n"email": "a"}', "line 2, column 2: JSON has no comments"),
        ('{"id": "ann" // her name\n}', "line 1, column 14: JSON has no comments"),
        (f"{ANN}\n/* more */", "line 2: JSON has no comments"),
        ('{"id": "ann",\n}', "line 1, column 13: a comma follows the last entry"),
        ('{"groups": ["a", ]}', "line 1, column 16: a comma follows the last entry"),
        ('{"id":\u00a0"ann"}', "line 1, column 7: an invisible character is here"),
        ('{"id": "ann",\n"avatar": None}', "line 2, column 11: a value must come here"),
        ('{"id": "\\ud800"}', "half of a surrogate pair is no text"),
        ("[" * 100_000, "the list that begins here has no end"),
        ('{"a":' * 100_000, "it is nested too deeply"),
    ],
)
def test_read_json_error_explains_syntax_problem_without_quoting_values(text, says):
    with pytest.raises(NotJson) as caught:
        read_json(text.encode() if isinstance(text, str) else text)
    assert says in str(caught.value)
    assert "S3cr3t" not in str(caught.value)


def test_import_reads_several_objects_from_one_file(folder):
    folder.write("user-configs/people.json", f"{ANN}\n{ANN.replace('ann', 'bob')}")
    run = folder.run()
    assert [run.spec("LldapUser", name)["username"] for name in ("ann", "bob")] == ["ann", "bob"]


def test_import_names_file_line_and_cause_of_a_comment(folder):
    folder.write("user-configs/people.json", f"{ANN}\n// the others\n")
    (line,) = folder.run().left_out
    assert re.search(r"user-configs/people\.json.*line 2: JSON has no comments", line)


# --- schemas ----------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("schema", "expected"),
    [
        ({"attributeType": "STRING", "isList": True}, ("String", True)),
        ({"attributeType": "String", "isList": "true"}, ("String", True)),
        ({"attribute_type": "DateTime", "is_list": "FALSE"}, ("DateTime", False)),
        ({"attributeType": "JPEG", "isList": 1}, ("JpegPhoto", True)),
        ({"attributeType": "INTEGER", "isList": None}, ("Integer", False)),
    ],
)
def test_import_accepts_alternative_spellings_of_schema_fields(folder, schema, expected):
    folder.add("user-schemas", {"name": "x", **schema})
    run = folder.run()
    assert run.left_out == []
    spec = run.spec("LldapAttributeSchema", "user-x")
    assert (spec["attributeType"], spec["isList"]) == expected


@pytest.mark.parametrize(
    ("schema", "says"),
    [
        ({"attributeType": "TEXT"}, "is none of STRING, INTEGER, JPEG_PHOTO, DATE_TIME"),
        ({"attributeType": None}, "is none of"),
        ({"isList": "maybe"}, "isList is neither true nor false"),
        ({"isList": []}, "isList is neither true nor false"),
        ({"name": None}, "it has no name"),
        ({"name": "cost_center"}, "spec.attributeName: must match"),
        ({"name": "kubernetes-owner"}, "choose another"),
    ],
)
def test_import_reports_and_skips_invalid_attribute_schema(folder, schema, says):
    folder.add("user-schemas", [{"name": "x", "attributeType": "STRING", **schema}, "x"])
    run = folder.run()
    assert run.of("LldapAttributeSchema") == {}
    assert "it is not an object" in "".join(run.left_out)
    assert any(says in line for line in run.left_out)


# --- values -----------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("kind", "is_list", "value", "texts"),
    [
        ("STRING", False, True, ["true"]),
        ("STRING", False, 1.50, ["1.5"]),
        ("STRING", False, "", [""]),
        ("STRING", True, [], []),
        ("STRING", True, "a", ["a"]),
        ("STRING", True, ["a", 1, False], ["a", "1", "false"]),
        ("INTEGER", False, 12345678901234567, ["12345678901234567"]),
        ("INTEGER", False, 10001.0, ["10001"]),
        ("INTEGER", False, " 10001.0 ", ["10001"]),
        ("DATE_TIME", False, "2024-01-01T00:00:00Z", ["2024-01-01T00:00:00Z"]),
    ],
)
def test_import_converts_json_attribute_values_to_lists_of_strings(
    folder, kind, is_list, value, texts
):
    folder.schema("x", kind, isList=is_list)
    folder.user("alice", x=value)
    run = folder.run()
    assert run.left_out == []
    assert run.spec("LldapUser", "alice")["attributes"] == [{"name": "x", "value": texts}]


@pytest.mark.parametrize(
    ("kind", "value"),
    [
        ("INTEGER", CANARY),
        ("INTEGER", 1.5),
        ("INTEGER", 4.1e30),
        ("DATE_TIME", CANARY),
        ("JPEG_PHOTO", CANARY),
        ("STRING", 41440000000.0),
        ("STRING", ["a", "b"]),
        ("STRING", {"a": CANARY}),
        ("STRING", ["a", None]),
    ],
)
def test_import_reports_and_skips_attribute_value_that_does_not_fit_schema(folder, kind, value):
    folder.schema("x", kind)
    folder.user("alice", x=value)
    run = folder.run()
    assert "attributes" not in run.spec("LldapUser", "alice")
    (line,) = run.left_out
    assert line.startswith('not carried over: attribute "x" of user "alice": it ')
    assert line.endswith('; see "user-configs/002.json", line 1')
    assert CANARY not in run.said


def test_import_converts_integers_in_exponent_notation_without_losing_precision(folder):
    folder.schema("x", "INTEGER", isList=1.0)
    folder.schema("huge", "INTEGER")
    numbers = "1e3, 1.0001E+4, 100e-1, -0, -0.0e5, 9.223372036854775807e18"
    folder.write("user-configs/a.json", f'{ANN[:-1]}, "x": [{numbers}], "huge": 1e999999}}')
    (entry,) = folder.run().spec("LldapUser", "ann")["attributes"]
    assert entry["value"] == ["1000", "10001", "10", "0", "0", "9223372036854775807"]


def test_import_uses_bootstrap_spelling_when_field_is_given_under_two_names(folder):
    folder.schema("x")
    user = {"mail": "other@example.org", "id": "alice", "email": "alice@example.org"}
    folder.add("user-configs", {**user, "e_mail": None, "x": "1", "X": "2"})
    run = folder.run()
    spec = run.spec("LldapUser", "alice")
    assert spec["email"] == "alice@example.org"
    assert spec["attributes"] == [{"name": "x", "value": ["1"]}]
    assert [re.findall('"(X|mail)" of', line) for line in run.left_out] == [["mail"], ["X"]]


def test_import_notes_attribute_without_schema_only_once(folder):
    folder.user("alice", phone="1")
    folder.user("bob", phone="2")
    run = folder.run()
    assert run.left_out == []
    (note,) = run.notes
    assert "wait for an LldapAttributeSchema" in note


# --- large and random input -------------------------------------------------------------------


def test_import_of_2000_users_stays_within_time_and_memory_limits(folder, monkeypatch):
    """For comparison, importing 20,000 such users takes about 5 seconds and 150 MB."""
    # The import must not use the network, whereas bootstrap.sh queries lldap for each user.
    monkeypatch.delattr("socket.socket")
    users = [{"id": f"u{n}", "email": f"u{n}@example.org", "groups": ["a"]} for n in range(2000)]
    folder.write("user-configs/all.json", json.dumps(users))
    tracemalloc.start()
    begin = time.process_time()
    made = folder.run().manifests
    seconds, (_, peak) = time.process_time() - begin, tracemalloc.get_traced_memory()
    tracemalloc.stop()
    assert len(made) == 4000
    assert peak < 20_000_000
    assert seconds < 10


SPECS = {kind.kind: kind.spec for kind in KINDS}
FIELDS = [*STANDARD[Target.USER], "avatar", "name", "attributeType", "isList", "mail", "x", "X"]
WORDS = ["alice", "a@example.org", "devs", "lldap_admin", "STRING", "INTEGER", "true", "", "\0"]

scalars = st.one_of(st.none(), st.booleans(), st.integers(), st.text(max_size=20))
values = st.recursive(
    scalars | st.sampled_from(WORDS) | st.floats(allow_nan=False, allow_infinity=False),
    lambda inner: st.lists(inner, max_size=4) | st.dictionaries(st.sampled_from(FIELDS), inner),
    max_leaves=20,
)
records = st.dictionaries(st.sampled_from(FIELDS), values, max_size=12)
files = st.lists(st.tuples(st.sampled_from([*PARTS]), values | records), max_size=6)


def imported(files):
    with TemporaryDirectory() as name:
        folder = Bootstrap(Path(name))
        (folder.path / "user-configs").mkdir()
        for number, (part, content) in enumerate(files):
            folder.write(f"{part}/{number}.json", content)
        return folder.run(passwords=True)


@pytest.mark.slow
@settings(max_examples=60)
@given(files)
def test_import_of_arbitrary_json_yields_only_valid_and_unique_manifests(files):
    run = imported([(part, json.dumps(value)) for part, value in files])
    seen = set()
    for body in yaml.safe_load_all(run.text):
        identity = (body["kind"], body["metadata"]["namespace"], body["metadata"]["name"])
        assert identity not in seen
        seen.add(identity)
        if body["kind"] in SPECS:
            read_object(SPECS[body["kind"]], body["spec"], "spec")


@given(st.lists(st.tuples(st.sampled_from([*PARTS]), st.binary(max_size=60)), max_size=3))
def test_import_does_not_crash_on_arbitrary_bytes(files):
    imported(files)
