"""Updates random files from random lists, and compares the result with a plain model.

PyYAML writes the files in several styles, and reads the result independently of the product.
"""

import re
import tempfile
from pathlib import Path

import pytest
import yaml
from hypothesis import Phase, given, settings
from hypothesis import strategies as st

from controller.api import API_VERSION
from tests.support.bed import Bed
from tests.support.commandline import run_on
from tests.support.manifestfiles import schema

NAMES = ("ann", "ben", "no", "007")
PAST = "2020-01-31"
DAY_AFTER = {PAST: "2020-02-01", "2040-06-29": "2040-06-30", "2040-12-31": "2041-01-01"}
FAR = "2040-06-30"
GROUPS = st.lists(st.sampled_from(["staff", "on", "a: b", "Zoë's", "lldap_admin"]), unique=True)
TEXTS = st.sampled_from(["Lee", "O'Neil", "null", "0123", "Müller, Jr.", '"x" #1', "- a", "李"])
KEYS = st.lists(TEXTS, unique=True, min_size=1, max_size=3)
SPECS = st.fixed_dictionaries(
    {"passwordPolicy": st.just("Ignore")},
    optional={
        "groups": GROUPS,
        "lastName": TEXTS,
        "expiresAt": st.sampled_from([PAST, FAR, None]),
        "disabled": st.booleans(),
        "profilePolicy": st.sampled_from(["InitialOnly", "Manage"]),
        "secretTemplate": st.just({"labels": {"a": "b"}}),
        "attributes": st.lists(
            st.fixed_dictionaries({"name": st.sampled_from(["keys", "other"]), "value": KEYS}),
            unique_by=lambda each: each["name"],
        ),
    },
).flatmap(lambda spec: st.permutations(list(spec.items())).map(dict))
CELLS = {
    "Groups": GROUPS,
    "Last name": st.just("") | TEXTS,
    "End date": st.sampled_from(["", *DAY_AFTER]),
    "Start date": st.sampled_from(["", "2019-04-01", FAR, "2040-07-01"]),
    "Keys": st.just([]) | KEYS,
    "Active": st.sampled_from(["yes", "yes", "no"]),
}
STYLES = st.fixed_dictionaries(
    {
        "default_flow_style": st.sampled_from([False, None]),
        "default_style": st.sampled_from([None, '"', "'"]),
        "indent": st.sampled_from([2, 4]),
        "line_break": st.sampled_from(["\n", "\r\n"]),
    }
)


def manifest(name, spec):
    return {
        "apiVersion": API_VERSION,
        "kind": "LldapUser",
        "metadata": {"name": f"user-{name}", "namespace": "people", "annotations": {"a": "b"}},
        "spec": {"username": name, "email": f"{name}@b.example", **spec},
    }


def expected(spec, row, has_flags):
    """Return the spec after the update, by the table in the reference of `create`."""
    spec = dict(spec)
    if row is None:
        is_spared = "lldap_admin" in spec.get("groups", ()) or spec.get("expiresAt") == PAST
        return spec | {"disabled": True} if has_flags and not is_spared else spec
    if row.get("Active") == "no" or row.get("End date") == PAST:
        spec |= {"disabled": True} if row.get("Active") == "no" else {}
        return spec | ({"expiresAt": DAY_AFTER[PAST]} if row.get("End date") == PAST else {})
    if row.get("Start date", "") >= FAR:
        end = DAY_AFTER.get(row.get("End date"), "never")
        extends = "End date" in row and row["Start date"] == spec.get("expiresAt") < end
        ends_it = "End date" in row and end < (spec.get("expiresAt") or "never")
        row = {"End date": row["End date"]} if extends or ends_it else {}
    return following_active_row(spec, row, has_flags)


