"""Tests that exporting or importing into an existing folder preserves manual edits."""

import pytest
import yaml
from hypothesis import given
from hypothesis import strategies as st

from controller.api import API_VERSION
from controller.commands.reading.documents import read_documents
from controller.commands.writing.editing import edit_document
from controller.configuration.values import Adoption
from sandbox.lldap.http import LldapServer
from tests.controller.commands.migrate.served import exported
from tests.support.bed import Bed
from tests.support.bootstrapfolder import Bootstrap, import_bootstrap
from tests.support.migration import VIRTUAL, built_in_id, client_of, declare

IDA = f"""\
# contract ends in May
apiVersion: {API_VERSION}
kind: LldapUser
metadata:
    name: ida-from-data
    labels: {{team: data}}
    annotations: {{argocd.argoproj.io/sync-options: Prune=false}}
spec:
    username: 'Ida'
    email: ida@example.org   # at work
    firstName: ""
    expiresAt: 2099-05-31

    attributes: [{{name: Size, value: ["007"]}}]
    groups:
    - Devs  # since March
    - coming-soon
    passwordSecretRef: {{name: ida-password}}
---
apiVersion: v1
kind: Secret
metadata: {{name: ida-password}}
"""


@pytest.fixture
def bed():
    bed = Bed()
    client = client_of(bed)
    declare(client)
    client.create_user("ida", "ida@example.org", attributes={"size": ["7"]})
    client.add_user_to_group("ida", client.create_group_with_details("devs").id)
    client.create_group_with_details("ops")
    return bed


@pytest.fixture
def export(bed, tmp_path):
    with LldapServer(bed.lldap) as server:
        yield lambda *more: exported(
            server.url, f"--output={tmp_path}", "--namespace=people", *more
        )


@pytest.fixture
def ida(tmp_path):
    (tmp_path / "team.yml").write_text(IDA)
    return tmp_path / "team.yml"


@pytest.mark.parametrize(
    "flags",
    [[], ["--groups-in-users", "--secrets"], ["--user=ida", "--group=ops", "--attribute=phone"]],
)
def test_export_neither_changes_nor_duplicates_existing_file_when_lldap_is_unchanged(
    export, ida, tmp_path, flags
):
    assert export(*flags).code == 0
    assert ida.read_text() == IDA
    assert list(tmp_path.rglob("ida*")) == []


@pytest.mark.parametrize(
    ("policy", "secrets"), [("Generate", 0), ("GenerateOnce", 0), ("Ignore", 1)]
)
def test_export_writes_no_empty_secret_if_existing_file_has_generated_password(
    export, ida, tmp_path, policy, secrets
):
    ida.write_text(IDA.partition("passwordSecretRef")[0] + f"passwordPolicy: {policy}\n")
    assert export("--secrets").code == 0
    assert len(list(tmp_path.rglob("ida-password.yaml"))) == secrets


@pytest.mark.parametrize(("encoding", "newline"), [("utf-8", "\n"), ("utf-16", "\r\n")])
def test_export_rewrites_only_changed_values_in_existing_file(bed, export, ida, encoding, newline):
    ida.write_text(IDA, encoding, newline=newline)
    client = client_of(bed)
    client.update_user("ida", email="ida@example.net", display_name="Ida Ö")
    client.remove_user_from_group("ida", built_in_id(bed, "devs"))
    client.add_user_to_group("ida", built_in_id(bed, "ops"))
    assert export().code == 0
    wanted = IDA.replace("example.org", "example.net").replace("- Devs  #", "#")
    wanted = wanted.replace("soon\n", "soon\n    - ops\n").replace(
        "---", '    displayName: "Ida Ö"\n---'
    )
    assert ida.read_bytes() == wanted.replace("\n", newline).encode(encoding)


def test_export_of_disabled_account_keeps_existing_file_or_writes_disabled_true(
    bed, export, ida, tmp_path
):
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    bed.user("ida", disabled=True)
    bed.user("max", disabled=True)
    bed.start()
    bed.run(5)
    assert 'user "max" is disabled' in export().err
    assert ida.read_text() == IDA
    assert "  disabled: true\n" in (tmp_path / "people/users/max.yaml").read_text()


