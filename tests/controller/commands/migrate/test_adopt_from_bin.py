"""`adopt NAME` writes the file that restores an entry of the recycle bin."""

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
    """Delete the files and their objects. Return the files' texts."""
    texts = {e: e.read_text() for name in names for e in Path().rglob(f"{name}.yaml")}
    for path, text in texts.items():
        body = yaml.safe_load(text)
        cli_bed.bed.delete(body["kind"], path.stem, body["metadata"]["namespace"])
        path.unlink()
    wait(cli_bed.bed, seconds)
    return texts


def test_during_a_hold_the_same_files_come_back_and_save_the_passwords(cli_bed):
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


def test_after_the_delay_the_account_comes_back_and_the_losses_are_named(cli_bed):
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
def test_a_leaver_stays_disabled(cli_bed, seconds, recreates):
    setting = {"LLDAP_RECREATE_DELETED_ACCOUNTS": recreates}
    restart(cli_bed.bed, **setting)
    cli_bed.must("disable bob --yes --output accounts")
    lose(cli_bed, "bob", seconds=seconds)
    environ = ONE_ADMIN | settings_of(cli_bed.bed) | setting
    assert "says disabled: true" in command(cli_bed.bed, *ADOPT_BOB.split(), environ=environ)[1]
    cli_bed.apply()
    assert (cli_bed.bed.ready(USER, "bob"), in_bin(cli_bed.bed)) == (("True", "Disabled"), {})


@early_and_late
def test_an_application_keeps_its_namespace_secret_and_expiry(cli_bed, seconds):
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
def test_a_group_comes_back_with_its_members(cli_bed, seconds):
    cli_bed.web_ui.add("alice", "family")
    cli_bed.bed.merge(GROUP, "family", {"spec": {"deletionPolicy": "Delete"}})
    lose(cli_bed, "family", seconds=seconds)
    assert "check allowedNamespaces" in cli_bed.must("adopt Family --output accounts")
    cli_bed.apply()
    assert cli_bed.web_ui.members("family") == {"alice", "bob", "carol", "dave"}
    assert not in_bin(cli_bed.bed)


def test_a_file_that_still_exists_is_left_as_it_is(cli_bed):
    text = cli_bed.file("bob").read_text()
    cli_bed.delete("bob")
    wait(cli_bed.bed, PAST_THE_DELAY)
    assert f"To restore it, apply {cli_bed.file('bob')}" in cli_bed.must(ADOPT_BOB)
    assert cli_bed.file("bob").read_text() == text


def test_no_second_object_is_written_for_an_entry(cli_bed):
    lose(cli_bed, "bob", seconds=PAST_THE_DELAY)
    cli_bed.bed.user("bob")
    assert "LldapUser people/bob names it" in cli_bed.must(ADOPT_BOB, 1)
    assert not cli_bed.file("bob").exists()


@pytest.mark.parametrize("order", ["person first", "group first", "group long before"])
def test_a_retained_group_is_still_taken_from_a_person_whose_file_drops_it(cli_bed, order):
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


def test_retained_groups_count_towards_a_mass_deletion(cli_bed):
    cli_bed.web_ui.make_group("chess", "bob")
    cli_bed.must("adopt --output accounts")
    cli_bed.must("create group choir --output accounts")
    cli_bed.apply()
    lose(cli_bed, "family", "chess", "choir", "bob", seconds=PAST_THE_DELAY)
    assert held(cli_bed.bed) == {"choir", "bob"}
