"""Tests of `export` when the operator already manages some of lldap's accounts and groups."""

import pytest
import yaml

from controller.api.names import OWNER_ATTRIBUTE
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.fastyaml import parse_manifests
from tests.support.manifestfiles import validate
from tests.support.migration import (
    VIRTUAL,
    apply_object,
    apply_text,
    export,
)

MANAGER = "default--lldap-password-manager"
VERIFIED = ("True", "Verified")
EITHER = pytest.mark.parametrize("flags", [(), ("--undeclared",)], ids=["plain", "undeclared"])


def declare(bed, name, namespace, **spec):
    """Apply an LldapGroup with the same field manager that later applies the exported manifests."""
    metadata = {"name": name, "namespace": namespace}
    head = {"apiVersion": "lldap-operator.lukidoescode.com/v1alpha1", "kind": "LldapGroup"}
    apply_object(bed, {**head, "metadata": metadata, "spec": spec})


def connected(**rules):
    """Return a test bed and its lldap directory, with one managed and two unmanaged accounts.

    The LldapUser team-b/app manages its account. alice and bob were created directly in lldap.
    """
    bed = Bed(allow_unmanaged_references=True, **rules)
    directory = Directory(bed)
    directory.make_user("alice", "lldap_admin")
    directory.make_user("bob", "lldap_password_manager")
    directory.make_group("family", "alice", "bob")
    bed.start()
    bed.settle()
    home = bed.operator.settings.virtual_group_namespace
    declare(bed, MANAGER, home, displayName="lldap_password_manager", allowedNamespaces=["team-b"])
    bed.user("app", "team-b", groups=["lldap_password_manager", "family"])
    bed.run(5)
    assert directory.members("family") == {"alice", "bob", "app"}
    return bed, directory


def move_in(bed, *flags, **options):
    found = export(bed, "--namespace=team-a", "--groups-in-users", "--invite", *flags, **options)
    apply_text(bed, found.out)
    bed.run(200, step=50)
    return found


def names(found):
    return [each["metadata"]["name"] for each in parse_manifests(found.out)]


@pytest.mark.parametrize("home", [VIRTUAL, "team-a"])
@pytest.mark.parametrize("cluster", [True, False])
@EITHER
def test_applying_export_keeps_groups_of_already_managed_application_account(flags, cluster, home):
    bed, directory = connected(virtual_group_namespace=home)
    bed.clear_logs()
    found = move_in(bed, *flags, cluster=cluster)
    assert found.code == 0
    assert "removeUserFromGroup" not in bed.mutations()
    assert directory.members("lldap_password_manager") == {"app", "bob"}
    assert bed.condition("LldapUser", "app", "GroupsReady", "team-b")["status"] == "True"
    assert bed.condition("LldapUser", "bob", "GroupsReady")["status"] == "True"
    assert ("app" in names(found)) == (not flags)
    assert ("the cluster cannot be read" in found.err) == (not cluster)


def test_export_undeclared_keeps_existing_spec_of_builtin_group():
    bed, _ = connected()
    spec = {"displayName": "lldap_password_manager", "allowedNamespaces": ["idle", "team-b"]}
    declare(bed, MANAGER, VIRTUAL, **spec, exactMembers=True)
    found = export(bed, "--undeclared", "-n", "team-a")
    written = {each["metadata"]["name"]: each for each in parse_manifests(found.out)}
    assert written[MANAGER]["spec"] == spec | {
        "allowedNamespaces": ["idle", "team-b", "team-a"],
        "exactMembers": True,
    }


def test_export_undeclared_omits_builtin_group_whose_members_all_have_objects():
    bed, directory = connected()
    directory.delete_user("bob")
    assert MANAGER not in names(export(bed, "--undeclared", "-n", "team-a"))


def test_export_undeclared_is_empty_after_first_export_was_applied():
    bed, _ = connected()
    bed.schema("phone")
    bed.run(3)
    assert "user-phone" not in names(move_in(bed, "--undeclared"))
    again = export(bed, "--undeclared", "-n", "team-a", "--invite")
    assert (again.code, again.out) == (0, "")


