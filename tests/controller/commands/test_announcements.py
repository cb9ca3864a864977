"""Tests for the warnings that commands print, such as on deletions and reused email addresses."""

import re
from pathlib import Path

import pytest
import yaml

from tests.support.access import groups_of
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
def test_commands_warn_that_pending_deletion_destroys_password_and_memberships(
    cli_bed, names, planned, when
):
    def check(line, when):
        said = cli_bed.run(line).said
        assert re.search(f"bob.* its password is destroyed {when}", said), said
        assert re.search(f"family.* 3 members lose the group {when}", said), said

    cli_bed.bed.merge(GROUP, "family", {"spec": {"deletionPolicy": "Delete"}})
    wait(cli_bed.bed)
    for path in (Path("accounts/people/groups/family.yaml"), *map(cli_bed.file, names)):
        path.unlink()
    check("plan --prune accounts", planned)
    cli_bed.bed.delete(GROUP, "family")
    cli_bed.delete(*names)
    for line in ("deletions", "doctor --timeout 1", "adopt bob family"):
        check(line, when)


def test_create_user_offers_to_free_an_address_without_a_lock_out(cli_bed):
    assert "Choose another address, or give bob another one." in cli_bed.must(ROBERT, 1)
    bob = cli_bed.file("bob")
    bob.write_text(bob.read_text().replace("bob@by-hand.example", "robot@example.org"))
    cli_bed.apply()
    cli_bed.must(ROBERT)
    cli_bed.apply()
    assert cli_bed.logs_in("robert", cli_bed.must("password robert"))
    assert cli_bed.logs_in("bob")


def test_enable_says_that_the_account_also_joins_including_groups(cli_bed):
    cli_bed.bed.group("vault", includeGroups=["family"])
    wait(cli_bed.bed)
    cli_bed.must("disable bob --yes")
    said = cli_bed.must("enable bob")
    assert "ask for: family. It also joins the groups that include these.\n" in said
    wait(cli_bed.bed)
    assert groups_of(cli_bed.bed, "bob") == {"family", "vault"}


@pytest.mark.parametrize("state", ["disabled", "disabled in the file", "retained", "in the bin"])
def test_create_user_warns_when_reusing_email_of_disabled_or_deleted_user(cli_bed, state):
    refusal = "cannot create the user {}: accounts/people/users/{}.yaml already uses Bob@"
    said = cli_bed.must(ROBERT, 1)
    assert refusal.format("robert", "bob") in said
    assert "If the new account replaces bob, disable bob first, which frees the address" in said
    bob = cli_bed.file("bob")
    if state != "in the bin":
        bob.write_text(bob.read_text().replace("Delete", "Retain\n  disabled: true"))
    if state != "disabled in the file":
        cli_bed.apply()
    if state in {"retained", "in the bin"}:
        bob.unlink()
        cli_bed.delete("bob")
        wait(cli_bed.bed, PAST_THE_DELAY)
    assert REUSED in cli_bed.must(ROBERT)
    assert REUSED in cli_bed.must("plan accounts", 1)
    code, lines = validate(paths=["accounts"])
    assert (code, REUSED in " ".join(lines)) == (0, bob.exists())
    assert refusal.format("rob", "robert") in cli_bed.must(ROBERT.replace("robert", "rob"), 1)
    cli_bed.apply()
    wait(cli_bed.bed)
    assert cli_bed.logs_in("robert", cli_bed.must("password robert"))
    assert REUSED not in cli_bed.must("plan accounts")


@pytest.mark.parametrize("namespace", ["people", "nowhere"])
def test_create_warns_when_namespace_does_not_exist(cli_bed, namespace):
    said = cli_bed.must(f"create application wiki -n {namespace}")
    assert (f"namespace {namespace} does not exist" in said) == (namespace == "nowhere")


def test_doctor_reports_members_of_renamed_group_as_still_members(cli_bed):
    cli_bed.bed.merge(GROUP, "family", {"spec": {"displayName": "kin"}})
    wait(cli_bed.bed)
    said = cli_bed.run("doctor --timeout 1").said
    assert "renamed: family to kin. The account is still a member" in said
    assert "not granted" not in said
    assert "is in family under a new name" in cli_bed.bed.message("LldapUser", "bob")
    assert cli_bed.web_ui.members("kin") == {"bob", "carol", "dave"}


