"""Tests that planning an account's groups skips included groups unrelated to the account."""

from controller.access import gather
from tests.support.manifestfiles import group, membership, user
from tests.support.planning import apply, lines


def test_access_facts_are_gathered_only_for_groups_related_to_account(bed, monkeypatch):
    teams = [f"team{number}" for number in range(10)]
    groups = [
        *map(group, teams),
        group("floor", includeGroups=teams[:5]),
        group("everybody", includeGroups=["floor", *teams[5:]]),
    ]
    apply(bed, groups)
    seen, group_facts = set(), gather._group_facts

    def note(view, account, found, *others, **options):
        seen.add(found.display_name)
        return group_facts(view, account, found, *others, **options)

    monkeypatch.setattr(gather, "_group_facts", note)
    alice = [user("alice", groups=["team1"]), membership("alice", "team7")]
    assert "joins team1, team7, everybody (through" in lines(bed, alice)[0]
    apply(bed, alice)
    assert seen - {"lldap_admin"} == {"team1", "team7", "floor", "everybody"}
    assert lines(bed, alice) == ["nothing to do"]
