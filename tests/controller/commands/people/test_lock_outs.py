"""`disable` and `enable`: their question, their files, and the tools that apply those."""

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


def test_the_question_names_built_in_groups_from_the_web_ui_and_the_last_admin(cli_bed):
    cli_bed.web_ui.add("bob", "lldap_strict_readonly")
    for command in ("disable", "reset-password"):
        assert "is in lldap_strict_readonly" in cli_bed.must(f"{command} bob", code=1)
    assert "LAST ADMIN" in cli_bed.must("disable alice", code=1)
    cli_bed.web_ui.add("carol", "lldap_admin")
    assert "LAST ADMIN" not in cli_bed.must("disable alice", code=1)
    assert "LAST ADMIN" in cli_bed.must("disable alice carol --yes")
    assert cli_bed.logs_in("alice", cli_bed.must("enable alice"))
    assert "alice" in cli_bed.web_ui.members("lldap_admin")


def test_enable_reverses_the_edits_of_disable_and_names_what_is_lost(cli_bed):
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
def test_a_file_that_cannot_be_edited_stops_enable_but_not_disable(cli_bed, ending):
    cli_bed.file("bob").write_text(text := cli_bed.file("bob").read_text() + ending)
    assert "Commit `disabled: true`" in cli_bed.must(f"{DISABLE} bob", code=1)
    assert "Take `disabled` out" in cli_bed.must(f"{ENABLE} bob", code=1)
    assert (cli_bed.is_out("bob"), cli_bed.file("bob").read_text()) == (True, text)


def test_an_account_without_an_object_gets_one_file_and_no_group_is_touched(cli_bed):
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


def test_a_manifest_that_cannot_be_written_is_printed(cli_bed):
    cli_bed.web_ui.make_user("walt", "family")
    Path("a-file").touch()
    assert "username: walt" in cli_bed.must("disable walt --yes --output a-file", code=1)
    assert cli_bed.is_out("walt")


def test_no_second_object_is_made_and_none_for_the_operator(cli_bed):
    assert "people/bob: leave out -n" in cli_bed.must(f"{DISABLE} bob -n apps", code=1)
    assert "operator's own account" in cli_bed.must(f"{DISABLE} admin", code=1)
    assert cli_bed.logs_in("bob")


def test_enabling_in_an_outage_leaves_no_field_behind(cli_bed):
    cli_bed.must(f"{DISABLE} bob")
    cli_bed.bed.lldap.hooks.append(refuse)
    assert "LldapUnavailable" in cli_bed.must(f"{ENABLE} bob --timeout 10", code=1)
    assert "disabled" not in cli_bed.bed.get(USER, "bob")["spec"]


def sync_with_flux(cli_bed):
    """Like the real controller, skip an object that the file would not change."""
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
def test_enable_waits_until_flux_has_the_edit(flux_bed, by_hand):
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


def test_enable_gets_flux_to_apply_a_removal_that_it_has_skipped(flux_bed):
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


def test_under_flux_no_password_is_printed_until_the_file_was_seen(flux_bed):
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
def test_a_lock_out_counts_as_applied_after_helm_has_patched_the_object(cluster, real_cli_bed):
    cli_bed, is_3 = real_cli_bed, appliers.run(cluster, HELM, "version", "--short").startswith("v3")
    Path("accounts/people").rename("accounts/templates")
    Path("accounts/Chart.yaml").write_text("apiVersion: v2\nname: people\nversion: 1.0.0\n")

    def upgrade():
        flags = [] if is_3 else ["--server-side=false"]
        appliers.run(cluster, HELM, "upgrade", "--install", "people", "./accounts", *flags)
        cli_bed.bed.settle()

    upgrade()
    cli_bed.must(f"{DISABLE} bob")
    assert "no applied file" in cli_bed.run("doctor").said
    upgrade()
    assert "no applied file" not in cli_bed.run("doctor").said
    cli_bed.must(f"{ENABLE} bob", code=1)
    upgrade()
    assert cli_bed.logs_in("bob", cli_bed.must(f"{ENABLE} bob"))


@pytest.mark.envtest
@pytest.mark.slow
@pytest.mark.parametrize("way", ["--server-side", "--server-side=false"])
def test_kubectl_applies_the_folder_after_either_command_without_a_conflict(
    cluster, real_cli_bed, way
):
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


def test_enable_changes_nothing_while_somebody_else_has_the_address(cli_bed):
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
