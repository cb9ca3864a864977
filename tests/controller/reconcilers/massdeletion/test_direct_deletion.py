"""Tests that an account is deleted after its five minutes without being locked out first."""

import pytest

from controller.api.names import PAUSED_ANNOTATION
from sandbox.lldap import faults
from tests.controller.reconcilers.massdeletion.helpers import (
    FLUX,
    access,
    delete,
    fates,
    stall,
    with_ann,
)
from tests.controller.reconcilers.recyclebin.helpers import GROUP, USER
from tests.support.accounts import calls_of, only, refused
from tests.support.commandline import run_on
from tests.support.directory import Directory
from tests.support.kubebed import status_answer
from tests.support.leavers import OWN, deliver_events, logged_in

NEW_PASSWORD = "/auth/opaque/register/start"
both_releases = pytest.mark.parametrize("is_older", [False, True], ids=["0.6.4", "older"])


def leaver(**options):
    """Return a bed on which ann's five minutes have just begun."""
    bed = with_ann(**options)
    delete(bed, ["ann"], gap=3)
    bed.clear_logs()
    return bed


def confirm(bed):
    assert run_on(bed, "deletions", "--confirm", "ann").code == 0


def test_due_account_is_deleted_with_one_write():
    bed = leaver()
    bed.run(305, step=5)
    assert (fates(bed, ["ann"]), bed.mutations()) == ("g", ["deleteUser"])


def test_deletion_updates_member_count_and_deletes_the_generated_secret():
    bed = with_ann(spec={"passwordPolicy": "Generate"})
    bed.group("band")
    bed.run(1)
    Directory(bed).add("ann", "band")
    delete(bed, ["ann"], gap=3)
    bed.run(295, step=5)

    def shown():
        return bed.get(GROUP, "band")["status"]["memberCount"], bed.exists("Secret", "ann-password")

    assert shown() == (1, True)
    bed.run(40, step=2)
    assert shown() == (0, False)


@both_releases
@pytest.mark.parametrize("operation", [NEW_PASSWORD, "updateUser", "removeUserFromGroup"])
def test_account_is_deleted_although_lldap_refuses_a_write_of_the_lock_out(operation, is_older):
    bed = leaver(is_before_0_6_4=is_older)
    bed.lldap.hooks.append(refused(operation, "not now"))
    bed.run(305, step=5)
    assert fates(bed, ["ann"]) == "g"


def test_admin_is_deleted_without_a_new_password_if_lldap_ends_sessions_itself():
    bed = leaver()
    Directory(bed).add("ann", "lldap_admin")
    (session,) = logged_in(bed, ["ann"])
    bed.lldap.hooks.append(refused(NEW_PASSWORD, "not now"))
    bed.run(285, step=5)
    assert (fates(bed, ["ann"]), session.rights()) == ("g", "none")


def test_account_is_deleted_although_its_earlier_lock_out_keeps_failing():
    bed = leaver()
    bed.lldap.hooks.append(refused(NEW_PASSWORD, "not now"))
    confirm(bed)
    bed.run(200, step=5)
    said = " ".join(run_on(bed, "doctor").said.split())
    assert "ann" in said.partition("can still log in")[2]
    bed.run(400, step=5)
    assert fates(bed, ["ann"]) == "g"


@pytest.mark.parametrize("obstacle", ["lldap", "Secret"])
def test_account_is_locked_out_if_its_deletion_is_refused(obstacle):
    bed = leaver(spec={"passwordPolicy": "Generate"})
    (session,) = logged_in(bed, ["ann"])
    if obstacle == "lldap":
        bed.lldap.hooks.append(refused("deleteUser", "not now"))
    else:
        failure = status_answer(500, "InternalError")
        bed.api_transport.before = lambda call: failure if "/secrets/" in call.path else None
    bed.run(290, step=5)
    assert (fates(bed, ["ann"]), access(bed)[1]) == ("b", set())
    assert (bed.login("ann", OWN), session.rights()) == (401, "none")
    bed.lldap.hooks.clear()
    bed.api_transport.before = lambda _call: None
    bed.run(330, step=10)
    assert fates(bed, ["ann"]) == "g"


