"""Follows "Joining and leaving" with the lists of a lab, on a real API server and a real lldap."""

import csv
import json
import re
from contextlib import ExitStack, closing, suppress
from dataclasses import dataclass, field

import pytest

from controller.api import RECONCILE_AT_ANNOTATION
from lldap.opaque import Argon2
from tests.e2e.reallldap.bed import RealLldap
from tests.e2e.reallldap.ldap import Ldap, binds
from tests.e2e.reallldap.mailserver import mail_server
from tests.e2e.reallldap.recipes import Admin, commands_of
from tests.e2e.reallldap.servers import needs_newest
from tests.support.clock import FakeClock
from tests.support.envtest import wait_until
from tests.support.lldap_session import ADMIN_PASSWORD, Session, simple_login

pytestmark = [needs_newest, pytest.mark.slow, pytest.mark.envtest]

PAGE = "guides/joining-and-leaving.md"
GROUPS = ("staff", "students", "linux")
PAST = "2020-01-31"
TITLES = (
    "Username",
    "E-Mail",
    "First name",
    "Groups",
    "End date",
    "Active",
    "uidNumber",
    "SSH public key",
)


@dataclass
class Row:
    uid: int
    groups: list
    end: str = ""
    active: str = "yes"
    mailbox: str = ""
    keys: list = field(default_factory=list)

    @property
    def has_access(self):
        return self.active == "yes" and self.end != PAST


def key(comment):
    data = "AAAAC3NzaC1lZDI1NTE5AAAAIAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8g"
    return f"ssh-ed25519 {data} {comment}"


class Lab:
    """A list of people, and the admin who lets lldap follow it with the page's commands."""

    def __init__(self, admin):
        self.admin = admin
        self.rows = {}
        self.gone = set()
        self.passwords = {}
        steps = commands_of(PAGE, "## Next month's list")
        _, self._preview, self._update, self._plan, self._commit, last = steps
        self._apply = last.splitlines()[0]

    def address(self, name):
        return f"{self.rows[name].mailbox or name}@example.org"

    def save(self):
        with (self.admin.folder / "people.csv").open("w", newline="") as file:
            sheet = csv.writer(file)
            sheet.writerow(TITLES)
            for name, row in self.rows.items():
                groups, keys = ", ".join(row.groups), "\n".join(row.keys)
                cells = name.title(), groups, row.end, row.active, row.uid, keys
                sheet.writerow([name, self.address(name), *cells])

    def end_month(self, counts, advised=""):
        """Update, plan, commit and apply, and compare lldap with the list.

        `advised` names a command that a note must advise. It is run after the update.
        """
        admin = self.admin
        self.save()
        assert counts in admin.type(self._preview)
        said = admin.type(self._update)
        admin.type(self._plan, 1)
        if advised:
            (command,) = re.findall(f"`(kubectl lldap {advised} .*)`", said)
            admin.type(command + " --yes" * (advised == "disable"))
        admin.type(f"{self._commit}\n{self._apply}")
        # After a timeout, the next assertion shows the difference.
        with suppress(AssertionError):
            wait_until(lambda: self._in_lldap() == self._in_list(), "lldap follows the list", 90)
        assert self._in_lldap() == self._in_list()
        self._check_logins()
        assert "0 new, 0 changed" in admin.type(self._update)
        assert admin.type("git status --porcelain accounts") == ""

    def _in_list(self):
        return dict.fromkeys(self.gone, "locked out") | {
            name: ({self.address(name)}, {*row.groups}, {str(row.uid)}, {*row.keys})
            if row.has_access
            else "locked out"
            for name, row in self.rows.items()
        }

    def _in_lldap(self):
        found = {}
        with closing(Ldap(self.admin.server.ldap_port)) as ldap:
            assert ldap.bind("admin", ADMIN_PASSWORD)
            members = {each: ldap.members(each) for each in GROUPS}
            for name in ldap.users("(objectClass=person)"):
                mail, uid, keys = (
                    ldap.attribute(name, e) for e in ("mail", "uidnumber", "sshpublickey")
                )
                groups = {each for each in GROUPS if name in members[each]}
                is_out = not groups and "".join(mail).endswith("@disabled.invalid")
                if uid:
                    found[name] = "locked out" if is_out else (mail, groups, uid, keys)
        return found

    def _check_logins(self):
        """Assert that exactly the leavers have lost the passwords that they were given."""
        port = self.admin.server.ldap_port
        active = [name for name, row in self.rows.items() if row.has_access]
        for name in self.passwords.keys() - active:
            password = self.passwords.pop(name)
            wait_until(lambda: not binds(port, name, password), f"{name} is out", 60)  # noqa: B023
        for name in active:
            if name not in self.passwords:
                self.passwords[name] = self.admin.type(f"kubectl lldap password {name}").split()[-1]
            assert binds(port, name, self.passwords[name]), name


