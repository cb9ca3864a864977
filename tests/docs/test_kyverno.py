"""The Kyverno patterns: who gets into the default group."""

import yaml

from controller.api import LLDAP_USER
from sandbox.apiserver import cel
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.docpages import DOCS
from tests.support.envtest import (
    Key,
    manifest,
)
from tests.support.migration import apply_object

FOLDER = DOCS / "examples" / "kyverno"
PATTERNS = ["default-group", "group-names", "own-secrets"]
APP = "app.kubernetes.io/name"


def policy(name):
    return next(yaml.safe_load_all((FOLDER / f"{name}.yaml").read_text()))


def test_whoever_becomes_a_user_is_in_the_default_group():
    spec = policy("default-group")["spec"]
    place = spec["matchConstraints"]["namespaceSelector"]["matchLabels"]
    assert place == {"kubernetes.io/metadata.name": "people"}
    bed = Bed()
    bed.admin.post("/api/v1/namespaces", {"metadata": {"name": "people"}})
    bed.group("everybody", namespace="people")
    person = {"username": "alice", "email": "alice@example.org", "passwordPolicy": "Ignore"}
    user = manifest(LLDAP_USER, Key("people", "alice-object"), person)
    apply_object(bed, user)
    (membership,) = evaluated(spec["variables"][0], user)
    apply_object(bed, membership)
    bed.settle()
    name = "alice-object--everybody"
    assert bed.ready("LldapMembership", name, "people") == ("True", "Verified")
    assert Directory(bed).members("everybody") == {"alice"}

    # Kyverno deletes what it generated when a change of the user no longer matches.
    (rule,) = spec["matchConstraints"]["resourceRules"]
    assert rule["operations"] == ["CREATE", "UPDATE"]
    (condition,) = spec["matchConditions"]
    assert evaluated(condition, user)
    user["metadata"]["deletionTimestamp"] = "2030-01-01T00:00:00Z"
    assert not evaluated(condition, user)


def evaluated(holder, user):
    return cel.Expression(holder["expression"]).evaluate(cel.Scope({"object": user}, cel.FUNCTIONS))
