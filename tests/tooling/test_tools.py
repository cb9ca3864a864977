"""What is said where the programs for tests cannot be had, and that their locks fit."""

import hashlib
import re
import subprocess
import tarfile

import pytest

from hack.tools import debian, gomodules, helm, lldapserver
from hack.tools.cache import ToolError


@pytest.fixture
def _bare(tmp_path, monkeypatch):
    """A machine with no program on its PATH, and an empty cache."""
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))


@pytest.mark.usefixtures("_bare")
def test_it_says_what_to_do_where_go_or_apt_is_missing():
    with pytest.raises(ToolError, match=r"install Go 1\..* or point KUBEBUILDER_ASSETS"):
        gomodules.envtest(lambda _text: None)
    with pytest.raises(ToolError, match="prometheus and libfaketime"):
        debian.unpack(lambda _text: None)
    with pytest.raises(ToolError, match="micromamba, conda nor go"):
        helm.install()


def test_the_staging_modules_are_those_of_the_kubernetes_that_is_locked():
    major, minor_and_patch = gomodules.version("kube-apiserver").split(".", 1)
    assert major == "1"
    text = (gomodules.LOCKED / "kubernetes" / "go.mod").read_text()
    replaced = re.findall(r"^\t(k8s\.io/\S+) => (\S+) v(\S+)$", text, re.MULTILINE)
    assert len(replaced) > 20
    assert {(old == new, version) for old, new, version in replaced} == {
        (True, f"0.{minor_and_patch}")
    }


def test_lldap_is_installed_only_from_an_archive_with_the_pinned_checksum(tmp_path):
    program, archive, servers = (tmp_path / name for name in ("lldap", "lldap.tar.gz", "servers"))
    with pytest.raises(ToolError, match="cannot download"):
        lldapserver.install(servers, archive.as_uri(), lldapserver.SHA256)
    program.write_text("#!/bin/sh\necho runs\n")
    with tarfile.open(archive, "w:gz") as packed:
        packed.add(program, "amd64-lldap/lldap")
    with pytest.raises(ToolError, match="has the SHA-256"):
        lldapserver.install(servers, archive.as_uri(), lldapserver.SHA256)
    assert not servers.exists()
    lldapserver.install(servers, archive.as_uri(), hashlib.sha256(archive.read_bytes()).hexdigest())
    assert subprocess.check_output([servers / f"lldap-{lldapserver.VERSION}"]) == b"runs\n"
