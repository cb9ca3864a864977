"""Tests the operator while lldap is upgraded from 0.6.2 to a release with password dates.

lldap's migration sets each password's modification date to the time of the upgrade. The operator
must not mistake that date for a password change.
"""

import base64
from contextlib import ExitStack

import pytest

from tests.e2e.reallldap.bed import LldapAdmin, RealLldapBed, hang_up
from tests.e2e.reallldap.servers import NEWEST, SERVERS, VERSIONS, LldapProcess, release_of
from tests.support.accounts import FIRST, can_log_in, reference, registrations, resync, status
from tests.support.lldap_session import log_in

pytestmark = [
    pytest.mark.skipif(
        "0.6.2" not in VERSIONS or NEWEST == "0.6.2",
        reason="needs lldap 0.6.2 and a later release (LLDAP_SERVERS)",
    ),
    pytest.mark.slow,
]

OWN = "a password of his own"


def generated(bed, name):
    return base64.b64decode(bed.get("Secret", f"{name}-password")["data"]["password"])


@pytest.mark.parametrize("newer", [each for each in SERVERS if release_of(each) > (0, 6, 2)])
def test_lldap_upgrade_causes_no_password_reset_and_no_false_changed_state(newer, monkeypatch):
    with ExitStack() as stack:
        version = newer.partition("+")[0]
        server = LldapProcess(newer.replace(version, "0.6.2"), stack)
        monkeypatch.setattr(RealLldapBed, "url", server.url)
        bed = RealLldapBed()
        stack.callback(hang_up, bed)
        bed.secret("pw", FIRST)
        bed.user("initial", passwordPolicy="InitialOnly", passwordSecretRef=reference())
        bed.user("waiting", passwordPolicy="InitialOnly", passwordSecretRef=reference("late"))
        bed.user("ignored")
        for name in ("once", "changed"):
            bed.user(name, passwordPolicy="GenerateOnce")
        bed.run(3)
        first = generated(bed, "once")
        assert log_in(bed.lldap).register("changed", OWN, stretch=bed.stretch) == (200, 200)
        assert "dates=no" in str(LldapAdmin(bed).ask("{users {attributes {value}}}"))

        server.version = version
        server.restart()
        bed.clear_logs()
        resync(bed)
        names = ("initial", "waiting", "ignored", "once", "changed")
        states = [status(bed, name)["passwordState"] for name in names]
        assert states == ["Unknown", "Unknown", "Unknown", "Initial", "Changed"]
        assert registrations(bed) == 0
        assert can_log_in(bed, FIRST, "initial")
        assert (generated(bed, "once"), can_log_in(bed, first, "once")) == (first, True)
        assert can_log_in(bed, OWN.encode(), "changed")
        assert not bed.exists("Secret", "changed-password")
        assert "If it needs one" in bed.message("LldapUser", "waiting")
        assert "dates=no" not in str(LldapAdmin(bed).ask("{users {attributes {value}}}"))
