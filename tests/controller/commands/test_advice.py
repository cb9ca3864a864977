"""Recommended commands stay on the cluster that the user chose."""

import pytest

from controller.commands.advice import with_context


@pytest.mark.parametrize(
    "text",
    [
        "kubectl@ -n a get pods, and kubectl@ -n a logs b",
        "run `kubectl@ apply --server-side -k deploy/crds`",
        "`kubectl lldap purge@ --group 'kubectl get club'`",
        "kubectl kustomize a | kubectl lldap validate -",
        "kubectl port-forward failed. See kubectl config get-contexts",
    ],
)
def test_the_options_stand_where_kubectl_takes_them(text):
    found = with_context(text.replace("@", ""), {"context": "the office", "kubeconfig": "k"})
    assert found == text.replace("@", " --kubeconfig k --context 'the office'")
