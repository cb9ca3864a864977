"""Tests that a lock-out waits neither for other people's logins nor for their time-outs.

Each lock-out ends with a turn, in which the operator logs in to an lldap before 0.6.4, and
otherwise sets the password again. Only the tests of those logins use the older lldap alone.
"""

from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from functools import partial
from itertools import pairwise

import pytest

from controller.api.names import RECONCILE_AT_ANNOTATION, RESET_PASSWORD_ANNOTATION
from controller.watching.logouts import PATIENCE_SECONDS
from lldap.classify import LOGIN
from sandbox.lldap import faults
from sandbox.lldap.exchange import Response
from tests.support.accounts import (
    REGISTER_START,
    account,
    calls_of,
    imitate_0_6_2,
    only,
)
from tests.support.bed import Bed
from tests.support.commandline import run_on
from tests.support.directory import Directory
from tests.support.envtest import wait_until
from tests.support.kubebed import status_answer
from tests.support.leavers import (
    OWN,
    another_lock_out_running,
    deliver_events,
    disable,
    logged_in,
    logins,
    people,
    stop_before_logins,
)

USER = "LldapUser"
REMOVE = "removeUserFromGroup"
SET_PASSWORD = "/auth/opaque/register/finish"
TURN = "/auth/refresh"
DISABLED = ("True", "Disabled")
WAITING = ("False", "Progressing")


def older_bed(**options):
    return Bed(is_before_0_6_4=True, **options)


@pytest.fixture(params=[False, True], ids=["0.6.4", "older"])
def new_bed(request):
    return partial(Bed, is_before_0_6_4=request.param)


def last_step(bed):
    """Return the request that a lock-out sends only during its turn, and that a proxy may limit."""
    return LOGIN if bed.lldap.is_before_0_6_4 else TURN


def turns(bed):
    """Return the users whose sessions the operator has set out to end, in that order."""
    if bed.lldap.is_before_0_6_4:
        return logins(bed)
    calls = [e.call for e in bed.lldap.log if e.call.operation in {TURN, REGISTER_START}]
    asked = (call for before, call in pairwise(calls) if before.operation == TURN)
    return [call.body().text_of("username") for call in asked if call.operation == REGISTER_START]


def steps(bed, *operations):
    """Return these requests in their order, with one TURN in place of each turn's own requests."""
    sent = " ".join(each for each in bed.operations() if each in {*operations, TURN, SET_PASSWORD})
    if not bed.lldap.is_before_0_6_4:
        sent = sent.replace(f"{TURN} {SET_PASSWORD}", TURN)
    return [each for each in sent.split() if each in operations]


def expire(bed, names):
    expiry = (bed.clock.now() + timedelta(seconds=10)).isoformat()
    for name in names:
        bed.user(name, groups=["staff"], expiresAt=expiry)


def delete(bed, names):
    for name in names:
        bed.delete(USER, name)


def delete_and_confirm(bed, names):
    delete(bed, names)
    bed.run(10)
    assert run_on(bed, "deletions", "--confirm-all").code == 0


BIN = {"recycle_bin_seconds": 3600, "deletion_delay_seconds": 20}


@pytest.mark.parametrize("whole_seconds", [False, True], ids=["SQLite", "MariaDB"])
@pytest.mark.parametrize(
    ("leave", "settings"),
    [
        (disable, {}),
        (expire, {}),
        (delete, BIN),
        (delete, BIN | {"deletion_delay_seconds": 0}),
        (delete_and_confirm, BIN | {"mass_deletion_threshold": 2}),
    ],
)
def test_all_leavers_lose_groups_and_passwords_before_the_first_login(
    new_bed, leave, settings, whole_seconds
):
    bed = new_bed(whole_seconds=whole_seconds, **settings)
    names = people(bed, 5)
    sessions = logged_in(bed, names)
    leave(bed, names)
    deliver_events(bed)
    bed.run(40)
    assert steps(bed, REMOVE, SET_PASSWORD, TURN) == [REMOVE, SET_PASSWORD] * 5 + [TURN] * 5
    assert {each.rights() for each in sessions} == {"none"}


def test_single_leaver_is_locked_out_in_one_reconcile_beside_new_people(new_bed):
    bed = new_bed()
    names = people(bed, 1)
    for number in range(5):
        bed.user(f"new-{number}")
    stop_before_logins(bed, names)
    assert bed.ready(USER, names[0]) == DISABLED


