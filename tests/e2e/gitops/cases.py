"""Scenarios that check the statements of docs/guides/gitops.md with a real Argo CD.

Each case takes a `Team` (its own namespace and Git repository), and returns a summary for the table
of results. The function's name selects the case on the command line.
"""

import time

import yaml

from controller.api import GROUP, INSTANCE_LABEL
from tests.e2e.gitops.argocd import Application
from tests.e2e.gitops.guide import run_block
from tests.e2e.gitops.repository import wait

DELAY_SECONDS = 60
AFTER_THE_DELAY = DELAY_SECONDS + 15
RECOMMENDED_LABEL = {"app.kubernetes.io/instance": "accounts"}


def annotated(name, value="true"):
    return {"annotations": {f"{GROUP}/{name}": value}}


def _write_kustomization(team, **fields):
    """Write a kustomization that lists the files which the folder has now."""
    (team.folder / "kustomization.yaml").unlink(missing_ok=True)
    files = [str(each.relative_to(team.folder)) for each in team.folder.rglob("*.yaml")]
    team.write("kustomization", {"resources": files} | fields)
    team.app.manifest["spec"]["source"].pop("directory", None)


def first_sync(team):
    _write_kustomization(team)
    uuids = team.start()
    team.assert_nothing_lost(uuids)
    assert set(team.app.verdicts()) == {"alice", "bob", "developers"}
    history = team.app.status()["history"]
    team.sync()
    assert team.app.status()["history"] == history
    return "Healthy, with a kustomization; a second commit without changes needs no sync"


def leavers_with_the_instance_label(team):
    """kubectl has applied bob's file before the first sync, and Argo CD creates alice's object."""
    for file in ("users/alice", "users/bob", "groups/developers"):
        team.edit(file, {"labels": RECOMMENDED_LABEL})
    for file in ("namespace", "users/bob"):
        team.kubectl("apply", "--server-side", "-f", team.folder / f"{file}.yaml")
    team.start()
    run_block(team.kubeconfig, "argocd-controller", folder=team.app.folder)
    team.remove("users/alice", "users/bob")
    return _assert_that_the_next_sync_ends_all_access(team)


def leavers_with_the_label_of_a_kustomization(team):
    labels = [{"pairs": RECOMMENDED_LABEL}]
    _write_kustomization(team, labels=labels)
    team.kubectl("apply", "--server-side", "-k", team.folder)
    # `start` waits for a sync, but Argo CD begins none if every object has the label already.
    team.add_group("testers")
    _write_kustomization(team, labels=labels)
    team.start()
    flags = {"-R -f accounts": "-k accounts"}
    run_block(team.kubeconfig, "argocd-controller", folder=team.app.folder, **flags)
    team.remove("users/alice", "users/bob")
    _write_kustomization(team, labels=labels)
    return _assert_that_the_next_sync_ends_all_access(team)


def _assert_that_the_next_sync_ends_all_access(team):
    assert (team.groups("alice"), team.groups("bob")) == ({"developers"}, {"developers"})
    assert team.bob_logs_in()
    team.sync()
    team.wait_until_bob_is_locked_out()
    wait(lambda: team.groups("alice"), set())
    labels = team.objects.get("LldapGroup", "developers")["metadata"]["labels"]
    assert labels.items() >= RECOMMENDED_LABEL.items()
    return "after the guide's hand-over, a removed file ends the password and the groups"


def rename(team):
    team.add_group("testers")
    uuids = team.start()
    team.edit("users/bob", {"name": "robert"})
    team.edit("groups/developers", {"name": "engineers"})
    team.edit("groups/testers", {"name": "qa"})
    team.sync()
    time.sleep(AFTER_THE_DELAY)
    team.assert_nothing_lost(uuids)
    assert team.bob_logs_in()
    return "a user and two groups keep their uuids; the password works"


def _another_application(team, namespace):
    """Return a second Application whose repository has bob's manifest, not yet committed."""
    other = Application(team.api, team.app.folder.with_name(f"{team.name}-other"), "people")
    other.manifest["spec"]["destination"]["namespace"] = namespace
    bob = team.read("users/bob")
    bob["metadata"]["namespace"] = namespace
    (other.folder / "accounts").mkdir()
    (other.folder / "accounts" / "bob.yaml").write_text(yaml.safe_dump(bob))
    return other


def _another_namespace(team):
    name = team.full("staff")
    assert team.api.call("POST", "/api/v1/namespaces", {"metadata": {"name": name}}).ok
    team.edit("groups/developers", allowedNamespaces=[name])
    return name


