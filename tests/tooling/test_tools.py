"""Tests of the installers in hack/tools: their error messages, pinned versions and checksums."""

import hashlib
import json
import re
import subprocess
import tarfile

import pytest

from hack.tools import cache, debian, gomodules, helm, lldapserver
from hack.tools.cache import FAKETIME, PROMTOOL, ToolError


@pytest.fixture
def _bare(tmp_path, monkeypatch):
    """Simulate a machine with no programs on its PATH and an empty tool cache."""
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))


@pytest.mark.usefixtures("_bare")
def test_tool_installers_give_advice_when_go_apt_or_conda_is_missing():
    with pytest.raises(ToolError, match=r"install Go 1\..* or point KUBEBUILDER_ASSETS"):
        gomodules.envtest(lambda _text: None)
    with pytest.raises(ToolError, match="promtool and libfaketime"):
        debian.unpack(lambda _text: None)
    with pytest.raises(ToolError, match="micromamba, conda nor go"):
        helm.install()


# The stand-in for a package is a text file with the path of the one file that the package contains.
APT_GET = """#!/bin/sh
[ "$1" = update ] && exec touch "$ARCHIVE/.lists"
[ -f "$ARCHIVE/.lists" ] && cp "$ARCHIVE/$2" "$2.deb"
"""
DPKG_DEB = """#!/bin/sh
file=$3/$(cat "$2")
mkdir -p "$(dirname "$file")" && touch "$file"
"""


@pytest.fixture
def archive(tmp_path, monkeypatch):
    """Simulate apt without package lists, and return the folder of the packages that it offers."""
    for name, script in {"apt-get": APT_GET, "dpkg-deb": DPKG_DEB}.items():
        (tmp_path / name).write_text(script)
        (tmp_path / name).chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setenv("ARCHIVE", str(tmp_path))
    (tmp_path / "libfaketime").write_text(FAKETIME)
    (tmp_path / "prometheus").write_text("usr/bin/prometheus")
    return tmp_path


@pytest.mark.parametrize("package", ["promtool", "prometheus"], ids=["Debian 13", "Debian 12"])
def test_promtool_is_taken_from_whichever_package_has_it(archive, package):
    (archive / package).write_text(PROMTOOL)
    debian.unpack(lambda _text: None)
    assert cache.debian(PROMTOOL).exists()
    assert cache.debian(FAKETIME).exists()


@pytest.mark.usefixtures("archive")
def test_libfaketime_is_fetched_although_no_package_has_promtool():
    with pytest.raises(ToolError, match="cannot fetch promtool;"):
        debian.unpack(lambda _text: None)
    assert cache.debian(FAKETIME).exists()


def test_k8s_staging_module_versions_match_locked_kubernetes_version():
    major, minor_and_patch = gomodules.version("kube-apiserver").split(".", 1)
    assert major == "1"
    text = (gomodules.LOCKED / "kubernetes" / "go.mod").read_text()
    replaced = re.findall(r"^\t(k8s\.io/\S+) => (\S+) v(\S+)$", text, re.MULTILINE)
    assert len(replaced) > 20
    assert {(old == new, version) for old, new, version in replaced} == {
        (True, f"0.{minor_and_patch}")
    }


def test_lldap_is_installed_only_from_an_archive_with_the_pinned_checksum(tmp_path):
    program, servers = tmp_path / "lldap", tmp_path / "servers"
    archive = tmp_path / "v1.2.3" / lldapserver.ARCHIVE

    def install(sha256):
        lldapserver.install(servers, "1.2.3", sha256, tmp_path.as_uri())

    with pytest.raises(ToolError, match="cannot download"):
        install("0" * 64)
    program.write_text("#!/bin/sh\necho runs\n")
    archive.parent.mkdir()
    with tarfile.open(archive, "w:gz") as packed:
        packed.add(program, "amd64-lldap/lldap")
    with pytest.raises(ToolError, match="has the SHA-256"):
        install("0" * 64)
    assert not servers.exists()
    install(hashlib.sha256(archive.read_bytes()).hexdigest())
    assert subprocess.check_output([servers / "lldap-1.2.3"]) == b"runs\n"


@pytest.fixture
def show_release(tmp_path, monkeypatch):
    """Return a function that replaces `gh` with a program that prints one release of lldap."""

    def show(tag="v0.7.0", name=lldapserver.ARCHIVE, digest="sha256:" + "a" * 64, status=0):
        other = {"name": "armhf-lldap.tar.gz", "digest": "sha256:" + "b" * 64}
        release = {"tagName": tag, "assets": [other, {"name": name, "digest": digest}]}
        (tmp_path / "gh").write_text(f"#!/bin/sh\necho '{json.dumps(release)}'\nexit {status}\n")
        (tmp_path / "gh").chmod(0o755)

    monkeypatch.setenv("PATH", str(tmp_path))
    return show


def test_newest_lldap_has_the_version_and_checksum_that_github_lists(show_release):
    show_release()
    assert lldapserver.newest_release() == ("0.7.0", "a" * 64)


@pytest.mark.parametrize(
    "fault", [{"tag": "nightly"}, {"name": "lldap.zip"}, {"digest": None}, {"status": 1}], ids=str
)
def test_newest_lldap_is_refused_without_a_version_and_a_checksum(show_release, fault):
    show_release(**fault)
    with pytest.raises(ToolError, match="shows no version with a checksum"):
        lldapserver.newest_release()
