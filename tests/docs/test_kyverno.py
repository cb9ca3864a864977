"""Tests the sample Kyverno policy that adds each new user to a default group."""

from controller.api import LLDAP_USER
from sandbox.apiserver import cel
from tests.docs.kyverno import policy
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.envtest import (
    Key,
    manifest,
)
from tests.support.migration import apply_object

APP = "app.kubernetes.io/name"


def test_default_group_policy_adds_new_user_to_the_default_group():
    spec = policy("default-group")["spec"]
    place = spec["matchConstraints"]["namespaceSelector"]["matchLabels"]
    assert place == {"kubernetes.io/metadata.name": "people"}
    bed = Bed()
    bed.admin.post("/api/v1/namespaces", {"metadata": {"name": "people"}})
    bed.group("everybody", namespace="people")
    person = {"username": "alice", "email": "alice@example.org", "passwordPolicy": "Ignore"}
    user = manifest(LLDAP_USER, Key("people", "alice-object"), person)
    apply_object(bed, user)
    stored = bed.get("LldapUser", "alice-object", "people")
    (membership,) = evaluated(spec["variables"][0], stored)
    apply_object(bed, membership)
    bed.settle()
    name = f"alice-object--everybody-{stored['metadata']['uid']}"
    assert bed.ready("LldapMembership", name, "people") == ("True", "Verified")
    assert Directory(bed).members("everybody") == {"alice"}
    assert bed.get("LldapMembership", name, "people")["metadata"]["ownerReferences"]

    bed.delete("LldapUser", "alice-object", "people")
    bed.run(10)
    assert not bed.exists("LldapMembership", name, "people")
    assert Directory(bed).members("everybody") == set()


def test_user_stays_in_default_group_when_membership_with_old_name_is_deleted():
    bed = Bed()
    bed.group("everybody")
    bed.user("alice")
    bed.membership("alice", "everybody", name="alice--everybody")
    bed.run(5)
    variable = policy("default-group")["spec"]["variables"][0]
    (membership,) = evaluated(variable, bed.get("LldapUser", "alice"))
    apply_object(bed, membership)
    bed.run(5)
    assert bed.ready("LldapMembership", membership["metadata"]["name"]) == ("False", "Conflict")
    bed.clear_logs()
    bed.delete("LldapMembership", "alice--everybody")
    bed.run(10)
    assert bed.ready("LldapMembership", membership["metadata"]["name"]) == ("True", "Verified")
    assert "removeUserFromGroup" not in bed.mutations()


def test_default_group_policy_has_synchronize_disabled():
    """With synchronize, a background scan by Kyverno could delete the generated memberships."""
    assert policy("default-group")["spec"]["evaluation"]["synchronize"] == {"enabled": False}


def evaluated(holder, user):
    return cel.Expression(holder["expression"]).evaluate(cel.Scope({"object": user}, cel.FUNCTIONS))
