"""Tests that an admin can undo common mistakes in the installation from docs/start.md.

A mistake may destroy at most one password, and the operator must announce that loss.
"""

import re
from contextlib import contextmanager

import pytest

from tests.docs.household import START
from tests.e2e.reallldap.bed import LldapAdmin
from tests.e2e.reallldap.startpage import (
    APPLY,
    DOCTOR,
    HOME,
    MARKS,
    OPERATOR,
    VALUES,
    after_the_start_page,
    copy_of,
    line_of_page,
)
from tests.support.bed import ADMIN_PASSWORD
from tests.support.docsetups import own_password
from tests.support.oneadmin import PAST_THE_DELAY, held, in_bin

pytestmark = MARKS
PERSON = "accounts/people/users/person5.yaml"
DAY = 86_400
FOLDERS = (
    "accounts",
    "accounts/auth",  # This folder contains only accounts/auth/users, so that is not listed.
    "accounts/people",
    "accounts/people/attribute-schemas",
    "accounts/people/groups",
    "accounts/people/users",
)


@pytest.fixture(scope="module")
def original(tmp_path_factory):
    with after_the_start_page(tmp_path_factory.mktemp("original")) as site:
        yield site


@pytest.fixture
def site(original, tmp_path):
    with copy_of(original, tmp_path) as site:
        yield site


@contextmanager
def nothing_is_lost(site):
    """Assert that lldap is unchanged after the block has made and reverted a mistake.

    The user bob is expected to be locked out, because a step of docs/start.md disables him.
    """
    before = site.accounts(), site.web_ui.identities(), site.profiles()
    yield
    site.wait(PAST_THE_DELAY)
    assert (site.accounts(), site.web_ui.identities(), site.profiles()) == before
    assert site.locked_out() == {"bob"}
    assert site.authelia_finds("alice")
    assert not in_bin(site)


def delete_and_revert(site, deletion, revert):
    """Run the deletion and its revert, and assert that no account changes, even in between."""
    site.edit("accounts/people/users/person20.yaml", groups=["wiki"])
    site.type(APPLY)
    with nothing_is_lost(site):
        before = site.accounts()
        assert "wiki" in site.groups("person20")
        for line in deletion:
            site.type(line)
        site.wait(PAST_THE_DELAY)
        assert site.accounts() == before
        assert site.authelia_finds("alice")
        if held(site):
            assert "kubectl lldap deletions" in site.type(DOCTOR, 1)
        site.type(revert)
    site.type(DOCTOR)


@pytest.mark.parametrize("folder", FOLDERS)
@pytest.mark.sampled(every=6, ci=6)
def test_deleting_and_reapplying_manifest_folder_leaves_lldap_unchanged(site, folder):
    assert set(site.type("find accounts -type d").split()) == {*FOLDERS, "accounts/auth/users"}
    delete_and_revert(site, [f"kubectl delete -R -f {folder} --wait=false"], APPLY)


def delete_person(site, seconds):
    site.type(f"kubectl delete -f {PERSON} --wait=false")
    assert "its password is destroyed at" in site.type(DOCTOR)
    assert "recycle bin: its password is destroyed at" in str(site.events.seen)
    site.wait(seconds)


def choose_password_again(site):
    assert site.locked_out() == {"bob", "person5"}
    assert site.login("person5", site.type("kubectl lldap password person5").strip()) == 200
    site.set_password("person5", own_password("person5"))


def test_reapplying_deleted_user_restores_account_but_not_password_after_deletion_delay(site):
    with nothing_is_lost(site):
        delete_person(site, 60)
        site.type(APPLY)
    with nothing_is_lost(site):
        delete_person(site, PAST_THE_DELAY)
        site.type(APPLY)
        choose_password_again(site)


def test_deleting_and_reapplying_group_manifest_keeps_all_members(site):
    deletion = "kubectl delete -f accounts/people/groups/family.yaml --wait=false"
    delete_and_revert(site, [deletion], APPLY)


def test_adopt_recovers_deleted_user_when_manifest_file_is_lost(site):
    def adopt_again():
        site.type(f"rm {PERSON}")
        return site.type("kubectl lldap adopt person5 --output accounts")

    with nothing_is_lost(site):
        delete_person(site, 60)
        adopt_again()
        site.type(APPLY)
    with nothing_is_lost(site):
        groups = sorted(site.groups("person5"))
        delete_person(site, PAST_THE_DELAY)
        assert "add the groups again" in adopt_again()
        site.edit(PERSON, groups=groups)
        site.type(APPLY)
        choose_password_again(site)


