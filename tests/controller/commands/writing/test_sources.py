"""Tests of when a command may edit an existing manifest.

The file must be safe to edit, and must be the object's only source. A second copy of the manifest,
or a kustomize patch that may change its spec, counts as another source.
"""

import json
import os
import re
from pathlib import Path
from unittest.mock import Mock

import pytest
import yaml

from controller.api import API_VERSION
from tests.support import appliers
from tests.support.oneadmin import USER

DISABLE, ENABLE = "disable bob --yes --output accounts", "enable bob --output accounts"
ADD_POLICIES = "adopt --add-policies --output accounts"
BOB = "accounts/people/users/bob.yaml"


def user(name, namespace="people", **spec):
    metadata = {"name": name, "namespace": namespace}
    spec = spec or {"username": name, "email": f"{name}@example.org", "passwordPolicy": "Ignore"}
    return {"apiVersion": API_VERSION, "kind": USER, "metadata": metadata, "spec": spec}


def as_list(*items):
    return {"apiVersion": "v1", "kind": "List", "items": list(items)}


def write(files):
    for name, content in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(content if isinstance(content, str) else yaml.safe_dump(content))


def texts():
    return {str(each): each.read_text() for each in Path().rglob("*.*")}


def kustomization(**fields):
    return {"accounts/kustomization.yaml": {"resources": ["people/users/bob.yaml"], **fields}}


def flux(**fields):
    return {
        "apiVersion": "kustomize.toolkit.fluxcd.io/v1",
        "spec": {"path": "./accounts", **fields},
    }


def patch(path, name="bob"):
    operation = {"op": "add", "path": path, "value": True}
    return {"target": {"kind": USER, "name": name}, "patch": json.dumps([operation])}


CIPHERTEXT = "ENC[AES256_GCM,data:eA==]"
ENCRYPTED = {"apiVersion": CIPHERTEXT, "kind": CIPHERTEXT, "metadata": {"name": CIPHERTEXT}}
ENCRYPTED_USER = ENCRYPTED | {"spec": {"username": CIPHERTEXT, "disabled": CIPHERTEXT}}
OUT = [patch("/spec/disabled")]
REPLACED = {"select": {"kind": USER}, "fieldPaths": ["spec.disabled"]}
# Each case adds a second source for the LldapUser bob. The command's message must name the last
# file of the case.
OTHER_SOURCES = {
    "a patch file": kustomization(patches=[{"path": "out.yaml"}])
    | {"accounts/out.yaml": user("bob", disabled=True)},
    "an inline patch": kustomization(patches=OUT),
    "a replacement": kustomization(replacements=[{"targets": [REPLACED]}]),
    "a component": kustomization(components=["../out"]) | {"out/Kustomization": {"patches": OUT}},
    "an overlay": kustomization()
    | {"home/kustomization.yaml": {"resources": ["../accounts"], "patches": OUT}},
    "a patch of Flux": {"cluster/sync.yaml": flux(patches=OUT)},
    "a copy": {"accounts/staging/bob.yaml": user("bob", username="bob", disabled=True)},
    "an encrypted copy": {"accounts/b.yaml": user("bob", username=CIPHERTEXT)},
    "a copy with every value encrypted": {"accounts/staging/bob.sops.yaml": ENCRYPTED_USER},
    "a copy encrypted as a file": {"accounts/staging/bob.yaml.age": "age-encryption.org/v1"},
    "a template": {"accounts/staging/bob.yaml.j2": f"kind: {USER}\n{{{{ rest }}}}\n"},
    "a broken copy": {"accounts/staging/bob.yaml": f"kind: {USER}\nspec: [\n"},
}


@pytest.mark.parametrize("files", OTHER_SOURCES.values(), ids=OTHER_SOURCES)
@pytest.mark.sampled(every=4)
def test_commands_edit_no_file_and_list_sources_when_object_has_several_sources(cli_bed, files):
    write({BOB: user("bob"), **files})
    before = texts()
    for line, what in (
        ("export --access-only --user bob --output accounts", "spec.email"),
        (ADD_POLICIES, "`deletionPolicy: Delete`"),
        (DISABLE, "Commit `disabled: true`"),
        (ENABLE, "Take `disabled` out"),
    ):
        said = cli_bed.must(line, code=1)
        assert all(each in said for each in (BOB, [*files][-1], what)), said
        assert "delete those of leavers" not in said
    assert (texts(), cli_bed.is_out("bob")) == (before, True)


