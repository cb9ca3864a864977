"""Tests deletions that have to wait, and the warnings about access that remains afterwards."""

import pytest

from controller.api.names import SUCCESSOR_ANNOTATION
from controller.configuration.values import Adoption
from sandbox.lldap.faults import ConnectionLostError
from tests.support.access import generate, groups_of, joins, make_groups, password_in, warnings
from tests.support.directory import Directory
from tests.support.lifecycle import VIRTUAL, becomes, goes

ADMINS = "default--lldap-admin"
NO_PASSWORD = "warn that user dana gets no new password"


@pytest.fixture
def bed(installed_bed):
    return installed_bed


def allow(bed, group):
    bed.until(lambda: bed.exists("LldapGroup", group, VIRTUAL))
    bed.merge("LldapGroup", group, {"spec": {"allowedNamespaces": ["team-a"]}}, VIRTUAL)


@pytest.mark.parametrize("annotation", ["paused", "dry-run"])
def test_admin_deletion_waits_while_admin_group_is_paused_or_in_dry_run(bed, annotation):
    allow(bed, ADMINS)
    joins(bed, "carol", [])
    Directory(bed).add("carol", "lldap_admin")
    bed.annotate("LldapGroup", ADMINS, annotation, namespace=VIRTUAL)
    bed.until(lambda: bed.ready("LldapGroup", ADMINS, VIRTUAL)[1] in {"Paused", "DryRun"})
    bed.delete("LldapUser", "carol")
    bed.until(lambda: bed.ready("LldapUser", "carol") == ("False", "Deleting"))
    assert ADMINS in bed.message("LldapUser", "carol")
    bed.annotate("LldapGroup", ADMINS, annotation, None, VIRTUAL)
    goes(bed, "LldapUser", "carol")
    assert not Directory(bed).has_user("carol")
    assert not warnings(bed, "LeftAlone")


@pytest.mark.parametrize("has_secret", [True, False])
def test_switching_to_retain_during_deletion_restores_password_or_warns(bed, has_secret):
    def lose_deletions(call, forward):
        if call.operation == "deleteUser":
            raise ConnectionLostError(sent=False)
        return forward(call)

    allow(bed, ADMINS)
    joins(bed, "wiki", ["lldap_admin"], **(generate("wiki") if has_secret else {}))
    bed.lldap.hooks.append(lose_deletions)
    bed.delete("LldapUser", "wiki")
    bed.until(lambda: bed.ready("LldapUser", "wiki") == ("False", "LldapUnavailable"))
    before = has_secret and password_in(bed, "wiki")
    bed.annotate("LldapUser", "wiki", "dry-run")
    bed.merge("LldapUser", "wiki", {"spec": {"deletionPolicy": "Retain"}})
    bed.lldap.hooks.clear()
    words = "set the password from the Secret" if has_secret else "gets no new password"
    bed.until(lambda: words in bed.message("LldapUser", "wiki"))
    bed.annotate("LldapUser", "wiki", "dry-run", None)
    goes(bed, "LldapUser", "wiki")
    if has_secret:
        assert password_in(bed, "wiki") == before
        assert bed.login("wiki", password_in(bed, "wiki")) == 200
    assert any("replaced its password" in each for each in warnings(bed, "Retained")) != has_secret


def test_deleting_disabled_user_removes_retained_account_from_newly_added_group(bed):
    Directory(bed).make_group("vpn")
    bed.user("dana", disabled=True, deletionPolicy="Retain")
    bed.until(lambda: bed.ready("LldapUser", "dana") == ("True", "Disabled"))
    Directory(bed).add("dana", "vpn")
    bed.delete("LldapUser", "dana")
    goes(bed, "LldapUser", "dana")
    assert groups_of(bed, "dana") == set()


@pytest.mark.parametrize("is_taken", [True, False])
def test_retained_account_enabled_during_deletion_stays_disabled_if_email_is_taken(bed, is_taken):
    bed.user("erin", email="erin@example.com")
    bed.user("dana", disabled=True, deletionPolicy="Retain")
    bed.until(lambda: bed.ready("LldapUser", "dana") == ("True", "Disabled"))
    becomes(bed, "LldapUser", "erin")
    bed.annotate("LldapUser", "dana", "paused")
    bed.until(lambda: bed.ready("LldapUser", "dana")[1] == "Paused")
    email = "erin@example.com" if is_taken else "dana@example.com"
    bed.merge("LldapUser", "dana", {"spec": {"disabled": False, "email": email}})
    bed.delete("LldapUser", "dana")
    bed.annotate("LldapUser", "dana", "paused", None)
    goes(bed, "LldapUser", "dana")
    assert (email in Directory(bed).user("dana").columns.values()) != is_taken
    said = " ".join(warnings(bed, "Retained"))
    assert ("still disabled, because user erin has its e-mail address" in said) == is_taken


