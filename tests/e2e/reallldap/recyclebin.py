"""Reads from lldap which accounts and groups are in the recycle bin."""

from controller.api.names import RECYCLE_BIN_ATTRIBUTE


def recycled_names(admin, prefix):
    """Return the names in the recycle bin that start with `prefix`. `admin` is an LldapAdmin."""
    found = admin.directory()
    names = (
        each.get("id") or each["displayName"]
        for each in (*found["users"], *found["groups"])
        if RECYCLE_BIN_ATTRIBUTE in each["attributes"]
    )
    return {name for name in names if name.startswith(prefix)}
