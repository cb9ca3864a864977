"""Tests that commands recommended in messages repeat the user's --context and --kubeconfig."""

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
def test_with_context_inserts_context_and_kubeconfig_flags_into_advised_commands(text):
    # An "@" in the text marks each place where the flags must be inserted.
    found = with_context(text.replace("@", ""), {"context": "the office", "kubeconfig": "k"})
    assert found == text.replace("@", " --kubeconfig k --context 'the office'")
