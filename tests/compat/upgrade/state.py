"""Reads the state of lldap and the cluster, so that tests can compare it across an upgrade."""

import base64

from controller.api import KINDS
from tests.compat.upgrade.releases import work
from tests.support.bed import NAMESPACES

HERS = "a password of her own"


def members(bed):
    groups = bed.lldap.snapshot().groups.rows.values()
    return {row.columns["display_name"]: set(row.links) for row in groups if row.links}


def secrets(bed):
    found = bed.admin.get("/api/v1/secrets")["items"]
    return {
        each["metadata"]["name"]: base64.b64decode(each["data"].get("password", "")).decode()
        for each in found
    }


def logins(bed):
    """Return a label for each account's working password, omitting accounts with no known one."""
    kept = secrets(bed)
    return {
        user: name
        for user in bed.lldap.snapshot().users.rows.keys() - {"admin"}
        for name in ("its Secret", HERS, f"{user}'s own password")
        if bed.login(user, kept.get(user, "none") if name == "its Secret" else name) == 200
    }


def stored(bed):
    """Return lldap's accounts and groups, the Secrets' passwords and every Ready condition.

    The operator's own `kubernetes-` attributes and `modified_date` are left out.
    """
    state = bed.lldap.snapshot()
    rows = {
        row.columns["uuid"]: (
            {k: v for k, v in row.columns.items() if k != "modified_date"},
            {k: v for k, v in row.attributes.items() if not k.startswith("kubernetes-")},
            row.links,
            # Ignore a disabled account's password, because the operator may replace it again.
            None if row.columns.get("mail", "").endswith(".invalid") else row.password,
        )
        for row in (*state.users.rows.values(), *state.groups.rows.values())
    }
    ready = {
        (kind.kind, namespace, name): bed.ready(kind.kind, name, namespace)
        for kind in KINDS
        for namespace in NAMESPACES
        for name in bed.names(kind.kind, namespace)
    }
    return rows | secrets(bed) | ready


def assert_unchanged(before, after):
    assert {k: (v, after.get(k)) for k, v in before.items() if after.get(k) != v} == {}
    assert after.keys() == before.keys()


def assert_at_rest(bed):
    bed.clear_logs()
    work(bed)
    assert bed.mutations() == []


def is_entry(row):
    return isinstance(row, tuple) and isinstance(row[0], dict)


def stored_but_members(bed):
    found = stored(bed).items()
    return {key: (*row[:2], row[3]) if is_entry(row) else row for key, row in found}
