"""Tests deletions in the order in which Helm, Argo CD and Kubernetes make them.

The operator has the default settings, and runs on a real API server and a real lldap. The tests
move its clock, so that a gap between two parts of a change is the same on a busy machine.
"""

import pytest
import yaml

from controller.api import API_VERSION
from controller.api.names import SUCCESSOR_ANNOTATION
from tests.e2e.reallldap.__main__ import real_bed
from tests.e2e.reallldap.bed import LldapAdmin
from tests.e2e.reallldap.people import GROUP, OWN, USER
from tests.e2e.reallldap.recyclebin import recycled_names
from tests.e2e.reallldap.servers import NEWEST, needs_servers, running_lldap
from tests.support.docshell import Shell
from tests.support.envtest import wait_until
from tests.support.helm import HELM, NO_HELM
from tests.support.household import ADMINS

pytestmark = [needs_servers, pytest.mark.slow, pytest.mark.envtest]

SCHEMA = "LldapAttributeSchema"
OF_ARGO_CD = {"argocd.argoproj.io/tracking-id": "people:any"}
TEMPLATE = f"""
{{{{- range .Values.people }}}}
---
apiVersion: {API_VERSION}
kind: LldapUser
metadata:
  name: {{{{ . }}}}
  {{{{- if $.Values.keep }}}}
  annotations:
    helm.sh/resource-policy: keep
  {{{{- end }}}}
spec:
  username: {{{{ . }}}}
  email: {{{{ . }}}}@example.org
  passwordPolicy: Ignore
  {{{{- if $.Values.room }}}}
  attributes:
    - name: room
      value: [{{{{ $.Values.room }}}}]
  {{{{- end }}}}
{{{{- end }}}}
{{{{- if .Values.room }}}}
---
apiVersion: {API_VERSION}
kind: LldapAttributeSchema
metadata:
  name: room
spec:
  attributeName: room
  attributeType: String
  target: User
  deletionPolicy: Delete
{{{{- end }}}}
"""


@pytest.fixture(scope="module")
def url():
    with running_lldap(NEWEST) as (url, _):
        yield url


@pytest.fixture
def bed(url, crds):
    with real_bed(url, crds) as bed:
        yield bed


def wait_until_ready(bed, kind, names, namespace=""):
    bed.until(lambda: all(bed.ready(kind, each, namespace)[0] == "True" for each in names))


def firm(bed, people, groups=0, **fields):
    """Apply people and groups, and return the names of both."""
    users = [f"person{number}" for number in range(people)]
    teams = [f"group{number}" for number in range(groups)]
    for name in users:
        bed.user(name, **fields)
    for name in teams:
        bed.group(name)
    wait_until_ready(bed, USER, users)
    wait_until_ready(bed, GROUP, teams)
    return users, teams


def let_pass(bed, seconds):
    bed.settle()
    bed.clock.advance(seconds)
    bed.settle()


def recycled(bed):
    return recycled_names(LldapAdmin(bed), "")


@pytest.fixture
def helm(bed, crds, tmp_path):
    """Return a function that runs Helm with `values`, in a folder that has the chart `chart`."""
    if not HELM:
        pytest.skip(NO_HELM)
    shell = Shell(tmp_path, {"KUBECONFIG": str(crds.write_kubeconfig(crds.admin))}, {}, "")
    chart = shell.folder / "chart"
    (chart / "templates").mkdir(parents=True)
    (chart / "Chart.yaml").write_text("apiVersion: v2\nname: shop\nversion: 1.0.0\n")
    (chart / "templates/people.yaml").write_text(TEMPLATE)

    def run(words, **values):
        (chart / "values.yaml").write_text(yaml.safe_dump(values))
        code, said = shell.run(f"{HELM} {words} -n {bed.home}", bed.step)
        assert code == 0, said
        bed.settle()

    return run


@pytest.mark.parametrize("people", [["tess"], ["tess", "theo", "tove"]], ids=["one", "three"])
def test_release_can_be_installed_again_right_after_its_uninstall(bed, helm, people):
    helm("install shop chart", people=people)
    wait_until_ready(bed, USER, people)
    before = LldapAdmin(bed).identities()
    helm("uninstall shop")
    assert bed.names(USER, bed.home) == []
    helm("install shop chart", people=people)
    let_pass(bed, 10)
    wait_until_ready(bed, USER, people)
    assert (LldapAdmin(bed).identities() == before) is (len(people) == 3)


