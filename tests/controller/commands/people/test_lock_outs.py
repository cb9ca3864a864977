"""Tests for the commands `disable` and `enable`.

They cover the confirmation prompt, the edits to manifest files, and applying the edited files with
Flux, Helm and kubectl.
"""

import re
from pathlib import Path

import pytest
import yaml

from controller.api import PAUSED_ANNOTATION
from controller.commands.appliers.applied import is_unapplied_lock_out
from controller.harness import Resource
from sandbox.lldap.faults import refuse
from tests.support import appliers, docsetups
from tests.support.clibed import CliBed
from tests.support.cluster import new_cluster
from tests.support.helm import HELM, NO_HELM
from tests.support.kustomize import KUBECTL
from tests.support.oneadmin import GROUP, USER, wait
from tests.support.realbed import CRDS, RealApiServerBed

DISABLE, ENABLE = "disable --yes --output accounts", "enable --output accounts"


def is_unapplied(cli_bed, name):
    return is_unapplied_lock_out(Resource(cli_bed.bed.get(USER, name)), cli_bed.bed.clock.now())


def test_confirmation_prompt_warns_of_built_in_group_membership_and_last_admin(cli_bed):
    cli_bed.web_ui.add("bob", "lldap_strict_readonly")
    for command in ("disable", "reset-password"):
        assert "is in lldap_strict_readonly" in cli_bed.must(f"{command} bob", code=1)
    assert "LAST ADMIN" in cli_bed.must("disable alice", code=1)
    cli_bed.web_ui.add("carol", "lldap_admin")
    assert "LAST ADMIN" not in cli_bed.must("disable alice", code=1)
    assert "LAST ADMIN" in cli_bed.must("disable alice carol --yes")
    assert cli_bed.logs_in("alice", cli_bed.must("enable alice"))
    assert "alice" in cli_bed.web_ui.members("lldap_admin")


def test_enable_reverts_manifest_edit_of_disable_and_lists_lost_groups(cli_bed):
    cli_bed.web_ui.make_group("chess", "bob")
    wait(cli_bed.bed)
    text = cli_bed.file("bob").read_text().replace("by-hand.example", "${DOMAIN}  # at home")
    cli_bed.file("bob").write_text(text)
    assert 'the nearest is "dave"' in cli_bed.must(f"{DISABLE} bob davee carol Bob", code=1)
    assert [*map(cli_bed.is_out, ("bob", "carol", "dave"))] == [True, True, False]
    assert cli_bed.file("bob").read_text() == f"{text}  disabled: true\n"
    said = cli_bed.must(f"{ENABLE} bob carol")
    printed = [line.split("\t") for line in said.splitlines() if "\t" in line]
    assert [name for name, password in printed if cli_bed.logs_in(name, password)] == [
        "bob",
        "carol",
    ]
    assert (cli_bed.file("bob").read_text(), "lost chess" in said) == (text, True)
    assert "disabled" not in cli_bed.bed.get(USER, "bob")["spec"]


@pytest.mark.parametrize("ending", ["  disabled: ${OUT}\n", "  [\n"])
def test_uneditable_manifest_blocks_enable_but_disable_still_locks_out(cli_bed, ending):
    cli_bed.file("bob").write_text(text := cli_bed.file("bob").read_text() + ending)
    assert "Commit `disabled: true`" in cli_bed.must(f"{DISABLE} bob", code=1)
    assert "Take `disabled` out" in cli_bed.must(f"{ENABLE} bob", code=1)
    assert (cli_bed.is_out("bob"), cli_bed.file("bob").read_text()) == (True, text)


def test_disable_writes_only_user_manifest_for_account_without_lldapuser(cli_bed):
    cli_bed.web_ui.make_user("walt", "family")
    cli_bed.web_ui.make_group("chess", "walt")
    files, family = set(Path().rglob("*.yaml")), cli_bed.bed.get(GROUP, "family")["spec"]
    cli_bed.must("disable walt --output accounts", code=1)
    assert (cli_bed.file("walt").exists(), cli_bed.bed.exists(USER, "walt")) == (False, False)
    cli_bed.must(f"{DISABLE} walt")
    assert cli_bed.is_out("walt")
    assert set(Path().rglob("*.yaml")) == {*files, cli_bed.file("walt")}
    assert (cli_bed.bed.get(GROUP, "family")["spec"], cli_bed.bed.exists(GROUP, "chess")) == (
        family,
        False,
    )
    cli_bed.must(f"{ENABLE} walt")
    assert all("walt" in cli_bed.web_ui.members(group) for group in ("family", "chess"))
    cli_bed.bed.merge(USER, "walt", {"spec": {"groups": ["chesss"]}})
    assert "not granted: chesss" in cli_bed.must("enable walt")


