"""Tests that random steps give the same result with and without the recycle bin.

The results are compared after the deletion delay. They would differ if a step restored an entry or
reused a username, so no step does that. Set BIN_HISTORIES to the number of sequences to play.
"""

import os
import random

import pytest

from controller.api import KINDS
from controller.api.names import OPERATOR_ATTRIBUTES
from controller.configuration.values import Adoption
from tests.fuzz.faults.recyclebin import bin_words
from tests.support import accounts
from tests.support.bed import Bed
from tests.support.directory import Directory, _mark_on

pytestmark = pytest.mark.slow

DELAY, ROUNDS = 60, 6
NAMESPACES, NAMES = ("team-a", "team-b"), ("dev", "ops", "vpn")
USER, GROUP, MEMBERSHIP, SCHEMA = (
    "LldapUser",
    "LldapGroup",
    "LldapMembership",
    "LldapAttributeSchema",
)


class History:
    """Plays the same random steps on two test beds, with and without the recycle bin.

    The steps are chosen from the state of the bed that has the recycle bin.
    """

    def __init__(self, seed):
        self.random, self.steps, self._count = random.Random(seed), [], 0
        both = {"deletion_delay_seconds": DELAY, "adoption": Adoption.IF_UNPRIVILEGED}
        self.bed = Bed(recycle_bin_seconds=7 * 86_400, **both)
        self.beds = self.bed, Bed(recycle_bin_seconds=0, **both)

    def play_round(self):
        """Play some deletions and four other steps, and then wait out the deletion delay.

        The deletions come first, so that the other steps run while the delay is pending.
        """
        for _ in range(self.random.randint(1, 3)):
            self.delete()
        others = [self.user, self.group, self.rename, self.membership, self.by_hand, self.schema]
        for step in self.random.choices(others, [3, 3, 2, 1, 1, 1], k=4):
            step()
        for bed in self.beds:
            bed.run(3 * DELAY, step=DELAY / 2)

    def _do(self, method, *arguments, **spec):
        self.steps.append(f"{method}{arguments} {spec}")
        for bed in self.beds:
            getattr(bed if hasattr(bed, method) else Directory(bed), method)(*arguments, **spec)
            bed.run(1)

    def _fresh(self, word):
        self._count += 1
        return f"{word}{self._count}"

    def _objects(self, *kinds):
        paths = (self.bed.path(kind, namespace) for kind in kinds for namespace in NAMESPACES)
        found = (each for path in paths for each in self.bed.admin.get(path)["items"])
        kept = {"deletionTimestamp", "ownerReferences"}
        return [each for each in found if not kept & each["metadata"].keys()]

    def _pick(self, *kinds):
        found = self._objects(*kinds)
        return self.random.choice(found) if found else None

    def _would_restore(self, name, namespace):
        rows = self.bed.lldap.snapshot().groups.rows.values()
        return any(
            bin_words(row).get("name") == name and f" {namespace}/" in _mark_on(row) for row in rows
        )

    def user(self):
        # Choose an unused e-mail address. If two objects waited for the same address, the winner
        # could differ between the two beds.
        wanted = {each["spec"]["email"] for each in self._objects(USER)}
        free = sorted({f"{number}@example.org" for number in range(4)} - wanted)
        spec = {"groups": self.random.sample(NAMES, self.random.randint(0, 2))}
        if self.random.random() < 0.5:
            secret = {"name": self.random.choice(("one", "two"))}
            spec |= {"passwordPolicy": "Generate", "passwordSecretRef": secret}
        if self.random.random() < 0.4:
            spec["attributes"] = accounts.attributes(room=["7"])
        if free:
            namespace, email = self.random.choice(NAMESPACES), self.random.choice(free)
            self._do("user", self._fresh("user"), namespace, email=email, **spec)

    def group(self):
        name, namespace = self.random.choice(NAMES), self.random.choice(NAMESPACES)
        included = self.random.sample(sorted(set(NAMES) - {name}), self.random.random() < 0.3)
        spec = {"displayName": name, "allowedNamespaces": ["*"], "includeGroups": included}
        if not self._would_restore(name, namespace):
            self._do("apply", GROUP, self._fresh("group"), spec, namespace)

    def rename(self):
        group, name = self._pick(GROUP), self.random.choice(NAMES)
        if group and "uuid" in group["status"] and name not in group["spec"]["includeGroups"]:
            change, metadata = {"spec": {"displayName": name}}, group["metadata"]
            self._do("merge", GROUP, metadata["name"], change, metadata["namespace"])

    def membership(self):
        if user := self._pick(USER):
            policy = self.random.choice(("Retain", "Delete"))
            words = (
                user["spec"]["username"],
                self.random.choice(NAMES),
                user["metadata"]["namespace"],
            )
            self._do("membership", *words, name=self._fresh("member"), deletionPolicy=policy)

    def by_hand(self):
        user, name = self._pick(USER), self.random.choice(NAMES)
        user_id = user and user["spec"]["username"]
        if all(
            each.has_user(user_id) and each.has_group(name) and user_id not in each.members(name)
            for each in map(Directory, self.beds)
        ):
            self._do("add", user_id, name)

    def schema(self):
        if not self._objects(SCHEMA):
            kind = self.random.choice(("String", "Integer"))
            spec = {"attributeName": "room", "attributeType": kind, "target": "User"}
            self._do("apply", SCHEMA, self._fresh("schema"), spec | {"deletionPolicy": "Delete"})

    def delete(self):
        if found := self._pick(USER, GROUP, MEMBERSHIP, SCHEMA):
            metadata = found["metadata"]
            self._do("delete", found["kind"], metadata["name"], metadata["namespace"])


def live_state(bed):
    """Return the entries outside the recycle bin, the Secrets' names and the objects' conditions.

    All memberships are included, even those of accounts and groups in the recycle bin.
    """
    state, found = bed.lldap.snapshot(), {}
    for user_id, row in state.users.rows.items():
        if not bin_words(row):
            found["user", user_id] = row.columns["mail"], _own_attributes(row)
    for row in state.groups.rows.values():
        if row.links or not bin_words(row):
            found["group", row.columns["display_name"]] = set(row.links)
    found["attributes"] = {
        name: each for name, each in state.users.stored.items() if name not in OPERATOR_ATTRIBUTES
    }
    for namespace in NAMESPACES:
        found["Secrets", namespace] = set(bed.names("Secret", namespace))
        for kind in KINDS:
            for name in bed.names(kind.kind, namespace):
                conditions = bed.get(kind.kind, name, namespace)["status"]["conditions"]
                found[kind.kind, namespace, name] = {c["type"]: c["reason"] for c in conditions}
    return found


def _own_attributes(row):
    return {name: each for name, each in row.attributes.items() if name not in OPERATOR_ATTRIBUTES}


@pytest.mark.parametrize("seed", range(int(os.environ.get("BIN_HISTORIES", "4"))))
@pytest.mark.sampled(every=4, ci=4)
def test_live_state_is_equal_with_and_without_recycle_bin_after_deletion_delay(seed):
    history = History(seed)
    for step in (history.schema, *[history.group, history.user] * 3):
        step()
    for _ in range(ROUNDS):
        history.play_round()
        with_bin, without = map(live_state, history.beds)
        assert with_bin == without, "\n".join(history.steps)
        history.steps.append("wait")
