"""Tests random days on which one admin works with Git and lldap's web UI.

The operator runs with the shipped settings for one admin. These properties must hold for any order
of events:

1. Once the operator has polled lldap, a resync changes nothing.
2. A locked-out account is in no group.
3. An account or group in the recycle bin loses nothing during its deletion delay.
4. Applying the files does what `plan` predicted, including the deletion of Secrets. The exception
   is the Secret of a first password that the person has since changed, which `plan` does not list.
5. No password of a leaver opens a new person's account.
6. No edit of a person's own profile is undone or erased.
7. Neither a rebuilt cluster nor a reverted prune changes who has which access.

Set `DAYS=500 SEED=1000` in the environment to play more days, with other seeds.
"""

import os
import random
from contextlib import contextmanager

import pytest

from tests.controller.reconcilers.recyclebin.helpers import purge
from tests.support import manifestfiles, planning
from tests.support.access import groups_of, password_in
from tests.support.accounts import attributes
from tests.support.backups import rebuild_cluster
from tests.support.bed import HASH_KEY
from tests.support.directory import Directory
from tests.support.oneadmin import (
    GROUP,
    PAST_THE_DELAY,
    USER,
    command,
    held,
    in_bin,
    one_admin_bed,
    restart,
    wait,
)

pytestmark = pytest.mark.slow

PEOPLE, GROUPS = ("ann", "ben", "cem", "dan"), ("staff", "club", "choir")
FIRST = int(os.environ.get("SEED") or 0)
DAYS = int(os.environ.get("DAYS") or 20)
# Seeds that once failed. In each, a Secret is deleted that no existing object refers to.
REGRESSIONS = (127, 280, 294, 301, 378)
STEPS = 20