def move_to_another_application(team):
    uuids = team.start()
    other = _another_application(team, team.name)
    team.remove("users/bob")
    team.sync()
    other.commit()
    other.wait_synced()
    time.sleep(AFTER_THE_DELAY)
    team.assert_nothing_lost(uuids)
    assert team.bob_logs_in()
    return "pruned by the old Application first; same uuid, the password works"


def move_to_another_namespace(team):
    staff = _another_namespace(team)
    uuids = team.start()
    other = _another_application(team, staff)
    team.edit("users/bob", annotated("successor", f"{staff}/bob"), deletionPolicy="Retain")
    team.sync()
    team.remove("users/bob")
    team.sync()
    other.commit()
    other.wait_synced()
    time.sleep(AFTER_THE_DELAY)
    team.assert_nothing_lost(uuids)
    assert team.bob_logs_in()
    return "with successor in an earlier commit: same uuid, the password works"


def move_without_a_successor(team):
    staff = _another_namespace(team)
    uuids = team.start()
    other = _another_application(team, staff)
    team.remove("users/bob")
    team.sync()
    other.commit()
    team.wait_until_bob_is_locked_out()
    health, reason = other.verdicts()["bob"]
    assert health != "Healthy"
    other.delete_with_its_resources()
    team.app.revert()
    team.app.wait_synced()
    team.assert_nothing_lost(uuids)
    return f"the new object is {health} ({reason}); a revert brings back the same uuid"


def revert_within_the_delay(team):
    uuids = team.start()
    team.remove("users/bob")
    team.sync()
    assert team.objects.get("LldapUser", "bob") is None
    assert team.groups("bob") == {"developers"}
    team.app.revert()
    team.app.wait_synced()
    time.sleep(AFTER_THE_DELAY)
    team.assert_nothing_lost(uuids)
    assert team.bob_logs_in()
    return "same uuid, the password works"


def revert_after_the_delay(team):
    team.start()
    team.by_hand.make_group(team.full("club"), team.full("bob"))
    uuids = team.uuids()
    team.remove("users/bob")
    team.sync()
    team.wait_until_bob_is_locked_out()
    team.app.revert()
    team.app.wait_synced()
    team.assert_nothing_lost(uuids)
    wait(lambda: team.groups("bob"), {"developers", "club"})
    assert not team.bob_logs_in()
    return "locked out meanwhile; same uuid and groups, but not the old password"


def emptied_folder(team):
    team.add_group("testers")
    team.start()
    team.by_hand.make_user(team.full("guest"))
    for group in ("developers", "testers"):
        number = team.objects.get("LldapGroup", group)["status"]["groupId"]
        team.by_hand.add(team.full("guest"), number)
    uuids = team.uuids()
    everything = ("users/alice", "users/bob", "groups/developers", "groups/testers")

    team.remove("namespace", *everything)
    team.app.commit()
    wait(lambda: "wipe out all resources" in str(team.app.status().get("conditions")))
    team.app.revert()
    team.app.wait_synced()

    team.remove(*everything)
    team.sync()
    team.wait_until_bob_is_locked_out()
    wait(lambda: "testers" in team.groups("guest"), expected=False)
    team.app.revert()
    team.app.wait_synced()
    team.assert_nothing_lost(uuids)
    assert team.groups("guest") == {"developers", "testers"}
    return "all pruned but the Namespace, reverted after the delay: same uuids and members"


def lock_out_behind_a_mistyped_group(team):
    team.start()
    team.add_user("carl", groups=["no-such-group"])
    team.remove("users/alice")
    team.sync(health="Progressing")
    assert team.objects.get("LldapUser", "alice") is None
    return _commit_a_lock_out(team)


def lock_out_behind_a_wrong_date(team):
    """This holds only without the server-side diff, which Argo CD 3.6 uses for the sample."""
    uuids = team.start()
    team.edit("users/alice", expiresAt="31.12.2040")
    team.app.commit()
    wait(lambda: team.app.status().get("operationState", {}).get("retryCount", 0) > 0)
    seen = _commit_a_lock_out(team)
    assert team.uuids() == uuids
    return seen


def _commit_a_lock_out(team):
    team.edit("users/bob", disabled=True)
    began = time.monotonic()
    team.app.commit()
    team.wait_until_bob_is_locked_out()
    seconds = time.monotonic() - began
    assert seconds < 90
    return f"locked out {seconds:.0f} s after the commit"


