"""Tests the whole operator beside an lldap that is slow, or that is behind a rate limit."""

import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from lldap.classify import LOGIN
from sandbox.lldap import faults
from sandbox.lldap.exchange import Response
from tests.support.accounts import (
    FIRST,
    can_log_in,
    imitate_0_6_2,
    only,
    settled_user,
    with_password,
)
from tests.support.bed import CHECK, Bed
from tests.support.commandline import run_on
from tests.support.leavers import deliver_events, disable, has_groups, people


def add_groups(bed, count):
    with bed.lldap.database() as database:
        for number in range(count):
            database.create_group(f"group-{number}")


def test_workers_that_lock_admins_out_send_nothing_while_lldap_hashes_a_password():
    """The logout of an admin does not wait in the line of logouts, so all workers log in."""
    bed = Bed(is_before_0_6_4=True)
    bed.start(workers=8)
    bed.home = "lldap-system"
    names = people(bed, 8)
    for name in names:
        bed.user(name, groups=["lldap_admin"])
    bed.settle()
    # The short real sleep gives the other workers the chance to send a request.
    slow = faults.SlowLogins(0.02, time.sleep)
    bed.lldap.hooks.append(slow)
    disable(bed, names)
    deliver_events(bed)
    bed.clear_logs()
    with ThreadPoolExecutor(8) as pool:
        assert all(pool.map(lambda _: bed.operator.pool.try_step(), names))
    assert bed.operations().count(LOGIN) >= 8
    bed.run(2)
    assert slow.most_waiting == 0
    assert {bed.ready("LldapUser", name) for name in names} == {("True", "Disabled")}


def test_person_has_left_all_groups_when_the_login_of_the_lock_out_begins():
    bed = Bed(is_before_0_6_4=True)
    names = people(bed, 1)
    seen = []

    def look(call, forward):
        seen.append(has_groups(bed, names[0]))
        return forward(call)

    bed.lldap.hooks.append(faults.on(LOGIN, look))
    disable(bed, names)
    bed.settle()
    assert seen == [False]


def test_time_out_is_reported_with_its_seconds_and_adds_no_login_or_read_of_all_accounts():
    bed = Bed(is_before_0_6_4=True)
    names = people(bed, 2)
    bed.run(6)
    generation = bed.operator.mirror.generation
    bed.lldap.hooks.append(faults.on(LOGIN, faults.delay(bed.clock, 9.0)))
    disable(bed, names)
    bed.settle()
    message = bed.message("LldapUser", names[0])
    assert "timed out: no whole answer within 8 s" in message
    assert "check that lldap's database runs, or else raise lldap's CPU limit" in message
    assert "LLDAP_URL" not in message
    bed.clear_logs()
    bed.run(7)
    assert bed.operations() == []
    bed.until(lambda: all(bed.ready("LldapUser", name)[1] == "Disabled" for name in names), 10)
    assert bed.operations().count(LOGIN) == len(names)
    # A new generation would make the operator repeat every lock-out on lldap 0.6.2.
    assert bed.operator.mirror.generation == generation


def test_time_out_during_the_recovery_from_an_outage_does_not_hide_a_new_server_key():
    bed = Bed()
    settled_user(bed, policy="Manage")
    bed.lldap.hooks.append(faults.refuse)
    bed.run(20)
    bed.lldap.change_key()
    bed.lldap.hooks[:] = [faults.on(LOGIN, faults.delay(bed.clock, 9.0))]
    bed.until(lambda: can_log_in(bed), 30)


@pytest.mark.parametrize("step", ["start", "finish"])
def test_first_password_is_set_after_a_time_out_although_lldap_has_no_password_dates(step):
    bed = Bed()
    imitate_0_6_2(bed.lldap)
    bed.lldap.hooks.append(faults.on(f"/auth/opaque/register/{step}", faults.delay(bed.clock, 9.0)))
    bed.secret("pw", FIRST)
    with_password(bed, policy="InitialOnly")
    bed.run(20)
    assert can_log_in(bed)
    assert "PasswordNotSet" not in bed.events.reasons()


@pytest.mark.parametrize("operation", ["/auth/opaque/register/finish", "the verification"])
def test_password_chosen_during_the_pause_is_kept_if_the_first_one_may_have_been_set(operation):
    bed = Bed()
    late = []

    def delay_once(call, forward):
        is_stored = "/auth/opaque/register/finish" in bed.operations()[:-1]
        if not late and (is_stored or call.operation == operation):
            late.append(bed.clock.advance(9.0))
        return forward(call)

    imitate_0_6_2(bed.lldap)
    bed.lldap.hooks.append(delay_once)
    bed.secret("pw", FIRST)
    with_password(bed, policy="InitialOnly")
    bed.settle()
    assert late
    bed.lldap.set_password("alice", "her own password")
    bed.run(20)
    assert bed.login("alice", "her own password") == 200


