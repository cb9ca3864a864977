"""Tests `create user --from-csv`, and `password --from-csv`, which prints the first passwords."""

import io
import json
from unittest.mock import patch

import pytest
import yaml

from tests.controller.commands.create.lists import CREATE, files, save
from tests.support.oneadmin import PAST_THE_DELAY, USER, wait


def printed(admin, text, flags=""):
    return admin.run(f"create user --from-csv - {flags}", stdin=io.BytesIO(text.encode()))


def test_list_leads_to_working_first_passwords_and_can_be_run_again_when_longer(cli_bed):
    cli_bed.must("create group chess --output accounts")
    rows = ["E-Mail;User name;Teams", "e@example.org;Erin;family, chess", "f@example.org;finn f"]
    save(*rows)
    before = files(cli_bed)
    assert "2 new users, 0 skipped" in cli_bed.must(f"{CREATE} --dry-run")
    assert files(cli_bed) == before
    cli_bed.must(CREATE)
    cli_bed.apply()
    before = files(cli_bed)
    save(*rows, "g@example.org;gina;chess")
    said = cli_bed.must(CREATE)
    assert "skipped, because they exist already: Erin, finn f\n" in said
    assert files(cli_bed).items() - before.items() == {
        (cli_bed.file("gina").absolute(), cli_bed.file("gina").read_bytes())
    }
    cli_bed.apply()
    _, *table = cli_bed.must("password --from-csv people.csv").splitlines()
    passwords = dict(line.rsplit(maxsplit=1) for line in table)
    assert list(passwords) == ["erin", "finn f", "gina"]
    assert all(cli_bed.logs_in(*each) for each in passwords.items())
    assert set(cli_bed.web_ui.members("chess")) == {"erin", "gina"}


def test_password_of_a_namesake_with_another_address_is_not_printed(cli_bed):
    save("erin,e@example.org", "finn,f@example.org")
    cli_bed.must(CREATE)
    cli_bed.apply()
    save("erin,another@example.org", "finn,F@example.org")
    code, out, err = cli_bed.run("password --from-csv people.csv")
    assert (code, [line.split()[0] for line in out.splitlines()[1:]]) == (1, ["finn"])
    assert 'people/erin has the username erin, but not the address "another@example.org"' in err


def test_row_gives_manifest_of_create_user_with_its_further_fields_as_text(admin):
    flags = "--group all -n team --dry-run=client"
    single = admin.run(f"create user 007 --email a@example.org {flags}").out
    assert printed(admin, "007,a@example.org", flags).out == single
    text = (
        "username,email,Display Name,first_name,Last name,Group 1,Group 2,Expiry date\n"
        '007,a@example.org,=1+1,no,"a: #b\nc","x; y\nz",1e3|ALL,30.06.2040'
    )
    out = printed(admin, text, flags).out
    assert yaml.safe_load(out)["spec"] == yaml.safe_load(single)["spec"] | {
        "displayName": "=1+1",
        "firstName": "no",
        "lastName": "a: #b c",
        "groups": ["x", "y", "z", "1e3", "all"],
        "expiresAt": "2040-07-01",
    }
    as_json = json.loads(printed(admin, text, f"{flags} -o json").out)
    assert (as_json["kind"], as_json["items"]) == ("List", [yaml.safe_load(out)])


def test_every_bad_row_is_reported_with_its_line_and_nothing_is_written(cli_bed):
    cli_bed.web_ui.make_user("sam")
    cli_bed.file("kim").write_text("# notes\n")
    rows = {
        "ERIN,e2@example.org": 'line 2 has the username "erin" too',
        "finn,E@example.org": 'line 2 has the address "e@example.org" too',
        "a/b,ab@example.org": "username must not contain",
        "gina,g@example.org,01/02/2040": "can mean 2040-01-02 or 2040-02-01",
        "hal": "no e-mail address",
        "bob,other@example.org": 'bob.yaml has "bob@by-hand.example"',
        "sam,s@example.org": 'user "sam" has "sam@by-hand.example"',
        "ida,sam@by-hand.example": "already uses sam@by-hand.example",
        "kim,k@example.org": "holds something else",
        '"lee\nlou",l@example.org': "invisible characters",
    }
    save("user,mail,expires", "erin,e@example.org", *rows)
    before = files(cli_bed)
    code, out, err = cli_bed.run(f"{CREATE} -o yaml")
    assert (code, out, files(cli_bed)) == (2, "", before)
    *lines, last = err.splitlines()
    for number, (line, cause) in enumerate(zip(lines, rows.values(), strict=True), 3):
        assert line.startswith(f"people.csv:{number}: ")
        assert cause in line
    assert last == "nothing was written"
    assert cli_bed.run("password --from-csv people.csv").code == 2
    save("erin,e@example.org", "bob,other@example.org")
    assert (cli_bed.run(CREATE).code, files(cli_bed)) == (1, before)


