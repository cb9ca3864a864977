"""Tests the commands that list the recycle bin, end a deletion delay, and purge entries."""

import re

import pytest

from controller.commands import deletions
from controller.ownership.recyclestate import format_time
from sandbox.lldap import faults
from tests.support.commandline import run_on, settings_of
from tests.support.migration import apply_text
from tests.support.oneadmin import GROUP, PAST_THE_DELAY, in_bin, restart, wait


def run(cli_bed, line):
    """Run a command with none of the recycle bin's settings, because the entries have the times."""
    return run_on(cli_bed.bed, *line.split(), environ=settings_of(cli_bed.bed))


def rows(cli_bed):
    header, *lines = (re.split("  +", each) for each in run(cli_bed, "deletions").out.splitlines())
    return {each[0]: dict(zip(header, each, strict=True)) for each in lines if each[1:]}


@pytest.fixture
def deleted(cli_bed):
    """Return a CliBed that has bob, carol and the group chess in its recycle bin, and no hold."""
    cli_bed.bed.group("chess")
    wait(cli_bed.bed)
    cli_bed.web_ui.add("dave", "chess")
    cli_bed.bed.delete(GROUP, "chess")
    cli_bed.delete("bob", "carol")
    return cli_bed


def test_deletions_says_that_the_recycle_bin_is_empty(cli_bed):
    assert tuple(run(cli_bed, "deletions")) == (
        0,
        "no deletion is held\nthe recycle bin is empty\n",
        "",
    )


def test_deletions_lists_entries_that_are_not_held_with_their_stored_times(deleted):
    _, state = in_bin(deleted.bed)["bob"]
    lock_out = format_time(state.lock_out_at)
    listed = rows(deleted)
    assert list(listed) == ["group/chess", "user/bob", "user/carol"]
    assert listed["user/bob"] == {
        "NAME": "user/bob",
        "OBJECT": "people/bob",
        "DELETED": format_time(state.deleted_at),
        "KEPT UNTIL": format_time(state.delete_at),
        "STATE": f"can still log in; its password is destroyed at {lock_out}",
    }
    assert listed["group/chess"]["STATE"].startswith("keeps its members; 1 member loses")
    wait(deleted.bed, PAST_THE_DELAY)
    assert [each["STATE"] for each in rows(deleted).values()] == ["emptied", "disabled", "disabled"]


def test_deletions_tells_held_entries_from_earlier_ones(cli_bed):
    cli_bed.bed.user("erin")
    wait(cli_bed.bed)
    cli_bed.delete("erin")
    wait(cli_bed.bed, PAST_THE_DELAY)
    cli_bed.delete("bob", "carol", "dave")
    is_held = {name: each["KEPT UNTIL"] == "held" for name, each in rows(cli_bed).items()}
    assert is_held == {"user/bob": True, "user/carol": True, "user/dave": True, "user/erin": False}
    assert "erin" not in cli_bed.must("deletions --confirm-all")


def test_confirming_names_a_deletion_that_goes_ahead_without_a_hold(cli_bed):
    cli_bed.bed.group("chess")
    cli_bed.delete("bob", "carol", "dave")
    wait(cli_bed.bed, PAST_THE_DELAY)
    cli_bed.bed.delete(GROUP, "chess")
    wait(cli_bed.bed)
    assert "deletion of group chess goes ahead" in cli_bed.must("deletions --confirm bob")


def test_confirming_a_name_ends_only_its_delay_and_keeps_its_time_in_the_recycle_bin(deleted):
    delete_at = in_bin(deleted.bed)["bob"][1].delete_at
    said = deleted.must("deletions --confirm bob")
    wait(deleted.bed, 10)
    assert ("user bob is being disabled now" in said, "goes ahead" in said) == (True, False)
    assert (deleted.is_out("bob"), deleted.logs_in("carol")) == (True, True)
    assert in_bin(deleted.bed)["bob"][1].delete_at == delete_at
    assert "neither held nor in its deletion delay" in deleted.must("deletions --confirm bob", 1)


