"""Tests that commands recommended in messages repeat the user's options."""

from pathlib import Path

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


@pytest.mark.parametrize(
    ("command", "advice", "expected"),
    [
        ("disable", "disable bob --output accounts", "disable bob -n team --output mine"),
        ("password", "enable --output accounts -- -b", "enable -n team --output mine -- -b"),
        ("create", "adopt bob --output accounts", "adopt bob -n team --output mine"),
        ("disable", "disable bob -n auth --output accounts", "disable bob -n auth --output mine"),
        ("disable", "doctor", "doctor"),
        ("plan", "disable bob --output accounts", "disable bob --output mine"),
    ],
)
def test_advice_with_a_folder_keeps_the_namespace_in_which_the_user_acted(
    command, advice, expected
):
    flags = {"command": command, "namespace": "team", "output": Path("mine")}
    assert with_context(f"`kubectl lldap {advice}`", flags) == f"`kubectl lldap {expected}`"
