"""Tests of the pytest plugin that counts skipped tests and can turn skips into failures."""

import subprocess
import sys

import pytest

from tests.support.kustomize import NO_KUBECTL, ROOT
from tests.support.skips import ALLOWED, NO_SKIP_VARIABLE

SUITE = f"""
import pytest

def test_that_skips_because_kubectl_is_missing():
    pytest.skip({NO_KUBECTL!r})

@pytest.mark.skip(reason="later")
def test_that_skips_for_an_unlisted_reason():
    raise AssertionError

@pytest.mark.xfail(strict=True)
def test_that_is_known_to_fail():
    raise AssertionError
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("forbidden", "outcome", "said"),
    [
        ("", "3 skipped, 1 xfailed", "1 skipped: later"),
        ("1", "1 skipped, 1 xfailed, 2 errors", f"{NO_SKIP_VARIABLE} forbids this skip: later"),
    ],
)
def test_unlisted_skip_is_counted_normally_but_fails_when_no_skip_variable_is_set(
    tmp_path, forbidden, outcome, said
):
    (tmp_path / "test_suite.py").write_text(SUITE)
    (tmp_path / "test_module.py").write_text("import pytest\npytest.importorskip('nosuchmodule')\n")
    command = ["-m", "pytest", "--continue-on-collection-errors", "-p", "tests.support.skips"]
    done = subprocess.run(
        [sys.executable, *command, "--rootdir", tmp_path, tmp_path],
        env={"PYTHONPATH": str(ROOT), NO_SKIP_VARIABLE: forbidden},
        capture_output=True,
        text=True,
        check=False,
        timeout=60,
    )
    lines = done.stdout.splitlines()
    assert outcome in lines[-1]
    assert said in lines
    assert f"1 skipped: {NO_KUBECTL} (allowed everywhere: {ALLOWED[NO_KUBECTL]})" in lines


def test_every_allowed_skip_reason_is_used_by_a_test():
    sources = [file for file in (ROOT / "tests").rglob("*.py") if file.stem != "skips"]
    texts = "".join(file.read_text() for file in sources)
    assert [reason for reason in ALLOWED if f'"{reason}"' not in texts] == []