def test_confirm_all_ends_every_delay(deleted):
    assert "--confirm-all" in deleted.must("deletions")
    deleted.must("deletions --confirm-all")
    wait(deleted.bed, 10)
    assert [each["STATE"] for each in rows(deleted).values()] == ["emptied", "disabled", "disabled"]
    assert "--confirm-all" not in deleted.must("deletions")


def test_confirm_all_leaves_the_entries_of_another_instance_alone(deleted):
    before = in_bin(deleted.bed)
    deleted.must("deletions --confirm-all --lldap-instance other")
    assert in_bin(deleted.bed) == before


def test_confirming_keeps_the_members_that_a_lock_out_has_just_remembered(deleted, monkeypatch):
    """The delay ends after the command has listed the recycle bin, and before it writes."""
    confirm = deletions._confirm

    def confirm_late(*arguments):
        wait(deleted.bed, PAST_THE_DELAY)
        confirm(*arguments)

    monkeypatch.setattr(deletions, "_confirm", confirm_late)
    deleted.must("deletions --confirm chess")
    wait(deleted.bed)
    deleted.bed.group("chess")
    wait(deleted.bed)
    assert deleted.web_ui.members("chess") == {"dave"}


def test_confirm_all_goes_on_after_an_entry_that_was_purged_meanwhile(deleted, monkeypatch):
    confirm = deletions._confirm

    def confirm_late(*arguments):
        deleted.must("purge --user bob")
        confirm(*arguments)

    monkeypatch.setattr(deletions, "_confirm", confirm_late)
    assert "user carol is being disabled now" in deleted.must("deletions --confirm-all")


def test_confirming_skips_an_account_that_was_restored_and_deleted_again(deleted, monkeypatch):
    confirm = deletions._confirm

    def confirm_late(*arguments):
        apply_text(deleted.bed, deleted.file("bob").read_text())
        wait(deleted.bed, 10)
        deleted.delete("bob")
        assert "bob" in in_bin(deleted.bed)
        confirm(*arguments)

    monkeypatch.setattr(deletions, "_confirm", confirm_late)
    assert "so it is skipped" in deleted.must("deletions --confirm bob")
    wait(deleted.bed, 10)
    assert deleted.logs_in("bob")


@pytest.fixture
def delayed(cli_bed):
    """Return a CliBed with only a deletion delay, in which bob and the group chess wait."""
    cli_bed.bed.configure(
        deletion_delay_seconds=300, recycle_bin_seconds=None, mass_deletion_threshold=0
    )
    cli_bed.bed.group("chess")
    wait(cli_bed.bed)
    cli_bed.bed.delete(GROUP, "chess")
    cli_bed.delete("bob")
    wait(cli_bed.bed, 10)
    return cli_bed


@pytest.mark.parametrize("name", ["bob", "user/Bob"])
def test_confirming_a_delay_outside_the_recycle_bin_gives_the_advice_of_disable(delayed, name):
    advice = "To lock bob out while the deletion waits, apply the object with `disabled: true`"
    said = delayed.must(f"deletions --confirm {name}", 1)
    assert "LldapUser people/bob says Deleting" in said
    assert (advice in said, advice in delayed.must("disable bob", 1)) == (True, True)
    assert delayed.logs_in("bob")
    apply_text(delayed.bed, delayed.file("bob").read_text() + "  disabled: true\n")
    wait(delayed.bed, 10)
    assert delayed.is_out("bob")
    assert advice not in delayed.must(f"deletions --confirm {name}", 1)


def test_confirming_a_groups_delay_outside_the_recycle_bin_shows_what_it_waits_for(delayed):
    said = delayed.must("deletions --confirm chess", 1)
    assert ("LldapGroup people/chess says Deleting" in said, "disabled" in said) == (True, False)


