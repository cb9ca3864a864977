"""Tests of `export --access-only`, and of the notes that a repeated export prints."""

import shutil
from pathlib import Path

import pytest
import yaml

from controller.configuration.values import Adoption
from tests.e2e.reallldap.__main__ import real_bed
from tests.e2e.reallldap.servers import VERSIONS, needs_servers, running_lldap
from tests.support.bed import Bed
from tests.support.household import fill_lldap
from tests.support.manifestfiles import validate
from tests.support.migration import apply_text, client_of, export

RELEASED = Path(__file__).parents[3] / "data/export-0.4.0"
BEN = Path("team-a/users/ben.yaml")
GUIDE = ("--undeclared", "--access-only")


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def started(bed):
    bed.configure(
        virtual_group_namespace="team-a",
        adoption=Adoption.IF_UNPRIVILEGED,
        recycle_bin_seconds=86400,
        deletion_delay_seconds=0,
    )
    fill_lldap(bed)
    bed.run(20, step=5)
    return bed


@pytest.fixture
def bed():
    return started(Bed())


def run(bed, *flags):
    adoption = bed.operator.settings.adoption.value
    return export(bed, "--output=.", "-n", "team-a", *flags, LLDAP_ADOPTION=adoption)


def apply(bed):
    for file in sorted(Path("team-a").rglob("*.yaml")):
        apply_text(bed, file.read_text())
    bed.run(20, step=5)


def spec(name):
    return yaml.safe_load(Path(f"team-a/users/{name}.yaml").read_text())["spec"]


def notes(found):
    return [e for e in found.err.splitlines() if "note:" in e and "logged in" not in e]


def test_access_only_export_writes_groups_and_omits_profile_fields(bed):
    assert notes(run(bed, *GUIDE)) == []
    assert spec("ben") == {
        "username": "ben",
        "email": "ben@example.org",
        "attributes": [{"name": "uidnumber", "value": ["5001"]}],
        "passwordPolicy": "GenerateOnce",
        "profilePolicy": "InitialOnly",
        "groups": ["family"],
    }
    assert "attributes" not in spec("ann")
    assert validate(paths=["."])[1][-1] == "5 objects, 0 mistakes, 0 warnings"
    apply(bed)
    assert not any("register" in each for each in bed.operations())
    for flags in (GUIDE, ["--access-only"], []):
        again = run(bed, *flags)
        assert "0 new files and 0 changed files" in again.err
        assert notes(again) == []


def test_export_without_access_only_writes_same_files_as_version_0_4_0(bed):
    (note,) = notes(run(bed, "--undeclared", "--groups-in-users"))
    assert "ann, ben. --access-only leaves" in note
    for file in Path().rglob("*.yaml"):
        assert file.read_text() == (RELEASED / file).read_text()


def convert(bed):
    shutil.copytree(RELEASED, ".", dirs_exist_ok=True)
    apply(bed)
    assert "ann, ben. To convert their files" in run(bed, *GUIDE).err
    assert "0 new files and 2 changed files" in run(bed, "--access-only").err
    assert not {"displayName", "lastName", "attributes"} & spec("ann").keys()
    assert spec("ann")["passwordPolicy"] == "GenerateOnce"
    client = client_of(bed)
    before = client.user("ann"), client.user("ben")
    apply(bed)
    assert (client.user("ann"), client.user("ben")) == before
    client.update_user("ben", insert={"sshkey": ["new"]})
    bed.run(60, step=10)
    assert list(client.user("ben").attributes["sshkey"]) == ["new"]
    assert bed.ready("LldapUser", "ben") == ("True", "Verified")


def test_converting_0_4_0_export_to_access_only_changes_nothing_in_lldap(bed):
    convert(bed)


@pytest.mark.slow
@needs_servers
@pytest.mark.parametrize("version", VERSIONS)
def test_converting_to_access_only_changes_nothing_in_real_lldap(version):
    with running_lldap(version) as (url, _), real_bed(url, None) as bed:
        convert(started(bed))


def test_access_only_keeps_explicit_profile_policy_and_leaves_passwordless_account_on_ignore(bed):
    bed.user("kim", passwordPolicy="Ignore")
    bed.run(3)
    run(bed, "--groups-in-users")
    BEN.write_text(chosen := BEN.read_text() + "  profilePolicy: Manage\n")
    assert "no password, and get none: kim" in run(bed, "--access-only").err
    assert (BEN.read_text(), spec("kim")["passwordPolicy"]) == (chosen, "Ignore")


