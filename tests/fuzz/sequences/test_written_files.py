"""Tests that applying the output of `export`, `adopt` or `create` makes no unrequested change.

Set `FOLDERS=200 SEED=1000` in the environment to try each command on more random setups.
"""

import datetime
import os
import random
from pathlib import Path

import pytest
import yaml

from controller.access.generated import is_generated
from controller.access.grants import Source, parse_record, stored_values
from controller.api import API_VERSION, LLDAP_GROUP, LLDAP_USER
from controller.commands.cluster.connections import listed
from tests.support.directory import Directory
from tests.support.migration import apply_object, apply_text, client_of
from tests.support.oneadmin import command, one_admin_bed, wait

FIRST = int(os.environ.get("SEED", "0"))
SEEDS = range(FIRST, FIRST + int(os.environ.get("FOLDERS", "2")))
USERS, GROUPS = ("ann", "ben", "cy", "di", "ed"), ("family", "media", "work")
NESTED_GROUPS = {"house": ["family", "work"], "street": ["house", "media"]}
READERS, READERS_OBJECT = "lldap_strict_readonly", "default--lldap-strict-readonly"
PROFILE = {"displayName", "firstName", "lastName", "profilePolicy"}
EXPORTS = (
    "adopt --output accounts",
    "adopt {user} --output accounts",
    "adopt {group}",
    "adopt --namespace people --output accounts --invite",
    "adopt --add-policies --output accounts",
    "export --output accounts",
    "export --access-only --output accounts",
    "export --access-only --deletion-policy Delete --output accounts",
    "export --access-only --user {user}",
    "export --undeclared --namespace people --invite",
    "export --undeclared --namespace people --groups-in-users --secrets --output accounts",
    "export -n people --groups-in-users",
)
CREATES = (
    "create user {user} --email new@example.org --group {group} --output accounts",
    "create user {user} --email new@example.org",
    "create user zoe --email zoe@example.org --group family,media --output accounts",
    "create group {group} --output accounts",
    "create application gate -n apps --output accounts",
    "create application wiki -n apps --output accounts",
    "create application wiki -n auth --group lldap_password_manager --output accounts",
)


def user_fields(expiry):
    """Return the optional parts of an LldapUser spec, from which a random subset is used."""
    return [
        {"displayName": "Name", "firstName": "First", "lastName": "Last"},
        {"profilePolicy": "InitialOnly"},
        {"attributes": [{"name": "room", "value": ["7"]}]},
        {"passwordPolicy": "GenerateOnce", "secretTemplate": {"labels": {"a": "b"}}},
        {"passwordPolicy": "Manage", "passwordSecretRef": {"name": "known"}},
        {"disabled": True},
        {"expiresAt": expiry},
        {"deletionPolicy": "Retain"},
    ]


def group_fields(other):
    return [
        {"attributes": [{"name": "floor", "value": ["1"]}]},
        {"includeGroups": [other]},
        {"allowedNamespaces": ["auth"]},
        {"exactMembers": True},
        {"deletionPolicy": "Retain"},
    ]


