"""Tests with real kubectl and Helm that a group which a file drops is gone, as `plan` predicts."""

import json
import os

import pytest

from tests.support import appliers
from tests.support.directory import Directory
from tests.support.helm import HELM
from tests.support.kustomize import KUBECTL, NO_KUBECTL
from tests.support.manifestfiles import user
from tests.support.planning import lines
from tests.support.realbed import RealApiServerBed

pytestmark = [
    pytest.mark.slow,
    pytest.mark.envtest,
    pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL),
]

STAFF = user("ida", "team-a", groups=["staff"])
BOTH = user("ida", "team-a", groups=["staff", "payroll"])
NO_HELM = {3: "needs Helm 3 (set HELM3)", 4: "needs Helm 4 (set HELM4)"}
LEAVES = "~ ida leaves payroll"


class Tools:
    """Runs kubectl and Helm, and lets the operator finish its work after each command."""

    def __init__(self, bed, plane, folder):
        self.bed = bed
        self._plane = plane
        self._folder = folder

    def _run(self, program, *arguments, stdin=""):
        appliers.run(self._plane, program, *arguments, "--namespace=team-a", stdin=stdin)
        self.bed.until(lambda: self.bed.current("LldapUser", "ida")[0] == "True")
        self.bed.run(1)

    def server_side(self, body):
        self._run(KUBECTL, "apply", "--server-side", "--filename=-", stdin=json.dumps(body))

    def client_side(self, body):
        self._run(KUBECTL, "apply", "--filename=-", stdin=json.dumps(body))

    def create(self, body):
        self._run(KUBECTL, "create", "--filename=-", stdin=json.dumps(body))

    def patch(self, body, *flags):
        change = json.dumps({"spec": {"groups": body["spec"]["groups"]}})
        self._run(KUBECTL, "patch", "lldapuser", "ida", "--type=merge", f"--patch={change}", *flags)

    def dashboard(self, body):
        self.patch(body, "--field-manager=headlamp")

    def edit(self, body):
        editor = appliers.choose_editor(
            "- staff", "\n  ".join(f"- {e}" for e in body["spec"]["groups"])
        )
        self._run("sh", "-c", f'{editor}; exec {KUBECTL} edit lldapuser ida "$@"', "sh")

    def helm_3(self, body):
        self._helm(3, body)

    def helm_4(self, body):
        self._helm(4, body)

    def helm_4_server_side(self, body):
        self._helm(4, body, "--server-side=true")

    def _helm(self, major, body, *flags):
        program = os.environ.get(f"HELM{major}") or HELM
        version = program and appliers.run(self._plane, program, "version", "--short")
        if not version.startswith(f"v{major}."):
            pytest.skip(NO_HELM[major])
        (self._folder / "templates").mkdir(exist_ok=True)
        (self._folder / "Chart.yaml").write_text("apiVersion: v2\nname: people\nversion: 1.0.0\n")
        (self._folder / "templates/ida.yaml").write_text(json.dumps(body))
        self._run(program, "upgrade", "--install", "people", self._folder, *flags)

    def is_in_payroll(self):
        return "ida" in Directory(self.bed).members("payroll")


@pytest.fixture
def tools(crds, tmp_path):
    with RealApiServerBed(crds) as bed:
        for name in BOTH["spec"]["groups"]:
            bed.group(name)
        yield Tools(bed, crds, tmp_path)


@pytest.mark.parametrize(
    ("first", "adds", "applies"),
    [
        (Tools.server_side, Tools.edit, Tools.server_side),
        (Tools.server_side, Tools.patch, Tools.server_side),
        (Tools.server_side, Tools.dashboard, Tools.server_side),
        (Tools.server_side, Tools.client_side, Tools.server_side),
        (None, Tools.create, Tools.server_side),
        (Tools.client_side, Tools.edit, Tools.client_side),
        (Tools.client_side, Tools.edit, Tools.server_side),
        (None, Tools.client_side, Tools.server_side),
        (Tools.helm_4, Tools.edit, Tools.helm_4),
        (Tools.helm_3, Tools.edit, Tools.helm_4_server_side),
        (None, Tools.helm_3, Tools.helm_4_server_side),
    ],
)
def test_group_goes_when_the_file_drops_it_as_plan_says(tools, first, adds, applies):
    if first:
        first(tools, STAFF)
    adds(tools, BOTH)
    applies(tools, BOTH)
    assert tools.is_in_payroll()
    assert lines(tools.bed, [STAFF])[:-1] == [LEAVES]
    applies(tools, STAFF)
    assert not tools.is_in_payroll()
    assert lines(tools.bed, [STAFF]) == ["nothing to do"]


def test_edited_group_goes_when_chart_of_helm_3_drops_it(tools):
    """`plan` cannot be certain, because the object does not show that the chart had the group."""
    tools.helm_3(STAFF)
    tools.edit(BOTH)
    tools.helm_3(BOTH)
    assert lines(tools.bed, [STAFF])[0].startswith("unknown: whether applying changes spec.groups")
    tools.helm_3(STAFF)
    assert not tools.is_in_payroll()


@pytest.mark.parametrize("tool", [Tools.helm_3, Tools.client_side])
def test_group_that_an_updating_tool_shares_goes_when_the_applier_drops_it(tools, tool):
    """The tool's later runs do not claim the group again, so the operator writes only once."""

    def apply_as_second_tool(groups):
        appliers.server_side(bed, BOTH | {"spec": {"groups": groups}}, "payroll-team")
        bed.run(1)

    bed = tools.bed
    tool(tools, BOTH)
    apply_as_second_tool(["payroll"])
    bed.clear_logs()
    tool(tools, BOTH)
    assert [each for each in bed.api_transport.calls if b"managedFields" in each.call.body] == []
    apply_as_second_tool([])
    bed.until(lambda: not tools.is_in_payroll())
    assert bed.get("LldapUser", "ida")["spec"]["groups"] == ["staff"]
