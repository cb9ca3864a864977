"""Tests of the manifests that `export` writes, and of their effect on lldap when applied."""

from collections import Counter

import pytest

from controller.api.names import OPERATOR_ATTRIBUTES
from controller.commands.writing.manifests import Place
from controller.configuration.values import Adoption
from tests.support.bed import Bed
from tests.support.beds import SecondOperatorBed
from tests.support.directory import Directory
from tests.support.migration import (
    VIRTUAL,
    apply_text,
    built_in_id,
    client_of,
    declare,
    exported,
    picture,
    small,
)

ELSEWHERE = Place("default", "team-a", VIRTUAL)


def populate(bed, users, groups):
    """Fill lldap with users and groups, and return the number of memberships created.

    The data includes custom attributes, avatars and non-ASCII names.
    """
    client = client_of(bed)
    declare(client)
    since = {"since": ["2024-02-29T12:00:00.5+02:00"]}
    names = [f"Größe {number} 部署" if number % 2 else f"team-{number}" for number in range(groups)]
    ids = [client.create_group_with_details(name, since).id for name in names]
    ids.append(built_in_id(bed, "lldap_strict_readonly"))
    edges = 0
    for number in range(users):
        user = f"user_{number}" if number % 3 else f"user.{number}"
        client.create_user(
            user,
            f"Üser{number}@Example.org" if number % 5 else f"user{number}@example.org",
            display_name=f"Jörg №{number}\u2028 'x': # \\ \U0001f600" if number % 2 else None,
            first_name="yes" if number % 7 == 0 else None,
            attributes={
                "phone": ["1", "", "1"] if number % 2 else [],
                "size": ["-007"],
                **({"avatar": [picture()]} if number % 10 == 0 else {}),
            },
        )
        for group in {number % len(ids), number * 7 % len(ids)}:
            client.add_user_to_group(user, ids[group])
            edges += 1
    bed.clear_logs()
    return edges


@pytest.mark.slow
def test_applying_export_changes_only_operator_attributes_in_lldap():
    bed = Bed(adoption=Adoption.IF_UNPRIVILEGED)
    edges = populate(bed, users=20, groups=5)
    directory = Directory(bed)
    before = directory.dump()
    run = exported(bed)
    assert directory.dump() == before, "the export itself changed something"
    assert not run.left_out

    apply_text(bed, run.text)
    bed.start()
    bed.settle(rounds=2000)

    assert Counter(bed.mutations()) == {
        # Each of the 20 users gets two updates: the owner attribute and the record of grants.
        "updateUser": 40,
        "updateGroup": 5,
        "addUserAttribute": 2,
        "addGroupAttribute": 1,
    }
    assert bed.operator.states() == {
        ("LldapUser", "True", "Verified"): 20,
        ("LldapGroup", "True", "Verified"): 5,
        ("LldapGroup", "True", "BuiltIn"): 3,
        ("LldapMembership", "True", "Verified"): edges,
        ("LldapAttributeSchema", "True", "Verified"): 3,
    }
    assert without_marks(directory.dump()) == without_marks(before)
    assert exported(bed).text == run.text, "an export of what is managed differs"

    bed.clear_logs()
    apply_text(bed, run.text)
    bed.start()
    bed.run(700.0, step=70.0)
    assert bed.mutations() == []


def without_marks(dump):
    """Return the dump of lldap without the operator's own attributes and their schemas.

    `modified_date` is removed too, because writing those attributes changes it.
    """
    dump = {key: value for key, value in dump.items() if not key.endswith(OPERATOR_ATTRIBUTES)}
    for value in dump.values():
        if isinstance(value, dict):
            for name in OPERATOR_ATTRIBUTES:
                value["attributes"].pop(name, None)
            value["columns"].pop("modified_date", None)
    return dump


def test_export_with_secrets_writes_empty_secrets_and_reapplying_keeps_filled_in_data():
    bed = Bed(adoption=Adoption.IF_UNPRIVILEGED)
    small(bed)
    run = exported(bed, secrets=True)
    secret = run.of("Secret")["alice-password"]
    assert secret.keys() == {"apiVersion", "kind", "metadata", "type"}
    spec = run.spec("LldapUser", "alice")
    assert spec["passwordPolicy"] == "Ignore"
    assert spec["passwordSecretRef"] == {"name": "alice-password", "key": "password"}

    apply_text(bed, run.text)
    bed.secret("alice-password", b"filled in by hand", namespace=VIRTUAL)
    apply_text(bed, run.text)
    managed = {"metadata": {}, "spec": {"passwordPolicy": "Manage"}}
    bed.merge("LldapUser", "alice", managed, VIRTUAL)
    bed.start()
    bed.run(3)
    assert bed.login("alice", "filled in by hand") == 200


def test_export_omits_its_own_login_account_with_a_note():
    bed = Bed()
    run = exported(bed)
    assert run.text == ""
    assert len(run.notes) == 1
    assert run.notes[0].startswith('note: user "admin" is the account that logged in')
    assert run.left_out == []