def test_disable_prints_manifest_when_output_folder_cannot_be_written(cli_bed):
    cli_bed.web_ui.make_user("walt", "family")
    Path("a-file").touch()
    assert "username: walt" in cli_bed.must("disable walt --yes --output a-file", code=1)
    assert cli_bed.is_out("walt")


def test_disable_refuses_wrong_namespace_and_operators_own_account(cli_bed):
    assert "people/bob: leave out -n" in cli_bed.must(f"{DISABLE} bob -n apps", code=1)
    assert "operator's own account" in cli_bed.must(f"{DISABLE} admin", code=1)
    assert cli_bed.logs_in("bob")


def test_enable_removes_spec_disabled_even_during_lldap_outage(cli_bed):
    cli_bed.must(f"{DISABLE} bob")
    cli_bed.bed.lldap.hooks.append(refuse)
    assert "LldapUnavailable" in cli_bed.must(f"{ENABLE} bob --timeout 10", code=1)
    assert "disabled" not in cli_bed.bed.get(USER, "bob")["spec"]


def sync_with_flux(cli_bed):
    """Apply bob's manifest as Flux does, skipping the apply if no value in the file differs."""
    body, live = yaml.safe_load(cli_bed.file("bob").read_text()), cli_bed.bed.get(USER, "bob")
    notes = [each["metadata"].get("annotations") for each in (body, live)]
    if notes[0] != notes[1] or any(live["spec"].get(k) != v for k, v in body["spec"].items()):
        appliers.flux(cli_bed.bed, body)
    wait(cli_bed.bed)


@pytest.fixture
def flux_bed(cli_bed):
    body = yaml.safe_load(cli_bed.file("bob").read_text())
    appliers.server_side(cli_bed.bed, body, "kustomize-controller")
    appliers.flux(cli_bed.bed, body)
    return cli_bed


@pytest.mark.parametrize("by_hand", [False, True])
def test_enable_fails_until_flux_has_applied_edited_manifest(flux_bed, by_hand):
    cli_bed, text = flux_bed, flux_bed.file("bob").read_text()
    cli_bed.must(f"{DISABLE} bob")
    if by_hand:
        cli_bed.file("bob").write_text(f"{text}  disabled: true\n")
    sync_with_flux(cli_bed)
    assert is_unapplied(cli_bed, "bob") == by_hand
    for _ in range(2):
        assert "Push the edit first" in cli_bed.must(f"{ENABLE} bob", code=1)
    assert cli_bed.is_out("bob")
    sync_with_flux(cli_bed)
    assert cli_bed.logs_in("bob", cli_bed.must(f"{ENABLE} bob"))
    assert by_hand or cli_bed.file("bob").read_text() == text


def test_enable_names_a_way_out_when_kustomize_overwrites_change_cause(flux_bed):
    def sync():
        body = yaml.safe_load(flux_bed.file("bob").read_text())
        body["metadata"]["annotations"] = {"kubernetes.io/change-cause": "from commonAnnotations"}
        appliers.server_side(flux_bed.bed, body, "kustomize-controller")
        appliers.flux(flux_bed.bed, body)
        flux_bed.bed.settle()

    flux_bed.must(f"{DISABLE} bob")
    sync()
    assert "has been synced" not in flux_bed.must(f"{ENABLE} bob", code=1)
    sync()
    advice = flux_bed.must(f"{ENABLE} bob", code=1).partition("has been synced")[2]
    enable, password = re.findall(r"`kubectl lldap ([^`]+)`", advice)
    flux_bed.must(enable)
    sync()
    assert flux_bed.logs_in("bob", flux_bed.must(password))


def test_enable_edits_manifest_to_force_sync_when_flux_skipped_removal_of_disabled(flux_bed):
    cli_bed = flux_bed
    cli_bed.must(f"{DISABLE} bob")
    sync_with_flux(cli_bed)
    cli_bed.file("bob").write_text(
        cli_bed.file("bob").read_text().replace("  disabled: true\n", "")
    )
    sync_with_flux(cli_bed)
    assert "Edited" in cli_bed.must(f"{ENABLE} bob", code=1)
    sync_with_flux(cli_bed)
    assert cli_bed.logs_in("bob", cli_bed.must(f"{ENABLE} bob"))


