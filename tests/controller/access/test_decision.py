"""Tests the decision whether an account joins, stays in or leaves a group.

The tables follow the rules in docs/reference/access.md. Each row is about the account alice and the
group devs, both in the namespace `home` unless the row says otherwise. A row gives the expected
verdict, its cause, and the grants (the recorded causes of the membership) to store afterwards.
"""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from controller.access.decision import decide, decide_all
from controller.access.exactloss import leaves_after_deletion
from controller.access.facts import (
    AccountFacts,
    Admission,
    ExplicitMembership,
    GroupFacts,
    Inclusion,
    SpecName,
)
from controller.access.generated import digest
from controller.access.grants import ENDED, GrantRecord, Source
from controller.access.plan import AccessPlan
from controller.access.verdict import Cause
from lldap import Group
from tests.controller.access.facts import (
    BY_M,
    BY_NAME,
    BY_TEAM,
    OLD,
    RETAINED,
    THEIRS,
    THEM,
    US,
    obj,
)

IDS = {"devs": 7, "team": 8, "lldap_admin": 1}


def in_lldap(name):
    return Group(IDS[name], name, f"{name}-uuid", "", {})


def group(*grants, name="devs", **facts):
    """Build the facts about a group that has an active LldapGroup.

    By default, the account is a member of the group if any `grants` are given.
    """
    defaults = {"owner": obj(name), "is_active": True, "is_member": bool(grants)}
    return GroupFacts(
        group=in_lldap(name),
        is_built_in=name.startswith("lldap_"),
        grants=tuple(each for each in grants if each.author != THEM),
        foreign_grants=tuple(each for each in grants if each.author == THEM),
        **{"names": (name,), "joinable_name": name, **defaults, **facts},
    )


def admins(*grants, **facts):
    return group(*grants, name="lldap_admin", **{"owner": obj("admins", "system"), **facts})


def written(name="m", *, is_active=True, has_expired=False, **more):
    return ExplicitMembership(obj(name, **{"groupName": "devs", **more}), is_active, has_expired)


def named(admission=Admission.ADMITTED, name="devs"):
    return SpecName(name, admission)


BY_N = replace(BY_M, by=digest("n"))
SHARED = replace(BY_NAME, shared=True)

INCLUDES_TEAM = (Inclusion(in_lldap("team"), "team"),)
IN_TEAM = group(name="team", is_member=True)
EXACT, AWAY = obj("devs", exactMembers=True), obj("devs", "away")
NO_OBJECT = {"owner": None, "is_active": False}
PAUSED = {"is_active": False}


def row(title, facts, outcome, *, team=IN_TEAM, **account):
    known = {"owner": obj("alice"), "is_active": True, "privileged_namespace": "system"}
    groups = {facts.group.id: facts, team.group.id: team}
    alice = AccountFacts(author=US, groups=groups, **known | account)
    return pytest.param(alice, facts, outcome, id=title)


def outcome_of(account, facts):
    """Summarize the decision as a short string, such as "JOIN GROUPS: groups"."""
    decision = decide(account, facts)
    soon = " soon out" if decision.leaves_soon else ""
    outdated = " outdated" if any(each.is_outdated for each in decision.evaluations) else ""
    grants = [] if decision.verdict.name == "LEAVE" else sorted(map(_word, decision.grants))
    words = f"{decision.verdict.name} {decision.cause.name}{soon}{outdated}"
    return f"{words}: {', '.join(grants)}" if grants else words


def _word(grant):
    names = {digest("m"): "m", digest("n"): "n", "": "retained"}
    word = names[grant.by] if grant.source is Source.MEMBERSHIP else grant.source.value
    return word + {THEM: " of theirs"}.get(grant.author, "") + " ended" * (grant.owner_uid == ENDED)


def table(*rows):
    return pytest.mark.parametrize(("account", "facts", "outcome"), rows)


