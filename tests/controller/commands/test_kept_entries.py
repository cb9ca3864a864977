"""Tests that `plan` and `doctor` name the list entries that stay although a manifest lacks them."""

import json

import pytest

from controller.api import PAUSED_ANNOTATION
from controller.commands.appliers.applied import find_unapplied_entries
from controller.commands.appliers.managers import FLUX, LAST_APPLIED
from controller.commands.plan.formats import MAX_REMAINING_ACCESS
from controller.commands.terminal.text import SHOWN
from sandbox.lldap import faults
from tests.controller.commands.staff import person, run_doctor, staffed_bed
from tests.support import appliers
from tests.support.directory import Directory
from tests.support.kustomize import KUBECTL, NO_KUBECTL
from tests.support.manifestfiles import group, schema, user
from tests.support.planning import apply, lines, plan, report
from tests.support.realbed import RealApiServerBed

HEALTHY = (0, "nothing is wrong")
NOTHING_TO_DO = (0, "nothing to do")
IDA = person("ida") | {"metadata": {"name": "ida", "namespace": "people"}}
BOTH = {"groups": ["staff", "payroll"]}
KEY = {"name": "sshkey", "value": ["the secret value"]}


@pytest.fixture
def bed():
    bed = staffed_bed()
    apply(bed, [group("payroll"), schema("sshkey"), schema("room")])
    return bed


def with_spec(body, **spec):
    """Return the manifest with other fields in its spec. The value `...` removes a field."""
    return body | {"spec": {k: v for k, v in (body["spec"] | spec).items() if v is not ...}}


def annotated(body, annotations):
    return body | {"metadata": body["metadata"] | {"annotations": annotations}}


def edit(bed, body, manager="kubectl-edit", **spec):
    appliers.patch(bed, body, {"spec": spec}, manager)
    bed.run(3)


def create(bed, body, manager="kubectl-create"):
    bed.admin.post(bed.path(body["kind"]), body, query=[("fieldManager", manager)])
    bed.run(3)


def stored(body):
    """Return the manifest with the annotation that client-side apply adds."""
    return annotated(body, {LAST_APPLIED: json.dumps(body)})


def warnings(bed, objects):
    return [each for each in lines(bed, objects) if each.startswith("warning: applying will not")]


def doctor(bed, *flags):
    return run_doctor(bed, "--strict", *flags)


# --- entries that stay -------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("body", "name", "entries", "entry"),
    [
        (IDA, "groups", ["staff", "payroll"], "payroll"),
        (IDA, "attributes", [KEY], "sshkey"),
        (group("crew", "people"), "includeGroups", ["payroll"], "payroll"),
        (group("crew", "people"), "allowedNamespaces", ["team-b"], "team-b"),
    ],
    ids=["groups", "attributes", "includeGroups", "allowedNamespaces"],
)
def test_plan_and_doctor_name_entry_that_was_added_with_kubectl_edit(
    bed, body, name, entries, entry
):
    apply(bed, [body])
    edit(bed, body, **{name: entries})
    kind, own = body["kind"], body["metadata"]["name"]
    place = f"spec.{name} of {kind} people/{own}"
    command = f"`kubectl -n people edit {kind.lower()} {own}`"
    assert plan(bed, [body]) == (
        0,
        (
            f"warning: applying will not remove these entries from {place}, although its file "
            f"lacks them: {entry}. Add each entry to the file, or remove the entry with {command}\n"
            "nothing to do"
        ),
    )
    code, said = doctor(bed)
    assert (code, said[:6]) == (1, "ACTION")
    assert f"{kind} people/{own} has {entry} in spec.{name}, which applying will not" in said
    assert command in said
    assert KEY["value"][0] not in said

    whole = with_spec(body, **{name: entries})
    assert plan(bed, [whole]) == NOTHING_TO_DO
    apply(bed, [whole])
    assert doctor(bed) == HEALTHY
    # The operator has ended the edit's claim, so the entry now goes when the file drops it.
    assert warnings(bed, [body]) == []
    apply(bed, [body])
    assert entry not in str(bed.get(kind, own, "people")["spec"])
    assert (plan(bed, [body]), doctor(bed)) == (NOTHING_TO_DO, HEALTHY)


