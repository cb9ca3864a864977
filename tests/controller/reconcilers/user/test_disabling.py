"""Tests how spec.disabled and spec.expiresAt revoke access, and how access is restored."""

import base64
import datetime

import pytest

from controller.configuration.values import Adoption
from sandbox.lldap.faults import ConnectionLostError, refuse
from tests.support.access import generate, password_in
from tests.support.bed import Bed
from tests.support.directory import Directory

FIRST = "the first password"
DISABLED, EXPIRED = ("True", "Disabled"), ("True", "Expired")


def alice(policy="Manage", namespace="", **spec):
    bed = Bed()
    bed.start(resync_seconds=0)
    if policy != "Generate":
        bed.secret("login", FIRST, namespace)
    bed.group("family", namespace)
    spec = {"groups": ["family"], "passwordSecretRef": {"name": "login"}, **spec}
    bed.user("alice", namespace, passwordPolicy=policy, **spec)
    bed.run(2)
    if policy == "Ignore":
        bed.lldap.set_password("alice", FIRST)
    return bed, Directory(bed)


def password(bed):
    secret = bed.admin.get("/api/v1/namespaces/team-a/secrets/login")
    return base64.b64decode(secret["data"]["password"]).decode()


def edit(bed, namespace="", **spec):
    bed.merge("LldapUser", "alice", {"spec": spec}, namespace)
    bed.run(2)


def notes(bed, reason):
    return [note for _, _, told, note in bed.events.seen if told == reason]


def in_seconds(bed, seconds):
    return (bed.clock.now() + datetime.timedelta(seconds=seconds)).isoformat()


@pytest.mark.parametrize("policy", ["Manage", "Generate", "InitialOnly", "Ignore"])
@pytest.mark.parametrize("spec", [{"disabled": True}, {"expiresAt": "2020-01-01"}], ids=str)
def test_lock_out_updates_password_modified_date_unless_policy_is_ignore(policy, spec):
    bed, directory = alice(policy)
    edit(bed, **spec)
    status = bed.get("LldapUser", "alice")["status"]
    in_lldap = directory.user("alice").columns["password_modified_date"]
    assert status["passwordRevokedDate"] == in_lldap
    assert status.get("passwordModifiedDate") == (None if policy == "Ignore" else in_lldap)


@pytest.mark.parametrize("policy", ["Manage", "Generate", "InitialOnly", "Ignore"])
def test_disabling_user_revokes_all_access_and_enabling_restores_access_in_spec(policy):
    bed, directory = alice(policy)
    old, uuid = password(bed), directory.uuid("alice")
    directory.make_group("club", "alice")
    edit(bed, disabled=True)
    assert bed.ready("LldapUser", "alice") == DISABLED
    assert bed.ready("LldapMembership", *bed.names("LldapMembership", "team-a")) == DISABLED
    assert (bed.login("alice", old), directory.user("alice").links) == (401, set())
    assert directory.user("alice").columns["mail"].endswith(".invalid")
    assert [note.rpartition(": ")[2] for note in notes(bed, "GroupsLost")] == ["club"]
    edit(bed, disabled=None)
    assert (directory.members("family"), directory.members("club")) == ({"alice"}, set())
    assert (directory.uuid("alice"), directory.user("alice").columns["mail"]) == (
        uuid,
        "alice@example.org",
    )
    managed = policy in {"Manage", "Generate"}
    assert (bed.login("alice", old) == 200) is (policy == "Manage")
    assert (bed.login("alice", password(bed)) == 200) is managed
    assert ("password was replaced" in bed.message("LldapUser", "alice")) is not managed
    assert len(notes(bed, "Enabled")) == 1


def test_account_created_disabled_gets_its_first_password_when_enabled():
    bed, _ = alice("InitialOnly", disabled=True)
    assert (bed.ready("LldapUser", "alice"), bed.login("alice", FIRST)) == (DISABLED, 401)
    edit(bed, disabled=False)
    assert bed.login("alice", FIRST) == 200


