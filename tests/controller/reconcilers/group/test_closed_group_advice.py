"""Tests the advice on an LldapUser that names a group which does not allow its namespace."""

import pytest

from tests.support.bed import Bed

ADVICE = 'add "allowedNamespaces: [team-b]" to the spec of LldapGroup team-a/shared'


def groups_message(bed):
    conditions = bed.get("LldapUser", "app", "team-b")["status"]["conditions"]
    return next(each["message"] for each in conditions if each["type"] == "GroupsReady")


@pytest.mark.parametrize("is_restored", [True, False], ids=["restored", "created"])
def test_user_advises_allowed_namespaces_once_group_of_other_namespace_exists(is_restored):
    bed = Bed(deletion_delay_seconds=10, recycle_bin_seconds=3000)
    bed.user("app", "team-b", groups=["shared"])
    if is_restored:
        bed.group("shared", allowedNamespaces=["team-b"])
        bed.run(10, step=5)
        bed.delete("LldapGroup", "shared")
    bed.run(60, step=10)
    assert ("recycle bin" if is_restored else "no such group") in groups_message(bed)
    bed.group("shared")
    bed.run(2)
    assert ADVICE in groups_message(bed)
    assert "recycle bin" not in bed.message("LldapUser", "app", "team-b")
