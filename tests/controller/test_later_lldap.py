"""Tests that the operator goes on working with what a later lldap adds, and leaves it alone.

Most tests run twice. The attribute `vip` has the unknown type BOOLEAN, or is built in and
read-only.
"""

import pytest

from tests.support.accounts import (
    account,
    attributes,
    can_log_in,
    restart_without_status,
    settled_user,
    with_password,
)
from tests.support.commandline import run_on
from tests.support.laterlldap import BOOLEAN, READ_ONLY, redefining, rewriting
from tests.support.leavers import has_groups
from tests.support.planning import plan

USER = "LldapUser"
SCHEMA = "LldapAttributeSchema"
READY = ("True", "Verified")
VIP = attributes(vip=["true"])
UNKNOWN = "has the type BOOLEAN, which this release of the operator does not know"


@pytest.fixture(
    params=[(BOOLEAN, UNKNOWN), (READ_ONLY, "is read-only in lldap")], ids=["boolean", "read-only"]
)
def upgrade(request, bed):
    """Return a function that redefines `vip` in lldap, and returns the text that explains it."""
    definition, why = request.param

    def apply():
        bed.lldap.hooks.append(redefining("vip", definition))
        bed.start()
        bed.run(3)
        return why

    return apply


def declare_vip(bed, **spec):
    """Create alice with a value for `vip`, while that is still an ordinary attribute."""
    bed.schema("vip", deletionPolicy="Delete")
    settled_user(bed, attributes=VIP, **spec)


def has_vip(directory):
    return "user attribute vip" in directory.dump()


@pytest.mark.parametrize("named", [[], VIP], ids=["not named", "named"])
@pytest.mark.parametrize("way", ["disabled", "expired", "deleted"])
def test_leaver_is_locked_out_and_keeps_value(bed, directory, upgrade, way, named):
    bed.configure(recycle_bin_seconds=3600, deletion_delay_seconds=5)
    bed.group("staff")
    declare_vip(bed, groups=["staff"])
    upgrade()
    spec = {"groups": ["staff"], "attributes": named}
    with_password(bed, **spec)
    bed.run(3)
    assert can_log_in(bed)
    assert has_groups(bed, "alice")
    if way == "deleted":
        bed.delete(USER, "alice")
    else:
        end = {"disabled": True} if way == "disabled" else {"expiresAt": "2000-01-01T00:00:00Z"}
        with_password(bed, **spec, **end)
    bed.run(15)
    assert not can_log_in(bed)
    assert not has_groups(bed, "alice")
    assert account(bed)["vip"] == ["true"]


def test_newcomer_is_created_and_resync_writes_nothing(bed, directory, upgrade):
    directory.make_attribute("vip")
    directory.make_attribute("vip", group=True)
    directory.make_user("bob", vip="true")
    upgrade()
    bed.group("staff")
    settled_user(bed, groups=["staff"])
    assert directory.members("staff") == {"alice"}
    bed.run(700, step=70)
    assert bed.mutations() == []


@pytest.mark.parametrize("required", [True, False])
@pytest.mark.parametrize("value", ["true", "false", ""])
def test_user_that_names_attribute_says_why_and_gets_other_changes(bed, upgrade, value, required):
    bed.configure(require_attribute_schema=required)
    declare_vip(bed)
    why = upgrade()
    with_password(bed, attributes=attributes(vip=[value]), displayName="Alice")
    bed.run(3)
    assert bed.ready(USER, "alice") == ("False", "DependencyNotReady")
    assert f"the attribute vip of user alice {why}. Remove it" in bed.message(USER, "alice")
    assert account(bed)["display_name"] == "Alice"
    with_password(bed)
    bed.run(3)
    assert bed.ready(USER, "alice") == READY
    assert account(bed)["vip"] == ["true"]


def test_group_that_names_attribute_says_why_and_gets_members(bed, directory, upgrade):
    bed.schema("vip", target="Group")
    bed.group("staff", attributes=VIP)
    bed.run(3)
    why = upgrade()
    bed.user("alice", groups=["staff"])
    bed.run(3)
    assert why in bed.message("LldapGroup", "staff")
    assert directory.members("staff") == {"alice"}
    bed.group("staff")
    bed.run(3)
    assert bed.ready("LldapGroup", "staff") == READY
    assert list(directory.group("staff").attributes["vip"]) == ["true"]


def test_new_user_that_names_attribute_says_why_and_is_not_created(bed, directory, upgrade):
    directory.make_attribute("vip")
    why = upgrade()
    bed.user("alice", attributes=VIP)
    bed.run(3)
    assert why in bed.message(USER, "alice")
    assert not directory.has_user("alice")


def test_value_stays_if_status_still_lists_attribute_that_left_spec(bed, upgrade):
    declare_vip(bed)
    with_password(bed)
    upgrade()
    assert bed.ready(USER, "alice") == READY
    assert account(bed)["vip"] == ["true"]


def test_value_stays_if_status_is_lost(bed, upgrade):
    """Without a status, all values of an account that was never edited count as the object's."""
    declare_vip(bed)
    upgrade()
    with_password(bed)
    restart_without_status(bed)
    assert bed.ready(USER, "alice") == READY
    assert account(bed)["vip"] == ["true"]


def test_value_stays_if_account_is_restored_from_recycle_bin_without_it(bed, upgrade):
    bed.configure(recycle_bin_seconds=3600)
    declare_vip(bed)
    bed.delete(USER, "alice")
    bed.run(10)
    upgrade()
    with_password(bed)
    bed.run(3)
    assert bed.ready(USER, "alice") == READY
    assert account(bed)["vip"] == ["true"]


