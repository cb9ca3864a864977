"""A generated Secret lives as long as its account; test_deletion_table has the deletions."""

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
def test_a_secret_that_a_person_took_over_is_not_deleted_with_the_account(bed):
    bed.merge("LldapUser", "forum", {"spec": {"passwordPolicy": "Manage"}})
    bed.secret("login", "chosen by a person")
    bed.until(lambda: bed.login("forum", "chosen by a person") == 200)
    delete(bed, "LldapUser", "forum")
    bed.settle()
    assert not Directory(bed).has_user("forum")
    assert password_in(bed, "login") == "chosen by a person"


def test_a_restored_secret_keeps_its_password_and_still_goes_with_the_account(bed, password):
    bed.stop()
    restore(bed)
    bed.start()
    becomes(bed, "LldapUser", "forum")
    assert password_in(bed, "login") == password
    assert bed.login("forum", password) == 200
    delete(bed, "LldapUser", "forum")
    assert not bed.exists("Secret", "login")


def test_a_rotated_secret_has_the_labels_and_annotations_of_the_template(bed, password):
    template = {"labels": {"reload": "yes"}, "annotations": {"example.org/copy-to": "web"}}
    joins(bed, "forum", [], **generate("login"), secretTemplate=template)
    bed.delete("Secret", "login")
    bed.until(lambda: bed.login("forum", password) == 401)
    metadata = bed.get("Secret", "login")["metadata"]
    assert all(metadata[part].items() >= template[part].items() for part in template)
    assert bed.login("forum", password_in(bed, "login")) == 200


def test_the_password_moves_along_to_a_new_name_and_back(bed, password):
    bed.clear_logs()
    for name in ("ldap-login", "login"):
        joins(bed, "forum", [], **generate(name))
        assert password_in(bed, name) == password
        bed.until(lambda name=name: bed.names("Secret", "team-a") == [name])
    assert bed.mutations() == []


def test_a_first_password_survives_a_restore_and_its_secret_goes_when_it_is_changed(bed):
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
