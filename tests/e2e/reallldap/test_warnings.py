"""Checks which warnings an admin gets, with the README's installation and the setup for one admin.

The API server, kubectl and lldap are real.
"""

from datetime import UTC, datetime, timedelta

import pytest

from controller.ownership.recyclestate import format_time
from tests.e2e.reallldap.admin import APPLY, Admin, admin_of_new_cluster
from tests.e2e.reallldap.servers import needs_newest
from tests.support.manifestfiles import group, membership, user
from tests.support.manygroups import person_with_grants

pytestmark = [needs_newest, pytest.mark.slow, pytest.mark.envtest]


@pytest.fixture(scope="module", params=[Admin.install_as_in_readme, Admin.install_for_one_admin])
def admin(request, tmp_path_factory):
    with admin_of_new_cluster(tmp_path_factory.mktemp("admin")) as admin:
        request.param(admin)
        yield admin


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


def test_plan_works_beside_a_person_in_60_groups(admin):
    admin.save(*person_with_grants(60, "people"))
    admin.type(f"{APPLY} files.yaml")
    admin.wait_for_members("app-059", "ann")
    admin.save(user("bob", "people"))
    assert "+ bob create" in " ".join(admin.plan().split())
