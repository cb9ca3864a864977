"""Helpers that put users into groups, and read their groups, passwords and warnings."""

import base64

from tests.support.directory import Directory
from tests.support.lifecycle import becomes


def generate(secret):
    """Return the LldapUser spec fields that make the operator generate a password in `secret`."""
    return {"passwordPolicy": "Generate", "passwordSecretRef": {"name": secret}}


def password_in(bed, secret):
    """Return the password in the named Secret, or None if the Secret does not exist."""
    found = bed.find("Secret", secret)
    return found and base64.b64decode(found["data"]["password"]).decode()


def groups_of(bed, user):
    with bed.lldap.database() as store:
        rows = store.state.groups.rows.values()
        return {row.columns["display_name"] for row in rows if user in row.links}


def make_groups(bed, *names, **spec):
    for name in names:
        bed.group(name, **spec)
        becomes(bed, "LldapGroup", name)
    return Directory(bed)


def joins(bed, user, groups, namespace="team-a", **spec):
    """Apply an LldapUser, and run the operator until the account is a member of `groups`."""
    bed.user(user, namespace, groups=groups, **spec)
    bed.until(lambda: groups_of(bed, user) >= set(groups))
    becomes(bed, "LldapUser", user, namespace=namespace)


def delete_unseen(bed, user, cascade, namespace="team-a"):
    """Delete an LldapUser while the operator is down, and wait for the garbage collector."""

    def is_collected():
        metadata = (bed.find("LldapUser", user, namespace) or {}).get("metadata", {})
        return not {"orphan", "foregroundDeletion"} & set(metadata.get("finalizers", ()))

    bed.stop()
    bed.delete("LldapUser", user, namespace, cascade=cascade)
    bed.until_collected(is_collected)


def wait_out(bed):
    """Run the operator for 130 seconds, so that its one-minute grace periods expire."""
    bed.run(130, step=65)


def warnings(bed, reason):
    return [note for _, kind, said, note in bed.events.seen if (kind, said) == ("Warning", reason)]