def test_workers_take_access_away_while_another_persons_login_waits_for_a_rate_limit():
    """Each of the two workers would wait for a login if the logouts had no line."""
    bed = older_bed()
    bed.start(workers=2)
    *batch, leaver, mover = names = people(bed, 6)
    logged_in(bed, names)
    bed.lldap.hooks.append(faults.on(LOGIN, faults.answer(Response(429, [("retry-after", "55")]))))
    stop_before_logins(bed, batch)
    with ThreadPoolExecutor(1) as pool:
        worker = pool.submit(bed.operator.pool.try_step)
        wait_until(lambda: bed.clock.waiters == 1, "the login waits for the rate limit")
        disable(bed, [leaver])
        bed.user(mover)
        began = bed.clock.monotonic()
        bed.settle()
        assert bed.clock.monotonic() == began
        assert Directory(bed).members("staff") == set()
        assert bed.login(leaver, OWN) == 401
        assert {bed.ready(USER, name) for name in (*batch, leaver)} == {WAITING}
        bed.clock.advance(55)
        assert worker.result(30)
    bed.settle()
    assert logins(bed) == [batch[0], *batch, leaver]
    assert {bed.ready(USER, name) for name in (*batch, leaver)} == {DISABLED}


def test_waiting_lldap_user_says_that_its_sessions_are_open_and_is_not_retried(new_bed):
    bed = new_bed()
    names = people(bed, 3)
    stop_before_logins(bed, names)
    assert "SSH keys there, waits for its turn" in bed.message(USER, names[0])
    assert "Not applied" not in bed.message(USER, names[0])
    assert bed.operator.queues[USER].next_due() is None


@pytest.mark.parametrize("settings", [{}, BIN], ids=["disabled", "recycle bin"])
def test_session_of_an_admin_ends_before_all_others(settings):
    bed = older_bed(**settings)
    bed.home = "lldap-system"
    names = people(bed, 4)
    Directory(bed).add(names[2], "lldap_admin")
    sessions = logged_in(bed, names)
    (delete if settings else disable)(bed, names)
    deliver_events(bed)
    bed.run(30)
    assert logins(bed)[0] == names[2]
    assert {each.rights() for each in sessions} == {"none"}


def test_new_operator_ends_the_sessions_that_were_waiting():
    bed = older_bed()
    names = people(bed, 3)
    sessions = logged_in(bed, names)
    stop_before_logins(bed, names)
    assert {each.rights() for each in sessions} == {"own"}
    bed.start()
    bed.settle()
    assert {each.rights() for each in sessions} == {"none"}
    assert {bed.ready(USER, name) for name in names} == {DISABLED}


def test_sessions_end_although_further_leavers_keep_arriving(new_bed):
    bed = new_bed()
    names = people(bed, 8)
    stop_before_logins(bed, names[:2])
    bed.clear_logs()
    for name in names[2:]:
        disable(bed, [name])
        deliver_events(bed)
        bed.operator.pool.try_step()
        bed.clock.advance(PATIENCE_SECONDS / 2)
    assert turns(bed) == names[:2]


@pytest.mark.parametrize("lldap", ["SQLite", "MariaDB", "0.6.2"])
@pytest.mark.parametrize("change", ["password", "address"])
def test_leaver_gains_nothing_from_a_change_while_the_logout_waits(change, lldap):
    bed = older_bed(whole_seconds=lldap == "MariaDB")
    if lldap == "0.6.2":
        imitate_0_6_2(bed.lldap)
    names = people(bed, 3)
    session = logged_in(bed, names)[1]
    stop_before_logins(bed, names)
    if change == "password":
        assert session.register(names[1], OWN) == (200, 200)
    else:
        session.update_user(names[1], email="private@example.net")
    bed.until(lambda: bed.ready(USER, names[1]) == DISABLED, 5)
    assert (session.rights(), bed.login(names[1], OWN)) == ("none", 401)
    assert account(bed, names[1])["mail"].endswith(".invalid")


