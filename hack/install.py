"""Installs the lock files that the arguments name into the virtualenv that runs this module.

If a package has no wheel for this Python and system, pip builds it from source. For a package that
is written in Rust, a quiet pip would then say nothing for minutes, and the build may even download
a Rust compiler. So this module first allows only wheels for those packages. If a wheel is missing,
it announces the compilation, or stops if the machine has no compiler.
"""

import re
import subprocess
import sys

RUST_PACKAGES = frozenset(
    {
        "ast-serialize",
        "common-expression-language",
        "cryptography",
        "grimp",
        "hypothesis",
        "opaque-ke-py",
        "orjson",
        "pydantic-core",
        "ruff",
        "uv",
    }
)
"""The locked packages that are built with Rust. A test compares them with the installed wheels."""

NEWEST_WITH_WHEELS = (3, 14)
"""The newest Python for which all locked packages have wheels on Linux and on Apple silicon."""

# The lock files list every dependency, so --no-deps installs the same versions with any pip.
_OPTIONS = "--quiet --disable-pip-version-check --no-compile --no-deps --require-hashes"
_NO_WHEEL = re.compile(r"No matching distribution found for ([\w.-]+)==([\w.!+]+)")


def main(lock_files):
    """Install the lock files. Return None, or a line that says why the installation failed."""
    compiled = []
    while True:
        only_wheels = RUST_PACKAGES.difference(compiled)
        pip = _run_pip(lock_files, only_wheels)
        missing = _NO_WHEEL.search(pip.stderr)
        if missing is None or missing[1] not in only_wheels or not _is_listed(*missing.groups()):
            break
        problem = f"{missing[1]} has no wheel for Python {_dotted(sys.version_info)} on this system"
        if not _works("cargo"):
            return f"{problem}. {_remedy('Rust with rustup')}"
        # Rust uses the C compiler as its linker.
        if not _works("cc"):
            return f"{problem}. {_remedy('a C compiler')}"
        print(f"{problem}. Compiling it with Rust, which can take a few minutes", flush=True)
        compiled.append(missing[1])
    sys.stderr.write(pip.stderr)
    if pip.returncode == 0:
        return None
    if compiled:
        return f"pip could not compile {' and '.join(compiled)}. {_remedy('the newest Rust')}"
    return f"pip could not install {' and '.join(lock_files)}."


def _run_pip(lock_files, only_wheels):
    command = [sys.executable, "-m", "pip", "install", *_OPTIONS.split()]
    command += [f"--only-binary={name}" for name in sorted(only_wheels)]
    command += [f"--requirement={path}" for path in lock_files]
    return subprocess.run(command, stderr=subprocess.PIPE, text=True, check=False)


def _is_listed(name, version):
    """Return whether the registry has this version in any form.

    pip reports a missing wheel in the same words as a registry that is down or lags behind.
    """
    command = [sys.executable, "-m", "pip", "index", "versions", name]
    listed = subprocess.run(command, capture_output=True, text=True, check=False).stdout
    return version in listed.replace(",", " ").split()


def _works(program):
    """Return whether the program runs. rustup's `cargo` is on PATH even if it has no toolchain."""
    try:
        ran = subprocess.run([program, "--version"], capture_output=True, check=False)
    except OSError:
        return False
    return ran.returncode == 0


def _remedy(compiler):
    if sys.version_info[:2] <= NEWEST_WITH_WHEELS:
        return f"Install {compiler}."
    python = f"python{_dotted(NEWEST_WITH_WHEELS)}"
    return f"Install {compiler}, or run `make clean` and add PYTHON={python} to your make command."


def _dotted(version):
    return f"{version[0]}.{version[1]}"


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
