"""Tests for running `disable` on an lldap account that has no LldapUser yet."""

import re
import shlex
from pathlib import Path

import pytest
import yaml

from controller.api import API_VERSION
from controller.commands.writing.repository import Repository
from tests.support import kustomize
from tests.support.migration import apply_object
from tests.support.oneadmin import GROUP, PAST_THE_DELAY, USER, restart, wait

DISABLE = "disable walt --yes --output lldap"


def write(files):
    for name, content in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(yaml.safe_dump(content))


def objects_of_walt(cli_bed):
    users = [(each, name) for each in ("people", "auth") for name in cli_bed.bed.names(USER, each)]
    return [f"{namespace}/{name}" for namespace, name in users if "walt" in name]


@pytest.mark.parametrize("group", ["lldap_admin", "family"])
def test_disable_uses_virtual_group_namespace_if_folder_namespace_may_not_adopt(cli_bed, group):
    cli_bed.web_ui.make_user("walt", group)
    write({"lldap/kustomization.yaml": {"namespace": "auth", "resources": []}})
    said = cli_bed.must(DISABLE, code=1)
    assert not cli_bed.logs_in("walt")
    assert "walt" not in cli_bed.web_ui.members(group)
    assert objects_of_walt(cli_bed) == ["people/walt"]
    assert list(Path("lldap").rglob("walt.yaml")) == []
    assert "username: walt" in said
    assert "in a folder that is applied to people" in said


def test_disable_creates_lldapuser_in_kustomization_namespace_for_unprivileged_account(cli_bed):
    cli_bed.web_ui.make_user("walt")
    write({"lldap/kustomization.yaml": {"namespace": "auth", "resources": []}})
    cli_bed.must(DISABLE)
    assert (cli_bed.logs_in("walt"), objects_of_walt(cli_bed)) == (False, ["auth/walt"])


def test_disable_advises_working_command_if_given_namespace_may_not_adopt_account(cli_bed):
    cli_bed.web_ui.make_user("walt", "lldap_admin")
    advised = cli_bed.must(f"{DISABLE} -n auth", code=1).split("`")[1]
    assert (cli_bed.logs_in("walt"), objects_of_walt(cli_bed)) == (True, [])
    cli_bed.must(shlex.join([*shlex.split(advised)[2:], "--yes"]))
    assert (cli_bed.logs_in("walt"), objects_of_walt(cli_bed)) == (False, ["people/walt"])


@pytest.mark.parametrize("seconds", [30, PAST_THE_DELAY], ids=["group has members", "emptied"])
def test_disable_locks_out_account_that_has_the_name_of_a_deleted_group(cli_bed, seconds):
    cli_bed.bed.group("walt")
    wait(cli_bed.bed)
    cli_bed.web_ui.make_user("walt", "walt")
    cli_bed.bed.delete(GROUP, "walt")
    wait(cli_bed.bed, seconds)
    cli_bed.must(DISABLE)
    assert (cli_bed.logs_in("walt"), objects_of_walt(cli_bed)) == (False, ["people/walt"])
    (file,) = Path("lldap").rglob("walt.yaml")
    assert "groups" not in yaml.safe_load(file.read_text())["spec"]


def follow_advice(cli_bed, said):
    """Run the one `kubectl lldap` command in `said`, confirm it, and return what it printed."""
    (advised,) = re.findall("`kubectl lldap ([^`]+)`", said)
    ran = cli_bed.run(f"{advised} --yes" if advised.startswith("disable") else advised)
    wait(cli_bed.bed)
    return ran.said


def refuse_admin_in_auth(cli_bed, *, has_file=True, is_invited=False):
    """Give the admin walt a disabled LldapUser in `auth`, a namespace that may not adopt him."""
    cli_bed.web_ui.make_user("walt", "lldap_admin")
    spec = {"username": "walt", "email": "walt@by-hand.example", "passwordPolicy": "Ignore"}
    spec |= {"disabled": True, "deletionPolicy": "Retain"}
    cli_bed.bed.apply(USER, "walt", spec, "auth")
    write({"accounts/kustomization.yaml": {"namespace": "auth", "resources": []}})
    if has_file:
        metadata = {"name": "walt", "namespace": "auth"}
        body = {"apiVersion": API_VERSION, "kind": USER, "metadata": metadata, "spec": spec}
        write({"accounts/auth/users/walt.yaml": body})
    if is_invited:
        cli_bed.must("export --invite --user walt --for auth/walt")
    wait(cli_bed.bed)
    reason = "ProtectedAccount" if is_invited else "NotAdopted"
    assert cli_bed.bed.ready(USER, "walt", "auth") == ("False", reason)


