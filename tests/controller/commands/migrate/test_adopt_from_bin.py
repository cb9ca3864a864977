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


def lose(home, *names, seconds=30):
    """Delete the files and their objects. Return the files' texts."""
    texts = {e: e.read_text() for name in names for e in Path().rglob(f"{name}.yaml")}
    for path, text in texts.items():
        body = yaml.safe_load(text)
        home.bed.delete(body["kind"], path.stem, body["metadata"]["namespace"])
        path.unlink()
    wait(home.bed, seconds)
    return texts


def test_during_a_hold_the_same_files_come_back_and_save_the_passwords(home):
    home.web_ui.make_group("chess", "bob")
    texts = lose(home, "bob", "carol", "dave", "family", seconds=PAST_THE_DELAY)
    said = home.must("adopt --output accounts")
    assert "recycle bin, and left out: user bob, user carol, user dave. To restore one" in said
    assert not home.file("bob").exists()
    home.must("adopt BOB carol dave --output accounts")
    assert {path: path.read_text() for path in texts} == texts
    home.apply()
    wait(home.bed, PAST_THE_DELAY)
    assert (in_bin(home.bed), home.logs_in("bob")) == ({}, True)
    assert "bob" in home.web_ui.members("family") & home.web_ui.members("chess")


def test_after_the_delay_the_account_comes_back_and_the_losses_are_named(home):
    home.web_ui.make_group("chess", "bob")
    before = home.bed.operator.directory.client.user("bob")
    lose(home, "bob", seconds=PAST_THE_DELAY)
    assert "The password is destroyed, and spec.groups is not known" in home.must(ADOPT_BOB)
    home.apply()
    bob = home.bed.operator.directory.client.user("bob")
    assert (bob.uuid, bob.email, bob.display_name) == (before.uuid, before.email, "bob's name")
    assert home.logs_in("bob", home.must("password bob"))
    assert home.web_ui.members("chess") == {"bob"}


@early_and_late
@pytest.mark.parametrize("recreates", ["false", "true"])
def test_a_leaver_stays_disabled(home, seconds, recreates):
    setting = {"LLDAP_RECREATE_DELETED_ACCOUNTS": recreates}
    restart(home.bed, **setting)
    home.must("disable bob --yes --output accounts")
    lose(home, "bob", seconds=seconds)
    environ = ONE_ADMIN | settings_of(home.bed) | setting
    assert "says disabled: true" in command(home.bed, *ADOPT_BOB.split(), environ=environ)[1]
    home.apply()
    assert (home.bed.ready(USER, "bob"), in_bin(home.bed)) == (("True", "Disabled"), {})


@early_and_late
def test_an_application_keeps_its_namespace_secret_and_expiry(home, seconds):
    spec = {
        "username": "svc-wiki",
        "email": "wiki@example.org",
        "passwordPolicy": "Generate",
        "passwordSecretRef": {"name": "bind", "key": "password"},
        "expiresAt": "2040-01-01T00:00:00Z",
    }
    home.bed.apply(USER, "wiki", spec, "apps")
    wait(home.bed)
    home.bed.delete(USER, "wiki", "apps")
    wait(home.bed, seconds)
    home.must("adopt svc-wiki --output accounts")
    written = yaml.safe_load(Path("accounts/apps/users/wiki.yaml").read_text())["spec"]
    assert written == spec | {"profilePolicy": "InitialOnly", "deletionPolicy": "Retain"}
    home.apply()
    assert (home.bed.ready(USER, "wiki", "apps"), in_bin(home.bed)) == (("True", "Verified"), {})


@early_and_late
def test_a_group_comes_back_with_its_members(home, seconds):
    home.web_ui.add("alice", "family")
    home.bed.merge(GROUP, "family", {"spec": {"deletionPolicy": "Delete"}})
    lose(home, "family", seconds=seconds)
    assert "check allowedNamespaces" in home.must("adopt Family --output accounts")
    home.apply()
    assert home.web_ui.members("family") == {"alice", "bob", "carol", "dave"}
    assert not in_bin(home.bed)


def test_a_file_that_still_exists_is_left_as_it_is(home):
    text = home.file("bob").read_text()
    home.delete("bob")
    wait(home.bed, PAST_THE_DELAY)
    assert f"To restore it, apply {home.file('bob')}" in home.must(ADOPT_BOB)
    assert home.file("bob").read_text() == text


def test_no_second_object_is_written_for_an_entry(home):
    lose(home, "bob", seconds=PAST_THE_DELAY)
    home.bed.user("bob")
    assert "LldapUser people/bob names it" in home.must(ADOPT_BOB, 1)
    assert not home.file("bob").exists()


@pytest.mark.parametrize("order", ["person first", "group first", "group long before"])
def test_a_retained_group_is_still_taken_from_a_person_whose_file_drops_it(home, order):
    def drop():
        home.bed.merge(USER, "bob", {"spec": {"groups": None}})

    if order == "person first":
        drop()
    home.bed.delete(GROUP, "family")
    if order == "group long before":
        wait(home.bed, PAST_THE_DELAY)
        restart(home.bed)
        wait(home.bed)
    drop()
    wait(home.bed, PAST_THE_DELAY)
    assert home.web_ui.members("family") == {"carol", "dave"}


def test_retained_groups_count_towards_a_mass_deletion(home):
    home.web_ui.make_group("chess", "bob")
    home.must("adopt --output accounts")
    home.must("create group choir --output accounts")
    home.apply()
    lose(home, "family", "chess", "choir", "bob", seconds=PAST_THE_DELAY)
    assert held(home.bed) == {"choir", "bob"}
