"""Tests that an admin hears of a mistaken deletion, and that the manual's emergency steps work.

The operator runs as a process with the default settings, on a real API server and a real lldap.
"""

import itertools
import re
import sqlite3
from contextlib import ExitStack, closing
from urllib.parse import urlsplit

import pytest

from tests.e2e.reallldap.installation import SECONDS, Installation
from tests.e2e.reallldap.people import OWN, USER
from tests.e2e.reallldap.servers import VERSIONS, needs_servers
from tests.support.backups import force_delete
from tests.support.envtest import end_namespace, wait_until
from tests.support.household import ADMINS

pytestmark = [needs_servers, pytest.mark.envtest, pytest.mark.slow]

# `Installation` turns off polls and resyncs, and does not log in JSON as a Pod does.
DEFAULTS = {"RESYNC_SECONDS": "600", "LOG_FORMAT": "json"}
_numbers = itertools.count(1)


@pytest.fixture(scope="module")
def site(installed_plane, tmp_path_factory):
    with ExitStack() as stack:
        folder = tmp_path_factory.mktemp("site")
        site = Installation(stack, installed_plane, VERSIONS[-1], folder, **DEFAULTS)
        with installed_plane.namespace_controller():
            yield site


@pytest.fixture
def people(site, installed_plane):
    """Give the test its own namespace, and yield four usernames that no other test uses."""
    site.home = name = f"firm{next(_numbers)}"
    create_namespace(site)
    yield [f"{name}-{each}" for each in ("ann", "bob", "cy", "dee")]
    end_namespace(installed_plane, name)


def create_namespace(site):
    site.admin.post("/api/v1/namespaces", {"metadata": {"name": site.home}})


def delete_namespace(site):
    site.admin.delete(f"/api/v1/namespaces/{site.home}")

    def is_gone():
        found = site.admin.get("/api/v1/namespaces")["items"]
        return site.home not in {each["metadata"]["name"] for each in found}

    wait_until(is_gone, "the namespace is gone", SECONDS)


def apply(site, names, **spec):
    for name in names:
        site.user(name, **spec)
    for name in names:
        site.wait(USER, name)


def delete(site, names):
    for name in names:
        site.delete(USER, name)


def wait_until_gone(site, names):
    wait_until(lambda: not any(site.exists(USER, each) for each in names), "they go", SECONDS)


def metric(site, name):
    found = re.search(rf"^lldap_operator_{name} (.*)", site.operator.scrape(), re.MULTILINE)
    return found and float(found[1])


def logged(site, phrase):
    lines = site.operator.text().splitlines()
    return [each for each in lines if phrase in each and f"{site.home}/" in each]


def doctor(site):
    return site.command("doctor", "--timeout", "1")[1]


# --- LldapOperatorDeletionsDelayed ---------------------------------------------------------------


@pytest.mark.parametrize("what", ["objects", "namespace"])
def test_mass_deletion_is_reported_until_it_is_undone_or_confirmed(site, people, what):
    apply(site, people)
    site.set_password(people[0], OWN)
    if what == "namespace":
        delete_namespace(site)
        create_namespace(site)
    else:
        delete(site, people)
        wait_until_gone(site, people)
    assert metric(site, "delayed_deletions") == len(people)
    assert len(logged(site, "DeletionDelayed")) == 1
    if what == "objects":
        wait_until(lambda: all(site.notes(each, "Recycled") for each in people), "the events")
        wait_until(lambda: any(site.notes(e, "DeletionDelayed") for e in people), "the Warning")
        assert sum(len(site.notes(each, "DeletionDelayed")) for each in people) == 1
    assert re.search(rf"ACTION +deletion delay: in \d+ \w+, .*user {people[0]}", doctor(site))

    site.set_password(people[-1], OWN)
    apply(site, people[:-1])
    assert site.binds(people[0], OWN)
    assert site.command("deletions", "--confirm-all")[0] == 0
    wait_until(lambda: not site.binds(people[-1], OWN), "the leaver is locked out", SECONDS)
    assert site.binds(people[0], OWN)
    assert metric(site, "delayed_deletions") == 0
    assert "deletion delay:" not in doctor(site)


