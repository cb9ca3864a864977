"""Tests for `lldap-operator release`.

The command removes the operator's finalizers, status and owner attributes. It keeps the Kubernetes
objects and the lldap accounts.
"""

import pytest

from controller.api import INSTANCE_LABEL, LLDAP_GROUP, LLDAP_USER, UNTOUCHED
from controller.api.names import OWNER_ATTRIBUTE
from controller.commands.cluster import connections
from controller.commands.table import PROGRAM
from controller.configuration.values import Adoption
from informers import RestClient, StatusError
from sandbox.apiserver.transport import InProcessTransport
from sandbox.lldap.faults import on, refuse
from tests.support.bed import ADMIN_PASSWORD, CALL_SECONDS, CLUSTER, Bed
from tests.support.commandline import run_on
from tests.support.directory import Directory
from tests.support.kubebed import status_answer
from tests.support.kubectl import APPLY


@pytest.fixture
def bed():
    """Return a test bed with Ready objects of all four kinds."""
    bed = Bed()
    bed.schema("badge")
    bed.user("alice", attributes=[{"name": "badge", "value": ["7"]}])
    bed.user("bob", namespace="team-b")
    bed.group("staff")
    bed.membership("alice", "staff")
    bed.run(15)
    for kind, name in OBJECTS:
        assert bed.ready(kind, name) == ("True", "Verified")
    bed.clear_logs()
    return bed


# This is the id that lldap gives to the group "staff".
STAFF = "4"
OBJECTS = [
    ("LldapAttributeSchema", "user-badge"),
    ("LldapUser", "alice"),
    ("LldapGroup", "staff"),
    ("LldapMembership", "alice-staff"),
]


@pytest.fixture
def release(bed, monkeypatch):
    """Return a function that runs `release` and returns the exit code and the output lines.

    With `marks=True`, the command gets lldap's URL and password, so that it can also remove owner
    attributes.
    """

    monkeypatch.setattr(connections, "PAGE", 2)

    def run(*arguments, marks=False, **environ):
        environ = LLDAP | environ if marks else environ
        ran = run_on(bed, "release", *(arguments or ["--all"]), program=PROGRAM, environ=environ)
        where, *lines = ran.said.splitlines()
        assert where.startswith("working on context home")
        return ran.code, lines

    return run


LLDAP = {
    "LLDAP_URL": "http://lldap",
    "LLDAP_ADMIN_PASSWORD": ADMIN_PASSWORD,
    "LLDAP_CLUSTER_ID": CLUSTER,
}


def mutations(bed):
    words = ("create", "update", "delete", "add", "remove")
    return [
        entry.call.operation for entry in bed.lldap.log if entry.call.operation.startswith(words)
    ]


def marked(bed):
    with bed.lldap.database() as store:
        state = store.state
        return {
            str(key)
            for table in (state.users, state.groups)
            for key, row in table.rows.items()
            if OWNER_ATTRIBUTE in row.attributes
        }


def test_release_clears_finalizer_and_status_but_keeps_objects(bed, release):
    code, lines = release()
    assert code == 0
    for kind, name in [*OBJECTS, ("LldapUser", "bob")]:
        namespace = "team-b" if name == "bob" else "team-a"
        obj = bed.get(kind, name, namespace)
        assert not obj["metadata"].get("finalizers")
        assert obj["status"] == UNTOUCHED
        assert f"{kind} {namespace}/{name} released" in lines
    # The total also counts bob and the three LldapGroups for lldap's built-in groups.
    assert lines[-1] == f"objects and owner attributes released: {len(OBJECTS) + 1 + 3}"
    assert "LLDAP_URL is not set: the owner attributes in lldap stay as they are" in lines
    assert mutations(bed) == []


def test_release_lets_terminating_objects_finish_deletion_without_changing_lldap(bed, release):
    for kind, name in OBJECTS:
        bed.delete(kind, name)
        assert bed.exists(kind, name)
    release()
    assert not [name for kind, name in OBJECTS if bed.exists(kind, name)]
    assert mutations(bed) == []


def test_release_with_namespace_leaves_other_namespaces_unchanged(bed, release):
    before = bed.get("LldapUser", "alice")
    _, lines = release("--namespace", "team-b", marks=True)
    assert lines[:2] == [
        "user bob in lldap is no longer owned by team-b/bob",
        "LldapUser team-b/bob released",
    ]
    assert bed.get("LldapUser", "alice") == before
    assert marked(bed) == {"alice", "4"}


def test_release_dry_run_lists_changes_and_writes_nothing(bed, release):
    before = bed.get("LldapUser", "alice")
    code, lines = release("--all", "--dry-run", marks=True)
    assert code == 0
    assert "LldapUser team-a/alice would be released" in lines
    assert "user alice in lldap would no longer be owned by team-a/alice" in lines
    assert lines[-1] == f"objects and owner attributes to release: {len(OBJECTS) + 4 + 3}"
    assert bed.get("LldapUser", "alice") == before
    assert mutations(bed) == []


