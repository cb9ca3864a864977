"""The second operator of the docs, as a process on both API servers, and its page."""

import re
import subprocess
import sys
import textwrap
from dataclasses import fields

import pytest

from controller.harness import HarnessConfig, ready_of
from tests.support.docpages import DOCS, ROOT, blocks
from tests.support.envtest import MERGE, admin_of, wait_until

PAGE = DOCS / "own-operator.md"
SCRIPT = DOCS / "examples" / "file-operator" / "file_operator.py"
# Importing one of these fails in the operator's process.
WITHOUT_LLDAP = f"""
import runpy, sys
sys.modules["lldap"] = sys.modules["controller.api"] = None
runpy.run_path({str(SCRIPT)!r}, run_name="__main__")
"""


class Files:
    def __init__(self, api, namespace):
        self.api, self.path = api, f"/apis/example.org/v1/namespaces/{namespace}/files"

    def create(self, name, annotations=None, **spec):
        metadata = {"name": name, "annotations": annotations or {}}
        body = {"apiVersion": "example.org/v1", "kind": "File", "metadata": metadata, "spec": spec}
        assert self.api.call("POST", self.path, body).ok

    def call(self, method, name, *body, **options):
        return self.api.call(method, f"{self.path}/{name}", *body, **options)

    def reaches(self, name, phase):
        def status():
            return self.call("GET", name).body.get("status", {})

        wait_until(lambda: status().get("phase") == phase, f"{name} is {phase}", 60)
        return status()

    def delete(self, name):
        assert self.call("DELETE", name).ok
        wait_until(lambda: self.call("GET", name).status == 404, f"{name} is gone")


@pytest.fixture
def files(crds, namespace, tmp_path):
    crds.install(SCRIPT.parent)
    command = [sys.executable, "-c", WITHOUT_LLDAP, tmp_path / "files"]
    environ = {"KUBECONFIG": crds.write_kubeconfig(crds.admin)}
    with admin_of(crds) as api, subprocess.Popen(command, cwd=ROOT, env=environ) as operator:
        try:
            yield Files(api, namespace)
            operator.terminate()
            assert operator.wait(30) == 0
        finally:
            operator.kill()


@pytest.mark.slow
def test_it_keeps_files_and_needs_nothing_of_lldap(files, namespace, tmp_path):
    folder = tmp_path / "files" / namespace
    motd = folder / "motd"
    files.create("motd", content="hello")
    assert "observedGeneration" not in files.reaches("motd", "FolderMissing")
    (folder / "taken").mkdir(parents=True)
    assert ready_of(files.reaches("motd", "Written"))["status"] == "True"
    assert motd.read_text() == "hello"
    files.call("PATCH", "motd", {"spec": {"content": "bye"}}, content_type=MERGE)
    wait_until(lambda: motd.read_text() == "bye", "the change arrives")
    motd.unlink()
    wait_until(motd.exists, "drift is repaired")

    files.create("taken", content="x")
    conditions = files.reaches("taken", "IsAFolder")["conditions"]
    assert {c["type"]: c["status"] for c in conditions} == {"Ready": "False", "Degraded": "True"}
    events = f"/apis/events.k8s.io/v1/namespaces/{namespace}/events"
    wait_until(lambda: "IsAFolder" in str(files.api.call("GET", events).body), "an event is sent")
    files.create("draft", {"example.org/dry-run": "true"}, content="x", deletionPolicy="Retain")
    assert f"write {namespace}/draft" in ready_of(files.reaches("draft", "DryRun"))["message"]
    files.create("kept", content="x", deletionPolicy="Retain")
    files.reaches("kept", "Written")

    for name in ("motd", "taken", "draft", "kept"):
        files.delete(name)
    assert {each.name for each in folder.iterdir()} == {"taken", "kept"}


def test_the_page_quotes_the_example():
    quoted = [block.text for block in blocks(PAGE) if block.language == "python"]
    assert quoted
    assert [
        text for text in quoted if textwrap.indent(text, "    ") not in SCRIPT.read_text()
    ] == []


def test_the_page_lists_every_setting():
    table = PAGE.read_text().partition("| setting |")[2].partition("\n\n")[0]
    listed = re.findall(r"`(\w+)`", "".join(row.split("|")[1] for row in table.splitlines()))
    assert sorted(listed) == sorted(each.name for each in fields(HarnessConfig))
