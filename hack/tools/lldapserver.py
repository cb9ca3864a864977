"""Downloads the official lldap release for `.ci/run` (`python -m hack.tools.lldapserver`)."""

import hashlib
import io
import os
import platform
import sys
import tarfile
import urllib.request
from pathlib import Path

from hack.tools.cache import ToolError

VERSION = "0.6.4"
"""The release of lldap that the tests, the benchmarks and the sample in deploy/lldap use."""
URL = f"https://github.com/lldap/lldap/releases/download/v{VERSION}/amd64-lldap.tar.gz"
# This checksum was copied from two packagers of lldap, not computed from the archive itself.
SHA256 = "e80b50ef39be61de9f1d75182b1e1fa5d82c672261c7e34fd8ffec5455ed3883"
SECONDS = 120.0


def install(folder, url, sha256):
    """Download lldap and unpack it into `folder`, unless it is already there.

    Raise ToolError if the download fails or the archive's checksum is not `sha256`.
    """
    target = folder / f"lldap-{VERSION}"
    if target.exists():
        return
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


if __name__ == "__main__":
    servers = Path(os.environ.get("LLDAP_SERVERS") or Path.home() / ".cache/lldap-servers")
    if (platform.system(), platform.machine()) != ("Linux", "x86_64"):
        sys.exit(f"tools: the pinned lldap is for Linux on amd64: put your own into {servers}")
    try:
        install(servers, URL, SHA256)
    except ToolError as error:
        sys.exit(f"tools: {error}")
    sys.stdout.write(f"export LLDAP_SERVERS={servers}\n")
