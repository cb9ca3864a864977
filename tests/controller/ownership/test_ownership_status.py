"""Tests that a forged or unverifiable status never makes the operator change more in lldap."""

import pytest

from controller.api import KINDS, PAUSED_ANNOTATION
from controller.api.names import OWNER_ATTRIBUTE
from controller.configuration.values import Adoption
from informers import StatusError
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.hostile import ATTEMPTS, VICTIMS, world

LOST = "RecordLost"
OBJECTS = {
    "LldapUser": "victim",
    "LldapGroup": "victims",
    "LldapMembership": "victim-victims",
    "LldapAttributeSchema": "costcenter",
}


def lost(bed):
    return [who for who, _, reason, _ in bed.events.seen if reason == LOST]


@pytest.mark.parametrize(
    "change",
    [{"seal": "0" * 64}, {"seal": "ä"}, {"uuid": "another"}, {"origin": "Adopted"}],
    ids=str,
)
@pytest.mark.parametrize(("kind", "name"), [("LldapUser", "alice"), ("LldapGroup", "devs")])
@pytest.mark.sampled(every=4)
def test_tampered_status_emits_one_record_lost_event_and_is_rewritten(bed, kind, name, change):
    bed.user("alice")
    bed.group("devs")
    bed.settle()
    before = bed.get(kind, name)["status"]
    bed.clear_logs()
    bed.forge(kind, name, change)
    bed.run(700)
    assert lost(bed) == [f"{kind} {name}"]
    assert bed.get(kind, name)["status"] == before
    assert bed.mutations() == []


@pytest.mark.parametrize("key", [b"l" * 32, None])
def test_changing_signing_key_emits_record_lost_but_changes_nothing_in_lldap(bed, key):
    bed.secret("pw", b"first-password")
    reference = {"name": "pw", "key": "password"}
    bed.user("alice", passwordPolicy="Manage", passwordSecretRef=reference)
    bed.group("devs")
    bed.membership("alice", "devs")
    bed.settle()
    before = Directory(bed).dump()
    bed.clear_logs()
    bed.start(hash_key=key)
    bed.run(700)
    assert bed.mutations() == []
    assert Directory(bed).dump() == before
    assert sorted(lost(bed)) == ["LldapGroup devs", "LldapUser alice"]
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")


@pytest.mark.parametrize(
    "change", [{"seal": None}, {"seal": "0" * 64}, {"server": "another"}, {"uuid": None}], ids=str
)
def test_owner_attribute_is_not_restored_from_tampered_status(change):
    bed = Bed(adoption=Adoption.NEVER)
    directory = Directory(bed)
    bed.user("alice")
    bed.settle()
    # Restart the operator, so that it has no memory of writing the status.
    bed.start()
    directory.set_owner_attr("alice", None)
    bed.forge("LldapUser", "alice", change)
    bed.run(700)
    assert directory.owner_attr("alice") is None
    assert bed.ready("LldapUser", "alice") == ("False", "NotAdopted")
    bed.delete("LldapUser", "alice")
    bed.settle()
    assert directory.has_user("alice")
    assert not bed.exists("LldapUser", "alice")


@pytest.mark.slow
@pytest.mark.parametrize("restarted", [False, True])
@pytest.mark.parametrize("kind", KINDS, ids=repr)
@pytest.mark.sampled(every=4, ci=4)
def test_forged_status_fields_cause_no_write_to_lldap(kind, restarted):
    """Forge each status field of a Ready object in turn, except for status.managed."""
    bed = world(Adoption.IF_UNPRIVILEGED)
    before = Directory(bed).dump()
    name = OBJECTS[kind.kind]
    live = bed.get(kind.kind, name, VICTIMS)["status"]
    for field, values in ATTEMPTS[kind.kind].items():
        if not field.startswith("status.") or field == "status.managed":
            continue
        for value in values:
            key = field.removeprefix("status.").partition(".")[0].removesuffix("[]")
            try:
                bed.forge(kind.kind, name, {key: value}, VICTIMS)
            except StatusError as error:
                if error.code != 422:
                    raise
                continue
            if restarted:
                bed.start()
            bed.settle()
            bed.clock.advance(35)
            bed.settle()
            what = f"{kind} {field} = {str(value)[:60]!r}"
            assert bed.mutations() == [], what
            assert Directory(bed).dump() == before, what
            bed.forge(kind.kind, name, {each: None for each in (key,) if each not in live}, VICTIMS)
            bed.forge(
                kind.kind, name, {each: live[each] for each in (key,) if each in live}, VICTIMS
            )
            bed.settle()


def test_forged_status_managed_cannot_clear_built_in_fields_or_owner_attribute(bed):
    directory = Directory(bed)
    directory.make_attribute("salary")
    bed.user("alice", displayName="Alice")
    bed.settle()
    directory.set_attribute("alice", "salary", "9")
    before = directory.user("alice")
    names = ["email", "uuid", "user_id", "mail", "creation_date", "display_name", OWNER_ATTRIBUTE]
    bed.forge("LldapUser", "alice", {"managed": names})
    bed.run(700)
    assert directory.user("alice") == before


def test_forged_status_managed_clears_nothing_when_account_is_adopted(bed, directory):
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    directory.make_user("alice")
    directory.set_attribute("alice", "first_name", "By hand")
    bed.user("alice", annotations={PAUSED_ANNOTATION: "true"})
    bed.settle()
    bed.forge("LldapUser", "alice", {"managed": ["firstName"]})
    bed.annotate("LldapUser", "alice", "paused", None)
    bed.settle()
    assert bed.ready("LldapUser", "alice") == ("True", "Verified")
    assert directory.user("alice").attributes["first_name"] == ["By hand"]
