"""`lldap-operator export` on a live lldap: what it writes, and that applying it changes nothing."""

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
    """Users in groups, with attributes, pictures and letters of many scripts; memberships made."""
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
def test_applying_the_export_changes_nothing_but_the_operator_s_own_attributes():
    bed = Bed()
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
        "updateUser": 40,  # the owner, and the grants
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
    """All but the mark, its attribute, and the date of the last change, which it moves."""
    dump = {key: value for key, value in dump.items() if not key.endswith(OPERATOR_ATTRIBUTES)}
    for value in dump.values():
        if isinstance(value, dict):
            for name in OPERATOR_ATTRIBUTES:
                value["attributes"].pop(name, None)
            value["columns"].pop("modified_date", None)
    return dump


def test_with_secrets_each_user_has_one_to_fill_in_and_applying_it_again_keeps_its_data():
    bed = Bed()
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


def test_who_logged_in_is_left_out_with_a_note():
    bed = Bed()
    run = exported(bed)
    assert run.text == ""
    assert len(run.notes) == 1
    assert run.notes[0].startswith('note: user "admin" is the account that logged in')
    assert run.left_out == []


def test_the_same_lldap_gives_the_same_text_whatever_the_order_of_its_answers():
    bed = Bed()
    small(bed)
    first = exported(bed).text
    with bed.lldap.database() as store:
        for table in (store.state.users, store.state.groups):
            table.rows = dict(reversed(table.rows.items()))
    assert exported(bed).text == first


# --- built-in groups --------------------------------------------------------------------------


def privileged(bed):
    """alice is an admin too; nobody is in ops, or has an attribute."""
    small(bed)
    client = client_of(bed)
    declare(client)
    client.create_group_with_details("ops")
    client.add_user_to_group("alice", 1)


def test_admins_stay_beside_everybody_else_and_their_built_in_group_allows_it():
    bed = Bed()
    privileged(bed)
    run = exported(bed, ELSEWHERE)
    assert run.left_out == []
    (outside,) = [each for each in run.manifests if each.namespace != "team-a"]
    assert (outside.namespace, outside.name) == (VIRTUAL, "default--lldap-admin")
    assert outside.body["spec"] == {"displayName": "lldap_admin", "allowedNamespaces": ["team-a"]}
    assert 'group "lldap_admin" allows team-a: whoever may write' in run.said


def test_after_one_start_with_adoption_an_admin_is_managed_from_its_own_namespace():
    bed = Bed(adoption=Adoption.ALWAYS)
    privileged(bed)
    apply_text(bed, exported(bed, ELSEWHERE).text)
    bed.start()
    bed.run(5)
    later = SecondOperatorBed(bed, "restarted")  # with the default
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
def test_what_belongs_to_the_selected_comes_with_it(patterns, found):
    bed = Bed()
    privileged(bed)
    run = exported(bed, **patterns)
    assert names(run) == found
    assert run.left_out == []


def test_a_pattern_that_matches_nothing_is_reported():
    (line,) = exported(Bed(), users=["alcie"]).left_out
    assert line == 'not carried over: user "alcie": lldap has none of this name: correct it'


def test_an_attribute_comes_with_its_values_and_no_other():
    bed = Bed()
    client = client_of(bed)
    declare(client)
    client.create_user("alice", "a@example.org", attributes={"phone": ["1"], "size": ["2"]})
    run = exported(bed, attributes=["Phone"])
    assert names(run) == {"AttributeSchema user-phone", "User alice"}
    assert run.spec("LldapUser", "alice")["attributes"] == [{"name": "phone", "value": ["1"]}]


@pytest.mark.parametrize("seconds", [5, 60], ids=["in the delay", "locked out"])
def test_the_recycle_bin_and_the_operators_attributes_are_left_out(seconds):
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
