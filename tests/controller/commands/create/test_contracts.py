"""Tests what an update does with start dates, and with several rows of one person.

erin's last day is 2040-06-29, finn has no end date, and the clock stands at the start of 2030.
"""

import pytest

from tests.controller.commands.create.lists import CREATE, UPDATE, edit, refusal, save, spec_of
from tests.support.oneadmin import wait

HEADER = "user,mail,First name,Start date,End date,Active,Groups"
UNCHANGED = "2040-06-30"


def row(start, end, *, name="erin", mail="erin@b.example", first="Erin", active="yes"):
    return f"{name},{mail},{first},{start},{end},{active},family"


NOW = row("2020-01-01", "2040-06-29")


@pytest.mark.parametrize(
    ("rows", "expiry"),
    [
        ([row("2040-06-30", "2041-06-30")], "2041-07-01"),
        ([row("2040-06-01", "2041-06-30", mail="", first="")], "2041-07-01"),
        ([row("2040-06-30", "")], None),
        ([row("2040-07-01", "2041-06-30")], UNCHANGED),
        ([row("2041-07-01", "2042-06-30"), row("2040-06-30", "2041-06-30")], "2042-07-01"),
        ([row("2040-06-30", "2041-06-30"), row("2041-07-02", "2042-06-30")], "2041-07-01"),
    ],
    ids=["next day", "overlap", "no end", "gap", "two in a row", "gap after the first"],
)
@pytest.mark.parametrize("current", [[], [NOW]], ids=["alone", "beside the current row"])
def test_later_row_extends_an_access_that_lasts_until_it_starts(lab, current, rows, expiry):
    before = spec_of(lab, "erin")
    save(HEADER, *(each.replace("family", "chess") for each in rows), *current)
    assert "stay unchanged: bob, carol, dave, finn. " in lab.must(f"{UPDATE} --yes")
    assert {"expiresAt": None} | spec_of(lab, "erin") == before | {"expiresAt": expiry}
    assert "0 new, 0 changed" in lab.must(UPDATE)


@pytest.mark.parametrize("other", [{"mail": "lee@b.example"}, {"first": "Edith"}])
@pytest.mark.parametrize("current", [[], [NOW]], ids=["alone", "beside the current row"])
def test_later_row_of_a_namesake_extends_nothing(lab, current, other):
    save(HEADER, row("2040-06-30", "2041-06-30", **other), *current)
    said = lab.must(UPDATE)
    assert "people.csv:2: the row starts later, and has another address" in said
    assert ("dave, erin, finn. " in said) is not bool(current)
    assert spec_of(lab, "erin")["expiresAt"] == UNCHANGED


def test_later_row_may_have_the_new_address_of_the_current_row(lab):
    later = row("2040-06-30", "2041-06-30", mail="lee@b.example")
    save(HEADER, NOW.replace("erin@", "lee@"), later)
    assert "does not count" not in lab.must(f"{UPDATE} --yes")
    assert spec_of(lab, "erin")["expiresAt"] == "2041-07-01"


@pytest.mark.parametrize(("title", "cell"), [("Active", "yes"), ("Suspended", "")])
def test_later_row_without_a_column_for_end_dates_keeps_the_expiry(lab, title, cell):
    save(f"user,mail,Start date,{title}", f"erin,erin@b.example,2040-06-30,{cell}")
    assert "0 changed" in lab.must(UPDATE)


@pytest.mark.parametrize("name", ["erin", "finn"])
@pytest.mark.parametrize("start", ["2035-01-01", "2045-01-01"], ids=["contract", "rehire"])
def test_access_does_not_outlast_rows_that_all_start_later(lab, name, start):
    save(
        HEADER,
        *(row(start, end, name=name, mail="", first="") for end in ("2036-06-30", "2035-06-30")),
    )
    lab.must(UPDATE)
    assert spec_of(lab, name)["expiresAt"] == "2036-07-01"
    assert "0 changed" in lab.must(UPDATE)


