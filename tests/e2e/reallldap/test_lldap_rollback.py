"""Tests lock-outs when lldap is upgraded to 0.6.4 or later, and when it is rolled back.

The operator keeps running and sees no outage. Its own token stays valid in both directions.
"""

import pytest

from hack.tools.lldapserver import OLDER_VERSION
from tests.e2e.reallldap.servers import NEWEST, VERSIONS, is_before_0_6_4
from tests.e2e.reallldap.sessions import USER, session_bed
from tests.support.access import warnings
from tests.support.accounts import forget_the_past, resync

pytestmark = [
    pytest.mark.skipif(
        OLDER_VERSION not in VERSIONS or is_before_0_6_4(NEWEST),
        reason="needs lldap 0.6.3 and a later release (LLDAP_SERVERS)",
    ),
    pytest.mark.slow,
]


def replace_unnoticed(bed, version):
    """Replace lldap, and check that the operator neither logs in again nor changes anything."""
    forget_the_past(bed)
    bed.replace_lldap(version)
    resync(bed)
    assert {each.status for each in bed.lldap.log} == {200}
    assert (bed.logins(), bed.mutations(), bed.events.seen) == ([], [], [])


def test_after_upgrade_lock_out_ends_earlier_login_without_logging_in_as_leaver():
    with session_bed(OLDER_VERSION) as bed:
        bob, carol = bed.join("bob"), bed.join("carol", "lldap_admin")
        replace_unnoticed(bed, NEWEST)
        assert (bob.rights(), bob.can_refresh(), carol.rights()) == ("own", True, "admin")

        bed.merge(USER, "carol", {"spec": {"groups": []}})
        bed.disable("bob")
        assert (bob.rights(), bob.can_refresh(), carol.rights()) == ("none", False, "own")
        assert (bed.logins(), warnings(bed, "SessionsRemain")) == ([], [])


def test_after_rollback_next_leaver_is_logged_out_and_demoted_admin_causes_warning():
    with session_bed(NEWEST) as bed:
        alice, bob, carol = bed.join("alice"), bed.join("bob"), bed.join("carol", "lldap_admin")
        bed.disable("alice")
        assert (alice.rights(), bed.logins()) == ("none", [])
        replace_unnoticed(bed, OLDER_VERSION)
        assert bob.rights() == "own"

        bed.disable("bob")
        assert (bob.rights(), bed.logins()) == ("none", ["bob"])
        bed.merge(USER, "carol", {"spec": {"groups": []}})
        bed.until(lambda: warnings(bed, "SessionsRemain"))
        assert carol.rights() == "admin"


def test_rollback_revives_token_of_earlier_leaver_until_jwt_secret_changes():
    """The later lldap has only deleted the token's row, and the older one does not look it up."""
    with session_bed(NEWEST) as bed:
        alice = bed.join("alice")
        bed.disable("alice")
        assert (alice.rights(), alice.can_refresh()) == ("none", False)
        replace_unnoticed(bed, OLDER_VERSION)
        assert (alice.rights(), alice.can_refresh()) == ("own", False)
        bed.server.restart(JWT_SECRET="another secret for the tokens")
        assert (alice.rights(), alice.can_refresh()) == ("none", False)
