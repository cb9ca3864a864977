"""Tests that the data of each release since 0.2.0 still works after an upgrade."""

import pytest

from tests.compat.released.commits import versions_since
from tests.compat.upgrade.features import GUARDS, HELD, features_of, name_in_the_bin
from tests.compat.upgrade.releases import upgrade
from tests.compat.upgrade.state import (
    assert_at_rest,
    assert_unchanged,
    members,
    stored_but_members,
)
from tests.support.oneadmin import held

pytestmark = pytest.mark.slow


def upgrade_from(bed, version, rules):
    """Upgrade from `version`, and assert that only the changes expected for that version happen."""
    before, expected = stored_but_members(bed), members(bed)
    bed.clear_logs()
    upgrade(bed, **rules)
    match version:
        case "0.2.0":  # These two groups have members that the current version would not add.
            warned = {name for name, kind, _, _ in bed.events.seen if kind == "Warning"}
            assert {"LldapGroup admins-too", "LldapGroup payroll"} <= warned
        case "0.3.0":  # 0.3.0 kept the members of a group in the recycle bin.
            assert expected.pop(name_in_the_bin(bed)) == {"first", "guest"}
        case "0.4.0":
            assert bed.mutations() == ["updateUser"], "only the disabled account gets its note"
        case "0.5.0":
            assert held(bed) == set(HELD)
        case _:
            assert (held(bed), bed.mutations()) == (set(HELD), [])
    assert_unchanged(before, stored_but_members(bed))
    assert members(bed) == expected


@pytest.mark.parametrize("version", versions_since("0.2.0"))
@pytest.mark.sampled(every=6)
def test_data_stored_by_earlier_release_survives_upgrade(stored_by, version):
    bed = stored_by(version)
    features = features_of(version)
    # The upgrade from 0.4.0 also turns on the guards against mass deletion and recreating accounts.
    upgrade_from(bed, version, GUARDS if version == "0.4.0" else features[-1].rules)
    assert_at_rest(bed)
    for feature in reversed(features):
        feature.assert_works(bed)