@pytest.mark.parametrize(
    "files",
    [
        kustomization(patches=[patch("/spec/disabled", "bobby")]),
        kustomization(patches=[patch("/metadata/labels/team")]),
        {"wiki/kustomization.yaml": {"patches": OUT}},
        {"accounts/staging/bob.yaml": user("bob", "staging")},
        {"accounts/staging/bobby.sops.yaml": ENCRYPTED_USER},
        {"accounts/staging/groups/bob.sops.yaml": ENCRYPTED_USER},
        {"accounts/people/users/bob.sops.yaml": ENCRYPTED | {"data": {"password": CIPHERTEXT}}},
    ],
)
def test_disable_and_enable_edit_file_despite_unrelated_patches_and_copies(cli_bed, files):
    write(files)
    Path("accounts/link.yaml").symlink_to(Path(BOB).absolute())
    before = texts()
    cli_bed.must(DISABLE)
    assert Path(BOB).read_text() == f"{before[BOB]}  disabled: true\n"
    assert (cli_bed.logs_in("bob", cli_bed.must(ENABLE)), texts()) == (True, before)


def test_enable_succeeds_with_several_sources_if_none_sets_disabled(cli_bed):
    write(kustomization(patches=[patch("/spec/firstName")]))
    cli_bed.must(DISABLE, code=1)
    assert cli_bed.logs_in("bob", cli_bed.must(ENABLE))


@pytest.mark.parametrize("is_flux", [False, True])
def test_enable_fails_when_disabled_was_applied_from_unknown_source(cli_bed, is_flux):
    def apply_with_a_patch():
        body = yaml.safe_load(Path(BOB).read_text())
        body["spec"]["disabled"] = True
        appliers.server_side(cli_bed.bed, body, "kustomize-controller" if is_flux else "kubectl")
        if is_flux:
            appliers.flux(cli_bed.bed, body)
        cli_bed.bed.settle()

    for _ in range(2):
        apply_with_a_patch()
        said = cli_bed.must(ENABLE, code=1)
    assert f"the last apply had `disabled`, but {BOB} has not" in said
    assert cli_bed.is_out("bob")


def test_output_flag_selects_file_to_edit_when_two_files_define_the_user(cli_bed):
    text = Path(BOB).read_text() + cli_bed.file("carol").read_text()
    write({"accounts/staging.yaml": re.sub(".*deletionPolicy.*\n", "", text)})
    before = texts()
    cli_bed.must(f"{DISABLE}/staging.yaml")
    assert [name for name, text in texts().items() if "disabled:" in text] == [
        "accounts/staging.yaml"
    ]
    assert cli_bed.logs_in("bob", cli_bed.must(f"{ENABLE}/staging.yaml"))
    assert texts() == before
    assert "added to 2 objects" in cli_bed.must(f"{ADD_POLICIES}/staging.yaml")


PATCH = "home/changes.yaml"


def overlay(*patches):
    """Make PATCH a complete manifest of bob that patches BOB. `patches` follow it in the build."""
    fields = {"resources": ["../accounts"], "patches": [{"path": "changes.yaml"}, *patches]}
    write(kustomization() | {"home/kustomization.yaml": fields, PATCH: Path(BOB).read_text()})


def add_line(file, line):
    Path(file).write_text(f"{Path(file).read_text()}  {line}\n")


@pytest.mark.parametrize("output", [PATCH, "home"])
@pytest.mark.parametrize("is_in_patch", [True, False])
@pytest.mark.parametrize("source", ["base", "encrypted base", "another patch"])
@pytest.mark.sampled(every=4)
def test_enable_on_a_patch_refuses_while_rest_of_build_disables(
    cli_bed, output, is_in_patch, source
):
    overlay(*OUT if source == "another patch" else ())
    if is_in_patch:
        add_line(PATCH, "disabled: true")
    if source == "base":
        add_line(BOB, "disabled: true")
    elif source == "encrypted base":
        write({BOB: ENCRYPTED_USER})
    cli_bed.must("disable bob --yes")
    before = texts()
    ran = cli_bed.run(f"enable bob --output {output}")
    assert (ran.code, ran.out, texts(), cli_bed.is_out("bob")) == (1, "", before, True)
    assert ("home/kustomization.yaml" if source == "another patch" else BOB) in ran.err


@pytest.mark.parametrize("in_base", ["firstName: Bob", "disabled: false"])
def test_disable_and_enable_edit_a_patch_that_alone_decides(cli_bed, in_base):
    overlay(patch("/spec/lastName"), patch("/spec/disabled", "carol"))
    add_line(BOB, in_base)
    write({"away/kustomization.yaml": {"resources": ["../accounts"], "patches": OUT}})
    before = texts()
    cli_bed.must(f"disable bob --yes --output {PATCH}")
    assert texts() == before | {PATCH: f"{before[PATCH]}  disabled: true\n"}
    assert cli_bed.logs_in("bob", cli_bed.must(f"enable bob --output {PATCH}"))
    assert texts() == before


