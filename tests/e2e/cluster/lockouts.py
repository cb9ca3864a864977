"""Cluster test steps that take lock-outs through the upgrade from 0.15.0 and the way back.

The first step needs an empty cluster, and the last step empties the cluster again.
"""

import secrets

import yaml

from controller.api.names import ARGO_CD_ANNOTATION, READY, RECYCLE_BIN_ATTRIBUTE
from controller.harness.conditions import find
from tests.compat.released.commits import COMMITS
from tests.e2e.cluster.installation import NAME, Installation, install_lldap
from tests.e2e.cluster.place import Lldap, wait
from tests.e2e.cluster.population import PEOPLE, Population, group, manifest, person
from tests.e2e.cluster.recovery import empty
from tests.support.docpages import DOCS, blocks
from tests.support.sshkeys import KEYS, key, working

RELEASE = COMMITS["0.15.0"]
(LIST_BLOCKED,) = (e.text for e in blocks(DOCS / "run/upgrade.md") if "ProtectedAccount" in e.text)
MIA = {"attributes": [{"name": KEYS, "value": [key("mia")]}]}
# Argo CD tracks both people. Only the first one is applied again after the way back.
RETURNS, LEAVES = "moved", "removed"


def _from_argo_cd(name):
    secret, user = person(name, groups=["staff"])
    tracking_id = f"accounts:{user['apiVersion'].partition('/')[0]}/LldapUser:{PEOPLE}/{name}"
    user["metadata"]["annotations"] = {ARGO_CD_ANNOTATION: tracking_id}
    return secret, user


class LockOutSteps:
    """The steps that share one installation. Each returns a summary for the table of results."""

    def __init__(self, place):
        self._place = place
        self._password = secrets.token_hex(16)
        self._lldap = Lldap(place, self._password)
        self._operator = Installation(place)
        self._people = Population(place, self._lldap)

    def steps(self):
        """Return the name and the function of each step, in order."""
        return [
            ("lockouts: 0.15.0", self.before_the_upgrade),
            ("lockouts: upgrade", self.upgrade),
            ("lockouts: way back", self.way_back),
        ]

    def before_the_upgrade(self):
        install_lldap(self._place, self._password)
        for namespace in (NAME, PEOPLE):
            self._place.kubectl("create", "namespace", namespace)
        self._operator.create_secret("password", self._password, "hash-key")
        self._install_release()
        schema = {"attributeName": KEYS, "attributeType": "String", "target": "User"}
        self._people.declare(manifest("LldapAttributeSchema", KEYS, NAME, **schema, isList=True))
        self._people.declare(group("staff"), *person("ann"), *person("mia", **MIA))
        self._lldap.add_member("ann", "lldap_admin")
        self._people.declare(*person("mia", **MIA, disabled=True))
        self._place.apply("-f", "-", text=yaml.safe_dump_all(person("ann", disabled=True)))
        wait(lambda: self._reason("ann") == "ProtectedAccount", "0.15.0 refuses the lock-out")
        assert self._can_log_in("ann")
        assert working(self._keys())
        rows = self._place.shell(LIST_BLOCKED).splitlines()
        assert [row.split()[1] for row in rows] == ["NAME", "ann"], rows
        return "a disabled admin logs in, and the page lists her; a disabled person has a key"

    def upgrade(self):
        self._operator.kustomize()
        wait(lambda: self._reason("ann") == "Disabled", "the admin is locked out")
        wait(lambda: not working(self._keys()), "the key is switched off")
        assert not self._can_log_in("ann")
        assert self._lldap.content()["ann"].groups == []
        return "the admin is locked out, and the key is switched off"

    def way_back(self):
        self._people.declare(*_from_argo_cd(RETURNS), *_from_argo_cd(LEAVES))
        before = self._lldap.content()[RETURNS]
        for name in (RETURNS, LEAVES):
            self._place.kubectl("delete", "--timeout=120s", "-n", PEOPLE, "lldapuser", name)
            assert RECYCLE_BIN_ATTRIBUTE in self._lldap.entries()[name]
            assert self._lldap.content()[name].groups == []
        self._install_release()
        self._people.declare(*_from_argo_cd(RETURNS), *person("mia", **MIA))
        assert self._lldap.content()[RETURNS] == before
        assert self._can_log_in(RETURNS)
        assert self._keys() == [key("mia")]
        assert (self._reason("ann"), self._can_log_in("ann")) == ("Disabled", False)
        wait(lambda: LEAVES not in self._lldap.content(), "the five minutes end", 600, pause=5.0)
        empty(self._place)
        return "0.15.0 restores one account and a key, deletes the other, and keeps the admin out"

    def _install_release(self):
        with self._place.checkout(RELEASE) as source:
            self._operator.kustomize(source=source, image=f"{NAME}:{RELEASE}")

    def _reason(self, name):
        status = self._place.get("-n", PEOPLE, f"lldapuser/{name}")["status"]
        return find(status, READY)["reason"]

    def _can_log_in(self, name):
        return bool(self._lldap.login(name, f"password of {name}"))

    def _keys(self):
        return self._lldap.entries()["mia"][KEYS]