def test_release_changes_nothing_in_lldap_if_it_may_not_list_the_objects(bed, release):
    transport = InProcessTransport(bed.api)
    transport.before = lambda call: status_answer(403, "No") if "lldapgroups" in call.path else None
    bed.admin = RestClient(transport, call_seconds=CALL_SECONDS)
    code, (line,) = release("--namespace", "team-a", marks=True)
    assert (code, mutations(bed)) == (1, [])
    assert line.startswith("the objects cannot be listed")
    assert "remove the finalizers" in line


def test_release_keeps_finalizers_and_conditions_of_other_controllers(bed, release):
    ours = bed.get("LldapUser", "alice")["metadata"]["finalizers"]
    bed.merge("LldapUser", "alice", {"metadata": {"finalizers": ["example.org/theirs", *ours]}})
    theirs = {
        "type": "Audited",
        "status": "True",
        "reason": "Theirs",
        "message": "m",
        "lastTransitionTime": "2030-01-01T00:00:00Z",
    }
    body = {
        "apiVersion": "lldap-operator.lukidoescode.com/v1alpha1",
        "kind": "LldapUser",
        "metadata": {"name": "alice", "namespace": "team-a"},
        "status": {"conditions": [theirs]},
    }
    path = bed.path("LldapUser", "team-a", "alice") + "/status"
    bed.admin.patch(path, body, content_type=APPLY, field_manager="auditor")
    release()
    alice = bed.get("LldapUser", "alice")
    assert alice["metadata"]["finalizers"] == ["example.org/theirs"]
    assert alice["status"] == {"conditions": [theirs]}


def test_release_skips_objects_of_another_operator_instance(bed, release):
    bed.user("carol", labels={INSTANCE_LABEL: "other"})
    bed.merge("LldapUser", "carol", {"metadata": {"finalizers": [LLDAP_USER.finalizer]}})
    bed.forge("LldapUser", "carol", {"instance": "other"})
    release()
    assert bed.get("LldapUser", "carol")["metadata"]["finalizers"] == [LLDAP_USER.finalizer]
    release("--all", "--lldap-instance=other")
    assert not bed.get("LldapUser", "carol")["metadata"].get("finalizers")


def test_release_removes_finalizer_from_object_without_status(bed, release):
    bed.forge("LldapGroup", "staff", None)
    release()
    assert not bed.get("LldapGroup", "staff")["metadata"].get("finalizers")


def test_release_continues_and_exits_1_when_patch_of_an_object_is_forbidden(bed, release):
    patch = bed.admin.patch

    def refusing(path, *arguments, **options):
        if "/lldapusers/alice" in path:
            raise StatusError(403, "Forbidden", "no")
        return patch(path, *arguments, **options)

    bed.admin.patch = refusing
    code, lines = release()
    assert code == 1
    assert [line for line in lines if line.startswith("LldapUser team-a/alice is not released")]
    assert f"objects and owner attributes released: {len(OBJECTS) + 3}" in lines
    assert lines[-1].startswith("objects that still have the finalizer: 1")


def test_release_skips_concurrently_changed_object_until_next_run(bed, release):
    patch = bed.admin.patch

    def late(path, *arguments, **options):
        if "/lldapusers/alice" in path:
            bed.admin.patch = patch
            spec = {"spec": {"displayName": "Alice"}, "metadata": {"finalizers": None}}
            bed.merge("LldapUser", "alice", spec)
        return patch(path, *arguments, **options)

    bed.admin.patch = late
    code, lines = release()
    assert code == 1
    assert "LldapUser team-a/alice is not released: it has just changed; try again" in lines
    assert release()[0] == 0
    assert bed.get("LldapUser", "alice")["status"] == UNTOUCHED


def test_release_exits_2_for_missing_namespace_and_0_when_no_object_matches(release):
    code, lines = release("--namespace", "nosuch")
    assert (code, lines[-1]) == (2, "there is no namespace nosuch: nothing was released")
    code, lines = release("--namespace", "team-b", "--moved")
    assert (code, lines[-1]) == (0, "objects and owner attributes released: 0")


# --- Removing owner attributes from lldap ----------------------------------------------------


def test_release_removes_only_owner_attributes_from_lldap(bed, release):
    before = bed.lldap.snapshot()
    code, lines = release(marks=True)
    assert code == 0
    assert marked(bed) == set()
    assert lines[:3] == [
        "user alice in lldap is no longer owned by team-a/alice",
        "user bob in lldap is no longer owned by team-b/bob",
        "group staff in lldap is no longer owned by team-a/staff",
    ]
    after = bed.lldap.snapshot()
    for table in ("users", "groups"):
        for key, row in getattr(before, table).rows.items():
            row.attributes.pop(OWNER_ATTRIBUTE, None)
            now = getattr(after, table).rows[key]
            assert (now.attributes, now.links, now.password) == (
                row.attributes,
                row.links,
                row.password,
            )


@pytest.mark.parametrize("other", [{"LLDAP_INSTANCE": "other"}, {"LLDAP_CLUSTER_ID": "another"}])
def test_release_keeps_owner_attributes_of_other_instances_and_clusters(bed, release, other):
    release(marks=True, **other)
    assert mutations(bed) == []


