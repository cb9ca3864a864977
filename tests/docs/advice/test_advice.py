"""Tests that each advised kubectl command works as printed, and changes no unrelated account."""

import ast
import re
from pathlib import Path

import pytest

from controller.api.names import FORMER_OWNER_ATTRIBUTE
from controller.commands.cluster.connections import OperatorDeployment
from controller.commands.servers import Servers
from tests.docs.advice import deployment, rollouts, steps, table
from tests.docs.advice.bed import AdviceBed
from tests.docs.advice.places import all_places, places_in
from tests.support.cluster import new_cluster
from tests.support.docpages import ROOT
from tests.support.kustomize import KUBECTL, NO_KUBECTL
from tests.support.oneadmin import GROUP, one_admin_bed, wait

READS = [*table.READS, *table.READS_OF_THE_DEPLOYMENT, *rollouts.READS]
ON_A_REAL_SERVER = [
    *table.REPAIRS_OF_THE_DEPLOYMENT,
    *table.READS_OF_THE_DEPLOYMENT,
    *rollouts.REPAIRS,
    *rollouts.READS,
]
ROWS = [*table.REPAIRS, *table.READS, *ON_A_REAL_SERVER]


@pytest.fixture(scope="module")
def plane():
    with new_cluster() as cluster:
        deployment.install(cluster)
        yield cluster


@pytest.fixture
def admin(tmp_path, monkeypatch):
    return AdviceBed(one_admin_bed(), tmp_path, monkeypatch)


def take(admin, actions):
    for step in actions:
        step(admin)
        wait(admin.bed, 20)


def follow(admin, row):
    take(admin, row.given)
    messages = row.message(admin)
    message = next((each for each in messages if row.complaint in each), "")
    commands = admin.commands_from(all_places()[row.place], message)
    assert commands, "\n".join(messages)
    command = commands[row.choice]
    assert ("NAME" in command) == bool(row.name), message

    before = admin.access()
    take(admin, row.first)
    admin.bed.events.seen.clear()
    code, said = admin.type(command.replace("NAME", row.name))
    story = f"{message}\n$ {command}\n{said}"
    assert code == row.code, story
    # A quick command can exit before the operator has run at all. A person's next step is slower.
    wait(admin.bed, 20)
    take(admin, row.then)
    wait(admin.bed, 80)

    if row not in READS:
        assert not [each for each in row.message(admin) if row.complaint in each], story
    assert row.outcome(admin, said), story
    after = admin.access()
    changed = {key[0] for key in before | after if before.get(key) != after.get(key)}
    assert changed == set(row.changes), story


def name_of(row):
    return f"{row.place}: {row.complaint}"


@pytest.mark.slow
@pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL)
@pytest.mark.parametrize("row", [*table.REPAIRS, *table.READS], ids=name_of)
@pytest.mark.sampled(every=4, ci=4)
def test_command_advised_in_a_message_works_as_printed(admin, row):
    follow(admin, row)


@pytest.mark.envtest
@pytest.mark.parametrize("row", ON_A_REAL_SERVER, ids=name_of)
@pytest.mark.sampled(every=4, ci=4)
def test_advised_command_for_operator_deployment_works_as_printed(plane, admin, row):
    with deployment.connected(admin, plane):
        follow(admin, row)


@pytest.mark.parametrize(("line", "advice", "corrected"), table.USAGE_ERRORS)
def test_following_advice_of_usage_error_keeps_existing_file_contents(
    admin, line, advice, corrected
):
    before = {each: each.read_text() for each in Path("accounts").rglob("*.yaml")}
    refused = admin.run(line)
    assert (refused.code > 0, advice in refused.said) == (True, True), refused.said
    admin.must(corrected)
    assert all(each.read_text().startswith(text) for each, text in before.items())


def test_no_message_or_example_redirects_output_into_a_file():
    redirecting = [
        f"{path}:{node.lineno}"
        for path in (ROOT / "controller/commands").rglob("*.py")
        for node in ast.walk(ast.parse(path.read_text()))
        if isinstance(node, ast.Constant) and re.search(r" > (\S*[./]\w|$)", str(node.value))
    ]
    assert redirecting == []