def test_admin_from_the_web_ui_gets_her_groups_back_and_stays_protected(site, people):
    admin, staff = people[0], f"{site.home}-staff"

    def groups(name):
        query = "query($u: String!) {user(userId: $u) {groups {displayName}}}"
        return {each["displayName"] for each in site.by_hand.ask(query, u=name)["user"]["groups"]}

    site.group(staff)
    apply(site, people, groups=[staff])
    site.set_password(admin, OWN)
    site.by_hand.add(admin, ADMINS)
    delete(site, people)
    site.delete("LldapGroup", staff)
    wait_until_gone(site, people)
    wait_until(lambda: not site.exists("LldapGroup", staff), "the LldapGroup goes", SECONDS)

    site.group(staff)
    apply(site, people, groups=[staff])
    wait_until(lambda: staff in groups(admin), "the admin is back in her group", SECONDS)
    site.edit(USER, admin, "ProtectedAccount", displayName="An admin again")
    assert groups(admin) == {staff, "lldap_admin"}
    assert site.binds(admin, OWN)


# --- LldapOperatorDeletionsWaiting ---------------------------------------------------------------


def test_final_deletion_that_waits_for_the_rate_limit_is_stopped_by_retain(site, people):
    """Two of four objects are deleted, which is no mass deletion. The limit lets only one pass."""
    apply(site, people)
    for name in people[:2]:
        site.set_password(name, OWN)
    with site.configured(LLDAP_MAX_DELETIONS_PER_MINUTE="1"):
        delete(site, people[:2])
        wait_until(lambda: metric(site, "deletions_waiting") == 1, "one waits", SECONDS)
        wait_until(lambda: len(site.names(USER, site.home)) == 3, "the other goes", SECONDS)
        (saved,) = (each for each in people[:2] if site.exists(USER, each))
        site.operator.kill()
        site.merge(USER, saved, {"spec": {"deletionPolicy": "Retain"}})
    wait_until_gone(site, [saved])
    apply(site, people)
    assert site.binds(saved, OWN)
    site.edit(USER, saved, "Disabled", disabled=True)
    assert not site.binds(saved, OWN)


# --- LldapOperatorLeftInLldap --------------------------------------------------------------------


def test_log_and_doctor_name_the_admin_that_a_deleted_namespace_left(site, people):
    admin = people[0]
    apply(site, [admin])
    site.by_hand.add(admin, ADMINS)
    delete_namespace(site)
    (line,) = logged(site, "LeftAlone")
    assert f"user {admin} stays in lldap" in line
    assert re.search(rf"ACTION .*can still log in: .*{admin}", doctor(site))


# --- An older database brings back old access ----------------------------------------------------


def test_leaver_who_was_adopted_after_the_backup_is_locked_out_by_a_new_invitation(site, people):
    leaver = people[0]
    invite = ("export", "--invite", "--user", leaver, "--for", f"{site.home}/{leaver}")
    site.by_hand.make_user(leaver)
    site.set_password(leaver, OWN)
    path = urlsplit(site.server.database_url).path
    with closing(sqlite3.connect(":memory:")) as backup:
        with closing(sqlite3.connect(path)) as database:
            database.backup(backup)
        assert site.command(*invite)[0] == 0
        site.user(leaver, disabled=True)
        site.wait(USER, leaver, "Disabled")
        site.operator.kill()
        site.server.stop()
        force_delete(site, USER, leaver)
        with closing(sqlite3.connect(path)) as database:
            backup.backup(database)
    site.server.restart()
    site.user(leaver, disabled=True)
    site.operator = site.start("new cluster")
    site.wait(USER, leaver, "NotAdopted")
    assert site.binds(leaver, OWN)
    assert re.search(rf"ACTION +LldapUser {site.home}/{leaver}", doctor(site))
    assert " ".join(invite) in site.message(USER, leaver)

    assert site.command(*invite)[0] == 0
    site.wait(USER, leaver, "Disabled")
    assert not site.binds(leaver, OWN)
