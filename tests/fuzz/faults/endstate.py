"""Captures the state of lldap and Kubernetes in a form that can be compared between runs."""

import base64
import re
from collections import Counter
from collections.abc import Mapping
from typing import Any

from controller.api.names import (
    FORMER_OWNER_ATTRIBUTE,
    GRANTS_ATTRIBUTE,
    OPERATOR_ATTRIBUTES,
    OWNER_ATTRIBUTE,
    PASSWORD_ATTRIBUTE,
    RECYCLE_BIN_ATTRIBUTE,
)
from tests.fuzz.faults.stores import SIGNER, key_of, signed_edge
from tests.fuzz.faults.stores import sealed_account as sealed
from tests.support.directory import reason_values

_DATES = {"creation_date", "modified_date", "password_modified_date", "uuid"}
_ID_OR_TIME = re.compile(r"\d+|[0-9a-f-]{36}|[0-9-]{10}T[0-9:]{8}Z")

EndState = dict[str, Any]


def end_state(bed):
    """Return the lldap entries, Kubernetes objects, Secrets and session privileges of `bed`."""
    meaning = _Meaning(bed)
    tokens = {f"token of {user}": session.rights() for user, session in bed.sessions.items()}
    return {**meaning.lldap(), **meaning.kubernetes(), **meaning.secrets(), **tokens}


def access(state, user):
    """Return the groups, password, session privileges and Secrets of `user` in an end state.

    `groups` is None if the account does not exist.
    """
    account = state.get(f"lldap user {user}", {})
    secrets = {key: each for key, each in state.items() if key.startswith("Secret ")}
    return {
        "groups": account.get("links"),
        "password": account.get("password"),
        "token": state.get(f"token of {user}"),
        "secrets": [
            key.removeprefix("Secret ")
            for key, each in secrets.items()
            if each["data"].get("username") == user
        ],
    }


def _unnumbered(password):
    if password and re.fullmatch(r"(\w{4}-){3}\w{4}", password):
        return "a generated first password"
    return password and password.partition(" #")[0]


def differences(expected, found, path=""):
    """Return one line of text for each field that differs between two end states."""
    different = []
    for key in sorted(expected.keys() | found.keys()):
        a, b, where = expected.get(key), found.get(key), f"{path}{key}"
        if isinstance(a, Mapping) and isinstance(b, Mapping):
            different += differences(a, b, f"{where}: ")
        elif a != b:
            different.append(f"{where}: {b!r} instead of {a!r}")
    return different


def _group_names(rows):
    """Return the name of each group by its id.

    The name of an emptied group in the recycle bin contains its uuid, which depends on the second
    in which the group was created. Such a group is named after its deleted object instead.
    """
    names, counts = {}, Counter()
    for key, row in sorted(rows.items()):
        names[key] = row.columns["display_name"]
        if row.columns["uuid"] in names[key]:
            owner = row.attributes[OWNER_ATTRIBUTE][0].split(" ")[3]
            counts[owner] += 1
            names[key] = names[key].replace(row.columns["uuid"], f"{owner} #{counts[owner]}")
    return names


