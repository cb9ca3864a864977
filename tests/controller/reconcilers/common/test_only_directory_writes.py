"""Tests that only `LiveDirectory` writes to lldap, changes the mirror and closes the gate.

The check compares method names in the source, so it also finds a call through a local variable.
A new method of `Client` or `Mirror` counts as a write until it is listed in `READS`.
"""

import ast
from pathlib import Path

import pytest

from controller import reconcilers
from lldap import Client, Mirror

FOLDER = Path(reconcilers.__file__).parent
READS = {
    Client: """account_states find_group_by_name find_user_by_email group group_without_members
        needs_photo_for_state object_classes own_group_uuids photo_bytes read_directory
        read_directory_without_photos schema user user_groups user_with_groups""",
    Mirror: """age attribute email_owner generation group group_by_name groups groups_by_index
        groups_of has_members holders loaded member members schema server_uuid user user_with_groups
        users users_by_index""",
}
WRITES = {"close", "owner_attribute_schema"} | {
    name
    for owner, reads in READS.items()
    for name in vars(owner)
    if not name.startswith("_") and name not in reads.split()
}


def writes(source):
    """Return the expressions in `source` that write without going through `LiveDirectory`."""
    return [
        ast.unparse(node)
        for node in ast.walk(ast.parse(source))
        if isinstance(node, ast.Attribute)
        and node.attr in WRITES
        and not is_allowed(ast.unparse(node.value), node.attr)
    ]


def is_allowed(receiver, name):
    if receiver.endswith("directory"):
        return name != "owner_attribute_schema"
    # These two have the names of writes. The first only reads the fingerprint of lldap's key, and
    # the second is the sweeper's callback into the reconciler of LldapAttributeSchema objects.
    return f"{receiver}.{name}".endswith(("server_key.refresh", "self.delete_attribute"))


def sources():
    return {path.relative_to(FOLDER).as_posix(): path.read_text() for path in FOLDER.rglob("*.py")}


def test_only_live_directory_writes_to_lldap_or_mirror_or_closes_gate():
    found = {name: each for name, source in sources().items() if (each := writes(source))}
    assert found.pop("common/directory.py")
    assert found == {}, "add a method to LiveDirectory, and call that method instead"


@pytest.mark.parametrize(
    "line",
    [
        "self.directory.client.add_user_to_group(user, group)",
        "client.delete_attribute(target, name)",
        "view.mirror.remove_edge(user, group)",
        "map(self._mirror.put_user, users)",
        "mirror.refresh(client)",
        "gate.close(why)",
        "self.directory.owner_attribute_schema.ensure()",
    ],
)
def test_write_that_bypasses_live_directory_is_detected(line):
    assert writes(line)
