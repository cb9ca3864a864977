"""Tests that bulk reads keep each response small, however many photos lldap stores."""

import pytest

from lldap import AnswerTooLarge, OutcomeUnknown, Unavailable, bulk, documents
from lldap.models import Digest
from sandbox.lldap.exchange import Response
from sandbox.lldap.faults import answer, delay, garble, lose_answer, lose_request, on, refuse
from tests.lldap.photos import PHOTO, RecordingTransport, photo


@pytest.fixture(autouse=True)
def three_photos_a_batch(monkeypatch):
    monkeypatch.setattr(bulk, "BATCH_BYTES", 3 * PHOTO)


@pytest.mark.parametrize("known", [0, 550])
@pytest.mark.parametrize("with_photo", [slice(60), slice(-60, None), slice(0, None, 10)], ids=str)
def test_read_directory_returns_all_users_with_photos_using_small_responses(known, with_photo):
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
    accepted, discarded = bed.requests()
    assert (accepted <= 27, discarded) == (True, 0), "the second read knows the sizes"


def test_read_directory_stops_batching_after_photos_are_removed():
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


def test_account_states_reads_100_users_per_request_and_uses_small_responses_with_photos():
    bed = RecordingTransport(1000)
    assert bed.client.account_states([]) == {}
    states = bed.client.account_states([*bed.ids, "zed"])
    assert (list(states), bed.requests()) == (bed.ids, (11, 0))
    bed.upload(slice(300, 400))
    assert bed.client.account_states(bed.ids) == states
    assert max(bed.sizes) < 9 * PHOTO


def test_size_limit_error_names_account_that_alone_exceeds_limit(monkeypatch):
    monkeypatch.setattr(documents, "DIRECTORY_MAX_BYTES", PHOTO)
    # Bypass the cache of GraphQL documents, because a cached document has the default size limit.
    monkeypatch.setattr(documents, "_directory", documents._directory.__wrapped__)
    with pytest.raises(AnswerTooLarge, match=r"account u00000 has more than .* photos"):
        RecordingTransport(1, slice(None)).client.account_states(["u00000"])


@pytest.mark.parametrize(("users", "known"), [(100, 0), (100, 70), (20, 0), (20, 20)])
def test_read_directory_with_ids_first_never_requests_all_photos_at_once(users, known):
    bed, made = RecordingTransport(users, slice(None), ids_first=True), []
    bed.lldap.hooks.append(garble(lambda body: made.append(len(body)) or body))
    assert len(bed.client.read_directory(bed.ids[:known]).users) == users + 1
    assert max(made) < 12 * PHOTO


NO_CONNECTION = (
    "Database error: `Failed to acquire connection from pool: Connection pool timed out`"
)
POOL_TIMEOUT = answer(Response.of_json(200, {"errors": [{"message": NO_CONNECTION}]}))


@pytest.mark.parametrize("fault", [POOL_TIMEOUT, lose_answer, refuse, answer(Response(502))])
def test_read_directory_uses_small_batches_after_pool_timeout_or_lost_response(fault):
    bed = RecordingTransport(6)
    whole = bed.client.read_directory()
    bed.lldap.hooks.append(on("users", fault))
    with pytest.raises(Unavailable):
        bed.client.read_directory()
    bed.requests()
    for requests in (5, 2):
        assert (bed.client.read_directory(), bed.requests()) == (whole, (requests, 0))


@pytest.mark.parametrize("status", [403, 500, 503])
def test_read_directory_needs_no_further_requests_after_proxy_error_other_than_502(status):
    """A rate limit may have refused the read, and would refuse a read in small batches too."""
    bed = RecordingTransport(6)
    whole = bed.client.read_directory()
    bed.requests()
    bed.client.read_directory()
    usual = bed.requests()
    bed.lldap.hooks.append(on("users", answer(Response(status))))
    with pytest.raises(Unavailable):
        bed.client.read_directory()
    bed.requests()
    assert (bed.client.read_directory(), bed.requests()) == (whole, usual)


def test_read_directory_does_not_repeat_the_batch_that_made_lldap_run_out_of_memory():
    """Small accounts come first, so the first read has grown its batches when it meets photos."""
    bed = RecordingTransport(50, slice(-20, None), ids_first=True)

    def die_of_large_response(call, forward):
        response = forward(call)
        return lose_request(call, forward) if len(response.body) > 6 * PHOTO else response

    bed.lldap.hooks.append(die_of_large_response)
    with pytest.raises(Unavailable):
        bed.client.read_directory()
    assert len(bed.client.read_directory().users) == 51


def test_account_states_sends_no_smaller_batches_after_pool_timeout():
    bed = RecordingTransport(6)
    bed.lldap.hooks.append(on("users", POOL_TIMEOUT))
    with pytest.raises(Unavailable):
        bed.client.account_states(bed.ids)
    assert bed.requests() == (1, 0)


@pytest.mark.parametrize("users", [6, 150])
def test_read_directory_sends_no_more_requests_after_timeout_than_before(users):
    bed = RecordingTransport(users)
    bed.client.read_directory()
    bed.requests()
    bed.client.read_directory()
    usual = bed.requests()
    bed.lldap.hooks.append(on("users", delay(bed.lldap.clock, documents.DIRECTORY_SECONDS + 1)))
    with pytest.raises(OutcomeUnknown):
        bed.client.read_directory()
    assert sum(bed.requests()) <= 1
    bed.lldap.clock.advance(documents.DIRECTORY_SECONDS)  # The session pauses after a timeout.
    bed.client.read_directory()
    assert bed.requests() == usual


def test_group_read_timeout_is_extended_when_members_have_photos(monkeypatch):
    monkeypatch.setattr(bulk, "_SLOWEST_BYTES_A_SECOND", PHOTO)
    bed = RecordingTransport(20, slice(None))
    bed.client.read_directory()
    bed.lldap.hooks.append(delay(bed.lldap.clock, 19))
    assert len(bed.client.group(3).members) == 20