@pytest.mark.parametrize("people", [["tess"], ["tess", "theo", "tove"]], ids=["one", "three"])
def test_release_with_an_attribute_can_be_installed_again_right_after_its_uninstall(
    bed, helm, people
):
    helm("install shop chart", people=people, room="attic")
    wait_until_ready(bed, USER, people)
    helm("uninstall shop")
    helm("install shop chart", people=people, room="cellar")
    let_pass(bed, 15)
    assert bed.ready(SCHEMA, "room") == ("True", "Verified")
    wait_until_ready(bed, USER, people)
    for name in people:
        assert [*bed.operator.mirror.user(name).attributes["room"]] == ["cellar"]


def test_slow_prune_of_objects_that_helm_has_kept_loses_no_account(bed, helm):
    people = [f"person{number}" for number in range(12)]
    helm("install shop chart", people=people, keep=True)
    wait_until_ready(bed, USER, people)
    helm("uninstall shop")
    for name in people:
        bed.delete(USER, name)
        let_pass(bed, 0.3)
    bed.until(lambda: not bed.names(USER, bed.home))
    assert recycled(bed) == {*people}


def test_groups_of_a_deleted_namespace_are_recycled_although_the_people_follow_late(bed):
    _, groups = firm(bed, 6, 1)
    bed.admin.delete(f"/api/v1/namespaces/{bed.home}")
    bed.delete(GROUP, "")
    bed.until(lambda: not bed.names(GROUP, bed.home))
    assert recycled(bed) == {*groups}


def test_object_of_argo_cd_keeps_its_account_if_its_new_name_comes_late(bed):
    (name,), _ = firm(bed, 1, annotations=OF_ARGO_CD)
    before = LldapAdmin(bed).identities()
    bed.delete(USER, name)
    let_pass(bed, 15)
    bed.user(name, object="renamed", annotations=OF_ARGO_CD)
    wait_until_ready(bed, USER, ["renamed"])
    assert LldapAdmin(bed).identities() == before


@pytest.mark.parametrize(("people", "groups", "kind"), [(3, 10, USER), (10, 3, GROUP)])
def test_deleting_every_object_of_one_kind_is_a_mass_deletion(bed, people, groups, kind):
    users, teams = firm(bed, people, groups)
    bed.delete(kind, "")
    bed.until(lambda: not bed.names(kind, bed.home))
    assert recycled(bed) == set(users if kind == USER else teams)


def test_person_who_moves_to_another_namespace_keeps_the_password_by_the_conflicts_advice(bed):
    bed.secret("first", OWN)
    spec = {"passwordPolicy": "InitialOnly", "passwordSecretRef": {"name": "first"}}
    (name,), _ = firm(bed, 1, **spec)
    before = LldapAdmin(bed).identities()
    bed.secret("first", "another password", "team-b")
    bed.user(name, "team-b", **spec)
    bed.delete(USER, name)
    bed.until(lambda: not bed.exists(USER, name))
    assert recycled(bed) == {name}
    advice = f"{SUCCESSOR_ANNOTATION}=team-b/{name}, and delete that object once it is Ready"
    bed.until(lambda: advice in bed.message(USER, name, "team-b"))

    bed.user(name, annotations={SUCCESSOR_ANNOTATION: f"team-b/{name}"}, **spec)
    wait_until_ready(bed, USER, [name])
    bed.delete(USER, name)
    wait_until_ready(bed, USER, [name], "team-b")
    assert (LldapAdmin(bed).identities(), bed.login(name, OWN)) == (before, 200)


def test_undone_mass_deletion_leaves_no_deletion_of_an_admin_waiting(bed):
    users, _ = firm(bed, 3)
    LldapAdmin(bed).add(users[0], ADMINS)
    before = LldapAdmin(bed).identities()
    bed.delete(USER, "")
    let_pass(bed, 5)
    let_pass(bed, 5)
    assert bed.names(USER, bed.home) == []

    for name in users:
        bed.user(name)
    bed.start()
    bed.merge(
        GROUP, "default--lldap-admin", {"spec": {"allowedNamespaces": [bed.home]}}, "lldap-system"
    )
    wait_until_ready(bed, USER, users)
    assert LldapAdmin(bed).identities() == before


def test_leaver_goes_before_new_people_after_the_deletion_delay(bed):
    bed.start(settings={"deletion_delay_seconds": 30, "recycle_bin_seconds": 0})
    (name,), _ = firm(bed, 1)
    bed.delete(USER, name)
    bed.until(lambda: bed.ready(USER, name)[1] == "Deleting")
    bed.settle()
    for number in range(10):
        bed.user(f"new{number}")
    wait_until(lambda: len(bed.operator.cache.usernames()) == 11, "the operator sees them")
    bed.clock.advance(35)
    bed.clear_logs()
    bed.settle()
    assert [each for each in bed.operations() if each.endswith("User")][:1] == ["deleteUser"]
