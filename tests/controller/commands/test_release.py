"""`lldap-operator release`: objects and accounts are let go, and both stay."""

import pytest

from controller.api import INSTANCE_LABEL, LLDAP_GROUP, LLDAP_USER, MARK_ATTRIBUTE, UNTOUCHED
from controller.commands.cluster import connections
from controller.commands.table import PROGRAM
from informers import StatusError
from sandbox.lldap.faults import on, refuse
from tests.support.bed import ADMIN_PASSWORD, CLUSTER, Bed
from tests.support.commandline import run_on
from tests.support.directory import Directory
from tests.support.kubectl import APPLY


@pytest.fixture
def bed():
    """Objects of all kinds that are Ready, and an operator that is gone."""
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


STAFF = "4"  # the id of the group in lldap
OBJECTS = [
    ("LldapAttributeSchema", "user-badge"),
    ("LldapUser", "alice"),
    ("LldapGroup", "staff"),
    ("LldapMembership", "alice-staff"),
]


@pytest.fixture
def release(bed, monkeypatch):
    """Runs the command on the servers of the bed: the exit code, and what it says of each thing."""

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
            if MARK_ATTRIBUTE in row.attributes
        }


def test_every_object_loses_finalizer_and_status_and_stays(bed, release):
    code, lines = release()
    assert code == 0
    for kind, name in [*OBJECTS, ("LldapUser", "bob")]:
        namespace = "team-b" if name == "bob" else "team-a"
        obj = bed.get(kind, name, namespace)
        assert not obj["metadata"].get("finalizers")
        assert obj["status"] == UNTOUCHED
        assert f"{kind} {namespace}/{name} released" in lines
    # The three objects of the built-in groups had a status too.
    assert lines[-1] == f"objects and owner attributes released: {len(OBJECTS) + 1 + 3}"
    assert "LLDAP_URL is not set: the owner attributes in lldap stay as they are" in lines
    assert mutations(bed) == []


def test_objects_that_are_being_deleted_go(bed, release):
    for kind, name in OBJECTS:
        bed.delete(kind, name)
        assert bed.exists(kind, name)
    release()
    assert not [name for kind, name in OBJECTS if bed.exists(kind, name)]
    assert mutations(bed) == []


def test_of_one_namespace_the_others_stay_as_they_are(bed, release):
    before = bed.get("LldapUser", "alice")
    _, lines = release("--namespace", "team-b", marks=True)
    assert lines[:2] == [
        "user bob in lldap is no longer owned by team-b/bob",
        "LldapUser team-b/bob released",
    ]
    assert bed.get("LldapUser", "alice") == before
    assert marked(bed) == {"alice", "4"}


def test_a_dry_run_says_the_same_and_writes_nothing(bed, release):
    before = bed.get("LldapUser", "alice")
    code, lines = release("--all", "--dry-run", marks=True)
    assert code == 0
    assert "LldapUser team-a/alice would be released" in lines
    assert "user alice in lldap would no longer be owned by team-a/alice" in lines
    assert lines[-1] == f"objects and owner attributes to release: {len(OBJECTS) + 4 + 3}"
    assert bed.get("LldapUser", "alice") == before
    assert mutations(bed) == []


def test_finalizers_and_conditions_of_others_stay(bed, release):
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


def test_objects_of_another_instance_are_not_touched(bed, release):
    bed.user("carol", labels={INSTANCE_LABEL: "other"})
    bed.merge("LldapUser", "carol", {"metadata": {"finalizers": [LLDAP_USER.finalizer]}})
    bed.forge("LldapUser", "carol", {"instance": "other"})
    release()
    assert bed.get("LldapUser", "carol")["metadata"]["finalizers"] == [LLDAP_USER.finalizer]
    release("--all", "--lldap-instance=other")
    assert not bed.get("LldapUser", "carol")["metadata"].get("finalizers")


def test_an_object_that_has_only_the_finalizer_is_let_go(bed, release):
    bed.forge("LldapGroup", "staff", None)
    release()
    assert not bed.get("LldapGroup", "staff")["metadata"].get("finalizers")


def test_what_the_api_server_refuses_shows_in_the_exit_code_and_the_rest_goes_on(bed, release):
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


def test_an_object_that_changes_meanwhile_is_left_for_the_next_time(bed, release):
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


