"""Tests that the operator tries a changed password file at once, and survives a typo in it."""

import os

import pytest

from controller.commands.cluster.connections import own_credentials
from controller.configuration.config import detect, load
from lldap import Session
from lldap.opaque import ClientV07, ClientV40
from lldap.passwords import Passwords
from sandbox.lldap.exchange import Response
from sandbox.lldap.faults import answer, on, refuse
from tests.support.access import groups_of, warnings
from tests.support.accounts import FIRST, LOGIN, SECOND, can_log_in, with_password
from tests.support.commandline import run_on
from tests.support.directory import Directory
from tests.support.setups import DEFAULTS, bed_for, with_both_setups

OWN = "kubernetes"
OLD = "kubernetes's own password"
NEW = "the new password"
TYPO = "the new passwrod"
# Each mistake has the password in lldap, and the password in the Secret. Only an lldap before 0.6.4
# keeps the operator's token valid when the password in lldap changes.
MISTAKES = {
    "a typo in the Secret": (NEW, TYPO),
    "an empty Secret": (OLD, ""),
    "only the Secret changed": (OLD, NEW),
    "only lldap changed": (NEW, OLD),
}


class Site:
    """A test bed whose operator reads its password from a file, and manages the user alice."""

    def __init__(self, folder, setup=DEFAULTS, *, is_older=False):
        self.bed = bed = bed_for(setup, own_user=OWN, is_before_0_6_4=is_older)
        self._in_lldap = OLD
        self.file = folder / "password"
        self.file.write_text(OLD)
        Directory(bed).make_user(OWN, "lldap_admin")
        self.start()
        bed.secret("pw", FIRST)
        bed.group("staff")
        with_password(bed, groups=["staff"])
        bed.run(5)
        assert can_log_in(bed)
        self.own_logins = 0
        bed.lldap.hooks.append(self._count_own_logins)

    def _count_own_logins(self, call, forward):
        self.own_logins += call.path == LOGIN and f'"{OWN}"'.encode() in call.data
        return forward(call)

    def start(self):
        bed = self.bed
        environ = {
            "LLDAP_URL": "http://lldap",
            "LLDAP_ADMIN_USERNAME": OWN,
            "LLDAP_ADMIN_PASSWORD_FILE": str(self.file),
        }
        own = own_credentials(load(environ, {}, detect(environ, terminal=False)))
        session = Session(
            bed.lldap_transport,
            own,
            clock=bed.clock,
            call_seconds=8,
            retry_login=own.switch_reading,
        )
        clients = [ClientV07(random=os.urandom, stretch=bed.stretch), ClientV40()]
        bed.start(session=session, passwords=Passwords(session, own, clients))

    def change(self, in_lldap, in_file):
        if in_lldap != self._in_lldap:
            self._in_lldap = in_lldap
            self.bed.lldap.set_password(OWN, in_lldap)
        self.file.write_text(in_file)

    def restart_lldap(self):
        self.bed.lldap.hooks.append(refuse)
        self.bed.run(10)
        assert not self.bed.operator.gate.is_open
        self.bed.lldap.hooks.remove(refuse)

    def login_events(self):
        return [reason for reason in self.bed.events.reasons() if reason.startswith("Login")]


@pytest.mark.parametrize("in_file", [NEW, f"{NEW}\n"])
def test_correct_new_password_is_tried_once_and_confirmed_with_an_event(tmp_path, in_file):
    site = Site(tmp_path)
    assert site.login_events() == []
    site.change(NEW, in_file)
    site.bed.run(5)
    assert site.login_events() == ["LoginRenewed"]
    site.bed.run(300, step=20)
    assert site.own_logins == 1


@with_both_setups
def test_mistyped_password_is_reported_within_seconds_without_quoting_it(tmp_path, setup):
    site = Site(tmp_path, setup)
    site.change(OLD, TYPO)
    site.bed.run(5)
    about, kind, reason, note = site.bed.events.seen[-1]
    assert (about, kind, reason) == ("LldapGroup default--lldap-admin", "Warning", "LoginRefused")
    assert "refuses the password of kubernetes" in note
    assert "logs out of lldap's web UI" in note
    assert TYPO not in note


@pytest.mark.parametrize("in_file", ["", TYPO])
def test_gauge_is_1_only_while_operator_relies_on_its_earlier_login(tmp_path, in_file):
    site = Site(tmp_path)

    def gauge_with(password):
        site.change(OLD, password)
        site.bed.run(10)
        return site.bed.metrics.registry.get_sample_value("lldap_operator_relies_on_earlier_login")

    assert [gauge_with(each) for each in (OLD, in_file, OLD)] == [0, 1, 0]