def test_shorter_later_row_does_not_end_a_current_contract(lab):
    save(HEADER, NOW, row("2035-01-01", "2035-06-30"))
    assert "0 changed" in lab.must(UPDATE)


def test_later_row_with_only_an_address_extends_nothing_and_gets_a_warning(lab):
    save(HEADER, NOW, row("2040-06-30", "", name=""), row("2040-06-30", "", name="", mail="x@b"))
    said = lab.must(UPDATE)
    assert "people.csv:3: the row starts later, and has the address of erin but no user" in said
    assert ("0 changed" in said, said.count("warning")) == (True, 1)


@pytest.mark.parametrize(("other", "code"), [("2035-03-01", 0), ("2025-03-01", 2)])
def test_no_other_contract_moves_a_suspension(lab, other, code):
    rows = "erin,erin@b.example,2020-01-01,2035-03-01", f"erin,erin@b.example,{other},"
    save("user,mail,Start date,Suspended", *rows)
    lab.must(UPDATE, code)
    assert spec_of(lab, "erin")["expiresAt"] == (UNCHANGED if code else "2035-03-01")


def test_two_current_rows_are_a_mistake_if_the_newer_one_has_a_suspension(lab):
    rows = "erin,erin@b.example,2020-01-01,", "erin,erin@b.example,2025-03-01,2035-03-01"
    save("user,mail,Start date,Suspended", *rows)
    assert 'line 2 has the username "erin" too' in refusal(lab, code=2)


def test_suspension_in_a_later_row_becomes_the_expiry(lab):
    save("user,mail,Start date,Suspended", "erin,erin@b.example,2034-01-01,2035-03-01")
    lab.must(UPDATE)
    assert spec_of(lab, "erin")["expiresAt"] == "2035-03-01"


def test_later_row_does_not_replace_an_expiry_that_is_not_a_time(lab):
    edit(lab, "erin", UNCHANGED, "2040-02-31")
    save(HEADER, row("2040-02-01", "2041-06-30"))
    lab.must(UPDATE)
    assert spec_of(lab, "erin")["expiresAt"] == "2040-02-31"


@pytest.mark.parametrize(("start", "code"), [("2025-01-01", 2), ("2029-12-15", 0)])
def test_past_suspension_gives_way_only_to_a_contract_that_began_afterwards(lab, start, code):
    rows = "erin,erin@b.example,2020-01-01,2029-12-15", f"erin,erin@b.example,{start},"
    save("user,mail,Start date,Suspended", *rows)
    lab.must(UPDATE, code)


@pytest.mark.parametrize(
    ("end", "expiry"), [("2041-06-30", "2041-07-01"), ("2035-06-30", UNCHANGED), ("", None)]
)
@pytest.mark.parametrize("order", [1, -1])
def test_two_current_contracts_give_the_groups_of_both_until_the_later_end(lab, end, expiry, order):
    save(HEADER, *[NOW, row("2030-01-01", end).replace("family", "chess")][::order])
    lab.must(f"{UPDATE} --yes")
    spec = spec_of(lab, "erin")
    assert (spec["groups"], spec.get("expiresAt")) == (["family", "chess"], expiry)


@pytest.mark.parametrize(
    "other", [NOW, row("", ""), row("2025-01-01", "", mail="lee@b.example")], ids=repr
)
def test_second_current_row_without_another_start_or_of_a_namesake_is_a_mistake(lab, other):
    save(HEADER, NOW, other)
    assert 'people.csv:3: line 2 has the username "erin" too' in refusal(lab, code=2)


def test_later_row_does_not_undo_the_end_that_another_row_gives(lab):
    save(HEADER, row("2020-01-01", "2029-12-30"), row("2040-06-30", "2041-06-30"))
    lab.must(f"{UPDATE} --yes")
    assert spec_of(lab, "erin")["expiresAt"] == "2029-12-31"