def test_account_is_locked_out_before_a_deletion_without_a_response_is_repeated():
    seen = []

    def lose(call, forward):
        seen.append(access(bed))
        return faults.lose_request(call, forward)

    bed = leaver()
    bed.lldap.hooks.append(faults.on("deleteUser", lose, times=2))
    bed.run(330, step=5)
    assert (seen, fates(bed, ["ann"])) == ([(True, {"choir"}), (False, set())], "g")


def test_deletion_whose_response_is_lost_is_not_followed_by_a_lock_out():
    bed = leaver()
    bed.lldap.hooks.append(only("deleteUser", faults.lose_answer))
    bed.run(330, step=5)
    assert (Directory(bed).has_user("ann"), calls_of(bed, "updateUser")) == (False, [])


def test_paused_object_keeps_its_account_but_a_lock_out_that_has_begun_is_finished():
    bed = leaver()
    bed.lldap.hooks.append(refusal := refused(NEW_PASSWORD, "not now"))
    confirm(bed)
    bed.run(5)
    bed.user("ann", "team-a", object="renamed", annotations={PAUSED_ANNOTATION: "true"}, **FLUX)
    bed.run(330, step=10)
    bed.lldap.hooks.remove(refusal)
    bed.run(330, step=10)
    assert (fates(bed, ["ann"]), access(bed)) == ("b", (False, set()))


def test_paused_object_keeps_its_account_although_its_namespace_may_no_longer_be_listed():
    bed = leaver()
    bed.lldap.hooks.append(refused(NEW_PASSWORD, "not now"))
    confirm(bed)
    bed.run(5)
    bed.user("ann", annotations={PAUSED_ANNOTATION: "true"}, **FLUX)
    bed.run(1)
    forbidden = status_answer(403, "Forbidden")
    bed.api_transport.before = lambda call: (
        forbidden if "/namespaces/team-a/lldapusers" in call.path else None
    )
    bed.run(620, step=10)
    assert fates(bed, ["ann"]) == "b"


def test_object_of_another_person_does_not_hold_off_a_deletion_that_was_meant_to_be_final():
    bed = leaver()
    confirm(bed)
    bed.run(5)
    bed.user("ann", email="another@example.org", annotations={PAUSED_ANNOTATION: "true"}, **FLUX)
    bed.run(620, step=10)
    assert fates(bed, ["ann"]) == "g"


def test_confirmation_names_the_paused_object_of_a_held_account_that_became_an_admin():
    bed = with_ann(others=3)
    delete(bed, ["ann", "p00", "p01"])
    bed.run(5)
    Directory(bed).add("ann", "lldap_admin")
    bed.user("ann", annotations={PAUSED_ANNOTATION: "true"})
    bed.run(20, step=10)
    said = " ".join(run_on(bed, "deletions", "--confirm", "ann").said.split())
    assert "the paused LldapUser team-a/ann would restore it" in said


def test_refused_deletion_of_a_locked_out_account_is_sent_once_for_each_retry(caplog):
    bed = leaver()
    confirm(bed)
    bed.lldap.hooks.append(refused("deleteUser", "not now"))
    bed.run(320, step=5)
    assert len(calls_of(bed, "deleteUser")) == caplog.text.count("has to wait") > 0


def test_object_that_the_informer_has_not_seen_yet_keeps_its_account(monkeypatch):
    bed = leaver()
    stall(bed, USER, monkeypatch)
    bed.user("ann", **FLUX)
    bed.run(320, step=5)
    assert (fates(bed, ["ann"]), access(bed)[0]) == ("b", True)


