"""Tests how many reconciles and status writes the operator needs to create new lldap entries."""

from collections import Counter

import orjson

from controller.access import plan
from lldap.names import BUILT_IN_GROUPS
from sandbox.lldap.faults import refuse

NAMES = [f"user{number}" for number in range(20)]


def apply_all(bed):
    """Apply users, groups, memberships and a schema, naming the memberships so they sort first."""
    for name in NAMES:
        bed.membership(name, f"g-{name}", name=f"a-{name}")
        bed.user(name, attributes=[{"name": "nickname", "value": ["Al"]}])
        bed.group(f"g-{name}")
    bed.schema("nickname")


def written(bed):
    """Return the request path and the Ready reason of each status write."""
    found = []
    for call in [each.call for each in bed.api_transport.calls]:
        if call.path.endswith("/status"):
            conditions = orjson.loads(call.body)["status"]["conditions"]
            found += [(call.path, c["reason"]) for c in conditions if c["type"] == "Ready"]
    return found


def test_startup_writes_each_status_once_when_dependencies_are_applied_together(bed):
    apply_all(bed)
    bed.start()
    bed.settle(400)
    times = Counter(path for path, _ in written(bed))
    assert len(times) == 3 * len(NAMES) + 1 + len(BUILT_IN_GROUPS)
    assert set(times.values()) == {1}
    assert {reason for _, reason in written(bed)} == {"Verified", "BuiltIn"}


def test_generated_memberships_cause_no_second_reconcile_of_user(bed, caplog):
    for name in ("red", "green", "blue"):
        bed.group(name)
    bed.settle()
    with caplog.at_level("DEBUG", "controller.reconcile"):
        bed.user("alice", groups=["red", "green", "blue"])
        bed.settle()
    passes = [each.fields["kind"] for each in caplog.records if each.name == "controller.reconcile"]
    assert passes.count("LldapUser") == 1
    assert bed.condition("LldapUser", "alice", "GroupsReady")["status"] == "True"


def test_no_status_reports_missing_dependency_when_lldap_comes_up_after_operator(bed):
    apply_all(bed)
    bed.lldap.hooks.append(refuse)
    bed.start()
    bed.settle(400)
    assert bed.ready("LldapMembership", f"a-{NAMES[0]}") == ("False", "LldapUnavailable")
    bed.clear_logs()
    bed.lldap.hooks.clear()
    bed.run(10, step=0.05)
    # Watch events arrive one at a time here, so a reconcile may start from a stale object and write
    # its status twice. The number of writes per object is therefore not checked.
    assert len({path for path, _ in written(bed)}) >= 3 * len(NAMES)
    assert {reason for _, reason in written(bed)} == {"Verified", "BuiltIn"}


def test_user_access_is_planned_once_per_reconcile(bed, monkeypatch):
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
