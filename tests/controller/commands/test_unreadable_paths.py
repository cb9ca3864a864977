"""Tests that commands report an inaccessible path instead of treating the path as missing.

Since Python 3.14, `Path.exists()` and similar methods return False when permission is denied.
"""

import errno
import os
from pathlib import Path

import pytest

from tests.support.commandline import run_cli


@pytest.mark.parametrize(
    ("line", "forbidden"),
    [
        ("validate accounts", "accounts/people"),
        ("import-bootstrap old", "old/group-configs"),
        ("import-bootstrap old --output accounts", "accounts"),
        ("import-bootstrap old --output accounts", "accounts/people"),
        ("doctor --kubeconfig accounts/config", "accounts/config"),
    ],
)
def test_command_fails_and_names_path_when_permission_is_denied(
    tmp_path, monkeypatch, line, forbidden
):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("LLDAP_VIRTUAL_GROUP_NAMESPACE", "lldap-operator")
    for folder in ("accounts/people", "old/user-configs"):
        Path(folder).mkdir(parents=True)
    Path("old/user-configs/a.json").write_text('{"id": "a", "email": "a@example.org"}')
    real_stat = os.stat

    # Fake the error, because `chmod 0` would have no effect when the tests run as root.
    def stat(path, **options):
        if str(path) == forbidden:
            raise PermissionError(errno.EACCES, "Permission denied", forbidden)
        return real_stat(path, **options)

    monkeypatch.setattr(os, "stat", stat)
    ran = run_cli(*line.split())
    assert ran.code != 0
    assert forbidden in ran.said
    assert "Permission denied" in ran.said