@pytest.mark.parametrize(
    "settings", [{}, BIN | {"deletion_delay_seconds": 0}], ids=["enabled", "restored"]
)
def test_account_that_comes_back_while_its_logout_waits_is_logged_out_at_once(new_bed, settings):
    bed = new_bed(**settings)
    (name,) = names = people(bed, 1)
    (session,) = logged_in(bed, names)
    with another_lock_out_running(bed):
        (delete if settings else disable)(bed, names)
        bed.settle()
        bed.user(name, groups=["staff"], disabled=False)
        bed.run(2)
    assert (session.rights(), Directory(bed).members("staff")) == ("none", {name})
    assert bed.get(USER, name)["status"]["passwordState"] == "NotSet"


def test_reconcile_at_ends_a_new_session_after_a_wait_although_lldap_has_no_password_dates():
    bed = older_bed()
    imitate_0_6_2(bed.lldap)
    names = people(bed, 1)
    disable(bed, names)
    bed.run(2)
    (session,) = logged_in(bed, names)
    with another_lock_out_running(bed):
        bed.annotate(USER, names[0], RECONCILE_AT_ANNOTATION, "now")
        bed.settle()
    bed.run(2)
    assert (bed.ready(USER, names[0]), session.rights()) == (DISABLED, "none")


@pytest.mark.parametrize("whole_seconds", [False, True], ids=["SQLite", "MariaDB"])
@pytest.mark.parametrize("is_held", [False, True])
def test_deleted_accounts_yield_to_a_disabled_person_but_not_to_a_removal(
    new_bed, is_held, whole_seconds
):
    bed = new_bed(**BIN, mass_deletion_threshold=2 * is_held, whole_seconds=whole_seconds)
    *batch, leaver, mover = names = people(bed, 7)
    sessions = logged_in(bed, names)
    delete(bed, batch)
    bed.settle()
    if is_held:
        assert run_on(bed, "deletions", "--confirm-all").code == 0
        bed.operator.directory.refresh()
    bed.clock.advance(BIN["deletion_delay_seconds"])
    bed.user(mover)
    deliver_events(bed)
    bed.clear_logs()
    while not calls_of(bed, SET_PASSWORD):
        assert bed.operator.pool.try_step()
    stop_before_logins(bed, [leaver])
    assert Directory(bed).members("staff") == {*batch[1:], mover}
    bed.run(10)
    assert steps(bed, REMOVE, SET_PASSWORD)[:13] == [REMOVE, SET_PASSWORD] * 6 + [REMOVE]
    assert [name for name in turns(bed) if name in names] == [leaver, *batch]
    assert {each.rights() for each in sessions[:-1]} == {"none"}


def test_deleted_admin_does_not_yield_to_later_leavers(new_bed):
    bed = new_bed(**BIN)
    bed.home = "lldap-system"
    admin, *others = people(bed, 4)
    Directory(bed).add(admin, "lldap_admin")
    (session,) = logged_in(bed, [admin])
    delete(bed, [admin])
    bed.settle()
    bed.clock.advance(BIN["deletion_delay_seconds"])
    stop_before_logins(bed, others[:1])
    stop_before_logins(bed, others[1:])
    assert (turns(bed), session.rights()) == ([admin], "none")


def test_deleted_accounts_still_yield_after_their_logins_have_failed():
    bed = older_bed(**BIN)
    *batch, leaver = names = people(bed, 5)
    logged_in(bed, names)
    delete(bed, batch)
    bed.settle()
    bed.lldap.hooks.append(only(LOGIN, faults.answer(Response(401))))
    bed.until(lambda: set(batch) <= set(logins(bed)), 300)
    bed.lldap.hooks.clear()
    bed.clear_logs()
    with another_lock_out_running(bed):
        bed.run(3)
        disable(bed, [leaver])
        bed.settle()
    bed.run(60)
    assert logins(bed)[0] == leaver
    assert sorted(logins(bed)) == names


def test_precautions_for_the_recycle_bin_yield_to_a_new_leaver():
    bed = older_bed(**BIN)
    imitate_0_6_2(bed.lldap)
    *earlier, leaver = people(bed, 4)
    delete(bed, earlier)
    bed.run(60)
    bed.clear_logs()
    bed.operator.directory.refresh()
    bed.operator.compare_all()
    disable(bed, [leaver])
    deliver_events(bed)
    bed.settle()
    assert logins(bed) == [leaver, *earlier]


