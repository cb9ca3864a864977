"""Tests that a list of people gives no access to leavers, and that other columns stay harmless.

The people are made up. The clock stands at the start of 2030.
"""

import pytest

from tests.controller.commands.reading.conftest import IF_LEAVERS

END = "2040-06-30"
DAY_AFTER = "2040-07-01"
# In each export, ann is active, bob is not, and cat's last day is END if the format has an end.
EXPORTS = {
    "Active Directory": """\
#TYPE Selected.Microsoft.ActiveDirectory.Management.ADUser
SamAccountName,UserPrincipalName,Name,DisplayName,EmailAddress,Enabled,LockedOut,State,\
AccountExpirationDate,accountExpires,userAccountControl,PasswordExpired,PasswordNeverExpires
ann,ann@corp.test,Lee,Ann Lee,ann@a.test,True,False,OH,,9223372036854775807,66048,False,True
bob,bob@corp.test,Stone,Bob Stone,,False,False,OH,,0,514,True,False
cat,cat@corp.test,Ray,Cat Ray,cat@a.test,True,False,ON,6/30/2040 12:00:00 AM,0,512,True,False
""",
    "Entra's download": """\
userPrincipalName,displayName,surname,mail,givenName,id,userType,accountEnabled,state,\
onPremisesSyncEnabled,externalUserState,employeeLeaveDateTime
ann,Ann Lee,Lee,ann@a.test,Ann,1f,Member,True,WA,False,,
bob,Bob Stone,Stone,bob@a.test,Bob,2f,Member,False,WA,True,,
cat,Cat Ray,Ray,cat@a.test,Cat,3f,Guest,True,,False,Accepted,2040-06-30
""",
    "Entra's template with addresses": """\
version:v1.0
Name [displayName] Required,User name [userPrincipalName] Required,Mail,\
Initial password [passwordProfile] Required,Block sign in (Yes/No) [accountEnabled] Required,\
State or province [state]
Ann Lee,ann,ann@a.test,disabled,No,WA
Bob Stone,bob,bob@a.test,secret,Yes,WA
""",
    "Google Workspace with usernames": """\
Username,First Name [Required],Last Name [Required],Email Address [Required],Password [Required],\
Status [READ ONLY],Last Sign In [READ ONLY],Recovery Email,2sv Enrolled [READ ONLY],\
Change Password at Next Sign-In,New Status [UPLOAD ONLY],Advanced Protection Program enrollment
ann,Ann,Lee,ann@a.test,****,Active,2029/12/01 10:00:00,a@b.test,False,False,,False
bob,Bob,Stone,bob@a.test,****,Suspended,Never logged in,,False,False,,False
""",
    "Okta": """\
User Id,user.status,user.login,user.firstName,user.lastName,user.email,user.secondEmail
00u1,PASSWORD_EXPIRED,ann,Ann,Lee,ann@a.test,
00u2,DEPROVISIONED,bob,Bob,Stone,bob@a.test,
""",
    "Canvas": """\
user_id,integration_id,login_id,password,first_name,last_name,full_name,short_name,email,status
20417,,ann,,Ann,Lee,Ann Lee,Ann,ann@a.test,active
20418,,bob,,Bob,Stone,Bob Stone,Bob,bob@a.test,deleted
""",
    "OneRoster": """\
sourcedId,status,dateLastModified,enabledUser,role,username,userIds,givenName,familyName,email
s1,,,true,student,ann,{LDAP:1},Ann,Lee,ann@a.test
s2,,,false,student,bob,{LDAP:2},Bob,Stone,bob@a.test
""",
    "staff list": """\
Login;Work Email;Employment Status;Start date;Contract end;Termination Date;Termination reason
ann;ann@a.test;Full-Time;2020-01-02;;;
bob;bob@a.test;Part-Time;2020-01-02;01/02/2041;31.12.2029;Resigned
cat;cat@a.test;Contractor;2020-01-02;2041-01-01;30.06.2040;Resigned
""",
}


