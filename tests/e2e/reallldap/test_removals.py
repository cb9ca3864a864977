"""Takes a group out of a file in three ways that keep the access, and follows the printed advice.

The API server, kubectl and lldap are real. The first test has the README's installation and no
plugin, and the second has the setup for one admin.
"""

import re
from contextlib import ExitStack, closing

import pytest
import yaml

from controller.process.clock import SystemClock
from tests.docs.household import START
from tests.docs.readme import follow_default_route
from tests.docs.sections import INSTALLERS, WITH_HELM
from tests.e2e.reallldap.bed import LldapAdmin, RealLldap
from tests.e2e.reallldap.ldap import Ldap
from tests.e2e.reallldap.servers import VERSIONS, LldapProcess
from tests.support.appliers import choose_editor
from tests.support.cluster import new_cluster
from tests.support.docnodes import cluster_walk
from tests.support.docpages import DOCS, blocks
from tests.support.docshell import NO_PLUGIN
from tests.support.envtest import wait_until
from tests.support.lldap_session import ADMIN_PASSWORD
from tests.support.manifestfiles import group, membership, user

LLDAP = "0.6.3"
pytestmark = [
    pytest.mark.skipif(LLDAP not in VERSIONS, reason="needs lldap 0.6.3 (LLDAP_SERVERS)"),
    pytest.mark.slow,
    pytest.mark.envtest,
]

IN_POD = "kubectl -n lldap-operator exec -i deployment/lldap-operator -- lldap-operator"
TROUBLESHOOTING = DOCS / "run/troubleshooting.md"
APPLY = "kubectl apply --server-side -R -f"


class Admin:
    def __init__(self, reader, server, lldap):
        self.reader = reader
        self.lldap = lldap
        self.web_ui = LldapAdmin(self)
        self.server = server
        self.folder = reader.shell.folder
        self.program = IN_POD

    def type(self, text):
        code, said = self.reader.shell.run(text, self.reader._meanwhile)
        assert code == 0, f"{text}\n{said}"
        return said

    def save(self, *objects):
        (self.folder / "files.yaml").write_text(yaml.safe_dump_all(objects))

    def apply(self, *objects):
        self.save(*objects)
        self.type(f"{APPLY} files.yaml")
        self.type("kubectl wait --for=condition=Ready --timeout=60s -f files.yaml")

    def plan(self):
        return self.type(f"{self.program} plan - < files.yaml || test $? = 1")

    def doctor(self):
        return self.type(f"{self.program} doctor")

    def why(self, name):
        """Run the command of "Somebody stays in a group", and return the reasons that it prints."""
        (block,) = (each for each in blocks(TROUBLESHOOTING) if "access --user" in each.text)
        return self.type(block.text.replace("alice", name))

    def follow(self, message):
        (command,) = re.findall("`(kubectl -n people .*?)`", message)
        self.type(command)

    def wait_for_members(self, name, *expected):
        with closing(Ldap(self.server.ldap_port)) as ldap:
            assert ldap.bind("admin", ADMIN_PASSWORD)
            wait_until(lambda: {*ldap.members(name)} == {*expected}, f"{name} has {expected}", 60)

    def assert_both_commands_are_silent(self):
        said = self.doctor() + self.plan()
        assert not re.search("will not remove| stays in ", said), said


@pytest.fixture
def admin(tmp_path):
    with ExitStack() as stack:
        server = LldapProcess(LLDAP, stack)
        cluster = stack.enter_context(new_cluster())
        reader = stack.enter_context(cluster_walk(cluster, tmp_path, server))
        lldap = stack.enter_context(closing(RealLldap(server.url, SystemClock())))
        yield Admin(reader, server, lldap)


def person(name, *groups):
    return user(name, "people", groups=list(groups))


def remove_group_that_kubectl_edit_added(admin):
    admin.apply(person("clerk", "office"))
    admin.type(choose_editor("- office", "- office\n  - payroll"))
    admin.type("kubectl -n people edit lldapuser clerk")
    admin.apply(person("clerk", "office", "payroll"))
    admin.assert_both_commands_are_silent()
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
    remove_group_that_kubectl_edit_added(admin)
    remove_group_that_kubectl_create_added(admin)
    remove_group_that_a_membership_gives_too(admin)
    remove_group_that_an_inclusion_gives_too(admin)
    remove_group_before_the_adoption(admin, adopt_flags)


def test_advice_in_the_pod_ends_the_access_with_the_installation_of_the_readme(admin, tmp_path):
    (tmp_path / NO_PLUGIN).touch()
    follow_default_route(admin.reader)
    remove_groups(admin, "--invite")


def test_advice_of_the_plugin_ends_the_access_with_the_setup_for_one_admin(admin):
    admin.reader.go(START, stop=WITH_HELM)
    page, section = INSTALLERS["raw manifest"]
    admin.reader.go(page, **section)
    admin.program = "kubectl lldap"
    remove_groups(admin, "")
