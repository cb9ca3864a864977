"""What it costs when everything is there at the start and nothing of it is in lldap."""

from collections import Counter

import orjson

from controller.access import plan
from lldap.names import BUILT_IN_GROUPS
from sandbox.lldap.faults import refuse

NAMES = [f"user{number}" for number in range(20)]


def apply_all(bed):
    """The names of memberships come before those of users, and are first in every list."""
    for name in NAMES:
        bed.membership(name, f"g-{name}", name=f"a-{name}")
        bed.user(name, attributes=[{"name": "nickname", "value": ["Al"]}])
        bed.group(f"g-{name}")
    bed.schema("nickname")


def written(bed):
    """The path of each status that was written, and the reason that it gives."""
    found = []
    for call in [each.call for each in bed.api_transport.calls]:
        if call.path.endswith("/status"):
            conditions = orjson.loads(call.body)["status"]["conditions"]
            found += [(call.path, c["reason"]) for c in conditions if c["type"] == "Ready"]
    return found


def test_nothing_is_said_to_wait_for_what_was_applied_with_it(bed):
    apply_all(bed)
    bed.start()
    bed.settle(400)
    times = Counter(path for path, _ in written(bed))
    assert len(times) == 3 * len(NAMES) + 1 + len(BUILT_IN_GROUPS)
    assert set(times.values()) == {1}
    assert {reason for _, reason in written(bed)} == {"Verified", "BuiltIn"}


def test_the_memberships_of_its_groups_cause_no_second_pass_of_a_user(bed, caplog):
    for name in ("red", "green", "blue"):
        bed.group(name)
    bed.settle()
    with caplog.at_level("DEBUG", "controller.reconcile"):
        bed.user("alice", groups=["red", "green", "blue"])
        bed.settle()
    passes = [each.fields["kind"] for each in caplog.records if each.name == "controller.reconcile"]
    assert passes.count("LldapUser") == 1
    assert bed.condition("LldapUser", "alice", "GroupsReady")["status"] == "True"


def test_nor_when_lldap_comes_later(bed):
    apply_all(bed)
    bed.lldap.hooks.append(refuse)
    bed.start()
    bed.settle(400)
    assert bed.ready("LldapMembership", f"a-{NAMES[0]}") == ("False", "LldapUnavailable")
    bed.clear_logs()
    bed.lldap.hooks.clear()
    bed.run(10, step=0.05)
    # Events come one by one here, so a pass may begin from an old copy and write once more.
    assert len({path for path, _ in written(bed)}) >= 3 * len(NAMES)
    assert {reason for _, reason in written(bed)} == {"Verified", "BuiltIn"}


def test_the_access_of_a_user_is_planned_once_in_a_pass(bed, monkeypatch):
    planned, gather = [], plan.gather_facts
    for name in "abc":
        bed.group(name)
    bed.settle()
    monkeypatch.setattr(plan, "gather_facts", lambda *args: planned.append(args) or gather(*args))
    bed.user("alice", groups=["a", "b", "c"])
    bed.settle()
    assert (bed.ready("LldapUser", "alice"), len(planned)) == (("True", "Verified"), 1)
    bed.operator.queues.add("LldapUser", "team-a/alice", 0)
    bed.settle()
    assert len(planned) == 2
