"""The Dockerfile's rules, and the operator without what it takes away. No image is built."""

import json
import re
import subprocess
import sysconfig
from pathlib import Path

import pytest

from benchmarks.contestants import IMAGE
from tests.support.kustomize import ROOT, build, one
from tests.support.live import Replica, new_lldap, running
from tests.support.sandboxed import Sandbox

HADOLINT = Path(sysconfig.get_path("scripts")) / "hadolint"
DOCKERFILE = re.sub(r"^#.*\n", "", (ROOT / "Dockerfile").read_text(), flags=re.MULTILINE)
INSTRUCTIONS = re.findall(r"^([A-Z]+) (.*)", re.sub(r"\\\n\s*", "", DOCKERFILE), re.MULTILINE)


def texts(word):
    """The arguments of all instructions of a word, each on one line."""
    return [text for each, text in INSTRUCTIONS if each == word]


def test_hadolint_finds_nothing():
    command = [HADOLINT, ROOT / "Dockerfile"]
    ran = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    assert (ran.returncode, ran.stdout) == (0, "")


def test_there_are_two_stages_on_one_base_that_is_pinned_by_digest():
    (base,) = texts("ARG")
    assert re.fullmatch(r"PYTHON=python:3\.\d+-slim@sha256:[0-9a-f]{64}", base)
    assert texts("FROM") == ["${PYTHON} AS build", "${PYTHON}"]


def test_the_image_and_not_the_manifest_says_as_whom_it_runs():
    (user,) = texts("USER")
    assert re.fullmatch(r"[1-9]\d*:[1-9]\d*", user), "runAsNonRoot needs a number"
    pod = one(build("operator"), "Deployment")["spec"]["template"]["spec"]["securityContext"]
    assert pod.keys() == {"runAsNonRoot", "seccompProfile"}, "OpenShift refuses any id but its own"


def test_benchmarks_run_with_the_image_s_settings_of_the_allocator():
    assert IMAGE["GLIBC_TUNABLES"] in texts("ENV")[1]


def test_what_is_run_and_exposed_is_what_the_deployment_expects():
    (entry,), (command,), (ports,) = texts("ENTRYPOINT"), texts("CMD"), texts("EXPOSE")
    (container,) = one(build("operator"), "Deployment")["spec"]["template"]["spec"]["containers"]
    assert json.loads(entry) == ["lldap-operator"]
    assert json.loads(command) == container["args"] == ["run"]
    assert [int(port) for port in ports.split()] == [
        each["containerPort"] for each in container["ports"]
    ]


def test_everything_from_a_registry_is_taken_by_hash():
    runs = [step for text in texts("RUN") for step in text.split(" && ") if " install " in step]
    assert len(runs) == 3
    for step in runs:
        assert "--require-hashes" in step or "--no-index" in step


def test_only_what_is_copied_is_sent_to_the_builder():
    ignored = (ROOT / ".dockerignore").read_text().split("\n")
    sent = {line.removeprefix("!") for line in ignored if line[:1] == "!"}
    copied = {each for text in texts("COPY") if "--from" not in text for each in text.split()[:-1]}
    assert sent == copied
    assert all((ROOT / source).exists() for source in copied)


REMOVED = """
import re, sys
class Removed:
    @staticmethod
    def find_spec(name, *_):
        if re.match({pattern!r}, name):
            raise ModuleNotFoundError("the image has no " + name)
sys.meta_path.insert(0, Removed)
"""


@pytest.mark.slow
def test_the_operator_imports_nothing_that_is_removed_or_left_uncompiled(tmp_path):
    (removal,) = [text for text in texts("RUN") if " uninstall " in text]
    packages = re.search(r"--yes ([^&]*) &&", removal)[1].replace("-", "_")
    uncompiled = re.search(r"compileall -q -x '(.*)'", DOCKERFILE)[1].replace("/", r"\.")
    modules = packages.replace("attrs", "attrs?").replace("graphql_core", "graphql").split()
    pattern = rf"{uncompiled}|({'|'.join(modules)})(\.|$)"
    (tmp_path / "sitecustomize.py").write_text(REMOVED.format(pattern=pattern))
    sandbox, lldap = Sandbox(), new_lldap()
    with sandbox.served() as server, lldap.door() as url:
        server.kubeconfig(tmp_path / "kubeconfig")
        environ = {
            "KUBECONFIG": str(tmp_path / "kubeconfig"),
            "LLDAP_URL": url,
            "LEADER_ELECT": "false",
            "PYTHONPATH": str(tmp_path),
        }
        replica = Replica("operator", tmp_path / "operator", environ)
        with running(replica):
            secret = {"metadata": {"name": "alice"}, "data": {"password": "c2VjcmV0LTE="}}
            sandbox.admin.post("/api/v1/namespaces/team-a/secrets", secret)
            reference = {"name": "alice", "key": "password"}
            sandbox.user("alice", passwordPolicy="Manage", passwordSecretRef=reference)
            sandbox.wait("alice")
            assert lldap.login("alice", "secret-1") == 200
            assert replica.stop() == 0
