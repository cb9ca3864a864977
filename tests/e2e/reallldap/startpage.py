"""Sets up a real lldap with twenty people, and runs the steps of docs/start.md against it.

Helm renders the page's values, and the operator runs with those settings on the injected clock.
kubectl is real, and talks to the sandbox's API server. The plugin runs in this process.
"""

import functools
import shlex
import shutil
import sqlite3
from base64 import b64decode
from contextlib import ExitStack, chdir, closing, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
import yaml

from controller.commands.cluster.connections import opaque_clients
from lldap import AttributeSchema, AttributeType, Credentials, Session, Target
from lldap.passwords import OwnCredentials, Passwords
from sandbox.apiserver.http import ApiServerHttp
from tests.deploy.manifests import settings_of
from tests.docs.applications import Application
from tests.docs.household import PEOPLE, START, accounts_of, authelia_values, make_groups
from tests.e2e.reallldap.bed import LldapAdmin, RealLldapBed, hang_up
from tests.e2e.reallldap.ldap import BASE
from tests.e2e.reallldap.servers import NEWEST, LldapProcess, needs_newest
from tests.e2e.reallldap.strictdoctor import without_advice_to_upgrade
from tests.support import oneadmin
from tests.support.bed import ADMIN_PASSWORD, CLUSTER
from tests.support.copiedbed import CopyableBed
from tests.support.docpages import blocks
from tests.support.docsetups import own_password, reconciler_settings
from tests.support.docshell import Shell
from tests.support.docwalk import HOME
from tests.support.helm import render
from tests.support.household import ADMINS
from tests.support.kustomize import KUBECTL, NO_KUBECTL
from tests.support.migration import client_of
from tests.support.permissions import policies
from tests.support.pictures import picture

MARKS = [
    needs_newest,
    pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL),
    pytest.mark.slow,
]
(VALUES,) = (block.text for block in blocks(START) if block.file == "values.yaml")
OPERATOR = yaml.safe_load(VALUES)["lldap"]["username"]
APPLY = "kubectl apply --server-side -R -f accounts"
DOCTOR = "kubectl lldap doctor --strict"
ATTRIBUTES = {"sshkey", "avatar", "first_name", "uidnumber"}
# The operator runs for this many simulated seconds after the set-up, before a test begins.
SETTLING_SECONDS = 120


def line_of_page(words):
    """Return the only shell command in docs/start.md that contains `words`."""
    text = "".join(block.text for block in blocks(START) if block.language == "sh")
    (line,) = {each for each in text.replace("\\\n", "").splitlines() if words in each}
    return line


@functools.cache
def _settings(values):
    settings = settings_of(render(**yaml.safe_load(values)))
    return {"LLDAP_VIRTUAL_GROUP_NAMESPACE": HOME} | {
        k: v for k, v in settings.items() if not k.endswith("_FILE")
    }


