"""Tests lists of people whose names have combining accents or full-width letters."""

from pathlib import Path

import pytest
import yaml

from tests.support.oneadmin import PAST_THE_DELAY, USER, wait

CREATE = "create user --from-csv people.csv"
COMPOSED = "jos\u00e9"
COMBINING = "jose\u0301"
OTHER_FORM = pytest.mark.parametrize(
    ("made", "listed"),
    [
        (COMBINING, COMBINING),
        (COMBINING, COMPOSED),
        (COMPOSED, COMBINING),
        ("E\u0301mile", "\u00c9mile"),
        ("\uff4aose", "jose"),
    ],
    ids=ascii,
)


def save(*rows):
    Path("people.csv").write_text("\n".join(["user,mail,name,groups,active", *rows]), "utf-8")


def specs(admin):
    ran = admin.run(CREATE)
    assert ran.code == 0, ran.said
    return [each["spec"] for each in yaml.safe_load_all(ran.out)]


def apply_user(admin, username, email, name="made"):
    spec = {"username": username, "email": email, "passwordPolicy": "GenerateOnce"}
    admin.bed.apply(USER, name, spec)
    wait(admin.bed)


@pytest.mark.parametrize(("listed", "typed"), [(COMBINING, COMPOSED), ("\uff4aose", "jose")])
def test_new_person_logs_in_with_the_name_that_a_keyboard_types(cli_bed, listed, typed):
    save(f"{listed},{listed}@example.org,{COMBINING},{COMBINING}s,yes")
    (spec,) = specs(cli_bed)
    assert (spec["username"], spec["email"]) == (typed, f"{typed}@example.org")
    assert (spec["displayName"], spec["groups"]) == (COMPOSED, [f"{COMPOSED}s"])
    assert "Unicode form of these lines" in cli_bed.must(f"{CREATE} --output accounts")
    cli_bed.apply()
    username, password = cli_bed.must("password --from-csv people.csv").split()[-2:]
    assert (username, cli_bed.logs_in(typed, password)) == (typed, True)


@OTHER_FORM
def test_list_finds_account_that_was_made_with_another_form(cli_bed, made, listed):
    apply_user(cli_bed, made, f"{COMBINING}@example.org")
    save(f"{listed},{COMPOSED}@example.org,,,yes")
    assert "0 new users, 1 skipped" in cli_bed.must(CREATE)
    username, password = cli_bed.must("password --from-csv people.csv").split()[-2:]
    assert (username, cli_bed.logs_in(made, password)) == (made.lower(), True)
    save(f"{listed},other@example.org,,,yes")
    assert "differs: the row has" in cli_bed.must(CREATE, 1)
    assert "may belong to another person" in cli_bed.must("password --from-csv people.csv", 1)
    save(f"{listed},{COMPOSED}@example.org,,,no")
    assert "exist already and stay enabled" in cli_bed.must(CREATE)


def test_list_gives_no_second_account_to_a_leaver_with_another_form(cli_bed):
    apply_user(cli_bed, COMBINING, f"{COMBINING}@example.org")
    cli_bed.delete("made")
    wait(cli_bed.bed, PAST_THE_DELAY)
    save(f"{COMPOSED},{COMPOSED}@example.org,,,yes")
    assert "skipped, because they are in the recycle bin" in cli_bed.must(CREATE)


def test_each_row_keeps_its_account_if_lldap_has_both_forms(cli_bed):
    apply_user(cli_bed, COMBINING, "a@example.org", "a")
    apply_user(cli_bed, COMPOSED, "b@example.org", "b")
    save(f"{COMBINING},a@example.org,,,yes", f"{COMPOSED},b@example.org,,,yes")
    assert "0 new users, 2 skipped" in cli_bed.must(CREATE)


def test_two_forms_of_one_new_username_are_refused(cli_bed):
    save(f"{COMBINING},a@example.org,,,yes", f"{COMPOSED},b@example.org,,,yes")
    assert "line 2 has the username" in cli_bed.must(CREATE, 2)


@pytest.mark.parametrize("listed", [COMBINING, COMPOSED], ids=ascii)
def test_row_names_existing_group_in_the_form_that_the_group_has(cli_bed, listed):
    cli_bed.web_ui.make_group(COMBINING)
    save(f"erin,e@example.org,,family;{listed},yes")
    assert specs(cli_bed)[0]["groups"] == ["family", COMBINING]


def test_name_of_a_group_keeps_its_full_width_letters(cli_bed):
    save("erin,e@example.org,,\uff21-team,yes")
    assert specs(cli_bed)[0]["groups"] == ["\uff21-team"]