def test_reset_that_comes_with_a_new_group_does_not_wait(new_bed):
    bed = new_bed()
    bed.group("vpn")
    bed.user("ann", passwordPolicy="GenerateOnce")
    bed.run(2)
    logged_in(bed, ["ann"])
    reset = {RESET_PASSWORD_ANNOTATION: "now"}
    with another_lock_out_running(bed):
        bed.user("ann", passwordPolicy="GenerateOnce", groups=["vpn"], annotations=reset)
        bed.settle()
        assert (Directory(bed).members("vpn"), bed.login("ann", OWN)) == ({"ann"}, 401)


@pytest.mark.parametrize("response", [Response(504), Response(429, [("retry-after", "900")])])
def test_new_leaver_waits_for_one_pause_although_each_login_begins_another(new_bed, response):
    bed = new_bed()
    *batch, leaver = people(bed, 6)
    bed.run(10)
    bed.lldap.hooks.append(only(last_step(bed), faults.answer(response)))
    stop_before_logins(bed, batch)
    bed.settle()
    disable(bed, [leaver])
    bed.until(lambda: not Directory(bed).members("staff"), 32)


def test_person_who_is_disabled_during_the_objects_back_off_waits_only_for_the_pause(new_bed):
    bed = new_bed()
    bed.user("ann")
    bed.run(2)
    logged_in(bed, ["ann"])
    bed.lldap.hooks.append(faults.on("updateUser", faults.answer(Response(504)), times=2))
    bed.user("ann", displayName="Ann")
    bed.until(lambda: len(calls_of(bed, "updateUser")) == 2)
    bed.user("ann", displayName="Ann", disabled=True)
    bed.until(lambda: bed.ready(USER, "ann") == DISABLED, 10)


def test_logouts_keep_their_places_and_passwords_during_an_outage(new_bed):
    bed = new_bed()
    *batch, leaver = people(bed, 4)
    bed.run(6)
    stop_before_logins(bed, batch)
    bed.lldap.hooks.append(faults.refuse)
    bed.run(10)
    disable(bed, [leaver])
    bed.run(10)
    assert bed.ready(USER, batch[2]) == WAITING
    bed.lldap.hooks.clear()
    bed.clear_logs()
    bed.run(10)
    assert steps(bed, SET_PASSWORD) == [SET_PASSWORD]
    assert {bed.ready(USER, name) for name in (*batch, leaver)} == {DISABLED}


def test_leavers_who_waited_for_the_end_of_an_outage_still_go_before_logins_and_new_people(new_bed):
    bed = new_bed()
    names = people(bed, 3)
    bed.lldap.hooks.append(faults.refuse)
    bed.user("new")
    disable(bed, names)
    bed.run(10)
    bed.lldap.hooks.clear()
    bed.until(lambda: bed.operator.gate.is_open)
    bed.clear_logs()
    bed.run(2)
    expected = [SET_PASSWORD] * 3 + [TURN] * 3 + ["createUser"]
    assert steps(bed, SET_PASSWORD, TURN, "createUser") == expected


def test_precautions_of_a_resync_leave_the_status_alone_and_yield_to_a_leaver():
    bed = older_bed()
    imitate_0_6_2(bed.lldap)
    *earlier, leaver = people(bed, 4)
    disable(bed, earlier)
    bed.run(20)
    bed.clear_logs()
    bed.operator.directory.refresh()
    bed.operator.compare_all()
    with another_lock_out_running(bed):
        bed.settle()
        assert (logins(bed), bed.api_writes()) == ([], [])
        disable(bed, [leaver])
        bed.settle()
    bed.settle()
    assert logins(bed) == [leaver, *earlier]


def test_password_reset_does_not_wait_in_the_line_of_logouts(new_bed):
    bed = new_bed()
    names = people(bed, 2)
    bed.secret("pw", "the first password")
    bed.user("ann", passwordPolicy="InitialOnly", passwordSecretRef={"name": "pw"})
    bed.run(2)
    (session,) = logged_in(bed, ["ann"])
    with another_lock_out_running(bed):
        disable(bed, names)
        bed.annotate(USER, "ann", RESET_PASSWORD_ANNOTATION, "now")
        bed.settle()
        assert turns(bed) == ["ann"]
        assert (session.rights(), bed.login("ann", OWN)) == ("none", 401)
        assert bed.login("ann", "the first password") == 200


