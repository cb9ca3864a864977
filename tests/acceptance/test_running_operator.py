"""Tests the operator as a whole: restarts, the work queue, metrics and leader election."""

from contextlib import ExitStack

import pytest

from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.lifecycle import (
    alice_in_devs,
    becomes,
    goes,
)
from tests.support.live import Replica, new_lldap, running
from tests.support.sandboxed import Sandbox

pytestmark = pytest.mark.short


def columns(bed, name="alice"):
    return Directory(bed).user(name).columns


def test_restart_writes_nothing_for_unchanged_objects():
    bed = Bed()
    alice_in_devs(bed)
    bed.run(30)
    bed.clear_logs()
    bed.start()
    bed.run(30)
    assert bed.operations()
    assert bed.mutations() == []
    assert bed.api_writes() == []


def test_changes_made_while_operator_was_down_are_reconciled_after_start(bed):
    directory = alice_in_devs(bed)
    uuid = directory.uuid("alice")
    bed.stop()
    bed.user("alice", passwordPolicy="Ignore", displayName="Meanwhile")
    bed.delete("LldapMembership", "alice-devs")
    bed.start()
    becomes(bed, "LldapUser", "alice")
    goes(bed, "LldapMembership", "alice-devs")
    assert columns(bed)["display_name"] == "Meanwhile"
    assert directory.uuid("alice") == uuid
    assert directory.members("devs") == set()


def test_several_edits_in_a_row_cause_one_update():
    bed = Bed()
    bed.user("alice", displayName="Alice")
    becomes(bed, "LldapUser", "alice")
    bed.clear_logs()
    for display_name in ("Al", "Ali", "Alicia"):
        bed.user("alice", displayName=display_name)
        # Deliver the edit to the informers without running a reconcile.
        for informer in bed.operator.all_informers:
            for part in (*informer.reflectors, *informer.registrations):
                part.step()
    becomes(bed, "LldapUser", "alice")
    assert bed.mutations() == ["updateUser"]
    assert columns(bed)["display_name"] == "Alicia"


def test_metrics_count_successful_reconciles():
    bed = Bed()
    value = bed.metrics.registry.get_sample_value
    successes = {"controller": "LldapUser", "result": "success"}
    assert value("controller_runtime_reconcile_total", successes) == 0
    bed.user("alice")
    becomes(bed, "LldapUser", "alice")
    assert value("controller_runtime_reconcile_total", successes) >= 1


@pytest.mark.slow
def test_standby_takes_over_when_leader_stops_and_both_serve_metrics(tmp_path):
    """Run two operator processes, each with its own lldap URL to tell their requests apart."""
    cluster, lldap, replicas = Sandbox(), new_lldap(), []
    cluster.let_in("a-token", "operator")
    leading = 'leader_election_master_status{name="lldap-operator-default"} 1'
    with ExitStack() as stack:
        stack.enter_context(cluster.served()).kubeconfig(tmp_path / "kubeconfig", token="a-token")
        for name in ("first", "second"):
            url = stack.enter_context(lldap.door(name))
            environ = {"KUBECONFIG": str(tmp_path / "kubeconfig"), "LLDAP_URL": url}
            replicas.append(Replica(name, tmp_path / name, environ))
        first, second = replicas
        stack.enter_context(running(first))
        first.wait_ready()
        first.wait_working()
        stack.enter_context(running(second))
        second.wait_ready()
        cluster.user("alice")
        cluster.wait("alice")
        assert [leading in each.scrape() for each in replicas] == [True, False]

        assert first.stop() == 0
        cluster.user("bob")
        cluster.wait("bob")
        assert leading in second.scrape()
        creators = [each.caller for each in lldap.seen if each.operation == "createUser"]
        assert creators == ["first", "second"]
