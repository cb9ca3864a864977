"""Tests a rollback to version 0.2.0 while lldap has retained entries and a filled recycle bin."""

import pytest

from tests.compat.upgrade.releases import upgrade
from tests.support.bed import Bed
from tests.support.directory import Directory

pytestmark = pytest.mark.slow


def test_rollback_to_0_2_0_keeps_recycle_bin_and_next_upgrade_resumes_purging(running):
    bed = Bed(recycle_bin_seconds=100)
    directory = Directory(bed)
    for name in ("taken", "left"):
        bed.user(name)
        bed.group(name)
    bed.user("retained", deletionPolicy="Retain")
    bed.settle()
    uuids = directory.uuid("taken"), directory.group_uuid("taken"), directory.group_uuid("left")
    bed.delete("LldapUser", "")
    bed.delete("LldapGroup", "")
    bed.run(2)
    before = directory.dump()

    with running("0.2.0", bed) as old:
        old.run(700, step=350)
        assert directory.dump() == before
        with bed.lldap.database() as store:
            key = store.state.groups.keys[f"recycle-bin-{uuids[1]}"]
            columns = {"display_name": "taken"}
            store.update(store.state.groups, key, columns=columns, remove=[], insert={})
        old.run(700, step=350)
        bed.user("taken")
        bed.group("taken")
        bed.user("retained", "team-b")
        old.run(2)
        assert bed.ready("LldapUser", "retained", "team-b") == ("True", "Verified")

    upgrade(bed)
    for kind in ("LldapUser", "LldapGroup"):
        assert bed.ready(kind, "taken") == ("True", "Verified")
    assert (directory.uuid("taken"), directory.group_uuid("taken")) == uuids[:2]
    assert not directory.has_user("left")
    assert not directory.has_group(f"recycle-bin-{uuids[2]}")
