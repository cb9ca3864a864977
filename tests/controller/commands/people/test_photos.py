"""Tests for commands on accounts that have a photo.

On PostgreSQL, lldap cannot filter accounts by the date of their last password change. Reading that
date then also downloads the account's photo.
"""

import pytest

from tests.controller.watching.bed import without_date_filter
from tests.support.oneadmin import wait
from tests.support.pictures import picture


def test_password_command_detects_changed_password_of_account_with_large_photo(cli_bed):
    cli_bed.bed.lldap.hooks.append(without_date_filter)
    cli_bed.must("reset-password carol --yes")
    for name in ("alice", "bob", "carol"):
        cli_bed.web_ui.set_attribute(name, "avatar", picture(480_000))
    wait(cli_bed.bed, 30)
    assert cli_bed.logs_in("carol", cli_bed.must("password carol"))
    cli_bed.bed.lldap.set_password("carol", "her own password")
    wait(cli_bed.bed, 60)
    assert "has another password than the first one. " in cli_bed.must("password carol", 1)


@pytest.mark.parametrize("hooks", [[], [without_date_filter]])
def test_disable_and_doctor_warn_of_disabled_users_photo_only_if_lldap_lacks_date_filter(
    cli_bed, hooks
):
    cli_bed.bed.lldap.hooks.extend(hooks)
    for name in ("alice", "bob"):
        cli_bed.web_ui.set_attribute(name, "avatar", picture(20_000))
    for said in (cli_bed.must("disable bob carol --yes"), cli_bed.run("doctor").said):
        notes = " ".join(line for line in said.splitlines() if "its photo" in line)
        assert [name for name in ("alice", "bob", "carol") if name in notes] == ["bob"] * len(hooks)
