"""Rolls the operator back to the previous release, with a real API server and lldap."""

from contextlib import ExitStack

import pytest

from tests.compat.released.commits import LAST_VERSION
from tests.compat.upgrade.releases import variables_to_run
from tests.e2e.reallldap.installation import SECONDS, Installation
from tests.e2e.reallldap.servers import VERSIONS, needs_servers
from tests.support.envtest import wait_until

pytestmark = [needs_servers, pytest.mark.slow, pytest.mark.envtest]

USER = "LldapUser"
HERS = "a password of her own"


@pytest.fixture
def site(installed_plane, tmp_path):
    with ExitStack() as stack:
        settings = {"LLDAP_RECYCLE_BIN_SECONDS": "7d", "LLDAP_DELETION_DELAY_SECONDS": "0"}
        yield Installation(stack, installed_plane, VERSIONS[-1], tmp_path, **settings)


def accounts(site):
    """Return the uuid and the groups of each account, by username."""
    found = site.by_hand.ask("{users {id uuid groups {displayName}}}")["users"]
    return {
        each["id"]: (each["uuid"], {group["displayName"] for group in each["groups"]})
        for each in found
    }


def declare(site, name, **spec):
    site.user(name, **{"passwordPolicy": "Generate", "groups": ["staff"], **spec})
    site.wait(USER, name)


def test_previous_release_works_with_what_the_current_code_has_stored(site, tmp_path):
    """The previous release keeps passwords and lock-outs, restores an account, and ends access."""
    site.group("staff")
    declare(site, "ann", passwordPolicy="GenerateOnce")
    for name in ("program", "leaver", "deleted"):
        declare(site, name)
    site.set_password("ann", HERS)
    programs, leavers = (site.password_in(f"{name}-password") for name in ("program", "leaver"))
    deleted = accounts(site)["deleted"]
    site.edit(USER, "leaver", "Disabled", disabled=True)
    site.delete(USER, "deleted")
    wait_until(lambda: not site.exists(USER, "deleted"), "the LldapUser is gone", SECONDS)
    wait_until(lambda: not accounts(site)["deleted"][1], "the account is locked out", SECONDS)
    before = accounts(site)

    with site.configured(**variables_to_run(LAST_VERSION, tmp_path)):
        # A new generation makes `edit` wait for a reconcile by the previous release.
        for name, reason in (("ann", "Verified"), ("program", "Verified"), ("leaver", "Disabled")):
            site.edit(USER, name, reason, displayName="After the rollback")
        assert accounts(site) == before
        assert site.binds("ann", HERS)
        assert site.binds("program", programs)
        assert not site.binds("leaver", leavers)

        declare(site, "deleted")
        wait_until(lambda: accounts(site)["deleted"] == deleted, "the account is back", SECONDS)
        assert site.binds("deleted", site.password_in("deleted-password"))
        site.edit(USER, "ann", groups=[])
        wait_until(lambda: not accounts(site)["ann"][1], "ann leaves staff", SECONDS)
