"""Tests `export`, `validate` and `plan` as processes, on a real API server and each real lldap."""

import subprocess
import sys

import pytest

from tests.e2e.reallldap.servers import on_real_servers
from tests.support.envtest import wait_until
from tests.support.kustomize import KUBECTL, NO_KUBECTL
from tests.support.live import Replica, running
from tests.support.manifestfiles import group, secret, stream_of, user


def people(password, **ida):
    login = {"passwordPolicy": "Manage", "passwordSecretRef": {"name": "ida"}}
    return [
        secret("ida", stringData={"password": password}),
        group("family"),
        group("media", includeGroups=["family"]),
        user("ida", **login, **ida),
    ]


@on_real_servers
@pytest.mark.envtest
@pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL)
def test_plan_lists_manifest_changes_and_export_shows_them_after_apply(
    real_server, crds, namespace, tmp_path
):
    environ = {
        "LLDAP_URL": real_server,
        "KUBECONFIG": str(crds.write_kubeconfig(crds.admin)),
        "POD_NAMESPACE": namespace,
        "WATCH_NAMESPACES": namespace,
        "LEADER_ELECT": "no",
    }
    operator = Replica("operator", tmp_path, environ)

    def run(*words, files=""):
        program = [] if words[0] == KUBECTL else [sys.executable, "-m", "controller"]
        done = subprocess.run(
            [*program, *words, f"--namespace={namespace}"],
            input=stream_of(files).read(),
            env=operator._environ,
            capture_output=True,
            check=False,
        )
        return done.returncode, (done.stdout or done.stderr).decode()

    def apply(files):
        assert run(KUBECTL, "apply", "-f-", files=files)[0] == 0
        with running(operator):
            wait_until(lambda: run("plan", "-", files=files) == (0, "nothing to do\n"), "all", 60)

    apply([*people("first password", firstName="Ida"), user("max")])
    patch = '--patch={"spec": {"deletionPolicy": "Retain"}}'
    assert run(KUBECTL, "patch", "lldapuser/ida", "--type=merge", patch)[0] == 0
    files = people("second password", groups=["family"])
    assert run("validate", "-", files=files) == (0, "3 objects, 0 mistakes, 0 warnings\n")
    code, text = run("plan", "--prune", "-", files=files)
    joins = "joins family, media (through family)"
    assert text.splitlines()[:2] == [
        f"~ ida       set the password; firstName: Ida → (none); {joins}",
        "- max       delete the account; its password is destroyed at once",
    ]
    assert run("plan", "--prune", "-", files=files) == (code, text) == (1, text)

    assert run(KUBECTL, "delete", "lldapuser/max", "--wait=false")[0] == 0
    apply(files)
    _, exported = run("export", "--groups-in-users")
    assert "  groups:\n    - family\n" in exported
    assert "firstName" not in exported
    assert run("validate", "-", files=exported) == (0, "3 objects, 0 mistakes, 0 warnings\n")
