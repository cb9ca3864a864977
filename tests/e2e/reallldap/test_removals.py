"""Takes a group out of a file in several ways, and follows the advice if the access stays.

The API server, kubectl and lldap are real. The first test has the README's installation and no
plugin, and the second has the setup for one admin.
"""

import re

import pytest
import yaml

from tests.e2e.reallldap.admin import admin_of_new_cluster
from tests.e2e.reallldap.servers import needs_newest
from tests.support.appliers import choose_editor
from tests.support.envtest import wait_until
from tests.support.manifestfiles import group, membership, user

pytestmark = [needs_newest, pytest.mark.slow, pytest.mark.envtest]


@pytest.fixture
def admin(tmp_path):
    with admin_of_new_cluster(tmp_path) as admin:
        yield admin


def person(name, *groups):
    return user(name, "people", groups=list(groups))


def remove_edited_group_that_the_file_had_too(admin):
    admin.apply(person("eva", "office"))
    admin.type(choose_editor("- office", "- office\n  - payroll"))
    admin.type("kubectl -n people edit lldapuser eva")
    admin.apply(person("eva", "office", "payroll"))
    admin.wait_for_members("payroll", "eva")
    admin.save(person("eva", "office"))
    wait_until(lambda: "leaves payroll" in admin.plan(), "the operator has ended the claim", 60)
    admin.apply(person("eva", "office"))
    admin.wait_for_members("payroll")
    admin.assert_both_commands_are_silent()


def remove_group_that_kubectl_edit_added(admin):
    admin.apply(person("clerk", "office"))
    admin.type(choose_editor("- office", "- office\n  - payroll"))
    admin.type("kubectl -n people edit lldapuser clerk")
    admin.apply(person("clerk", "office"))
    admin.wait_for_members("payroll", "clerk")
    assert re.search("payroll +spec.groups", admin.why("clerk"))
    assert "clerk has payroll in spec.groups" in admin.doctor()
    admin.type(choose_editor("- payroll", ""))
    admin.follow(admin.plan())
    admin.wait_for_members("payroll")
    admin.assert_both_commands_are_silent()


def remove_group_that_kubectl_create_added(admin):
    admin.save(person("temp", "office", "payroll"))
    admin.type("kubectl create -f files.yaml")
    admin.apply(person("temp", "office"))
    admin.wait_for_members("payroll", "temp")
    assert "lacks them: payroll" in admin.plan()
    admin.type(choose_editor("- payroll", ""))
    admin.follow(admin.doctor())
    admin.wait_for_members("payroll")
    admin.assert_both_commands_are_silent()


def remove_group_that_a_membership_gives_too(admin):
    admin.apply(person("mia", "payroll"), membership("mia", "payroll", "people"))
    admin.wait_for_members("payroll", "mia")
    admin.save(person("mia"))
    warning = admin.plan()
    assert "mia stays in payroll, because LldapMembership people/mia-payroll" in warning
    admin.apply(person("mia"))
    assert re.search("payroll +LldapMembership", admin.why("mia"))
    admin.follow(warning)
    admin.wait_for_members("payroll")
    admin.assert_both_commands_are_silent()


def remove_group_that_an_inclusion_gives_too(admin):
    groups = group("audit", "people"), group("payroll", "people", includeGroups=["audit"])
    admin.apply(*groups, person("ivo", "audit", "payroll"))
    admin.wait_for_members("payroll", "ivo")
    admin.save(person("ivo", "audit"))
    assert "To end the membership, take ivo out of audit" in admin.plan()
    admin.apply(person("ivo", "audit"))
    assert re.search("payroll +includes", admin.why("ivo"))
    admin.apply(person("ivo"))
    admin.wait_for_members("payroll")
    admin.assert_both_commands_are_silent()


def remove_group_before_the_adoption(admin, flags):
    web_ui = admin.web_ui
    web_ui.make_user("dirk")
    web_ui.add("dirk", 1)
    written = admin.type(f"{admin.program} adopt dirk {flags} 2> notes")
    (dirk,) = (e for e in yaml.safe_load_all(written) if e and e["kind"] == "LldapUser")
    admin.save(dirk)
    assert "dirk stays" not in admin.plan()
    dirk["spec"]["groups"].remove("lldap_admin")
    admin.save(dirk)
    warning = admin.plan()
    assert "dirk stays in lldap_admin" in warning
    assert "open dirk under Users in lldap's web UI, and click the red X" in warning
    admin.apply(dirk)
    assert re.search("lldap_admin +added in lldap", admin.why("dirk"))
    # The red X sends this request.
    web_ui.ask('mutation {removeUserFromGroup(userId: "dirk", groupId: 1) {ok}}')
    admin.apply(dirk)
    assert not web_ui.ask('{user(userId: "dirk") {groups {id}}}')["user"]["groups"]
    admin.assert_both_commands_are_silent()


def remove_groups(admin, adopt_flags):
    admin.apply(group("office", "people"), group("payroll", "people"))
    remove_edited_group_that_the_file_had_too(admin)
    remove_group_that_kubectl_edit_added(admin)
    remove_group_that_kubectl_create_added(admin)
    remove_group_that_a_membership_gives_too(admin)
    remove_group_that_an_inclusion_gives_too(admin)
    remove_group_before_the_adoption(admin, adopt_flags)


def test_advice_in_the_pod_ends_the_access_with_the_installation_of_the_readme(admin):
    admin.install_as_in_readme()
    remove_groups(admin, "--invite")


def test_advice_of_the_plugin_ends_the_access_with_the_setup_for_one_admin(admin):
    admin.install_for_one_admin()
    remove_groups(admin, "")
