"""Tests that the scenarios in cases.py give the same results on real lldap as on the sandbox."""

import functools

import pytest

from lldap import Client, Credentials, HttpTransport, Session, SystemClock
from lldap.errors import Rejected
from lldap.transport import COMPRESSED_ABOVE
from sandbox.lldap.server import Lldap
from tests.e2e.reallldap.__main__ import differences, play, real_bed
from tests.e2e.reallldap.cases import CASES
from tests.e2e.reallldap.servers import is_before_0_6_4, on_real_servers
from tests.support.accounts import refused, without_dates
from tests.support.bed import ADMIN_PASSWORD, Bed
from tests.support.clock import FakeClock
from tests.support.live import LiveLldap
from tests.support.migration import picture


@functools.cache
def expected(name, has_dates, is_older):
    bed = Bed()
    bed.lldap.is_before_0_6_4 = is_older
    if not has_dates:
        bed.lldap.hooks.append(without_dates)
        bed.start()
    return play(CASES[name], bed)


def on_http(name, url, *, has_dates=True, is_older=False):
    """Run a scenario on the lldap at `url`, and return the differences from the sandbox's run."""
    with real_bed(url, None) as bed:
        return list(differences(expected(name, has_dates, is_older), play(CASES[name], bed)))


@pytest.fixture
def on_mariadb(server_name):
    return server_name.endswith("+mariadb")


@on_real_servers
@pytest.mark.parametrize("name", CASES)
@pytest.mark.sampled(every=2, ci=2)
def test_scenario_gives_equal_results_on_real_lldap_and_sandbox(
    real_server, name, on_mariadb, server_name
):
    # lldap 0.6.2 reports no modification dates, so hide them in the sandbox's run too.
    has_dates = not server_name.startswith("0.6.2")
    found = on_http(name, real_server, has_dates=has_dates, is_older=is_before_0_6_4(server_name))
    refused_there = ["  step 1 group istanbul:\n    sandbox True\n    real    False"]
    assert found == (refused_there if on_mariadb and name == "accents" else [])


@on_real_servers
def test_real_lldap_accepts_compressed_request_and_long_token(real_server, on_mariadb):
    transport = HttpTransport(real_server, clock=SystemClock())
    credentials = Credentials("admin", ADMIN_PASSWORD)
    session = Session(transport, lambda: credentials, clock=SystemClock(), call_seconds=20.0)
    client, large = Client(session), picture(COMPRESSED_ABOVE)
    if on_mariadb:  # MariaDB stores at most 64 KiB for an attribute.
        with pytest.raises(Rejected, match="the database cannot store the value"):
            client.create_user("large", "large@example.org", attributes={"avatar": [large]})
    else:
        client.create_user("large", "large@example.org", attributes={"avatar": [large]})
        assert client.user("large").attributes["avatar"] == (large,)
    # lldap puts the names of a user's groups into the token, so these groups make the token long.
    for number in range(120):
        group = client.create_group_with_details(f"{number} {'x' * 200}")
        client.add_user_to_group("admin", group.id)
    assert len(session.renew().headers["Authorization"]) > 2**14
    assert len(client.own_group_uuids()) > 120
    transport.close()


@pytest.mark.parametrize("name", ["conflicts", "attributes_of_lldap"])
def test_scenario_gives_equal_results_on_sandbox_over_http_and_in_process(name):
    lldap = Lldap(FakeClock(), admin_password=ADMIN_PASSWORD)
    with LiveLldap(lldap).door() as url:
        assert on_http(name, url) == []


def test_scenario_comparison_reports_difference_when_server_refuses_create_user():
    lldap = Lldap(FakeClock(), admin_password=ADMIN_PASSWORD)
    lldap.hooks.append(refused("createUser", "the words of another release"))
    with LiveLldap(lldap).door() as url:
        found = on_http("conflicts", url)
    assert found
    assert "sandbox" in found[0]
    assert "real" in found[0]
