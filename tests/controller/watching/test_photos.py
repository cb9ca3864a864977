"""Tests that polls avoid downloading photos and still detect changes that affect access."""

from dataclasses import replace

import pytest

from tests.controller.watching.bed import POLL, PollingBed, without_date_filter
from tests.support.pictures import picture

DAY, RESYNC = 86_400, 600


def with_other_spelling(call, forward):
    field = b'"password_modified_date","value":"'
    return forward(replace(call, data=call.data.replace(field, field + b"0")))


DATABASES = pytest.mark.parametrize("hooks", [[], [without_date_filter], [with_other_spelling]])


def polling_bed(photo_bytes=480_000, hooks=(), **settings):
    """Return a bed in which six accounts have a photo, including the operator's own account."""
    bed = PollingBed(**settings)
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
def test_idle_polling_with_photos_transfers_less_than_a_gigabyte_per_day(
    photo_bytes, hooks, is_disabled
):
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


def test_next_poll_detects_member_email_and_account_changes_despite_large_photos():
    bed = polling_bed(recreate_deleted_accounts=True)
    # Listing takes time, because lldap loads the photos even if the query does not request them.
    bed.list_seconds, declared = 0.15, bed.email("bob")
    bed.rest()
    assert bed.operator.poller.interval == POLL
    bed.directory.add("carol", "staff")
    bed.directory.make_user("finn", "staff")
    bed.directory.delete_user("alice")
    bed.set_email("bob", "other@example.org")
    bed.run(POLL + 1)
    assert bed.directory.members("wiki") == {"alice", "carol", "finn"}
    assert bed.email("bob") == declared


def test_attribute_change_is_detected_later_only_for_account_with_photo():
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


def test_next_poll_detects_changed_initial_password_of_account_with_photo():
    bed = polling_bed()
    bed.user("finn", passwordPolicy="GenerateOnce")
    bed.settle()
    bed.directory.set_attribute("finn", "avatar", picture(480_000))
    bed.rest()
    bed.lldap.set_password("finn", "his own password")
    bed.run(POLL + 1)
    assert bed.get("LldapUser", "finn")["status"]["passwordState"] == "Changed"


def test_poll_rereads_photo_of_account_whose_groups_changed():
    bed = polling_bed()
    bed.directory.add("carol", "sales")
    bed.directory.set_attribute("carol", "avatar", picture())
    before = bed.operator.mirror.user("carol").attributes["avatar"]
    bed.run(POLL + 1)
    assert bed.operator.mirror.user("carol").attributes["avatar"] != before


@DATABASES
@pytest.mark.parametrize("poll_seconds", [POLL, 0])
def test_new_password_of_disabled_account_with_photo_is_revoked_within_a_minute(
    hooks, poll_seconds
):
    bed = polling_bed(hooks=hooks)
    bed.start(poll_seconds=poll_seconds)
    bed.user("bob", disabled=True)
    bed.rest()
    bed.lldap.set_password("bob", "from an open session")
    bed.run(60, step=5)
    assert bed.login("bob", "from an open session") == 401
