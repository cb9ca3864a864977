"""Reads the real outcome of a history from lldap's database, logins and the API server."""

import base64
import json

from controller.api import API_VERSION, KINDS
from tests.fuzz.sequences.access.claims import Status
from tests.fuzz.sequences.access.passwords import OWN, Logins
from tests.fuzz.sequences.access.player import RESET, attribute_of
from tests.fuzz.sequences.access.state import BUILT_IN, GROUPS, OUTSIDER, USERS
from tests.support.planning import run_reading

PEOPLE = (*USERS, OUTSIDER)


class Observer:
    """Reads the state of the player's lldap and cluster.

    `moments` collects the facts about accounts and groups after each write to lldap.
    """

    def __init__(self, player):
        self.moments = []
        self._player, self._bed = player, player.bed
        # Each group's name in the model, by uuid. That name stays when the group is renamed in
        # lldap.
        self._groups = {}
        self._uuids, self._tried = {}, set()
        # Maps the password data that lldap stores to the plain password and to the number of the
        # server key with which that password works.
        self._known = {}
        player.on_write = lambda: self.moments.append(self._directory()[0])

    def _directory(self):
        """Return the facts about accounts and groups, and their uuids."""
        called = {each: name for name, each in self._player.called.items()}
        found, uuids = set(), {}
        with self._bed.lldap.database() as store:
            for name, row in store.state.users.rows.items():
                if name in PEOPLE:
                    uuids[name] = row.columns["uuid"]
                    found |= {f"{name} exists", *_attribute(name, row)}
                    if row.columns["mail"].endswith("@disabled.invalid"):
                        found.add(f"{name} is disabled")
            for row in store.state.groups.rows.values():
                uuid, shown = row.columns["uuid"], row.columns["display_name"]
                if shown in called and uuid not in self._player.other_groups:
                    self._groups[uuid] = called[shown]
                if name := self._groups.get(uuid):
                    uuids[name] = uuid
                    is_visible = shown.rstrip("x") in GROUPS + BUILT_IN
                    found.add(f"{name} exists" if is_visible else f"{name} has another name")
                    found |= _attribute(name, row)
                    # The model tracks the second cluster's user only in the built-in groups.
                    known = row.links.intersection(PEOPLE if name in BUILT_IN else USERS)
                    found |= {f"{user} is in {name}" for user in known}
        return found, uuids

    def facts(self):
        """Return lldap's state as sentences in the format of `Model.facts`.

        A changed uuid is reported relative to the previous call.
        """
        found, uuids = self._directory()
        found |= {f"{n} has another uuid" for n, u in uuids.items() if self._uuids.get(n, u) != u}
        self._uuids = uuids
        return found

    def logins(self):
        """Return the users' passwords, and the Secrets outside terminating namespaces."""
        secrets = {
            each["metadata"]["name"]: base64.b64decode(each["data"].get("password", "")).decode()
            for each in self._bed.admin.get("/api/v1/secrets")["items"]
            if not self._is_terminating(each["metadata"]["namespace"])
        }
        known = {user: found for user in USERS if (found := self._password(user, secrets))}
        working = {user for user, (_, key) in known.items() if key == self._player.keys}
        return Logins(secrets, {user: password for user, (password, _) in known.items()}, working)

    def _is_terminating(self, namespace):
        return "deletionTimestamp" in self._bed.api.store.get("namespaces", namespace)["metadata"]

    def _password(self, user, secrets):
        """Return the user's password and the number of its server key, or None if unknown.

        Logins are slow, so each candidate is tried only once for each stored password.
        """
        with self._bed.lldap.database() as store:
            stored = store.password(user)
        in_secrets = [value for name, value in secrets.items() if name.startswith(user)]
        for password in (*in_secrets, OWN) if stored else ():
            if stored not in self._known and (stored, password) not in self._tried:
                self._tried.add((stored, password))
                if self._bed.login(user, password) == 200:
                    self._known[stored] = password, self._player.keys
        return self._known.get(stored)

    def access(self):
        """Return the rows of `lldap-operator access` by user and group."""
        code, out, err = run_reading(self._bed, "access", "--output=json")
        assert (code, err) == (0, "")
        names = {f"recycle-bin-{uuid}": name for uuid, name in self._groups.items()}
        names |= {called: name for name, called in self._player.called.items()}
        rows = json.loads(out)
        return {
            (r["user"], names.get(r["group"], r["group"])): r
            for r in rows
            if r["user"] in USERS and r["group"]
        }

    def statuses(self):
        """Return every object's status. A generated membership is called "ann-red-generated"."""
        names = {self._player.address(name): name for name in self._player.names}
        found = {}
        for kind in KINDS:
            for obj in self._bed.admin.get(f"/apis/{API_VERSION}/{kind.plural}")["items"]:
                meta, spec = obj["metadata"], obj["spec"]
                name = names.get((kind.kind, meta["name"], meta["namespace"]))
                if not name and "userName" in spec:
                    if spec["groupName"] not in self._player.called.values():
                        continue  # The model does not know a group by its former name.
                    name = f"{spec['userName']}-{spec['groupName'].rstrip('x')}-generated"
                if name:
                    found[name] = _status_of(obj)._replace(miscounted=self._miscounted(obj))
        return found

    def _miscounted(self, obj):
        status = obj.get("status", {})
        with self._bed.lldap.database() as store:
            row = store.state.groups.rows.get(status.get("groupId"))
            return status["memberCount"] - len(row.links) if row and "memberCount" in status else 0


def _attribute(name, row):
    values = row.attributes.get(attribute_of(name), ())
    return {f"{name} has the attribute {value}" for value in values}


def _status_of(obj):
    conditions = {each["type"]: each for each in obj.get("status", {}).get("conditions", [])}
    ready, groups = conditions.get("Ready", {}), conditions.get("GroupsReady", {})
    reset = obj["metadata"].get("annotations", {}).get(RESET)
    return Status(
        is_reset=bool(reset) and obj.get("status", {}).get("passwordResetAt") == reset,
        is_ready=ready.get("status") == "True",
        reason=ready.get("reason", ""),
        message=ready.get("message", ""),
        password_state=obj.get("status", {}).get("passwordState", ""),
        groups_ready=groups.get("status") == "True",
    )
