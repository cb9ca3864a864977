"""Downloads official lldap releases for `.ci/run` (`python -m hack.tools.lldapserver`).

With `--newest`, it downloads lldap's newest release instead of the pinned ones.
"""

import argparse
import hashlib
import io
import json
import os
import platform
import re
import subprocess
import sys
import tarfile
import urllib.request
from pathlib import Path

from hack.tools.cache import ToolError

VERSION = "0.6.4"
"""The release of lldap that the tests, the benchmarks and the sample in deploy/lldap use."""
OLDER_VERSION = "0.6.3"
"""The last release that ends no sessions itself. The tests of the operator's logout need it."""
# These checksums were copied from packagers of lldap, not computed from the archives themselves.
SHA256 = {
    VERSION: "6e670c299dfaa8f36ce8e07af39355bddd9ff826c1e433c2380d4bd6283b0290",
    OLDER_VERSION: "e80b50ef39be61de9f1d75182b1e1fa5d82c672261c7e34fd8ffec5455ed3883",
}
RELEASES = "https://github.com/lldap/lldap/releases/download"
ARCHIVE = "amd64-lldap.tar.gz"
SECONDS = 120.0


def newest_release():
    """Return the version of lldap's newest release, and the SHA-256 that GitHub lists for it.

    Raise ToolError if GitHub cannot be asked, or if its response lacks one of the two.
    """
    command = ["gh", "release", "view", "--repo=lldap/lldap", "--json=tagName,assets"]
    try:
        release = json.loads(subprocess.check_output(command, timeout=SECONDS))
        (digest,) = (each["digest"] for each in release["assets"] if each["name"] == ARCHIVE)
        version = re.fullmatch(r"v(\d+\.\d+\.\d+)", release["tagName"])[1]
        return version, re.fullmatch(r"sha256:([0-9a-f]{64})", digest)[1]
    except (OSError, subprocess.SubprocessError, ValueError, LookupError, TypeError) as error:
        msg = f"`{' '.join(command)}` shows no version with a checksum of {ARCHIVE} ({error})"
        raise ToolError(msg) from error


def install(folder, version, sha256, releases=RELEASES):
    """Download a release of lldap and unpack it into `folder`, unless it is already there.

    Raise ToolError if the download fails or the archive's checksum is not `sha256`.
    """
    target = folder / f"lldap-{version}"
    if target.exists():
        return
    url = f"{releases}/v{version}/{ARCHIVE}"
    try:
        with urllib.request.urlopen(url, timeout=SECONDS) as answer:
            data = answer.read()
    except OSError as error:
        msg = f"cannot download {url} ({error}): put the program at {target} by other means"
        raise ToolError(msg) from error
    if (found := hashlib.sha256(data).hexdigest()) != sha256:
        msg = f"{url} has the SHA-256 {found}, not {sha256}: compare both with the release's page"
        raise ToolError(msg)
    folder.mkdir(parents=True, exist_ok=True)
    unfinished = folder / f"unfinished-{os.getpid()}"
    with tarfile.open(fileobj=io.BytesIO(data)) as archive:
        unfinished.write_bytes(archive.extractfile("amd64-lldap/lldap").read())
    unfinished.chmod(0o755)
    unfinished.rename(target)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--newest", action="store_true", help="needs GitHub's `gh`")
    arguments = parser.parse_args()
    servers = Path(os.environ.get("LLDAP_SERVERS") or Path.home() / ".cache/lldap-servers")
    if (platform.system(), platform.machine()) != ("Linux", "x86_64"):
        sys.exit(f"tools: the pinned lldap is for Linux on amd64: put your own into {servers}")
    try:
        for version, sha256 in [newest_release()] if arguments.newest else SHA256.items():
            install(servers, version, sha256)
    except ToolError as error:
        sys.exit(f"tools: {error}")
    sys.stdout.write(f"export LLDAP_SERVERS={servers}\n")


if __name__ == "__main__":
    main()