def test_poll_that_timed_out_is_not_repeated_before_the_next_one_is_due():
    bed = Bed()
    bed.start(poll_seconds=120.0)
    bed.settle()
    polls = []

    def hang(call, forward):
        if call.operation not in CHECK:
            polls.append(bed.clock.monotonic())
            bed.clock.advance(301.0 if len(polls) == 1 else 0.0)
        return forward(call)

    bed.lldap.hooks.append(hang)
    bed.until(lambda: polls, 130)
    bed.run(60)
    assert bed.operator.gate.is_open
    assert len(polls) == 1


def test_first_poll_is_not_delayed_by_a_slow_first_read():
    bed = Bed()
    add_groups(bed, 30)
    bed.lldap.hooks.append(faults.delay(bed.clock, 1.0))
    bed.settle()
    bed.lldap.hooks.clear()
    assert bed.operator.mirror.loaded
    assert bed.operator.poller.interval == 15.0


def test_operator_starts_and_locks_a_person_out_behind_a_rate_limit():
    bed = Bed()
    add_groups(bed, 30)
    names = people(bed, 1)
    bed.lldap.hooks.append(faults.rate_limit(bed.clock.monotonic, per_minute=60, burst=3))
    disable(bed, names)
    bed.start()
    bed.until(lambda: bed.ready("LldapUser", names[0]) == ("True", "Disabled"), 5)
    assert not has_groups(bed, names[0])
    assert 429 in {entry.status for entry in bed.lldap.log}


@pytest.mark.parametrize("command", ["doctor", "access"])
def test_command_gives_the_same_result_behind_a_rate_limit(command):
    bed = Bed()
    add_groups(bed, 30)
    people(bed, 1)
    expected = run_on(bed, command).code
    bed.lldap.hooks.append(faults.rate_limit(bed.clock.monotonic, per_minute=60, burst=1))
    ran = run_on(bed, command, meanwhile=lambda: None)
    assert (ran.code, "429" in ran.said) == (expected, False)
    assert 429 in {entry.status for entry in bed.lldap.log}


@pytest.mark.parametrize(
    ("seconds", "slow_logins", "finding"),
    [
        pytest.param(2.4, 2, "a login takes 2.4 s", id="slow"),
        pytest.param(9.0, 1, "timed out: no whole answer within 8 s", id="too slow"),
        pytest.param(2.4, 1, "", id="slow only once"),
        pytest.param(0.9, 2, "", id="fast enough"),
    ],
)
def test_doctor_names_the_cpu_limit_if_logins_take_over_a_second(seconds, slow_logins, finding):
    bed = Bed()
    bed.settle()
    bed.lldap.hooks.append(faults.on(LOGIN, faults.delay(bed.clock, seconds), times=slow_logins))
    said = " ".join(run_on(bed, "doctor").said.split())
    assert finding in said
    assert ("raise lldap's CPU limit" in said) == bool(finding)
    assert ("check that lldap's database runs" in said) == finding.startswith("timed out")


def test_doctor_names_the_database_if_the_check_of_passwords_times_out():
    bed = Bed()
    bed.settle()
    bed.lldap.hooks.append(faults.on("/auth/opaque/login/start", faults.delay(bed.clock, 9.0)))
    said = " ".join(run_on(bed, "doctor").said.split())
    assert "can log in at" in said
    assert "check that lldap's database runs, or else raise lldap's CPU limit" in said


@pytest.mark.parametrize("is_running", [False, True], ids=["at the start", "later"])
def test_error_of_lldaps_database_points_to_its_log_and_not_to_the_url(is_running):
    bed = Bed(is_before_0_6_4=True)
    names = people(bed, 1)
    text = b"Database error: `Execution Error: attempt to write a readonly database`"
    bed.lldap.hooks.append(only(LOGIN, faults.answer(Response(500, body=text))))
    if not is_running:
        bed.start()
    disable(bed, names)
    bed.run(5)
    for said in (bed.message("LldapUser", names[0]), run_on(bed, "doctor").said):
        assert "read lldap's log, and check that its database" in " ".join(said.split())
        assert "LLDAP_URL" not in said


def test_message_for_http_503_says_that_a_rate_limit_must_answer_with_429():
    bed = Bed()
    bed.lldap.hooks.append(faults.answer(Response(503, body=b"<html>")))
    bed.user("ann")
    bed.run(2)
    assert "limit_req_status 429" in bed.message("LldapUser", "ann")