def assert_stays_locked_out_without_object_in_auth(cli_bed):
    assert not cli_bed.logs_in("walt")
    cli_bed.bed.delete(USER, "walt", "auth")
    wait(cli_bed.bed, 400)
    assert (cli_bed.is_out("walt"), objects_of_walt(cli_bed)) == (True, ["people/walt"])
    assert "walt" not in cli_bed.web_ui.members("lldap_admin")


@pytest.mark.parametrize("has_file", [True, False], ids=["with file", "without file"])
def test_disable_locks_out_admin_whose_lldapuser_says_not_adopted(cli_bed, has_file):
    refuse_admin_in_auth(cli_bed, has_file=has_file)
    said = cli_bed.must("disable walt --yes --output accounts", code=1)
    assert "LldapUser auth/walt does not manage walt" in said
    assert "in a folder that is applied to people" in said
    assert_stays_locked_out_without_object_in_auth(cli_bed)


@pytest.mark.parametrize("has_kustomization", [True, False], ids=["kustomized", "plain"])
def test_repeated_disable_does_not_edit_file_of_object_in_other_namespace(
    cli_bed, has_kustomization
):
    refuse_admin_in_auth(cli_bed)
    if not has_kustomization:
        Path("accounts/kustomization.yaml").unlink()
    cli_bed.must("disable walt --yes --output accounts", code=1)
    said = cli_bed.must("disable walt --yes --output accounts", code=1)
    assert "LldapUser people/walt has no file in accounts" in said
    assert cli_bed.is_out("walt")


def test_disable_edits_file_whose_namespace_a_kustomization_overrides(cli_bed):
    cli_bed.bed.user("walt")
    wait(cli_bed.bed)
    metadata = {"name": "walt", "namespace": "auth"}
    spec = {"username": "walt", "email": "walt@example.org"}
    body = {"apiVersion": API_VERSION, "kind": USER, "metadata": metadata, "spec": spec}
    write({"lldap/base/walt.yaml": body})
    write({"lldap/base/kustomization.yaml": {"namespace": "people", "resources": ["walt.yaml"]}})
    cli_bed.must(DISABLE)
    assert "disabled: true" in Path("lldap/base/walt.yaml").read_text()


@pytest.mark.parametrize("flags", ["", "-n auth --output accounts"])
@pytest.mark.parametrize("has_file", [True, False], ids=["with file", "without file"])
def test_disable_advises_working_command_if_lldapuser_says_not_adopted(cli_bed, has_file, flags):
    refuse_admin_in_auth(cli_bed, has_file=has_file)
    said = cli_bed.must(f"disable walt --yes {flags}", code=1)
    assert (cli_bed.logs_in("walt"), objects_of_walt(cli_bed)) == (True, ["auth/walt"])
    follow_advice(cli_bed, said)
    assert_stays_locked_out_without_object_in_auth(cli_bed)


def test_disable_advises_working_command_if_invited_lldapuser_says_protected_account(cli_bed):
    refuse_admin_in_auth(cli_bed, is_invited=True)
    follow_advice(cli_bed, cli_bed.must("disable walt --yes --output accounts", code=1))
    assert_stays_locked_out_without_object_in_auth(cli_bed)


def test_disable_locks_out_an_admin_whose_lldapuser_says_protected_account(cli_bed):
    bed = cli_bed.bed
    bed.secret("walt", "the first password", "auth")
    reference = {"name": "walt", "key": "password"}
    bed.user("walt", "auth", passwordPolicy="Manage", passwordSecretRef=reference)
    wait(bed)
    cli_bed.web_ui.add("walt", "lldap_admin")
    wait(bed)
    bed.secret("walt", "the second password", "auth")
    wait(bed, 700)
    assert bed.ready(USER, "walt", "auth") == ("False", "ProtectedAccount")
    assert "walt is an admin" in cli_bed.must("disable walt --yes")
    assert bed.ready(USER, "walt", "auth")[1] == "Disabled"
    assert bed.login("walt", "the first password") != 200


@pytest.mark.parametrize("has_object", [True, False], ids=["with object", "without object"])
def test_disable_advises_working_invitation_if_no_namespace_may_adopt(cli_bed, has_object):
    restart(cli_bed.bed, LLDAP_ADOPTION="Never")
    cli_bed.web_ui.make_user("walt", "lldap_admin")
    if has_object:
        cli_bed.bed.user("walt")
    wait(cli_bed.bed)
    said = cli_bed.must("disable walt --yes" if has_object else DISABLE, code=1)
    assert cli_bed.bed.ready(USER, "walt") == ("False", "NotAdopted")
    assert cli_bed.logs_in("walt")
    follow_advice(cli_bed, said[said.index("says NotAdopted") :])
    assert cli_bed.is_out("walt")