@pytest.mark.parametrize("name", ["carol", "group/bob", "nobody"])
def test_confirming_a_name_whose_object_is_not_deleted_says_that_nothing_waits(delayed, name):
    assert "is neither held nor in" in delayed.must(f"deletions --confirm {name}", 1)


@pytest.mark.parametrize("has_namesake", [False, True])
def test_disable_names_the_command_that_ends_the_delay(deleted, has_namesake):
    if has_namesake:
        deleted.bed.user("bob", email="newcomer@example.org")
        wait(deleted.bed)
    assert "`kubectl lldap deletions --confirm user/bob`" in deleted.must("disable bob", 1)


def test_team_ends_the_delay_by_applying_the_file_with_disabled(deleted):
    deleted.knows_lldap = False
    assert "apply that again with `disabled: true`" in deleted.must("disable bob", 1)
    apply_text(deleted.bed, deleted.file("bob").read_text() + "  disabled: true\n")
    wait(deleted.bed, 10)
    assert (deleted.is_out("bob"), deleted.logs_in("carol")) == (True, True)


def test_disable_says_how_to_lock_out_during_the_delay_of_a_final_deletion(cli_bed):
    restart(cli_bed.bed, LLDAP_RECYCLE_BIN_SECONDS="0", LLDAP_MASS_DELETION_THRESHOLD="0")
    cli_bed.delete("bob")
    assert "apply the object with `disabled: true`" in cli_bed.must("disable bob", 1)
    assert cli_bed.logs_in("bob")
    apply_text(cli_bed.bed, cli_bed.file("bob").read_text() + "  disabled: true\n")
    wait(cli_bed.bed, 10)
    assert cli_bed.is_out("bob")


def test_purge_accepts_the_names_that_deletions_lists(deleted):
    assert run(deleted, "purge --user user/bob --group group/chess").code == 0
    assert set(in_bin(deleted.bed)) == {"carol"}


def test_purge_prefers_a_group_whose_own_name_begins_like_a_listed_name(deleted):
    deleted.bed.group("other", displayName="group/chess")
    wait(deleted.bed, PAST_THE_DELAY)
    deleted.bed.delete(GROUP, "other")
    wait(deleted.bed)
    assert run(deleted, "purge --group group/chess").code == 0
    assert set(in_bin(deleted.bed)) == {"bob", "carol", "chess"}


@pytest.mark.parametrize("users", ["--user bob carol", "--user bob --user Carol --user BOB"])
def test_purge_deletes_all_named_users_and_groups(deleted, users):
    assert run(deleted, f"purge {users} --group chess --dry-run").out.count("would be") == 3
    assert len(in_bin(deleted.bed)) == 3
    code, out, err = run(deleted, f"purge {users} --group chess")
    assert (code, out.count("was deleted in lldap"), err.count("before you reuse")) == (0, 3, 1)
    assert in_bin(deleted.bed) == {}


def test_purge_continues_after_a_name_that_is_not_in_the_recycle_bin(deleted):
    code, _, err = run(deleted, "purge --user dave nobody bob --group family")
    assert (code, err.count("is not in the recycle bin")) == (1, 3)
    assert (set(in_bin(deleted.bed)), deleted.logs_in("dave")) == ({"carol", "chess"}, True)


def test_purge_sends_nothing_more_after_a_failed_request(deleted):
    calls = []

    def fail_for_carol(call, forward):
        if calls or b"carol" in call.data:
            calls.append(call)
            return faults.refuse(call, forward)
        return forward(call)

    deleted.bed.lldap.hooks.append(fail_for_carol)
    code, _, err = run(deleted, "purge --user bob carol --group chess")
    deleted.bed.lldap.hooks.clear()
    assert (code, len(calls)) == (1, 1)
    assert "user carol, group chess may still be in lldap" in err
    assert set(in_bin(deleted.bed)) == {"carol", "chess"}


def test_purge_without_a_name_is_a_mistake(deleted):
    code, _, err = run(deleted, "purge")
    assert (code, "Name accounts with --user" in err, len(in_bin(deleted.bed))) == (2, True, 3)
