"""Lets the tests follow the manual on an lldap before 0.6.4, where `doctor --strict` fails."""

import re
from unittest.mock import patch

from tests.docs.readme import follow_default_route
from tests.e2e.reallldap.servers import NEWEST, is_before_0_6_4


def without_advice_to_upgrade(command, code, said):
    """Return the command's exit code as if lldap's version were no finding, and its output.

    On an older lldap, assert that `doctor --strict` has failed and has named the version.
    """
    if "doctor --strict" not in command or not is_before_0_6_4(NEWEST):
        return code, said
    findings = re.findall("(?m)^(?:ACTION|WRONG) +(.*?):", said)
    assert code == 1, said
    # Only a login shows lldap's version.
    assert ("lldap's version" in findings) != ("login" in findings), said
    return int(findings != ["lldap's version"]), said


def follow_readme(reader):
    """Run the README's commands, up to the section on the setup for one admin."""
    run = reader.shell.run

    def run_and_judge(command, meanwhile):
        return without_advice_to_upgrade(command, *run(command, meanwhile))

    with patch.object(reader.shell, "run", run_and_judge):
        follow_default_route(reader)
