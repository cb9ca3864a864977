"""Extracts promtool and libfaketime from Debian packages into the cache.

apt downloads and verifies the packages, but does not install them on the system.
"""

import shutil
import subprocess
import tempfile
from pathlib import Path

from hack.tools.cache import FAKETIME, PROMTOOL, ToolError, debian

FILES = {"prometheus": PROMTOOL, "libfaketime": FAKETIME}
"""The path of the file to extract from each Debian package."""
SECONDS = 120.0
NO_APT = "there is no apt-get and dpkg-deb here: put {names} on this machine by other means"


def unpack(say):
    """Fetch the files that are missing from the cache. Raise ToolError if that fails."""
    missing = {package: path for package, path in FILES.items() if not debian(path).exists()}
    if not missing:
        return
    if not (shutil.which("apt-get") and shutil.which("dpkg-deb")):
        raise ToolError(NO_APT.format(names=" and ".join(missing)))
    say(f"apt-get fetches {' and '.join(missing)} into the cache")
    with tempfile.TemporaryDirectory() as temporary:
        for package, path in missing.items():
            _keep(_download(package, Path(temporary)), path)


def _download(package, temporary):
    """Download and unpack a package, and return the folder that holds its files.

    If the download fails, run `apt-get update` and try once more.
    """
    place = temporary / package
    place.mkdir()
    # Download as the current user. Otherwise apt warns that its unprivileged user cannot write to
    # the temporary folder.
    download = ("apt-get", "download", package, "-o", "APT::Sandbox::User=root")
    if not _runs(*download, cwd=place):
        _runs("apt-get", "update", cwd=place)
        if not _runs(*download, cwd=place):
            msg = f"apt-get cannot fetch {package}; the tests that need it are skipped and counted"
            raise ToolError(msg)
    (archive,) = place.glob("*.deb")
    if not _runs("dpkg-deb", "--extract", str(archive), "files", cwd=place):
        msg = f"dpkg-deb cannot unpack {archive.name}"
        raise ToolError(msg)
    return place / "files"


def _runs(*command, cwd):
    """Run a command, and return whether it succeeded within the timeout."""
    try:
        subprocess.run(command, cwd=cwd, stdout=subprocess.DEVNULL, check=True, timeout=SECONDS)
    except subprocess.SubprocessError:
        return False
    return True


def _keep(files, path):
    target = debian(path)
    target.parent.mkdir(parents=True, exist_ok=True)
    # Copy to a temporary folder and rename, so that a concurrent run never sees a partial file.
    with tempfile.TemporaryDirectory(dir=target.parent) as beside:
        copy = Path(shutil.copy(files / path, beside))
        copy.rename(target)
