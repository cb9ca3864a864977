"""Simulates an admin who creates, edits, disables and deletes accounts in a real lldap."""

from base64 import b64decode

import yaml

from tests.e2e.reallldap.__main__ import real_bed
from tests.e2e.reallldap.bed import LldapAdmin
from tests.e2e.reallldap.servers import VERSIONS, LldapProcess
from tests.support import oneadmin
from tests.support.docsetups import PEOPLE
from tests.support.docwalk import walk
from tests.support.household import ADMINS

NEWEST_RELEASE = max((each for each in VERSIONS if each[0].isdigit()), default="")


class AccountLifecycleBed:
    """A real lldap and an operator, with methods for an admin's plugin and kubectl commands.

    At the start, the account alice and her group `family` have been adopted, and their manifests
    are in the folder `accounts`.
    """

    def __init__(self, stack, folder, version, **lldap_settings):
        self.lldap = LldapProcess(version, stack, LDAP_PORT=3890, **lldap_settings)
        self.bed = stack.enter_context(real_bed(self.lldap.url, None))
        web_ui = LldapAdmin(self.bed)
        web_ui.make_user("alice")
        # Make alice an admin. Otherwise a test's user could be the last admin, and the operator
        # would hold back that user's deletion.
        web_ui.add("alice", ADMINS)
        web_ui.make_group("family", "alice")
        self.reader = stack.enter_context(walk(folder, setup="installed", bed=self.bed))
        self._accounts = self.reader.shell.folder / "accounts"
        self.write_and_apply("adopt")

    def _plugin(self, *words):
        code, said = oneadmin.command(self.bed, *words, "-n", PEOPLE)
        assert code == 0, said

    def _kubectl(self, line):
        code, said = self.reader.shell.run(f"kubectl {line}", self.bed.step)
        assert code == 0, said
        self.bed.run(3)

    def _file(self, user):
        return self._accounts / PEOPLE / "users" / f"{user}.yaml"

    def apply(self):
        self._kubectl("apply --server-side -R -f accounts")

    def write_and_apply(self, line):
        self._plugin(*line.split(), "--output", self._accounts)
        self.apply()

    def password(self, user):
        secret = self.bed.get("Secret", f"{user}-password", PEOPLE)
        return b64decode(secret["data"]["password"]).decode()

    def create_application(self, name):
        self.write_and_apply(f"create application {name}")
        return self.password(f"svc-{name}")

    def rotate(self, application):
        self._kubectl(f"-n {PEOPLE} delete secret svc-{application}-password")
        return self.password(f"svc-{application}")

    def create_user(self, user, address, groups="family"):
        self.write_and_apply(f"create user {user} --email {address} --group {groups}")
        return self.password(user)

    def edit(self, user, **spec):
        manifest = yaml.safe_load(self._file(user).read_text())
        manifest["spec"] |= spec
        self._file(user).write_text(yaml.safe_dump(manifest))
        self.apply()

    def disable(self, user):
        self.write_and_apply(f"disable {user} --yes")

    def enable(self, user):
        self.write_and_apply(f"enable {user}")
        return self.password(user)

    def move_to_bin(self, user):
        """Delete the LldapUser, and wait until its account is in the recycle bin.

        The manifest file is kept, so that `restore` can apply it again.
        """
        self._kubectl(f"delete -f {self._file(user)}")
        oneadmin.wait(self.bed, oneadmin.PAST_THE_DELAY)
        assert user in oneadmin.in_bin(self.bed)

    def restore(self, user):
        self.apply()
        return self.password(user)

    def purge(self, user):
        self.move_to_bin(user)
        self._file(user).unlink()
        code, said = oneadmin.command(self.bed, "purge", "--user", user)
        assert code == 0, said
