"""Walks a page on the README's installation, plus the additions that the page says it needs."""

import functools
import re
from contextlib import contextmanager
from dataclasses import replace

from lldap import Credentials, Session
from lldap.opaque import ClientV07, ClientV40
from lldap.passwords import OwnCredentials, Passwords
from sandbox.apiserver.app import ApiServer
from sandbox.lldap.transport import InProcessTransport
from tests.docs.needs import Needs, namespaces_for_one_admin, needs_at
from tests.docs.reader import Reader
from tests.docs.readme import SAFEGUARDS, SETTINGS
from tests.support.bed import ADMIN_PASSWORD, CALL_SECONDS, Bed
from tests.support.docpages import ROOT, starts_with
from tests.support.docsetups import (
    ONE_ADMIN,
    PEOPLE,
    declare,
    declare_family,
    make_family,
    reconciler_settings,
)
from tests.support.docshell import NO_PLUGIN, POD_SETTINGS
from tests.support.docwalk import HOME, walk
from tests.support.fastyaml import parse_manifests
from tests.support.lldap_session import log_in
from tests.support.permissions import ACCOUNT, sandbox_access

OWN_USER = SETTINGS["LLDAP_ADMIN_USERNAME"]


@functools.cache
def _roles_in(name):
    """Return the Roles and ClusterRoles that a manifest in deploy/ binds to the operator."""
    documents = [each for each in parse_manifests((ROOT / "deploy" / name).read_text()) if each]
    references = [each["roleRef"] for each in documents if "roleRef" in each]
    bound = {(each["kind"], each["name"]) for each in references}
    return [each for each in documents if (each["kind"], each["metadata"]["name"]) in bound]


def roles_for(needs):
    if needs.one_admin:
        return _roles_in("install-one-admin.yaml")
    added = _roles_in("generated-passwords.yaml") if needs.generated_passwords else []
    return _roles_in("install.yaml") + added


def _safeguards():
    """Return the settings of "Before production", except the cluster id, which the bed sets."""
    return {name: value for name, value in SAFEGUARDS.items() if name != "LLDAP_CLUSTER_ID"}


def settings_for(needs):
    """Return the operator's environment variables."""
    own = {"LLDAP_ADMIN_USERNAME": OWN_USER}
    if needs.one_admin:
        return own | ONE_ADMIN | needs.settings
    readme = {"LLDAP_VIRTUAL_GROUP_NAMESPACE": HOME}
    return own | readme | (_safeguards() if needs.safeguards else {}) | needs.settings


class ReadersBed(Bed):
    """A test bed whose operator has its own account in lldap, and only the Roles for `needs`."""

    def __init__(self, needs):
        self.needs = needs
        self._access = sandbox_access([])
        super().__init__(installed=True)

    def new_api(self, _seed):
        return ApiServer(self.clock, self.random, **self._access)

    def _install(self):
        super()._install()
        # In the manual, Authelia runs in the namespace `auth`, and other applications in `apps`.
        for name in (HOME, PEOPLE, "auth", "apps"):
            self.admin.post("/api/v1/namespaces", {"metadata": {"name": name}})
        admin = log_in(self.lldap)
        admin.create_user(OWN_USER, email=f"{OWN_USER}@lldap.invalid")
        assert admin.register(OWN_USER, ADMIN_PASSWORD, stretch=self.stretch) == (200, 200)
        admin.data(
            "mutation($u: String!) {addUserToGroup(userId: $u, groupId: 1) {ok}}", u=OWN_USER
        )

    def start(self):
        granted = sandbox_access(roles_for(self.needs))["authorizer"]
        self._access["authorizer"].rules[ACCOUNT] = granted.rules[ACCOUNT]
        own = OwnCredentials(lambda: Credentials(OWN_USER, ADMIN_PASSWORD))
        transport = InProcessTransport(self.lldap, caller=self.caller)
        session = Session(transport, own, clock=self.clock, call_seconds=CALL_SECONDS)
        clients = [ClientV07(random=self.random.randbytes, stretch=self.stretch), ClientV40()]
        return super().start(
            settings=reconciler_settings(settings_for(self.needs)),
            session=session,
            passwords=Passwords(session, own, clients),
            own_namespace=HOME,
        )


class InstalledReader(Reader):
    """A Reader that has, at each block, only what the page has said that it needs.

    With `as_one_admin`, the reader has the setup for one admin and the plugin throughout.
    """

    def __init__(self, bed, shell, *, as_one_admin):
        super().__init__(bed, shell)
        self._as_one_admin = as_one_admin
        self._configure_shell()

    def _configure_shell(self):
        home = self.shell.folder.parent
        settings = settings_for(self.bed.needs)
        (home / POD_SETTINGS).write_text(" ".join(map("=".join, settings.items())))
        if self.bed.needs.plugin:
            (home / NO_PLUGIN).unlink(missing_ok=True)
        else:
            (home / NO_PLUGIN).touch()

    def _follow(self, block):
        needs = _needs(block.page, block.line, self._as_one_admin)
        if needs != self.bed.needs:
            self.bed.needs = needs
            self.bed.start()
            self._settle()
            self._configure_shell()
        lacks_plugin = block.is_plugin_shortcut and not needs.plugin
        if lacks_plugin or (block.is_for_the_defaults and needs.one_admin):
            # Do not compare the skipped command's output with that of an earlier command.
            self._output = ""
        else:
            super()._follow(_in_namespaces_of_one_admin(block) if needs.one_admin else block)


def _needs(page, line, as_one_admin):
    stated = needs_at(page, line)
    return Needs(one_admin=True, plugin=True, settings=stated.settings) if as_one_admin else stated


def _in_namespaces_of_one_admin(block):
    text = block.text
    for old, new in namespaces_for_one_admin(block.page).items():
        text = re.sub(rf"(-n |--namespace[ =]|namespace: ){old}(?![\w-])", rf"\g<1>{new}", text)
    return replace(block, text=text)


def _add_people(bed, page):
    """Give lldap the accounts alice and bob and the group `family`, with or without objects."""
    start = starts_with(page)
    assert start in {"", "objects", "an empty lldap"}
    if start == "an empty lldap":
        return
    if not start:
        make_family(bed.lldap, bed.stretch)
    elif bed.needs.one_admin:
        make_family(bed.lldap, bed.stretch)
        declare_family(bed)
    else:
        # The README's installation adopts nothing, so the objects create the accounts.
        declare(bed, "LldapGroup", "family", displayName="family")
        for user in ("alice", "bob"):
            spec = {"username": user, "email": f"{user}@example.org", "passwordPolicy": "Ignore"}
            declare(bed, "LldapUser", user, groups=["family"], **spec)
    bed.run(3)


@contextmanager
def installed_reader(page, folder, *, as_one_admin=False):
    """Yield an InstalledReader who is about to follow `page`."""
    lines = page.read_text().splitlines()
    first_section = next((n for n, line in enumerate(lines) if line.startswith("## ")), len(lines))
    bed = ReadersBed(_needs(page, first_section - 1, as_one_admin))
    _add_people(bed, page)
    with walk(folder, bed=bed) as started:
        yield InstalledReader(bed, started.shell, as_one_admin=as_one_admin)