@table(
    row("an admitted name asks", group(spec_name=named()), "JOIN GROUPS: groups"),
    row("a name waits for admission", group(spec_name=named(Admission.PENDING)), "KEEP UNADMITTED"),
    row("a denied name is nothing", group(spec_name=named(Admission.DENIED)), "IGNORE NONE"),
    row(
        "a member is admitted only once",
        group(BY_NAME, spec_name=named(Admission.DENIED)),
        "KEEP GROUPS: groups",
    ),
    row(
        "a denied name of a removed member ends",
        group(BY_NAME, spec_name=named(Admission.DENIED), is_member=False),
        "LEAVE NOT_NAMED",
    ),
    row(
        "a name takes over from an inclusion without object",
        group(BY_TEAM, spec_name=named(), **NO_OBJECT),
        "KEEP GROUPS: groups",
    ),
    row("a removed name ends", group(BY_NAME), "LEAVE NOT_NAMED"),
    row("a member added in lldap stays", group(is_member=True), "IGNORE NONE"),
    row("a paused user holds", group(BY_NAME), "KEEP GROUPS: groups", **PAUSED),
    row("a retained account stays", group(BY_NAME), "IGNORE NONE: groups", **NO_OBJECT),
    row(
        "a group that lost its object keeps members",
        group(BY_NAME, spec_name=named(), **NO_OBJECT),
        "KEEP GROUPS: groups",
    ),
    row(
        "a renamed group keeps members",
        group(BY_NAME, spec_name=named(), joinable_name="engineers"),
        "KEEP GROUPS: groups",
    ),
    row(
        "an adopted account gives back what it was given",
        group(BY_NAME, spec_name=named()),
        "LEAVE USER_DELETED",
        owner=obj("alice", deleting=True),
        is_finalizing=True,
    ),
    row(
        "and keeps what it came with",
        group(replace(BY_NAME, given=False), spec_name=named()),
        "KEEP GROUPS: groups",
        owner=obj("alice", deleting=True),
        is_finalizing=True,
    ),
    row(
        "with Retain it keeps all",
        group(BY_NAME, spec_name=named()),
        "JOIN GROUPS: groups",
        owner=obj("alice", deleting=True, deletionPolicy="Retain"),
        is_finalizing=True,
    ),
    row(
        "also a group for which a membership stood in",
        group(BY_M, spec_name=named(Admission.REPLACED), memberships=[written(deleting=True)]),
        "JOIN GROUPS: groups",
        owner=obj("alice", deleting=True, deletionPolicy="Retain"),
    ),
)
def test_decide_joins_keeps_or_leaves_group_according_to_spec_groups(account, facts, outcome):
    assert outcome_of(account, facts) == outcome


