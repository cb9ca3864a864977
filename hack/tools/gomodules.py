"""Builds etcd and the Kubernetes control plane from the Go modules that are pinned in modules/."""

import os
import re
import shutil
import subprocess
from pathlib import Path

from hack.tools.cache import ToolError, folder

LOCKED = Path(__file__).parent / "modules"
MODULES = {"etcd": "go.etcd.io/etcd/server/v3", "kubernetes": "k8s.io/kubernetes"}
# For each program, the folder in modules/ with its go.mod, and its package path within the module.
PROGRAMS = {
    "etcd": ("etcd", ""),
    "kube-apiserver": ("kubernetes", "/cmd/kube-apiserver"),
    "kube-controller-manager": ("kubernetes", "/cmd/kube-controller-manager"),
}
NO_GO = (
    "there is no go on PATH, and {name} is built with it: install Go {wanted} "
    "or later, or point KUBEBUILDER_ASSETS to a folder that has the program. Without it the "
    "tests that need a real API server are skipped, and pytest says how many."
)
NOT_BUILT = "go did not build {name} {version} (exit code {code}); what it said is above"


def envtest(say, programs=()):
    """Build the missing programs among `programs` (default: all), and return their folder.

    Raise ToolError if Go is not installed or a build fails.
    """
    for name in programs or PROGRAMS:
        if not (_assets() / name).exists():
            _build(name, _assets() / name, say)
    return _assets()


def find(name, assets):
    """Return the program's path in the folder `assets` or else in the cache, or None if missing."""
    return next((each / name for each in (assets, _assets()) if (each / name).exists()), None)


def _assets():
    return folder("envtest", f"etcd-{version('etcd')}-kube-apiserver-{version('kube-apiserver')}")


def version(name):
    """Return the program's version as pinned in go.mod, without the leading "v"."""
    return _locked(name, rf"\t?(?:require )?{re.escape(MODULES[PROGRAMS[name][0]])} v(\S+)")


def _locked(name, line):
    lock, _ = PROGRAMS[name]
    found = re.search(f"^{line}", (LOCKED / lock / "go.mod").read_text(), re.MULTILINE)
    assert found, f"{lock}/go.mod has no line {line}"
    return found[1]


def _version_flags(name):
    """Return the linker flags that embed a Kubernetes program's version, as upstream does."""
    if name == "etcd":
        return ""
    found = version(name)
    major, minor, _ = found.split(".")
    values = {"gitVersion": f"v{found}", "gitMajor": major, "gitMinor": minor}
    place = "k8s.io/component-base/version"
    return " ".join(f"-X {place}.{variable}={value}" for variable, value in values.items())


def _build(name, target, say):
    go = shutil.which("go")
    if go is None:
        raise ToolError(NO_GO.format(name=name, wanted=_locked(name, r"go (\S+)")))
    say(f"go builds {name} {version(name)}; the first time takes minutes")
    target.parent.mkdir(parents=True, exist_ok=True)
    unfinished = target.with_suffix(f".{os.getpid()}")
    linker = f"-s -w {_version_flags(name)}"
    flags = ["-trimpath", "-mod=readonly", f"-ldflags={linker}", "-o", str(unfinished)]
    lock, package = PROGRAMS[name]
    built = subprocess.run(
        [go, "build", "-C", str(LOCKED / lock), *flags, MODULES[lock] + package],
        env={**os.environ, "CGO_ENABLED": "0"},
        check=False,
    )
    if built.returncode:
        text = NOT_BUILT.format(name=name, version=version(name), code=built.returncode)
        raise ToolError(text)
    unfinished.rename(target)