@pytest.mark.parametrize("fails", [False, True], ids=["usual", "failing lock-out"])
def test_attribute_that_waited_for_the_account_is_deleted_with_it(fails):
    bed = with_ann()
    bed.schema("room", deletionPolicy="Delete")
    bed.user("ann", attributes=[{"name": "room", "value": ["7"]}], **FLUX)
    bed.run(3)
    delete(bed, ["ann"], gap=3)
    bed.delete("LldapAttributeSchema", "user-room")
    bed.run(5)
    assert "room" in bed.operator.mirror.schema().user
    if fails:
        bed.lldap.hooks.append(refused(NEW_PASSWORD, "not now"))
    bed.run(330, step=5)
    assert (fates(bed, ["ann"]), "room" in bed.operator.mirror.schema().user) == ("g", False)


def test_entry_of_a_mass_deletion_is_not_deleted_directly_after_an_outage():
    bed = with_ann(others=3)
    delete(bed, ["ann", "p00", "p01"])
    bed.run(5)
    bed.clock.advance(8 * 86400)
    bed.start()
    bed.run(10)
    assert (fates(bed, ["ann"]), access(bed)) == ("b", (False, set()))


# --- an older lldap ----------------------------------------------------------------------------


@pytest.mark.parametrize("was_admin", [False, True])
def test_account_without_a_built_in_group_is_logged_out_of_an_older_lldap_too(was_admin):
    bed = leaver(is_before_0_6_4=True)
    if was_admin:
        Directory(bed).add("ann", "lldap_admin")
    (session,) = logged_in(bed, ["ann"])
    if was_admin:
        Directory(bed).remove("ann", "lldap_admin")
    bed.run(305, step=5)
    assert fates(bed, ["ann"]) == "g"
    Directory(bed).make_user("ann")
    assert session.rights() == "none"


def test_admin_is_logged_out_of_an_older_lldap_before_the_deletion():
    bed = leaver(is_before_0_6_4=True)
    Directory(bed).add("ann", "lldap_admin")
    (session,) = logged_in(bed, ["ann"])
    bed.run(290, step=5)
    assert (fates(bed, ["ann"]), session.rights()) == ("g", "none")


def test_admin_whose_earlier_lock_out_was_interrupted_is_logged_out_before_the_deletion():
    """ann has left lldap_admin, and her object is enabled and deleted before her logout."""
    bed = with_ann(is_before_0_6_4=True)
    Directory(bed).add("ann", "lldap_admin")
    (session,) = logged_in(bed, ["ann"])
    bed.lldap.hooks.append(refusal := refused(NEW_PASSWORD, "not now"))
    bed.user("ann", disabled=True, **FLUX)
    bed.run(3)
    bed.user("ann", disabled=False, **FLUX)
    bed.delete(USER, "ann")
    deliver_events(bed)
    bed.run(30, step=3)
    bed.lldap.hooks.remove(refusal)
    bed.run(700, step=10)
    assert (fates(bed, ["ann"]), session.rights()) == ("g", "none")


def test_next_account_with_the_name_of_a_directly_deleted_one_is_deleted_directly_too():
    bed = leaver()
    bed.run(305, step=5)
    bed.user("ann", **FLUX)
    bed.run(70, step=10)
    delete(bed, ["ann"], gap=3)
    bed.clear_logs()
    bed.run(305, step=5)
    assert (fates(bed, ["ann"]), bed.mutations()) == ("g", ["deleteUser"])


# --- an LldapUser that is disabled when it is deleted ------------------------------------------


def delete_disabled(bed, gap):
    bed.merge(USER, "ann", {"spec": {"disabled": True}})
    bed.run(gap)
    bed.delete(USER, "ann")


@pytest.mark.parametrize("gap", [0, 3])
@pytest.mark.parametrize("operation", [NEW_PASSWORD, "removeUserFromGroup"])
@pytest.mark.parametrize(
    ("tool", "is_older", "seconds"),
    [({}, False, 4), ({}, True, 4), (FLUX, False, 600)],
    ids=["kubectl", "kubectl and older", "Flux"],
)
def test_failing_lock_out_does_not_keep_a_disabled_account(tool, is_older, seconds, operation, gap):
    bed = with_ann(tool, is_before_0_6_4=is_older)
    bed.lldap.hooks.append(refused(operation, "not now"))
    delete_disabled(bed, gap)
    bed.run(seconds, step=seconds / 32)
    assert (fates(bed, ["ann"]), bed.exists(USER, "ann")) == ("g", False)


