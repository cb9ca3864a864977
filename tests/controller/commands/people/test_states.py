"""Tests for `disable`, `enable` and `reset-password` in each state of an account.

Each command must either succeed, or fail with advice after which the command succeeds.
"""

import re

import pytest

from controller.api import DRY_RUN_ANNOTATION, PAUSED_ANNOTATION
from tests.support.accounts import attributes
from tests.support.backups import rebuild_cluster
from tests.support.oneadmin import PAST_THE_DELAY, USER, wait


def edit(**spec):
    return lambda cli_bed: cli_bed.bed.merge(USER, "bob", {"spec": spec})


def annotate(name):
    return lambda cli_bed: cli_bed.bed.annotate(USER, "bob", name, "true")


def run(line):
    return lambda cli_bed: cli_bed.must(line)


def delete(*names):
    return lambda cli_bed: cli_bed.delete(*names)


def pass_the_delay(cli_bed):
    wait(cli_bed.bed, PAST_THE_DELAY)


def delete_in_lldap(cli_bed):
    cli_bed.web_ui.delete_user("bob")


def rebuild(cli_bed):
    rebuild_cluster(cli_bed.bed)
    cli_bed.apply()


def remove_the_file(cli_bed):
    cli_bed.file("bob").unlink()


def make_in_the_web_ui(cli_bed):
    cli_bed.web_ui.make_user("bob", "family")


DISABLE = run("disable bob --yes")
RETAIN = (edit(deletionPolicy="Retain"), delete("bob"))
NEVER_DECLARED = (*RETAIN, remove_the_file, delete_in_lldap, make_in_the_web_ui)
WORKS, APPLY, LATER, SCHEMA = "", "lldap adopt bob", "Put a later time", "LldapAttributeSchema"
ENABLE, RECREATE, ADOPT = "lldap enable", "/recreate=", "lldap adopt"
UNPAUSE = "annotate lldapuser bob"

COMMANDS = ("disable bob --yes", "enable bob", "reset-password bob --yes")
# Each value holds the steps that lead to the state, followed by the advice expected from each of
# the three COMMANDS. WORKS means that the command succeeds at the first attempt.
STATES = {
    "active": ((), WORKS, WORKS, WORKS),
    "disabled": ((DISABLE,), WORKS, WORKS, ENABLE),
    "disabled in the file": (
        (run("disable bob --yes --output accounts"), rebuild),
        WORKS,
        WORKS,
        ENABLE,
    ),
    "disabled by a former object": ((DISABLE, rebuild), WORKS, WORKS, ENABLE),
    "expired": ((edit(expiresAt="2020-01-01"),), WORKS, LATER, LATER),
    "paused": ((annotate(PAUSED_ANNOTATION),), UNPAUSE, UNPAUSE, UNPAUSE),
    "in a dry run": ((annotate(DRY_RUN_ANNOTATION),), UNPAUSE, UNPAUSE, UNPAUSE),
    "lacking a schema": ((edit(attributes=attributes(room=["7"])),), WORKS, SCHEMA, SCHEMA),
    "with a taken address": (
        (edit(email="dave@by-hand.example"),),
        WORKS,
        "dave has its address",
        "EmailConflict",
    ),
    "deleted in lldap": ((delete_in_lldap,), WORKS, WORKS, RECREATE),
    "deleted in lldap before a rebuild": ((delete_in_lldap, rebuild), WORKS, WORKS, RECREATE),
    "disabled, then deleted in lldap": ((DISABLE, delete_in_lldap), WORKS, WORKS, ENABLE),
    "never declared": (NEVER_DECLARED, "lldap disable", ADOPT, ADOPT),
    "retained": (RETAIN, "lldap disable", ADOPT, ADOPT),
    "in the delay": ((delete("bob"),), "lldap deletions", APPLY, APPLY),
    "held": ((delete("bob", "carol", "dave"), pass_the_delay), "lldap deletions", APPLY, APPLY),
    "in the bin": ((delete("bob"), pass_the_delay), WORKS, APPLY, APPLY),
}


def follow(cli_bed, advice, said):
    if advice.startswith("lldap "):
        line = re.search(f"`kubectl lldap ({advice.split()[1]} .*?)`", said)[1]
        cli_bed.must(f"{line} --yes" if line.startswith("disable") else line)
    elif advice == UNPAUSE:
        cli_bed.bed.annotate(USER, "bob", re.search(r"(\S+)-`", said)[1], None)
    elif advice == RECREATE:
        cli_bed.bed.annotate(USER, "bob", *re.search(r"(\S+)=(\S+)`", said).groups())
    elif advice == LATER:
        edit(expiresAt="2999-01-01")(cli_bed)
    elif advice == SCHEMA:
        spec = {"attributeName": "room", "attributeType": "String", "target": "User"}
        cli_bed.bed.apply(SCHEMA, "room", spec)
    if advice != "lldap deletions":
        cli_bed.apply()
    wait(cli_bed.bed)


@pytest.mark.parametrize("line", COMMANDS)
@pytest.mark.parametrize("state", STATES)
@pytest.mark.sampled(every=4, ci=4)
def test_disable_enable_and_reset_succeed_or_give_working_advice_in_every_account_state(
    cli_bed, state, line
):
    steps, *advices = STATES[state]
    for step in steps:
        step(cli_bed)
        wait(cli_bed.bed)
    if advice := advices[COMMANDS.index(line)]:
        if line.startswith("reset-password"):
            assert advice in cli_bed.must("password bob --timeout 2", code=1)
        said = cli_bed.must(f"{line} --timeout 2", code=1)
        assert advice in said
        follow(cli_bed, advice, said)
    said = cli_bed.must(line)
    if (state, line) == ("disabled in the file", "enable bob"):
        assert not cli_bed.logs_in("bob", said), "the next apply would destroy that password"
        said = cli_bed.must(re.search("`kubectl lldap (.*?)`", said)[1])
        cli_bed.apply()
    for _ in range(2):
        if line.startswith("disable"):
            assert cli_bed.is_out("bob")
        else:
            assert cli_bed.logs_in("bob", said) or (line == "enable bob" and cli_bed.logs_in("bob"))
            assert "bob" in cli_bed.web_ui.members("family")
        wait(cli_bed.bed)
    assert cli_bed.logs_in("carol")
    assert {"carol", "dave"} <= set(cli_bed.web_ui.members("family"))