def share_payroll(bed, body=IDA):
    """Let kubectl edit and an apply both own the group, without running the operator."""
    apply(bed, [body])
    edit(bed, body, **BOTH)
    appliers.server_side(bed, with_spec(body, **BOTH), "kubectl")


@pytest.mark.parametrize("is_running", [True, False], ids=["running", "stopped"])
def test_plan_is_true_of_apply_before_and_after_the_operator_ends_a_shared_claim(bed, is_running):
    share_payroll(bed)
    assert lines(bed, [IDA]) == [
        (
            "warning: applying will not remove these entries from spec.groups of LldapUser "
            "people/ida until the operator has updated the object's managedFields: payroll. Check "
            "that the operator runs, and plan again before you apply"
        ),
        "nothing to do",
    ]
    if is_running:
        bed.settle()
        assert lines(bed, [IDA])[:-1] == ["~ ida leaves payroll"]
    apply(bed, [IDA])
    assert ("ida" in Directory(bed).members("payroll")) != is_running
    assert ("has payroll in spec.groups" in doctor(bed)[1]) != is_running


def test_plan_warns_separately_of_shared_entry_and_entry_that_no_file_had(bed):
    share_payroll(bed)
    appliers.patch(bed, IDA, {"spec": {"groups": [*BOTH["groups"], "wiki"]}})
    for_now, lasting = warnings(bed, [IDA])
    assert "managedFields: payroll. Check" in for_now
    assert "lacks them: wiki. Add" in lasting


def test_plan_does_not_count_on_the_operator_for_shared_entry_of_paused_object(bed):
    body = annotated(IDA, {PAUSED_ANNOTATION: "true"})
    share_payroll(bed, body)
    (warning,) = warnings(bed, [body])
    assert "lacks them: payroll." in warning


def test_plan_still_counts_helm_3_as_possible_tool_after_its_claims_have_ended(bed):
    body = with_spec(IDA, firstName="Ida")
    appliers.helm_3(bed, None, body)
    apply(bed, [body])
    assert lines(bed, [IDA])[0].startswith("unknown: whether applying changes spec.firstName")


def created_then_applied(bed):
    create(bed, with_spec(IDA, **BOTH))
    apply(bed, [IDA])
    return IDA


def edited_under(manager):
    def steps(bed):
        appliers.server_side(bed, IDA, manager)
        edit(bed, IDA, **BOTH)
        return IDA

    return steps


def patched_for_flux(bed):
    appliers.flux(bed, IDA)
    edit(bed, IDA, "flux-client-side-apply", **BOTH)
    return IDA


def edited_under_flux_with_merge(bed):
    body = annotated(IDA, {f"{FLUX}/ssa": "Merge"})
    appliers.flux(bed, body)
    edit(bed, body, **BOTH)
    return body


def edited_without_list_in_client_side_manifest(bed):
    body = with_spec(IDA, groups=...)
    create(bed, stored(body), "kubectl-client-side-apply")
    edit(bed, body, groups=["payroll"])
    return body


@pytest.mark.parametrize(
    "steps",
    [
        created_then_applied,
        pytest.param(edited_under("argocd-controller"), id="Argo CD"),
        pytest.param(edited_under("helm"), id="Helm 4"),
        patched_for_flux,
        edited_under_flux_with_merge,
        edited_without_list_in_client_side_manifest,
    ],
)
def test_plan_and_doctor_name_group_that_the_tool_keeps(bed, steps):
    body = steps(bed)
    (warning,) = warnings(bed, [body])
    assert "lacks them: payroll." in warning
    assert "LldapUser people/ida has payroll in spec.groups" in doctor(bed)[1]


def test_doctor_names_entry_while_lldap_is_down(bed):
    edited_under("kubectl")(bed)
    bed.lldap.hooks.append(faults.refuse)
    assert "has payroll in spec.groups" in doctor(bed)[1]


