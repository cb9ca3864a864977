"""`disable` and `enable`: their question, their files, and the tools that apply those."""

from pathlib import Path

import pytest
import yaml

from controller.api import PAUSED_ANNOTATION
from controller.commands.appliers.applied import is_unapplied_lock_out
from controller.harness import Resource
from sandbox.lldap.faults import refuse
from tests.controller.commands.people.home import Home
from tests.support import appliers, docsetups
from tests.support.cluster import new_cluster
from tests.support.helm import HELM, NO_HELM
from tests.support.kustomize import KUBECTL
from tests.support.oneadmin import GROUP, USER, wait
from tests.support.realbed import CRDS, RealBed

DISABLE, ENABLE = "disable --yes --output accounts", "enable --output accounts"


def is_unapplied(home, name):
    return is_unapplied_lock_out(Resource(home.bed.get(USER, name)), home.bed.clock.now())


def test_the_question_names_built_in_groups_from_the_web_ui_and_the_last_admin(home):
    home.web_ui.add("bob", "lldap_strict_readonly")
    for command in ("disable", "reset-password"):
        assert "is in lldap_strict_readonly" in home.must(f"{command} bob", code=1)
    assert "LAST ADMIN" in home.must("disable alice", code=1)
    home.web_ui.add("carol", "lldap_admin")
    assert "LAST ADMIN" not in home.must("disable alice", code=1)
    assert "LAST ADMIN" in home.must("disable alice carol --yes")
    assert home.logs_in("alice", home.must("enable alice"))
    assert "alice" in home.web_ui.members("lldap_admin")


def test_enable_reverses_the_edits_of_disable_and_names_what_is_lost(home):
    home.web_ui.make_group("chess", "bob")
    wait(home.bed)
    text = home.file("bob").read_text().replace("by-hand.example", "${DOMAIN}  # at home")
    home.file("bob").write_text(text)
    assert 'the nearest is "dave"' in home.must(f"{DISABLE} bob davee carol Bob", code=1)
    assert [*map(home.is_out, ("bob", "carol", "dave"))] == [True, True, False]
    assert home.file("bob").read_text() == f"{text}  disabled: true\n"
    said = home.must(f"{ENABLE} bob carol")
    printed = [line.split("\t") for line in said.splitlines() if "\t" in line]
    assert [name for name, password in printed if home.logs_in(name, password)] == ["bob", "carol"]
    assert (home.file("bob").read_text(), "lost chess" in said) == (text, True)
    assert "disabled" not in home.bed.get(USER, "bob")["spec"]


@pytest.mark.parametrize("ending", ["  disabled: ${OUT}\n", "  [\n"])
def test_a_file_that_cannot_be_edited_stops_enable_but_not_disable(home, ending):
    home.file("bob").write_text(text := home.file("bob").read_text() + ending)
    assert "Commit `disabled: true`" in home.must(f"{DISABLE} bob", code=1)
    assert "Take `disabled` out" in home.must(f"{ENABLE} bob", code=1)
    assert (home.is_out("bob"), home.file("bob").read_text()) == (True, text)


def test_an_account_without_an_object_gets_one_file_and_no_group_is_touched(home):
    home.web_ui.make_user("walt", "family")
    home.web_ui.make_group("chess", "walt")
    files, family = set(Path().rglob("*.yaml")), home.bed.get(GROUP, "family")["spec"]
    home.must("disable walt --output accounts", code=1)
    assert (home.file("walt").exists(), home.bed.exists(USER, "walt")) == (False, False)
    home.must(f"{DISABLE} walt")
    assert home.is_out("walt")
    assert set(Path().rglob("*.yaml")) == {*files, home.file("walt")}
    assert (home.bed.get(GROUP, "family")["spec"], home.bed.exists(GROUP, "chess")) == (
        family,
        False,
    )
    home.must(f"{ENABLE} walt")
    assert all("walt" in home.web_ui.members(group) for group in ("family", "chess"))
    home.bed.merge(USER, "walt", {"spec": {"groups": ["chesss"]}})
    assert "not granted: chesss" in home.must("enable walt")


def test_a_manifest_that_cannot_be_written_is_printed(home):
    home.web_ui.make_user("walt", "family")
    Path("a-file").touch()
    assert "username: walt" in home.must("disable walt --yes --output a-file", code=1)
    assert home.is_out("walt")


def test_no_second_object_is_made_and_none_for_the_operator(home):
    assert "people/bob: leave out -n" in home.must(f"{DISABLE} bob -n apps", code=1)
    assert "operator's own account" in home.must(f"{DISABLE} admin", code=1)
    assert home.logs_in("bob")


def test_enabling_in_an_outage_leaves_no_field_behind(home):
    home.must(f"{DISABLE} bob")
    home.bed.lldap.hooks.append(refuse)
    assert "LldapUnavailable" in home.must(f"{ENABLE} bob --timeout 10", code=1)
    assert "disabled" not in home.bed.get(USER, "bob")["spec"]


def sync_with_flux(home):
    """Like the real controller, skip an object that the file would not change."""
    body, live = yaml.safe_load(home.file("bob").read_text()), home.bed.get(USER, "bob")
    notes = [each["metadata"].get("annotations") for each in (body, live)]
    if notes[0] != notes[1] or any(live["spec"].get(k) != v for k, v in body["spec"].items()):
        appliers.flux(home.bed, body)
    wait(home.bed)