def test_expired_person_and_newcomer_get_access_only_on_their_first_day(lab):
    edit(lab, "erin", "2040", "2020")
    lab.apply()
    gina = row("02.01.2030", "", name="gina", mail="gina@b.example")
    save(HEADER, row("2030-01-02", "2041-06-30"), gina)
    said = lab.must(f"{UPDATE} --yes")
    assert "no new access until then: erin (2030-01-02), gina (2030-01-02). " in said
    assert "0 new, 0 changed" in said
    assert lab.must("password --from-csv people.csv") == ""

    lab.bed.clock.advance(24 * 3600)
    assert "1 new, 1 changed" in lab.must(f"{UPDATE} --yes")
    lab.apply()
    wait(lab.bed)
    assert {"erin", "gina"} <= set(lab.web_ui.members("family"))


def test_later_row_needs_no_username_and_its_person_is_not_missing(lab):
    save(
        "user,mail,Name,Start date", ",,Gina Gray,2040-01-01", ",,,2040-01-02", "finn,,,2040-01-03"
    )
    said = lab.must(UPDATE)
    assert "Gina Gray in line 2 (2040-01-01), line 3 (2040-01-02), finn (2040-01-03). " in said
    assert "stay unchanged: bob, carol, dave, erin. " in said


def test_later_row_that_is_marked_as_not_active_locks_out(lab):
    save(HEADER, row("2040-06-30", "2041-06-30", active="no"))
    lab.must(f"{UPDATE} --yes")
    spec = spec_of(lab, "erin")
    assert (spec["disabled"], spec["expiresAt"]) == (True, UNCHANGED)


def test_first_import_takes_the_end_of_a_following_contract(cli_bed):
    save(HEADER, NOW, row("2040-06-30", "2041-06-30"))
    assert "1 new user, 1 skipped" in cli_bed.must(CREATE)
    assert spec_of(cli_bed, "erin")["expiresAt"] == "2041-07-01"


@pytest.mark.parametrize(
    "ended",
    [row("", "2019-12-31"), row("2015-01-01", "2020-01-31"), row("", "2019-01-31", mail="")],
    ids=["without a gap", "overlap", "no address"],
)
def test_ended_row_is_ignored_beside_a_current_row_that_started_after_it(lab, ended):
    save(HEADER, ended, NOW)
    said = lab.must(UPDATE)
    assert ("0 changed" in said, "not active" in said) == (True, False)
    assert "a later row of the person is current: erin in line 2\n" in said


@pytest.mark.parametrize(
    "rows",
    [
        [row("", "2020-01-01"), NOW],
        [row("2020-01-01", "2025-01-31"), NOW],
        [row("2022-01-01", "2025-01-31"), NOW],
        [row("2015-01-01", "2019-12-31"), row("", "2040-06-29")],
        [row("2015-01-01", "2019-12-31", active="no"), NOW],
        [row("2015-01-01", "2019-12-31", mail="lee@b.example"), NOW],
        [row("2015-01-01", "2019-12-31", first="Edith"), NOW],
    ],
    ids=["end", "same start", "later start", "no start", "mark", "address", "first name"],
)
def test_ended_row_that_may_still_count_is_a_mistake_beside_a_current_row(lab, rows):
    save(HEADER, *rows)
    said = refusal(lab, code=2)
    assert 'people.csv:3: line 2 has the username "erin" too. Correct one of the two rows' in said


@pytest.mark.parametrize("wide", [{"name": "\uff45rin"}, {"mail": "erin\uff20b.example"}])
def test_ended_row_with_full_width_characters_belongs_to_the_same_person(lab, wide):
    save(HEADER, row("2015-01-01", "2019-12-31", **wide), NOW)
    said = lab.must(UPDATE)
    assert ("0 changed" in said, "a later row of the person is current" in said) == (True, True)