def test_export_omits_membership_that_comes_from_include_groups(bed, export, tmp_path):
    bed.group("family")
    bed.group("guests")
    bed.group("media", includeGroups=["family", "guests"])
    bed.user("max", groups=["family", "guests"])
    bed.run(5)
    export("--groups-in-users")
    specs = {
        file.stem: yaml.safe_load(file.read_text())["spec"] for file in tmp_path.rglob("m*.yaml")
    }
    assert specs["max"]["groups"] == specs["media"]["includeGroups"] == ["family", "guests"]


def test_export_reports_and_does_not_edit_value_shared_by_yaml_anchor(bed, export, ida):
    shared = IDA.replace("ida@example.org", "*mail").replace("data}", "&mail old@example.org}")
    ida.write_text(shared)
    found = export()
    assert (found.code, ida.read_text()) == (1, shared)
    assert "team.yml:1: it cannot be edited in place" in found.err


def test_export_adds_namespace_of_existing_user_file_to_allowed_namespaces_of_group(
    export, ida, tmp_path
):
    ida.write_text(IDA.replace("    labels", "    namespace: data\n    labels"))
    export()
    devs = tmp_path / "people/groups/devs.yaml"
    devs.write_text(devs.read_text().replace("- data", "- auth"))
    export()
    assert yaml.safe_load(devs.read_text())["spec"]["allowedNamespaces"] == ["auth", "data"]


def test_export_with_groups_in_users_flag_leaves_expiring_membership_unchanged(export, tmp_path):
    export()
    with (tmp_path / "people/memberships/ida--devs.yaml").open("a") as file:
        file.write("  expiresAt: 2099-01-01\n")
    assert "0 new files and 0 changed files" in export("--groups-in-users").err


@pytest.mark.parametrize("kind", ["SealedSecret", "Secret\nsops: {version: 3.9.0}"])
def test_import_does_not_write_password_into_encrypted_secret_file(tmp_path, kind):
    folder, path = Bootstrap(tmp_path), f"out/{VIRTUAL}/secrets/alice-password.yaml"
    text = f"kind: {kind}\nmetadata: {{name: alice-password}}\n"
    folder.user("alice", password="her password")
    folder.write(path, text)
    assert import_bootstrap(folder, "--passwords", f"--output={tmp_path / 'out'}").code == 1
    assert (tmp_path / path).read_text() == text


def test_repeated_import_removes_group_dropped_from_bootstrap_files(tmp_path):
    for groups in (["devs", "ops"], ["devs"]):
        folder = Bootstrap(tmp_path)
        folder.user("alice", groups=groups)
        import_bootstrap(folder, "--groups-in-users", f"--output={tmp_path / 'out'}")
        (file,) = tmp_path.rglob("alice.yaml")
        assert yaml.safe_load(file.read_text())["spec"]["groups"] == groups


TEXTS = st.sampled_from(["a", "b", "", "no", "x #y", "ü: 😀", "1"])
LISTS = st.lists(TEXTS, max_size=3)
ENTRIES = st.lists(st.fixed_dictionaries({"name": TEXTS, "value": LISTS}), max_size=3)
SPECS = st.fixed_dictionaries(
    {"email": TEXTS}, optional={"attributes": ENTRIES, "firstName": TEXTS, "groups": LISTS}
)


@given(SPECS, SPECS, st.sampled_from([True, False, None]), st.sampled_from([2, 4]))
def test_edit_document_keeps_all_comments_for_any_change_and_yaml_style(old, new, flow, indent):
    text = yaml.safe_dump({"spec": old}, default_flow_style=flow, indent=indent, width=999)
    comments = [f"# <{number}>" for number in range(text.count("\n"))]
    (document,) = read_documents("\n".join(map("{} {}".format, text.splitlines(), comments)))
    edited = edit_document(document, {"spec": new})
    assert yaml.safe_load(edited) == {"spec": new}
    assert {edited.count(comment) for comment in comments} == {1}


@pytest.mark.parametrize("header", ["|", ">-", "|2+"])
@pytest.mark.parametrize(("new", "line"), [({"b": "x"}, "b: x\n"), ({}, "")])
def test_edit_document_keeps_comment_in_header_of_block_scalar(header, new, line):
    (document,) = read_documents(f"a: 1\nb: {header} # why\n  text # no comment\nc: 2\n")
    assert edit_document(document, {"a": 1, **new, "c": 2}) == f"a: 1\n# why\n{line}c: 2\n"
