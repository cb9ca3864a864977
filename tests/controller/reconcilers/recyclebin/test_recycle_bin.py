"""Tests that reapplying a deleted object undoes the deletion with LLDAP_RECYCLE_BIN_SECONDS set."""

import pytest

from tests.support.access import generate, groups_of, joins, make_groups, password_in, warnings
from tests.support.lifecycle import VIRTUAL, becomes, goes

DELAY, BIN = 120, 3600
OWN = "a password of her own"


@pytest.fixture
def bed(installed_bed):
    return installed_bed


@pytest.fixture
def directory(bed):
    """Enable the recycle bin, create dana with her own password, and return the directory.

    dana is in staff through spec.groups, and was added to book-club directly in lldap.
    """
    bed.start(settings={"deletion_delay_seconds": DELAY, "recycle_bin_seconds": BIN})
    directory = make_groups(bed, "staff")
    directory.make_group("book-club")
    joins(bed, "dana", ["staff"])
    directory.add("dana", "book-club")
    directory.set_attribute("dana", "first_name", "Dana")
    bed.clock.advance(2)
    bed.lldap.set_password("dana", OWN)
    return directory


def remove(bed, kind, name):
    bed.delete(kind, name)
    goes(bed, kind, name)


def pass_the_delay(bed):
    bed.run(DELAY + 2, step=DELAY / 2 + 1)
    bed.run(2)


def restart(bed):
    bed.start(settings={"deletion_delay_seconds": DELAY, "recycle_bin_seconds": BIN})


def test_user_and_group_reapplied_within_deletion_delay_stay_unchanged(bed, directory):
    before = directory.kept()
    remove(bed, "LldapUser", "dana")
    remove(bed, "LldapGroup", "staff")
    bed.run(DELAY - 20, step=50)
    assert directory.kept() == before
    make_groups(bed, "staff")
    joins(bed, "dana", ["staff"])
    bed.run(2 * BIN, step=BIN)
    assert directory.kept() == before
    assert bed.login("dana", OWN) == 200
    assert bed.get("LldapUser", "dana")["status"]["origin"] == "Created"
    assert len(set(warnings(bed, "Restored"))) == 2


def test_account_is_locked_out_after_deletion_delay_and_restored_with_ordinary_groups(
    bed, directory
):
    uuid = directory.uuid("dana")
    bed.merge(
        "LldapGroup", "default--lldap-admin", {"spec": {"allowedNamespaces": ["team-a"]}}, VIRTUAL
    )
    directory.add("dana", "lldap_admin")
    remove(bed, "LldapUser", "dana")
    restart(bed)
    pass_the_delay(bed)
    assert (bed.login("dana", OWN), groups_of(bed, "dana")) == (401, set())
    assert directory.user("dana").columns["mail"].endswith("@disabled.invalid")
    restart(bed)
    bed.settle()
    bed.clear_logs()
    bed.run(700, step=350)
    assert bed.mutations() == []
    joins(bed, "dana", [])
    assert (directory.uuid("dana"), groups_of(bed, "dana")) == (uuid, {"book-club"})
    assert directory.user("dana").columns["mail"] == "dana@example.org"
    assert directory.user("dana").attributes["first_name"] == ["Dana"]
    assert bed.login("dana", OWN) == 401
    (warning,) = set(warnings(bed, "Restored"))
    assert "back in book-club" in warning
    assert "not put back into lldap_admin" in warnings(bed, "NotRestored")[0]


def test_group_is_emptied_after_deletion_delay_and_restored_with_members(bed, directory):
    uuid = directory.group_uuid("staff")
    directory.make_user("bob", "staff")
    remove(bed, "LldapGroup", "staff")
    pass_the_delay(bed)
    assert not directory.has_group("staff")
    assert directory.members(f"recycle-bin-{uuid}") == set()
    restart(bed)
    make_groups(bed, "staff")
    bed.until(lambda: directory.members("staff") == {"bob", "dana"})
    assert directory.group_uuid("staff") == uuid
    joins(bed, "dana", [])
    bed.until(lambda: directory.members("staff") == {"bob"})


@pytest.mark.parametrize("restored", [True, False])
def test_generated_secret_is_deleted_at_lock_out_and_regenerated_on_restore(
    bed, directory, restored
):
    joins(bed, "wiki", [], **generate("wiki"))
    old = password_in(bed, "wiki")
    remove(bed, "LldapUser", "wiki")
    pass_the_delay(bed)
    assert (password_in(bed, "wiki"), bed.login("wiki", old)) == (None, 401)
    if restored:
        joins(bed, "wiki", [], **generate("wiki"))
    bed.run(BIN, step=BIN / 2)
    assert directory.has_user("wiki") == bed.exists("Secret", "wiki") == restored
    if restored:
        assert (bed.login("wiki", old), bed.login("wiki", password_in(bed, "wiki"))) == (401, 200)


def test_other_namespace_can_reuse_group_name_but_not_username_in_recycle_bin(bed, directory):
    uuids = directory.uuid("dana"), directory.group_uuid("staff")
    remove(bed, "LldapUser", "dana")
    remove(bed, "LldapGroup", "staff")
    bed.user("dana", "team-b")
    bed.group("staff", "team-b")
    for kind, name in (("LldapUser", "dana"), ("LldapGroup", "staff")):
        bed.until(lambda k=kind, n=name: bed.ready(k, n, "team-b") == ("False", "Conflict"))
        said = bed.message(kind, name, "team-b")
        assert f"{name} is in the recycle bin of namespace team-a" in said
        assert ("destroyed at 20" if kind == "LldapUser" else ") until 20") in said
    pass_the_delay(bed)
    becomes(bed, "LldapGroup", "staff", namespace="team-b")
    assert bed.ready("LldapUser", "dana", "team-b") == ("False", "Conflict")
    bed.run(BIN, step=BIN / 2)
    assert bed.ready("LldapUser", "dana", "team-b") == ("False", "Conflict")
    assert directory.uuid("dana") == uuids[0]
    assert directory.group_uuid("staff") != uuids[1]
    assert directory.members("staff") == set()


def test_named_successor_restores_account_after_namespace_is_deleted(bed, directory):
    uuid = directory.uuid("dana")
    bed.annotate("LldapUser", "dana", "successor", "team-b/dana")
    remove(bed, "LldapUser", "dana")
    bed.delete_namespace("team-a")
    pass_the_delay(bed)
    assert bed.login("dana", OWN) == 401
    joins(bed, "dana", [], "team-b")
    status = bed.get("LldapUser", "dana", "team-b")["status"]
    assert (status["uuid"], status["origin"], status.get("takenFrom")) == (uuid, "Created", None)


def test_dry_run_reports_move_to_recycle_bin_and_restore(bed, directory):
    bed.annotate("LldapUser", "dana", "dry-run")
    bed.delete("LldapUser", "dana")
    bed.until(lambda: "move user dana to the recycle bin" in bed.message("LldapUser", "dana"))
    bed.annotate("LldapUser", "dana", "dry-run", None)
    goes(bed, "LldapUser", "dana")
    bed.user("dana", annotations={"lldap-operator.lukidoescode.com/dry-run": "true"})
    bed.until(lambda: "restore user dana from the recycle bin" in bed.message("LldapUser", "dana"))
    bed.run(BIN + 2, step=BIN / 2 + 1)
    bed.until(lambda: not directory.has_user("dana"))
