"""Tests of the flags, environment variables, output and exit codes of the `export` command."""

import io
import os
import stat
from pathlib import Path

import pytest
import yaml

from controller.commands.writing.manifest import Manifest
from controller.commands.writing.manifests import Content
from controller.commands.writing.output import Folder, OutputError, print_documents
from controller.commands.writing.report import Report
from lldap import Directory, Schema
from sandbox.lldap.http import LldapServer
from tests.controller.commands.migrate.served import exported
from tests.support.bed import ADMIN_PASSWORD, Bed
from tests.support.migration import client_of, printed_kinds


@pytest.fixture
def bed():
    bed = Bed()
    client = client_of(bed)
    client.create_user("alice", "alice@example.org", display_name="Älice")
    client.create_group_with_details("devs")
    return bed


@pytest.fixture
def url(bed):
    with LldapServer(bed.lldap) as server:
        yield server.url


def test_export_prints_manifests_to_stdout_and_summary_to_stderr(url):
    found = exported(url)
    assert found.code == 0
    assert printed_kinds(found) == ["LldapGroup", "LldapUser"]
    assert "namespace: lldap-operator\n" in found.out
    assert "Älice" in found.out
    assert "manifests: 1 group, 1 user" in found.err
    assert ADMIN_PASSWORD not in found.err + found.out


@pytest.mark.parametrize(
    ("arguments", "environ", "code", "says"),
    [
        ([], {"LLDAP_URL": ""}, 2, "LLDAP_URL: is not set"),
        ([], {"LLDAP_URL": "http://[v1.a]"}, 2, "LLDAP_URL: cannot be used"),
        ([], {"LLDAP_INSTANCE": "No"}, 2, "LLDAP_INSTANCE: "),
        (["--namespace=No"], {}, 2, "# The configuration has mistakes:\n#   --namespace: "),
        ([], {"POD_NAMESPACE": ""}, 2, "LLDAP_VIRTUAL_GROUP_NAMESPACE: is not set"),
        (["--lldap-admin-password=S3cr3t"], {}, 2, "LLDAP_ADMIN_PASSWORD: "),
        ([], {"LLDAP_ADMIN_PASSWORD": "S3cr3t-wrong"}, 2, "lldap: "),
        ([], {"LLDAP_URL": "http://127.0.0.1:1"}, 3, "lldap: "),
        (["--output=/dev/null/x"], {"LLDAP_URL": "http://127.0.0.1:1"}, 3, "# /dev/null/x: Not"),
    ],
)
def test_export_exits_2_for_bad_settings_and_3_for_unreachable_lldap_or_output(
    url, arguments, environ, code, says
):
    found = exported(url, *arguments, **environ)
    assert (found.code, found.out) == (code, "")
    assert says in found.err
    assert "S3cr3t" not in found.err


@pytest.mark.parametrize("in_lldap", ["the password", "the password\n"])
def test_admin_password_with_trailing_newline_logs_in_whether_or_not_lldap_stores_newline(
    in_lldap, monkeypatch
):
    monkeypatch.setattr("tests.support.bed.ADMIN_PASSWORD", in_lldap)
    bed = Bed()
    assert bed.login("admin", in_lldap) == 200
    with LldapServer(bed.lldap) as server:
        assert exported(server.url, LLDAP_ADMIN_PASSWORD="the password\n").code == 0
        assert exported(server.url, LLDAP_ADMIN_PASSWORD="another one\n").code == 2


def test_export_dry_run_prints_no_manifests_and_writes_no_files(url, tmp_path):
    found = exported(url, "--dry-run")
    assert found.code == 0
    assert found.out == ""
    assert "manifests: 1 group, 1 user" in found.err
    found = exported(url, "--dry-run", f"--output={tmp_path / 'out'}")
    assert found.code == 0
    assert "2 new files and 0 changed files to write" in found.err
    assert not (tmp_path / "out").exists()


