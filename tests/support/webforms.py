"""Builds the GraphQL requests that the forms of lldap's web UI send.

Each function returns a query and its variables. The forms send every field as an attribute, also
`mail` and `display_name`, and leave the older input fields such as `email` null. An attribute's
value is a list of strings here, and an empty list stands for a field that was emptied.
"""

_OLDER_FIELDS = dict.fromkeys(("email", "displayName", "firstName", "lastName", "avatar"))


def create_user(user_id, **attributes):
    """Return the request of the "Create a user" form, which omits empty attributes."""
    user = {"id": user_id, **_OLDER_FIELDS, "attributes": _filled(attributes)}
    return "mutation($user: CreateUserInput!) {createUser(user: $user) {id}}", {"user": user}


def create_group(name, **attributes):
    """Return the request of the "Create a group" form."""
    query = "mutation($group: CreateGroupInput!) {createGroupWithDetails(request: $group) {id}}"
    return query, {"group": {"displayName": name, "attributes": _filled(attributes)}}


def save_user(user_id, **changed):
    """Return the request that a user's page sends to save the `changed` attributes."""
    user = {"id": user_id, **_OLDER_FIELDS, **_changes(changed)}
    return "mutation($user: UpdateUserInput!) {updateUser(user: $user) {ok}}", {"user": user}


def save_group(group_id, **changed):
    """Return the request that a group's page sends to save the `changed` attributes.

    To rename the group, change the attribute `display_name`.
    """
    group = {"id": group_id, "displayName": None, **_changes(changed)}
    return "mutation($group: UpdateGroupInput!) {updateGroup(group: $group) {ok}}", {"group": group}


def _changes(changed):
    """Remove every changed attribute, and insert it again unless it was emptied."""
    assert changed, "an unchanged page sends nothing"
    return {"removeAttributes": list(changed), "insertAttributes": _filled(changed)}


def _filled(attributes):
    return [{"name": name, "value": values} for name, values in attributes.items() if values]