def test_schema_says_why_and_its_deletion_keeps_unused_attribute(bed, directory, upgrade):
    bed.schema("vip", deletionPolicy="Delete")
    bed.run(3)
    why = upgrade()
    assert bed.ready(SCHEMA, "user-vip") == ("False", "SchemaMismatch")
    assert f"attribute vip of Users {why}. Delete this object" in bed.message(SCHEMA, "user-vip")
    bed.delete(SCHEMA, "user-vip")
    bed.run(10)
    assert not bed.exists(SCHEMA, "user-vip")
    assert has_vip(directory)


def test_schema_for_other_target_names_unknown_type(bed, directory):
    directory.make_attribute("vip")
    bed.lldap.hooks.append(redefining("vip", BOOLEAN))
    bed.schema("vip", target="Group")
    bed.run(3)
    assert "(BOOLEAN, not String)" in bed.message(SCHEMA, "group-vip")


@pytest.mark.parametrize("is_upgraded", [True, False])
@pytest.mark.parametrize("by", ["operator", "purge"])
def test_postponed_deletion_of_attribute_is_dropped(bed, directory, upgrade, by, is_upgraded):
    bed.configure(recycle_bin_seconds=3600, deletion_delay_seconds=60)
    declare_vip(bed)
    bed.delete(USER, "alice")
    bed.delete(SCHEMA, "user-vip")
    bed.run(20)
    assert not bed.exists(SCHEMA, "user-vip")
    if is_upgraded:
        upgrade()
    if by == "purge":
        ran = run_on(bed, "purge", "--user=alice")
        assert ran.code == 0, ran.said
    else:
        bed.run(100, step=10)
    assert has_vip(directory) is is_upgraded


def test_recreate_creates_account_again(bed, directory, upgrade):
    directory.make_attribute("vip")
    upgrade()
    bed.user("alice", passwordPolicy="GenerateOnce")
    bed.run(3)
    directory.delete_user("alice")
    bed.run(700, step=70)
    assert bed.ready(USER, "alice") == ("False", "DeletedInLldap")
    ran = run_on(bed, "recreate", "alice", namespace="team-a")
    assert ran.code == 0, ran.said
    assert directory.has_user("alice")


def test_plan_says_why_and_changes_no_value(bed, upgrade):
    declare_vip(bed)
    why = upgrade()
    alice = bed.get(USER, "alice")
    alice = {key: alice[key] for key in ("apiVersion", "kind", "spec")}
    alice["metadata"] = {"name": "alice"}
    alice["spec"]["attributes"] = attributes(vip=["false"])
    said = plan(bed, [alice])[1]
    assert why in " ".join(said.split())
    assert "set attribute" not in said
    del alice["spec"]["attributes"]
    code, said = plan(bed, [alice])
    assert code == 0, said
    assert "remove attribute" not in said


def test_dry_run_says_why(bed, upgrade):
    declare_vip(bed)
    why = upgrade()
    bed.annotate(USER, "alice", "dry-run")
    bed.run(3)
    assert f"skip the attribute vip, because it {why}" in bed.message(USER, "alice")


@pytest.mark.parametrize("command", ["export", "adopt"])
def test_command_says_that_it_skips_attribute(bed, directory, command, tmp_path):
    for name in ("vip", "room"):
        directory.make_attribute(name)
    directory.make_user("bob", vip="true", room="kitchen")
    bed.lldap.hooks.append(redefining("vip", BOOLEAN))
    bed.run(3)
    ran = run_on(bed, command, "--namespace=team-a", "--output", tmp_path)
    assert ran.code == 0, ran.said
    assert f'attribute "vip" of users is skipped, because it {UNKNOWN}' in ran.said
    written = "".join(path.read_text() for path in tmp_path.rglob("*.yaml"))
    assert "kitchen" in written
    assert "vip" not in written
    assert account(bed, "bob")["vip"] == ["true"]


def test_export_keeps_attribute_in_existing_files(bed, directory, tmp_path):
    directory.make_attribute("vip")
    directory.make_user("bob", vip="true")

    def export():
        ran = run_on(bed, "export", "--namespace=team-a", "--output", tmp_path)
        assert ran.code == 0, ran.said
        return {path: path.read_text() for path in tmp_path.rglob("*.yaml")}

    before = export()
    assert sum("vip" in text for path, text in before.items() if "kustom" not in path.name) == 2
    bed.lldap.hooks.append(redefining("vip", BOOLEAN))
    assert export() == before


def test_further_keys_outside_graphql_data_are_ignored(bed):
    """Every response gets a key `extensions`, including those of /auth and each GraphQL error."""

    def extend(call, found):
        is_open = call.path != "/api/graphql" or found.keys() & {"data", "errors", "message"}
        return {"extensions": {"id": 1, "cost": [2]}} | found if is_open else found

    bed.lldap.hooks.append(rewriting(extend))
    bed.group("staff")
    settled_user(bed, groups=["staff"])
    assert can_log_in(bed)
    with_password(bed, groups=["staff"], disabled=True)
    bed.run(10)
    assert bed.ready(USER, "alice") == ("True", "Disabled")
    assert not can_log_in(bed)
    assert not has_groups(bed, "alice")


@pytest.mark.parametrize("marker", ["email", "value", "attributeType"])
def test_graphql_field_that_was_not_requested_changes_nothing(bed, directory, marker):
    """GraphQL forbids such a response, so it is not understood, and no later lldap sends it."""
    bed.group("staff")
    declare_vip(bed, groups=["staff"])
    before = directory.dump()
    bed.lldap.hooks.append(
        rewriting(lambda _, found: found | {"x": 1} if marker in found else found)
    )
    bed.start()
    bed.run(60, step=10)
    assert bed.mutations() == []
    assert directory.dump() == before
