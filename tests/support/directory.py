"""Reads and changes the database of a bed's lldap directly, as an admin's edits would.

No request is sent, so the changes work during an outage and stay out of lldap's log. The requests
of the web UI's forms are in `tests.support.webforms`.
"""

import copy
import re

from controller.api.names import DELETION_ATTRIBUTES, OPERATOR_ATTRIBUTES, OWNER_ATTRIBUTE
from sandbox.lldap.store import BUILT_IN_GROUPS
from sandbox.lldap.tables import Attribute
from tests.support.bed import CLUSTER

DUMPED = ("columns", "attributes", "links", "password")


class Directory:
    """Direct read and write access to the database of a test bed's lldap."""

    def __init__(self, bed):
        self._bed = bed

    # --- read ------------------------------------------------------------------------------

    def user(self, user_id):
        with self._bed.lldap.database() as store:
            return copy.deepcopy(store.state.users.rows.get(user_id))

    def group(self, name):
        with self._bed.lldap.database() as store:
            key = store.state.groups.keys.get(name.lower())
            return None if key is None else copy.deepcopy(store.state.groups.rows[key])

    def has_user(self, user_id):
        return self.user(user_id) is not None

    def has_group(self, name):
        return self.group(name) is not None

    def uuid(self, user_id):
        row = self.user(user_id)
        return row.columns["uuid"]

    def group_uuid(self, name):
        row = self.group(name)
        return row.columns["uuid"]

    def owner_attr(self, user_id):
        """Return the account's owner attribute, or None if the attribute or account is missing."""
        return _mark_on(self.user(user_id))

    def group_owner_attr(self, name):
        return _mark_on(self.group(name))

    def members(self, name):
        row = self.group(name)
        return {str(member) for member in row.links}

    def kept(self):
        """Return lldap's contents without the operator's own data, for a before/after comparison.

        Each account and group omits its modification date and the operator's attributes. The
        schemas omit the attributes that the operator adds to record deletions.
        """
        kept = {}
        for name, row in self.dump().items():
            if isinstance(row, dict):
                attributes = {
                    k: v for k, v in row["attributes"].items() if k not in OPERATOR_ATTRIBUTES
                }
                columns = {k: v for k, v in row["columns"].items() if k != "modified_date"}
                kept[name] = columns, attributes, row["links"], row["password"]
            elif row.name not in DELETION_ATTRIBUTES:
                kept[name] = row
        return kept

    def dump(self):
        """Return a snapshot of all accounts, groups and attribute schemas that `==` can compare."""
        with self._bed.lldap.database() as store:
            tables = {"user": store.state.users, "group": store.state.groups}
            rows = {
                f"{entity} {key}": {part: copy.deepcopy(getattr(row, part)) for part in DUMPED}
                for entity, table in tables.items()
                for key, row in table.rows.items()
            }
            attributes = {
                # An Attribute is immutable, so it needs no copy.
                f"{entity} attribute {name}": attribute
                for entity, table in tables.items()
                for name, attribute in table.stored.items()
            }
        return rows | attributes

    # --- change ----------------------------------------------------------------------------

    def make_user(self, user_id, *groups, owner_attr="", **attributes):
        """Create an account in `groups`, with the password "<user_id>'s own password"."""
        values = {name: [value] for name, value in attributes.items()}
        if owner_attr:
            self._add_mark_attribute()
            values[OWNER_ATTRIBUTE] = [owner_attr]
        with self._bed.lldap.database() as store:
            store.create_user(user_id, f"{user_id}@by-hand.example", f"{user_id}'s name", values)
        for group in groups:
            self.add(user_id, group)
        self._bed.lldap.set_password(user_id, f"{user_id}'s own password")

    def make_group(self, name, *members, owner_attr=""):
        values = {}
        if owner_attr:
            self._add_mark_attribute()
            values[OWNER_ATTRIBUTE] = [owner_attr]
        with self._bed.lldap.database() as store:
            store.create_group(name, values)
        for member in members:
            self.add(member, name)

    def make_attribute(self, name, *, group=False):
        with self._bed.lldap.database() as store:
            tables = (store.state.groups, store.state.users)
            first, second = tables if group else tables[::-1]
            first.add_attribute(Attribute(name, is_editable=False), second)

    def add(self, user_id, group):
        with self._bed.lldap.database() as store:
            store.add_member(user_id, int(store.state.groups.keys[group.lower()]))

    def remove(self, user_id, group):
        with self._bed.lldap.database() as store:
            store.remove_member(user_id, int(store.state.groups.keys[group.lower()]))

    def set_owner_attr(self, user_id, owner_attr):
        """Set the account's owner attribute, or remove the attribute if `owner_attr` is None.

        In lldap, even an unprivileged user can remove this attribute from their own account.
        """
        if owner_attr:
            self._add_mark_attribute()
        with self._bed.lldap.database() as store:
            table = store.state.users
            _set_mark(store.state.users.row(user_id), owner_attr)
            table.update(user_id, {"modified_date": store.now()}, [], {})

    def set_group_owner_attr(self, name, owner_attr):
        with self._bed.lldap.database() as store:
            key = store.state.groups.keys[name.lower()]
            _set_mark(store.state.groups.row(key), owner_attr)

    def set_attribute(self, user_id, name, *values):
        insert = {name: list(values)}
        with self._bed.lldap.database() as store:
            store.update(store.state.users, user_id, columns={}, remove=[], insert=insert)

    def edit(self, user_id, **columns):
        """Change an account's email address or display name, as lldap's web UI does."""
        with self._bed.lldap.database() as store:
            store.update(store.state.users, user_id, columns=columns, remove=[], insert={})

    def rename_group(self, old, new):
        with self._bed.lldap.database() as store:
            key, columns = store.state.groups.keys[old.lower()], {"display_name": new}
            store.update(store.state.groups, key, columns=columns, remove=[], insert={})

    def delete_user(self, user_id):
        with self._bed.lldap.database() as store:
            store.delete_user(user_id)

    def delete_group(self, name):
        with self._bed.lldap.database() as store:
            store.delete_group(int(store.state.groups.keys[name.lower()]))

    def _add_mark_attribute(self):
        shape = Attribute(OWNER_ATTRIBUTE, is_visible=False, is_editable=False)
        with self._bed.lldap.database() as store:
            for table in (store.state.users, store.state.groups):
                table.stored.setdefault(OWNER_ATTRIBUTE, shape)


