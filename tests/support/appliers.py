"""Applies objects as kubectl, Flux and Helm do, so that a plan can be compared with the result."""

import json
import os
import shlex
import subprocess
import sys

from controller.commands.appliers.managers import FLUX
from informers import PatchType
from tests.support.kustomize import KUBECTL
from tests.support.tuning import TUNING


def run(plane, program, *arguments, stdin=""):
    """Run kubectl or helm as an administrator of the control plane, and return its stdout."""
    kubeconfig = plane.write_kubeconfig(plane.admin)
    environ = {"KUBECONFIG": str(kubeconfig), "HOME": str(kubeconfig.parent), "PATH": os.defpath}
    ran = subprocess.run(
        [program, *map(str, arguments)],
        env=environ | TUNING,
        input=stdin,
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )
    assert ran.returncode == 0, ran.stderr
    return ran.stdout


def kubectl_apply(plane, body, *flags):
    run(plane, KUBECTL, "apply", "--filename=-", *flags, stdin=json.dumps(body))


def choose_editor(old, new):
    """Return a shell command after which `kubectl edit` replaces the text `old` with `new`."""
    script = (
        "import pathlib, sys; file = pathlib.Path(sys.argv[1]); "
        f"file.write_text(file.read_text().replace({old!r}, {new!r}))"
    )
    return f"export KUBE_EDITOR={shlex.quote(shlex.join((sys.executable, '-c', script)))}"


def _path(bed, body):
    return bed.path(body["kind"], body["metadata"].get("namespace", ""), body["metadata"]["name"])


def server_side(bed, body, manager):
    bed.admin.patch(
        _path(bed, body), body, content_type=PatchType.APPLY, field_manager=manager, force=True
    )


def patch(bed, body, change, manager="kubectl-patch"):
    bed.admin.patch(_path(bed, body), change, content_type=PatchType.MERGE, field_manager=manager)


def flux(bed, body, name="people"):
    """Apply an object as Flux's kustomize-controller does for the Kustomization `name`.

    Flux first takes over the fields that kubectl manages, unless the object's `ssa` annotation is
    "Merge". It then uses server-side apply, and adds labels that name the Kustomization.
    """
    metadata = body["metadata"]
    live = bed.find(body["kind"], metadata["name"], metadata.get("namespace", ""))
    entries = live["metadata"]["managedFields"] if live else []
    theirs = [each for each in entries if each["manager"].startswith("kubectl")]
    if theirs and metadata.get("annotations", {}).get(f"{FLUX}/ssa") != "Merge":
        own = next(each for each in entries if each["manager"] == "kustomize-controller")
        for each in theirs:
            own["fieldsV1"] = _union(own["fieldsV1"], each["fieldsV1"])
        kept = [each for each in entries if each not in theirs]
        patch(bed, body, {"metadata": {"managedFields": kept}}, "kustomize-controller")
    labels = metadata.get("labels", {}) | {f"{FLUX}/name": name, f"{FLUX}/namespace": "flux-system"}
    server_side(bed, body | {"metadata": metadata | {"labels": labels}}, "kustomize-controller")


def _union(first, second):
    return {key: _union(first.get(key, {}), second.get(key, {})) for key in first | second}


def helm_3(bed, old, new):
    """Imitate Helm 3: create the object, or patch the spec fields that differ from `old`."""
    if old is None:
        bed.admin.post(bed.path(new["kind"]), new, query=[("fieldManager", "helm")])
        return
    was, now = old["spec"], new["spec"]
    spec = {name: now.get(name) for name in was | now if was.get(name) != now.get(name)}
    patch(bed, new, {"spec": spec}, "helm")