class StartPageBed(RealLldapBed, CopyableBed):
    home = "people"

    def __init__(self, stack, original=None):
        self.server = LldapProcess(NEWEST, stack)
        self.url = self.server.url
        super().__init__(Path(stack.enter_context(TemporaryDirectory())), original)
        stack.callback(hang_up, self)
        self.shell = self.settings = self.web_ui = None

    def database(self):
        path = self.server.database_url.removeprefix("sqlite://").partition("?")[0]
        return closing(sqlite3.connect(path))

    def dump(self):
        """Return lldap's database as SQL statements."""
        with self.database() as database:
            return "\n".join(database.iterdump())

    def install(self):
        """Create the operator's Secret as in step 1 of docs/start.md, and start the operator."""
        self.shell.typed = own_password(OPERATOR)
        self.type(f"{line_of_page('read ')}\n{line_of_page('create secret')}", operator=False)
        self.upgrade(VALUES)

    def upgrade(self, values):
        self.settings = _settings(values)
        own = OwnCredentials(lambda: Credentials(OPERATOR, self.stored(HOME, HOME)))
        session = Session(self.lldap_transport, own, clock=self.clock, call_seconds=30)
        self.start(
            settings=reconciler_settings(self.settings),
            session=session,
            passwords=Passwords(session, own, opaque_clients()),
            hash_key=self.stored(HOME, HOME, "hash-key").encode(),
            own_namespace=HOME,
        )
        self.run(3)

    def stored(self, namespace, secret, key="password"):
        return b64decode(self.get("Secret", secret, namespace)["data"][key]).decode()

    def type(self, line, code=0, *, operator=True):
        """Run a command, with or without a running operator, and return what it printed."""
        if line.startswith("kubectl lldap "):
            key = self.shell.folder / "hash-key"
            key.write_text(self.stored(HOME, HOME, "hash-key"))
            environ = self.settings | {
                "POD_NAMESPACE": HOME,
                "LLDAP_CLUSTER_ID": CLUSTER,
                "LLDAP_ADMIN_PASSWORD": self.stored(HOME, HOME),
                "LLDAP_PASSWORD_HASH_KEY_FILE": str(key),
                "LLDAP_URL": self.url,
                "LLDAP_LDAP_URL": f"ldap://127.0.0.1:{self.server.ldap_port}",
                "LLDAP_BASE_DN": BASE,
            }
            if " disable " in line and "--yes" not in line:
                line += " --yes"  # The test has no terminal for the confirmation prompt.
            ended, said = oneadmin.command(self, *shlex.split(line)[2:], environ=environ)
            ended, said = without_advice_to_upgrade(line, ended, said)
        else:
            ended, said = self.shell.run(line, self.step if operator else self.api.step)
        assert ended == code, f"{line}:\n{said}"
        if operator:
            self.run(3)
        return said

    def follow_page(self):
        """Run the shell commands of docs/start.md that come after the installation."""
        lines = START.read_text().splitlines()
        steps = range(lines.index("## 2. Adopt"), lines.index("## What deleting a file does"))
        for block in (each for each in blocks(START) if each.line in steps):
            if block.language == "sh":
                for line in block.text.replace("\\\n", "").splitlines():
                    self.type(line, block.exit_code)
        self.set_password("carol", own_password("carol"))
        self.restart_authelia()
        self.wait(SETTLING_SECONDS)

    def edit(self, file, **spec):
        path = self.shell.folder / file
        manifest = yaml.safe_load(path.read_text())
        path.write_text(yaml.safe_dump(manifest | {"spec": manifest["spec"] | spec}))

    def wait(self, seconds=30):
        oneadmin.wait(self, seconds)

    def set_password(self, user, password):
        assert self.web_ui.session.register(user, password, stretch=self.stretch) == (200, 200)

    def accounts(self):
        return accounts_of(self.web_ui)

    def groups(self, user):
        return self.accounts()[user][2]

    def profiles(self):
        return {
            user["id"]: {
                name: user["attributes"][name] for name in ATTRIBUTES & {*user["attributes"]}
            }
            for user in self.web_ui.directory()["users"]
        }

    def locked_out(self):
        """Return the usernames of the people who cannot log in with their own password."""
        passwords = {user: own_password(user) for user in [*PEOPLE, "carol"]}
        passwords["admin"] = ADMIN_PASSWORD
        return {user for user, own in passwords.items() if self.login(user, own) != 200}

    def restart_authelia(self):
        """Simulate a restart of Authelia, which reads its password from the Secret only then."""
        source = authelia_values()["password"]
        self._authelias_password = self.stored("auth", source["secret_name"], source["path"])

    def authelia_finds(self, user):
        with closing(Application(self.server.ldap_port)) as authelia:
            is_bound = authelia.bind("svc-authelia", self._authelias_password)
            return is_bound and authelia.finds(authelia_values()["users_filter"], user)


@functools.cache
def _database_with_people():
    """Return an SQL dump of an lldap database that contains the test's accounts and groups.

    Setting passwords is slow, so the dump is built once and each test loads a copy.
    """
    with ExitStack() as stack:
        site = StartPageBed(stack)
        site.web_ui, client = LldapAdmin(site), client_of(site)
        own = {"is_list": True, "is_visible": True, "is_editable": True}
        client.add_attribute(Target.USER, AttributeSchema("sshkey", AttributeType.STRING, **own))
        client.add_attribute(Target.USER, AttributeSchema("uidnumber", AttributeType.INTEGER))
        for number, user in enumerate([*PEOPLE, "authelia", OPERATOR], 5000):
            profile = {"sshkey": ["first key"], "avatar": [picture()], "first_name": [user.title()]}
            profile["uidnumber"] = [str(number)]
            client.create_user(user, f"{user}@example.org", attributes=profile)
            site.set_password(user, own_password(user))
        make_groups(site.web_ui)
        site.web_ui.add(OPERATOR, ADMINS)
        return site.dump()


@contextmanager
def _site_with_database(folder, dump, original=None):
    with ExitStack() as stack:
        site = StartPageBed(stack, original)
        site.server.stop()
        with closing(sqlite3.connect(":memory:")) as full, site.database() as empty:
            full.executescript(dump)
            full.backup(empty)
        site.server.restart()
        site.web_ui = LldapAdmin(site, "alice", own_password("alice"))
        api = stack.enter_context(ApiServerHttp(site.api))
        api.kubeconfig(config := folder / "kubeconfig")
        site.shell = Shell(folder, {"KUBECONFIG": str(config)}, {}, site.url)
        stack.enter_context(chdir(site.shell.folder))
        yield site


@contextmanager
def after_the_start_page(folder):
    """Yield a StartPageBed on which the steps of docs/start.md have run."""
    with _site_with_database(folder, _database_with_people()) as site:
        for name in (HOME, "people", "auth", "apps"):
            site.admin.post("/api/v1/namespaces", {"metadata": {"name": name}})
        for path, document in policies():
            site.admin.post(path, document)
        site.install()
        site.follow_page()
        yield site


@contextmanager
def copy_of(original, folder):
    """Yield a StartPageBed with a copy of the accounts, objects and manifests of `original`.

    Copying is much faster than running the page again. The copy has its own lldap and operator.
    """
    with _site_with_database(folder, original.dump(), original) as site:
        shutil.copytree(original.shell.folder / "accounts", site.shell.folder / "accounts")
        site.upgrade(VALUES)
        site.restart_authelia()
        site.wait(SETTLING_SECONDS)
        yield site