def test_deleting_memberships_after_groups_in_users_conversion_removes_no_member(bed):
    assert "out of the group at once" in run(bed).err
    apply(bed)
    run(bed, "--access-only")
    assert "groups" not in spec("ben")
    assert "ben--family.yaml. Apply the users first" in run(bed, "--groups-in-users").err
    apply(bed)
    for file in Path("team-a/memberships").iterdir():
        bed.delete("LldapMembership", file.stem)
    bed.run(100, step=20)
    assert "removeUserFromGroup" not in bed.mutations()


def test_export_with_deletion_policy_delete_warns_about_admins_or_retains_them(bed):
    flags = ("--deletion-policy=Delete", "--group=family")
    assert "manage lldap: ann." in run(bed, *flags).err
    assert "manage lldap: ann." in run(bed, "--access-only").err
    assert spec("ann")["deletionPolicy"] == "Delete"
    assert "cannot lock you out: ann." in run(bed, "--access-only", *flags).err
    assert [spec(each)["deletionPolicy"] for each in ("ann", "ben")] == ["Retain", "Delete"]


@pytest.mark.parametrize("flags", [(*GUIDE, "--user=ben"), ("--undeclared",), ()])
def test_export_warns_when_writing_manifest_again_for_deleted_user(bed, flags):
    run(bed, *GUIDE)
    apply(bed)
    BEN.unlink()
    bed.delete("LldapUser", "ben")
    bed.run(5)
    assert "deleted: ben. They are left out" in run(bed, *GUIDE).err
    assert not BEN.exists()
    said = run(bed, *flags).err
    assert "deleted: ben. They get a manifest again" in said
    assert f"# new: {BEN}\n" in said


def test_repeated_export_reports_changes_made_in_web_ui(bed):
    run(bed, *GUIDE)
    apply(bed)
    Path("kustomization.yaml").write_text("resources: [team-a/users/dora.yaml]")
    client = client_of(bed)
    client.add_user_to_group("ann", client.create_group_with_details("chess").id)
    client.create_user("dora", "dora@example.org")
    client.delete_user("ben")
    member, unlisted, stale = notes(run(bed, *GUIDE, "--dry-run"))
    assert "undeclared: ann in chess." in member
    assert unlisted.endswith("Add to its resources: team-a/groups/chess.yaml")
    assert f"recycle bin: {BEN}." in stale


@pytest.mark.parametrize("flags", [(), ("--invite", "--for=team-a/x")])
def test_export_reports_that_selected_group_is_in_recycle_bin(bed, flags):
    bed.group("chess")
    bed.run(3)
    uuid = bed.get("LldapGroup", "chess")["status"]["uuid"]
    bed.delete("LldapGroup", "chess")
    bed.run(400, step=100)
    for name in ("Chess", f"recycle-bin-{uuid}"):
        said = export(bed, f"--group={name}", *flags).err.splitlines()
        assert ["is in the recycle bin" in e for e in said if "not carried" in e] == [True]


@pytest.mark.parametrize(
    ("value", "variable", "code"),
    [
        ("example.org", "${SECRET_DOMAIN}", 0),
        ("ben@example.org", "benny@${SECRET_DOMAIN}", 1),
        ("ben@example.org", "<path:people/ben#mail>", 0),
        ("Example", "${SURNAME:=x}", 0),
        ("username: ben", "username: ${WHO}", 0),
        ("- family", "- ${GROUP}", 0),
        ("displayName: family", "displayName: ${GROUP}", 0),
        ("5001", "${UID}", 0),
        ("5001", "6${UID}", 1),
        ("- old", "- ${KEY}", 0),
        ("name: sshkey", "name: ${ATTRIBUTE}", 0),
        ("  groups:", "  disabled: ${OFF}\n  groups:", 0),
        ("  groups:", "  firstName: ${FIRST}\n  groups:", 1),
    ],
)
def test_repeated_export_never_overwrites_template_variable_with_real_value(
    bed, value, variable, code
):
    run(bed, "--groups-in-users")
    texts = {e: e.read_text().replace(value, variable) for e in Path().rglob("*.yaml")}
    assert any(variable in text for text in texts.values())
    for file, text in texts.items():
        file.write_text(text)
    assert run(bed, "--groups-in-users").code == code
    assert {each: each.read_text() for each in Path().rglob("*.yaml")} == texts


def test_export_updates_file_with_variable_and_warns_that_new_files_hold_real_values(bed):
    run(bed, *GUIDE)
    BEN.write_text(BEN.read_text().replace("- family", "- fam${END}"))
    client = client_of(bed)
    client.add_user_to_group("ben", client.create_group_with_details("chess").id)
    client.update_user("ann", email="${TOKEN}@example.org")
    said = run(bed, "--access-only").err
    assert spec("ben")["groups"] == ["fam${END}", "chess"]
    assert "hold real values, while other files use ${END}" in said
    assert "variable's value: LldapUser ann" in said
