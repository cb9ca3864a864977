"""Tests the columns of a list of people that fill spec.attributes."""

from pathlib import Path

import pytest
import yaml

from tests.controller.commands.create.lists import (
    CREATE,
    UPDATE,
    edit,
    import_people,
    refusal,
    save,
    spec_of,
)
from tests.support import backups
from tests.support.manifestfiles import schema
from tests.support.oneadmin import USER

KEY = f'from="a,b" ssh-ed25519 {"A" * 68} erin@laptop'


def declare(*schemas):
    for each in schemas:
        each["metadata"]["namespace"] = "people"
    with Path("accounts/attributes.yaml").open("a") as file:
        yaml.safe_dump_all(schemas, file, explicit_start=True)


def attributes(admin, name="erin"):
    return {each["name"]: each["value"] for each in spec_of(admin, name).get("attributes", ())}


def cell(*lines):
    return '"{}"'.format("\r\n".join(lines).replace('"', '""'))


@pytest.fixture
def lab(cli_bed):
    declare(
        schema("uidNumber", "Integer"),
        schema("sshpublickey", "String", isList=True),
        schema("room", "String", isVisible=True, isEditable=True),
    )
    return cli_bed


@pytest.mark.parametrize("source", ["folder", "cluster"])
def test_columns_fill_the_attributes_that_folder_or_cluster_declares(lab, source):
    if source == "cluster":
        lab.apply()
        Path("accounts/attributes.yaml").unlink()
    save(
        "user,mail,UID number [Required],SSH public key,Room,Shoe size",
        f"erin,erin@b.example,5001,{cell(KEY, '', ' second, key ', KEY)},,38",
    )
    said = lab.must(CREATE)
    assert attributes(lab) == {"uidnumber": ["5001"], "sshpublickey": [KEY, "second, key"]}
    assert 'read: uidnumber from "UID number [Required]", sshpublickey from "SSH public' in said
    assert 'these columns are ignored: "Shoe size". ' in said
    lab.apply()
    assert lab.bed.ready("LldapUser", "erin") == ("True", "Verified")


@pytest.mark.parametrize(
    ("name", "title", "value"),
    [
        ("team", "Team", "family"),
        ("status", "Status", "Active"),
        ("status", "Status", "Approved"),
        ("expires", "Expires", "2040-06-30"),
        ("kubernetes-owner", "kubernetes-owner", "x"),
        ("mail-password", "Mail password", "secret"),
        ("phone", "Phone 2", "123"),
        ("phone", "Phone (old)", "123"),
    ],
)
def test_column_with_another_meaning_fills_no_attribute(cli_bed, name, title, value):
    declare(schema(name, "String"))
    save(f"user,mail,{title}", f"erin,e@b.example,{value}", f"finn,f@b.example,{value}")
    assert "attributes are read" not in cli_bed.must(CREATE)
    assert attributes(cli_bed) == {}


def test_attributes_of_groups_and_undeclared_attributes_of_lldap_get_no_column(cli_bed):
    declare(schema("gidnumber", "Integer", "Group"))
    cli_bed.web_ui.make_attribute("badge")
    save("user,mail,gidNumber,Badge", "erin,e@b.example,5001,7")
    assert 'these columns are ignored: "gidNumber", "Badge". ' in cli_bed.must(CREATE)


def test_column_that_may_limit_access_is_refused_although_it_names_an_attribute(cli_bed):
    declare(schema("project-end", "String"))
    save("user,mail,Project end", "erin,e@b.example,2020-01-31")
    assert "may limit access" in refusal(cli_bed, CREATE, code=2)


def test_best_title_wins_and_ambiguous_titles_are_refused(lab):
    declare(schema("e-id", "String"), schema("eid", "String"))
    save("user,mail,Room (lab),Room,e-ID", "erin,e@b.example,L1,R1,7")
    lab.must(CREATE)
    assert attributes(lab) == {"room": ["R1"], "e-id": ["7"]}
    save("user,mail,ROOM,Room,E ID", "finn,f@b.example,L1,R1,7")
    said = refusal(lab, CREATE, code=2)
    assert 'people.csv:1: the column "E ID" can mean the attribute e-id or eid. ' in said
    assert 'people.csv:1: several columns give the attribute room: "ROOM", "Room". ' in said


