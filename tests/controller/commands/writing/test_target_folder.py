"""Tests that commands which write manifests take the target folder's contents into account.

They use the namespace of its kustomization, and report encrypted files, variables and prefixes.
"""

from pathlib import Path

import pytest

from controller.api import API_VERSION, INSTANCE_LABEL
from tests.support.directory import Directory
from tests.support.oneadmin import command, one_admin_bed

WRITERS = pytest.mark.parametrize(
    "line",
    [
        "adopt",
        "export --access-only",
        "create user ben --email ben@example.org",
        "import-bootstrap bootstrap",
    ],
)
HIDDEN = '"ENC[AES256_GCM,data:eA==,iv:eA==,tag:eA==,type:str]"'
FLUX = """apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
spec: {path: ./home/accounts, targetNamespace: identity}
"""
MOVING = pytest.mark.parametrize(
    "files",
    [
        {"home/accounts/kustomization.yaml": "namespace: identity"},
        {
            "home/accounts/kustomization.yaml": "namespace: inner",
            "home/kustomization.yaml": "{namespace: identity, resources: [accounts]}",
        },
        {
            "home/accounts/kustomization.yaml": "namespace: identity",
            "home/kustomization.yaml": "{namespace: flux-system, resources: [ks.yaml]}",
        },
        {"clusters/one/accounts.yaml": FLUX},
        {"home/ks.yaml": FLUX, "home/accounts/kustomization.yaml": "namespace: inner"},
        {
            "home/ks.yaml": FLUX,
            "home/kustomization.yaml": "{namespace: flux-system, resources: [ks.yaml]}",
        },
    ],
)


@pytest.fixture(autouse=True)
def repository(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("home/accounts").mkdir(parents=True)


def user(name, username="ann", email="a@example.org", kind="LldapUser"):
    return (
        f"apiVersion: {API_VERSION}\nkind: {kind}\nmetadata: {{name: {name}}}\n"
        f"spec:\n  username: {username}\n  email: {email}\n"
    )


def run(line, files):
    """Return the exit code, the messages, and the namespaces in which ben got a file."""
    source = {"bootstrap/user-configs/a.json": '{"id": "ben", "email": "ben@example.org"}'}
    for name, text in (files | source).items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text)
    bed = one_admin_bed()
    if not line.startswith("create"):
        Directory(bed).make_user("ben")
    code, said = command(bed, *line.split(), "--output=home/accounts")
    return code, said, [each.parts[2] for each in Path().rglob("ben.yaml")]


@WRITERS
@MOVING
def test_new_user_file_uses_namespace_set_by_kustomization(line, files):
    code, said, written = run(line, files)
    assert (code, "moves" in said, written) == (0, False, ["identity"])


@MOVING
def test_create_application_warns_when_kustomization_would_change_its_namespace(files):
    said = run("create application gitea -n git", files)[1]
    assert "Secrets from git to identity" in said
    assert "Add to its resources" not in said


@WRITERS
@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("people.sops.yaml", user("ben", HIDDEN, HIDDEN)),
        ("ben.sops.yaml", user(HIDDEN, HIDDEN, HIDDEN, HIDDEN)),
        ("ben.yaml.age", "age-encryption.org/v1"),
        ("ben.yml", user("ben", "ben", kind="lldapuser")),
        ("ben.yml", "a: [\n"),
    ],
)
def test_no_user_file_is_written_if_encrypted_or_broken_file_may_define_the_user(line, name, text):
    code, said, written = run(line, {f"home/accounts/{name}": text})
    assert (code, written) == (1, [])
    assert f"{name} may hold it" in said
    assert "leavers" not in said


@WRITERS
@pytest.mark.parametrize(
    ("name", "text", "note"),
    [
        ("all.yaml", user(HIDDEN, kind=HIDDEN), "all.yaml (it is encrypted)"),
        ("ann.yaml", user("ann", email=HIDDEN) + "sops: {}", "encrypt the new ones"),
        ("ann.yaml", user("ann", email="a@${SECRET_DOMAIN}"), "other files use ${SECRET_DOMAIN}"),
        ("ann.yaml", user(f"ann, labels: {{{INSTANCE_LABEL}: b}}"), "for the instance b"),
        ("kustomization.yaml", "namePrefix: x-", "has a namePrefix"),
    ],
)
def test_commands_warn_when_new_file_does_not_follow_conventions_of_folder(line, name, text, note):
    code, said, written = run(line, {f"home/accounts/{name}": text})
    assert (code, written) == (0, ["people"])
    assert note in said