class Household:
    """A random setup of lldap, the cluster and a folder of manifests.

    Some accounts and groups were created in the web UI. Only some of the objects have a file in the
    folder `accounts`.
    """

    def __init__(self, seed):
        self.random, self.bed = random.Random(seed), one_admin_bed()
        self.lldap = Directory(self.bed)
        Path("accounts").mkdir()
        users = self.some(USERS, 0.7)
        for user in users:
            self.lldap.make_user(user, *self.some(["lldap_admin"]))
        for group in self.some(GROUPS, 0.7):
            self.lldap.make_group(group, *self.some(users))
        wait(self.bed, 70)
        self.declare_objects()
        wait(self.bed, 200)
        # Sometimes delete the built-in group's LldapGroup. The application's account then stays in
        # the group without an LldapGroup that allows its namespace.
        if self.random.random() < 0.3:
            Path(f"accounts/{READERS_OBJECT}.yaml").unlink(missing_ok=True)
            self.bed.delete("LldapGroup", READERS_OBJECT)
            wait(self.bed)
        self.reasons_before_loss = self.reasons()
        self.lose_group_files()

    def lose_group_files(self):
        """Prune some LldapGroups with Retain. Their members stay, even included members."""
        for (kind, name, _), spec in sorted(self.specs().items()):
            is_retained = kind == "LldapGroup" and spec.get("deletionPolicy") == "Retain"
            if is_retained and self.random.random() < 0.6:
                Path(f"accounts/{name}.yaml").unlink(missing_ok=True)
                self.bed.delete(kind, name)
                wait(self.bed, 10)

    def some(self, choices, share=0.3):
        return [each for each in choices if self.random.random() < share]

    def expiry(self):
        seconds = datetime.timedelta(seconds=self.random.choice([50, 900, 900]))
        return f"{self.bed.clock.now() + seconds:%Y-%m-%dT%H:%M:%SZ}"

    def declare_objects(self):
        self.bed.secret("known", "a known password")
        for name, target in (("room", "User"), ("floor", "Group")):
            spec = {"attributeName": name, "attributeType": "String", "target": target}
            self.declare("LldapAttributeSchema", name, spec, [{"deletionPolicy": "Delete"}])
        for group in self.some(GROUPS, 0.7):
            other = self.random.choice([each for each in GROUPS if each != group])
            self.declare("LldapGroup", group, {"displayName": group}, group_fields(other))
        for group, included in self.some(NESTED_GROUPS.items(), 0.8):
            spec = {"displayName": group, "includeGroups": included, "deletionPolicy": "Retain"}
            self.declare("LldapGroup", group, spec, [])
        for user in self.some(USERS, 0.6):
            spec = {"username": user, "email": f"{user}@example.org", "passwordPolicy": "Ignore"}
            fields = [*user_fields(self.expiry()), {"groups": self.some(GROUPS, 0.6)}]
            self.declare("LldapUser", self.random.choice([user, f"{user}-1"]), spec, fields)
        for user, group in self.some([(u, g) for u in USERS for g in (*GROUPS, "lldap_admin")]):
            name = self.random.choice(["-", "--"]).join([user, group.replace("_", "-")])
            fields = [{"expiresAt": self.expiry()}, {"deletionPolicy": "Retain"}]
            self.declare("LldapMembership", name, {"userName": user, "groupName": group}, fields)
        spec = {"displayName": READERS, "allowedNamespaces": ["auth"]}
        self.declare("LldapGroup", READERS_OBJECT, spec, [{"exactMembers": True}])
        spec = {"username": "svc-gate", "email": "gate@example.org", "passwordPolicy": "Generate"}
        self.declare("LldapUser", "svc-gate", spec | {"groups": [READERS]}, [], "auth")

    def declare(self, kind, name, spec, optional, namespace="people"):
        for fields in self.some(optional):
            spec |= fields
        metadata = {"name": name, "namespace": namespace}
        body = {"apiVersion": API_VERSION, "kind": kind, "metadata": metadata, "spec": spec}
        apply_object(self.bed, body)
        if self.random.random() < 0.5:
            Path(f"accounts/{name}.yaml").write_text(yaml.safe_dump(body))

    def run_and_apply(self, form):
        groups = (*GROUPS, *NESTED_GROUPS) if form in EXPORTS else GROUPS
        line = form.format(user=self.random.choice(USERS), group=self.random.choice(groups))
        code, said = command(self.bed, *line.split())
        assert code == 0 or (code == 1 and ("{" in form or "gate" in form)), said
        for file in sorted(Path("accounts").rglob("*.yaml")):
            apply_text(self.bed, file.read_text())
        if "---\n" in said:
            apply_text(self.bed, said)
        wait(self.bed, 140)

    def reasons(self):
        """Return the recorded grants of each membership. A member added in the web UI has none."""
        found = client_of(self.bed).read_directory()
        records = {each.id: parse_record(stored_values(each)) for each in found.users}
        return {
            (user, group.display_name): {each.key for each in records[user].grants_for(group)}
            for group in found.groups
            for user in group.members
        }

    def specs(self):
        return {
            (kind.kind, each.name, each.namespace): each.spec
            for kind, each in listed(self.bed.admin, None)
            if not is_generated(each)
        }


