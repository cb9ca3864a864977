"""Tests which changes an update asks about, and what `--keep-group` and the list leave alone."""

import re

import pytest

from tests.controller.commands.create.lists import (
    ERIN,
    FINN,
    HEADER,
    UPDATE,
    edit,
    refusal,
    save,
    spec_of,
)

LOSES_END = "these people lose their end date, so their access no longer expires: erin"
IS_BACK = "these people had expired, and get their access back, but no chosen password: erin"
ADDRESS = "these people get another address, whose reader can request a new password: erin"


def warnings(said):
    return re.findall("(?m)^# warning: (.*)", said)


@pytest.fixture
def hpc(lab):
    """Put erin and finn into the group hpc by their files, and bob in the web UI."""
    lab.must("create group hpc --output accounts")
    for name in ("erin", "finn"):
        edit(lab, name, "- family", "- family\n    - HPC")
    lab.apply()
    lab.web_ui.add("bob", "hpc")
    return lab


@pytest.mark.parametrize(
    ("year", "row", "warning"),
    [
        ("2040", ERIN.replace("erin@", "lee@"), ADDRESS),
        ("2040", ERIN.replace("2040-06-29", ""), LOSES_END),
        ("2040", "erin,erin@b.example,Erin,family", LOSES_END),
        ("2001", ERIN, IS_BACK),
        ("2001", ERIN.replace("2040-06-29", ""), IS_BACK),
    ],
    ids=["address", "no end date", "row cut short", "extension", "expired and no end date"],
)
@pytest.mark.parametrize("is_admin", [False, True])
def test_change_that_may_let_the_wrong_person_in_is_asked(lab, year, row, warning, is_admin):
    edit(lab, "erin", "2040", year)
    if is_admin:
        lab.web_ui.add("erin", "lldap_admin")
    save(HEADER.removesuffix(",Active"), row.removesuffix(",yes"))
    assert warnings(refusal(lab, UPDATE)) == [warning, *["erin is in lldap_admin"] * is_admin]


def test_move_extension_new_end_date_and_newcomer_are_not_asked(lab):
    erin = ERIN.replace("2040", "2041").replace("family", "chess")
    save(HEADER, erin, FINN.replace(",,", ",2040-01-01,"), "gina,gina@b.example,,family,,yes")
    said = lab.must(UPDATE)
    assert ("1 new, 2 changed" in said, warnings(said)) == (True, [])


def test_extension_of_a_person_who_is_disabled_in_the_cluster_is_not_asked(lab):
    edit(lab, "erin", "2040", "2001")
    lab.must("disable erin --yes")
    save(HEADER, ERIN)
    assert warnings(lab.must(UPDATE)) == []


def test_loss_of_a_group_that_no_row_names_is_asked_and_the_advice_keeps_it(hpc):
    save(HEADER, ERIN, FINN, "gina,,,hpc,,no")
    (warning,) = warnings(refusal(hpc, UPDATE))
    assert warning.startswith("hpc loses 2 of 3 members, because no row names it. ")
    assert "0 changed" in hpc.must(f"{UPDATE} {warning.rpartition('add ')[2]}")
    assert "2 changed" in hpc.must(f"{UPDATE} --yes")
    assert spec_of(hpc, "erin")["groups"] == ["family"]


def test_advice_for_a_group_that_the_list_calls_otherwise_keeps_its_members(hpc):
    save(HEADER, ERIN.replace("family", "Cluster"), FINN.replace("family", "family;hpc"))
    assert "--cell" not in hpc.must(f"{UPDATE} --dry-run")
    save(HEADER, ERIN.replace("family", "Cluster"), FINN)
    (flag,) = re.findall("--cell [^ ]*", refusal(hpc, UPDATE))
    hpc.must(f"{UPDATE} {flag.replace('NAME', 'Cluster')}")
    assert spec_of(hpc, "erin")["groups"] == ["HPC"]


def test_loss_of_a_group_that_another_row_names_is_not_asked(hpc):
    save(HEADER, ERIN, FINN.replace("family", "Hpc"))
    assert "2 changed" in hpc.must(UPDATE)


def test_only_enabled_and_returning_people_count_for_the_loss_of_a_group(hpc):
    hpc.must("disable finn --yes --output accounts")
    save(HEADER, FINN)
    assert "1 changed" in hpc.must(UPDATE)
    edit(hpc, "erin", "2040", "2001")
    hpc.apply()
    save(HEADER, ERIN)
    assert "hpc loses 1 of 2 members" in refusal(hpc, UPDATE)


def test_kept_group_loses_nobody_but_a_row_can_add_to_it(hpc):
    save(HEADER, ERIN, "carol,carol@by-hand.example,,family;hpc,,yes", "gina,g@b.example,,,,yes")
    hpc.must(f"{UPDATE} --keep-group chess,Hpc")
    groups = [spec_of(hpc, each).get("groups") for each in ("erin", "carol", "gina")]
    assert groups == [["family", "HPC"], ["family", "hpc"], None]


@pytest.mark.parametrize(
    ("cell", "flag", "groups"),
    [("lldap_admin;family", "", ["family"]), ("", "--group lldap_admin", None)],
)
def test_newcomer_gets_no_built_in_group(lab, cell, flag, groups):
    save(HEADER, f"gina,gina@b.example,,{cell},,yes", "alice,alice@by-hand.example,,lldap_admin,,1")
    assert "adds nobody to a built-in group: gina (lldap_admin). " in lab.must(f"{UPDATE} {flag}")
    assert spec_of(lab, "gina").get("groups") == groups


def test_leaver_without_a_username_gets_a_warning(lab):
    save(HEADER, ERIN, ",,,,,no")
    (warning,) = warnings(lab.must(UPDATE))
    assert "have no username, so they lock nobody out: line 3. " in warning


@pytest.mark.parametrize(
    ("address", "message"),
    [
        (
            "sam@by-hand.example",
            "have an account, but no LldapUser that the list could change: sam (so the end date",
        ),
        (
            "sam@b.example",
            "warning: people.csv:2: the row is skipped, because sam is in a built-in",
        ),
    ],
)
def test_row_of_an_admin_without_an_object_does_not_stop_the_list(lab, address, message):
    lab.web_ui.make_user("sam", "lldap_admin")
    save(HEADER, f"sam,{address},,family,2040-01-01,yes", ERIN.replace("family", "chess"))
    said = lab.must(UPDATE)
    assert (message in said, "0 new, 1 changed" in said) == (True, True)


def test_other_address_of_an_ordinary_account_without_an_object_is_refused(lab):
    lab.web_ui.make_user("sam")
    save(HEADER, "sam,sam@b.example,,family,,yes")
    assert "the e-mail address of sam differs" in refusal(lab)


def test_warning_says_if_a_leaver_without_an_object_may_be_a_namesake(lab):
    lab.web_ui.make_user("sam", "lldap_admin")
    save(HEADER, "sam,another@b.example,,,,no")
    assert "stay enabled: sam (whose account has another address" in lab.must(UPDATE)


@pytest.mark.parametrize("cells", [",no", "2020-01-31,yes"])
def test_warning_names_a_leaver_without_an_object_and_its_command_locks_out(lab, cells):
    lab.web_ui.make_user("sam", "lldap_admin")
    save(HEADER, f"sam,sam@by-hand.example,,,{cells}")
    warning = lab.must(UPDATE).splitlines()[-1]
    (command,) = re.findall(
        "stay enabled: sam. To lock them out, run `kubectl lldap (.*)`", warning
    )
    lab.must(f"{command} --yes")
    assert not lab.logs_in("sam")
