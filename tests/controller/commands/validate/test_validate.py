"""Tests of the mistakes and warnings that `validate` reports, and of their wording."""

import pytest

from benchmarks.validating import documents
from controller.api import API_VERSION, GROUP, INSTANCE_LABEL
from controller.api.names import SUCCESSOR_ANNOTATION
from tests.support.manifestfiles import group, membership, schema, secret, user, validate

ADMINS = {"displayName": "lldap_admin", "allowedNamespaces": ["default"]}
READERS = group("default--lldap-strict-readonly", "home", displayName="lldap_strict_readonly")
WITH_SECRET = user("a", passwordPolicy="Manage", passwordSecretRef={"name": "s"})


def chain(length):
    return [group("g0"), *(group(f"g{n + 1}", includeGroups=[f"g{n}"]) for n in range(length))]


def test_validate_reports_all_mistakes_with_line_object_and_fix():
    text = f"""\
apiVersion: {API_VERSION}
kind: LldapGroup
metadata: {{name: family}}
spec: {{displayName: Family}}
---
apiVersion: {API_VERSION}
kind: LldapUser
metadata:
  name: ida
  labels:
    example.org/floor: 3
spec:
  userName: ida
  email: ida @example.org
  lastName: No
  passwordPolicy: Ignore
  groups:
    - family
    - famliy
"""
    code, lines = validate(text, namespace="people")
    assert code == 1
    assert [line.replace(" LldapUser people/ida:", "…") for line in lines] == [
        "<stdin>:11:… metadata.labels.example.org/floor: must be text: put it in quotes",
        "<stdin>:13:… spec.userName: unknown field: write username",
        (
            "<stdin>:14:… spec.email: email must not contain spaces or invisible characters: "
            "type it again"
        ),
        "<stdin>:15:… spec.lastName: must be text: put it in quotes",
        (
            '<stdin>:19:… spec.groups[1]: no LldapGroup has the displayName "famliy": '
            'write "Family", or add one'
        ),
        "2 objects, 5 mistakes, 0 warnings",
    ]


MISTAKES = {
    "there is no object": [secret("s")],
    "write kind: LldapUser": [user("a") | {"kind": "LLDAPUser"}],
    "is encrypted": [user("a") | {"sops": {}}],
    "it belongs right below spec": [user("a") | {"groups": []}],
    "put the password into a Secret": [user("a", password="S3cr3t")],
    "would replace LldapUser default/a (<stdin>:4)": [user("a"), user("a", username="b")],
    "declares the same": [user("a"), user("b", "other", username="A")],
    "has this address too": [user("a"), user("b", email="A@example.org")],
    "generates this Secret too": [
        user(name, passwordPolicy="Generate", passwordSecretRef={"name": "s"}) for name in "ab"
    ],
    'write "Crew"': [group("devs", displayName="Crew"), user("a", groups=["devs"])],
    "no LldapUser has": [group("g"), membership("a", "g")],
    "move the membership": [group("g"), user("a", "other"), membership("a", "g")],
    "add other to spec.allowedNamespaces": [group("g"), user("a", "other", groups=["g"])],
    "of LldapGroup home/default--lldap-admin": [READERS, user("a", groups=["lldap_admin"])],
    "of LldapGroup default/top": [group("top", includeGroups=["g"]), group("g", "other")],
    'namespace default may not join "lldap_admin"': [
        READERS,
        group("top", includeGroups=["lldap_admin"], allowedNamespaces=["home"]),
    ],
    "the LldapGroup of this built-in group must be": [group("admins", **ADMINS)],
    "cycle a → b → a": [group("a", includeGroups=["b"]), group("b", includeGroups=["A"])],
    "more than 8 levels": chain(9),
    "more than 1,000 groups": chain(1002)[::-1],
    "no LldapGroup has": [
        group("g"),
        user("a", None, {"labels": {INSTANCE_LABEL: "b"}}, groups=["g"]),
    ],
    "and the target Group": [schema("x"), group("g", attributes=[{"name": "x", "value": ["1"]}])],
    "not a whole number": [
        schema("x", "Integer"),
        user("a", attributes=[{"name": "X", "value": ["S3cr3t"]}]),
    ],
    "is not base64": [WITH_SECRET, secret("s", data={"password": "S3cr3t!"})],
    "\\u001b[2J": [user("a", **{"\x1b[2J": 1})],
}
WARNINGS = {
    "use one type or another name": [schema("x"), schema("x", "Integer", "Group")],
    "has no effect": [user("a", passwordSecretRef={"name": "s"})],
    "filter by memberOf": [group("g", displayName=" Crew")],
    "/dry-run": [user("a", None, {"annotations": {f"{GROUP}/dryrun": "true"}})],
    "does not belong in labels": [user("a", None, {"labels": {f"{GROUP}/paused": "true"}})],
    "only stops exactMembers from removing": [
        group("g", exactMembers=True),
        membership("admin", "g"),
    ],
    'take "g" out of its spec.groups': [
        group("g"),
        user("a", groups=["G"]),
        membership("a", "g", expiresAt="2999-01-01T00:00:00Z"),
    ],
    "keep one": [user("a", None, {"annotations": {SUCCESSOR_ANNOTATION: "b/a"}}), user("a", "b")],
    "names this object itself": [user("a", "b", {"annotations": {SUCCESSOR_ANNOTATION: "b/a"}})],
    "has no key password": [WITH_SECRET, secret("s", stringData={"pw": "S3cr3t"})],
    "holds a placeholder": [WITH_SECRET, secret("s", stringData={"password": "{{ .S3cr3t }}"})],
    "newline": [WITH_SECRET, secret("s", stringData={"password": "S3cr3t and more\n"})],
}