@pytest.mark.parametrize("lldap", ["SQLite", "MariaDB", "0.6.2"])
@pytest.mark.parametrize("settings", [{}, BIN], ids=["for good", "recycle bin"])
def test_deletion_of_a_disabled_person_finishes_the_waiting_logout(settings, lldap):
    bed = older_bed(whole_seconds=lldap == "MariaDB", **{"recycle_bin_seconds": 0} | settings)
    if lldap == "0.6.2":
        imitate_0_6_2(bed.lldap)
    names = people(bed, 3)
    sessions = logged_in(bed, names)
    with another_lock_out_running(bed):
        disable(bed, names)
        bed.settle()
        delete(bed, names)
        bed.settle()
    bed.run(10)
    assert {Directory(bed).has_user(name) for name in names} == {bool(settings)}
    assert sorted(logins(bed)) == names
    if not settings:
        people(bed, 3)
    assert {each.rights() for each in sessions} == {"none"}


def test_lock_out_is_not_lost_if_the_pause_ends_while_its_status_is_written(new_bed):
    bed = new_bed()
    bed.user("ann")
    bed.run(2)
    logged_in(bed, ["ann"])
    bed.lldap.hooks.append(faults.on("updateUser", faults.answer(Response(504))))
    bed.user("ann", displayName="Ann")
    bed.until(lambda: not bed.operator.gate.is_open)
    bed.user("ann", displayName="Ann", disabled=True)
    deliver_events(bed)
    queues = bed.operator.queues
    done = queues.done

    def open_gate_first(work, result):
        bed.clock.advance(10)
        bed.operator.gate.step()
        done(work, result)

    queues.done = open_gate_first
    assert bed.operator.pool.try_step()
    queues.done = done
    assert (bed.operator.gate.is_open, bed.login("ann", OWN)) == (True, 200)
    bed.until(lambda: bed.ready(USER, "ann") == DISABLED, 2)


@pytest.mark.parametrize("restarts", [False, True])
def test_deletion_of_an_lldap_user_goes_before_new_people_but_not_before_a_lock_out(
    new_bed, restarts
):
    bed = new_bed(recycle_bin_seconds=0)
    deleted, leaver = people(bed, 2)
    for number in range(3):
        bed.user(f"new-{number}")
    delete(bed, [deleted])
    disable(bed, [leaver])
    if restarts:
        bed.start()
    else:
        deliver_events(bed)
    bed.clear_logs()
    bed.run(2)
    expected = [SET_PASSWORD, "deleteUser", *["createUser"] * 3]
    assert steps(bed, SET_PASSWORD, "deleteUser", "createUser") == expected


@pytest.mark.parametrize("status", [None, 504], ids=["time-out", "HTTP 504"])
def test_object_whose_read_always_times_out_backs_off_and_delays_a_leaver_by_one_pause(
    new_bed, status
):
    bed = new_bed()
    *leavers, slow, slower = people(bed, 8)
    with_photo = [slow, slower]
    attempts = []

    def hang(call, forward):
        if not any(name.encode() in call.data for name in with_photo):
            return forward(call)
        attempts.append(bed.clock.monotonic())
        bed.clock.advance(5.0 if status else 9.0)
        return Response(status) if status else forward(call)

    bed.lldap.hooks.append(only("user", hang))
    for name in with_photo:
        bed.user(name, groups=["staff"], displayName="With a photo")
    bed.run(600, step=2)
    assert len(attempts) <= 2 * 8
    with_photo.remove(slower)
    count = len(attempts)
    bed.until(lambda: len(attempts) > count, 300)
    began = bed.clock.monotonic()
    disable(bed, leavers)
    bed.until(lambda: {bed.ready(USER, name) for name in leavers} == {DISABLED})
    assert bed.clock.monotonic() - began <= 15
    bed.lldap.hooks.clear()
    bed.run(320, step=10)
    assert bed.ready(USER, slow) == ("True", "Verified")


def test_lock_out_is_not_repeated_while_the_status_cannot_be_written(new_bed):
    bed = new_bed()
    names = people(bed, 1)
    expire(bed, names)
    bed.run(2)
    failure = status_answer(500, "InternalError")
    bed.api_transport.before = lambda call: failure if "/status" in call.path else None
    bed.clear_logs()
    bed.run(60)
    assert turns(bed) == names
    bed.api_transport.before = lambda _: None
    bed.until(lambda: bed.ready(USER, names[0]) == ("True", "Expired"), 120)
    assert turns(bed) == names
