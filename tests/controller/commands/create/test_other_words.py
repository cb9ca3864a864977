"""Tests `--column` and `--cell`, and follows the messages that advise them."""

import re

import pytest

from tests.controller.commands.create.lists import CREATE, UPDATE, refusal, save, spec_of

GERMAN = (
    "--column kennung=Username --column 'Dienstliche  Post=Email' --column ABTEILUNG=Groups "
    "--column Lage=Status --cell beurlaubt=Active --cell Ausgeschieden=Inactive "
    "--cell CN=Familie,DC=org=family"
)


def save_in_german():
    save(
        "Personalliste;;",
        'Kennung;"Dienstliche\nPost";Vorname;Abteilung;Lage;First name',
        "gina;gina@b.example;x;cn=familie,dc=org;Beurlaubt;Beurlaubt",
        "hal;hal@b.example;y;beurlaubt, chess;Active;",
        "finn;;;;AUSGESCHIEDEN;",
    )


def test_flags_replace_whole_titles_and_whole_cells_about_access_or_groups(lab):
    save_in_german()
    said = lab.must(f"{UPDATE} {GERMAN} --yes")
    gina = spec_of(lab, "gina")
    assert (gina["groups"], gina["firstName"]) == (["family"], "Beurlaubt")
    assert spec_of(lab, "hal")["groups"] == ["beurlaubt", "chess"]
    assert spec_of(lab, "finn")["disabled"] is True
    assert 'because the column "Lage" says' in said
    assert 'ignored: "Vorname". ' in said


def test_password_reads_the_list_with_the_same_flags(lab):
    save_in_german()
    lab.must(f"{UPDATE} {GERMAN} --yes")
    lab.apply()
    ran = lab.run(f"password --from-csv people.csv {GERMAN} --column Vorname=uidNumber")
    assert (ran.code, [e.split()[0] for e in ran.out.splitlines()[1:]]) == (0, ["gina", "hal"])
    for flag in ("--column", "--cell"):
        assert f"{flag}: needs --from-csv" in lab.must(f"password gina {flag} a=b", code=2)


def test_ignored_column_is_neither_read_nor_named_and_may_be_absent(cli_bed):
    save("user,mail,Active,Notes,Team", "gina,gina@b.example,no,Terminated,chess")
    said = cli_bed.must(f"{CREATE} --column active= --column Notes= --column Team= --column Room=")
    assert ("ignored" in said, "groups" in spec_of(cli_bed, "gina")) == (False, False)


@pytest.mark.parametrize(
    ("lines", "flag", "why"),
    [
        (["user,mail", "a,a@b"], "Department=Groups", 'no column has the title "Department"'),
        ([""], "Department=Groups", "it lists no people"),
        (["a,a@b"], "username=Login", "no header was recognised"),
        (["Kennung;Post;Team", "a;a@b;x"], "Team=Groups", "add --column 'TITLE=Username' and"),
        (["user,mail,Lage", "a,a@b,x"], "Lage=Statsu", '"Statsu", under which it is not read'),
        (["user,mail,Lage", "a,a@b,x"], "Lage=Name --column user=", "no column for spec.username"),
        (["login,mail,Lage", "a,a@b,x"], "Lage=User", '"User", under which it is not read'),
    ],
    ids=[
        "absent",
        "empty",
        "no header",
        "foreign header",
        "mistyped",
        "username ignored",
        "better title",
    ],
)
def test_column_that_cannot_be_read_as_the_flag_says_is_a_mistake(cli_bed, lines, flag, why):
    save(*lines)
    assert why in refusal(cli_bed, f"{CREATE} --column {flag}", code=2)


def test_first_advice_for_a_doubtful_column_locks_the_leaver_out(lab):
    save(
        "user,mail,Erin's = Status", "erin,erin@b.example,Active", "finn,finn@b.example,Terminated"
    )
    said = refusal(lab, code=2)
    read, ignore = re.findall(r"(--column .*?=(?:Status)?')(?=\. |\n)", said)
    assert "emove" not in said
    assert "0 changed" in lab.must(f"{UPDATE} {ignore}")
    assert "locks finn out" in lab.must(f"{UPDATE} {read} --yes")


@pytest.mark.parametrize(
    ("title", "other"),
    [("Status", "Active"), ("Enabled", "yes"), ("Disabled", "no"), ("userAccountControl", "512")],
)
@pytest.mark.parametrize(("choice", "changes"), [(0, "0 changed"), (1, "locks finn out")])
def test_advice_for_an_unclear_cell_works_under_each_title(lab, title, other, choice, changes):
    save(f"user,mail,{title}", f"erin,erin@b.example,{other}", "finn,finn@b.example,On leave")
    flag = re.findall("--cell '.*?'", refusal(lab, code=2))[choice]
    assert changes in lab.must(f"{UPDATE} --yes {flag.replace('TEXT', 'on leave')}")


def test_advice_for_two_equal_columns_ignores_one_unless_their_titles_are_the_same(cli_bed):
    save("user,Mail,E-Mail", "gina,gina@b.example,private@b.example")
    (flag,) = re.findall("--column .*", refusal(cli_bed, CREATE, code=2))
    cli_bed.must(f"{CREATE} {flag}")
    assert spec_of(cli_bed, "gina")["email"] == "gina@b.example"
    save("user,Mail,MAIL", "hal,hal@b.example,private@b.example")
    assert "Keep only one of them" in refusal(cli_bed, CREATE, code=2)


def test_column_read_as_the_field_keeps_its_dates(lab):
    save("user,mail,End date", "erin,erin@b.example,2040-06-30")
    assert "0 changed" in lab.must(f"{UPDATE} --column 'End date=expiresAt'")


def test_cell_for_one_column_does_not_reverse_the_marks_of_another(lab):
    rows = "erin,erin@b.example,1,0,1", "finn,finn@b.example,1,1,1", "bob,,0,0,1"
    save("user,mail,Status,Locked,Enabled", *rows)
    said = lab.must(f"{UPDATE} --cell 1=Active --cell 0=Inactive --yes")
    assert "locks finn, bob out" in said
    save("user,mail,Status,Gesperrt", "erin,erin@b.example,ja,", "gina,gina@b.example,ja,ja")
    assert "add --cell 'text=no'" in refusal(lab, f"{UPDATE} --cell ja=Active", code=2).lower()


def test_mistakes_of_a_list_without_further_titles_need_no_server(cli_bed):
    save("user,mail,", "gina,,a remark")
    assert "could not check" not in refusal(cli_bed, CREATE, code=2, cluster=False)