@pytest.mark.parametrize(
    ("policy", "has_secret", "words"),
    [
        ("Generate", False, "make a new password and its Secret"),
        ("Manage", True, "set the password from the Secret"),
        ("Generate", True, NO_PASSWORD),
        ("Manage", False, NO_PASSWORD),
        ("GenerateOnce", False, NO_PASSWORD),
    ],
)
def test_dry_run_predicts_password_change_when_user_is_enabled_and_deleted_together(
    bed, policy, has_secret, words
):
    if has_secret:
        bed.secret("dana", "a password in a Secret")
    spec = {"passwordPolicy": policy, "passwordSecretRef": {"name": "dana"}}
    bed.user("dana", disabled=True, deletionPolicy="Retain", **spec)
    bed.until(lambda: bed.ready("LldapUser", "dana") == ("True", "Disabled"))
    bed.annotate("LldapUser", "dana", "dry-run")
    bed.merge("LldapUser", "dana", {"spec": {"disabled": False}})
    bed.delete("LldapUser", "dana")
    bed.until(lambda: words in bed.message("LldapUser", "dana"))
    bed.annotate("LldapUser", "dana", "dry-run", None)
    goes(bed, "LldapUser", "dana")
    logs_in = bed.exists("Secret", "dana") and bed.login("dana", password_in(bed, "dana")) == 200
    was_warned = any("replaced its password" in each for each in warnings(bed, "Retained"))
    assert (logs_in, was_warned) == (words != NO_PASSWORD, words == NO_PASSWORD)


def test_schema_deletion_waits_while_identical_schema_is_paused(bed):
    bed.schema("room", deletionPolicy="Delete")
    becomes(bed, "LldapAttributeSchema", "user-room")
    spec = bed.get("LldapAttributeSchema", "user-room")["spec"]
    bed.clock.advance(2)
    bed.apply("LldapAttributeSchema", "x", spec)
    bed.annotate("LldapAttributeSchema", "x", "paused")
    bed.delete("LldapAttributeSchema", "user-room")
    bed.until(lambda: bed.ready("LldapAttributeSchema", "user-room") == ("False", "Deleting"))
    bed.annotate("LldapAttributeSchema", "x", "paused", None)
    goes(bed, "LldapAttributeSchema", "user-room")
    assert "deleteUserAttribute" not in bed.mutations()


@pytest.mark.parametrize("spec", [{}, {"deletionPolicy": "Retain"}], ids=["adopted", "retained"])
def test_retained_group_warns_that_include_groups_no_longer_applies(bed, spec):
    Directory(bed).make_group("vpn")
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    make_groups(bed, "team")
    make_groups(bed, "vpn", includeGroups=["team"], **spec)
    joins(bed, "ana", ["team"])
    bed.until(lambda: groups_of(bed, "ana") == {"team", "vpn"})
    bed.delete("LldapGroup", "vpn")
    goes(bed, "LldapGroup", "vpn")
    (warning,) = set(warnings(bed, "Retained"))
    assert "group vpn stays in lldap with its members: ana" in warning
    assert "even when they leave team" in warning


@pytest.mark.parametrize(
    ("successor", "advice"),
    [
        ("elsewhere/ana", "It is kept for LldapUser elsewhere/ana, so create that object. Only if"),
        ("ana", "To end that, apply the object again"),
    ],
    ids=["another object", "the object itself"],
)
def test_retained_user_advises_creating_the_successor_before_a_lock_out(bed, successor, advice):
    joins(bed, "ana", [], deletionPolicy="Retain", expiresAt="2999-01-01")
    bed.annotate("LldapUser", "ana", SUCCESSOR_ANNOTATION, successor)
    bed.delete("LldapUser", "ana")
    goes(bed, "LldapUser", "ana")
    (warning,) = set(warnings(bed, "Retained"))
    assert advice in warning


def test_retained_user_and_membership_warn_that_expires_at_no_longer_applies(bed):
    spec = {"deletionPolicy": "Retain", "expiresAt": "2999-01-01"}
    make_groups(bed, "oncall")
    joins(bed, "ana", [], **spec)
    bed.membership("ana", "oncall", **spec)
    becomes(bed, "LldapMembership", "ana-oncall")
    for kind, name in (("LldapMembership", "ana-oncall"), ("LldapUser", "ana")):
        bed.delete(kind, name)
        goes(bed, kind, name)
    said = set(warnings(bed, "Retained"))
    assert len(said) == 2
    assert all("no longer expires at 2999-01-01" in each for each in said)