def test_warning_adds_no_key_to_json(bed):
    edited_under("kubectl")(bed)
    found = report(bed, [IDA])
    assert [*found] == ["changes", "blocked", "warnings", "unknown", "may_be_deleted", "summary"]
    assert len(found["warnings"]) == 1


def test_output_for_many_people_is_short_and_names_the_admin_first(bed):
    people = [user(f"user{number:02}", "people") for number in range(SHOWN + 5)]
    apply(bed, people)
    for each in people:
        groups = ["lldap_admin" if each is people[-1] else "payroll"]
        appliers.patch(bed, each, {"spec": {"groups": groups}})
    bed.run(3)
    *shown, rest, summary = lines(bed, people)
    assert (len(shown), summary) == (MAX_REMAINING_ACCESS, "nothing to do")
    assert "lacks them: lldap_admin." in shown[0]
    assert rest == "warning: --output json shows 15 more warnings about access that stays"
    assert len(report(bed, people)["warnings"]) == len(people)
    assert doctor(bed)[1].count("will not remove") == SHOWN
    assert doctor(bed, "--verbose")[1].count("will not remove") == len(people)


# --- no finding --------------------------------------------------------------------------------


def in_client_side_manifest_too(bed):
    create(bed, stored(with_spec(IDA, groups=...)), "kubectl-client-side-apply")
    edit(bed, IDA, **BOTH)
    body = with_spec(IDA, **BOTH)
    appliers.patch(bed, body, {"metadata": stored(body)["metadata"]}, "kubectl-client-side-apply")
    return body


def in_chart_of_helm_3_too(bed):
    appliers.helm_3(bed, None, IDA)
    edit(bed, IDA, **BOTH)
    appliers.helm_3(bed, IDA, with_spec(IDA, **BOTH))
    return with_spec(IDA, **BOTH)


def replaced_by_next_client_side_apply(bed):
    create(bed, stored(IDA), "kubectl-client-side-apply")
    edit(bed, IDA, **BOTH)
    return IDA


def removed_by_next_run_of_flux(bed):
    appliers.flux(bed, IDA)
    edit(bed, IDA, **BOTH)
    return IDA


def uncertain_under_helm_3(bed):
    appliers.helm_3(bed, None, IDA)
    edit(bed, IDA, **BOTH)
    return IDA


def never_applied(bed):
    create(bed, IDA)
    edit(bed, IDA, **BOTH)
    return IDA


def named_by_a_variable(bed):
    edited_under("kubectl")(bed)
    apply(bed, [with_spec(IDA, **BOTH)])
    return with_spec(IDA, groups=["staff", "${TEAM}"])


@pytest.mark.parametrize(
    ("steps", "first_line"),
    [
        (in_client_side_manifest_too, "nothing to do"),
        (in_chart_of_helm_3_too, "nothing to do"),
        (replaced_by_next_client_side_apply, "~ ida leaves payroll"),
        (removed_by_next_run_of_flux, "~ ida leaves payroll"),
        (uncertain_under_helm_3, "unknown: whether applying changes spec.groups"),
        (never_applied, "unknown: whether applying changes spec.groups"),
        (named_by_a_variable, "unknown: whether spec.groups"),
    ],
)
def test_no_finding_unless_entry_is_in_no_manifest_and_certainly_stays(bed, steps, first_line):
    body = steps(bed)
    bed.run(3)
    assert "ida" in Directory(bed).members("payroll")
    assert lines(bed, [body])[0].startswith(first_line)
    assert (warnings(bed, [body]), doctor(bed)) == ([], HEALTHY)


def test_doctor_reports_no_entry_if_manifest_of_client_side_apply_is_lost(bed):
    """`kubectl replace` removes the stored manifest, but keeps the field manager of the apply."""
    create(bed, stored(IDA), "kubectl-client-side-apply")
    appliers.patch(bed, IDA, {"metadata": {"annotations": None}}, "kubectl-replace")
    bed.run(3)
    assert doctor(bed) == HEALTHY


def applied_by_second_tool(bed):
    apply(bed, [IDA])
    appliers.server_side(bed, IDA | {"spec": {"groups": ["payroll"]}}, "payroll-team")
    return IDA