def test_enable_says_no_lost_group_is_recorded_after_account_was_deleted_in_lldap(cli_bed):
    cli_bed.web_ui.make_group("chess", "bob")
    cli_bed.web_ui.delete_user("bob")
    wait(cli_bed.bed, 100)
    assert "No lost group is on record" in cli_bed.must("enable bob")


def test_enable_names_returning_groups_of_spec_and_active_memberships_with_admins_first(cli_bed):
    bed = cli_bed.bed
    for name in ("chess", "choir", "tennis"):
        bed.group(name)
    bed.membership("bob", "lldap_admin")
    bed.membership("bob", "chess", expiresAt="2020-01-01")
    bed.membership("bob", "choir")
    bed.membership("carol", "tennis")
    wait(bed)
    cli_bed.must("disable bob --yes")
    bed.annotate("LldapMembership", "bob-choir", "paused")
    assert "apply again, and ask for: lldap_admin, family. It" in cli_bed.must("enable bob")
    wait(bed)
    assert groups_of(bed, "bob") == {"lldap_admin", "family"}


@pytest.mark.parametrize("address", ["bob@by-hand.example", "another@example.org"])
@pytest.mark.parametrize("field", [{"disabled": True}, {"expiresAt": "2020-01-01"}], ids=str)
def test_create_user_says_that_person_with_that_username_is_locked_out(cli_bed, field, address):
    cli_bed.bed.merge("LldapUser", "bob", {"spec": field})
    wait(cli_bed.bed)
    said = cli_bed.must(f"create user bob --email {address} --output accounts", 1)
    assert "bob exists already, and is disabled or has expired" in said
    assert "`kubectl lldap enable bob -n people --output accounts`" in said
    cli_bed.must("create group bob --output accounts")


def test_create_user_advises_adopt_for_disabled_account_that_has_no_object_and_no_file(cli_bed):
    cli_bed.bed.merge("LldapUser", "bob", {"spec": {"disabled": True, "deletionPolicy": "Retain"}})
    wait(cli_bed.bed)
    cli_bed.file("bob").unlink()
    cli_bed.delete("bob")
    said = cli_bed.must("create user bob --email bob@by-hand.example --output accounts", 1)
    assert "`kubectl lldap adopt bob --output accounts`" in said


def test_doctor_stops_reporting_retained_account_after_former_owner_attribute_is_removed(cli_bed):
    cli_bed.delete("alice")
    assert "can still log in: alice" in cli_bed.run("doctor --timeout 1").said
    cli_bed.bed.operator.directory.client.update_user("alice", remove=["kubernetes-former-owner"])
    wait(cli_bed.bed, 100)
    assert "can still log in" not in cli_bed.run("doctor --timeout 1").said


@pytest.mark.parametrize(("kind", "name"), [("user", "bob"), ("group", "family")])
def test_adopt_advises_export_when_object_exists_but_manifest_file_is_lost(cli_bed, kind, name):
    cli_bed.must("disable bob --yes --output accounts")
    cli_bed.apply()
    file = cli_bed.folder / f"people/{kind}s/{name}.yaml"
    before = yaml.safe_load(file.read_text())
    file.unlink()
    assert "export --access-only with --user" in cli_bed.must(f"adopt {name} --output accounts")
    cli_bed.must(f"export --access-only --{kind} {name} --output accounts")
    assert yaml.safe_load(file.read_text()) == before


def test_plan_with_prune_warns_that_accounts_with_held_deletion_can_still_log_in(cli_bed):
    cli_bed.delete("bob", "carol", "dave")
    assert "held accounts can still log in" not in cli_bed.run("plan accounts").said
    for name in ("bob", "carol", "dave"):
        cli_bed.file(name).unlink()
    assert "held accounts can still log in" in cli_bed.must("plan accounts --prune")


def test_recycle_bin_event_says_whether_password_is_destroyed_already_or_later(cli_bed):
    cli_bed.must("disable bob --yes")
    cli_bed.delete("bob", "carol")
    events = str(cli_bed.bed.events.seen)
    assert "bob was moved to the recycle bin: its password is destroyed already, and" in events
    assert re.search(r"carol was moved [^,]* destroyed at \S+ unless the deletion is held", events)
