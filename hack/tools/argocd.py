"""`python -m hack.tools.argocd`: Argo CD and the programs that it runs, from conda-forge."""

import sys

from hack.tools import condaforge, helm
from hack.tools.cache import ToolError, folder

VERSION = "3.4.3"
# argocd-cli is the whole program: ARGOCD_BINARY_NAME turns it into each of Argo CD's servers.
PACKAGES = (f"argocd-cli={VERSION}", f"kubernetes-helm={helm.VERSION}", "kustomize", "redis-server")
PREFIX = folder("argocd", VERSION)
PROGRAMS = PREFIX / "bin"


if __name__ == "__main__":
    try:
        condaforge.install(PREFIX, *PACKAGES)
    except ToolError as error:
        sys.exit(f"tools: {error}")