@pytest.mark.parametrize(("cluster", "more"), [(True, ["open"]), (False, [])])
def test_export_undeclared_omits_memberships_that_have_objects_or_are_not_allowed(cluster, more):
    bed, directory = connected()
    bed.group("guests")
    bed.group("closed", "team-b")
    bed.group("open", "team-b", allowedNamespaces=["team-a"])
    bed.membership("alice", "guests", expiresAt="2999-01-01T00:00:00Z")
    bed.run(5)
    for group in ("closed", "open"):
        directory.add("alice", group)
    found = move_in(bed, "--undeclared", cluster=cluster)
    assert not {"guests", "closed", "open"} & set(names(found))
    assert bed.get("LldapUser", "alice")["spec"]["groups"] == ["family", "lldap_admin", *more]
    assert "These members stay in it, as added in lldap: alice" in found.err
    assert all(directory.members(each) == {"alice"} for each in ("guests", "closed", "open"))


@EITHER
def test_export_skips_group_if_adoption_would_break_include_groups_of_another_group(flags):
    bed, directory = connected()
    bed.group("wiki", "team-b", includeGroups=["family"])
    bed.run(5)
    found = move_in(bed, *flags)
    assert found.code == 1
    assert "LldapGroup team-b/wiki includes it, and would lose its 3 members" in found.err
    assert directory.members("wiki") == {"alice", "bob", "app"}
    bed.group("wiki", "team-b", includeGroups=["family"], allowedNamespaces=["team-a"])
    assert move_in(bed, "--undeclared").code == 0
    assert bed.ready("LldapGroup", "family") == VERIFIED
    assert directory.members("wiki") == {"alice", "bob", "app"}


def test_export_calls_include_groups_incomplete_only_for_a_group_without_an_object():
    def exported():
        found = export(bed, "--group", "wiki")
        specs = (each["spec"] for each in parse_manifests(found.out))
        (included,) = (each["includeGroups"] for each in specs if each.get("displayName") == "wiki")
        return included, "includeGroups names only" in found.err

    bed, _ = connected()
    bed.group("empty", "team-b")
    bed.group("wiki", "team-b", includeGroups=["family", "empty"], deletionPolicy="Retain")
    bed.run(5)
    assert exported() == (["family", "empty"], False)
    bed.delete("LldapGroup", "wiki", "team-b")
    bed.run(5)
    assert exported() == (["family"], True)


@EITHER
def test_export_avoids_object_name_already_used_by_another_group(flags):
    bed, directory = connected()
    declare(bed, "family", "team-a", displayName="Relatives")
    bed.run(3)
    move_in(bed, *flags)
    assert bed.get("LldapGroup", "family")["spec"]["displayName"] == "Relatives"
    assert " team-a/family-" in directory.group_owner_attr("family")


def test_export_undeclared_includes_account_whose_object_was_force_deleted():
    bed, _ = connected()
    bed.merge("LldapUser", "app", {"metadata": {"finalizers": None}}, "team-b")
    bed.delete("LldapUser", "app", "team-b")
    assert "app" in names(export(bed, "--undeclared"))
    assert "app" not in names(export(bed, "--undeclared", LLDAP_CLUSTER_ID="another"))
    assert "app" not in names(export(bed, "--undeclared", WATCH_NAMESPACES="team-a"))


@pytest.mark.parametrize(("flags", "stays"), [((), True), (("--deletion-policy=Delete",), False)])
def test_deleting_exported_objects_keeps_lldap_entries_unless_policy_is_delete(flags, stays):
    bed, directory = connected(recycle_bin_seconds=0)
    bed.user("carol", deletionPolicy="Retain")
    bed.group("club", deletionPolicy="Retain")
    bed.run(3)
    for kind, name in (("LldapUser", "carol"), ("LldapGroup", "club")):
        bed.delete(kind, name)
    bed.run(3)
    found = move_in(bed, "--undeclared", *flags)
    assert validate(found.out)[1][-1].endswith("0 mistakes, 0 warnings")
    for kind in ("LldapUser", "LldapGroup"):
        bed.delete(kind, "")
    bed.run(100, step=10)
    with bed.lldap.database() as store:
        there = {*store.state.users.rows, *store.state.groups.keys}
    asked = {"bob", "carol", "club", "family"}
    assert asked & there == (asked if stays else set())
    assert directory.members("lldap_admin") >= {"admin"}