def following_active_row(spec, row, has_flags):
    if "Groups" in row:
        old = spec.get("groups", [])
        new = [e for e in old if e in {*row["Groups"], "lldap_admin", *["on"] * has_flags}]
        new += [each for each in row["Groups"] if each not in {*old, "lldap_admin"}]
        if new != old:
            spec["groups"] = new
            if not new:
                del spec["groups"]
    if row.get("End date"):
        spec["expiresAt"] = DAY_AFTER[row["End date"]]
    elif "End date" in row and spec.get("expiresAt"):
        del spec["expiresAt"]
    if row.get("Last name") and spec.get("profilePolicy") != "InitialOnly":
        spec["lastName"] = row["Last name"]
    values = {each["name"]: each["value"] for each in spec.get("attributes", ())}
    if "Keys" in row and (row["Keys"] or "keys" in values):
        values["keys"] = row["Keys"]
        spec["attributes"] = [{"name": name, "value": each} for name, each in values.items()]
    return spec


def as_csv(titles, rows):
    lines = [["Username", "Email", *titles]]
    for name, row in rows.items():
        cells = ("\n".join(each) if isinstance(each, list) else each for each in row.values())
        lines.append([name, f"{name}@b.example", *cells])
    return "\n".join(",".join('"{}"'.format(e.replace('"', '""')) for e in each) for each in lines)


def with_comments(text, line_break, random):
    """Put numbered comments above and behind some of the lines."""
    lines = []
    for number, line in enumerate(text.splitlines()):
        lines += [f"{' ' * random.randrange(7)}# above {number}."] * (random.random() < 0.2)
        lines += [""] * (random.random() < 0.1)
        lines.append(line + f"  # behind {number}." * (random.random() < 0.2))
    return line_break.join(lines) + line_break * (random.random() < 0.8)


def comments(text):
    return sorted(re.findall(r"# (?:above|behind) \d+\.", text))


@pytest.fixture(scope="module")
def bed():
    return Bed()


# Shrinking a failure would take minutes, because each attempt runs the command twice.
@settings(max_examples=100, phases=[Phase.generate])
@given(data=st.data(), style=STYLES, in_list=st.booleans(), random=st.randoms(use_true_random=True))
def test_update_changes_only_listed_fields_keeps_comments_and_is_idempotent(
    bed, data, style, in_list, random
):
    specs = {name: data.draw(SPECS) for name in NAMES}
    titles = data.draw(st.lists(st.sampled_from(list(CELLS)), unique=True, min_size=1))
    listed = data.draw(st.lists(st.sampled_from(NAMES), unique=True, min_size=1))
    rows = {name: {title: data.draw(CELLS[title]) for title in titles} for name in listed}
    # --disable-missing refuses a list that lacks three of the four people.
    has_flags = len(listed) > 1 and data.draw(st.booleans())

    def documents(specs):
        users = [manifest(*each) for each in specs.items()]
        users = [{"apiVersion": "v1", "kind": "List", "items": users}] if in_list else users
        return [schema("keys", "String", isList=True), *users, {"kind": "ConfigMap", "data": {}}]

    class Dumper(yaml.SafeDumper):
        def ignore_aliases(self, _data):
            return True

    options = {"sort_keys": False, "allow_unicode": True, "width": 1000, **style}
    dumped = yaml.dump_all(documents(specs), Dumper=Dumper, **options)
    text = with_comments(dumped, style["line_break"], random)
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "people.yaml")
        file.write_bytes(text.encode())
        people = Path(folder, "people.csv")
        people.write_text(as_csv(titles, rows), encoding="utf-8")

        def update(*flags):
            words = "create", "user", "--from-csv", people, "--output", folder, "--update", *flags
            words += ("--disable-missing", "--keep-group", "on") * has_flags
            ran = run_on(bed, *words, environ={}, cluster=False)
            assert ran.code == 0, ran.said
            return file.read_bytes().decode()

        updated = update("--yes")
        assert update() == updated

    wanted = {name: expected(specs[name], rows.get(name), has_flags) for name in NAMES}
    assert list(yaml.safe_load_all(updated)) == documents(wanted)
    assert comments(updated) == comments(text)
    assert wanted != specs or updated == text
    assert set(re.findall("\r?\n", updated)) == {style["line_break"]}
    untouched = re.compile(r"username|email|Policy|metadata|namespace|labels|kind")
    kept = [e for e in text.splitlines() if untouched.search(e) and "{" not in e]
    assert [each for each in updated.splitlines() if each in kept] == kept
