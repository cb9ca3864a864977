"""Tests the outcome of each list in tests/data/lists, whose titles follow real exports.

The people are made up. ann and cleo are active, and bob has left or will leave.
"""

from pathlib import Path

import pytest
import yaml

LISTS = Path(__file__).parents[3] / "data" / "lists"
ANN = {"ann": None}
BOTH = {"ann": None, "cleo": None}
BOB_ENDS = {"bob": "2040-07-01"}
LEFT_OUT = "are not active: bob\n"
EXPIRES = '" gives these people an expiry, and a date ends access at 00:00 UTC'

# Each file maps to the usernames with their expiries, and to a part of the notes.
READ = {
    "disabled-after-twenty-columns": (ANN, LEFT_OUT),
    "disabled-column": (ANN, LEFT_OUT),
    "disabled-in-active-directory": (ANN, LEFT_OUT),
    "disabled-status": (ANN, LEFT_OUT),
    "expiry-date-of-retirement": (BOTH, '"Date Of Retirement"'),
    "expiry-in-active-directory": (ANN | BOB_ENDS, f"AccountExpirationDate{EXPIRES}"),
    "expiry-last-day": (
        BOTH | BOB_ENDS,
        f"Last Day{EXPIRES}: bob 2040-07-01 (last day 2040-06-30)",
    ),
    "expiry-termination-date": (ANN | BOB_ENDS, f"Termination Date{EXPIRES}"),
    "expiry-title-with-a-hint": (ANN | BOB_ENDS, f"Expiry (YYYY-MM-DD){EXPIRES}"),
    "no-person-commented-out": (ANN, "begin with #: 3"),
    "note-block": (
        BOTH | {"bob": None},
        "If one of them marks leavers, add --column 'TITLE=Status'",
    ),
    "refused-all-aktiv": (BOTH, '"Status"'),
    "refused-all-approved": (BOTH, '"Membership status"'),
    "refused-name-and-display-name": (ANN, 'ignored: "Name"'),
    "refused-photo-albums": (BOTH, '"Photo albums enabled"'),
    "username-is-a-full-name": (
        {"Ann Lee": None, "Cleo Diaz": None},
        "have a space: Ann Lee, Cleo Diaz. ",
    ),
    "username-school-number": ({"alee": None}, 'ignored: "user_id"'),
}
# Each file maps to the line and a part of its only mistake.
REFUSED = {
    "advice-lockout-end": (1, "To read it, add --column LockoutEnd=Status. "),
    "message-google-export": (1, "the header has no column for spec.username"),
    "message-whole-row-in-one-cell": (2, "the whole row is in one cell"),
    "no-person-title-with-an-address": (1, "may be a title or a person"),
    "shifted-comma-in-a-name": (3, "more cells than the header"),
}


def create(admin, name):
    return admin.run(f"create user --from-csv {LISTS / name}.csv -n people --dry-run=client")


def test_every_list_has_an_expected_outcome():
    assert {each.stem for each in LISTS.iterdir()} == {*READ, *REFUSED}


@pytest.mark.parametrize("name", READ)
def test_list_gives_its_people_with_notes_that_fit_on_one_screen(admin, name):
    expiries, note = READ[name]
    code, out, err = create(admin, name)
    specs = [each["spec"] for each in yaml.safe_load_all(out)]
    assert (code, {each["username"]: each.get("expiresAt") for each in specs}) == (0, expiries)
    assert note in err
    assert sum(len(line) // 80 + 1 for line in err.splitlines()) <= 24


@pytest.mark.parametrize("name", REFUSED)
def test_list_is_refused_with_its_cause(admin, name):
    line, cause = REFUSED[name]
    code, out, err = create(admin, name)
    (mistake,) = (each for each in err.splitlines() if ".csv:" in each)
    assert (code, out) == (2, "")
    assert f".csv:{line}: " in mistake
    assert cause in mistake