def test_enable_under_flux_prints_password_only_when_given_manifest_folder(flux_bed):
    cli_bed = flux_bed
    cli_bed.must("disable bob --yes")
    said = cli_bed.must("enable bob")
    password = cli_bed.must(f"{ENABLE} bob").splitlines()[-1]
    assert (cli_bed.logs_in("bob", password), password in said) == (True, False)


@pytest.fixture
def cluster():
    with new_cluster() as cluster:
        cluster.install(CRDS)
        yield cluster


@pytest.fixture
def real_cli_bed(cluster, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with RealApiServerBed(cluster) as bed:
        docsetups.install(bed)
        bed.home = "people"
        yield CliBed(bed)


@pytest.mark.envtest
@pytest.mark.slow
@pytest.mark.skipif(not HELM, reason=NO_HELM)
def test_doctor_stops_reporting_unapplied_disable_after_helm_upgrade(cluster, real_cli_bed):
    cli_bed, is_3 = real_cli_bed, appliers.run(cluster, HELM, "version", "--short").startswith("v3")
    Path("accounts/people").rename("accounts/templates")
    Path("accounts/Chart.yaml").write_text("apiVersion: v2\nname: people\nversion: 1.0.0\n")

    def upgrade():
        flags = [] if is_3 else ["--server-side=false"]
        appliers.run(cluster, HELM, "upgrade", "--install", "people", "./accounts", *flags)
        cli_bed.bed.settle()

    upgrade()
    cli_bed.must(f"{DISABLE} bob")
    assert "seems to lack disabled" in cli_bed.run("doctor").said
    upgrade()
    assert "seems to lack disabled" not in cli_bed.run("doctor").said
    cli_bed.must(f"{ENABLE} bob", code=1)
    upgrade()
    assert cli_bed.logs_in("bob", cli_bed.must(f"{ENABLE} bob"))


@pytest.mark.envtest
@pytest.mark.slow
@pytest.mark.parametrize("way", ["--server-side", "--server-side=false"])
def test_kubectl_apply_has_no_conflict_after_disable_or_enable(cluster, real_cli_bed, way):
    cli_bed, bed = real_cli_bed, real_cli_bed.bed

    def apply():
        appliers.run(cluster, KUBECTL, "apply", way, "-R", "-f", "accounts")
        bed.settle()

    cli_bed.file("carol").write_text(f"{cli_bed.file('carol').read_text()}  disabled: false\n")
    apply()
    cli_bed.web_ui.make_user("walt", "family")
    bed.annotate(USER, "bob", PAUSED_ANNOTATION, "true")
    advised = cli_bed.must(f"{DISABLE} bob", code=1).split("`")[1]
    appliers.run(cluster, KUBECTL, *advised.split()[1:])
    names = ("bob", "carol", "walt")
    cli_bed.must(f"{DISABLE} bob carol walt")
    assert is_unapplied(cli_bed, "bob")
    apply()
    assert all(cli_bed.is_out(name) and not is_unapplied(cli_bed, name) for name in names)

    cli_bed.file("bob").write_text(
        cli_bed.file("bob").read_text().replace("  disabled: true\n", "")
    )
    apply()
    assert is_unapplied(cli_bed, "bob") == (way == "--server-side")

    said = {name: cli_bed.must(f"{ENABLE} {name}") for name in names}
    walt = yaml.safe_load(cli_bed.file("walt").read_text())
    walt["spec"] |= {"email": "walt@example.org", "groups": []}
    cli_bed.file("walt").write_text(yaml.safe_dump(walt))
    apply()
    bed.until(lambda: "walt" not in cli_bed.web_ui.members("family"))
    assert all(cli_bed.logs_in(name, said[name]) for name in names)


def test_enable_changes_nothing_while_another_user_has_same_email(cli_bed):
    address = cli_bed.bed.get(USER, "bob")["spec"]["email"]
    cli_bed.must(f"{DISABLE} bob")
    cli_bed.must(f"create user robert --email {address} --output accounts")
    cli_bed.apply()
    text = cli_bed.file("bob").read_text()
    assert "robert has its address now" in cli_bed.must(f"{ENABLE} bob", code=1)
    assert (cli_bed.is_out("bob"), cli_bed.file("bob").read_text()) == (True, text)
    cli_bed.file("bob").write_text(text.replace(address, "back@example.org"))
    cli_bed.apply()
    assert cli_bed.logs_in("bob", cli_bed.must(f"{ENABLE} bob"))
