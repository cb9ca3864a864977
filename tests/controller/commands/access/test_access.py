"""Tests for `lldap-operator access`, which lists group memberships and their sources."""

import csv
import json

import pytest

from controller.access.undeclared import count_undeclared_privileged
from controller.api.names import GRANTS_ATTRIBUTE
from tests.support.bed import Bed
from tests.support.directory import Directory, owner_attr
from tests.support.kubebed import status_answer
from tests.support.planning import run_reading

HOSTILE = '=cmd|"x";\x1b[2J\u202e'


def access(bed, *flags, **options):
    """Run `access`, and return its exit code and output lines."""
    ran = run_reading(bed, "access", *flags, **options)
    return ran.code, ran.said.splitlines()


@pytest.fixture(scope="module")
def bed():
    bed = Bed()
    directory = Directory(bed)
    bed.group("developers")
    bed.group("oncall")
    bed.group("wiki", includeGroups=["developers"])
    bed.group("pager", includeGroups=["oncall"])
    bed.user("alice", groups=["developers"])
    bed.membership("alice", "oncall", expiresAt="2040-01-31")
    bed.user("bob", groups=["developers"], disabled=True)
    bed.user("carol", groups=["developers", "oncall"], expiresAt="2041-01-01")
    bed.membership("carol", "oncall", expiresAt="2040-01-31")
    bed.run(3)
    directory.make_group("book-club", "alice")
    directory.make_user("007")
    directory.make_user("root", "lldap_admin")
    directory.make_user(
        "far", "lldap_admin", owner_attr=owner_attr("uid-9", "far", cluster="cluster-2")
    )
    directory.make_group(HOSTILE, "007")
    return bed


def test_access_lists_groups_of_user_with_source_and_expiry(bed):
    assert access(bed, "--user", "Alice") == (
        0,
        [
            "GROUP       WHY                                  UNTIL",
            "book-club   added in lldap",
            "developers  spec.groups of team-a/alice",
            "oncall      LldapMembership team-a/alice-oncall  2040-01-31 00:00 UTC",
            "pager       includes oncall                      2040-01-31 00:00 UTC",
            "wiki        includes developers",
        ],
    )


def test_access_lists_group_members_with_effective_expiry(bed):
    assert access(bed, "--group", "oncall")[1] == [
        "USER   WHY                                  UNTIL",
        "alice  LldapMembership team-a/alice-oncall  2040-01-31 00:00 UTC",
        "carol  LldapMembership team-a/carol-oncall  2041-01-01 00:00 UTC",
    ]


def test_access_lists_every_included_group_that_grants_membership():
    bed = Bed()
    for name in ("sales", "support", "legal"):
        bed.group(name)
    bed.group("wiki", includeGroups=["sales", "support", "legal"])
    bed.user("alice", groups=["sales", "support"])
    bed.run(15)
    (row,) = json.loads("".join(access(bed, "--group=wiki", "--output=json")[1]))
    assert row["reasons"] == ["includes sales", "includes support"]


def test_access_lists_every_account_without_options(bed):
    lines = [" ".join(each.split()) for each in access(bed)[1]]
    assert {"bob (disabled) - in no group", "root lldap_admin added in lldap"} <= set(lines)
    assert "admin lldap_admin the operator's own account" in lines
    assert all(each.isprintable() for each in lines)


def test_access_undeclared_lists_privileged_accounts_first(bed):
    found = json.loads("".join(access(bed, "--undeclared", "-o", "json")[1]))
    assert [(each["kind"], each["name"], each["privileged"]) for each in found] == [
        ("user", "admin", True),
        ("user", "far", True),
        ("user", "root", True),
        ("user", "007", False),
        ("group", HOSTILE, False),
        ("group", "book-club", False),
    ]
    assert found.pop(1)["state"].startswith("owned by cluster ")
    assert access(bed, "--undeclared")[1][3].split() == ["user", "root", "yes", "lldap_admin"]
    bed.operator.directory.refresh()
    assert count_undeclared_privileged(bed.operator.reconcilers.cache_view()) == 1


def test_access_escapes_control_characters_in_json_and_formulas_in_csv(bed):
    lines = access(bed, "--user=007", "--output=json")[1]
    assert all(each.isascii() and each.isprintable() for each in lines)
    assert json.loads("".join(lines)) == [
        {
            "user": "007",
            "userState": "",
            "group": HOSTILE,
            "groupState": "",
            "member": True,
            "reasons": ["added in lldap"],
            "until": None,
        }
    ]
    (row,) = csv.DictReader(access(bed, "--user=007", "--output=csv")[1])
    assert (row["user"], row["group"]) == ("'007", '\'=cmd|"x";\\u001b[2J\\u202e')