def test_release_keeps_owner_attribute_that_changed_concurrently(bed, release):
    def changes(call, forward):
        with bed.lldap.database() as store:
            store.state.users.rows["alice"].attributes[OWNER_ATTRIBUTE] = ["invite default x/y"]
        return forward(call)

    bed.lldap.hooks.append(on("user", changes))
    release("--namespace", "team-a", marks=True)
    assert marked(bed) == {"alice", "bob"}


def test_release_still_releases_objects_and_exits_1_when_lldap_is_down(bed, release):
    bed.lldap.hooks.append(refuse)
    code, lines = release(marks=True)
    assert code == 1
    assert lines[0].startswith("the other owner attributes in lldap stay: ")
    assert lines[-2] == f"objects and owner attributes released: {len(OBJECTS) + 4}"
    assert lines[-1].startswith("owner attributes are left in lldap")


def test_second_release_removes_owner_attributes_left_after_failed_lldap_login(bed, release):
    assert release(marks=True, LLDAP_ADMIN_PASSWORD="wrong")[0] == 1
    assert marked(bed) == {"alice", "bob", STAFF}
    assert release(marks=True)[0] == 0
    assert marked(bed) == set()


@pytest.mark.parametrize(
    ("words", "left"),
    [
        ("-n team-a", {"bob", "other", "foreign"}),
        ("-n team-a --invitations", {"alice", "bob", STAFF, "other", "foreign"}),
        ("-n nowhere", {"alice", "bob", STAFF, "here", "foreign"}),
        ("-n team-a --object lldapuser/alice", {"bob", STAFF, "here", "other", "foreign"}),
        ("--all --invitations", {"alice", "bob", STAFF, "foreign"}),
        ("--all --dry-run", {"alice", "bob", STAFF, "here", "other", "foreign"}),
    ],
)
def test_release_withdraws_unused_adoption_invitations_only_in_selected_scope(
    bed, release, words, left
):
    directory = Directory(bed)
    invited = {"here": "default team-a", "other": "default nowhere", "foreign": "second team-a"}
    for name, place in invited.items():
        directory.make_user(name)
        directory.set_owner_attr(name, f"invite {place}/{name}")
    assert release(*words.split(), marks=True)[0] == 0
    assert marked(bed) == left
    is_held = "finalizers" in bed.get("LldapGroup", "staff")["metadata"]
    assert is_held == (STAFF in left)


def test_restarted_operator_adopts_released_user_again(bed, release):
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    release(marks=True)
    bed.start()
    bed.run(30)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    # The group is not adopted again, because it has members and the LldapGroup is outside the
    # operator's own namespace.
    assert bed.ready("LldapGroup", "staff") == ("False", "NotAdopted")
    assert LLDAP_GROUP.finalizer in bed.get("LldapGroup", "staff")["metadata"]["finalizers"]


# --- Objects that were moved to another operator instance ------------------------------------

COMMAND = "kubectl lldap release --lldap-instance default --namespace team-a --moved"
MOVED = COMMAND.split()[3:]


@pytest.fixture
def moved(bed):
    """Relabel the LldapUser alice so that it belongs to the operator instance "other"."""
    bed.merge("LldapUser", "alice", {"metadata": {"labels": {INSTANCE_LABEL: "other"}}})
    return bed


def test_release_with_moved_flag_releases_only_objects_relabelled_to_another_instance(
    moved, release
):
    assert release(*MOVED)[1][1:-1] == ["LldapUser team-a/alice released"]
    assert moved.get("LldapUser", "alice")["status"] == UNTOUCHED
    staff = moved.get("LldapGroup", "staff")
    assert staff["metadata"]["finalizers"]
    assert staff["status"]["instance"] == "default"
    assert release(*MOVED, marks=True) == (
        0,
        [
            "user alice in lldap is no longer owned by team-a/alice",
            "objects and owner attributes released: 1",
        ],
    )


def test_conflict_message_advises_release_when_former_instance_still_owns_account(moved, release):
    release(*MOVED)
    moved.start(settings={"instance": "other", "adoption": Adoption.IF_UNPRIVILEGED})
    moved.run(15)
    assert moved.ready("LldapUser", "alice") == ("False", "Conflict")
    message = moved.message("LldapUser", "alice")
    assert "is still owned by instance default for team-a/alice" in message
    assert "LLDAP_URL" in message
    assert "Delete one of the two" not in message
    assert message.endswith(f"`{COMMAND} --object lldapuser/alice`")

    release(*MOVED, marks=True)
    # Drop alice's attribute "badge", because its LldapAttributeSchema stayed with the old instance.
    moved.user("alice", labels={INSTANCE_LABEL: "other"})
    moved.run(700, step=10)
    assert moved.ready("LldapUser", "alice") == ("True", "Verified")


def test_held_by_other_instance_message_contains_exact_release_command(moved):
    moved.start(settings={"instance": "other"})
    moved.run(15)
    assert moved.ready("LldapUser", "alice") == ("False", "HeldByOtherInstance")
    assert moved.message("LldapUser", "alice").endswith(
        f"`{COMMAND} --object lldapuser/alice`. Not applied to lldap yet: any change of this object"
    )