@table(
    row("it asks", group(memberships=[written()]), "JOIN MEMBERSHIP: m"),
    row(
        "not before its finalizer", group(memberships=[written(finalizer=False)]), "KEEP MEMBERSHIP"
    ),
    row("not from a closed namespace", group(memberships=[written()], owner=AWAY), "IGNORE NONE"),
    row("deleted", group(BY_M, memberships=[written(deleting=True)]), "LEAVE MEMBERSHIP_DELETED"),
    row(
        "expired, it also removes a member added in lldap",
        group(memberships=[written(has_expired=True)], is_member=True),
        "LEAVE MEMBERSHIP_EXPIRED",
    ),
    row(
        "paused, it holds even when expired",
        group(BY_M, memberships=[written(is_active=False, has_expired=True)]),
        "KEEP MEMBERSHIP: m",
    ),
    row(
        "deleted with Retain",
        group(BY_M, memberships=[written(deleting=True, deletionPolicy="Retain")]),
        "IGNORE NONE: retained",
    ),
    row(
        "its name means another group now",
        group(BY_M, memberships=[written()], names=("engineers",)),
        "LEAVE NAME_REUSED",
    ),
    row(
        "paused from the start, it is nothing",
        group(memberships=[written(is_active=False)]),
        "IGNORE NONE",
    ),
    row(
        "ended, and gone with its user",
        group(replace(BY_M, owner_uid=ENDED)),
        "LEAVE MEMBERSHIP_DELETED",
        **NO_OBJECT,
    ),
    row(
        "it takes a reason over in a group without object",
        group(BY_NAME, memberships=[written()], **NO_OBJECT),
        "KEEP MEMBERSHIP: m",
    ),
    row(
        "but not before its finalizer",
        group(BY_NAME, memberships=[written(finalizer=False)], **NO_OBJECT),
        "KEEP MEMBERSHIP: groups",
    ),
    row(
        "a name replaces one that a restore left out",
        group(replace(BY_M, owner_uid="former"), spec_name=named()),
        "JOIN GROUPS: groups",
        new_for_seconds=30,
    ),
    row(
        "another replaces one that was left behind",
        group(BY_M, memberships=[written("n")]),
        "JOIN MEMBERSHIP: n",
        **NO_OBJECT,
    ),
    row("gone with its user", group(BY_M), "IGNORE NONE: m", **NO_OBJECT),
    row(
        "gone while its user is paused",
        group(replace(BY_M, owner_uid="former")),
        "IGNORE NONE: m",
        **PAUSED,
    ),
    row("gone without its finalizer", group(BY_M), "IGNORE NONE: retained"),
    row(
        "missing after a restore, for a minute",
        group(replace(BY_M, owner_uid="former")),
        "KEEP RESTORING: m",
        new_for_seconds=30,
    ),
    row("and after that", group(replace(BY_M, owner_uid="former")), "LEAVE MEMBERSHIP_DELETED"),
    row(
        "missing, and the record is an older copy",
        group(replace(BY_M, owner_uid=ENDED)),
        "LEAVE MEMBERSHIP_DELETED",
    ),
)
def test_decide_joins_keeps_or_leaves_group_according_to_explicit_membership(
    account, facts, outcome
):
    assert outcome_of(account, facts) == outcome


@table(
    row("it asks", group(inclusions=INCLUDES_TEAM), "JOIN INCLUDED: include"),
    row(
        "it ends",
        group(BY_TEAM, inclusions=INCLUDES_TEAM),
        "LEAVE NOT_INCLUDED",
        team=group(name="team"),
    ),
    row(
        "it does not claim a member added in lldap",
        group(inclusions=INCLUDES_TEAM, is_member=True),
        "JOIN INCLUDED",
    ),
    row(
        "a name that adds outweighs one that only keeps",
        group(
            BY_TEAM, inclusions=(Inclusion(in_lldap("team"), "crew", adds=False), *INCLUDES_TEAM)
        ),
        "JOIN INCLUDED: include",
    ),
    row(
        "it adds no user that is being deleted",
        group(inclusions=INCLUDES_TEAM),
        "IGNORE NONE",
        owner=obj("alice", deleting=True),
    ),
    row(
        "it takes over from a membership that ends",
        group(inclusions=INCLUDES_TEAM, is_member=True, memberships=[written(has_expired=True)]),
        "JOIN INCLUDED: include",
    ),
    row(
        "it holds while a membership waits for its finalizer",
        group(BY_TEAM, inclusions=INCLUDES_TEAM),
        "KEEP INCLUDED: include",
        team=group(name="team", memberships=[written(finalizer=False, groupName="team")]),
    ),
    row("a paused group holds", group(BY_TEAM, **PAUSED), "KEEP INCLUDED: include"),
    row("a group without object holds", group(BY_TEAM, **NO_OBJECT), "KEEP INCLUDED: include"),
    row(
        "a cycle keeps nobody in",
        group(BY_TEAM, inclusions=INCLUDES_TEAM),
        "LEAVE NOT_INCLUDED",
        team=group(BY_TEAM, name="team", inclusions=[Inclusion(in_lldap("devs"), "devs")]),
    ),
    row(
        "nobody joins through a stranger's place",
        group(inclusions=INCLUDES_TEAM),
        "IGNORE NONE",
        team=group(name="team", is_member=True, owner=EXACT),
    ),
)
def test_include_groups_determines_whether_account_is_added_kept_or_removed(
    account, facts, outcome
):
    assert outcome_of(account, facts) == outcome


