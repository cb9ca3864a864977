"""`python -m tests.tools.argocd`: Argo CD and the programs that it runs, from conda-forge."""

import shutil
import subprocess
import sys

from tests.tools import helm
from tests.tools.cache import ToolError, folder

VERSION = "3.4.3"
# argocd-cli is the whole program: ARGOCD_BINARY_NAME turns it into each of Argo CD's servers.
PACKAGES = (f"argocd-cli={VERSION}", f"kubernetes-helm={helm.VERSION}", "kustomize", "redis-server")
PREFIX = folder("argocd", VERSION)
PROGRAMS = PREFIX / "bin"


def install():
    """Put the programs into the cache unless they are there. Raises ToolError."""
    done = PREFIX / "installed"
    if done.exists():
        return
    client = shutil.which("micromamba") or shutil.which("conda")
    if not client:
        msg = "Argo CD comes from conda-forge: install micromamba or conda"
        raise ToolError(msg)
    shutil.rmtree(PREFIX, ignore_errors=True)
    options = ("--yes", "--quiet", "--override-channels", "--channel=conda-forge")
    command = [client, "create", f"--prefix={PREFIX}", *options, *PACKAGES]
    if subprocess.run(command, stdout=sys.stderr, check=False).returncode:
        msg = f"{client} could not install {', '.join(PACKAGES)}"
        raise ToolError(msg)
    done.touch()


if __name__ == "__main__":
    try:
        install()
    except ToolError as error:
        sys.exit(f"tools: {error}")