def test_a_namespace_that_is_none_is_a_mistake_and_one_without_objects_is_not(release):
    code, lines = release("--namespace", "nosuch")
    assert (code, lines[-1]) == (2, "there is no namespace nosuch: nothing was released")
    code, lines = release("--namespace", "team-b", "--moved")
    assert (code, lines[-1]) == (0, "objects and owner attributes released: 0")


# --- lldap -----------------------------------------------------------------------------------


def test_marks_go_and_nothing_else_changes_in_lldap(bed, release):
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
            row.attributes.pop(MARK_ATTRIBUTE, None)
            now = getattr(after, table).rows[key]
            assert (now.attributes, now.links, now.password) == (
                row.attributes,
                row.links,
                row.password,
            )


@pytest.mark.parametrize("other", [{"LLDAP_INSTANCE": "other"}, {"LLDAP_CLUSTER_ID": "another"}])
def test_marks_of_other_instances_and_clusters_stay(bed, release, other):
    release(marks=True, **other)
    assert mutations(bed) == []


def test_a_mark_that_changed_since_the_bulk_read_stays(bed, release):
    def changes(call, forward):
        with bed.lldap.database() as store:
            store.state.users.rows["alice"].attributes[MARK_ATTRIBUTE] = ["invite default x/y"]
        return forward(call)

    bed.lldap.hooks.append(on("user", changes))
    release("--namespace", "team-a", marks=True)
    assert marked(bed) == {"alice", "bob"}


def test_an_lldap_that_is_gone_holds_nothing_up(bed, release):
    bed.lldap.hooks.append(refuse)
    code, lines = release(marks=True)
    assert code == 1
    assert lines[0].startswith("the other owner attributes in lldap stay: ")
    assert lines[-2] == f"objects and owner attributes released: {len(OBJECTS) + 4}"
    assert lines[-1].startswith("owner attributes are left in lldap")


def test_after_a_refused_login_a_second_run_finishes_the_work(bed, release):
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
def test_unused_invitations_of_the_namespace_are_withdrawn(bed, release, words, left):
    directory = Directory(bed)
    invited = {"here": "default team-a", "other": "default nowhere", "foreign": "second team-a"}
    for name, place in invited.items():
        directory.make_user(name)
        directory.set_owner_attr(name, f"invite {place}/{name}")
    assert release(*words.split(), marks=True)[0] == 0
    assert marked(bed) == left
    is_held = "finalizers" in bed.get("LldapGroup", "staff")["metadata"]
    assert is_held == (STAFF in left)


def test_what_is_released_can_be_taken_up_again(bed, release):
    release(marks=True)
    bed.start()
    bed.run(30)
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    # A group that has members is adopted from the operator's own namespace only.
    assert bed.ready("LldapGroup", "staff") == ("False", "NotAdopted")
    assert LLDAP_GROUP.finalizer in bed.get("LldapGroup", "staff")["metadata"]["finalizers"]


# --- what moved to another instance ----------------------------------------------------------

COMMAND = "kubectl lldap release --lldap-instance default --namespace team-a --moved"
MOVED = COMMAND.split()[3:]


@pytest.fixture
def moved(bed):
    """Alice's object says by its label that she is of another instance by now."""
    bed.merge("LldapUser", "alice", {"metadata": {"labels": {INSTANCE_LABEL: "other"}}})
    return bed


def test_only_what_moved_is_released_and_its_mark_goes_also_afterwards(moved, release):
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


def test_a_mark_that_was_left_is_named_as_the_objects_own_with_the_command(moved, release):
    release(*MOVED)
    moved.start(settings={"instance": "other"})
    moved.run(15)
    assert moved.ready("LldapUser", "alice") == ("False", "Conflict")
    message = moved.message("LldapUser", "alice")
    assert "is still owned by instance default for team-a/alice" in message
    assert "LLDAP_URL" in message
    assert "Delete one of the two" not in message
    assert message.endswith(f"`{COMMAND} --object lldapuser/alice`")

    release(*MOVED, marks=True)
    moved.user("alice", labels={INSTANCE_LABEL: "other"})  # the schema of badge did not move
    moved.run(700, step=10)
    assert moved.ready("LldapUser", "alice") == ("True", "Verified")


def test_an_object_that_is_held_says_the_very_command(moved):
    moved.start(settings={"instance": "other"})
    moved.run(15)
    assert moved.ready("LldapUser", "alice") == ("False", "HeldByOtherInstance")
    assert moved.message("LldapUser", "alice").endswith(f"`{COMMAND} --object lldapuser/alice`")
