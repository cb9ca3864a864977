"""Tests that the wheel is complete, works without the checkout, and declares its dependencies."""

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
    """Build the wheel offline from a copy of the sources, and return its path.

    The copy has the leftovers of a build of another version in build/lib.
    """
    source, dist = tmp_path_factory.mktemp("source"), tmp_path_factory.mktemp("dist")
    copy_sources(source)
    (source / "build/lib/controller").mkdir(parents=True)
    for name in ("removed.py", "version.py"):
        (source / "build/lib/controller" / name).write_text('VERSION = "stale"\n')
    done = run(
        sys.executable, "-m", "pip", "wheel", "--no-deps", "--no-build-isolation", "--no-index",
        "--wheel-dir", dist, source, cwd=dist,
    )  # fmt: skip
    assert done.returncode == 0, done.stderr
    (built,) = dist.glob("*.whl")
    return built


def copy_sources(target):
    """Copy the files that the wheel is built from, without leftovers of earlier builds."""
    for name in ("setup.cfg", "setup.py", "pyproject.toml", "README.md", "LICENSE"):
        shutil.copy(ROOT / name, target)
    for package in PACKAGES:
        ignored = shutil.ignore_patterns("__pycache__")
        shutil.copytree(ROOT / package, target / package, ignore=ignored)


@pytest.fixture(scope="module")
def installed(wheel, tmp_path_factory):
    """Unpack the wheel into a new virtual environment, and return the path of its Python.

    The dependencies are symbolic links into the environment that runs the tests.
    """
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
    """Yield the entries of the current site-packages, except this project and .pth files."""
    for path in {Path(entry) for entry in sys.path if entry.endswith("site-packages")}:
        for entry in path.iterdir():
            if "lldap_operator" not in entry.name and entry.suffix != ".pth":
                yield entry


@pytest.mark.slow
def test_wheel_contains_all_modules_data_files_and_entry_points(wheel):
    with zipfile.ZipFile(wheel) as archive:
        names = set(archive.namelist())
        metadata = archive.read(next(n for n in names if n.endswith("METADATA"))).decode()
        scripts = archive.read(next(n for n in names if n.endswith("entry_points.txt"))).decode()
    shipped = {name for name in names if ".dist-info/" not in name}
    files = {path for package in PACKAGES for path in (ROOT / package).rglob("*")}
    kept = {path for path in files if path.suffix in {".py", ".json", ".yaml", ".typed"}}
    expected = {path.relative_to(ROOT).as_posix() for path in kept}
    assert expected <= shipped
    # The remaining files come from sandbox/demo/files, which links to folders of deploy/ and docs/.
    linked = {Path(name).parts[:4] for name in shipped - expected}
    folders = (ROOT / "sandbox/demo/files").iterdir()
    assert linked == {("sandbox", "demo", "files", folder.name) for folder in folders}
    assert f"\nVersion: {VERSION}\n" in metadata
    assert "lldap-operator = controller.__main__:main" in scripts
    assert "kubectl-lldap = controller.__main__:plugin" in scripts
    assert "lldap-operator-sandbox = sandbox.cli:main" in scripts


@pytest.mark.slow
def test_wheel_contains_nothing_that_an_earlier_build_left_in_build_lib(wheel):
    with zipfile.ZipFile(wheel) as archive:
        assert "controller/removed.py" not in archive.namelist()
        assert VERSION in archive.read("controller/version.py").decode()


@pytest.mark.slow
def test_demo_from_installed_wheel_logs_a_user_in(installed, tmp_path):
    done = run(installed, "-m", "sandbox.cli", "demo", cwd=tmp_path)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "alice logs in" in done.stdout


@pytest.mark.slow
def test_importing_sandbox_without_dependencies_prints_pip_install_hint(installed, tmp_path):
    (site,) = installed.parents[1].glob("lib/python*/site-packages")
    # With -S, Python ignores site-packages and so finds none of the dependencies.
    done = run(installed, "-S", "-c", "import sandbox", cwd=site)
    assert done.returncode == 1
    assert "pip install 'lldap-operator[sandbox]'" in done.stderr


# --- declared dependencies -------------------------------------------------------------------


def imported(*packages):
    """Return the top-level third-party modules that the packages import."""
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
    """Return the names of the distributions that setup.cfg requires with these extras."""
    config = configparser.ConfigParser()
    config.read(ROOT / "setup.cfg")
    texts = [config["options"]["install_requires"]]
    texts += [config["options.extras_require"][extra] for extra in extras]
    lines = "\n".join(texts).split()
    return {_normal(re.split(r"[^\w.-]", line, maxsplit=1)[0]) for line in lines}


def declared(*extras):
    """Return the top-level modules of the distributions that setup.cfg requires."""
    names = wanted(*extras)
    return {
        module
        for module, distributions in importlib.metadata.packages_distributions().items()
        if names & {_normal(name) for name in distributions}
    }


def _normal(name):
    return re.sub(r"[-_.]+", "-", name).lower()


def test_requirements_exclude_the_urllib3_that_has_advisories():
    config = configparser.ConfigParser()
    config.read(ROOT / "setup.cfg")
    (lowest,) = re.findall(r"urllib3>=([\d.]+)", config["options"]["install_requires"])
    assert tuple(map(int, lowest.split("."))) >= (2, 8, 1)


def test_product_imports_only_declared_dependencies():
    assert imported(*PRODUCT) - declared() == set()


def test_sandbox_imports_only_declared_dependencies():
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


def test_releases_page_lists_the_tested_python_versions():
    table = (ROOT / "docs" / "releases.md").read_text()
    assert f"| Python, without the image | {OLDEST} to {NEWEST} |" in table
