"""On PostgreSQL, lldap tells a password's date only together with the account's photo."""

import pytest

from tests.controller.watching.bed import without_date_filter
from tests.support.oneadmin import wait
from tests.support.pictures import picture


def test_a_replaced_password_is_not_printed_before_the_operator_notices_it(cli_bed):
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
def test_disable_and_doctor_name_only_a_photo_that_is_downloaded_every_minute(cli_bed, hooks):
    cli_bed.bed.lldap.hooks.extend(hooks)
    for name in ("alice", "bob"):
        cli_bed.web_ui.set_attribute(name, "avatar", picture(20_000))
    for said in (cli_bed.must("disable bob carol --yes"), cli_bed.run("doctor").said):
        notes = " ".join(line for line in said.splitlines() if "its photo" in line)
        assert [name for name in ("alice", "bob", "carol") if name in notes] == ["bob"] * len(hooks)
