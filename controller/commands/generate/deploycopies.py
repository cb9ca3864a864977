"""Generates the Helm chart's copies of the manifests, and the health checks for Argo CD."""

import textwrap
from collections.abc import Mapping
from pathlib import Path
from typing import Final

from controller.api import GROUP, KINDS

CHART_SOURCES: Final = (
    "components/generated-passwords/*.yaml",
    "components/secure-metrics/clusterrole*.yaml",
    "crds/*.yaml",
    "monitoring/*/*.json",
    "monitoring/*/*.yaml",
    "operator/*role*.yaml",
    "operator/deployment.yaml",
    "operator/poddisruptionbudget.yaml",
    "operator/serviceaccount.yaml",
    "policies/*.yaml",
    "user-roles/*.yaml",
)
CHART_README: Final = """\
These files are copies. Edit the file of the same name under `deploy/`, then run `make generate`.

Helm reads only files inside a chart, and Flux drops the symbolic links of a Git repository.
"""
ARGOCD_HEAD: Final = """\
# Health checks for Argo CD, generated from health.lua by `make generate`. Merge `data` into the
# ConfigMap argocd-cm in the place from which you install Argo CD: see docs/guides/gitops.md.
apiVersion: v1
kind: ConfigMap
metadata:
  name: argocd-cm
  namespace: argocd
  labels:
    app.kubernetes.io/name: argocd-cm
    app.kubernetes.io/part-of: argocd
data:
"""


def chart_files(root: Path, newer: Mapping[str, str]) -> dict[str, str]:
    """Return the Helm chart's copies of the files in deploy/, keyed by path relative to `root`.

    `newer` maps paths to contents that this run has generated but not yet written. They take
    precedence over the files on disk, so that one run updates both a CRD and its copy.
    """
    deploy = root / "deploy"
    copies = {"deploy/chart/files/README.md": CHART_README}
    for source in (path for pattern in CHART_SOURCES for path in deploy.glob(pattern)):
        if source.name != "kustomization.yaml":
            name = source.relative_to(deploy).as_posix()
            text = newer.get(f"deploy/{name}") or source.read_text(encoding="utf-8")
            copies[f"deploy/chart/files/{name}"] = text
    return copies


def argocd_patch(root: Path) -> dict[str, str]:
    """Return the path and contents of the patch that adds health checks to Argo CD's ConfigMap.

    The patch repeats the script health.lua under a separate key for each kind.
    """
    folder = "deploy/gitops/argocd"
    script = textwrap.indent((root / folder / "health.lua").read_text(encoding="utf-8"), "    ")
    checks = (f"  resource.customizations.health.{GROUP}_{k.kind}: |\n{script}" for k in KINDS)
    return {f"{folder}/argocd-cm.yaml": ARGOCD_HEAD + "".join(checks)}
