"""Scenarios that check what a prune by Argo CD or Flux does under the operator's default settings.

A wrong path must lose nothing, and a rename must keep the account whichever half of it comes first.
Each case takes a `Team`, and returns a summary for the table of results.
"""

import json

from tests.e2e.gitops.repository import wait
from tests.e2e.reallldap.recyclebin import recycled_names

USER = "LldapUser"
PEOPLE = ("alice", "bob", "carl", "dora")
STRANGERS = ("sam", "sue", "stan", "sara", "seth", "sia")


def start_with_people(team):
    """Sync four people and two groups, add two memberships in lldap, and return the uuids."""
    team.add_group("testers")
    for name in PEOPLE[2:]:
        team.add_user(name, groups=[team.full("testers")])
    team.start()
    team.by_hand.make_group(team.full("club"), team.full("bob"))
    team.by_hand.make_user(team.full("guest"))
    team.by_hand.add(
        team.full("guest"), team.objects.get("LldapGroup", "testers")["status"]["groupId"]
    )
    return team.uuids()


def in_bin(team):
    """Return the names of the team's accounts and groups that are in the recycle bin."""
    prefix = team.full("")
    return {name.removeprefix(prefix) for name in recycled_names(team.by_hand, prefix)}


def assert_all_is_as_before(team, uuids, recycled=()):
    wait(lambda: in_bin(team), set(recycled))
    team.assert_nothing_lost(uuids)
    assert team.groups("bob") == {"developers", "club"}
    assert team.groups("carl") == team.groups("guest") == {"testers"}
    assert team.bob_logs_in()


def _sync_renamed_users(team):
    """Sync, and say whether the tool deleted an LldapUser before it created one."""
    path = team.objects.path(USER)
    version = team.api.call("GET", path).body["metadata"]["resourceVersion"]
    team.sync()
    history = team.kubectl(
        "get", f"--raw={path}?watch=1&timeoutSeconds=2&resourceVersion={version}"
    )
    is_deletion = next(
        event["type"] != "ADDED"
        for event in map(json.loads, history.splitlines())
        if event["type"] == "ADDED" or "deletionTimestamp" in event["object"]["metadata"]
    )
    assert is_deletion == team.app.prunes_first
    return "pruned first" if is_deletion else "applied first"


def rename_one_person(team):
    uuids = start_with_people(team)
    team.edit("users/bob", {"name": "robert"})
    order = _sync_renamed_users(team)
    assert_all_is_as_before(team, uuids)
    return f"{order}; same uuid and groups, the password works"


def _rename_among_100(team):
    """Give each person a Secret too, because Argo CD applies all Secrets before the LldapUsers."""
    for name in (f"person{number:02}" for number in range(100 - len(PEOPLE))):
        team.add_user(name, passwordSecretRef={"name": name})
        metadata = {"name": name, "namespace": team.name}
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": metadata}
        team.write(f"users/{name}-secret", secret | {"stringData": {"password": "never used"}})
    return rename_one_person(team)


def rename_in_a_large_folder_with_the_sample(team):
    return _rename_among_100(team)


def rename_in_a_large_folder_with_the_former_sample(team):
    team.app.apply_every_file()
    return _rename_among_100(team)


def rename_everything(team):
    uuids = start_with_people(team)
    for name in PEOPLE:
        team.edit(f"users/{name}", {"name": f"{name}-new"})
    for name in ("developers", "testers"):
        team.edit(f"groups/{name}", {"name": f"{name}-new"})
    order = _sync_renamed_users(team)
    assert_all_is_as_before(team, uuids)
    return f"{order}; four users and two groups keep their uuids, members and passwords"


def _sync_wrong_path_and_correct_it(team, users):
    """Sync the folder `wrong`, which has the manifests of `users`, and then the right folder.

    Return the uuids that lldap had in between.
    """
    team.app.set_path("wrong")
    team.app.commit()
    wait(lambda: {name for name in (*PEOPLE, *users) if team.objects.get(USER, name)}, set(users))
    wait(lambda: in_bin(team), {*PEOPLE, "testers"})
    wait(lambda: all(team.full(name) in team.uuids() for name in users))
    assert team.bob_logs_in()
    uuids = team.uuids()
    team.app.set_path("accounts")
    team.sync()
    return uuids


def _wrong_folder(team):
    folder = team.app.folder / "wrong"
    folder.mkdir()
    (folder / ".gitkeep").touch()
    return folder


def wrong_path_to_an_empty_folder(team):
    team.app.allow_empty_folder()
    uuids = start_with_people(team)
    _wrong_folder(team)
    _sync_wrong_path_and_correct_it(team, ())
    assert_all_is_as_before(team, uuids)
    return "all go to the recycle bin, and come back with their uuids, members and passwords"


def wrong_path_to_other_people(team):
    """The wrong folder has as many objects as the right one, so the namespace keeps its size."""
    uuids = start_with_people(team)
    folder = _wrong_folder(team)
    for name in STRANGERS:
        team.add_user(name)
        (team.folder / f"users/{name}.yaml").rename(folder / f"{name}.yaml")
    with_strangers = _sync_wrong_path_and_correct_it(team, STRANGERS)
    assert_all_is_as_before(team, with_strangers | uuids, recycled=STRANGERS)
    return "all come back as they were; the other people then go to the recycle bin"


CASES = (
    wrong_path_to_an_empty_folder,
    wrong_path_to_other_people,
    rename_everything,
    rename_one_person,
    rename_in_a_large_folder_with_the_sample,
    rename_in_a_large_folder_with_the_former_sample,
)
