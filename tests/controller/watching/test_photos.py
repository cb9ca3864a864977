"""Polls leave photos off the wire, and still notice what decides access."""

from dataclasses import replace

import pytest

from tests.controller.watching.bed import POLL, PollingBed, without_date_filter
from tests.support.pictures import picture

DAY, RESYNC = 86_400, 600


def with_other_spelling(call, forward):
    field = b'"password_modified_date","value":"'
    return forward(replace(call, data=call.data.replace(field, field + b"0")))


DATABASES = pytest.mark.parametrize("hooks", [[], [without_date_filter], [with_other_spelling]])


def polling_bed(photo_bytes=480_000, hooks=()):
    """Six accounts have a photo, the operator's own among them."""
    bed = PollingBed()
    bed.lldap.hooks.extend(hooks)
    for name in ("carol", "dave", "erin"):
        bed.directory.make_user(name)
    for name in ("admin", "alice", "bob", "carol", "dave", "erin"):
        bed.directory.set_attribute(name, "avatar", picture(photo_bytes))
    bed.rest()
    return bed


@pytest.mark.parametrize(
    ("photo_bytes", "hooks", "is_disabled"),
    [
        (14_000, [], False),
        (290_000, [], False),
        (480_000, [], True),
        (480_000, [without_date_filter], False),
        (480_000, [with_other_spelling], False),
    ],
)
def test_an_idle_day_takes_less_than_a_gigabyte(photo_bytes, hooks, is_disabled):
    bed, sizes = polling_bed(photo_bytes, hooks), []
    bed.user("bob", disabled=is_disabled)
    bed.rest()

    def count(call, forward):
        response = forward(call)
        sizes.append(len(response.body))
        return response

    bed.lldap.hooks.append(count)
    bed.run(RESYNC, step=5)
    assert 6 * photo_bytes < sum(sizes) < 1e9 * RESYNC / DAY
    assert bed.mutations() + bed.api_writes() == []


def test_members_addresses_and_accounts_are_noticed_by_the_next_poll():
    bed = polling_bed()
    bed.list_seconds, declared = 0.15, bed.email("bob")  # lldap loads the photos all the same.
    bed.rest()
    assert bed.operator.poller.interval == POLL
    bed.directory.add("carol", "staff")
    bed.directory.make_user("finn", "staff")
    bed.directory.delete_user("alice")
    bed.set_email("bob", "other@example.org")
    bed.run(POLL + 1)
    assert bed.directory.members("wiki") == {"alice", "carol", "finn"}
    assert bed.email("bob") == declared


def test_only_an_account_with_a_photo_waits_for_its_attributes():
    bed, names = polling_bed(100_000), ("bob", "finn")
    bed.user("finn")
    bed.settle()
    bed.operator.directory.refresh()
    for name in names:
        bed.directory.set_owner_attr(name, None)
    bed.run(POLL)
    assert [name for name in names if bed.directory.owner_attr(name)] == ["finn"]
    bed.run(120, step=5)
    assert bed.directory.owner_attr("bob")


def test_a_replaced_first_password_is_noticed_by_the_next_poll():
    bed = polling_bed()
    bed.user("finn", passwordPolicy="GenerateOnce")
    bed.settle()
    bed.directory.set_attribute("finn", "avatar", picture(480_000))
    bed.rest()
    bed.lldap.set_password("finn", "his own password")
    bed.run(POLL + 1)
    assert bed.get("LldapUser", "finn")["status"]["passwordState"] == "Changed"


def test_an_account_whose_groups_have_changed_is_read_with_its_attributes():
    bed = polling_bed()
    bed.directory.add("carol", "sales")
    bed.directory.set_attribute("carol", "avatar", picture())
    before = bed.operator.mirror.user("carol").attributes["avatar"]
    bed.run(POLL + 1)
    assert bed.operator.mirror.user("carol").attributes["avatar"] != before


@DATABASES
@pytest.mark.parametrize("poll_seconds", [POLL, 0])
def test_a_disabled_account_with_a_photo_loses_a_new_password_within_a_minute(hooks, poll_seconds):
    bed = polling_bed(hooks=hooks)
    bed.start(poll_seconds=poll_seconds)
    bed.user("bob", disabled=True)
    bed.rest()
    bed.lldap.set_password("bob", "from an open session")
    bed.run(60, step=5)
    assert bed.login("bob", "from an open session") == 401
