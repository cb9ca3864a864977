"""Tests of the manifests that `adopt` writes, above all of their `deletionPolicy`."""

import io
from pathlib import Path

import pytest
import yaml

from controller.commands.exporting.adoption import adopted_user
from controller.commands.writing.output import Folder, OutputError
from controller.commands.writing.report import Report
from controller.harness import Resource
from tests.support.commandline import BedServers, settings_of
from tests.support.directory import Directory, owner_attr
from tests.support.docsetups import ONE_ADMIN
from tests.support.manifestfiles import validate
from tests.support.migration import apply_text, export
from tests.support.oneadmin import (
    PAST_THE_DELAY,
    command,
    has_own_password,
    one_admin_bed,
    restart,
    wait,
)

BOB = Path("accounts/people/users/bob.yaml")
ADOPTED = {"alice": "Retain", "gitea": "Retain", "bob": "Delete", "family": "Retain"}


@pytest.fixture
def bed(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    bed = one_admin_bed()
    lldap = Directory(bed)
    lldap.make_user("alice", "lldap_admin")
    lldap.make_user("gitea", "lldap_strict_readonly")
    lldap.make_user("bob")
    lldap.make_group("family", "alice", "bob")
    wait(bed, 100)
    return bed


def run(bed, line, **options):
    return command(bed, *line.split(), "--output=accounts", **options)


def texts():
    return {each.stem: each.read_text() for each in sorted(Path().rglob("*.yaml"))}


def policies():
    return {name: yaml.safe_load(e)["spec"].get("deletionPolicy") for name, e in texts().items()}


def apply(bed):
    apply_text(bed, "".join(texts().values()))
    wait(bed)


def test_adopt_advises_invitations_if_adoption_is_never(bed):
    never = {"LLDAP_ADOPTION": "Never"}
    restart(bed, **never)
    environ = ONE_ADMIN | settings_of(bed) | never
    said = run(bed, "adopt bob", environ=environ)[1]
    assert (
        'to adopt group "family", user "bob". Before you apply them, run this command again' in said
    )
    assert "--invite" not in run(bed, "adopt bob --invite", environ=environ)[1]
    apply(bed)
    assert bed.ready("LldapUser", "bob") == ("True", "Verified")


def test_adopt_gives_people_deletion_policy_delete_and_admins_and_applications_retain(bed):
    Directory(bed).make_attribute("room")
    code, said = run(bed, "adopt")
    assert (code, "logged in" in said) == (0, False)
    assert "get deletionPolicy: Delete. Deleting their objects destroys passwords after 5" in said
    assert "Delete # deleting this object destroys the person's password" in texts()["bob"]
    assert "service account from a person: write deletionPolicy: Retain" in said
    assert "leaves lldap as it is: alice, family, gitea." in said
    assert "Retain # Delete would take the group from all its members" in texts()["family"]
    assert policies() == ADOPTED | {"user-room": "Retain"}
    assert "Retain # an admin or an application" in texts()["gitea"]
    assert validate(paths=["accounts"])[1][-1] == "5 objects, 0 mistakes, 0 warnings"
    apply(bed)
    assert "0 new files and 0 changed files" in run(bed, "adopt")[1]
    for name in ("bob", "gitea"):
        bed.delete("LldapUser", name)
    wait(bed, PAST_THE_DELAY)
    assert (has_own_password(bed, "bob"), has_own_password(bed, "gitea")) == (False, True)
    assert Directory(bed).members("lldap_strict_readonly") == {"gitea"}


def test_adopt_writes_retain_everywhere_without_deletion_safeguards(bed):
    assert "All new files say Retain" in run(bed, "adopt", environ=settings_of(bed))[1]
    assert policies() == dict.fromkeys(ADOPTED, "Retain")
    assert run(bed, "adopt --add-policies", environ=settings_of(bed))[0] == 2


@pytest.mark.parametrize(
    ("names", "code", "written"),
    [("BOB", 0, {"bob", "family"}), ("Family gitea", 0, {"family", "gitea"}), ("b*", 1, set())],
)
def test_adopt_selects_by_name_ignoring_case_and_expands_no_wildcards(bed, names, code, written):
    assert (run(bed, f"adopt {names}")[0], texts().keys()) == (code, written)


def test_adopt_add_policies_only_adds_missing_deletion_policies_to_existing_files(bed):
    run(bed, "export --undeclared --access-only")
    run(bed, "adopt")
    assert policies() == dict.fromkeys(ADOPTED)
    run(bed, "create application wiki -n apps")
    run(bed, "create group choir")
    run(bed, "create user carol --email c@example.org --group lldap_admin")
    for file in Path().rglob("*.yaml"):
        file.write_text(without_policy(file.read_text()))
    apply(bed)
    Directory(bed).make_user("walt", "family")
    Directory(bed).make_group("chess", "bob")
    BOB.write_text(BOB.read_text().replace("by-hand.example", "${DOMAIN} # private"))
    before = texts()
    assert (run(bed, "adopt --add-policies --dry-run")[0], texts()) == (0, before)
    assert run(bed, "adopt --add-policies")[0] == 0
    created = {"carol": "Delete", "svc-wiki": "Retain", "default--lldap-strict-readonly": None}
    assert policies() == ADOPTED | created | {"choir": "Delete"}
    assert {name: without_policy(each) for name, each in texts().items()} == before
    BOB.write_text(BOB.read_text().replace("Delete", "Retain"))
    assert "added to 0 objects" in run(bed, "adopt --add-policies")[1]


def without_policy(text):
    return "".join(each for each in text.splitlines(keepends=True) if "deletionPolicy" not in each)


def test_set_field_edits_two_objects_in_one_file_and_refuses_to_replace_variable(bed):
    servers = BedServers(bed)
    alice, bob = (adopted_user(servers, each, None, None).manifest for each in ("alice", "bob"))
    text = alice.text() + bob.text().replace("username: bob", "username: ${WHO} # private")
    Path("all.yaml").write_text(text)
    folder = Folder(Path(), "default", Report(io.StringIO()))
    found = [folder.existing.find_object(Resource(each.body)) for each in (alice, bob)]
    for value, count in ((True, 2), (None, 0)):
        assert all(folder.set_field(each, "disabled", value) for each in found)
        assert texts()["all"].count("disabled: true") == count
    with pytest.raises(OutputError, match="is a variable"):
        folder.set_field(found[1], "username", "bob")
    assert texts()["all"] == text


@pytest.mark.parametrize("flags", [["--access-only", "--deletion-policy=Delete"], []])
@pytest.mark.parametrize("seen", [{}, {"cluster": False}])
def test_repeated_export_does_not_make_expiring_admin_membership_permanent(bed, flags, seen):
    run(bed, "adopt")
    apply(bed)
    bed.membership("bob", "lldap_admin", expiresAt="2030-01-01T00:15:00Z")
    wait(bed)
    found = export(bed, "--output=accounts", *flags, **seen)
    assert (found.code, "Write Retain" in found.said) == (0, False)
    apply(bed)
    assert "bob" in Directory(bed).members("lldap_admin")
    wait(bed, 900)
    assert "bob" not in Directory(bed).members("lldap_admin")


def test_adopt_keeps_disabled_account_disabled_and_writes_original_email(bed):
    bed.user("bob", disabled=True, deletionPolicy="Retain")
    wait(bed)
    bed.delete("LldapUser", "bob")
    wait(bed)
    assert "deleted: bob. They are left out" in run(bed, "adopt")[1]
    run(bed, "adopt bob")
    apply(bed)
    assert bed.ready("LldapUser", "bob") == ("True", "Disabled")
    assert "email: bob@example.org" in texts()["bob"]


def test_adopt_reports_and_skips_account_owned_by_another_cluster(bed):
    Directory(bed).make_user(
        "kim", "family", owner_attr=owner_attr("1234", "kim", "people", cluster="old")
    )
    assert 'another cluster owns user "kim"' in run(bed, "adopt")[1]
    assert policies() == ADOPTED


def test_export_keeps_paused_annotation_of_existing_object(bed):
    bed.user("bob")
    wait(bed)
    bed.annotate("LldapUser", "bob", "paused")
    run(bed, "export --access-only")
    assert '/paused: "true"' in texts()["bob"]