def two_people(title, of_ann, of_bob):
    return f'Username,Email,"{title}"\nann,ann@a.test,"{of_ann}"\nbob,bob@a.test,"{of_bob}"\n'


def expiries(listed):
    assert listed.mistakes == []
    return {each.fields["username"]: each.fields.get("expiresAt") for each in listed.people}


@pytest.mark.parametrize("system", EXPORTS)
def test_export_gives_the_active_people_with_their_expiries(read, system):
    listed = read(EXPORTS[system])
    assert expiries(listed) == {"ann": None} | (
        {"cat": DAY_AFTER} if "cat@" in EXPORTS[system] else {}
    )
    assert [each.username for each in listed.inactive] == ["bob"]


@pytest.mark.parametrize(
    ("title", "active", "inactive"),
    [
        ("Enabled", "TRUE", "FALSE"),
        ("is_active", "1", "0"),
        ("Active?", "", "no"),
        ("ACCOUNTENABLED", "Enabled", "Disabled"),
        ("Disabled", "", "x"),
        ("Not active", "n", "y"),
        ("nsAccountLock", "", "TRUE"),
        ("Suspended (Y/N)", "N", "Y"),
        ("Terminated", "-", "2029-03-14"),
        ("deletedDateTime", "null", "2029-03-14T10:00:00Z"),
        ("Status", "", "Left"),
        ("Account state", "Active", "Locked out"),
        ("userAccountControl", "512", "66050"),
        ("End date", "N/A", "2029-12-31"),
        ("expiresAt", "", "2030-01-01"),
    ],
)
def test_inactive_person_is_left_out_and_named(read, title, active, inactive):
    listed = read(two_people(title, active, inactive))
    assert expiries(listed) == {"ann": None}
    (note,) = listed.notes
    assert note.endswith(f'the column "{title}" says that they are not active: bob')


@pytest.mark.parametrize(
    "title",
    [
        *("Expires", "Expiry (YYYY-MM-DD)", "Account expires on", "Valid until"),
        *("Valid to", "Active until", "End of contract", "Date of leaving", "Last working day"),
        *("EXIT_DATE", "Term Date", "Austrittsdatum"),
        *("TERM_DT", "Last Date Worked", "Employed to", "Withdraw date", "Dismissal date"),
    ],
)
def test_end_date_is_the_last_day_with_access(read, title):
    assert expiries(read(two_people(title, "Never", END))) == {"ann": None, "bob": DAY_AFTER}


@pytest.mark.parametrize("title", ["expiresAt", "expires_at", "Left on", "Inactive date"])
def test_date_of_the_field_or_of_a_mark_is_the_first_day_without_access(read, title):
    assert expiries(read(two_people(title, "Never", END))) == {"ann": None, "bob": END}


@pytest.mark.parametrize(
    ("cell", "expiry"),
    [
        ("2030-01-01", "2030-01-02"),
        ("28.02.2040", "2040-02-29"),
        ("2040-12-31 00:00", "2041-01-01"),
        ("2040-06-30T00:00:00", DAY_AFTER),
        ("2040-06-30T00:00:00Z", "2040-06-30T00:00:00Z"),
        ("2040-06-30T17:00:00+02:00", "2040-06-30T17:00:00+02:00"),
        ("9999-12-31", "9999-12-31"),
        ("1900-12-31", None),
    ],
)
def test_only_a_date_without_a_time_moves_to_the_following_day(read, cell, expiry):
    assert expiries(read(two_people("End date", "", cell)))["bob"] == expiry


@pytest.mark.parametrize("cell", ["1900-01-01", "1/1/1601 12:00:00 AM", "0001-01-01"])
def test_placeholder_date_is_no_expiry(read, cell):
    listed = read(two_people("Termination Date", cell, "1970-01-02"))
    assert expiries(listed) == {"ann": None}