@with_both_setups
@pytest.mark.parametrize("lldap_restarts", [False, True])
@pytest.mark.parametrize("mistake", MISTAKES)
@pytest.mark.sampled(every=4)
def test_password_change_and_lock_out_work_while_own_password_is_wrong(
    tmp_path, setup, mistake, lldap_restarts
):
    site = Site(tmp_path, setup, is_older=MISTAKES[mistake][0] != OLD)
    bed = site.bed
    site.change(*MISTAKES[mistake])
    bed.run(5)
    if lldap_restarts:
        site.restart_lldap()
    bed.secret("pw", SECOND)
    bed.run(6)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert can_log_in(bed, SECOND)
    ran = run_on(bed, "disable", "alice", "--yes", meanwhile=bed.step)
    assert ran.code == 0, ran.said
    assert "alice is disabled" in ran.out
    assert not can_log_in(bed, SECOND)
    assert groups_of(bed, "alice") == set()
    (warning,) = set(warnings(bed, "LoginRefused"))
    assert ("is empty" if mistake == "an empty Secret" else "refuses the password") in warning


def test_refused_password_is_retried_with_back_off_often_enough_for_the_alert(tmp_path):
    """LldapOperatorLoginsFail needs more than three refused logins in ten minutes."""
    site = Site(tmp_path)
    bed = site.bed
    site.change(OLD, TYPO)
    for number in range(10):
        with_password(bed, f"user{number}")
    bed.run(600, step=5)
    assert site.own_logins < 15
    site.own_logins = 0
    bed.run(600, step=5)
    assert 3 < site.own_logins < 7


@pytest.mark.parametrize(
    ("wrong", "right", "seconds"),
    [((NEW, TYPO), (NEW, NEW), 5), ((OLD, NEW), (OLD, OLD), 5), ((OLD, NEW), (NEW, NEW), 125)],
    ids=["Secret corrected", "Secret reverted", "lldap changed second"],
)
def test_repair_of_own_password_is_confirmed_with_an_event(tmp_path, wrong, right, seconds):
    site = Site(tmp_path)
    site.change(*wrong)
    site.bed.run(300, step=20)
    site.change(*right)
    site.bed.run(seconds, step=5)
    assert site.login_events()[-2:] == ["LoginRefused", "LoginRenewed"]


def test_new_password_is_tried_again_after_lldap_failed_to_answer_the_login(tmp_path):
    site = Site(tmp_path)
    site.bed.lldap.hooks.append(on(LOGIN, answer(Response(500))))
    site.change(NEW, TYPO)
    site.bed.run(2)
    assert site.bed.operator.gate.is_open
    assert site.own_logins == 1
    assert site.login_events() == []
    site.bed.run(5)
    assert site.login_events() == ["LoginRefused"]


def test_expired_token_and_wrong_password_give_forbidden_and_logins_back_off(tmp_path):
    site = Site(tmp_path)
    bed = site.bed
    site.change(NEW, TYPO)
    bed.run(5)
    bed.clock.advance(2 * 86_400)
    site.own_logins = 0
    bed.user("bob")
    bed.run(600, step=5)
    assert bed.ready("LldapUser", "bob") == ("False", "Forbidden")
    assert site.own_logins < 15
    site.file.write_text(NEW)
    bed.run(6)
    assert bed.ready("LldapUser", "bob") == ("True", "Verified")


def test_new_password_in_lldap_stops_work_until_it_is_in_the_secret_and_logins_back_off(tmp_path):
    site = Site(tmp_path)
    bed = site.bed
    site.change(NEW, OLD)
    bed.run(30)
    site.own_logins = 0
    with_password(bed, groups=["staff"], disabled=True)
    bed.run(600, step=5)
    assert (bed.ready("LldapUser", "alice"), site.own_logins < 15) == (("False", "Forbidden"), True)
    assert site.login_events() == []
    site.change(NEW, NEW)
    bed.run(6)
    assert bed.ready("LldapUser", "alice") == ("True", "Disabled")


def test_token_from_before_the_account_became_an_admin_is_not_used(tmp_path):
    site = Site(tmp_path)
    bed = site.bed
    Directory(bed).remove(OWN, "lldap_admin")
    site.start()
    bed.run(5)
    site.change(NEW, TYPO)
    Directory(bed).add(OWN, "lldap_admin")
    bed.user("bob")
    bed.run(30)
    assert "lldap refuses the operator's login" in bed.message("LldapUser", "bob")


def test_replica_that_takes_over_has_no_token_and_reports_forbidden_until_corrected(tmp_path):
    site = Site(tmp_path)
    bed = site.bed
    site.change(NEW, TYPO)
    bed.run(5)
    site.start()
    bed.merge("LldapUser", "alice", {"spec": {"disabled": True}})
    bed.run(5)
    assert bed.ready("LldapUser", "alice") == ("False", "Forbidden")
    site.file.write_text(NEW)
    bed.run(6)
    assert not can_log_in(bed)
