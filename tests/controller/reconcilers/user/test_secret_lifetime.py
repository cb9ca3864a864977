"""Tests that a generated Secret follows its account through restores, rotations and renames.

test_deletion_table.py tests the effect of each deletionPolicy on the Secret.
"""

import pytest

from tests.support.access import generate, joins, password_in
from tests.support.backups import restore
from tests.support.directory import Directory
from tests.support.lifecycle import becomes, delete


@pytest.fixture
def bed(installed_bed):
    return installed_bed


@pytest.fixture
def password(bed):
    joins(bed, "forum", [], **generate("login"))
    return password_in(bed, "login")


@pytest.mark.usefixtures("password")
def test_generated_secret_replaced_by_a_person_is_not_deleted_with_the_account(bed):
    bed.merge("LldapUser", "forum", {"spec": {"passwordPolicy": "Manage"}})
    bed.secret("login", "chosen by a person")
    bed.until(lambda: bed.login("forum", "chosen by a person") == 200)
    delete(bed, "LldapUser", "forum")
    bed.settle()
    assert not Directory(bed).has_user("forum")
    assert password_in(bed, "login") == "chosen by a person"


def test_restored_secret_keeps_its_password_and_is_deleted_with_the_account(bed, password):
    bed.stop()
    restore(bed)
    bed.start()
    becomes(bed, "LldapUser", "forum")
    assert password_in(bed, "login") == password
    assert bed.login("forum", password) == 200
    delete(bed, "LldapUser", "forum")
    assert not bed.exists("Secret", "login")


def test_rotated_secret_has_labels_and_annotations_of_secret_template(bed, password):
    template = {"labels": {"reload": "yes"}, "annotations": {"example.org/copy-to": "web"}}
    joins(bed, "forum", [], **generate("login"), secretTemplate=template)
    bed.delete("Secret", "login")
    bed.until(lambda: bed.login("forum", password) == 401)
    metadata = bed.get("Secret", "login")["metadata"]
    assert all(metadata[part].items() >= template[part].items() for part in template)
    assert bed.login("forum", password_in(bed, "login")) == 200


def test_changing_secret_name_moves_the_password_and_deletes_the_old_secret(bed, password):
    bed.clear_logs()
    for name in ("ldap-login", "login"):
        joins(bed, "forum", [], **generate(name))
        assert password_in(bed, name) == password
        bed.until(lambda name=name: bed.names("Secret", "team-a") == [name])
    assert bed.mutations() == []


def test_first_password_survives_restore_and_secret_is_deleted_after_password_change(bed):
    joins(bed, "dana", [], **generate("login") | {"passwordPolicy": "GenerateOnce"})
    first = password_in(bed, "login")
    bed.annotate("LldapUser", "dana", "reset-password-at", "today")
    bed.until(lambda: "PasswordReset" in bed.events.reasons())
    second = password_in(bed, "login")
    bed.stop()
    restore(bed)
    bed.start()
    becomes(bed, "LldapUser", "dana")
    assert (bed.login("dana", first), bed.login("dana", second)) == (401, 200)
    bed.lldap.set_password("dana", "her own password")
    bed.annotate("LldapUser", "dana", "reconcile-at", "now")
    bed.until(lambda: not bed.exists("Secret", "login"))
    assert bed.login("dana", "her own password") == 200