def test_export_changes_deletion_policy_in_file_only_when_flag_is_given(tmp_path):
    bed, _ = connected()
    file = tmp_path / "team-a/users/bob.yaml"
    for flags, policy in [((), None), (("--deletion-policy=Delete",), "Delete"), ((), "Delete")]:
        export(bed, "--undeclared", "-n", "team-a", f"--output={tmp_path}", *flags)
        assert yaml.safe_load(file.read_text())["spec"].get("deletionPolicy") == policy


def test_export_invite_replaces_and_reports_unused_invitations_for_other_namespace():
    bed, directory = connected()
    export(bed, "--undeclared", "--invite", "-n", "users")
    assert "an unused invitation keeps these" in export(bed, "-n", "team-a").err
    export(bed, "--undeclared", "--invite", "-n", "team-a", "--dry-run")
    assert directory.owner_attr("bob") == "invite default users/bob"
    found = move_in(bed, "--undeclared")
    assert found.code == 0
    assert (
        "unused invitations for the namespace users of instance default were replaced: "
        'group "family", user "alice", user "bob"'
    ) in found.err
    assert bed.ready("LldapUser", "alice") == VERIFIED


@pytest.mark.parametrize(
    ("words", "code", "says"),
    [
        ("--user=app", 1, "it belongs to team-b/app"),
        ("--user=admin", 1, "no object can adopt it"),
        ("--group=lldap_admin", 1, "no object can adopt it"),
        ("--user=*", 1, "lldap has none of this name"),
        ("--user=bob --group=family", 2, "exactly one --user or --group"),
        ("--user=bob --undeclared", 2, "leave out --undeclared"),
        ("--user=bob --dry-run", 0, "to write in lldap: 1 user, 0 groups"),
    ],
)
def test_invite_for_writes_no_invitation_on_invalid_selection_or_dry_run(words, code, says):
    bed, _ = connected()
    before = bed.lldap.snapshot().users.rows
    found = export(bed, "--invite", "--for=team-a/x", *words.split())
    assert (found.code, found.out) == (code, "")
    assert says in found.err
    for name, row in bed.lldap.snapshot().users.rows.items():
        assert row.attributes.get(OWNER_ATTRIBUTE) == before[name].attributes.get(OWNER_ATTRIBUTE)


@pytest.mark.parametrize("word", ["yaml", "-", "JSON"])
def test_output_flag_rejects_format_name_unless_folder_exists_or_path_is_explicit(
    word, tmp_path, monkeypatch
):
    monkeypatch.chdir(tmp_path)
    bed, _ = connected()
    code, _, err = export(bed, "--output", word)
    assert (code, f"write ./{word} for a folder" in err) == (2, True)
    assert not any(tmp_path.iterdir())
    assert [export(bed, "--output", each).code for each in (f"./{word}", word)] == [0, 0]


@pytest.mark.parametrize("home", [VIRTUAL, "people"])
@pytest.mark.parametrize(
    "flags", ["", "--groups-in-users --secrets", "--undeclared --deletion-policy=Delete"]
)
def test_exported_manifests_pass_validate_without_warnings(flags, home):
    bed = Bed(virtual_group_namespace=home)
    Directory(bed).make_user("alice", "lldap_admin")
    Directory(bed).make_group("family", "alice")
    code, said = validate(export(bed, "-n", "people", *flags.split()).out)
    assert code == 0, said
    assert "0 mistakes, 0 warnings" in said[-1]
