"""Installs Argo CD and the programs it needs from conda-forge (`python -m hack.tools.argocd`)."""

import sys

from hack.tools import condaforge, helm
from hack.tools.cache import ToolError, folder

VERSION = "3.4.3"
# The argocd-cli binary also contains Argo CD's servers. ARGOCD_BINARY_NAME selects which to run.
PACKAGES = (f"argocd-cli={VERSION}", f"kubernetes-helm={helm.VERSION}", "kustomize", "redis-server")
PREFIX = folder("argocd", VERSION)
PROGRAMS = PREFIX / "bin"


if __name__ == "__main__":
    try:
        condaforge.install(PREFIX, *PACKAGES)
    except ToolError as error:
        sys.exit(f"tools: {error}")
