"""Tests that a list of people is read as spreadsheets save it, or is refused with its cause."""

import pytest

from controller.commands.reading.dates import expiry_of
from controller.commands.reading.header import MAX_COLUMNS
from controller.commands.reading.peoplelist import MAX_ACCESS_COLUMNS, MAX_LIST_BYTES
from controller.commands.reading.sheetrows import MAX_PEOPLE
from tests.controller.commands.reading.conftest import IF_LEAVERS

PLAIN = "Username,Email,Last name\ndave,dave@example.org,Müller\nerin,erin@example.org,Smith\n"
HEADER, DAVE, ERIN = PLAIN.splitlines(keepends=True)
PEOPLE = [
    {"username": "dave", "email": "dave@example.org", "lastName": "Müller"},
    {"username": "erin", "email": "erin@example.org", "lastName": "Smith"},
]
SAVED = {
    "plain": PLAIN,
    "byte order mark": PLAIN.encode("utf-8-sig"),
    "UTF-16 with tabs": PLAIN.replace(",", "\t").encode("utf-16"),
    "Windows-1252 with semicolons": PLAIN.replace(",", ";").encode("cp1252"),
    "CRLF": PLAIN.replace("\n", "\r\n"),
    "CR": PLAIN.replace("\n", "\r"),
    "no last line break": PLAIN.rstrip(),
    "spaces": PLAIN.replace(",", " \xa0, "),
    "quotes and spaces": f'"{PLAIN.rstrip()}"'.replace(",", '" , "').replace("\n", '"\n"'),
    "empty rows": PLAIN.replace("\n", "\n,,\n\n"),
    "empty columns": "".join(f",{line},\n" for line in PLAIN.splitlines()),
    "title": "Joiners, May, and June;;\n\n" + PLAIN.replace(",", ";"),
    "title with an address": f"Ask hr@example.org\n{PLAIN}",
    "separator line of Excel": f"sep=,\n{PLAIN}",
    "other titles": f"USER_ID,E-Mail Address,surname\n{DAVE}{ERIN}",
    "titles with hints": f"User name [upn] Required,E-Mail (work)*,Name (last)\n{DAVE}{ERIN}",
    "header that begins with #": f"# {PLAIN}",
    "comments": f"#TYPE ADUser\n{HEADER}{DAVE}#finn,f@example.org,Doe\n # a, b, c, d\n{ERIN}",
    "separator after each row": HEADER + (DAVE + ERIN).replace("\n", ",\n"),
    "header sorted between people": DAVE + HEADER + ERIN,
    "two files joined": (HEADER + DAVE).encode("utf-8-sig") + (HEADER + ERIN).encode("utf-8-sig"),
}
REFUSED = {
    "xlsx": (b"PK\x03\x04\x14\0", 0, "workbook"),
    "xls": (b"\xd0\xcf\x11\xe0\xa1", 0, "workbook"),
    "UTF-16 without a mark": (PLAIN.encode("utf-16-le"), 0, "known encoding"),
    "mixed encodings": (PLAIN.encode() + b"jos\xe9,j@example.org\n", 4, "not UTF-8"),
    "empty": ("", 0, "lists no people"),
    "only a header": (HEADER, 0, "lists no people"),
    "no username column": (f"Person,Email\n{DAVE}", 1, "--column 'TITLE=Username'"),
    "two address columns": (f"User,Mail,E-Mail\n{DAVE}", 1, '"Mail", "E-Mail"'),
    "unknown header": (f"Benutzer,Adresse\n{DAVE}", 1, "column 2 has no e-mail address"),
    "other order without a header": ("d@example.org,dave", 1, "add a header"),
    "open quote": (f'User,Mail,Note\ndave,d@example.org,"5\n{ERIN}', 2, "quotation mark"),
    "unquoted separator": (f"{PLAIN}finn,f@example.org,Doe, Jr.\n", 4, "more cells"),
    "no username": (f'{HEADER}a,a@b,"two\nlines"\n,f@example.org\n', 4, "no username"),
    "unquoted separator before an empty cell": (f"{PLAIN}finn,f@b,Doe,\n", 4, "more cells"),
    "title with an address": (f"Contact,hr@example.org\n{PLAIN}", 1, "may be a title"),
    "label without a header": (f"Ask:,hr@example.org\n{DAVE}", 1, "may be a title"),
    "row in one cell": (f'{HEADER}"{DAVE.strip()}"\n{ERIN}', 2, "whole row is in one cell"),
    "all rows in one cell": ('"User,Mail"\n"a,a@b"\n"b,b@b"', 2, "whole row is in one cell"),
    "unknown separator": (PLAIN.replace(",", "|"), 0, "Separate the cells with commas"),
    "unknown header with more columns": ("Nr,Kennung,Post\n1,a,a@b\n2,b,b@b", 0, "add a header"),
    "too many columns about access": (
        f"User,Mail{',Status' * (MAX_ACCESS_COLUMNS + 1)}\n{DAVE}",
        1,
        "more than 20 columns",
    ),
    "too large": (b"," * (MAX_LIST_BYTES + 1), 0, "more than 8 MiB"),
    "too long": (DAVE * (MAX_PEOPLE + 1), 0, "more than 10,000 people"),
    "too wide": ("a," * MAX_COLUMNS, 1, "more than 16,384 cells"),
}


