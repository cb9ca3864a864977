"""Provides an admin who types commands into a shell, with a real API server, kubectl and lldap."""

import re
from contextlib import ExitStack, closing, contextmanager

import yaml

from controller.process.clock import SystemClock
from tests.docs.household import START
from tests.docs.sections import INSTALLERS, WITH_HELM
from tests.e2e.reallldap.bed import LldapAdmin, RealLldap
from tests.e2e.reallldap.ldap import Ldap
from tests.e2e.reallldap.servers import NEWEST, LldapProcess
from tests.e2e.reallldap.strictdoctor import follow_readme
from tests.support.cluster import new_cluster
from tests.support.docnodes import cluster_walk
from tests.support.docpages import DOCS, blocks
from tests.support.docshell import NO_PLUGIN
from tests.support.envtest import wait_until
from tests.support.lldap_session import ADMIN_PASSWORD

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

    @property
    def has_plugin(self):
        return self.program != IN_POD

    def install_as_in_readme(self):
        (self.folder / NO_PLUGIN).touch()
        follow_readme(self.reader)

    def install_for_one_admin(self):
        self.reader.go(START, stop=WITH_HELM)
        page, section = INSTALLERS["raw manifest"]
        self.reader.go(page, **section)
        self.program = "kubectl lldap"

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


@contextmanager
def admin_of_new_cluster(tmp_path):
    with ExitStack() as stack:
        server = LldapProcess(NEWEST, stack)
        cluster = stack.enter_context(new_cluster())
        reader = stack.enter_context(cluster_walk(cluster, tmp_path, server))
        lldap = stack.enter_context(closing(RealLldap(server.url, SystemClock())))
        yield Admin(reader, server, lldap)