class Day:
    """A random series of one admin's actions, with checks of the module's properties.

    `files` holds the manifests in the admin's Git repository, keyed by the name in lldap.
    """

    def __init__(self, seed):
        self.random, self.bed = random.Random(seed), one_admin_bed()
        self.ui, self.files, self.history = Directory(self.bed), {}, []
        self.profiles, self.passwords, self.number = {}, {}, 0
        self.calm_at = 0.0
        self.ui.make_group("staff")
        self.ui.make_user("ann", "staff", "lldap_admin")
        self.ui.make_user("ben", "staff")
        wait(self.bed)
        files = {name: manifestfiles.group(name) for name in GROUPS}
        files["sshkey"] = manifestfiles.schema("sshkey", isEditable=True, isVisible=True)
        files["app"] = manifestfiles.user("app", passwordPolicy="Generate", groups=["staff"])
        self.commit(files | {name: self.person(name) for name in PEOPLE})

    def person(self, name, email=""):
        spec = {
            "email": email or f"{name}{self.number}@example.org",
            "passwordPolicy": "GenerateOnce",
            "profilePolicy": "InitialOnly",
            "groups": self.random.sample([*GROUPS, "lldap_admin"], self.random.randint(0, 2)),
        }
        for field, value, chance in (
            ("displayName", f"From Git {self.number}", 0.5),
            ("attributes", attributes(sshkey=[f"git-{self.number}"]), 0.5),
            ("deletionPolicy", "Delete", 0.5),
            ("disabled", True, 0.15),
        ):
            spec |= {field: value} if self.random.random() < chance else {}
        return manifestfiles.user(name, **spec)

    def account(self):
        """Return the name of a random person who has an account in lldap, or None."""
        return self.random.choice([each for each in PEOPLE if self.ui.has_user(each)] or [None])

    # --- Git -------------------------------------------------------------------------------

    def commit(self, files):
        """Run `plan` on the files, apply them, and prune the objects whose files are gone.

        Then either wait out the deletion delay and compare the result with the plan, or return at
        once, so that the next step falls within the delay.
        """
        bed, before = self.bed, self.observe()
        is_comparable = all(state.held or state.is_locked_out for _, state in in_bin(bed).values())
        said = planning.report(bed, list(files.values()), "--prune")
        planning.apply(bed, files.values())
        kept = {(each["kind"], each["metadata"]["name"]) for each in files.values()}
        for each in self.files.values():
            if (each["kind"], each["metadata"]["name"]) not in kept:
                bed.delete(each["kind"], each["metadata"]["name"])
        self.history.append(self.files or files)
        self.files = files
        if is_comparable and self.is_calm and self.random.random() < 0.7:
            wait(bed, PAST_THE_DELAY)
            used = {
                (f"people/{name}-password", "delete")
                for name in files.keys() & set(PEOPLE)
                if bed.get(USER, name)["status"].get("passwordState") == "Changed"
            }
            assert happened(before, self.observe()) - used == foreseen(said), "property 4"
        else:
            self.calm_at = bed.clock.monotonic() + PAST_THE_DELAY

    @property
    def is_calm(self):
        """Whether the deletion delays of all earlier commits are over."""
        return self.bed.clock.monotonic() >= self.calm_at

    def edit_person(self):
        """Commit a new random spec for a person.

        A person who had no file gets a new e-mail address, like a newcomer with a leaver's
        username.
        """
        name = self.random.choice(PEOPLE)
        email = self.files[name]["spec"]["email"] if name in self.files else ""
        self.commit(self.files | {name: self.person(name, email)})

    def delete_files(self):
        names = [each for each in self.files if each != "sshkey"]
        gone = self.random.sample(names, min(len(names), self.random.choice([1, 1, 1, 4, 9])))
        self.commit({name: each for name, each in self.files.items() if name not in gone})

    def revert(self):
        self.commit(self.random.choice(self.history[-3:]))

    def rename_object(self):
        if "app" in self.files:
            self.commit(
                self.files
                | {"app": self.files["app"] | {"metadata": {"name": f"app-{self.number}"}}}
            )

    # --- the web UI ------------------------------------------------------------------------

    def edit_own_profile(self):
        if name := self.account():
            own = self.profiles[self.ui.uuid(name)] = f"own-{self.number}"
            self.ui.edit(name, display_name=own)
            self.ui.set_attribute(name, "sshkey", own)

    def change_members(self):
        name, group = self.account(), self.random.choice([*GROUPS, "lldap_admin"])
        if name and self.ui.has_group(group):
            (self.ui.remove if name in self.ui.members(group) else self.ui.add)(name, group)

    def change_password(self):
        if name := self.account():
            self.bed.lldap.set_password(name, f"chosen at step {self.number}")

    def delete_account(self):
        if name := self.account():
            self.ui.delete_user(name)

    # --- commands and time -----------------------------------------------------------------

    def purge_entry(self):
        if names := sorted(in_bin(self.bed)):
            name = self.random.choice(names)
            purge(self.bed, **{"group" if name in GROUPS else "user": name})

    def confirm_one(self):
        if names := sorted(held(self.bed)):
            assert command(self.bed, "deletions", "--confirm", self.random.choice(names))[0] == 0

    def recreate_all(self):
        assert command(self.bed, "recreate", "--all")[0] == 0

    def restart_operator(self):
        restart(self.bed)

    def wait_out_delay(self):
        wait(self.bed, PAST_THE_DELAY)

    def disable_without_commit(self):
        declared = [each for each in PEOPLE if each in self.files]
        if names := [each for each in declared if self.bed.ready(USER, each)[1] == "Verified"]:
            self.bed.merge(USER, self.random.choice(names), {"spec": {"disabled": True}})

    # --- disasters -------------------------------------------------------------------------

    def lose_cluster(self, hash_key=HASH_KEY):
        with self.applying_git_afterwards():
            rebuild_cluster(self.bed, hash_key)

    def lose_cluster_and_hash_key(self):
        self.lose_cluster(self.random.randbytes(32))

    def prune_and_revert(self):
        """Delete all objects, and then apply the files again.

        The files may come back after the deletion delay only if there are enough accounts to
        trigger the hold.
        """
        with self.applying_git_afterwards():
            accounts = [each for each in (*PEOPLE, "app") if each in self.files]
            owners = [e for e in accounts if e == "app" or self.bed.ready(USER, e)[0] == "True"]
            for each in self.files.values():
                self.bed.delete(each["kind"], each["metadata"]["name"])
            wait(self.bed, self.random.choice([30, PAST_THE_DELAY]) if len(owners) > 2 else 30)

    @contextmanager
    def applying_git_afterwards(self):
        def access():
            rows = {name: self.ui.user(name) for name in filter(self.ui.has_user, (*PEOPLE, "app"))}
            return {
                name: (
                    row.columns["uuid"],
                    address := row.columns["mail"],
                    groups_of(self.bed, name),
                    name == "app" or address.endswith("@disabled.invalid") or row.password,
                )
                for name, row in rows.items()
            }

        self.wait_out_delay()
        before = access()
        yield
        planning.apply(self.bed, self.files.values())
        self.wait_out_delay()
        assert access() == before, "property 7"
        if app := self.files.get("app"):
            password = password_in(self.bed, f"{app['metadata']['name']}-password")
            assert self.bed.login("app", password) == 200, "property 7"

    IN_GIT = (edit_person, edit_person, delete_files, delete_files, revert, rename_object)
    BY_HAND = (edit_own_profile, change_members, change_password, delete_account, purge_entry)
    OTHERS = (confirm_one, recreate_all, restart_operator, wait_out_delay)
    ORDINARY = IN_GIT + BY_HAND + OTHERS
    DISASTERS = (lose_cluster, lose_cluster_and_hash_key, prune_and_revert)

    # --- the properties --------------------------------------------------------------------

    def play(self, steps):
        for self.number in range(1, STEPS + 1):
            step = self.random.choice(steps)
            before = self.ui.kept()
            step(self)
            before = self.ui.kept() if step in self.BY_HAND else before
            wait(self.bed)
            self.check_delay(before)
            self.check_accounts()
            self.check_resync()

    def check_resync(self):
        def state():
            objects = ((kind, n) for kind in (USER, GROUP) for n in self.bed.names(kind, "people"))
            return self.ui.kept(), {each: self.bed.ready(*each) for each in objects}

        before = state()
        self.bed.operator.directory.refresh()
        self.bed.operator.compare_all()
        self.bed.settle()
        assert state() == before, "property 1"

    def check_delay(self, before):
        """Assert that entries in the recycle bin lose nothing during their deletion delay.

        A membership may still end because of its other side: the user of a deleted group, or the
        group of a deleted user.
        """
        after = self.ui.kept()
        waiting = {n: e for n, (e, state) in in_bin(self.bed).items() if not state.is_locked_out}
        for name, entry in waiting.items():
            key = f"{'group' if name in GROUPS else 'user'} {entry.id}"
            (*values, links, password), (*now, links_now, password_now) = before[key], after[key]
            assert (values, password) == (now, password_now), "property 3"
            for lost in set(links) - set(links_now):
                if name in GROUPS:
                    assert lost not in waiting, "property 3"
                else:
                    assert after[f"group {lost}"][0]["display_name"].startswith("recycle-bin-"), (
                        "property 3"
                    )

    def check_accounts(self):
        past_delay = {name for name, (_, state) in in_bin(self.bed).items() if state.is_locked_out}
        for name in filter(self.ui.has_user, PEOPLE):
            row, uuid = self.ui.user(name), self.ui.uuid(name)
            if name in past_delay or self.bed.current(USER, name) == ("True", "Disabled"):
                assert groups_of(self.bed, name) == set(), "property 2"
            if own := self.profiles.get(uuid):
                assert (row.columns["display_name"], *row.attributes["sshkey"]) == (own, own), (
                    "property 6"
                )
            password = password_in(self.bed, f"{name}-password")
            if password and name in self.files and self.bed.login(name, password) == 200:
                assert self.passwords.setdefault(password, uuid) == uuid, "property 5"

    def observe(self):
        binned = {entry.uuid for entry, _ in in_bin(self.bed).values()}
        users = {
            key: ({g for g in groups if not g[0].startswith("recycle-bin-")}, password, disabled)
            for key, (groups, password, disabled) in planning.observe(self.bed).items()
            if not key[0].startswith("recycle-bin-")
        }
        return users, binned, held(self.bed), set(self.bed.names("Secret", "people"))