@pytest.mark.parametrize("install", [Admin.install_as_in_readme, Admin.install_for_one_admin])
def test_lldap_equals_the_list_after_each_of_six_months(tmp_path, install):
    with ExitStack() as stack:
        admin = Admin(stack, tmp_path)
        install(admin)
        admin.type("git init -q && git config user.name Admin && git config user.email a@b.example")
        admin.type("mkdir -p accounts && cp docs/examples/posix/posix.yaml accounts")
        for group in GROUPS:
            admin.type(f"kubectl lldap create group {group} -n people --output accounts")
        lab = Lab(admin)
        rows = lab.rows

        rows["ann"] = Row(5001, ["staff", "linux"], keys=[key("ann@laptop")])
        rows["ben"] = Row(5002, ["students", "linux"], "2090-03-31")
        rows["cleo"] = Row(5003, ["students"], "2090-03-31")
        rows["dev"] = Row(5004, ["staff"], keys=[key("dev@desk")])
        rows["eva"] = Row(5005, ["staff"])
        rows["finn"] = Row(5006, ["students"], "2090-03-31")
        lab.end_month("6 new, 0 changed")

        # February: a promotion, an extension, a leaver, a new address and a newcomer.
        rows["ben"] = Row(5002, ["staff", "linux"])
        rows["cleo"].end = "2090-09-30"
        rows["dev"].active = "no"
        rows["eva"].mailbox = "eva.sample"
        rows["gus"] = Row(5007, ["students"], "2090-09-30")
        lab.end_month("1 new, 4 changed, 2 unchanged")

        # March: finn is no longer listed, cleo's end has passed, and ann has a second key.
        del rows["finn"]
        lab.gone.add("finn")
        rows["cleo"].end = PAST
        rows["ann"].keys.append(key("ann@desk, lab"))
        lab.end_month("0 new, 2 changed, 4 unchanged, 1 not", "disable")

        # April: a newcomer with finn's username is refused, and gets another one.
        rows["finn"] = Row(5008, ["students"], mailbox="finn.ray")
        lab.save()
        assert "probably another person" in admin.type(lab._update, 1)
        rows["fray"] = rows.pop("finn")
        rows["gus"].groups = []
        lab.end_month("1 new, 1 changed")

        # May: cleo's contract is renewed, and dev is back in another team.
        rows["cleo"].end = "2091-03-31"
        rows["dev"].active = "yes"
        rows["dev"].groups = ["linux"]
        lab.end_month("0 new, 2 changed", "enable")

        # June: ann's first key is withdrawn, eva's number is corrected, and two people leave.
        del rows["ann"].keys[0]
        rows["eva"].uid = 5105
        rows["ben"].active = rows["gus"].active = "no"
        lab.end_month("0 new, 4 changed, 3 unchanged, 0 not")


def test_newcomer_with_policy_ignore_logs_in_through_the_link_that_lldap_mails(tmp_path):
    with ExitStack() as stack:
        port, inbox = stack.enter_context(mail_server())
        admin = Admin(
            stack,
            tmp_path,
            HTTP_URL="https://lldap.example.org",
            SMTP_OPTIONS__ENABLE_PASSWORD_RESET="true",
            SMTP_OPTIONS__SERVER="127.0.0.1",
            SMTP_OPTIONS__PORT=port,
            SMTP_OPTIONS__SMTP_ENCRYPTION="NONE",
            SMTP_OPTIONS__FROM="lldap@example.org",
        )
        admin.install_as_in_readme()
        save, _, write = commands_of(PAGE, "## A list of people joins")
        create, apply, _ = write.splitlines()
        admin.type("kubectl lldap create group family -n people --output accounts")
        admin.type(f"{save}\n{create} --password-policy Ignore\n{apply}")
        admin.type("kubectl -n people wait --for=condition=Ready --timeout=90s lldapusers --all")
        assert "erin" not in admin.type("kubectl -n people get secrets")
        lldap = stack.enter_context(closing(RealLldap(admin.server.url, FakeClock())))

        for name, entered in (("dave", "dave"), ("erin", "erin@example.org")):
            password = f"the password that {name} chose"
            assert simple_login(lldap, name, password).status == 401
            assert lldap.handle("POST", f"/auth/reset/step1/{entered}", {}, b"").status == 200
            recipients, text = inbox.get(timeout=30)
            assert recipients == [f"{name}@example.org"]
            (token,) = re.findall(r"https://lldap\.example\.org/reset-password/step2/(\w+)", text)
            opened = lldap.handle("GET", f"/auth/reset/step2/{token}", {}, b"")
            session = Session(lldap, json.loads(opened.body)["token"])
            assert session.register(name, password, stretch=Argon2(permits=1)) == (200, 200)

            # The operator must leave the chosen password alone when it next looks at the account.
            user = f"kubectl -n people %s lldapuser/{name}"
            admin.type(f"{user % 'annotate'} {RECONCILE_AT_ANNOTATION}=now")
            admin.type(f"{user % 'wait'} --for=jsonpath={{.status.reconcileAt}}=now --timeout=60s")
            assert simple_login(lldap, name, password).status == 200
            assert binds(admin.server.ldap_port, name, password)
