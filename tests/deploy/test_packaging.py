"""What people install: the wheel has every module and all data, and works without the checkout."""

import ast
import configparser
import importlib.metadata
import os
import re
import shutil
import subprocess
import sys
import venv
import zipfile
from pathlib import Path

import pytest

from controller.version import VERSION
from hack.machines import NEWEST, OLDEST

ROOT = Path(__file__).parents[2]
PRODUCT = ("controller", "informers", "lldap", "workqueue")
PACKAGES = (*PRODUCT, "sandbox")
SECONDS = 120.0


def run(*command, cwd, **environ):
    return subprocess.run(
        [str(word) for word in command],
        cwd=cwd,
        env={"PATH": os.environ["PATH"], "HOME": str(cwd), **environ},
        capture_output=True,
        text=True,
        timeout=SECONDS,
        check=False,
    )


@pytest.fixture(scope="module")
def wheel(tmp_path_factory):
    """The wheel, built offline from a copy of what the repository holds."""
    source, dist = tmp_path_factory.mktemp("source"), tmp_path_factory.mktemp("dist")
    copy_sources(source)
    done = run(
        sys.executable, "-m", "pip", "wheel", "--no-deps", "--no-build-isolation", "--no-index",
        "--wheel-dir", dist, source, cwd=dist,
    )  # fmt: skip
    assert done.returncode == 0, done.stderr
    (built,) = dist.glob("*.whl")
    return built


def copy_sources(target):
    """Copy what a wheel is built from, and nothing that a build has left behind."""
    for name in ("setup.cfg", "pyproject.toml", "README.md", "LICENSE"):
        shutil.copy(ROOT / name, target)
    for package in PACKAGES:
        ignored = shutil.ignore_patterns("__pycache__")
        shutil.copytree(ROOT / package, target / package, ignore=ignored)


@pytest.fixture(scope="module")
def installed(wheel, tmp_path_factory):
    """The python of an environment that has the wheel, and the locked dependencies by path."""
    folder = tmp_path_factory.mktemp("venv")
    venv.create(folder, symlinks=True)
    (site,) = folder.glob("lib/python*/site-packages")
    with zipfile.ZipFile(wheel) as archive:
        archive.extractall(site)
    (site / "dependencies").mkdir()
    for entry in locked():
        (site / "dependencies" / entry.name).symlink_to(entry)
    (site / "dependencies.pth").write_text("dependencies\n")
    return folder / "bin" / "python"


def locked():
    """What the running environment has installed, but for the project itself."""
    for path in {Path(entry) for entry in sys.path if entry.endswith("site-packages")}:
        for entry in path.iterdir():
            if "lldap_operator" not in entry.name and entry.suffix != ".pth":
                yield entry


@pytest.mark.slow
def test_the_wheel_has_every_module_and_all_data(wheel):
    with zipfile.ZipFile(wheel) as archive:
        names = set(archive.namelist())
        metadata = archive.read(next(n for n in names if n.endswith("METADATA"))).decode()
        scripts = archive.read(next(n for n in names if n.endswith("entry_points.txt"))).decode()
    shipped = {name for name in names if ".dist-info/" not in name}
    files = {path for package in PACKAGES for path in (ROOT / package).rglob("*")}
    kept = {path for path in files if path.suffix in {".py", ".json", ".yaml", ".typed"}}
    expected = {path.relative_to(ROOT).as_posix() for path in kept}
    assert expected <= shipped
    # Links to folders of deploy/ and docs/.
    linked = {Path(name).parts[:4] for name in shipped - expected}
    folders = (ROOT / "sandbox/demo/files").iterdir()
    assert linked == {("sandbox", "demo", "files", folder.name) for folder in folders}
    assert f"\nVersion: {VERSION}\n" in metadata
    assert "lldap-operator = controller.__main__:main" in scripts
    assert "kubectl-lldap = controller.__main__:plugin" in scripts
    assert "lldap-operator-sandbox = sandbox.cli:main" in scripts


@pytest.mark.slow
def test_the_installed_demo_ends_with_a_login(installed, tmp_path):
    done = run(installed, "-m", "sandbox.cli", "demo", cwd=tmp_path)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "alice logs in" in done.stdout


@pytest.mark.slow
def test_without_its_extra_the_sandbox_says_what_to_install(installed, tmp_path):
    (site,) = installed.parents[1].glob("lib/python*/site-packages")
    done = run(installed, "-S", "-c", "import sandbox", cwd=site)  # -S: no dependencies
    assert done.returncode == 1
    assert "pip install 'lldap-operator[sandbox]'" in done.stderr


# --- declared dependencies -------------------------------------------------------------------


def imported(*packages):
    """Top-level modules that the packages import and that are not the standard library's."""
    found = set()
    for package in packages:
        for path in (ROOT / package).rglob("*.py"):
            for node in ast.walk(ast.parse(path.read_text())):
                if isinstance(node, ast.Import):
                    found |= {alias.name for alias in node.names}
                elif isinstance(node, ast.ImportFrom) and node.module and not node.level:
                    found.add(node.module)
    top = {name.partition(".")[0] for name in found}
    return top - sys.stdlib_module_names - set(PACKAGES) - {"_typeshed"}


def wanted(*extras):
    """Names of the distributions that setup.cfg asks for."""
    config = configparser.ConfigParser()
    config.read(ROOT / "setup.cfg")
    texts = [config["options"]["install_requires"]]
    texts += [config["options.extras_require"][extra] for extra in extras]
    lines = "\n".join(texts).split()
    return {_normal(re.split(r"[^\w.-]", line, maxsplit=1)[0]) for line in lines}


def declared(*extras):
    """Modules of those distributions."""
    names = wanted(*extras)
    return {
        module
        for module, distributions in importlib.metadata.packages_distributions().items()
        if names & {_normal(name) for name in distributions}
    }


def _normal(name):
    return re.sub(r"[-_.]+", "-", name).lower()


def test_what_the_product_imports_is_what_it_asks_for():
    assert imported(*PRODUCT) - declared() == set()


def test_what_the_sandbox_imports_is_what_its_extra_asks_for():
    assert imported("sandbox") - declared("sandbox") == set()


@pytest.mark.parametrize(
    ("files", "extras"),
    [(["run.lock"], ()), (["run.lock", "sandbox.lock"], ("sandbox",))],
)
def test_every_declared_dependency_is_locked_with_hashes(files, extras):
    text = "".join((ROOT / "requirements" / file).read_text() for file in files)
    pinned = {_normal(name) for name in re.findall(r"^([\w.-]+)==", text, re.MULTILINE)}
    assert wanted(*extras) <= pinned
    assert text.count("--hash=sha256:") >= len(pinned)


def test_the_table_of_versions_names_the_pythons_that_are_tried():
    table = (ROOT / "docs" / "releases.md").read_text()
    assert f"| Python, without the image | {OLDEST} to {NEWEST} |" in table
