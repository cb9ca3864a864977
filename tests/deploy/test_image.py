"""Tests the Dockerfile without building an image.

One test also runs the operator without the Python packages that the Dockerfile removes.
"""

import json
import re
import subprocess
import sys
import sysconfig
from pathlib import Path

import pytest
import yaml

from benchmarks.contestants import IMAGE
from tests.support.kustomize import ROOT, build, one
from tests.support.live import Replica, new_lldap, running
from tests.support.sandboxed import Sandbox

HADOLINT = Path(sysconfig.get_path("scripts")) / "hadolint"
DOCKERFILE = re.sub(r"^#.*\n", "", (ROOT / "Dockerfile").read_text(), flags=re.MULTILINE)
INSTRUCTIONS = re.findall(r"^([A-Z]+) (.*)", re.sub(r"\\\n\s*", "", DOCKERFILE), re.MULTILINE)


def texts(word):
    """Return the argument text of each Dockerfile instruction with this keyword, such as RUN."""
    return [text for each, text in INSTRUCTIONS if each == word]


def test_hadolint_reports_no_problems_in_dockerfile():
    command = [HADOLINT, ROOT / "Dockerfile"]
    ran = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    assert (ran.returncode, ran.stdout) == (0, "")


def test_both_dockerfile_stages_use_a_base_image_pinned_by_digest():
    (base,) = texts("ARG")
    assert re.fullmatch(r"PYTHON=python:3\.\d+-slim@sha256:[0-9a-f]{64}", base)
    assert texts("FROM") == ["${PYTHON} AS build", "${PYTHON}"]


def test_dependabot_watches_the_pin_that_the_dockerfile_has():
    updates = yaml.safe_load((ROOT / ".github/dependabot.yml").read_text())["updates"]
    folder = "/.github/base-image"
    assert ("docker", folder) in [
        (each["package-ecosystem"], each["directory"]) for each in updates
    ]
    watched = re.findall(r"(?m)^FROM (.*)", Path(f"{ROOT}{folder}/Dockerfile").read_text())
    assert texts("ARG") == [f"PYTHON={pin}" for pin in watched], "give both files the new digest"


def test_dockerfile_names_no_frontend_that_buildkit_would_have_to_download():
    assert not re.search(r"(?im)^#\s*syntax\s*=", (ROOT / "Dockerfile").read_text())


def test_non_root_user_id_is_set_in_dockerfile_and_not_in_deployment():
    (user,) = texts("USER")
    assert re.fullmatch(r"[1-9]\d*:[1-9]\d*", user), "runAsNonRoot needs a number"
    pod = one(build("operator"), "Deployment")["spec"]["template"]["spec"]["securityContext"]
    assert pod.keys() == {"runAsNonRoot", "seccompProfile"}, "OpenShift refuses any id but its own"


def test_benchmarks_use_the_glibc_tunables_of_the_dockerfile():
    assert IMAGE["GLIBC_TUNABLES"] in texts("ENV")[1]


def test_dockerfile_command_and_ports_match_the_deployment():
    (entry,), (command,), (ports,) = texts("ENTRYPOINT"), texts("CMD"), texts("EXPOSE")
    (container,) = one(build("operator"), "Deployment")["spec"]["template"]["spec"]["containers"]
    assert json.loads(entry) == ["lldap-operator"]
    assert json.loads(command) == container["args"] == ["run"]
    assert [int(port) for port in ports.split()] == [
        each["containerPort"] for each in container["ports"]
    ]


def test_dockerfile_requires_hashes_for_all_downloaded_packages():
    runs = [step for text in texts("RUN") for step in text.split(" && ") if " install " in step]
    assert len(runs) == 3
    for step in runs:
        assert "--require-hashes" in step or "--no-index" in step


def test_last_stage_of_dockerfile_compiles_the_standard_library(tmp_path):
    """The command runs on a small stand-in for the library, with the image's environment."""
    command = texts("RUN")[-1].rpartition(" && ")[2]
    library = tmp_path / "library"
    for module in ("json/decoder.py", "unittest/mock.py", "idlelib/editor.py"):
        (library / module).parent.mkdir(parents=True)
        (library / module).touch()
    (tmp_path / "sitecustomize.py").write_text(
        f"import sysconfig\nsysconfig.get_path = {{'stdlib': {str(library)!r}}}.get\n"
    )
    environment = {
        "PATH": str(Path(sys.executable).parent),
        "PYTHONPATH": str(tmp_path),
        "PYTHONDONTWRITEBYTECODE": "1",
    }
    subprocess.run(["/bin/sh", "-c", command], env=environment, check=True)
    assert {each.parts[-3] for each in library.rglob("*.pyc")} == {"json", "unittest"}


def test_dockerignore_allows_exactly_the_files_that_dockerfile_copies():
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
def test_operator_runs_without_modules_that_image_removes_or_leaves_uncompiled(tmp_path):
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
