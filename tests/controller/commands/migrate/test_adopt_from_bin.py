"""Tests that `adopt NAME` writes a manifest that restores a deleted account or group."""

from pathlib import Path

import pytest
import yaml

from tests.support.commandline import settings_of
from tests.support.docsetups import ONE_ADMIN
from tests.support.oneadmin import (
    GROUP,
    PAST_THE_DELAY,
    USER,
    command,
    held,
    in_bin,
    restart,
    wait,
)

ADOPT_BOB = "adopt bob --output accounts"
early_and_late = pytest.mark.parametrize("seconds", [30, PAST_THE_DELAY])


def lose(cli_bed, *names, seconds=30):
    """Delete the named manifests and their objects, wait, and return each file's text by path."""
    texts = {e: e.read_text() for name in names for e in Path().rglob(f"{name}.yaml")}
    for path, text in texts.items():
        body = yaml.safe_load(text)
        cli_bed.bed.delete(body["kind"], path.stem, body["metadata"]["namespace"])
        path.unlink()
    wait(cli_bed.bed, seconds)
    return texts


def test_adopt_rewrites_lost_files_and_passwords_survive_during_held_deletion(cli_bed):
    cli_bed.web_ui.make_group("chess", "bob")
    texts = lose(cli_bed, "bob", "carol", "dave", "family", seconds=PAST_THE_DELAY)
    said = cli_bed.must("adopt --output accounts")
    assert "recycle bin, and left out: user bob, user carol, user dave. To restore one" in said
    assert not cli_bed.file("bob").exists()
    cli_bed.must("adopt BOB carol dave --output accounts")
    assert {path: path.read_text() for path in texts} == texts
    cli_bed.apply()
    wait(cli_bed.bed, PAST_THE_DELAY)
    assert (in_bin(cli_bed.bed), cli_bed.logs_in("bob")) == ({}, True)
    assert "bob" in cli_bed.web_ui.members("family") & cli_bed.web_ui.members("chess")


def test_adopt_restores_account_and_reports_lost_password_after_deletion_delay(cli_bed):
    cli_bed.web_ui.make_group("chess", "bob")
    before = cli_bed.bed.operator.directory.client.user("bob")
    lose(cli_bed, "bob", seconds=PAST_THE_DELAY)
    assert "The password is destroyed, and spec.groups is not known" in cli_bed.must(ADOPT_BOB)
    cli_bed.apply()
    bob = cli_bed.bed.operator.directory.client.user("bob")
    assert (bob.uuid, bob.email, bob.display_name) == (before.uuid, before.email, "bob's name")
    assert cli_bed.logs_in("bob", cli_bed.must("password bob"))
    assert cli_bed.web_ui.members("chess") == {"bob"}


@early_and_late
@pytest.mark.parametrize("recreates", ["false", "true"])
def test_adopt_keeps_disabled_account_disabled_when_restoring_from_recycle_bin(
    cli_bed, seconds, recreates
):
    setting = {"LLDAP_RECREATE_DELETED_ACCOUNTS": recreates}
    restart(cli_bed.bed, **setting)
    cli_bed.must("disable bob --yes --output accounts")
    lose(cli_bed, "bob", seconds=seconds)
    environ = ONE_ADMIN | settings_of(cli_bed.bed) | setting
    assert "says disabled: true" in command(cli_bed.bed, *ADOPT_BOB.split(), environ=environ)[1]
    cli_bed.apply()
    assert (cli_bed.bed.ready(USER, "bob"), in_bin(cli_bed.bed)) == (("True", "Disabled"), {})


@early_and_late
def test_adopt_restores_application_account_with_original_namespace_secret_and_expiry(
    cli_bed, seconds
):
    spec = {
        "username": "svc-wiki",
        "email": "wiki@example.org",
        "passwordPolicy": "Generate",
        "passwordSecretRef": {"name": "bind", "key": "password"},
        "expiresAt": "2040-01-01T00:00:00Z",
    }
    cli_bed.bed.apply(USER, "wiki", spec, "apps")
    wait(cli_bed.bed)
    cli_bed.bed.delete(USER, "wiki", "apps")
    wait(cli_bed.bed, seconds)
    cli_bed.must("adopt svc-wiki --output accounts")
    written = yaml.safe_load(Path("accounts/apps/users/wiki.yaml").read_text())["spec"]
    assert written == spec | {"profilePolicy": "InitialOnly", "deletionPolicy": "Retain"}
    cli_bed.apply()
    assert (cli_bed.bed.ready(USER, "wiki", "apps"), in_bin(cli_bed.bed)) == (
        ("True", "Verified"),
        {},
    )


@early_and_late
def test_adopt_restores_deleted_group_with_its_members(cli_bed, seconds):
    cli_bed.web_ui.add("alice", "family")
    cli_bed.bed.merge(GROUP, "family", {"spec": {"deletionPolicy": "Delete"}})
    lose(cli_bed, "family", seconds=seconds)
    assert "check allowedNamespaces" in cli_bed.must("adopt Family --output accounts")
    cli_bed.apply()
    assert cli_bed.web_ui.members("family") == {"alice", "bob", "carol", "dave"}
    assert not in_bin(cli_bed.bed)


def test_adopt_from_recycle_bin_leaves_existing_file_unchanged(cli_bed):
    text = cli_bed.file("bob").read_text()
    cli_bed.delete("bob")
    wait(cli_bed.bed, PAST_THE_DELAY)
    assert f"To restore it, apply {cli_bed.file('bob')}" in cli_bed.must(ADOPT_BOB)
    assert cli_bed.file("bob").read_text() == text


def test_adopt_from_recycle_bin_fails_if_another_object_has_the_username(cli_bed):
    lose(cli_bed, "bob", seconds=PAST_THE_DELAY)
    cli_bed.bed.user("bob")
    assert "LldapUser people/bob names it" in cli_bed.must(ADOPT_BOB, 1)
    assert not cli_bed.file("bob").exists()


@pytest.mark.parametrize("order", ["person first", "group first", "group long before"])
def test_removing_retained_group_from_spec_groups_still_removes_membership(cli_bed, order):
    def drop():
        cli_bed.bed.merge(USER, "bob", {"spec": {"groups": None}})

    if order == "person first":
        drop()
    cli_bed.bed.delete(GROUP, "family")
    if order == "group long before":
        wait(cli_bed.bed, PAST_THE_DELAY)
        restart(cli_bed.bed)
        wait(cli_bed.bed)
    drop()
    wait(cli_bed.bed, PAST_THE_DELAY)
    assert cli_bed.web_ui.members("family") == {"carol", "dave"}


def test_deleting_retained_groups_counts_towards_mass_deletion_limit(cli_bed):
    cli_bed.web_ui.make_group("chess", "bob")
    cli_bed.must("adopt --output accounts")
    cli_bed.must("create group choir --output accounts")
    cli_bed.apply()
    lose(cli_bed, "family", "chess", "choir", "bob", seconds=PAST_THE_DELAY)
    assert held(cli_bed.bed) == {"choir", "bob"}