def happened(before, after):
    """Return the changes between two observations, in the terms that `plan` uses.

    A move into the recycle bin counts as a deletion, and a restore counts as a creation.
    """
    (old, was_binned, was_held, had), (new, is_binned, is_held, has) = before, after
    restored = {key for key in new if key[1] in was_binned - is_binned}
    old = {key: each for key, each in old.items() if key[1] not in was_binned or key in restored}
    old |= {key: (*old[key][:2], False) for key in restored & old.keys()}
    new = {key: each for key, each in new.items() if key[1] not in is_binned}
    return {
        *planning.happened(old, new),
        *((name, "create") for name, _ in restored),
        *((name, "held") for name in is_held - was_held),
        *((f"people/{name}", "delete") for name in had - has),
    }


def foreseen(said):
    steps = [(each["name"], step) for each in said["changes"] for step in each["steps"]]
    return {
        *planning.foreseen(said),
        *((name, "held") for name, step in steps if step.startswith("held")),
        *((each["name"], "delete") for each in said["changes"] if each["type"] == "Secret"),
        *(
            (step.split()[-1], "delete")
            for _, step in steps
            if step.startswith("delete the Secret")
        ),
    }


@pytest.mark.parametrize(
    "seed",
    [
        pytest.param(seed, marks=pytest.mark.sampled(every=6, ci=1 if seed in REGRESSIONS else 6))
        for seed in sorted({*range(FIRST, FIRST + DAYS), *REGRESSIONS})
    ],
)
def test_invariants_hold_during_random_git_commits_and_web_ui_edits(seed):
    Day(seed).play(Day.ORDINARY)


@pytest.mark.parametrize("seed", range(FIRST, FIRST + DAYS // 2))
@pytest.mark.sampled(every=6, ci=6)
def test_invariants_hold_during_random_edits_with_cluster_loss_or_full_prune(seed):
    Day(seed).play((*Day.ORDINARY, Day.disable_without_commit, *Day.DISASTERS))


@pytest.mark.parametrize("disaster", Day.DISASTERS)
@pytest.mark.parametrize("leaving", [Day.delete_account, Day.disable_without_commit])
@pytest.mark.sampled(every=3, ci=3)
def test_deleted_or_disabled_account_regains_no_access_after_cluster_loss_or_prune(
    leaving, disaster
):
    day = Day(1)
    wait(day.bed)
    leaving(day)
    disaster(day)