def test_file_time_of_active_directory_becomes_the_expiry(read):
    listed = read(two_people("accountExpires", "0", "138691008000000000"))
    assert expiries(listed) == {"ann": None, "bob": f"{END}T00:00:00Z"}


@pytest.mark.parametrize(
    ("title", "cells", "line", "advice"),
    [
        ("Status", ("Active", "On leave"), 3, "--cell 'TEXT=Active'"),
        ("Status", ("Active", ""), 3, "Write Active or Inactive"),
        ("Status", ("0", "1"), 2, "the same mistake: 3"),
        ("Active", ("x", ""), 3, "Write Active or Inactive"),
        ("Aktiv", ("ja", "nein"), 2, "--cell 'TEXT=Active'"),
        ("Disabled", ("no", "soon"), 3, "--cell 'TEXT=yes'"),
        ("Termination Date", ("", "03/06/2040"), 3, "can mean 2040-03-06 or 2040-06-03"),
        ("Last day", ("", "left"), 3, "--cell 'TEXT=Never'"),
        ("Project end", ("", END), 1, "=Status"),
        ("Locked until", ("", END), 1, "=Status"),
        ("Expires (password)", ("", END), 1, "=Status"),
        ("VPN enabled", ("yes", "no"), 1, "=Status"),
        ("Blocked or disabled", ("", "yes"), 1, "=Status"),
        ("State", ("active", "pending"), 1, "=Status"),
        ("Payroll status", ("", "left"), 1, "=Status"),
        ("Notes", ("new", "Suspended"), 1, "=Status"),
    ],
)
def test_unclear_column_is_refused_with_its_title(read, title, cells, line, advice):
    ((found, message),) = read(two_people(title, *cells)).mistakes
    assert (found, f'"{title}"' in message, advice in message) == (line, True, True), message


@pytest.mark.parametrize(
    ("title", "of_ann", "of_bob"),
    [
        ("Position Status", "A", "T"),
        ("Assignment Status", "Active - Payroll Eligible", "Inactive - Payroll Eligible"),
        ("Withdrawn", "N", "Y"),
        ("Former employee", "no", "yes"),
        ("Employment ended", "", "2029-03-14"),
        ("Graduation date", "", "2029-03-14"),
        ("Current employee (Y/N)", "Y", "N"),
        ("Still employed?", "yes", "no"),
        ("Activated", "yes", "no"),
        ("Employee type", "Employee", "Former employee"),
        ("Notes", "", "Left the company"),
        ("Description", "", "Disabled 2029-03-14 by IT"),
        ("DistinguishedName", "CN=ann,OU=Staff,DC=a", "CN=bob,OU=Disabled Users,DC=a"),
        ("Org Unit Path [Required]", "/Staff", "/Staff/Leavers"),
    ],
)
def test_other_sign_of_a_leaver_is_refused(read, title, of_ann, of_bob):
    ((_, message),) = read(two_people(title, of_ann, of_bob)).mistakes
    assert f'"{title}" may limit access' in message


def test_file_without_header_is_refused_if_a_further_cell_says_disabled(read):
    ((_, message),) = read("ann,ann@a.test\nbob,bob@a.test,disabled").mistakes
    assert message.startswith("column 3 may limit access")


def test_unclear_state_is_not_quoted_because_it_may_be_a_password(read):
    assert "hunter2" not in repr(read(two_people("Status", "Active", "hunter2")))