def test_leavers_and_accounts_without_object_are_skipped_and_get_no_manifest(cli_bed):
    cli_bed.web_ui.make_user("sam")
    cli_bed.bed.merge(USER, "bob", {"spec": {"disabled": True}})
    cli_bed.delete("carol")
    wait(cli_bed.bed, PAST_THE_DELAY)
    text = "".join(f"{name},{name}@BY-HAND.example\n" for name in ("bob", "carol", "dave", "Sam"))
    code, out, err = printed(cli_bed, text)
    assert (code, out) == (0, "")
    assert "they are disabled or expired: bob\n" in err
    assert "they are in the recycle bin: carol. " in err
    assert "for good with `kubectl lldap purge --user carol`, and repeat the import\n" in err
    assert "they exist already: dave, Sam\n" in err
    code, out, err = printed(cli_bed, "robert,bob@by-hand.example")
    assert (code, "<stdin>:1: the address of robert belonged to bob" in err) == (0, True)


def test_missing_group_is_named_once_with_the_capitals_of_the_list(cli_bed):
    err = printed(cli_bed, "user,mail,team\na,a@example.org,Famly\nb,b@example.org,famly").err
    assert err.count("no group") == 1
    assert 'no group "Famly" was found; the nearest is "family"' in err


@pytest.mark.parametrize(
    "cell",
    [
        "CN=Choir,OU=Clubs,DC=school,DC=test",
        "cn=choir,ou=groups,dc=test",
        "cn = Brass Band , ou = Clubs , o = School",
        "CN=Choir\\, senior,DC=test",
        "family; cn=choir,dc=test|cn=band,dc=test",
        "['cn=choir,ou=groups,dc=test']",
    ],
)
def test_list_is_refused_with_each_line_whose_groups_are_dns(cli_bed, cell):
    save("user,mail,groups", f'a,a@b.example,"{cell}"', "b,b@b.example,", f'c,c@b.example,"{cell}"')
    before = files(cli_bed)
    code, _, err = cli_bed.run(CREATE)
    assert (code, files(cli_bed)) == (2, before)
    *lines, _ = err.splitlines()
    assert [line.split(":")[1] for line in lines] == ["2", "4"]
    assert all("LDAP DN" in line and "name" in line for line in lines)


@pytest.mark.parametrize("source", ["a --email a@b.example", "--from-csv people.csv"])
def test_dn_in_group_flag_is_refused_unless_a_group_has_that_name(cli_bed, source):
    save("a,a@b.example")
    line = f"create user {source} --group cn=choir,dc=test --output accounts"
    code, _, err = cli_bed.run(line)
    assert (code, "--group" in err, "LDAP DN" in err) == (2, True, True)
    cli_bed.must("create group cn=choir,dc=test --output accounts")
    cli_bed.must(line)


@pytest.mark.parametrize(
    ("existing", "cell", "groups"),
    [
        (["cn=choir,dc=test"], "CN=Choir,DC=test; family", ["CN=Choir,DC=test", "family"]),
        (["ou=east", "ou=west"], "ou=east,ou=west", ["ou=east", "ou=west"]),
        ([], "tier=gold, dc=paris", ["tier=gold", "dc=paris"]),
        ([], '""cn=choir,dc=test""', ["cn=choir,dc=test"]),
    ],
    ids=["existing group", "existing parts", "other names with =", "name in quotes"],
)
def test_group_names_that_resemble_a_dn_are_accepted(cli_bed, existing, cell, groups):
    for name in existing:
        cli_bed.must(f"create group {name} --output accounts")
    save("user,mail,groups", f'a,a@b.example,"{cell}"')
    cli_bed.must(CREATE)
    assert yaml.safe_load(cli_bed.file("a").read_text())["spec"]["groups"] == groups


