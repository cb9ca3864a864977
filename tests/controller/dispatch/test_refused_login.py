"""Tests for the back-off and the advice when lldap refuses the operator's own login."""

import pytest

from controller.commands.cluster.connections import AdminCredentials
from controller.dispatch.errors import closes_gate
from lldap import BadAnswer, Session
from sandbox.lldap.exchange import Response
from sandbox.lldap.faults import answer
from tests.support.accounts import LOGIN, calls_of
from tests.support.bed import Bed
from tests.support.directory import Directory

RIGHT = "kubernetes's own password"


def start(readings):
    """Start an operator that logs in to lldap as `kubernetes`, and return its test bed.

    `readings` lists the candidate passwords that the password file yields.
    """
    bed, own = Bed(own_user="kubernetes"), AdminCredentials(lambda: readings, "kubernetes")
    Directory(bed).make_user("kubernetes", "lldap_admin")
    options = {"clock": bed.clock, "call_seconds": 8, "retry_login": own.switch_reading}
    bed.start(session=Session(bed.lldap_transport, own, **options))
    return bed


@pytest.mark.parametrize("readings", [["wrong"], ["wrong", "wrong\n"]])
def test_refused_logins_back_off_and_corrected_password_is_tried_immediately(readings):
    readings = list(readings)
    bed = start(readings)
    end = bed.clock.monotonic() + 86_400
    while bed.clock.monotonic() < end:
        bed.clock.advance(bed.operator.gate.step())
    assert 600 < len(calls_of(bed, LOGIN)) < 1_500
    readings[:] = [RIGHT]
    bed.operator.gate.step()
    assert bed.operator.gate.is_open


def test_logins_back_off_when_proxy_replaces_the_401_with_its_own_page():
    readings = ["wrong"]
    bed = start(readings)
    bed.lldap.hooks.append(answer(Response(401, [], b"<html>401</html>")))
    end = bed.clock.monotonic() + 600
    while bed.clock.monotonic() < end:
        bed.clock.advance(bed.operator.gate.step())
    assert 5 < len(calls_of(bed, LOGIN)) < 20
    with pytest.raises(BadAnswer, match="username and password second") as raised:
        bed.operator.directory.client.read_directory()
    assert closes_gate(raised.value)
    bed.lldap.hooks.clear()
    readings[:] = [RIGHT]
    bed.operator.gate.step()
    assert bed.operator.gate.is_open


@pytest.mark.parametrize("is_demoted_first", [False, True])
def test_operator_reports_its_deleted_account_and_recovers_after_account_is_recreated(
    is_demoted_first,
):
    bed = start([RIGHT])
    bed.run(5)
    if is_demoted_first:
        Directory(bed).remove("kubernetes", "lldap_admin")
        bed.run(10)
    Directory(bed).delete_user("kubernetes")
    bed.run(1000, step=20)
    bed.user("alice")
    bed.run(3)
    first = "login as kubernetes. First check that LLDAP_ADMIN_USERNAME"
    for words in (first, "that the account exists", "docs/run/locked-out.md"):
        assert words in bed.message("LldapUser", "alice")
    Directory(bed).make_user("kubernetes", "lldap_admin")
    bed.run(125, step=5)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