@pytest.mark.parametrize("says", [*MISTAKES, *WARNINGS])
def test_validate_reports_each_mistake_or_warning_without_quoting_secrets(says):
    code, lines = validate((MISTAKES | WARNINGS)[says])
    assert says in "\n".join(lines)
    assert code == (says in MISTAKES)
    assert "S3cr3t" not in "".join(lines)


@pytest.mark.parametrize(
    "objects",
    [
        [group("g", allowedNamespaces=["*"]), user("a", "other", groups=["G"])],
        [group("default--lldap-admin", "security", **ADMINS), user("a", groups=["lldap_admin"])],
        [READERS, user("a", "home", groups=["lldap_admin"])],
        [user("a", passwordSecretRef={"name": "s"}), secret("s")],
        [user("a"), user("a", "other", {"labels": {INSTANCE_LABEL: "second"}})],
        [WITH_SECRET, secret("t", data={"password": "ENC[…]"}, sops={}), {"kind": "Pod"}, {"a": 1}],
        chain(8),
        "".join(documents(40)),
    ],
    ids=[
        "shared",
        "built-in",
        "at home",
        "empty Secret",
        "instances",
        "other kinds",
        "nested",
        "benchmark",
    ],
)
def test_validate_accepts_correct_manifests_without_findings(objects):
    code, lines = validate(objects)
    assert (code, lines[:-1]) == (0, [])


def test_allow_external_accepts_missing_references_but_still_checks_present_objects():
    objects = [user("a", groups=["g", "lldap_admin"], attributes=[{"name": "x", "value": []}])]
    assert validate(objects)[1][-1] == "1 object, 2 mistakes, 0 warnings"
    assert validate(objects, "--allow-external")[0] == 0
    assert validate([*objects, group("g", "other")], "--allow-external")[0] == 1


def test_validate_suggests_correct_name_for_misnamed_attribute_fields():
    guessed = schema("floor")
    guessed["spec"] = {"name": "floor", "type": "String", "target": "User", "list": False}
    entry = {"attributeName": "floor", "value": ["1"]}
    code, lines = validate([guessed, user("a", attributes=[entry])])
    assert code == 1
    assert {line.split(": ", 2)[2] for line in lines if "unknown field" in line} == {
        "spec.name: unknown field: write attributeName",
        "spec.type: unknown field: write attributeType",
        "spec.list: unknown field: write isList",
        "spec.attributes[0].attributeName: unknown field: write name",
    }


@pytest.mark.parametrize(
    ("spec", "code"),
    [
        ({"disabled": True}, 0),
        ({"expiresAt": "2001-06-30"}, 0),
        ({"expiresAt": "2999-06-30"}, 1),
        ({"disabled": False}, 1),
    ],
)
def test_groups_of_a_leaver_need_not_exist(spec, code):
    assert validate([user("a", groups=["closed"], **spec)])[0] == code


@pytest.mark.parametrize("name", ["board", "lldap_strict_readonly"])
def test_group_of_a_leaver_that_exists_must_still_allow_the_namespace(name):
    objects = [group("board", "home"), group("default--lldap-admin", "home", **ADMINS)]
    code, lines = validate([*objects, user("a", "other", groups=[name], disabled=True)])
    assert (code, "may not join" in lines[0]) == (1, True)
