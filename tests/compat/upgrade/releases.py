"""Runs a release's own code, taken from Git, on the same API server and lldap as today's code."""

import functools
import importlib.util
import shutil
import sys
from contextlib import contextmanager

import pytest
import yaml

from tests.compat.released.commits import COMMITS, NO_HISTORY, unpack
from tests.support.bed import HASH_KEY_FILE, ROOT

PRODUCT = ("controller", "informers", "lldap", "workqueue")
# These modules start the operator or raise its exceptions, so they must come from the old release.
GLUE = (
    "tests.support.bed",
    "tests.support.beds",
    "sandbox.apiserver.transport",
    "sandbox.lldap.transport",
)
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"


@pytest.fixture(scope="session")
def running(tmp_path_factory):
    """Return a context manager factory that runs an earlier release on a test bed's servers.

    Use it as `with running("0.4.0", bed, **settings) as old`.
    """

    @functools.cache
    def release(version):
        return _check_out(COMMITS[version], tmp_path_factory.mktemp("release"))

    return lambda version, bed, **rules: release(version).running(bed, rules)


def variables_to_run(version, parent):
    """Unpack a release below `parent`, and return the variables that make a process run it."""
    folder = parent / f"code-of-{version}"
    folder.mkdir()
    if not unpack(COMMITS[version], list(PRODUCT), folder):
        pytest.skip(NO_HISTORY)
    return {"PYTHONPATH": str(folder), "PYTHONSAFEPATH": "1"}


def _check_out(commit, folder):
    paths = [*PRODUCT, "deploy/crds", *(f"{name.replace('.', '/')}.py" for name in GLUE)]
    if not unpack(commit, paths, folder):
        pytest.skip(NO_HISTORY)
    # Since 0.7.0, a release's bed reads the hash key from this file. It must be today's key, or the
    # two versions would not accept each other's signatures.
    key_file = folder / HASH_KEY_FILE.relative_to(ROOT)
    key_file.parent.mkdir()
    shutil.copy(HASH_KEY_FILE, key_file)
    return Release(folder)


class Release:
    """An earlier release's source tree, whose modules are in `sys.modules` only while it runs."""

    def __init__(self, folder):
        self._folder, self._modules = folder, {}

    @contextmanager
    def running(self, bed, rules):
        """Install the release's CRDs, and yield a bed that runs its operator on `bed`'s servers."""
        install_definitions(bed, self._folder)
        present = _unload()
        sys.modules.update(self._modules)
        try:
            with pytest.MonkeyPatch.context() as patch:
                patch.syspath_prepend(self._folder)
                self._load_glue()
                beds = sys.modules["tests.support.beds"]
                # Releases up to 0.7.0 call this class BesideBed.
                bed_class = getattr(beds, "SecondOperatorBed", None) or beds.BesideBed
                old = bed_class(bed, "operator", **rules)
                if hasattr(old.operator, "rules"):
                    _accept_settings_keyword(old)
                assert sys.modules[type(old.operator).__module__].__file__.startswith(
                    str(self._folder)
                )
                yield old
        finally:
            self._modules = _unload()
            sys.modules.update(present)

    def _load_glue(self):
        for name in (*GLUE[2:], *GLUE[:2]):
            if name not in sys.modules:
                path = self._folder / f"{name.replace('.', '/')}.py"
                spec = importlib.util.spec_from_file_location(name, path)
                sys.modules[name] = importlib.util.module_from_spec(spec)
                spec.loader.exec_module(sys.modules[name])


def _accept_settings_keyword(bed):
    """Let `bed.start` take `settings=`, which the beds of releases up to 0.7.0 call `rules=`."""
    start = bed.start
    bed.start = lambda settings=None, **options: start(rules=settings or {}, **options)


def _unload():
    names = [n for n in sys.modules if n.partition(".")[0] in PRODUCT or n in GLUE]
    return {name: sys.modules.pop(name) for name in names}


def install_definitions(bed, tree):
    for path in sorted((tree / "deploy/crds").glob("*.yaml")):
        document = yaml.load(path.read_text(), Loader=yaml.CSafeLoader)
        if document.get("kind") == "CustomResourceDefinition":
            address = f"{CRDS}/{document['metadata']['name']}"
            version = bed.admin.get(address)["metadata"]["resourceVersion"]
            document["metadata"]["resourceVersion"] = version
            bed.admin.put(address, document)


def upgrade(bed, **rules):
    install_definitions(bed, ROOT)
    bed.start(settings=rules)
    work(bed)


def work(bed):
    """Run the operator for 14 simulated minutes, which covers its grace periods and a resync."""
    bed.run(5)
    bed.run(840, step=70)
