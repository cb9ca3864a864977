"""Tests how a list's start dates are read. The clock stands at the start of 2030."""

import pytest


def starts(read, title, *cells):
    rows = (f'u{number},u{number}@a.test,"{cell}"' for number, cell in enumerate(cells))
    return read("\n".join([f"Username,Email,{title}", *rows]))


@pytest.mark.parametrize(
    "title",
    [
        *("Start date", "Hire date", "Valid from", "Start", "Contract start", "Start of contract"),
        *("employeeHireDate", "Date of hire", "Rehire date", "Date joined", "Entry date"),
        *("First working day", "Planned start (leave empty if unknown)", "Eintrittsdatum"),
    ],
)
def test_row_that_starts_after_today_is_not_among_the_people(read, title):
    listed = starts(read, title, "2030-01-01", "2030-01-02", "", "n/a")
    assert [each.username for each in listed.people] == ["u0", "u2", "u3"]
    assert ([each.start for each in listed.later], listed.mistakes) == (["2030-01-02"], [])
    assert "ignored" not in " ".join(listed.notes)


@pytest.mark.parametrize(
    "cell", ["01.03.2040", "1 March 2040", "2040-03-01T23:30:00-05:00", "01.03.2040 8:00"]
)
def test_start_is_the_day_that_the_cell_names(read, cell):
    assert [each.start for each in starts(read, "Start date", cell, cell).later] == [
        "2040-03-01"
    ] * 2


def test_start_with_two_meanings_is_accepted_if_both_have_passed(read):
    listed = starts(read, "Hire date", "03/06/2029")
    assert (len(listed.people), listed.mistakes) == (1, [])


@pytest.mark.parametrize("cell", ["01/02/2030", "03/06/2040", "soon", "01.04.19", "#N/A"])
def test_unclear_start_is_a_mistake_even_if_everybody_has_it(read, cell):
    ((line, message),) = starts(read, "Hire date", cell, cell).mistakes
    assert (line, "To ignore the column, add --column 'Hire date='" in message) == (2, True)


def test_latest_of_two_start_dates_counts(read):
    listed = read("User,Mail,Hire date,Rehire date\nann,a@a.test,2020-01-01,2040-01-01")
    assert [each.start for each in listed.later] == ["2040-01-01"]


def test_start_of_a_leaver_is_not_checked(read):
    assert read("User,Mail,Hire date,Active\nann,a@a.test,soon,no").mistakes == []


def test_doubtful_cell_of_a_later_row_is_refused_because_that_row_can_extend_an_access(read):
    ((_, message),) = read("User,Mail,Start,Notes\nann,,2040-01-01,Resigned").mistakes
    assert '"Notes" may limit access' in message