@table(
    row(
        "each is recorded",
        group(spec_name=named(), memberships=[written(), written("n")], inclusions=INCLUDES_TEAM),
        "JOIN MEMBERSHIP: groups, include, m, n",
    ),
    row(
        "one ends, another asks",
        group(BY_M, BY_N, memberships=[written(deleting=True), written("n")]),
        "JOIN MEMBERSHIP: n",
    ),
    row(
        "one ends, a paused one holds", group(BY_NAME, BY_TEAM, **PAUSED), "KEEP INCLUDED: include"
    ),
    row(
        "one ends, and stays recorded until the next is",
        group(BY_M, memberships=[written(deleting=True), written("n", finalizer=False)]),
        "KEEP MEMBERSHIP: m ended",
    ),
    row(
        "an inclusion does not make up for that",
        group(
            BY_M,
            BY_TEAM,
            spec_name=named(Admission.PENDING),
            memberships=[written(deleting=True)],
            inclusions=INCLUDES_TEAM,
        ),
        "JOIN INCLUDED: include, m ended",
    ),
    row(
        "a written membership replaces the name",
        group(BY_NAME, spec_name=named(Admission.REPLACED), memberships=[written()]),
        "JOIN MEMBERSHIP: m",
    ),
    row(
        "when it ends, the name has to be admitted again",
        group(BY_M, spec_name=named(Admission.DENIED), memberships=[written(deleting=True)]),
        "LEAVE MEMBERSHIP_DELETED",
    ),
    row(
        "a name claims a retained member", group(RETAINED, spec_name=named()), "JOIN GROUPS: groups"
    ),
    row(
        "an inclusion does not",
        group(RETAINED, inclusions=INCLUDES_TEAM),
        "JOIN INCLUDED: include, retained",
    ),
    row(
        "a group without object does not outlast a name",
        group(BY_NAME, BY_TEAM, **NO_OBJECT),
        "LEAVE NOT_NAMED",
    ),
    row("another operator's holds", group(BY_NAME, THEIRS), "KEEP FOREIGN: groups of theirs"),
)
def test_decide_combines_grants_from_several_sources_into_one_verdict(account, facts, outcome):
    assert outcome_of(account, facts) == outcome


@table(
    row(
        "an allowed namespace joins",
        group(spec_name=named(), owner=obj("devs", "away", allowedNamespaces=["home"])),
        "JOIN GROUPS: groups",
    ),
    row(
        "a namespace is taken off",
        group(SHARED, spec_name=named(), owner=AWAY),
        "LEAVE NOT_ALLOWED",
    ),
    row(
        "a member waits for the admission of an included group",
        group(SHARED, spec_name=named(), owner=AWAY, inclusions=INCLUDES_TEAM),
        "KEEP UNADMITTED: groups",
        team=group(name="team", spec_name=named(Admission.PENDING, "team")),
    ),
    row(
        "and leaves if that is denied",
        group(SHARED, spec_name=named(), owner=AWAY, inclusions=INCLUDES_TEAM),
        "LEAVE NOT_ALLOWED",
        team=group(name="team", spec_name=named(Admission.DENIED, "team")),
    ),
    row(
        "a paused group admits no other namespace",
        group(
            memberships=[written()], owner=obj("devs", "away", allowedNamespaces=["home"]), **PAUSED
        ),
        "IGNORE NONE",
    ),
    row(
        "an inclusion that only keeps does not keep a refused namespace",
        group(SHARED, BY_TEAM, owner=AWAY, inclusions=[INCLUDES_TEAM[0]._replace(adds=False)]),
        "LEAVE NOT_NAMED",
    ),
    row(
        "a membership without finalizer waits for the new object too",
        group(BY_NAME, memberships=[written(finalizer=False)], owner=AWAY, new_for_seconds=30),
        "KEEP RESTORING: groups",
    ),
    row("also for a paused user", group(SHARED, owner=AWAY), "LEAVE NOT_ALLOWED", **PAUSED),
    row(
        "not by a paused group",
        group(SHARED, spec_name=named(), owner=AWAY, **PAUSED),
        "KEEP GROUPS: groups",
    ),
    row("the group has moved", group(BY_NAME, spec_name=named(), owner=AWAY), "LEAVE NOT_ALLOWED"),
    row(
        "its new object waits a minute",
        group(BY_NAME, owner=AWAY, new_for_seconds=30),
        "KEEP RESTORING: groups",
        **NO_OBJECT,
    ),
    row(
        "and waits for an account that follows it",
        group(BY_NAME, spec_name=named(), owner=AWAY),
        "KEEP GROUPS: groups",
        waiting_namespaces={"away"},
    ),
    row(
        "it moved before an upgrade",
        group(OLD, spec_name=named(), owner=AWAY, keeps_old_members=True),
        "KEEP GROUPS outdated: groups",
    ),
    row(
        "and its spec has changed since",
        group(OLD, spec_name=named(), owner=AWAY),
        "LEAVE NOT_ALLOWED",
    ),
    row(
        "another operator's members stay",
        admins(THEIRS),
        "KEEP FOREIGN: groups of theirs",
        **NO_OBJECT,
    ),
    row(
        "a new install takes no rights",
        admins(SHARED, owner=obj("admins", "system", generation=1)),
        "IGNORE NONE: groups",
        **NO_OBJECT,
    ),
    row("until its list is written", admins(SHARED), "IGNORE NONE soon out: groups", **NO_OBJECT),
    row(
        "and a minute has passed", admins(SHARED, is_overdue=True), "LEAVE NOT_ALLOWED", **NO_OBJECT
    ),
    row(
        "the built-in groups' former namespace removes no admin",
        admins(BY_NAME),
        "IGNORE PROTECTED: groups",
    ),
)
def test_decide_restricts_group_members_to_allowed_namespaces(account, facts, outcome):
    assert outcome_of(account, facts) == outcome


