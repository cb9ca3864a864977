"""Creates the cluster test's users, groups and service accounts, and checks the result in lldap."""

import base64
import time
from collections import Counter
from contextlib import contextmanager

import yaml

from controller.api import UNTOUCHED
from controller.api.names import API_VERSION, GROUPS_READY, INSTANCE_LABEL, READY
from tests.e2e.cluster.place import wait
from tests.support.kustomize import identity

PEOPLE, APPS = "people", "apps"


def manifest(kind, name, namespace=PEOPLE, instance="default", **spec):
    # The operator's first release needs the instance label even for the default instance.
    labels = {INSTANCE_LABEL: instance}
    metadata = {"name": name, "namespace": namespace, "labels": labels}
    return {"apiVersion": API_VERSION, "kind": kind, "metadata": metadata, "spec": spec}


def group(name, **spec):
    return manifest("LldapGroup", name, displayName=name, **spec)


def user(name, **spec):
    spec["passwordSecretRef"] = {"name": name, "key": "password"}
    return manifest("LldapUser", name, username=name, email=f"{name}@example.org", **spec)


def person(name, namespace=PEOPLE, **spec):
    """Return the manifests of a password Secret and of the LldapUser that refers to it."""
    secret = {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": name, "namespace": namespace},
        "stringData": {"password": f"password of {name}"},
    }
    return secret, user(name, namespace=namespace, **spec)


def program(name, namespace=APPS, **spec):
    return user(name, namespace=namespace, passwordPolicy="Generate", **spec)


class Population:
    """Applies the test's objects to the cluster, and compares them with lldap's contents."""

    def __init__(self, place, lldap):
        self._place = place
        self._lldap = lldap

    def declare(self, *objects):
        """Apply the objects, and wait until they are Ready.

        Also wait until each user that has `spec.groups` is in exactly those groups in lldap.
        """
        self._place.apply("-f", "-", text=yaml.safe_dump_all(objects))
        ours = [each for each in objects if each["apiVersion"] == API_VERSION]
        names = set(map(identity, ours))

        # List all objects at once, because `kubectl wait` takes minutes for hundreds of objects.
        def all_ready():
            found = self._place.get("lldap", "-A")["items"]
            return names <= {identity(each) for each in found if _is_ready(each)}

        wait(all_ready, f"Ready: {sorted(names)[:3]}", 180 + len(ours), pause=0.2 + len(ours) / 100)
        specs = [each["spec"] for each in ours if "groups" in each["spec"]]
        self.wait_for_groups({spec["username"]: sorted(spec["groups"]) for spec in specs})

    def wait_for_end_of_outage(self):
        """Wait until every object is Ready after a restart of lldap, and return the seconds.

        The operator probes lldap every few seconds, so its objects report an outage slightly longer
        than lldap's Pod does.
        """

        def all_ready():
            return all(map(_is_ready, self._place.get("lldap", "-A")["items"]))

        return wait(all_ready, "every object is Ready after lldap is back", 30)

    def wait_for_groups(self, wanted):
        def reached():
            content = self._lldap.content()
            return all(content[name].groups == groups for name, groups in wanted.items())

        return wait(reached, f"these groups: {str(wanted)[:200]}", 180 + len(wanted))

    def generated_passwords(self):
        found = self._place.get("secrets", "-A", "--field-selector=type=servicebinding.io/ldap")
        return {
            _decoded(each["data"]["username"]): _decoded(each["data"]["password"])
            for each in found["items"]
        }

    def add_team(self, name, **instance):
        """Create a group with `exactMembers` and two members, and return the seconds that it took.

        The members are a person and a service account from another namespace. Both must be able to
        log in.
        """
        started = time.monotonic()
        self.declare(
            group(name, exactMembers=True, allowedNamespaces=[APPS], **instance),
            *person(name, groups=[name], **instance),
            program(f"{name}-app", groups=[name], **instance),
        )
        taken = time.monotonic() - started
        assert self._lldap.login(name, f"password of {name}")
        assert self._lldap.login(f"{name}-app", self.generated_passwords()[f"{name}-app"])
        return taken

    def revoke_and_delete(self, name, namespace=APPS, **instance):
        """Remove a service account from its groups, and then delete its LldapUser.

        The lldap account and the generated Secret must be gone afterwards.
        """
        self.declare(program(name, namespace, groups=[], **instance))
        self._place.kubectl("delete", "--timeout=120s", "-n", namespace, "lldapuser", name)
        assert name not in self._lldap.content(), f"the account {name} is left"
        assert name not in self.generated_passwords(), f"the Secret of {name} is left"

    def exercise(self, name, **instance):
        """Check that the operator can grant access, revoke it and delete an account.

        Return a summary for the table of results.
        """
        taken = self.add_team(name, **instance)
        self.declare(program(f"{name}-leaver", groups=[name], **instance))
        self.revoke_and_delete(f"{name}-leaver", **instance)
        return f"granted in {taken:.0f} s, revoked, deleted"

    @contextmanager
    def access_stays(self, but="", *, lost_secrets=()):
        """Assert that existing accounts, their groups and generated passwords survive the block.

        The account `but` may change. `lost_secrets` names the users whose generated Secret is
        deleted with its namespace. These users must still be able to log in.
        """
        content, passwords = self._lldap.content(), self.generated_passwords()
        content.pop(but, None)
        yield f"{len(content)} accounts and {len(passwords)} generated Secrets as they were"
        after = self._lldap.content()
        changed = {name: after.get(name) for name in content if after.get(name) != content[name]}
        assert not changed, f"changed in lldap: {str(changed)[:500]}"
        lost = [name for name, _ in passwords.items() - self.generated_passwords().items()]
        assert lost == list(lost_secrets), f"Secrets lost or changed: {lost}"
        for name, password in passwords.items():
            assert self._lldap.login(name, password), f"{name} cannot log in"

    @contextmanager
    def nothing_is_written(self):
        """Assert that the lldap objects in `people` keep their resourceVersion during the block."""
        wait(self._are_members_counted, "each group's status counts its members", pause=2.0)
        before = self._versions()
        yield
        written = [name for name, _ in before - self._versions()]
        assert not written, f"written again: {written[:5]}"

    def _are_members_counted(self):
        """Return whether `status.memberCount` of the default instance's groups matches lldap.

        The operator updates the count some seconds after a member has joined or left.
        """
        members = Counter(name for each in self._lldap.content().values() for name in each.groups)
        return all(
            each["status"].get("memberCount") == members[each["spec"]["displayName"]]
            for each in self._place.get("lldapgroups", "-n", PEOPLE)["items"]
            if each["status"].get("instance") == "default"
        )

    def _versions(self):
        found = (each["metadata"] for each in self._place.get("lldap", "-n", PEOPLE)["items"])
        return {(each["name"], each["resourceVersion"]) for each in found}


def _is_ready(obj):
    return all(
        (each["status"], each.get("observedGeneration")) == ("True", obj["metadata"]["generation"])
        for each in obj.get("status", UNTOUCHED)["conditions"]
        if each["type"] in {READY, GROUPS_READY}
    )


def _decoded(text):
    return base64.b64decode(text).decode()