def test_mass_deletion_of_users_is_still_held_and_reversible_after_eight_days(site):
    """bob must stay locked out even though the reapplied manifest lacks `disabled: true`."""
    site.type("sed -i.old '/disabled: true/d' accounts/people/users/bob.yaml")
    with nothing_is_lost(site):
        site.type("kubectl delete -R -f accounts/people/users --wait=false")
        site.wait(8 * DAY)
        assert site.locked_out() == {"bob"}
        assert re.search("user bob of .* is held", site.type(DOCTOR, 1))
        site.type(APPLY)


def test_moving_users_to_wrong_namespace_and_back_leaves_accounts_unchanged(site):
    commit = (
        "cp -R accounts/people/users wrong",
        "sed -i.old 's/namespace: people/namespace: apps/' wrong/*.yaml",
        "kubectl apply --server-side -f wrong",
        "kubectl delete -f accounts/people/users --wait=false",
    )
    delete_and_revert(site, commit, f"{APPLY} && kubectl delete -f wrong --wait=false")


def test_deleting_and_recreating_namespace_of_users_leaves_accounts_unchanged(site):
    delete_and_revert(site, ["kubectl delete namespace people --wait=false"], line_of_page("&&"))


def test_accounts_survive_reinstall_after_operator_namespace_and_hash_key_are_deleted(site):
    with nothing_is_lost(site):
        key = site.stored(HOME, HOME, "hash-key")
        site.type(f"kubectl delete namespace {HOME} --wait=false", operator=False)
        site.wait()  # The operator's Pod keeps running briefly while the namespace terminates.
        site.clock.advance(PAST_THE_DELAY)
        assert site.authelia_finds("alice")
        site.type(line_of_page(f"create namespace {HOME}"), operator=False)
        site.install()
        assert site.stored(HOME, HOME, "hash-key") != key
    site.type(DOCTOR)


def test_plan_event_and_doctor_warn_when_last_admin_is_disabled(site):
    """The hold does not cover `disabled`, so only warnings can help.

    This mistake is likely if Authelia used to bind as `admin`, because docs/start.md says to
    disable Authelia's former account.
    """
    assert "former account, unless it is lldap's `admin`" in START.read_text()
    site.web_ui = LldapAdmin(site, OPERATOR, site.stored(HOME, HOME))
    for user in ("alice", "person3"):
        site.edit(f"accounts/people/users/{user}.yaml", groups=["family"])
    site.type(APPLY)
    with nothing_is_lost(site):
        site.edit("accounts/people/users/admin.yaml", disabled=True)
        plan = site.type(line_of_page("plan"), 1)
        assert re.search("^! admin .*no admin is left", plan, re.MULTILINE)
        site.type(APPLY)
        site.wait(PAST_THE_DELAY)
        assert "NoAdminLeft" in site.events.reasons()
        assert "docs/run/locked-out.md" in site.type(DOCTOR, 1)
        site.edit("accounts/people/users/admin.yaml", disabled=False)
        site.type(APPLY)
        site.web_ui = LldapAdmin(site, "admin", site.type("kubectl lldap password admin").strip())
        site.set_password("admin", ADMIN_PASSWORD)
        site.web_ui = LldapAdmin(site)  # The new password has ended the earlier session.
    site.type(DOCTOR)


def test_copying_authelia_manifest_for_second_application_keeps_authelia_working(site):
    with nothing_is_lost(site):
        rename = "s/authelia/nextcloud/; s/\\bauth\\b/apps/"
        site.type(f"sed '{rename}' accounts/auth/users/svc-authelia.yaml > accounts/copy.yaml")
        site.type(APPLY)
        site.wait(PAST_THE_DELAY)
        assert site.authelia_finds("alice")
        assert "allowedNamespaces" in site.type(DOCTOR, 1)
        site.type("kubectl delete -f accounts/copy.yaml")
        assert "svc-nextcloud" in site.type("kubectl lldap doctor"), "the account is retained"
        site.web_ui.delete_user("svc-nextcloud")


def test_helm_upgrade_without_setup_value_leaves_accounts_unchanged(site):
    with nothing_is_lost(site):
        before = site.accounts()
        site.upgrade(VALUES.replace("setup: one-admin\n", ""))
        site.wait(PAST_THE_DELAY)
        assert site.accounts() == before
        assert site.authelia_finds("alice")
        assert "LLDAP_VIRTUAL_GROUP_NAMESPACE" in site.type(DOCTOR, 1)
        site.upgrade(VALUES)
        (advice,) = re.findall("run `(.*)`", site.type(DOCTOR, 1))
        site.type(advice)
    site.type(DOCTOR)