def test_each_advised_command_in_source_has_a_row_in_the_test_table():
    places = all_places()
    keys = {row.place for row in ROWS}
    problems = [
        f"no row has the key {key!r}, for {place.file}:{place.line}"
        for key, place in places.items()
        if key not in keys
    ]
    problems += [f"the source has no command for the key {key!r}" for key in keys - places.keys()]
    advice = (
        "A key consists of the module, the function and the command's verb. If you renamed or "
        "moved a function, change its key in table.py or rollouts.py in tests/docs/advice. "
        "Otherwise add or remove the row there."
    )
    assert keys == set(places), "\n".join([*sorted(problems), advice])


@pytest.mark.parametrize(
    ("source", "names"),
    [
        ('fail(f"run kubectl -n {namespace} "\n f"label lldapuser {name} a=b")', ["module label"]),
        ('def f(): say("see `kubectl lldap access`, or kubectl get x")', ["f access", "f get"]),
        ("def f(): say(f\"run {folder_command('adopt', name)}\")", ["f adopt"]),
        ("def a_command(): return command_line('x')\ndef f(): a_command()", ["f a"]),
        ('def f(): "As kubectl get does."; say("kubectl refuses it")', []),
    ],
)
def test_source_scanner_finds_literal_and_built_kubectl_commands(source, names):
    assert [name for name, *_ in places_in(ast.parse(source))] == names


def test_doctor_advises_no_command_for_retained_account_if_new_object_has_its_name(admin):
    take(admin, [*table.RETAINED, steps.cluster("user", "bob")])
    (finding,) = (each for each in steps.doctor(admin) if "can still log in: bob" in each)
    assert "kubectl" not in finding


@pytest.mark.slow
@pytest.mark.parametrize(
    ("place", "advice"),
    [
        ("doctor/cluster _definition release", "stop the operator, remove the finalizers"),
        ("doctor/recyclebin check_deletion_policies adopt", "add deletionPolicy: Delete"),
        ("doctor/undone _report_restore disable", "with disabled: true in the manifest"),
    ],
)
def test_doctor_in_pod_advises_manual_step_if_command_cannot_run_there(
    admin, monkeypatch, place, advice
):
    take(admin, next(row for row in ROWS if row.place == place).given)
    operator = OperatorDeployment(
        namespace="home", name="op", service_account="op", image="", replicas=1, ready_replicas=1
    )
    monkeypatch.setattr(Servers, "installed_operator", operator)
    said = "\n".join(steps.doctor(admin))
    assert (advice in said, "kubectl lldap" in said) == (True, False), said


def test_doctor_does_not_advise_keeping_group_added_while_account_was_disabled(admin):
    take(
        admin,
        [
            table.DISABLE,
            steps.web_ui("add", "bob", "club"),
            steps.wait(60),
            steps.run("enable bob"),
        ],
    )
    (finding,) = (each for each in steps.doctor(admin) if "bob was added to club" in each)
    assert "change stay" not in finding


def test_deleting_same_named_lldap_group_as_advised_restores_group_from_recycle_bin(admin):
    take(admin, table.NAMESAKE_OF_BINNED_GROUP)
    assert admin.bed.ready(GROUP, "chess", "team-b") == ("False", "NotAdopted")
    assert "Delete beside the new group under Groups" in admin.bed.message(GROUP, "chess", "team-b")
    take(admin, [steps.web_ui("delete_group", "chess"), steps.wait(60)])
    assert admin.web_ui.members("chess") == {"tom"}


def test_status_message_omits_password_command_when_group_list_is_long(admin):
    groups = [letter * 115 for letter in "abc"]
    take(admin, [*(steps.web_ui("make_group", e, "bob") for e in groups), *table.ENABLED_AGAIN])
    (message,) = steps.status()(admin)
    assert (", ".join(groups) in message, "kubectl" in message) == (True, False)


def test_export_invite_lets_account_adopted_from_old_cluster_join_lldap_admin(admin):
    tom = steps.cluster("user", "tom", "team-b", groups=["lldap_admin"])
    take(admin, [*table.ADMIN_FROM_OLD_CLUSTER, tom])
    assert ("Warning", "Adopted") in {each[1:3] for each in admin.bed.events.seen}
    assert "tom" not in admin.web_ui.members("lldap_admin")
    take(admin, [steps.run("export --invite --namespace team-b --user tom"), steps.wait(60)])
    assert "tom" in admin.web_ui.members("lldap_admin")
    assert FORMER_OWNER_ATTRIBUTE not in admin.web_ui.user("tom").attributes
