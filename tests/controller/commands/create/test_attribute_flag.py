"""Tests `--attribute`, which gives new users and groups the values that they lack."""

import shutil
from pathlib import Path

import pytest
import yaml

from tests.controller.commands.create.lists import CREATE, UPDATE, refusal, save, spec_of
from tests.support.docpages import DOCS
from tests.support.manifestfiles import schema

NEXT = "--attribute uidNumber=next"
ZOE = "create user Zoe --email zoe@b.example --output accounts"


@pytest.fixture
def posix(cli_bed):
    """Return a CliBed with the attributes of the Linux guide, in which erin has the number 5001."""
    shutil.copy(DOCS / "examples/posix/posix.yaml", "accounts")
    cli_bed.must(
        "create user erin --email e@b.example --attribute uidnumber=5001 --output accounts"
    )
    cli_bed.apply()
    return cli_bed


def values(admin, name):
    return {each["name"]: each["value"] for each in spec_of(admin, name).get("attributes", ())}


def test_newcomers_get_what_their_rows_lack_and_nobody_else_does(posix):
    rows = ["Finn,f@b.example,,", "gina,g@b.example,5005,/srv/gina", "hal,h@b.example,,"]
    save("user,mail,uidNumber,Home directory", *rows, "bob,bob@by-hand.example,,")
    line = f"{UPDATE} {NEXT} --attribute gidnumber=5000 --attribute homedirectory=/a=b/{{username}}"
    assert "gives the next uidnumber: finn 5006, hal 5007\n" in posix.must(line)
    common = {"gidnumber": ["5000"]}
    assert [values(posix, each) for each in ("finn", "gina", "bob")] == [
        {"uidnumber": ["5006"], "homedirectory": ["/a=b/finn"], **common},
        {"uidnumber": ["5005"], "homedirectory": ["/srv/gina"], **common},
        {},
    ]
    assert "0 new, 0 changed" in posix.must(line)


@pytest.mark.parametrize(
    "place", ["file", "cluster", "lldap", "row of an existing person", "later row"]
)
def test_next_follows_the_highest_number_wherever_it_is(posix, place):
    number = [{"name": "uidnumber", "value": ["7000"]}]
    if place == "file":
        posix.must(f"{ZOE} --attribute uidnumber=7000")
    elif place == "cluster":
        posix.meanwhile = None
        posix.bed.user("zoe", "team-a", attributes=number)
    elif place == "lldap":
        posix.web_ui.set_attribute("bob", "uidnumber", "7000")
    rows = {"row of an existing person": "erin,e@b.example,7000", "later row": ",,7000,2040-01-01"}
    save("user,mail,uidNumber,Start date", "finn,f@b.example,", rows.get(place, ""))
    posix.must(f"{UPDATE} {NEXT} --yes")
    assert values(posix, "finn") == {"uidnumber": ["7001"]}


@pytest.mark.parametrize(
    ("column", "keys"), [("", {"sshpublickey": ["a"]}), (",SSH public key", {})]
)
def test_list_attribute_is_given_only_if_no_column_decides_it(posix, column, keys):
    save(f"user,mail{column}", "finn,f@b.example")
    for changes in ("1 new, 0 changed", "0 new, 0 changed"):
        assert changes in posix.must(f"{UPDATE} --attribute sshpublickey=a")
    assert values(posix, "finn") == keys


def test_group_gets_a_number_above_those_of_users_and_groups(posix):
    posix.must(f"{ZOE} --attribute gidnumber=6000")
    for name, number in (("optics", "6001"), ("theory", "6002")):
        said = posix.must(f"create group {name} --attribute gidnumber=next --output accounts")
        spec = yaml.safe_load(Path(f"accounts/people/groups/{name}.yaml").read_text())["spec"]
        assert spec["attributes"] == [{"name": "gidnumber", "value": [number]}]
        assert f"{name} {number}\n" in said


@pytest.mark.parametrize(("highest", "code"), [(999, 2), (1000, 0)])
def test_next_needs_a_number_above_those_of_system_accounts(posix, highest, code):
    posix.must(f"create group optics --attribute gidnumber={highest} --output accounts")
    said = posix.must(f"{ZOE} --attribute gidnumber=next", code)
    assert ("finds no gidnumber of 1000 or more" in said) == bool(code)


def test_next_needs_lldap_only_for_a_newcomer_and_not_in_a_client_dry_run(posix):
    posix.knows_lldap = False
    save("user,mail,Active", "finn,f@b.example,yes")
    assert "because lldap could not be read" in refusal(posix, f"{UPDATE} {NEXT}")
    assert "finn 5002" in posix.must(f"{UPDATE} {NEXT} --dry-run=client")
    save("user,mail,Active", "erin,e@b.example,no")
    assert "1 changed" in posix.must(f"{UPDATE} {NEXT} --yes")


@pytest.mark.parametrize(
    ("flags", "why"),
    [
        ("room=1", 'names "room", but no LldapAttributeSchema with the target User'),
        ("uidnumber=many", "gives uidnumber a value that is not a whole number"),
        ("uidnumber=1 --attribute UIDNumber=2", "names uidnumber twice"),
        ("mail-password=x", "cannot set mail-password"),
    ],
)
def test_wrong_flag_is_refused_although_nobody_is_new(posix, flags, why):
    Path("accounts/more.yaml").write_text(yaml.safe_dump(schema("mail-password", "String")))
    save("user,mail", "erin,e@b.example")
    assert why in refusal(posix, f"{UPDATE} --attribute {flags}", code=2)


@pytest.mark.parametrize(
    ("line", "why"),
    [
        ("create group a --attribute uidnumber=5002", "with the target Group"),
        ("create group a --attribute gidnumber={username}", "which a group lacks"),
        (f"{ZOE} --attribute uidnumber={{username}}", "not a whole number"),
    ],
)
def test_value_that_does_not_fit_the_new_object_is_refused(posix, line, why):
    assert why in refusal(posix, f"{line} --output accounts", code=2)


def test_fixed_number_gets_the_warnings_of_a_column(posix):
    assert "erin, zoe have the same uidnumber" in posix.must(f"{ZOE} --attribute uidnumber=5001")


def test_note_names_newcomers_without_a_number_only_if_other_people_have_one(cli_bed):
    shutil.copy(DOCS / "examples/posix/posix.yaml", "accounts")
    save("user,mail", "finn,f@b.example")
    assert "uidnumber" not in cli_bed.must(CREATE)
    cli_bed.must(f"{ZOE} --attribute uidnumber=5001")
    save("user,mail,uidNumber", "gina,g@b.example,", "hal,h@b.example,5002")
    assert "but these new people get none: gina. " in cli_bed.must(CREATE)