def test_export_output_does_not_depend_on_order_of_lldap_response():
    bed = Bed()
    small(bed)
    first = exported(bed).text
    with bed.lldap.database() as store:
        for table in (store.state.users, store.state.groups):
            table.rows = dict(reversed(table.rows.items()))
    assert exported(bed).text == first


# --- built-in groups --------------------------------------------------------------------------


def privileged(bed):
    """Fill lldap with the small sample directory, and make alice an admin.

    Also add the empty group ops, and attribute schemas for which no user has a value.
    """
    small(bed)
    client = client_of(bed)
    declare(client)
    client.create_group_with_details("ops")
    client.add_user_to_group("alice", 1)


def test_export_adds_target_namespace_to_allowed_namespaces_of_lldap_admin():
    bed = Bed()
    privileged(bed)
    run = exported(bed, ELSEWHERE)
    assert run.left_out == []
    (outside,) = [each for each in run.manifests if each.namespace != "team-a"]
    assert (outside.namespace, outside.name) == (VIRTUAL, "default--lldap-admin")
    assert outside.body["spec"] == {"displayName": "lldap_admin", "allowedNamespaces": ["team-a"]}
    assert 'group "lldap_admin" allows team-a: whoever may write' in run.said


def test_exported_admin_stays_managed_after_adoption_setting_returns_to_default():
    bed = Bed(adoption=Adoption.ALWAYS)
    privileged(bed)
    apply_text(bed, exported(bed, ELSEWHERE).text)
    bed.start()
    bed.run(5)
    # The restarted operator uses the default adoption setting.
    later = SecondOperatorBed(bed, "restarted")
    later.merge("LldapUser", "alice", {"spec": {"displayName": "Alice"}})
    later.run(5)
    assert {status for _, status, _ in later.operator.states()} == {"True"}
    assert client_of(bed).user("alice").display_name == "Alice"
    later.delete("LldapMembership", "alice--lldap-admin")
    later.run(5)
    assert Directory(bed).members("lldap_admin") == {"admin"}


# --- selection ----------------------------------------------------------------------------------


def names(run):
    return {f"{each.kind.removeprefix('Lldap')} {each.name}" for each in run.manifests}


@pytest.mark.parametrize(
    ("patterns", "found"),
    [
        (
            {"users": ["ALICE"]},
            {"User alice", "Group devs", "Membership alice--devs", "Membership alice--lldap-admin"},
        ),
        (
            {"groups": ["de*"]},
            {"Group devs", "User alice", "User bob", "Membership alice--devs"}
            | {"Membership bob--devs"},
        ),
        (
            {"users": ["alice", "carol"], "groups": ["devs"]},
            {"Group devs", "User alice", "User carol", "Membership alice--devs"},
        ),
        ({"groups": ["lldap_admin"]}, {"User alice", "Membership alice--lldap-admin"}),
        ({"groups": ["lldap_password_manager"]}, set()),
    ],
)
def test_export_of_selected_users_or_groups_includes_related_objects(patterns, found):
    bed = Bed()
    privileged(bed)
    run = exported(bed, **patterns)
    assert names(run) == found
    assert run.left_out == []


def test_export_reports_user_pattern_that_matches_nothing():
    (line,) = exported(Bed(), users=["alcie"]).left_out
    assert line == 'not carried over: user "alcie": lldap has none of this name: correct it'


def test_export_of_selected_attribute_omits_other_attributes():
    bed = Bed()
    client = client_of(bed)
    declare(client)
    client.create_user("alice", "a@example.org", attributes={"phone": ["1"], "size": ["2"]})
    run = exported(bed, attributes=["Phone"])
    assert names(run) == {"AttributeSchema user-phone", "User alice"}
    assert run.spec("LldapUser", "alice")["attributes"] == [{"name": "phone", "value": ["1"]}]


@pytest.mark.parametrize("seconds", [5, 60], ids=["in the delay", "locked out"])
def test_export_omits_recycle_bin_entries_and_operator_attributes(seconds):
    bed = Bed(deletion_delay_seconds=30.0, recycle_bin_seconds=3600.0)
    bed.group("old")
    bed.group("devs")
    bed.user("gone", groups=["devs"])
    bed.user("retained", deletionPolicy="Retain")
    bed.user("ida", groups=["devs"], passwordPolicy="GenerateOnce", passwordSecretRef={"name": "i"})
    bed.run(5)
    Directory(bed).add("ida", "old")
    for kind, name in (("LldapUser", "gone"), ("LldapUser", "retained"), ("LldapGroup", "old")):
        bed.delete(kind, name)
    bed.run(seconds)
    assert set(OPERATOR_ATTRIBUTES) <= client_of(bed).schema().user.keys()
    run = exported(bed)
    assert run.of("LldapUser").keys() == {"ida", "retained"}
    assert run.of("LldapGroup").keys() == {"devs"}
    assert [each["spec"] for each in run.of("LldapMembership").values()] == [
        {"userName": "ida", "groupName": "devs"}
    ]
    assert "kubernetes-" not in run.text
    assert "note: in the recycle bin, and left out: user gone, group old." in run.said
