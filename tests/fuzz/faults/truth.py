"""Checks that lldap really matches an object's spec when the operator reports Ready=True."""

from controller.ownership.ownerattribute import OwnerAttribute
from lldap.names import group_key, user_key
from tests.fuzz.faults.stores import custom, made_for_groups, owner_attr

_COLUMNS = {"displayName": "display_name", "firstName": "first_name", "lastName": "last_name"}


def untruths(stores, obj):
    """Return the ways in which lldap differs from `obj`. An empty list confirms Ready=True."""
    return _CHECKS[obj["kind"]](stores, obj)


def _user(stores, obj):
    spec = obj["spec"]
    row = stores.user(spec["username"])
    if row is None:
        return ["there is no such account"]
    found = _marked(obj, row)
    if _condition(obj, "Ready")["reason"] in {"Disabled", "Expired"}:
        return found + _attributes(spec, row) + list(_ways_in(stores, row))
    if spec.get("disabled"):
        found.append("the reason is not Disabled")
    found += _groups(stores, obj, row)
    if row.columns.get("mail") != spec["email"]:
        found.append(f"the e-mail is {row.columns.get('mail')}")
    for field, column in _COLUMNS.items():
        value = spec.get(field)
        if value and row.columns.get(column, _first(row, column)) != value:
            found.append(f"{field} is not {value}")
    return found + _attributes(spec, row) + _password(stores, obj, row)


def _condition(obj, name):
    return next((each for each in obj["status"]["conditions"] if each["type"] == name), {})


def _ways_in(stores, row):
    user = row.columns["user_id"]
    if row.links:
        yield "it is in a group"
    if not row.columns["mail"].endswith(".invalid"):
        yield "its address reaches somebody"
    if stores.password_of(user):
        yield "somebody knows its password"
    if stores.token_rights(user) not in {None, "none"}:
        yield "its session is open"


def _groups(stores, obj, row):
    named = {group_key(name) for name in obj["spec"].get("groups", ())}
    record, joined = stores.grants_of(row.columns["user_id"]), set()
    for group in row.links & record.keys():
        names = {group_key(stores.group(group).columns["display_name"]), record[group].name}
        joined |= names
        written = any(
            group_key(each["spec"]["groupName"]) in names and not made_for_groups(each)
            for each in stores.objects("LldapMembership")
        )
        if record[group].source == "groups" and not (names & named or written):
            yield f"it is still in {record[group].name}"
    if _condition(obj, "GroupsReady").get("status") == "True" and named - joined:
        yield f"GroupsReady is True without {sorted(named - joined)}"


def _first(row, name):
    return (row.attributes.get(name) or [""])[0]


def _marked(obj, row):
    found = owner_attr(row)
    ours = isinstance(found, OwnerAttribute) and found.uid == obj["metadata"]["uid"]
    return [] if ours else [f"the mark is {found}"]


def _attributes(spec, row):
    has = custom(row)
    return [
        f"attribute {each['name']} is {has.get(each['name'].lower())}"
        for each in spec.get("attributes") or []
        if _values(has.get(each["name"].lower(), [])) != _values(each["value"])
    ]


def _values(texts):
    """Normalize attribute values as lldap does, by dropping empty strings and leading zeros."""
    return [str(int(t)) if t.lstrip("-").isdigit() else t for t in texts if t]


def _password(stores, obj, row):
    spec, status = obj["spec"], obj.get("status") or {}
    if spec.get("passwordPolicy", "Manage") not in {"Manage", "Generate"}:
        return []
    value, recorded = stores.secret_value(obj), status.get("passwordSecret") or {}
    secret = stores.secret(obj["metadata"]["namespace"], spec["passwordSecretRef"]["name"])
    if value is None or secret is None:
        # The Secret or its key was deleted after the operator read it. The watch event for that
        # change will trigger another reconcile.
        return []
    if recorded.get("resourceVersion") != secret["metadata"]["resourceVersion"]:
        return []
    good = stores.logs_in(row.columns["user_id"], value)
    return [] if good else ["nobody can log in with the password of the Secret"]


def _group(stores, obj):
    found = stores.group_named(obj["spec"]["displayName"])
    if found is None:
        return ["there is no such group"]
    row = found[1]
    if is_virtual(obj):
        return []
    named = [] if row.columns["display_name"] == obj["spec"]["displayName"] else ["another name"]
    return named + _marked(obj, row) + _attributes(obj["spec"], row)


def is_virtual(obj):
    """Return whether the LldapGroup represents one of lldap's built-in groups."""
    metadata = obj["metadata"]
    name = metadata["name"]
    return metadata["namespace"] == "lldap-system" and name.startswith("default--")


def _membership(stores, obj):
    group = stores.group_named(obj["spec"]["groupName"])
    if group is None:
        return ["there is no such group"]
    there = user_key(obj["spec"]["userName"]) in group[1].links
    ready = _condition(obj, "Ready")
    if ready["reason"] in {"Disabled", "Expired"}:
        is_said = "but the user stays" in ready["message"]
        return ["the user is in the group"] if there and not is_said else []
    return [] if there else ["the user is not in the group"]


def _schema(stores, obj):
    spec, state = obj["spec"], stores.state
    table = state.users if spec["target"] == "User" else state.groups
    live = table.stored.get(spec["attributeName"].lower())
    if live is None:
        return ["there is no such attribute"]
    kinds = {
        "String": "STRING",
        "Integer": "INTEGER",
        "JpegPhoto": "JPEG_PHOTO",
        "DateTime": "DATE_TIME",
    }
    shape = (live.kind, live.is_list, live.is_visible, live.is_editable)
    wanted = (
        kinds[spec["attributeType"]],
        *(spec.get(name, False) for name in ("isList", "isVisible", "isEditable")),
    )
    return [] if shape == wanted else [f"it has the shape {shape}"]


_CHECKS = {
    "LldapUser": _user,
    "LldapGroup": _group,
    "LldapMembership": _membership,
    "LldapAttributeSchema": _schema,
}
