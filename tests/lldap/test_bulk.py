"""However many photos lldap has, no answer that is read holds more than a few."""

import pytest

from lldap import AnswerTooLarge, OutcomeUnknown, bulk, documents
from lldap.models import Digest
from sandbox.lldap.exchange import Response
from sandbox.lldap.faults import answer, delay, garble, lose_answer, on
from tests.lldap.photos import PHOTO, RecordingTransport, photo


@pytest.fixture(autouse=True)
def three_photos_a_batch(monkeypatch):
    monkeypatch.setattr(bulk, "BATCH_BYTES", 3 * PHOTO)


@pytest.mark.parametrize("known", [0, 550])
@pytest.mark.parametrize("with_photo", [slice(60), slice(-60, None), slice(0, None, 10)], ids=str)
def test_a_directory_with_photos_is_read_whole_in_small_answers(known, with_photo):
    bed = RecordingTransport(600, with_photo)
    for _ in range(2):
        bed.requests()
        found = bed.client.read_directory(bed.ids[:known])
        assert sorted(user.id for user in found.users) == ["admin", *bed.ids]
        assert found.groups[2].members == set(bed.ids)
        assert {u.id: u.attributes["avatar"] for u in found.users if "avatar" in u.attributes} == {
            name: (Digest.of(photo(name)),) for name in bed.ids[with_photo]
        }
        assert max(bed.sizes) < 9 * PHOTO
    assert bed.requests() == (23, 0), "the second read knows the sizes"


def test_a_directory_is_one_list_again_when_the_photos_are_gone():
    bed = RecordingTransport(20, slice(None))
    bed.client.read_directory()
    for name in bed.ids[:10]:
        bed.client.delete_user(name)
    for name in bed.ids[10:]:
        bed.client.update_user(name, remove=["avatar"])
    bed.client.read_directory()
    bed.requests()
    assert len(bed.client.read_directory().users) == 11
    assert bed.requests() == (2, 0), "the list, and the check of users without attributes"


def test_account_states_take_one_request_unless_there_are_photos():
    bed = RecordingTransport(1000)
    assert bed.client.account_states([]) == {}
    states = bed.client.account_states([*bed.ids, "zed"])
    assert (list(states), bed.requests()) == (bed.ids, (1, 0))
    bed.upload(slice(300, 400))
    assert bed.client.account_states(bed.ids) == states
    assert max(bed.sizes) < 9 * PHOTO


def test_an_account_that_is_too_large_by_itself_is_named(monkeypatch):
    monkeypatch.setattr(documents, "DIRECTORY_MAX_BYTES", PHOTO)
    # A document that an earlier test has cached would have the usual limit.
    monkeypatch.setattr(documents, "_directory", documents._directory.__wrapped__)
    with pytest.raises(AnswerTooLarge, match=r"account u00000 has more than .* photos"):
        RecordingTransport(1, slice(None)).client.account_states(["u00000"])


@pytest.mark.parametrize("known", [0, 70])
def test_with_ids_first_lldap_is_never_asked_for_all_photos_at_once(known):
    bed, made = RecordingTransport(100, slice(None), ids_first=True), []
    bed.lldap.hooks.append(garble(lambda body: made.append(len(body)) or body))
    assert len(bed.client.read_directory(bed.ids[:known]).users) == 101
    assert max(made) < 12 * PHOTO


def test_what_was_too_much_for_lldap_is_asked_in_small_steps():
    text = "Database error: `Failed to acquire connection from pool: Connection pool timed out`"
    bed = RecordingTransport(6)
    whole = bed.client.read_directory()
    bed.lldap.hooks.append(
        on("users", answer(Response.of_json(200, {"errors": [{"message": text}]})))
    )
    assert bed.client.read_directory() == whole
    bed.lldap.hooks.append(on("users", lose_answer))
    with pytest.raises(OutcomeUnknown):
        bed.client.read_directory()
    bed.requests()
    for requests in (5, 2):
        assert (bed.client.read_directory(), bed.requests()) == (whole, (requests, 0))


def test_a_group_gets_the_time_that_the_photos_of_its_members_may_take(monkeypatch):
    monkeypatch.setattr(bulk, "_SLOWEST_BYTES_A_SECOND", PHOTO)
    bed = RecordingTransport(20, slice(None))
    bed.client.read_directory()
    bed.lldap.hooks.append(delay(bed.lldap.clock, 19))
    assert len(bed.client.group(3).members) == 20