def reason_values(grants):
    """Return the values of `kubernetes-grants` without the author and revision entries."""
    return [each for each in grants if not each.startswith(("author ", "revision "))]


def without_ids(grants):
    """Return the sorted grants with ids and uuids masked, so that two servers can be compared."""
    return sorted(re.sub(r"[0-9a-f-]{36}|\b\d+ ", "…", each) for each in reason_values(grants))


def _mark_on(row):
    values = None if row is None else row.attributes.get(OWNER_ATTRIBUTE)
    return values[0] if values else None


def _set_mark(row, owner_attr):
    row.attributes.pop(OWNER_ATTRIBUTE, None)
    if owner_attr is not None:
        row.attributes = dict(sorted({**row.attributes, OWNER_ATTRIBUTE: [owner_attr]}.items()))


def owner_attr(
    uid, name, namespace="team-a", *, origin="created", cluster=CLUSTER, instance="default"
):
    """Return the value of the owner attribute (`kubernetes-owner`) for the given object."""
    return f"{origin} {cluster} {instance} {namespace}/{name} {uid}"


def invitation(name, namespace="team-a"):
    """Return the value of the owner attribute that invites the given object to adopt."""
    return f"invite default {namespace}/{name}"


BUILT_IN = BUILT_IN_GROUPS