def test_value_of_wrong_type_is_refused_with_its_line(lab):
    values = ["5001", "5001.0", '"5,003"', "#REF!", cell("5005", "5006")]
    save("user,mail,uidNumber", *(f"u{n},u{n}@b.example,{e}" for n, e in enumerate(values)))
    lines = [each for each in refusal(lab, CREATE, code=2).splitlines() if "people.csv:" in each]
    assert [each.split(":")[1] for each in lines] == ["3", "4", "5", "6"]
    assert 'in the column "uidNumber", the value is not a whole number' in lines[0]


def test_update_changes_only_the_attributes_whose_cells_differ(lab):
    header = "user,mail,uidNumber,SSH public key,Room"
    import_people(lab, header, f"erin,e@b.example,5001,{cell(KEY)},R1", "finn,f@b.example,,,R2")
    edit(lab, "erin", "name: uidnumber", "name: uidNumber # from the old server")
    edit(lab, "finn", "  profilePolicy: InitialOnly\n")
    save(header, f"erin,e@b.example,+05001,{cell(KEY)},R1", "finn,f@b.example,,,")
    said = lab.must(UPDATE)
    assert "0 changed" in said
    assert "these values stay, although their cells are empty: finn (room). " in said

    save(header, f"erin,e@b.example,5003,{cell(KEY, 'second')},R3", "finn,f@b.example,5002,,R4")
    said = lab.must(f"{UPDATE} --yes")
    assert attributes(lab) == {
        "uidNumber": ["5003"],
        "sshpublickey": [KEY, "second"],
        "room": ["R1"],
    }
    assert attributes(lab, "finn") == {"room": ["R4"], "uidnumber": ["5002"]}
    assert "# from the old server" in lab.file("erin").read_text()
    assert 'changed: finn: room "R2" -> "R4"; uidnumber none -> "5002"\n' in said
    assert 'AAA...AAAAAAAAAAAAAAAAAA erin@laptop", "second"\n' in said
    assert "who can change them in lldap: erin (room). " in said


@pytest.mark.parametrize("is_rebuilt", [False, True])
def test_key_that_is_taken_off_the_list_leaves_lldap(lab, is_rebuilt):
    header = "user,mail,SSH public key"
    import_people(lab, header, f"erin,e@b.example,{cell(KEY)}", "finn,f@b.example,")
    save(header, "erin,e@b.example,", "finn,f@b.example,")
    assert "erin (sshpublickey)" in refusal(lab, UPDATE)
    assert "0 new, 1 changed" in lab.must(f"{UPDATE} --yes")
    if is_rebuilt:
        backups.restore(lab.bed, ["people"])
        lab.bed.start()
    assert "sshpublickey" in lab.web_ui.user("erin").attributes
    lab.apply()
    assert not lab.web_ui.user("erin").attributes.get("sshpublickey")
    assert lab.bed.ready(USER, "erin") == ("True", "Verified")
    assert "0 changed" in lab.must(UPDATE)


def test_empty_cell_keeps_a_list_that_is_left_to_the_person(lab):
    declare(schema("phones", "String", isList=True, isEditable=True))
    import_people(lab, "user,mail,Phones", "erin,e@b.example,123")
    save("user,mail,Phones", "erin,e@b.example,")
    assert "who can change them in lldap: erin (phones). " in lab.must(UPDATE)
    assert attributes(lab) == {"phones": ["123"]}


def test_start_date_also_fills_its_attribute(lab):
    declare(schema("hiredate", "String"))
    save("user,mail,Hire date", "erin,e@b.example,01.04.2019", "finn,f@b.example,01.04.2040")
    lab.must(CREATE)
    assert (attributes(lab), lab.file("finn").exists()) == ({"hiredate": ["01.04.2019"]}, False)


def test_create_warns_of_low_and_shared_uidnumbers_that_the_list_gives(lab):
    header = "user,mail,uidNumber"
    save(header, "erin,e@b.example,0", "finn,f@b.example,1000", "gina,g@b.example,999")
    said = lab.must(CREATE)
    assert "warning: erin, gina: a uidnumber below 1000 " in said
    assert "the same" not in said
    lab.apply()
    save(header, "erin,e@b.example,1000", "gina,g@b.example,999")
    said = lab.must(f"{UPDATE} --yes")
    assert "warning: erin, finn have the same uidnumber" in said
    assert "below 1000" not in said