@pytest.mark.parametrize("flags", ["", "--output accounts"], ids=["cluster", "folder"])
def test_notes_name_existing_people_whose_rows_have_changed(cli_bed, flags):
    header = "user,mail,team,expires,status"
    save(header, *(f"{name},{name}@b.example,family,2040-06-30" for name in "efgh"))
    cli_bed.must(CREATE)
    if not flags:
        cli_bed.apply()
    rows = [
        "e,e@b.example,FAMILY,2040-07-01T00:00:00Z,active",
        "f,f@b.example,chess,2040-06-30,active",
        "g,g@b.example,family,,active",
        "H,h@b.example,family,2040-06-30,left",
        "i,i@b.example,family,2040-06-30,left",
    ]
    code, out, err = printed(cli_bed, "\n".join([header, *rows]), flags)
    assert (code, out) == (0, "")
    _, groups, expiry, others, count, leavers = err.splitlines()
    assert ":3: f exists already" in groups
    assert '(groups "family" -> "chess"). To change the manifest, add --update' in groups
    assert '(expiresAt "2040-07-01" -> none). ' in expiry
    assert others.endswith("they exist already: e")
    assert "stay enabled: H. To lock them out, add --update" in leavers
    assert count == "# 0 new users, 5 skipped"
    assert "although" not in printed(cli_bed, "f,f@b.example", flags).err


@pytest.mark.parametrize("flags", ["", "--output accounts"], ids=["cluster", "folder"])
def test_changed_address_is_named_and_no_second_account_is_advised(cli_bed, flags):
    code, out, err = printed(cli_bed, "Bob,robert@example.org", flags)
    assert (code, out, "Choose another" in err) == (1, "", False)
    assert 'address of bob differs: the row has "robert@example.org", but ' in err
    assert 'has "bob@by-hand.example". If this is the same person, correct the row' in err
    assert "To let the list change the manifest, add --update" in err


def test_notes_name_every_new_person_with_an_expiry_under_the_column_that_gave_it(cli_bed):
    names = [f"u{number}" for number in range(30)]
    rows = [f"{name},{name}@b.example,2040-06-30,2041-01-01" for name in names]
    rows += ["e,e@b.example,2040-06-30,2040-01-01T17:00:00Z", "bob,bob@by-hand.example,,2040-06-30"]
    err = printed(cli_bed, "\n".join(["user,mail,Last day,Expires", *rows])).err
    dates, times = (each for each in err.splitlines() if "an expiry" in each)
    assert '"Last day" gives' in dates
    assert dates.endswith(", ".join(f"{each} 2040-07-01 (last day 2040-06-30)" for each in names))
    assert '"Expires" gives' in times
    assert times.endswith(": e 2040-01-01T17:00:00Z")


def test_display_name_is_made_of_both_names_if_the_row_has_none(admin):
    rows = ["a,a@b.example,A,Lee", "b,b@b.example,B,Ray,Dr Ray", "c,c@b.example,C"]
    out = printed(admin, "\n".join(["user,mail,First name,Last name,Name", *rows])).out
    assert [e["spec"]["displayName"] for e in yaml.safe_load_all(out)] == ["A Lee", "Dr Ray", "c"]


def test_person_who_is_listed_as_both_active_and_inactive_is_refused(admin):
    code, out, err = printed(admin, "user,mail,active\nann,a@b.example,yes\nAnn,,no")
    assert (code, out, 'line 3 has the username "ann" too' in err) == (2, "", True)


def test_list_with_only_leavers_writes_nothing_and_succeeds(admin):
    code, out, err = printed(admin, "user,mail,active\nann,a@b.example,no")
    assert (code, out, "0 new users, 1 skipped" in err) == (0, "", True)


def test_requests_of_create_and_lists_of_password_do_not_grow_with_the_rows(cli_bed):
    bed = cli_bed.bed

    def count(line, rows):
        save(*(f"u{n},u{n}@example.org" for n in range(rows)))
        with (
            patch.object(bed.lldap, "send", wraps=bed.lldap.send) as lldap,
            patch.object(bed.admin, "get", wraps=bed.admin.get) as cluster,
        ):
            cli_bed.must(line)
        return lldap.call_count, [call.args[0] for call in cluster.call_args_list]

    few = count(f"{CREATE} --dry-run", 1)
    assert few[0] > 0
    assert count(CREATE, 4) == few
    cli_bed.apply()
    paths = count("password --from-csv people.csv", 4)[1]
    assert sum(path.endswith("/lldapusers") for path in paths) == 1


@pytest.mark.parametrize(
    ("line", "blamed"),
    [
        ("user", "NAME: is missing"),
        ("user a --from-csv x", "NAME: comes from"),
        ("user --email a@b --from-csv x", "--email: comes from"),
        ("group --from-csv x", "--from-csv: reads only people"),
        ("user --from-csv x", "x: it cannot be read"),
        ("user --from-csv -", "add -i"),
    ],
)
def test_wrong_command_line_is_refused(admin, line, blamed):
    code, _, err = admin.run(f"create {line}")
    assert (code, blamed in err) == (2, True), err


def test_name_may_still_follow_an_option(admin):
    assert "username: erin" in admin.run("create user --email e@example.org erin").out
