"""Checks which warnings an admin gets, with the README's installation and the setup for one admin.

The API server, kubectl and lldap are real.
"""

from datetime import UTC, datetime, timedelta

import pytest

from controller.ownership.recyclestate import format_time
from tests.e2e.reallldap.admin import APPLY, Admin, admin_of_new_cluster, needs_lldap
from tests.support.manifestfiles import group, membership, secret, user
from tests.support.manygroups import person_with_grants

pytestmark = [needs_lldap, pytest.mark.slow, pytest.mark.envtest]


@pytest.fixture(scope="module", params=[Admin.install_as_in_readme, Admin.install_for_one_admin])
def admin(request, tmp_path_factory):
    with admin_of_new_cluster(tmp_path_factory.mktemp("admin")) as admin:
        request.param(admin)
        yield admin


def person_with_password(name, secret_name):
    password = secret(secret_name, stringData={"password": f"the password of {name}"})
    password["metadata"]["namespace"] = "people"
    reference = {"name": secret_name}
    return password, user(name, "people", passwordPolicy="Manage", passwordSecretRef=reference)


def test_membership_in_included_group_expires_without_a_warning(admin):
    teams = [group(name, "people") for name in ("sales", "support")]
    staff = group("everybody", "people", includeGroups=["sales", "support"])
    admin.apply(*teams, staff, user("emma", "people", groups=["support"]))
    admin.save(membership("emma", "sales", "people", expiresAt="2999-01-01"))
    assert "will stay" not in admin.plan()
    admin.type(f"{APPLY} files.yaml")
    admin.wait_for_members("sales", "emma")
    admin.type("kubectl wait --for=condition=Ready --timeout=60s -f files.yaml")
    assert "will stay" not in admin.type("kubectl -n people describe lldapmembership emma-sales")
    end = format_time(datetime.now(UTC) + timedelta(seconds=2))
    admin.save(membership("emma", "sales", "people", expiresAt=end))
    admin.type(f"{APPLY} files.yaml")
    admin.wait_for_members("sales")
    admin.wait_for_members("everybody", "emma")


def test_copied_file_gets_a_warning_until_each_person_has_a_secret(admin):
    shared = "lea, max read the same key password of Secret people/lea-password"

    def apply(name, secret_name):
        admin.save(*person_with_password(name, secret_name))
        planned = admin.plan()
        admin.type(f"{APPLY} files.yaml")
        admin.type(f"kubectl -n people wait --for=condition=Ready --timeout=60s lldapuser/{name}")
        return planned, admin.doctor()

    assert not any(shared in said for said in apply("lea", "lea-password"))
    assert all(shared in said for said in apply("max", "lea-password"))
    assert not any(shared in said for said in apply("max", "max-password"))


def test_plan_works_beside_a_person_in_60_groups(admin):
    admin.save(*person_with_grants(60, "people"))
    admin.type(f"{APPLY} files.yaml")
    admin.wait_for_members("app-059", "ann")
    admin.save(user("bob", "people"))
    assert "+ bob create" in " ".join(admin.plan().split())
