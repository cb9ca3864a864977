"""Commands say beforehand what a deletion destroys, and what a reused address risks."""

import re
from pathlib import Path

import pytest
import yaml

from tests.support.manifestfiles import validate
from tests.support.oneadmin import GROUP, PAST_THE_DELAY, wait

ROBERT = "create user robert --email Bob@by-hand.example --output accounts"
REUSED = "the address of robert belonged to bob"


@pytest.mark.parametrize(
    ("names", "planned", "when"),
    [
        (["bob"], "after 5 minutes", "at 2030-"),
        (["bob", "carol", "dave"], "then", "when you confirm"),
    ],
)
def test_a_coming_deletion_names_the_password_and_counts_the_members(home, names, planned, when):
    def check(line, when):
        said = home.run(line).said
        assert re.search(f"bob.* its password is destroyed {when}", said), said
        assert re.search(f"family.* 3 members lose the group {when}", said), said

    home.bed.merge(GROUP, "family", {"spec": {"deletionPolicy": "Delete"}})
    wait(home.bed)
    for path in (Path("accounts/people/groups/family.yaml"), *map(home.file, names)):
        path.unlink()
    check("plan --prune accounts", planned)
    home.bed.delete(GROUP, "family")
    home.delete(*names)
    for line in ("deletions", "doctor --timeout 1", "adopt bob family"):
        check(line, when)


@pytest.mark.parametrize("state", ["disabled", "disabled in the file", "retained", "in the bin"])
def test_a_leavers_address_is_given_with_a_warning(home, state):
    refusal = "cannot create the user {}: accounts/people/users/{}.yaml already uses Bob@"
    assert refusal.format("robert", "bob") in home.must(ROBERT, 1)
    bob = home.file("bob")
    if state != "in the bin":
        bob.write_text(bob.read_text().replace("Delete", "Retain\n  disabled: true"))
    if state != "disabled in the file":
        home.apply()
    if state in {"retained", "in the bin"}:
        bob.unlink()
        home.delete("bob")
        wait(home.bed, PAST_THE_DELAY)
    assert REUSED in home.must(ROBERT)
    assert REUSED in home.must("plan accounts", 1)
    code, lines = validate(paths=["accounts"])
    assert (code, REUSED in " ".join(lines)) == (0, bob.exists())
    assert refusal.format("rob", "robert") in home.must(ROBERT.replace("robert", "rob"), 1)
    home.apply()
    wait(home.bed)
    assert home.logs_in("robert", home.must("password robert"))
    assert REUSED not in home.must("plan accounts")


@pytest.mark.parametrize("namespace", ["people", "nowhere"])
def test_create_names_a_missing_namespace(home, namespace):
    said = home.must(f"create application wiki -n {namespace}")
    assert (f"namespace {namespace} does not exist" in said) == (namespace == "nowhere")


def test_members_of_a_renamed_group_are_not_said_to_lack_it(home):
    home.bed.merge(GROUP, "family", {"spec": {"displayName": "kin"}})
    wait(home.bed)
    said = home.run("doctor --timeout 1").said
    assert "renamed: family to kin. The account is still a member" in said
    assert "not granted" not in said
    assert "is in family under a new name" in home.bed.message("LldapUser", "bob")
    assert home.web_ui.members("kin") == {"bob", "carol", "dave"}


def test_enable_does_not_imply_that_no_group_was_lost(home):
    home.web_ui.make_group("chess", "bob")
    home.web_ui.delete_user("bob")
    wait(home.bed, 100)
    assert "No lost group is on record" in home.must("enable bob")


def test_doctor_forgets_a_retained_person_as_the_start_page_says(home):
    home.delete("alice")
    assert "can still log in: alice" in home.run("doctor --timeout 1").said
    home.bed.operator.directory.client.update_user("alice", remove=["kubernetes-former-owner"])
    wait(home.bed, 100)
    assert "can still log in" not in home.run("doctor --timeout 1").said


@pytest.mark.parametrize(("kind", "name"), [("user", "bob"), ("group", "family")])
def test_adopt_says_how_to_get_the_lost_file_of_an_object_that_exists(home, kind, name):
    home.must("disable bob --yes --output accounts")
    home.apply()
    file = home.folder / f"people/{kind}s/{name}.yaml"
    before = yaml.safe_load(file.read_text())
    file.unlink()
    assert "export --access-only with --user" in home.must(f"adopt {name} --output accounts")
    home.must(f"export --access-only --{kind} {name} --output accounts")
    assert yaml.safe_load(file.read_text()) == before


def test_plan_reports_a_hold_that_has_begun(home):
    home.delete("bob", "carol", "dave")
    assert "held accounts can still log in" not in home.run("plan accounts").said
    for name in ("bob", "carol", "dave"):
        home.file(name).unlink()
    assert "held accounts can still log in" in home.must("plan accounts --prune")


def test_the_event_of_a_deletion_names_the_hold_only_while_there_is_a_password(home):
    home.must("disable bob --yes")
    home.delete("bob", "carol")
    events = str(home.bed.events.seen)
    assert "bob was moved to the recycle bin: its password is destroyed already, and" in events
    assert re.search(r"carol was moved [^,]* destroyed at \S+ unless the deletion is held", events)