@pytest.mark.parametrize(
    ("address", "declared"),
    [
        ("walt@example.org ", "walt@example.org"),
        # Without the zero-width space, this address would be the same as bob's.
        ("bob@by-hand.example\u200b", "@unknown.invalid"),
        ("w" * 300, "@unknown.invalid"),
    ],
    ids=["trailing space", "taken without the invisible character", "too long"],
)
def test_disable_locks_out_account_with_invalid_email_address(cli_bed, address, declared):
    cli_bed.web_ui.make_user("walt", "family")
    cli_bed.web_ui.edit("walt", mail=address)
    assert "which spec.email cannot hold" in cli_bed.must("disable walt --yes --output accounts")
    assert cli_bed.is_out("walt")
    assert yaml.safe_load(cli_bed.file("walt").read_text())["spec"]["email"].endswith(declared)
    assert cli_bed.logs_in("walt", cli_bed.must("enable walt --output accounts"))


def test_disable_fails_with_advice_when_owner_attribute_is_malformed(cli_bed):
    cli_bed.web_ui.make_user("walt", owner_attr="alice")
    assert "empty the field Kubernetes-owner" in cli_bed.must(DISABLE, code=1)


@pytest.mark.parametrize(
    ("base", "overlay", "name"),
    [
        ({"namePrefix": "home-"}, {}, "home-walt"),
        ({"nameSuffix": "-z"}, {}, "walt-z"),
        (
            {"namePrefix": "a-", "nameSuffix": "-y"},
            {"namePrefix": "b-", "nameSuffix": "-z"},
            "b-a-walt-y-z",
        ),
    ],
    ids=["prefix", "suffix", "both in a base and an overlay"],
)
def test_disable_creates_the_object_under_the_name_that_kustomize_will_apply(
    cli_bed, base, overlay, name
):
    cli_bed.web_ui.make_user("walt", "family")
    write({"lldap/kustomization.yaml": {**base, "resources": []}})
    if overlay:
        write({"prod/kustomization.yaml": {**overlay, "resources": ["../lldap"]}})
    assert "Add to its resources" in cli_bed.must(DISABLE)
    write({"lldap/kustomization.yaml": {**base, "resources": ["people/users/walt.yaml"]}})
    body = kustomize.one(kustomize.build(Path("prod" if overlay else "lldap").resolve()), USER)
    assert objects_of_walt(cli_bed) == ["{namespace}/{name}".format(**body["metadata"])]
    apply_object(cli_bed.bed, body)
    wait(cli_bed.bed)
    assert (cli_bed.is_out("walt"), objects_of_walt(cli_bed)) == (True, [f"people/{name}"])
    assert cli_bed.logs_in("walt", cli_bed.must("enable walt --output lldap"))


def test_account_stays_disabled_after_lldapuser_is_replaced_by_prefixed_kustomize_copy(
    cli_bed,
):
    cli_bed.web_ui.make_user("walt", "family")
    write({"lldap/kustomization.yaml": {"resources": []}})
    for each in "ab":
        write({f"{each}/kustomization.yaml": {"namePrefix": each, "resources": ["../lldap"]}})
    assert "a second object, delete people/walt" in cli_bed.must(DISABLE)
    body = yaml.safe_load(Path("lldap/people/users/walt.yaml").read_text())
    body["metadata"]["name"] = "awalt"
    apply_object(cli_bed.bed, body)
    cli_bed.delete("walt")
    wait(cli_bed.bed, 400)
    assert (cli_bed.is_out("walt"), objects_of_walt(cli_bed)) == (True, ["people/awalt"])
    assert cli_bed.bed.ready(USER, "awalt")[1] == "Disabled"


def flux(path, **spec):
    version = "kustomize.toolkit.fluxcd.io/v1"
    return {"apiVersion": version, "kind": "Kustomization", "spec": {"path": path, **spec}}


BASE = {"apps/base/kustomization.yaml": {"namePrefix": "a-", "nameSuffix": "-z"}}
OVERLAY = {"prod/kustomization.yaml": {"namePrefix": "b-", "resources": ["../apps/base"]}}


@pytest.mark.parametrize(
    ("files", "name"),
    [
        ({}, "walt"),
        (BASE, "a-walt-z"),
        (BASE | OVERLAY, "b-a-walt-z"),
        ({"sync.yaml": flux("apps/base", namePrefix="f-")}, "f-walt"),
        (BASE | {"sync.yaml": flux("apps/base", namePrefix="f-")}, "f-walt-z"),
        (BASE | {"sync.yaml": flux("apps", namePrefix="f-")}, "f-a-walt-z"),
    ],
)
def test_applied_name_has_the_prefixes_and_suffixes_of_all_kustomizations(
    tmp_path, monkeypatch, files, name
):
    monkeypatch.chdir(tmp_path)
    (folder := Path("apps/base/people").resolve()).mkdir(parents=True)
    write(files)
    assert Repository(folder).kustomizations.find_applied_names(folder, "walt") == {name}
