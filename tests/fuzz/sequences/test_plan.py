"""Tests that applying manifests does what `plan` predicted, on random histories from access/.

The edits of a history change manifest files. Each round is planned, and then applied and pruned as
a GitOps tool would do.
"""

import os

import pytest

from controller.api import GROUP
from tests.fuzz.sequences.access.histories import PLOTS, WEIGHTS, random_history, with_defaults
from tests.fuzz.sequences.access.player import RESYNC_SECONDS, Player
from tests.fuzz.sequences.access.state import BUILT_IN, GROUPS, USERS, State
from tests.support.bed import NAMESPACES
from tests.support.manifestfiles import group, membership, schema, user
from tests.support.migration import apply_object
from tests.support.planning import foreseen, happened, observe, report
from tests.support.samples import ALL_CASES

COUNT = int(os.environ.get("SEQUENCES") or (12 if ALL_CASES else 4))
IN_FILES = {"create", "edit", "rest", "delete", "rename_object"}
NOT_PLANNED = {"recycle_bin", "dates", "attribute"}
BESIDE = {"make_by_hand", "add_by_hand", "delete_secret", "new_year"}


class Repository:
    """The manifests of a simulated Git repository, keyed by the object names that histories use."""

    def __init__(self, settings):
        self._home = State(settings).home
        # `plan --prune` covers only namespaces that occur in the files, so keep one manifest in
        # each.
        self.files = {
            name: schema(name) | {"metadata": {"name": "kept", "namespace": name}}
            for name in NAMESPACES
        }
        for name in BUILT_IN:
            called = f"default--{name.replace('_', '-')}"
            self.files[name] = group(called, self._home(name), displayName=name)

    def create(self, name, spec):
        make = user if name in USERS else group if name in GROUPS else membership
        self.files[name] = make(*name.split("-"), self._home(name), **spec)

    def edit(self, name, change):
        spec = self.files[name]["spec"] | change
        self.files[name]["spec"] = {key: value for key, value in spec.items() if value is not None}

    def rest(self, name, word):
        if name in self.files:
            self.files[name]["metadata"]["annotations"] = (
                {f"{GROUP}/{word}": "true"} if word else {}
            )

    def delete(self, name, _cascade):
        del self.files[name]

    def rename_object(self, name, _cascade):
        self.files[name]["metadata"]["name"] += "x"

    def addresses(self):
        return {
            (f["kind"], f["metadata"]["name"], f["metadata"]["namespace"])
            for f in self.files.values()
        }


def plan_and_apply(player, repository, applied):
    bed, files = player.bed, list(repository.files.values())
    before, said = observe(bed), report(bed, files, "--prune")
    for each in files:
        apply_object(bed, each)
    pruned = sorted(applied - repository.addresses())
    for address in pruned:
        if bed.exists(*address):
            bed.delete(*address)
    player.settle()
    # Wait for a resync, at which `exactMembers` finds retained accounts.
    bed.clock.advance(RESYNC_SECONDS)
    player.settle()
    # Ignore a user's changes of groups if a join races with the deletion of the LldapUser or
    # LldapGroup, because either outcome is allowed.
    gone = {name.rstrip("x") for _, name, _ in pruned} - repository.files.keys()
    planned, done = set(foreseen(said)), set(happened(before, observe(bed)))
    racing = {fact[0] for fact in planned ^ done if fact[1] == "joins" and gone.intersection(fact)}
    undecided = {
        fact for fact in planned ^ done if fact[0] in racing and fact[1] in {"joins", "leaves"}
    }
    assert planned - undecided == done - undecided
    return len(said["changes"])


def is_possible_by_hand(directory, step):
    match step:
        case ["make_by_hand", name]:
            return not (directory.has_user(name) or directory.has_group(name))
        case ["add_by_hand", name, joined]:
            return directory.has_user(name) and directory.has_group(joined)
    return True


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(COUNT))
def test_plan_predicts_changes_made_by_applying_random_manifests(seed):
    history = random_history(seed, without={*WEIGHTS, *PLOTS, *NOT_PLANNED} - IN_FILES - BESIDE)
    player, repository = Player(history.settings), Repository(history.settings)
    applied, changes = set(), 0
    for step in map(with_defaults, history.steps):
        verb, *arguments = step
        print(step)
        if verb in IN_FILES:
            getattr(repository, verb)(*arguments)
        elif verb in BESIDE and is_possible_by_hand(player.directory, step):
            player.play(step)
            player.settle()
        elif verb == "settle":
            changes += plan_and_apply(player, repository, applied)
            applied = repository.addresses()
    assert changes > len(NAMESPACES)