@pytest.mark.parametrize("form", SAVED)
def test_each_saved_form_gives_the_same_people(read, form):
    listed = read(SAVED[form])
    assert ([each.fields for each in listed.people], listed.mistakes) == (PEOPLE, [])
    assert any("Windows-1252" in each for each in listed.notes) == ("Windows-1252" in form)


@pytest.mark.parametrize("form", REFUSED)
def test_unusable_file_gives_one_mistake_with_its_line_and_cause(read, form):
    content, line, cause = REFUSED[form]
    ((found, message),) = read(content).mistakes
    assert (found, cause in message) == (line, True), message


@pytest.mark.parametrize("separator", ",;\t")
def test_file_without_header_has_username_and_address_and_ignores_the_rest(read, separator):
    text = "\ufeffsep=,\nuser,u@example.org,sales\nerin,e@example.org\n"
    listed = read(text.replace(",", separator))
    assert [each.fields for each in listed.people] == [
        {"username": "user", "email": "u@example.org"},
        {"username": "erin", "email": "e@example.org"},
    ]
    assert listed.notes == [
        (
            "these columns are ignored, because the file has no header: column 3. If one of them "
            "marks leavers, add a header in which it has the title Status"
        )
    ]


@pytest.mark.parametrize("separator", ";\t")
@pytest.mark.parametrize("count", [1, 2])
def test_list_without_header_and_with_later_address_is_refused_as_with_commas(
    read, separator, count
):
    rows = ["ann,Ann Lee,ann@example.org\n", "cleo,Cleo Park,cleo@example.org\n"]
    text = "".join(rows[:count])
    mistakes = read(text.replace(",", separator)).mistakes
    assert mistakes == read(text).mistakes
    assert ["add a header" in message for _, message in mistakes] == [True]


def test_passwords_appear_neither_in_people_nor_in_messages(read):
    listed = read("User,Password,Mail,\ndave,hunter2,d@example.org,x\nerin,hunter2\n")
    assert listed.notes == [f'these columns are ignored: "Password", column 4. {IF_LEAVERS}']
    assert "hunter2" not in repr(listed) + repr(read("dave,hunter2\n"))


@pytest.mark.parametrize(
    ("field", "best", "worse"),
    [
        ("username", "login_id", "user_id"),
        ("username", "Username [Required]", "User ID"),
        ("username", "Username", "Login ID"),
        ("username", "SamAccountName", "UserPrincipalName"),
        ("displayName", "DisplayName", "Name"),
        ("displayName", "Full name", "cn"),
        ("email", "Email", "Email (private)"),
    ],
)
def test_best_title_wins_and_the_other_is_named_as_ignored(read, field, best, worse):
    required = {"username": "Login", "email": "Mail"}
    rest = [title for name, title in required.items() if name != field]
    listed = read(f"{','.join([worse, best, *rest])}\nworse@b,best@b{',a@b' * len(rest)}")
    assert listed.people[0].fields[field] == "best@b"
    assert listed.notes == [f'these columns are ignored: "{worse}". {IF_LEAVERS}']


def test_all_pairs_of_equally_good_titles_are_reported_together(read):
    (_, email), (_, last_name) = read("User,EmailAddress,mail,Surname,sn\na,a@b,a@b,A,A").mistakes
    assert '"EmailAddress", "mail"' in email
    assert '"Surname", "sn"' in last_name


def test_column_of_former_groups_gives_no_group(read):
    (person,) = read("User,Mail,Team (former)\na,a@b,finance").people
    assert person.groups == []


def test_note_names_every_ignored_column(read):
    titles = [f"Extra {number}" for number in range(30)]
    (note,) = read(f"User,Mail,{','.join(titles)}\na,a@b").notes
    assert all(f'"{each}"' in note for each in titles)


def test_list_of_the_largest_allowed_length_is_read(read):
    assert len(read(HEADER + DAVE * MAX_PEOPLE).people) == MAX_PEOPLE


@pytest.mark.parametrize(
    ("cell", "expiry"),
    [
        *((each, "2040-06-30") for each in ("2040-06-30", "2040/6/30", "30/06/2040", "6/30/2040")),
        *((each, "2040-06-03") for each in ("03.06.2040", "3-Jun-2040", "June 3, 2040")),
        ("2040-06-03 00:00:00", "2040-06-03"),
        ("06/06/2040", "2040-06-06"),
        ("2040-06-30 17:00:00+02:00", "2040-06-30T17:00:00+02:00"),
    ],
)
def test_expiry_with_one_meaning_is_converted(cell, expiry):
    assert expiry_of(cell) == expiry


@pytest.mark.parametrize(
    ("cell", "cause"),
    [
        ("03/06/2040", "can mean 2040-03-06 or 2040-06-03"),
        *((each, "four-digit year") for each in ("30.06.40", "51317", "2040-02-30", "never")),
        ("2040-06-30 17:00", "with its zone"),
    ],
)
def test_ambiguous_or_impossible_expiry_is_refused(cell, cause):
    with pytest.raises(ValueError, match=cause):
        expiry_of(cell)


def test_error_of_a_formula_does_not_begin_a_comment(read):
    (person,) = read("Room,Username,Email\n#N/A,ann,ann@a.test\n").people
    assert person.fields["username"] == "ann"
    ((_, message),) = read("Username,Email\n#N/A,ann@a.test\n").mistakes
    assert "the username begins with #" in message
