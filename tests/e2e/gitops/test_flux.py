"""Tests which kubectl edits survive a Flux sync, and that the GitOps samples are valid.

The tests use a real API server, but do not run Flux. Instead, `flux_applies` makes the two requests
that kustomize-controller 1.9 makes.
"""

import pytest
import yaml

from controller.api import GROUP
from tests.e2e.gitops.guide import run_block
from tests.support.cluster import documents, new_cluster
from tests.support.envtest import APPLY, JSON_PATCH
from tests.support.kustomize import DEPLOY, ROOT, build, one

pytestmark = [pytest.mark.envtest, pytest.mark.slow]

FLUX = "kustomize-controller"
KEEP = "--field-manager=flux-client-side-apply"
SAMPLES = sorted((DEPLOY / "gitops").glob("*/*.yaml"))


@pytest.fixture(scope="module")
def cluster():
    with new_cluster() as plane:
        plane.install(DEPLOY / "crds")
        plane.install(ROOT / "tests" / "data" / "gitops")
        for name in ("people", "argocd", "flux-system", "lldap-operator"):
            plane.make_namespace(name)
        yield plane


def path_of(manifest):
    metadata, plural = manifest["metadata"], f"{manifest['kind'].lower()}s"
    scope = f"namespaces/{metadata['namespace']}"
    return f"/apis/{manifest['apiVersion']}/{scope}/{plural}/{metadata['name']}"


def union(fields, more):
    return {key: union(fields.get(key, {}), more.get(key, {})) for key in fields | more}


def flux_applies(cluster, manifest):
    """Apply `manifest` as Flux would, and return the resulting object.

    Flux first takes over the fields of every field manager whose name starts with "kubectl". Its
    server-side apply then removes any of these fields that the manifest does not have.
    """
    path = path_of(manifest)
    with cluster.api() as api:
        entries = api.call("GET", path).body["metadata"].get("managedFields", [])
        taken = [
            e for e in entries if e["manager"].startswith("kubectl") and "subresource" not in e
        ]
        if taken:
            (own,) = (entry for entry in entries if entry["manager"] == FLUX)
            for entry in taken:
                own["fieldsV1"] = union(own["fieldsV1"], entry["fieldsV1"])
                entries.remove(entry)
            patch = [{"op": "replace", "path": "/metadata/managedFields", "value": entries}]
            assert api.call("PATCH", path, patch, content_type=JSON_PATCH, fieldManager=FLUX).ok
        options = {"content_type": APPLY, "fieldManager": FLUX, "force": "true"}
        answer = api.call("PATCH", path, manifest, **options)
    assert answer.ok, answer.body
    return answer.body


@pytest.fixture
def bob(cluster):
    """Apply the example's LldapUser bob as Flux would, and yield the manifest."""
    manifest = one(build("../docs/examples/gitops"), "LldapUser", "bob")
    flux_applies(cluster, manifest)
    yield manifest
    with cluster.api() as api:
        assert api.call("DELETE", path_of(manifest)).ok


def from_the_guide(cluster, *words):
    run_block(cluster.write_kubeconfig(cluster.admin), *words)


@pytest.mark.parametrize("flags", [[], [KEEP]], ids=str)
@pytest.mark.parametrize(
    ("command", "trace"),
    [
        (["patch", "--type=merge", '--patch={"spec": {"disabled": true}}'], "disabled: true"),
        (["annotate", f"{GROUP}/paused=true"], "/paused: 'true'"),
        (["label", f"{GROUP}/lldap-instance=team"], "/lldap-instance: team"),
    ],
)
@pytest.mark.sampled(every=2, ci=2)
def test_kubectl_edit_survives_flux_sync_only_with_flux_field_manager_flag(
    cluster, bob, command, trace, flags
):
    verb, *change = command
    cluster.kubectl("-n", "people", verb, "lldapuser", "bob", *change, *flags)
    assert (trace in yaml.safe_dump(flux_applies(cluster, bob))) == bool(flags)


def test_disabling_user_with_kubectl_survives_flux_syncs_until_field_is_unset(cluster, bob):
    from_the_guide(cluster, '"disabled": true')
    committed = bob | {"spec": bob["spec"] | {"disabled": True}}
    for in_git in (bob, committed, bob):
        assert flux_applies(cluster, in_git)["spec"]["disabled"] is True
    from_the_guide(cluster, '"disabled": null')
    assert "disabled" not in flux_applies(cluster, bob)["spec"]


def test_flux_undoes_disabling_with_kubectl_when_git_has_disabled_false(cluster, bob):
    bob["spec"]["disabled"] = False
    flux_applies(cluster, bob)
    from_the_guide(cluster, '"disabled": true')
    assert flux_applies(cluster, bob)["spec"]["disabled"] is False


def test_flux_sync_undoes_scaling_to_zero_but_keeps_kustomization_suspended(cluster):
    deployment = one(build("operator"), "Deployment")
    (kustomization,) = documents(DEPLOY / "gitops" / "flux" / "operator-kustomization.yaml")
    for manifest in (deployment, kustomization):
        flux_applies(cluster, manifest)
    from_the_guide(cluster, '"suspend": true')
    from_the_guide(cluster, "--replicas=0")
    assert flux_applies(cluster, deployment)["spec"]["replicas"] == 2
    assert flux_applies(cluster, kustomization)["spec"]["suspend"] is True


def test_gitops_samples_pass_validation_against_argo_cd_and_flux_crds(cluster):
    files = [f"--filename={file}" for file in SAMPLES]
    options = ("--server-side", "--dry-run=server", "--validate=strict", "--output=name")
    ran = cluster.kubectl("apply", *options, *files)
    assert len(ran.stdout.split()) == len(SAMPLES) > 0
    assert not ran.stderr