@pytest.mark.parametrize(
    "broken",
    [
        {"passwordSecretRef": {"name": "missing"}},
        {"attributes": [{"name": "no-schema", "value": ["x"]}]},
        {"attributes": [{"name": "avatar", "value": ["no picture"]}]},
        {"email": "bob@by-hand.example"},
    ],
)
@pytest.mark.parametrize("taken", [{"groups": []}, {"disabled": True}])
def test_access_is_revoked_even_if_another_spec_field_cannot_be_applied(broken, taken):
    bed, directory = alice()
    directory.make_user("bob")
    edit(bed, **broken, **taken)
    assert directory.members("family") == set()
    assert bed.login("alice", FIRST) == (401 if "disabled" in taken else 200)


def test_password_and_group_given_to_disabled_account_are_revoked_within_a_minute():
    bed, directory = alice(disabled=True)
    bed.lldap.set_password("alice", "her own again")
    directory.add("alice", "family")
    bed.run(60)
    assert (bed.login("alice", "her own again"), directory.members("family")) == (401, set())


@pytest.mark.parametrize("disabled", [False, True])
def test_lock_out_check_sends_few_requests_and_none_without_disabled_accounts(disabled):
    bed = Bed()
    # Turn polling off, because polls would replace the periodic check of disabled accounts.
    bed.start(poll_seconds=0)
    for number in range(12):
        bed.user(f"user{number}", disabled=disabled)
    bed.settle()
    bed.clear_logs()
    bed.run(60)
    assert len(bed.operations()) in ({1, 2, 3} if disabled else {0})


@pytest.mark.parametrize(
    ("policy", "event"), [("Manage", "SessionsEnded"), ("Ignore", "SessionsRemain")]
)
def test_leaving_admin_group_of_older_lldap_ends_sessions_or_warns_that_they_remain(policy, event):
    bed, _ = alice(policy, "lldap-system", groups=["lldap_admin"])
    bed.lldap.is_before_0_6_4 = True
    edit(bed, "lldap-system", groups=[])
    assert len(notes(bed, event)) == 1
    assert bed.login("alice", FIRST) == 200
    bed.delete("LldapUser", "alice", "lldap-system")
    bed.settle_deletions()
    assert sum("logout" in each for each in bed.operations()) == 1


@pytest.mark.parametrize("kind", ["LldapUser", "LldapMembership"])
def test_access_ends_at_expires_at_and_returns_when_expires_at_is_extended(kind):
    bed, directory = alice(groups=[])
    bed.membership("alice", "family", name="alice")
    bed.merge(kind, "alice", {"spec": {"expiresAt": in_seconds(bed, 9002)}})
    bed.run(9000, step=500)
    assert directory.members("family") == {"alice"}
    bed.run(3)
    assert (bed.ready(kind, "alice"), directory.members("family")) == (EXPIRED, set())
    bed.merge(kind, "alice", {"spec": {"expiresAt": "9999-12-31"}})
    bed.run(2)
    assert (directory.members("family"), bed.login("alice", FIRST)) == ({"alice"}, 200)


def test_user_that_expired_during_operator_downtime_loses_groups_before_other_work():
    bed, _ = alice()
    edit(bed, expiresAt=in_seconds(bed, 30))
    bed.user("aaron")
    bed.group("new")
    bed.clock.advance(60)
    bed.clear_logs()
    bed.start()
    bed.settle()
    assert bed.mutations()[0] == "removeUserFromGroup"


@pytest.mark.parametrize("restart", [False, True])
def test_user_that_expires_while_lldap_is_down_is_not_ready(restart):
    bed, _ = alice()
    edit(bed, expiresAt=in_seconds(bed, 10))
    bed.lldap.hooks.append(refuse)
    if restart:
        bed.start()
    bed.run(12)
    assert bed.ready("LldapUser", "alice") == ("False", "LldapUnavailable")