@table(
    row("a stranger is named", group(is_member=True, owner=EXACT), "IGNORE NONE soon out"),
    row(
        "and leaves a minute later",
        group(is_member=True, owner=EXACT, is_overdue=True),
        "LEAVE NOT_EXACT",
    ),
    row("a retained member is one", group(RETAINED, owner=EXACT), "IGNORE NONE soon out: retained"),
    row("a paused group names nobody", group(is_member=True, owner=EXACT, **PAUSED), "IGNORE NONE"),
    row(
        "an inclusion counts",
        group(is_member=True, owner=EXACT, inclusions=INCLUDES_TEAM),
        "JOIN INCLUDED",
    ),
    row(
        "another operator's reason counts",
        group(THEIRS, owner=EXACT),
        "KEEP FOREIGN: groups of theirs",
    ),
    row(
        "a membership spares an account without object",
        group(is_member=True, owner=EXACT, memberships=[written()._replace(may_name_user=False)]),
        "IGNORE NONE",
        **NO_OBJECT,
    ),
    row(
        "an account in the recycle bin stays until it is locked out",
        group(BY_NAME, owner=EXACT),
        "IGNORE NONE: groups",
        is_untouchable=True,
        **NO_OBJECT,
    ),
    row(
        "the operator's own account stays",
        group(is_member=True, owner=EXACT, is_overdue=True),
        "IGNORE NONE",
        is_own_account=True,
    ),
)
def test_decide_removes_members_without_grant_under_exact_members(account, facts, outcome):
    assert outcome_of(account, facts) == outcome