@pytest.fixture(params=SEEDS)
def home(request, form, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return Household(f"{request.param} {form}")


def test_random_specs_cover_every_user_and_group_field():
    for kind, fields, others in (
        (LLDAP_USER, user_fields(""), {"username", "email", "groups"}),
        (LLDAP_GROUP, group_fields(""), {"displayName"}),
    ):
        assert others.union(*fields) == {each.name for each in kind.spec.fields}


@pytest.mark.parametrize("form", EXPORTS)
@pytest.mark.sampled(every=6, ci=6)
def test_applying_exported_manifests_preserves_memberships_and_grants(home, form):
    reasons, specs, entries = home.reasons(), home.specs(), home.lldap.kept()
    home.run_and_apply(form)
    assert home.reasons().keys() == reasons.keys(), "somebody has other groups"
    for edge, now in home.reasons().items():
        # Pruning an LldapGroup erases the `includeGroups` grant of a member who also has another
        # grant. Applying the exported file brings that grant back.
        lost = {e for e in home.reasons_before_loss.get(edge, ()) if e[0] is Source.INCLUDE}
        assert not reasons[edge] or reasons[edge] <= now <= reasons[edge] | lost, "other reasons"
        reasons[edge] |= now & lost
    assert home.lldap.kept() == entries, "a password or a value has changed"
    asked = PROFILE | {"groups"} | ({"deletionPolicy"} if "Delete" in form else set())
    for key, now in home.specs().items():
        assert key in specs or home.bed.ready(*key)[1] != "Conflict", "a second object"
        for field, value in specs.get(key, {}).items():
            is_asked = field in asked or (value == "Ignore" and "--access-only" in form)
            assert is_asked or now.get(field) == value, "an object has lost a field"
    ending = set()
    for key, spec in specs.items():
        if key[0] == "LldapMembership" and spec.get("deletionPolicy") != "Retain":
            ending.add((spec["userName"], spec["groupName"]))
            if "expiresAt" not in spec:
                home.bed.delete(*key)
    wait(home.bed, 700)
    named = {(e["username"], group) for e in specs.values() for group in e.get("groups", ())}
    for edge in (ending - named) & home.reasons().keys():
        assert {each[0] for each in reasons[edge]} != {Source.MEMBERSHIP}, f"{edge} has not ended"


@pytest.mark.parametrize("form", CREATES)
@pytest.mark.sampled(every=4, ci=4)
def test_applying_output_of_create_preserves_existing_accounts_and_objects(home, form):
    reasons, specs, entries = home.reasons(), home.specs(), home.lldap.dump()
    home.run_and_apply(form)
    assert all(each <= home.reasons().get(e, set()) for e, each in reasons.items()), "a lost group"
    now = home.lldap.dump()
    has_new_group = "create group" in form and now.keys() != entries.keys()
    for key, entry in entries.items():
        # Objects that were waiting for a new group put their users into it.
        if key.startswith("user ") and not has_new_group:
            assert now[key] == entry, "an account has changed"
        elif key.startswith("group ") and isinstance(entry, dict):
            assert now[key]["attributes"] == entry["attributes"], "a group has changed"
    for key, spec in home.specs().items():
        assert key in specs or home.bed.ready(*key)[1] != "Conflict", "a second object"
        if key[1].startswith("default--"):
            before, after = (set(e.pop("allowedNamespaces", ())) for e in (specs[key], spec))
            assert before <= after <= {"auth", "apps"}
        assert spec == specs.get(key, spec), "an object has changed"
