"""Tests that the advice of a `doctor` in the operator's Pod works without the plugin."""

import json
import re
from types import SimpleNamespace

import pytest

from controller.commands.doctor.podadvice import for_pod
from tests.docs.readme import (
    PASSWORD,
    follow_default_route,
    restrict_namespaces,
)
from tests.docs.sections import INSTALL
from tests.support.cluster import new_cluster
from tests.support.docnodes import POD, cluster_walk, own_pod_command
from tests.support.docshell import NO_PLUGIN
from tests.support.lldap_session import log_in

APPLY = "kubectl apply --server-side -f"
IN_POD = f"kubectl exec {POD} -- env POD_NAME={POD} lldap-operator"
REASON = '{.status.conditions[?(@.type=="Ready")].reason}'


@pytest.mark.parametrize(
    ("advised", "in_pod"),
    [
        ("deletions", "exec deployment/op -- lldap-operator deletions"),
        ("disable a --output accounts", "exec -it deployment/op -- lldap-operator disable a"),
        (
            "adopt --invite --output accounts -- -a",
            "exec deployment/op -- lldap-operator adopt --invite -- -a",
        ),
        (
            "purge --group '` --output accounts'",
            "exec deployment/op -- lldap-operator purge --group '` --output accounts'",
        ),
    ],
)
def test_command_of_plugin_becomes_a_command_in_the_pod(advised, in_pod):
    text = f"run `kubectl lldap {advised}`."
    pod = SimpleNamespace(namespace="home", name="op")
    assert for_pod(text, pod) == f"run `kubectl -n home {in_pod}`."
    assert for_pod(text, None) == text


class Admin:
    def __init__(self, reader):
        self.reader = reader
        self.lldap = reader.nodes.lldap

    def type(self, text):
        code, said = self.reader.shell.run(text, self.reader._meanwhile)
        assert code == 0, f"{text}\n{said}"
        return said

    def wait(self, key, reason="Verified"):
        namespace, name = key.split("/")
        wanted = f"--for=jsonpath='{REASON}'={reason}"
        self.type(f"kubectl -n {namespace} wait --timeout=90s lldapuser/{name} {wanted}")

    def create(self, name, namespace):
        create = f"create user {name} --email {name}@example.org -n {namespace}"
        self.type(f"{IN_POD} {create} | {APPLY} -")
        self.wait(f"{namespace}/{name}")

    def patch(self, name, **spec):
        patch = json.dumps({"spec": spec})
        self.type(f"kubectl -n people patch lldapuser {name} --type=merge -p '{patch}'")

    def doctor(self):
        said = self.type(f"{own_pod_command()}; {IN_POD} doctor || true")
        assert not re.search("kubectl lldap|--output", said), said
        return said

    def advised(self, complaint, word):
        """Return the command with `word` in the finding that has `complaint`."""
        said = self.doctor()
        finding = "".join(each for each in re.split(r"\n(?! )", said) if complaint in each)
        commands = [each for each in re.findall("`(kubectl .*?)`", finding) if word in each]
        assert commands, said
        return commands[0]


def adopt_privileged_account(admin):
    web_ui = log_in(admin.lldap.lldap)
    web_ui.create_user("erik", email="erik@example.org")
    web_ui.data('mutation {addUserToGroup(userId: "erik", groupId: 1) {ok}}')
    admin.type(f"{admin.advised('no object for erik', 'adopt')} | {APPLY} -")
    admin.wait("lldap-operator/erik")
    assert "no object for erik" not in admin.doctor()


def end_and_repeat_lock_out(admin):
    admin.create("fay", "people")
    admin.patch("fay", disabled=True)
    admin.wait("people/fay", "Disabled")
    admin.type(admin.advised("seems to lack disabled", "enable"))
    admin.wait("people/fay")
    # The shell has no terminal for the question.
    admin.type(f"{IN_POD} reset-password fay -n people --yes")
    admin.type(f"{IN_POD} disable fay --yes")
    admin.wait("people/fay", "Disabled")


def lock_out_retained_account(admin):
    admin.patch("dana", deletionPolicy="Retain")
    admin.type("kubectl -n people delete lldapuser dana")
    adopt = admin.advised("can still log in: dana", "adopt")
    admin.type(f"{adopt} | sed 's/^  username: dana/&\\n  disabled: true/' | {APPLY} -")
    admin.wait("lldap-operator/dana", "Disabled")
    assert admin.lldap.login("dana", PASSWORD) == 401


def release_unwatched_namespace(admin):
    admin.type("for name in team-a team-b team-c; do kubectl create namespace $name; done")
    admin.create("tom", "team-c")
    shell = admin.reader.shell
    # The admin skips the page's step that releases team-c, and its final check.
    shell.replacements = {"operator release": "operator version #", " --strict": " || true"}
    restrict_namespaces(admin.reader, shell.folder)
    shell.replacements = {}
    assert "cannot be listed" in admin.type(f"{IN_POD} release --namespace team-c || true")
    assert "team-c/tom released" in admin.type(admin.advised("team-c", "release"))
    assert "team-c" not in admin.doctor() + admin.type("kubectl get clusterrolebindings")


@pytest.mark.slow
@pytest.mark.envtest
def test_commands_that_doctor_advises_in_the_pod_work_with_its_service_account(tmp_path):
    with new_cluster() as cluster, cluster_walk(cluster, tmp_path) as reader:
        (tmp_path / NO_PLUGIN).touch()
        follow_default_route(reader)
        reader.go(INSTALL, start="## Generated passwords")
        admin = Admin(reader)
        adopt_privileged_account(admin)
        end_and_repeat_lock_out(admin)
        lock_out_retained_account(admin)
        release_unwatched_namespace(admin)
