"""Scenarios that check what Argo CD or Flux can remove from an object that was edited by hand.

Each case takes a `Team`, and returns a summary for the table of results.
"""

import json

from controller.commands.appliers.applied import find_unapplied_entries
from controller.commands.appliers.managers import entries_owned_by, field_managers
from tests.e2e.gitops.guide import run_block
from tests.e2e.gitops.repository import wait

USER = "LldapUser"
BOTH = {"developers", "payroll"}


def _names(team, *groups):
    return sorted(map(team.full, groups))


def _add_payroll_by_hand(team, user, manager):
    patch = json.dumps({"spec": {"groups": _names(team, *BOTH)}})
    flags = f"--field-manager={manager}", "--type=merge", f"--patch={patch}"
    team.kubectl("-n", team.name, "patch", "lldapuser", user, *flags)


def _wait_until_only_the_tool_owns(team, user, group):
    def operations():
        managers = field_managers(team.objects.get(USER, user))
        owners = (e for e in managers if team.full(group) in entries_owned_by([e], "groups"))
        return [each["operation"] for each in owners]

    wait(operations, ["Apply"])


def _drop_payroll_in_git(team, *users):
    for user in users:
        _wait_until_only_the_tool_owns(team, user, "payroll")
        wait(lambda user=user: team.groups(user), BOTH)
        team.edit(f"users/{user}", groups=_names(team, "developers"))
    team.sync()
    wait(lambda: [team.groups(user) for user in users], [{"developers"}] * len(users))


def edited_group_that_git_drops(team):
    team.add_group("payroll")
    team.start()
    managers = {"alice": "kubectl-edit", "bob": "headlamp"}
    for user, manager in managers.items():
        _add_payroll_by_hand(team, user, manager)
        team.edit(f"users/{user}", groups=_names(team, *BOTH), lastName="Changed")
    team.sync()
    _drop_payroll_in_git(team, *managers)
    return "a group from kubectl edit or a dashboard goes when Git drops it"


def created_object_whose_group_git_drops(team):
    team.add_group("payroll")
    team.kubectl("create", "-f", team.folder / "namespace.yaml")
    verbs = {"alice": "create", "bob": "apply"}
    for user, verb in verbs.items():
        team.edit(f"users/{user}", groups=_names(team, *BOTH))
        team.kubectl(verb, "-n", team.name, "-f", team.folder / f"users/{user}.yaml")
    team.sync()
    _drop_payroll_in_git(team, *verbs)
    return "a group from kubectl create or client-side apply goes when Git drops it"


def edited_group_that_the_tool_skips(team):
    """A commit that only catches up with the object is not applied, so the tool owns nothing."""
    team.add_group("payroll")
    team.start()
    _add_payroll_by_hand(team, "bob", "headlamp")
    team.edit("users/bob", groups=_names(team, *BOTH))
    team.sync()
    unapplied = find_unapplied_entries(team.objects.get(USER, "bob"))
    assert unapplied == {"groups": _names(team, "payroll")}
    team.edit("users/bob", {"annotations": {"note": "any"}})
    team.sync()
    _drop_payroll_in_git(team, "bob")
    return "reported until a commit also changes an annotation; then it goes when Git drops it"


def patched_lock_out_and_a_revert(team):
    team.add_group("payroll")
    team.start()
    run_block(team.kubeconfig, '"disabled": true', people=team.name)
    _add_payroll_by_hand(team, "bob", "flux-client-side-apply")
    team.edit("users/bob", groups=_names(team, *BOTH), disabled=True, lastName="Changed")
    team.sync()
    _wait_until_only_the_tool_owns(team, "bob", "payroll")
    team.app.revert()
    team.app.wait_synced()
    spec = team.objects.get(USER, "bob")["spec"]
    assert (spec["groups"], spec["disabled"]) == (_names(team, "developers"), True)
    team.wait_until_bob_is_locked_out()
    return "the revert removes the patched group, and the patched lock-out stays"


CASES = (
    edited_group_that_git_drops,
    created_object_whose_group_git_drops,
    edited_group_that_the_tool_skips,
    patched_lock_out_and_a_revert,
)