@pytest.mark.parametrize(
    ("title", "of_ann", "of_bob"),
    [
        ("State", "ON", "NO"),
        ("Marital status", "single", "married"),
        ("Order status", "paid", "open"),
        ("Veteran status", "Active", "Retired"),
        ("MFA status", "Enabled", "Disabled"),
        ("Password expires", "2029-01-01", END),
        ("Probation end date", "2029-01-01", END),
        ("Start time", "08:00", "09:00"),
        ("Entry", "1", "2"),
        ("New hire", "yes", "no"),
        ("Start date (licence)", "", END),
        ("Last active", "2029-01-01", "2029-02-01"),
        ("Status date", "2029-01-01", "2029-02-01"),
        ("Attendance", "2029-01-01", "no"),
        ("Annual leave", "25", "30"),
        ("Front end", "yes", "no"),
        ("End time", "17:00", "18:00"),
        ("Block", "A", "B"),
        ("Hand", "right", "left"),
        ("Project end", "", ""),
        ("activated", "", "2029-01-02T10:00:00.000Z"),
        ("ProtectedFromAccidentalDeletion", "True", "False"),
        ("2-step verification", "Enabled", "Disabled"),
        ("StrongAuthenticationStatus", "Enabled", "Disabled"),
        ("Job title", "Disabled Students Adviser", "Left back"),
        ("Graduation year", "2031", "2032"),
        ("Access", "Editor", "Reader"),
    ],
)
def test_column_about_something_else_is_ignored(read, title, of_ann, of_bob):
    listed = read(two_people(title, of_ann, of_bob))
    assert expiries(listed) == {"ann": None, "bob": None}
    assert listed.notes == [f'these columns are ignored: "{title}". {IF_LEAVERS}']


@pytest.mark.parametrize(
    ("title", "cell"),
    [
        *(("Status", each) for each in ("approved", "Aktiv", "0")),
        ("Aktiv", "ja"),
        ("End date", "open"),
        ("Photo albums enabled", "No"),
    ],
)
def test_unclear_cell_is_ignored_only_if_several_people_all_have_it(read, title, cell):
    listed = read(two_people(title, cell, cell))
    assert expiries(listed) == {"ann": None, "bob": None}
    assert listed.notes == [f'these columns are ignored: "{title}". {IF_LEAVERS}']
    for other in ("", "1", "Inaktiv"):
        assert read(two_people(title, cell, other)).mistakes
    assert read(f"Username,Email,{title}\nann,ann@a.test,{cell}").mistakes


@pytest.mark.parametrize(
    ("title", "cell"),
    [
        ("Status", "Inactive"),
        ("Status", "Inactive - Payroll Eligible"),
        ("Enabled", "0"),
        ("Disabled", "yes"),
        ("Notes", "Left the company"),
        ("Payroll status", "left"),
        ("Project end", END),
        ("End date", "03/06/2040"),
        ("End date", "June 30"),
        ("End date", "Terminated"),
    ],
)
def test_date_or_inactive_cell_gives_no_account_although_everybody_has_it(read, title, cell):
    listed = read(two_people(title, cell, cell))
    assert listed.mistakes or not listed.people


@pytest.mark.parametrize(
    ("title", "of_ann", "of_bob", "is_ignored"),
    [
        ("Statut", "1", "1", True),
        ("Status", "Aktiv", "AKTIV", True),
        ("End date", "indefinite", "Indefinite", True),
        ("Phone", "#REF!", "#REF!", True),
        ("Statut", "1", "-1", False),
        ("Account status", "1", "-1", False),
        ("End date", "#REF!", "#REF!", False),
        ("Status", "#N/A", "#N/A", False),
    ],
)
def test_column_is_shared_only_if_cells_differ_at_most_in_case_and_are_no_formula_errors(
    read, title, of_ann, of_bob, is_ignored
):
    listed = read(two_people(title, of_ann, of_bob))
    assert bool(listed.mistakes) is not is_ignored
    assert (f'these columns are ignored: "{title}". {IF_LEAVERS}' in listed.notes) is is_ignored


@pytest.mark.parametrize("title", ["Enabled", "Status", "Disabled", "Termination Date"])
def test_empty_column_about_access_changes_nothing(read, title):
    assert expiries(read(two_people(title, "", ""))) == {"ann": None, "bob": None}