def test_disable_on_a_patch_locks_out_and_names_another_patch_that_may_undo_it(cli_bed):
    overlay(*OUT)
    before = texts()
    said = cli_bed.must(f"disable bob --yes --output {PATCH}", code=1)
    assert "may also get spec.disabled from home/kustomization.yaml" in said
    assert (texts(), cli_bed.is_out("bob")) == (before, True)


def test_create_uses_namespace_of_overlay_or_warns_that_overlay_moves_objects(cli_bed):
    overlay = {"resources": ["../accounts"], "namespace": "identity"}
    write(kustomization() | {"home/kustomization.yaml": overlay})
    said = cli_bed.must("create application wiki -n wiki --output accounts")
    assert "home/kustomization.yaml moves objects and their Secrets from wiki to identity" in said
    assert "accounts/identity/groups/go.yaml" in cli_bed.must("create group go --output accounts")
    write({"lab/kustomization.yaml": overlay | {"namespace": "lab"}})
    said = cli_bed.must("create group chess --output accounts")
    assert all(e in said for e in ("people to identity", "people to lab", "Add to its resources"))


def test_disable_warns_when_email_contains_flux_variable(cli_bed):
    cli_bed.web_ui.make_user("vera")
    cli_bed.web_ui.edit("vera", mail="${TOKEN}@example.org")
    assert "Flux would replace" in cli_bed.must("disable vera --yes --output accounts")


HEAD = f"apiVersion: {API_VERSION}\nkind: {USER}\nmetadata:\n  name: &name bob\n"


@pytest.mark.parametrize(
    ("content", "mode", "why"),
    [
        (as_list(user("bob")) | {"sops": {"version": "3.13.1"}}, 0o644, "is encrypted"),
        (json.dumps(user("bob"), indent=2), 0o644, "JSON or flow style"),
        (HEAD + "spec: {\n  username: bob, # short\n}\n", 0o644, "JSON or flow style"),
        (HEAD + "spec: {username: *name}\n", 0o644, "JSON or flow style"),
        (user("bob"), 0o444, "is read-only"),
    ],
    ids=["encrypted List", "JSON", "flow style", "alias", "read-only"],
)
def test_commands_refuse_to_edit_encrypted_flow_style_or_read_only_file(
    cli_bed, content, mode, why
):
    write({BOB: content})
    Path(BOB).chmod(mode)
    before = texts()
    assert why in cli_bed.must(ADD_POLICIES, code=1)
    assert why in cli_bed.must(DISABLE, code=1)
    assert (texts(), cli_bed.is_out("bob")) == (before, True)


def test_editing_file_keeps_its_mode_regardless_of_umask(cli_bed):
    Path(BOB).chmod(0o664)
    umask = os.umask(0o077)
    try:
        cli_bed.must(DISABLE)
    finally:
        os.umask(umask)
    assert Path(BOB).stat().st_mode & 0o777 == 0o664


def test_add_policies_reports_unreadable_template_only_if_it_has_lldap_kinds(cli_bed):
    write(dict.fromkeys(("accounts/a.yaml", "accounts/b.yaml.j2"), "kind: Pod\nspec: {{ pod }}\n"))
    assert "cannot be read" not in cli_bed.must(ADD_POLICIES)
    write({"accounts/c.yaml.j2": HEAD})
    assert "c.yaml.j2 cannot be read" in cli_bed.must(ADD_POLICIES, code=1)


def test_add_policies_parses_long_list_only_once(cli_bed, monkeypatch):
    write({"accounts/all.yaml": as_list(*(user(f"person{number}") for number in range(200)))})
    monkeypatch.setattr(yaml, "compose", compose := Mock(wraps=yaml.compose))
    cli_bed.must(ADD_POLICIES)
    assert texts()["accounts/all.yaml"].count("deletionPolicy: Delete") == 200
    assert compose.call_count == 1


@pytest.mark.parametrize("name", ["closed/people.yaml", "closed/accounts"])
def test_commands_report_permission_denied_for_inaccessible_output_path(cli_bed, monkeypatch, name):
    stat = Path.stat

    def forbid(path, **options):
        if path == Path(name):
            raise PermissionError(13, "Permission denied", name)
        return stat(path, **options)

    monkeypatch.setattr(Path, "stat", forbid)
    assert f"{name}: Permission denied" in cli_bed.must(f"adopt --add-policies --output {name}", 3)
    assert f"{name}: Permission denied" in cli_bed.must(f"disable bob --yes --output {name}", 1)
    assert cli_bed.is_out("bob")
