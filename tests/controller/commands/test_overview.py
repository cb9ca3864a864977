"""`--version` and `--help` answer without loading the operator."""

import subprocess
import sys

import pytest

from controller.commands.cli import main

PROGRAM = """
import sys
before = set(sys.modules)
from controller.__main__ import main
try:
    main()
finally:
    loaded = set(sys.modules) - before
    others = {name for name in loaded if name.split(".")[0] not in sys.stdlib_module_names}
    print(*sorted(others), file=sys.stderr)
"""


@pytest.mark.parametrize("flag", ["--version", "--help", "-h"])
def test_it_says_what_the_whole_parser_says_and_imports_no_command(flag, capsys, monkeypatch):
    monkeypatch.setenv("COLUMNS", "100")
    with pytest.raises(SystemExit):
        main([flag])
    command = [sys.executable, "-c", PROGRAM, flag]
    ran = subprocess.run(command, capture_output=True, text=True, timeout=60, check=True)
    assert ran.stdout == capsys.readouterr().out, "SUMMARIES must have every command, in order"
    assert ran.stderr.split() == [
        "controller",
        "controller.__main__",
        "controller.commands",
        "controller.commands.output",
        "controller.commands.overview",
        "controller.version",
    ]
