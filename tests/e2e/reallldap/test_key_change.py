"""Tests the operator after a change of lldap's key seed has made all passwords invalid.

The operator sets the passwords that it manages again. An InitialOnly user gets a Warning event.
"""

from contextlib import ExitStack

import pytest

from tests.e2e.reallldap.installation import Installation
from tests.e2e.reallldap.people import OWN, USER, person
from tests.e2e.reallldap.servers import SERVERS, needs_servers
from tests.support.envtest import wait_until

pytestmark = [needs_servers, pytest.mark.envtest, pytest.mark.slow]


@pytest.mark.parametrize("server", SERVERS)
def test_operator_sets_managed_passwords_again_after_lldap_key_change(
    installed_plane, server, tmp_path
):
    with ExitStack() as stack:
        site = Installation(stack, installed_plane, server, tmp_path, RESYNC_SECONDS="10")
        managed = {each: person(site, each.lower(), policy=each) for each in ("Manage", "Generate")}
        person(site, "person", policy="InitialOnly")

        def key_of(name):
            return site.get(USER, name)["status"].get("passwordServerKey")

        old_key = key_of("manage")
        site.server.change_key()
        for policy, password in managed.items():
            name = policy.lower()
            wait_until(lambda name=name: key_of(name) not in {old_key, None}, "a new proof", 120)
            site.wait(USER, name)
            assert site.binds(name, password)
        wait_until(lambda: site.notes("person", "KeyChanged"), "the Warning", 60)
        assert not site.binds("person", OWN)