def applied_by_kubectl_beside_flux(bed):
    body = annotated(IDA, {f"{FLUX}/ssa": "Merge"})
    appliers.flux(bed, body)
    appliers.server_side(bed, IDA | {"spec": {"groups": ["payroll"]}}, "kubectl")
    return body


def only_created_by_flux(bed):
    body = annotated(IDA, {f"{FLUX}/ssa": "IfNotPresent"})
    appliers.flux(bed, body)
    # Flux would remove an entry of kubectl anyway, so use a field manager that Flux leaves alone.
    edit(bed, body, "headlamp", **BOTH)
    return body


@pytest.mark.parametrize(
    "steps", [applied_by_second_tool, applied_by_kubectl_beside_flux, only_created_by_flux]
)
def test_plan_warns_but_doctor_accepts_entry_that_is_kept_on_purpose(bed, steps):
    body = steps(bed)
    bed.run(3)
    assert (len(warnings(bed, [body])), doctor(bed)) == (1, HEALTHY)


# --- the API server's rules --------------------------------------------------------------------

ROOM = {"name": "room", "value": ["1"]}
CLERK = user("clerk", "team-a")


def change_a_value(bed):
    apply(bed, [with_spec(CLERK, attributes=[KEY, ROOM])])
    edit(bed, CLERK, attributes=[KEY | {"value": ["another"]}, ROOM])


def add_a_group(bed):
    apply(bed, [with_spec(CLERK, groups=["staff"])])
    edit(bed, CLERK, **BOTH)


def give_up_ownership(bed):
    """Leave the groups without a field manager, as `disable` does when it creates an LldapUser."""
    create(bed, with_spec(CLERK, **BOTH))
    entries = bed.get("LldapUser", "clerk")["metadata"]["managedFields"]
    own = {"fieldsV1": {"f:spec": {"f:email": {}}}}
    entries = [each | own if each["manager"] == "kubectl-create" else each for each in entries]
    appliers.patch(bed, CLERK, {"metadata": {"managedFields": entries}})
    apply(bed, [with_spec(CLERK, groups=["staff"])])


@pytest.mark.parametrize(
    ("steps", "name", "wanted", "kept"),
    [
        (change_a_value, "attributes", [ROOM], ""),
        (change_a_value, "attributes", ..., ""),
        (add_a_group, "groups", ..., "payroll"),
        (add_a_group, "groups", [], "payroll"),
        (add_a_group, "groups", None, "payroll"),
        (give_up_ownership, "groups", ["staff"], "payroll"),
        (give_up_ownership, "groups", ..., ""),
    ],
)
def test_plan_warns_of_exactly_the_entries_that_server_side_apply_keeps(
    bed_without_policies, steps, name, wanted, kept
):
    bed = bed_without_policies
    steps(bed)
    body = with_spec(CLERK, **{name: wanted})
    warned = [each.partition("them: ")[2].partition(".")[0] for each in warnings(bed, [body])]
    apply(bed, [body])
    entries = bed.get("LldapUser", "clerk")["spec"].get(name) or ()
    left = [each for each in entries if each not in (ROOM, "staff")]
    assert warned == left == ([kept] if kept else [])


@pytest.mark.slow
@pytest.mark.envtest
@pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL)
@pytest.mark.parametrize("is_first", [True, False], ids=["first apply", "forgotten flag"])
def test_entry_is_found_although_an_earlier_apply_was_client_side(crds, is_first):
    body = with_spec(CLERK, groups=["staff"])
    with RealApiServerBed(crds) as bed:
        if not is_first:
            appliers.kubectl_apply(crds, body, "--server-side")
        appliers.kubectl_apply(crds, body)
        appliers.kubectl_apply(crds, body, "--server-side")
        edit(bed, body, **BOTH)
        appliers.kubectl_apply(crds, body, "--server-side")
        assert find_unapplied_entries(bed.get("LldapUser", "clerk")) == {"groups": ["payroll"]}
        assert len(warnings(bed, [body])) == 1