@pytest.fixture
def flux_home(home):
    body = yaml.safe_load(home.file("bob").read_text())
    appliers.server_side(home.bed, body, "kustomize-controller")
    appliers.flux(home.bed, body)
    return home


@pytest.mark.parametrize("by_hand", [False, True])
def test_enable_waits_until_flux_has_the_edit(flux_home, by_hand):
    home, text = flux_home, flux_home.file("bob").read_text()
    home.must(f"{DISABLE} bob")
    if by_hand:
        home.file("bob").write_text(f"{text}  disabled: true\n")
    sync_with_flux(home)
    assert is_unapplied(home, "bob") == by_hand
    for _ in range(2):
        assert "Push the edit first" in home.must(f"{ENABLE} bob", code=1)
    assert home.is_out("bob")
    sync_with_flux(home)
    assert home.logs_in("bob", home.must(f"{ENABLE} bob"))
    assert by_hand or home.file("bob").read_text() == text


def test_enable_gets_flux_to_apply_a_removal_that_it_has_skipped(flux_home):
    home = flux_home
    home.must(f"{DISABLE} bob")
    sync_with_flux(home)
    home.file("bob").write_text(home.file("bob").read_text().replace("  disabled: true\n", ""))
    sync_with_flux(home)
    assert "Edited" in home.must(f"{ENABLE} bob", code=1)
    sync_with_flux(home)
    assert home.logs_in("bob", home.must(f"{ENABLE} bob"))


def test_under_flux_no_password_is_printed_until_the_file_was_seen(flux_home):
    home = flux_home
    home.must("disable bob --yes")
    said = home.must("enable bob")
    password = home.must(f"{ENABLE} bob").splitlines()[-1]
    assert (home.logs_in("bob", password), password in said) == (True, False)


@pytest.fixture
def cluster():
    with new_cluster() as cluster:
        cluster.install(CRDS)
        yield cluster


@pytest.fixture
def real_home(cluster, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with RealBed(cluster) as bed:
        docsetups.install(bed)
        bed.home = "people"
        yield Home(bed)


@pytest.mark.envtest
@pytest.mark.slow
@pytest.mark.skipif(not HELM, reason=NO_HELM)
def test_a_lock_out_counts_as_applied_after_helm_has_patched_the_object(cluster, real_home):
    home, is_3 = real_home, appliers.run(cluster, HELM, "version", "--short").startswith("v3")
    Path("accounts/people").rename("accounts/templates")
    Path("accounts/Chart.yaml").write_text("apiVersion: v2\nname: people\nversion: 1.0.0\n")

    def upgrade():
        flags = [] if is_3 else ["--server-side=false"]
        appliers.run(cluster, HELM, "upgrade", "--install", "people", "./accounts", *flags)
        home.bed.settle()

    upgrade()
    home.must(f"{DISABLE} bob")
    assert "no applied file" in home.run("doctor").said
    upgrade()
    assert "no applied file" not in home.run("doctor").said
    home.must(f"{ENABLE} bob", code=1)
    upgrade()
    assert home.logs_in("bob", home.must(f"{ENABLE} bob"))


@pytest.mark.envtest
@pytest.mark.slow
@pytest.mark.parametrize("way", ["--server-side", "--server-side=false"])
def test_kubectl_applies_the_folder_after_either_command_without_a_conflict(
    cluster, real_home, way
):
    home, bed = real_home, real_home.bed

    def apply():
        appliers.run(cluster, KUBECTL, "apply", way, "-R", "-f", "accounts")
        bed.settle()

    home.file("carol").write_text(f"{home.file('carol').read_text()}  disabled: false\n")
    apply()
    home.web_ui.make_user("walt", "family")
    bed.annotate(USER, "bob", PAUSED_ANNOTATION, "true")
    advised = home.must(f"{DISABLE} bob", code=1).split("`")[1]
    appliers.run(cluster, KUBECTL, *advised.split()[1:])
    names = ("bob", "carol", "walt")
    home.must(f"{DISABLE} bob carol walt")
    assert is_unapplied(home, "bob")
    apply()
    assert all(home.is_out(name) and not is_unapplied(home, name) for name in names)

    home.file("bob").write_text(home.file("bob").read_text().replace("  disabled: true\n", ""))
    apply()
    assert is_unapplied(home, "bob") == (way == "--server-side")

    said = {name: home.must(f"{ENABLE} {name}") for name in names}
    walt = yaml.safe_load(home.file("walt").read_text())
    walt["spec"] |= {"email": "walt@example.org", "groups": []}
    home.file("walt").write_text(yaml.safe_dump(walt))
    apply()
    bed.until(lambda: "walt" not in home.web_ui.members("family"))
    assert all(home.logs_in(name, said[name]) for name in names)


def test_enable_changes_nothing_while_somebody_else_has_the_address(home):
    address = home.bed.get(USER, "bob")["spec"]["email"]
    home.must(f"{DISABLE} bob")
    home.must(f"create user robert --email {address} --output accounts")
    home.apply()
    text = home.file("bob").read_text()
    assert "robert has its address now" in home.must(f"{ENABLE} bob", code=1)
    assert (home.is_out("bob"), home.file("bob").read_text()) == (True, text)
    home.file("bob").write_text(text.replace(address, "back@example.org"))
    home.apply()
    assert home.logs_in("bob", home.must(f"{ENABLE} bob"))