class _Meaning:
    """Describes the state of a bed without the values that differ from run to run.

    Uuids, uids, dates and hashes are replaced with descriptions such as "uuid of user alice".
    """

    def __init__(self, bed):
        self._stores = bed.safety.stores
        state = self._stores.state
        self._group_names = _group_names(state.groups.rows)
        self._words = {
            row.columns["uuid"]: f"uuid of user {key}" for key, row in state.users.rows.items()
        }
        self._words |= {
            row.columns["uuid"]: f"uuid of group {self._group_names[key]}"
            for key, row in state.groups.rows.items()
        }
        self._words |= {
            obj["metadata"]["uid"]: f"uid of {obj['kind']} {key_of(obj)}"
            for obj in self._stores.everything()
        }
        self._live_server = state.groups.rows[1].columns["uuid"]

    # --- lldap -------------------------------------------------------------------------------

    def lldap(self):
        state = self._stores.state
        users = {f"lldap user {key}": self._user(row) for key, row in state.users.rows.items()}
        groups = {
            f"lldap group {name}": self._row(state.groups.rows[key]) | {"display_name": name}
            for key, name in self._group_names.items()
        }
        schema = {
            f"lldap {table.entity} attribute {name}": str(attribute)
            for table in (state.users, state.groups)
            for name, attribute in table.stored.items()
            # The operator adds its own attributes on demand, so they can differ between runs.
            if name not in OPERATOR_ATTRIBUTES
        }
        return {**users, **groups, **schema}

    def _user(self, row):
        return {
            **self._row(row),
            "links": sorted(self._group_names[key] for key in row.links),
            "password": _unnumbered(self._stores.password_of(row.columns["user_id"])),
        }

    def _row(self, row):
        columns = {k: v for k, v in row.columns.items() if k not in _DATES and k != "group_id"}
        attributes = {k: list(v) for k, v in row.attributes.items()}
        # Compare the password record only if it shows an unfinished change. Otherwise
        # status.passwordState, which is compared too, carries the same information.
        stage = attributes.pop(PASSWORD_ATTRIBUTE, [""])[0].partition(" ")[0]
        if stage in {"reset", "setting", "revoking"}:
            columns["unfinished password"] = stage
        # Ignore the grants of deleted groups. They have no effect, and the operator drops them
        # when it next writes the record of grants.
        recorded = reason_values(attributes.pop(GRANTS_ATTRIBUTE, ()))
        if living := [each for each in recorded if each.split()[2] in self._words]:
            attributes[GRANTS_ATTRIBUTE] = self._grants(living)
        # Leave out the former owner's uid and the time of its deletion, which differ between runs.
        if note := attributes.get(FORMER_OWNER_ATTRIBUTE):
            attributes[FORMER_OWNER_ATTRIBUTE] = [
                each.split(" ")[: 1 if each.startswith("deleted-at ") else 4] for each in note
            ]
        if state := attributes.get(RECYCLE_BIN_ATTRIBUTE):
            attributes[RECYCLE_BIN_ATTRIBUTE] = sorted(map(self._without_ids_and_times, state))
        if not attributes.get(OWNER_ATTRIBUTE, ["invite"])[0].startswith("invite"):
            *rest, uid = attributes[OWNER_ATTRIBUTE][0].split(" ")
            attributes[OWNER_ATTRIBUTE] = [*rest, self._words.get(uid, "uid of nobody")]
        return {**columns, "attributes": attributes, "links": sorted(map(str, row.links))}

    def _without_ids_and_times(self, value):
        """Return a value of the recycle-bin attribute without the parts that a fault can shift."""
        words = (self._words.get(each, each) for each in value.split(" "))
        return " ".join(each for each in words if not _ID_OR_TIME.fullmatch(each))

    def _grants(self, values, _obj=None):
        """Return the grants without group ids, which depend on the order of creation."""
        told = []
        for value in reason_values(values):
            source, _id, uuid, *flags, by, uid, name = value.split(" ", 8)
            by = self._group_id(int(by), None) if source == "include" else by
            uid = uid if uid == "-" else self._words.get(uid, "uid of nobody")
            told.append(" ".join([source, self._uuid(uuid, None), *flags, by, uid, name]))
        return sorted(told)

    # --- the API server ----------------------------------------------------------------------

    def kubernetes(self):
        return {f"{o['kind']} {key_of(o)}": self._object(o) for o in self._stores.everything()}

    def secrets(self):
        return {f"Secret {key_of(each)}": self._secret(each) for each in self._stores.secrets()}

    def _secret(self, secret):
        data = {key: base64.b64decode(value) for key, value in secret["data"].items()}
        user = data.get("username", b"").decode()
        return {
            **{k: secret["metadata"].get(k) for k in ("labels", "annotations", "ownerReferences")},
            "data": {k: _unnumbered(v.decode(errors="replace")) for k, v in data.items()},
            "logs in": self._stores.logs_in(user, data["password"]),
        }

    def _object(self, obj):
        metadata = obj["metadata"]
        return {
            "labels": metadata.get("labels"),
            "annotations": metadata.get("annotations"),
            "finalizers": metadata.get("finalizers"),
            "owners": [self._words.get(o["uid"]) for o in metadata.get("ownerReferences", ())],
            "deleting": "deletionTimestamp" in metadata,
            "spec": obj.get("spec"),
            # Leave out status.undoneChanges. It describes the run's history, which faults change.
            "status": {k: v for k, v in self._status(obj).items() if k != "undoneChanges"},
        }

    def _status(self, obj):
        status = obj.get("status") or {}
        told = {name: self._value(name, value, obj) for name, value in status.items()}
        # Treat a signed but empty status.grants as absent. Whether the operator ever wrote the
        # record of grants depends on the order of events.
        if told.get("grants") == [] and told["grantsSeal"]:
            del told["grants"], told["grantsSeal"]
        generation = obj["metadata"].get("generation")
        told["observedGeneration"] = status.get("observedGeneration") == generation
        told["conditions"] = {
            c["type"]: (
                c["status"],
                c["reason"],
                c["message"],
                c.get("observedGeneration") == generation,
            )
            for c in status.get("conditions") or []
        }
        return told

    def _value(self, name, value, obj):
        tell = _TOLD.get(name)
        return value if tell is None else tell(self, value, obj)

    def _uuid(self, value, _obj):
        return self._words.get(value, "another uuid")

    def _server(self, value, _obj):
        return "this lldap" if value == self._live_server else "another lldap"

    def _group_id(self, value, _obj):
        row = self._stores.group(value)
        return row.columns["display_name"] if row else "another group"

    def _seal(self, _value, obj):
        uuid = (obj.get("status") or {}).get("uuid", "")
        return sealed(obj, uuid) or signed_edge(obj) is not None

    def _grants_seal(self, value, obj):
        values = [GRANTS_ATTRIBUTE, obj["status"].get("uuid"), *obj["status"]["grants"]]
        return SIGNER.verify(value, obj["metadata"]["uid"], "default", values)

    def _password_hash(self, value, obj):
        secret = self._stores.secret_value(obj)
        uid = obj["metadata"]["uid"]
        good = secret is not None and SIGNER.password_hash(uid, secret) == value
        return "of the Secret" if good else "of something else"

    def _password_secret(self, value, obj):
        name = (obj["spec"].get("passwordSecretRef") or {}).get("name", "")
        secret = self._stores.secret(obj["metadata"]["namespace"], name)
        current = secret and {k: secret["metadata"][k] for k in ("uid", "resourceVersion")}
        return "current" if value == current else "another"

    def _password_date(self, value, obj):
        row = self._stores.user(obj["spec"]["username"])
        same = row is not None and row.columns["password_modified_date"] == value
        return "as in lldap" if same else "another"


_TOLD = {
    "uuid": _Meaning._uuid,
    "userUuid": _Meaning._uuid,
    "groupUuid": _Meaning._uuid,
    "server": _Meaning._server,
    "groupId": _Meaning._group_id,
    "seal": _Meaning._seal,
    "grants": _Meaning._grants,
    "grantsSeal": _Meaning._grants_seal,
    "passwordRevokedDate": _Meaning._password_date,
    "passwordInvalidDate": _Meaning._password_date,
    "passwordHash": _Meaning._password_hash,
    "passwordSecret": _Meaning._password_secret,
    "passwordModifiedDate": _Meaning._password_date,
}
"""The status fields that differ from run to run, each with the method that normalizes it."""