def test_failing_lock_out_does_not_outlast_the_deletion_delay():
    bed = with_ann({}, recycle_bin_seconds=0, deletion_delay_seconds=60)
    bed.lldap.hooks.append(refused(NEW_PASSWORD, "not now"))
    delete_disabled(bed, 3)
    bed.run(50, step=5)
    assert fates(bed, ["ann"]) == "k"
    bed.run(15, step=5)
    assert fates(bed, ["ann"]) == "g"


@both_releases
def test_recycle_bin_repeats_a_failed_lock_out_without_waiting_for_five_minutes(is_older):
    bed = with_ann(is_before_0_6_4=is_older)
    bed.lldap.hooks.append(refusal := refused(NEW_PASSWORD, "not now"))
    delete_disabled(bed, 3)
    bed.run(4)
    assert (fates(bed, ["ann"]), access(bed)) == ("b", (True, set()))
    bed.lldap.hooks.remove(refusal)
    bed.run(20)
    assert access(bed) == (False, set())
    bed.user("ann", groups=["staff"], **FLUX)
    bed.run(5)
    assert (bed.ready(USER, "ann"), access(bed)) == (("True", "Disabled"), (False, set()))


def test_restore_gives_no_group_back_that_a_failed_lock_out_had_left():
    bed = with_ann()
    bed.lldap.hooks.append(refusal := refused("removeUserFromGroup", "not now"))
    delete_disabled(bed, 0)
    bed.run(6)
    assert (fates(bed, ["ann"]), access(bed)[1]) == ("b", {"staff", "choir"})
    bed.lldap.hooks.remove(refusal)
    bed.run(60, step=3)
    bed.user("ann", groups=["staff"], disabled=False, **FLUX)
    bed.run(10)
    assert (fates(bed, ["ann"]), access(bed)) == ("k", (False, {"staff"}))


@pytest.mark.parametrize("operation", [NEW_PASSWORD, "removeUserFromGroup"])
def test_failed_lock_out_is_finished_despite_the_rate_limit_and_a_paused_object(operation):
    bed = with_ann()
    bed.start(max_deletions_per_minute=1)
    bed.lldap.hooks.append(refusal := refused(operation, "not now"))
    delete_disabled(bed, 0)
    bed.run(4)
    bed.lldap.hooks.remove(refusal)
    bed.user("ann", annotations={PAUSED_ANNOTATION: "true"}, **FLUX)
    bed.run(10)
    assert (fates(bed, ["ann"]), access(bed)) == ("b", (False, set()))


@both_releases
def test_disabled_admin_with_a_failing_lock_out_stays_only_for_a_logout(is_older):
    bed = with_ann(is_before_0_6_4=is_older)
    Directory(bed).add("ann", "lldap_admin")
    (session,) = logged_in(bed, ["ann"])
    bed.lldap.hooks.append(refusal := refused(NEW_PASSWORD, "not now"))
    delete_disabled(bed, 3)
    bed.run(600, step=10)
    assert fates(bed, ["ann"]) == ("b" if is_older else "g")
    bed.lldap.hooks.remove(refusal)
    bed.run(400, step=10)
    assert (fates(bed, ["ann"]), session.rights()) == ("g", "none")


def test_disabled_account_is_not_recycled_while_its_object_cannot_be_read():
    bed = with_ann()
    failure = status_answer(500, "InternalError")
    bed.api_transport.before = lambda call: (
        failure if call.method == "GET" and call.path.endswith("/lldapusers/ann") else None
    )
    bed.merge(USER, "ann", {"spec": {"disabled": True}})
    bed.delete(USER, "ann")
    bed.run(10)
    assert fates(bed, ["ann"]) == "k"