def lock_out_with_kubectl(team):
    uuids = team.start()
    run_block(team.kubeconfig, '"disabled": true', people=team.name)
    team.wait_until_bob_is_locked_out()
    team.edit("users/bob", firstName="Bob")
    team.sync()
    assert team.objects.get("LldapUser", "bob")["spec"]["disabled"]
    run_block(team.kubeconfig, '"disabled": null', people=team.name)
    team.assert_nothing_lost(uuids)

    team.edit("users/bob", disabled=False)
    team.sync()
    run_block(team.kubeconfig, '"disabled": true', people=team.name)
    wait(lambda: team.objects.get("LldapUser", "bob")["spec"]["disabled"], expected=False)
    return "outlasts the next sync; undone if Git says disabled: false"


def committed_lock_out_and_a_rename(team):
    uuids = team.start()
    run_block(team.kubeconfig, '"disabled": true', people=team.name)
    team.edit("users/bob", disabled=True)
    team.sync()
    team.edit("users/bob", {"name": "robert"})
    team.sync()
    assert team.app.verdicts()["robert"] == ("Healthy", "Disabled")
    time.sleep(AFTER_THE_DELAY)
    assert (team.groups("bob"), team.bob_logs_in(), team.uuids()) == (set(), False, uuids)
    return "the account stays disabled under its new object"


def health_verdicts(team):
    dry, paused = annotated("dry-run"), annotated("paused")
    for name in ("dry-off", "paused-off", "paused-ready"):
        team.add_user(name)
    team.sync()
    team.edit("users/dry-off", dry, disabled=True)
    team.edit("users/paused-off", paused, disabled=True)
    team.edit("users/paused-ready", paused)
    team.add_user("dry-new", dry)
    team.add_user("dry-fail", dry, username=team.full("alice"))
    team.add_user("paused-new", paused)
    team.add_user("nobody", {"labels": {INSTANCE_LABEL: "other"}})
    team.add_user("off", disabled=True)
    team.add_user("expired", expiresAt="2020-01-01")
    team.add_user("typo", groups=["no-such-group"])
    team.add_user("no-secret", passwordPolicy="Manage", passwordSecretRef={"name": "missing"})
    team.add_user("twin", username=team.full("bob"))
    team.add_user("same-address", email=f"{team.full('bob')}@example.org")
    team.app.commit()
    names_by_verdict = {
        ("Healthy", "Verified"): ("alice", "bob", "developers"),
        ("Healthy", "Disabled"): ("off",),
        ("Healthy", "Expired"): ("expired",),
        ("Suspended", "DryRun"): ("dry-new", "dry-off", "dry-fail"),
        ("Suspended", "Paused"): ("paused-new", "paused-off", "paused-ready"),
        ("Progressing", "Pending"): ("nobody",),
        ("Progressing", "GroupsMissing"): ("typo",),
        ("Progressing", "SecretNotFound"): ("no-secret",),
        ("Degraded", "Conflict"): ("twin",),
        ("Degraded", "EmailConflict"): ("same-address",),
    }
    expected = {name: verdict for verdict, names in names_by_verdict.items() for name in names}
    wait(team.app.verdicts, expected)
    return ", ".join(f"{reason} {health}" for health, reason in names_by_verdict)


def stop_the_operator(team):
    """Check that Argo CD scales the operator back up unless automatic sync is turned off.

    Scaling the Deployment does not disturb the other cases, because their operator is a local
    process and not a Pod.
    """
    path = "/apis/apps/v1/namespaces/lldap-operator/deployments/lldap-operator"

    def replicas():
        return team.api.call("GET", path).body["spec"]["replicas"]

    run_block(team.kubeconfig, "--replicas=0")
    wait(replicas, 1)
    run_block(team.kubeconfig, '"enabled": false')
    run_block(team.kubeconfig, "--replicas=0")
    time.sleep(AFTER_THE_DELAY)
    assert replicas() == 0
    run_block(team.kubeconfig, '"enabled": null')
    wait(replicas, 1)
    return "scaled back up, unless automatic sync is switched off first"


CASES = (
    emptied_folder,
    rename,
    move_to_another_application,
    move_to_another_namespace,
    move_without_a_successor,
    committed_lock_out_and_a_rename,
    revert_within_the_delay,
    revert_after_the_delay,
    stop_the_operator,
    first_sync,
    leavers_with_the_instance_label,
    leavers_with_the_label_of_a_kustomization,
    lock_out_behind_a_mistyped_group,
    lock_out_behind_a_wrong_date,
    lock_out_with_kubectl,
    health_verdicts,
)
