"""Tests the commands in docs/move/from-terraform.md that remove resources from Terraform's state.

Terraform's next run would destroy any lldap resource that these commands leave in the state.
"""

import os
import subprocess

from tests.support.docpages import DOCS, blocks

OURS = r"""lldap_group.devs
lldap_user.one[0]
lldap_user.people["ann.smith@example.org"]
lldap_user.people["Ann \"Nan\" Smith"]
data.lldap_user.admin
module.lldap.lldap_member.all["ann/devs"]
module.teams["a.b [c] d"].module.people[1].lldap_user.each["it's"]
module.teams["x"].data.lldap_groups.all
"""
OTHERS = r"""aws_instance.lldap_box
random_password.people["lldap_admin"]
random_password.people["module.a.lldap_user.x"]
module.lldap_users.random_password.lldap_admin
module.teams["x.lldap_user.y"].random_password.each["z"]
"""
# This fake `terraform` lists the state in all.txt, and records the addresses given to `state rm`.
STUB = """#!/bin/sh
case "$1 $2" in
"state list") cat all.txt ;;
"state rm") shift 2; printf '%s\\n' "$@" >> forgotten.txt ;;
*) exit 1 ;;
esac
"""


def test_migration_commands_remove_exactly_the_lldap_resources_from_terraform_state(tmp_path):
    (tmp_path / "terraform").write_text(STUB)
    (tmp_path / "terraform").chmod(0o755)
    (tmp_path / "all.txt").write_text("".join(sorted((OURS + OTHERS).splitlines(keepends=True))))
    commands = [each.text for each in blocks(DOCS / "move/from-terraform.md") if each.not_run]
    environ = {**os.environ, "PATH": f"{tmp_path}{os.pathsep}{os.environ['PATH']}"}
    script = "".join(commands)
    subprocess.run(["sh", "-e"], check=True, input=script, text=True, cwd=tmp_path, env=environ)
    forgotten = (tmp_path / "forgotten.txt").read_text()
    assert sorted(forgotten.splitlines()) == sorted(OURS.splitlines())