@pytest.mark.parametrize(
    ("flags", "code", "said"),
    [
        (["--user=alise"], 1, 'lldap has no user "alise"; the nearest is "alice"'),
        (["--group=Wikki"], 1, 'lldap has no group "Wikki"; the nearest is "wiki"'),
        (
            ["--user="],
            2,
            (
                "kubectl lldap access: argument --user: is empty. Give it a value; "
                "see kubectl lldap access --help"
            ),
        ),
        (
            ["--undeclared", "--group=wiki"],
            2,
            "--undeclared cannot be combined with --user or --group",
        ),
    ],
)
def test_access_prints_only_error_for_unknown_name_or_invalid_flags(bed, flags, code, said):
    assert access(bed, *flags) == (code, [said])


def test_access_exits_2_when_reading_cluster_is_forbidden(bed):
    code, (said,) = access(bed, answer=lambda _call: status_answer(403, "Forbidden", "no"))
    assert (code, said.startswith("the cluster cannot be read")) == (2, True)


def test_access_labels_users_and_groups_in_recycle_bin():
    bed = Bed(recycle_bin_seconds=3600, deletion_delay_seconds=600)
    bed.group("crew")
    bed.user("alice", groups=["crew"])
    bed.run(3)
    bed.delete("LldapUser", "alice")
    bed.delete("LldapGroup", "crew")
    bed.run(3)
    (row,) = json.loads("".join(access(bed, "--user=alice", "-o=json")[1]))
    assert (row["userState"], row["groupState"]) == ("in the recycle bin",) * 2


def test_access_infers_spec_groups_grant_of_account_without_record_of_grants():
    """Release 0.1.0 kept no record of grants, so only the generated LldapMembership shows one."""
    bed = Bed()
    bed.group("crew", deletionPolicy="Retain")
    bed.user("alice", groups=["crew", "later"])
    bed.run(3)
    bed.delete("LldapGroup", "crew")
    bed.run(3)
    Directory(bed).make_group("later", "alice")
    with bed.lldap.database() as store:
        store.update(store.state.users, "alice", columns={}, remove=[GRANTS_ATTRIBUTE], insert={})
    bed.forge("LldapUser", "alice", {"grants": None, "grantsSeal": None})
    crew, later = json.loads("".join(access(bed, "--user=alice", "-o=json")[1]))
    assert crew["reasons"] == ["spec.groups of team-a/alice"]
    assert later["reasons"] == ["added in lldap"]


def test_access_shows_pending_membership_additions_and_removals():
    bed = Bed()
    bed.group("old")
    bed.group("new")
    bed.user("alice", groups=["old"])
    bed.membership("alice", "new")
    bed.run(3)
    bed.user("alice", groups=[])
    Directory(bed).remove("alice", "new")
    assert access(bed, "--user=alice")[1][1:] == [
        "new    LldapMembership team-a/alice-new; not added yet",
        "old    to be removed, since spec.groups does not name the group",
    ]


def test_access_explains_why_requested_membership_is_not_granted():
    bed = Bed()
    bed.group("club", namespace="team-b")
    bed.user("nils", groups=["club", "nowhere"])
    bed.user("olga")
    bed.membership("olga", "club")
    bed.membership("olga", "over", expiresAt="2001-01-01")
    bed.run(3)
    refused = "not added yet, since the group does not allow its namespace"
    assert access(bed, "--user=nils")[1][1:] == [
        f"club     spec.groups of team-a/nils; {refused}",
        "nowhere  spec.groups of team-a/nils; not added yet, since lldap has no such group",
    ]
    assert access(bed, "--user=olga")[1][1:] == [
        f"club   LldapMembership team-a/olga-club; {refused}"
    ]
    rows = json.loads("".join(access(bed, "--group=club", "-o=json")[1]))
    assert [(row["user"], row["member"]) for row in rows] == [("nils", False), ("olga", False)]


def test_access_table_aligns_wide_characters_and_quotes_ambiguous_names():
    bed = Bed()
    directory = Directory(bed)
    directory.make_user("admin ")
    for name in ("設計部", "a, b", "c"):
        directory.make_group(name, "admin ")
    assert access(bed, "--user=admin ")[1] == [
        "GROUP   WHY             UNTIL",
        '"a, b"  added in lldap',
        "c       added in lldap",
        "設計部  added in lldap",
    ]
    (line,) = (each for each in access(bed, "--undeclared")[1] if '"admin "  ' in each)
    assert line.endswith('no          "a, b", c, 設計部')


def test_access_does_not_show_admin_as_disabled_before_the_lock_out_has_happened():
    bed = Bed()
    bed.user("carol")
    bed.settle()
    Directory(bed).add("carol", "lldap_admin")
    bed.stop()
    bed.user("carol", disabled=True)
    (row,) = json.loads("".join(access(bed, "--user", "carol", "-o", "json")[1]))
    assert (row["group"], row["userState"]) == ("lldap_admin", "")
