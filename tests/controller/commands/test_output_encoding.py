"""Tests that commands print UTF-8 on standard output, whatever the locale's encoding is."""

import json
import os
import subprocess
import sys

import pytest

from tests.support.docpages import ROOT

NAME = "Zoë Müller"
FILES = {
    "people.csv": f"Username,Email,Display name\nzoe,zoe@example.org,{NAME}\n",
    "bootstrap/user-configs/zoe.json": json.dumps(
        {"id": "zoe", "email": "zoe@example.org", "displayName": NAME}
    ),
}


@pytest.mark.parametrize("encoding", ["iso-8859-1", "ascii"])
@pytest.mark.parametrize(
    "line",
    [
        "create user --from-csv people.csv --dry-run=client",
        "import-bootstrap bootstrap --namespace people --lldap-virtual-group-namespace people",
    ],
)
def test_manifests_are_printed_as_utf_8_in_another_locale(tmp_path, line, encoding):
    for name, text in FILES.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text, encoding="utf-8")
    printed = subprocess.check_output(
        [sys.executable, "-m", "controller", *line.split()],
        env={"PATH": os.environ["PATH"], "PYTHONPATH": str(ROOT), "PYTHONIOENCODING": encoding},
        cwd=tmp_path,
        timeout=60,
    )
    assert f'displayName: "{NAME}"'.encode() in printed