@table(
    row(
        "a disabled account leaves, whoever asks",
        group(BY_NAME, THEIRS, spec_name=named()),
        "LEAVE DISABLED",
        is_disabled=True,
    ),
    row(
        "it joins nothing while its object is paused",
        group(memberships=[written()]),
        "KEEP DISABLED",
        is_disabled=True,
        **PAUSED,
    ),
    row(
        "a disabled account leaves a built-in group that it was added to in lldap",
        admins(is_member=True),
        "LEAVE DISABLED",
        is_disabled=True,
    ),
    row(
        "no new group before the new password",
        group(spec_name=named()),
        "KEEP AWAITS_PASSWORD",
        joining_blocked=Cause.AWAITS_PASSWORD,
    ),
    row(
        "a group that it waits for does not count as included",
        group(is_member=True, owner=EXACT, inclusions=INCLUDES_TEAM),
        "IGNORE NONE soon out",
        team=group(name="team", spec_name=named(name="team")),
        joining_blocked=Cause.AWAITS_PASSWORD,
    ),
    row(
        "but a member stays",
        group(BY_NAME, spec_name=named()),
        "JOIN GROUPS: groups",
        joining_blocked=Cause.AWAITS_PASSWORD,
    ),
    row(
        "no rights for an account of another namespace",
        admins(spec_name=named(name="lldap_admin"), owner=obj("admins")),
        "KEEP OTHER_NAMESPACE",
        is_from_other_namespace=True,
    ),
    row(
        "but ordinary groups",
        group(spec_name=named()),
        "JOIN GROUPS: groups",
        is_from_other_namespace=True,
    ),
)
def test_decide_restricts_groups_of_disabled_or_newly_adopted_account(account, facts, outcome):
    assert outcome_of(account, facts) == outcome


def test_decide_all_removes_account_from_parent_group_when_leaving_included_group():
    keeps_admins = Inclusion(in_lldap("lldap_admin"), "lldap_admin", adds=False)
    team = group(name="team", is_member=True, owner=EXACT, is_overdue=True)
    groups = {
        7: group(BY_TEAM, inclusions=INCLUDES_TEAM),
        8: replace(team, inclusions=(keeps_admins,)),
        1: admins(is_member=True),
    }
    alice = AccountFacts(author=US, groups=groups)
    assert outcome_of(alice, groups[7]) == "KEEP INCLUDED: include"
    assert [each.verdict.name for each in decide_all(alice, [7, 8])] == ["LEAVE", "LEAVE"]


def test_spec_groups_grant_treats_retained_member_as_added_in_lldap():
    retained = written(deleting=True, deletionPolicy="Retain")
    devs = group(BY_M, spec_name=named(), memberships=[retained])
    alice = AccountFacts(author=US, groups={7: devs}, owner=obj("alice"), is_active=True)
    assert decide(alice, devs).grants == (replace(BY_NAME, given=False),)


def test_account_joins_parent_group_when_included_group_keeps_but_does_not_add_members():
    keeps_admins = Inclusion(in_lldap("lldap_admin"), "lldap_admin", adds=False)
    groups = {
        7: group(inclusions=INCLUDES_TEAM),
        8: group(replace(BY_TEAM, by="1"), name="team", inclusions=(keeps_admins,)),
        1: admins(is_member=True),
    }
    assert outcome_of(AccountFacts(author=US, groups=groups), groups[7]) == "JOIN INCLUDED: include"


def test_account_joins_parent_group_through_nested_include_groups_in_one_decision():
    groups = {
        7: group(inclusions=INCLUDES_TEAM),
        8: group(name="team", inclusions=[Inclusion(in_lldap("lldap_admin"), "lldap_admin")]),
        1: admins(is_member=True),
    }
    assert outcome_of(AccountFacts(author=US, groups=groups), groups[7]) == "JOIN INCLUDED: include"


def plan_for(devs, **account):
    groups = {7: devs, 8: IN_TEAM}
    alice = AccountFacts(author=US, groups=groups, owner=obj("alice"), is_active=True, **account)
    found = SimpleNamespace(group_ids={key for key in groups if groups[key].is_member})
    return AccessPlan(found, alice, decide_all(alice, groups), [], [], GrantRecord())


def test_leaves_after_deletion_lists_only_groups_that_account_would_lose():
    plan = plan_for(group(RETAINED, owner=EXACT))
    assert [each.group.display_name for each in leaves_after_deletion(plan)] == ["devs"]


def test_joins_without_owner_lists_including_group_while_account_awaits_password():
    plan = plan_for(group(inclusions=INCLUDES_TEAM), joining_blocked=Cause.AWAITS_PASSWORD)
    assert [each.group.display_name for each in plan.joins_without_owner] == ["devs"]


def test_plan_reports_group_as_extra_when_removed_from_spec_groups():
    assert plan_for(group(BY_NAME)).extra == {"devs": Cause.NOT_NAMED}