def test_lock_out_revokes_password_set_in_same_second_as_account_creation():
    bed = Bed(whole_seconds=True, is_before_0_6_4=True, adoption=Adoption.IF_UNPRIVILEGED)
    Directory(bed).make_user("alice")
    bed.secret("login", FIRST)
    spec = {"passwordPolicy": "InitialOnly", "passwordSecretRef": {"name": "login"}}
    bed.user("alice", disabled=True, **spec)
    bed.run(3)
    assert bed.ready("LldapUser", "alice") == DISABLED
    assert bed.login("alice", "alice's own password") == 401


def test_password_set_in_same_second_as_lock_out_is_revoked():
    bed = Bed(whole_seconds=True, is_before_0_6_4=True)
    bed.user("alice", disabled=True)
    bed.settle()
    assert bed.ready("LldapUser", "alice") == ("False", "Progressing")
    bed.lldap.set_password("alice", "her own again")
    bed.run(5)
    assert (bed.ready("LldapUser", "alice"), bed.login("alice", "her own again")) == (DISABLED, 401)


def test_adopted_account_joins_no_group_while_old_password_survives_failed_lock_out():
    def lose_passwords(call, forward):
        if "/register/" in call.operation:
            raise ConnectionLostError(sent=False)
        return forward(call)

    bed = Bed(adoption=Adoption.IF_UNPRIVILEGED)
    directory = Directory(bed)
    directory.make_user("alice")
    bed.group("family")
    spec = {"passwordPolicy": "Manage", "passwordSecretRef": {"name": "login"}}
    bed.user("alice", groups=["family"], **spec)
    bed.run(2)
    bed.lldap.hooks.append(lose_passwords)
    edit(bed, disabled=True)
    edit(bed, disabled=None)
    bed.lldap.hooks.remove(lose_passwords)
    bed.run(60)
    assert (bed.login("alice", "alice's own password"), directory.members("family")) == (200, set())
    bed.secret("login", FIRST)
    bed.run(2)
    assert (bed.login("alice", FIRST), directory.members("family")) == (200, {"alice"})


def test_dry_run_of_disabling_admin_lists_the_built_in_group_and_the_lock_out():
    bed, directory = alice()
    directory.add("alice", "lldap_admin")
    bed.annotate("LldapUser", "alice", "dry-run")
    edit(bed, disabled=True)
    message = bed.message("LldapUser", "alice")
    assert "take alice out of lldap_admin; take alice out of family; disable user alice" in message


def test_status_lists_lost_groups_until_account_rejoins_or_reconcile_at_is_set():
    bed, directory = alice()
    directory.make_group("club", "alice")
    directory.make_group("finance", "alice")
    edit(bed, disabled=True)
    edit(bed, disabled=None)
    assert "it left club, finance" in bed.message("LldapUser", "alice")
    directory.add("alice", "club")
    bed.start()
    bed.settle()
    assert bed.get("LldapUser", "alice")["status"]["lostGroups"] == ["finance"]
    bed.annotate("LldapUser", "alice", "reconcile-at", "seen")
    bed.settle()
    assert "lostGroups" not in bed.get("LldapUser", "alice")["status"]


def test_account_restored_before_its_lock_out_is_confirmed_gets_a_new_password():
    bed = Bed(
        whole_seconds=True, is_before_0_6_4=True, deletion_delay_seconds=0, recycle_bin_seconds=3600
    )
    bed.user("wiki", **generate("wiki"))
    bed.run(3)
    old = password_in(bed, "wiki")
    bed.delete("LldapUser", "wiki")
    # With dates in whole seconds, as on MariaDB, the lock-out is confirmed only a second later.
    bed.until(lambda: bed.login("wiki", old) != 200)
    bed.user("wiki", **generate("wiki"))
    bed.run(5)
    assert bed.login("wiki", old) != 200
    assert bed.login("wiki", password_in(bed, "wiki")) == 200
