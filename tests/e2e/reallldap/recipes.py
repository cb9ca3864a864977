"""Lets a test type the manual's commands, on a real API server and a real lldap."""

from tests.docs.household import START
from tests.docs.sections import INSTALL, INSTALLERS, WITH_HELM
from tests.e2e.reallldap.servers import NEWEST, LldapProcess
from tests.e2e.reallldap.strictdoctor import follow_readme
from tests.support.cluster import new_cluster
from tests.support.docnodes import cluster_walk
from tests.support.docpages import DOCS, blocks


class Admin:
    """A reader of the manual with a new cluster, and an lldap that has `lldap_settings`."""

    def __init__(self, stack, folder, **lldap_settings):
        self.server = LldapProcess(NEWEST, stack, **lldap_settings)
        self.cluster = stack.enter_context(new_cluster())
        self.reader = stack.enter_context(cluster_walk(self.cluster, folder, self.server))
        self.folder = self.reader.shell.folder

    def type(self, text, code=0):
        ended, said = self.reader.shell.run(text, self.reader._meanwhile)
        assert ended == code, f"{text}\n{said}"
        return said

    def install_as_in_readme(self):
        """Follow the README, and switch generated passwords on."""
        follow_readme(self.reader)
        self.reader.go(INSTALL, start="## Generated passwords")

    def install_for_one_admin(self):
        self.reader.go(START, stop=WITH_HELM)
        page, section = INSTALLERS["raw manifest"]
        self.reader.go(page, **section)


def commands_of(page, heading):
    """Return the shell blocks of a section."""
    lines = (DOCS / page).read_text().splitlines()
    first = lines.index(heading)
    last = next(n for n, line in enumerate(lines) if n > first and line.startswith("## "))
    return [e.text for e in blocks(DOCS / page) if e.language == "sh" and first < e.line < last]