def test_export_writes_one_file_per_object_and_rewrites_only_changed_files(bed, url, tmp_path):
    output = f"--output={tmp_path}"
    assert exported(url, output).code == 0
    alice = tmp_path / "lldap-operator/users/alice.yaml"
    group = tmp_path / "lldap-operator/groups/devs.yaml"
    assert {path for path in tmp_path.rglob("*") if path.is_file()} == {alice, group}
    before = group.stat().st_mtime_ns

    client_of(bed).update_user("alice", display_name="Alice")
    found = exported(url, output)
    assert "0 new files and 1 changed file written, 1 as they were" in found.err
    assert f"where you had edited: {tmp_path}/lldap-operator/users/alice.yaml" in found.err
    assert "displayName: Alice" in alice.read_text()
    assert group.stat().st_mtime_ns == before


def test_export_reports_and_keeps_file_of_user_deleted_in_lldap(bed, url, tmp_path):
    exported(url, f"--output={tmp_path}")
    client_of(bed).delete_user("alice")
    found = exported(url, f"--output={tmp_path}")
    assert found.code == 0
    assert "note: these files declare what lldap lacks" in found.err
    assert (tmp_path / "lldap-operator/users/alice.yaml").exists()


def test_repeated_export_keeps_hand_edited_policies_and_secrets(bed, url, tmp_path):
    output = f"--output={tmp_path}"
    exported(url, output, "--secrets")
    alice = tmp_path / "lldap-operator/users/alice.yaml"
    group = tmp_path / "lldap-operator/groups/devs.yaml"
    filled_in = tmp_path / "lldap-operator/secrets/alice-password.yaml"
    filled_in.write_text("kind: Secret\nstringData: {password: pw}\n")
    group.write_text(f"{group.read_text()}  deletionPolicy: Retain\n  exactMembers: true\n")
    managed = alice.read_text().replace("Policy: Ignore", "Policy: Manage")
    alice.write_text(managed.replace("name: alice-password", "name: chosen"))
    for arguments in ([], ["--secrets"]):
        assert "0 new files and 0 changed files written" in exported(url, output, *arguments).err

    client_of(bed).update_user("alice", display_name="Alice")
    assert "1 changed file written" in exported(url, output).err
    spec = yaml.safe_load(alice.read_text())["spec"]
    assert spec["displayName"] == "Alice"
    assert spec["passwordPolicy"] == "Manage"
    assert spec["passwordSecretRef"]["name"] == "chosen"

    # Manage is the default passwordPolicy, so the export must not add the line again.
    alice.write_text(alice.read_text().replace("  passwordPolicy: Manage\n", ""))
    assert "0 changed files written" in exported(url, output).err
    alice.write_text("<<<<<<< HEAD\nspec: {}\n=======\n")
    found = exported(url, output)
    assert found.code == 3
    assert "alice.yaml:2: this is no valid YAML" in found.err


# --- writing manifests ------------------------------------------------------------------------


def secret(name="pw"):
    metadata = {"name": name, "namespace": "team-a"}
    return Manifest({"kind": "Secret", "metadata": metadata, "data": {"password": "c2VjcmV0"}})


def write_secret(path):
    content = Content(directory=Directory([], [], Schema()), passwords={})
    Folder(path, "default", Report(io.StringIO())).write([secret()], content)


def test_rewriting_world_readable_secret_file_sets_mode_0600(tmp_path):
    path = tmp_path / "team-a/secrets/pw.yaml"
    path.parent.mkdir(parents=True)
    path.write_text(secret().text().replace("c2VjcmV0", "b2xk"))
    path.chmod(0o644)
    write_secret(tmp_path)
    assert stat.S_IMODE(path.stat().st_mode) == 0o600
    assert path.read_text() == secret().text()


def test_secret_manifest_repr_hides_password():
    assert "c2VjcmV0" not in repr(secret())


def test_failed_write_leaves_no_partial_file(tmp_path, monkeypatch):
    def full(*_):
        raise OSError(28, "No space left on device")

    monkeypatch.setattr(Path, "replace", full)
    with pytest.raises(OutputError, match="No space left on device"):
        write_secret(tmp_path)
    assert [path for path in tmp_path.rglob("*") if path.is_file()] == []


def test_print_documents_raises_output_error_on_broken_pipe():
    readable, writable = os.pipe()
    os.close(readable)
    stream = os.fdopen(writable, "w")
    with pytest.raises(OutputError, match="standard output: Broken pipe"):
        print_documents([secret()], stream)
    with pytest.raises(BrokenPipeError):
        stream.close()
