"""Tests of the changes that `plan` predicts or reports as unknown, and of its output formats."""

import itertools
import json

import pytest

from controller.api import DRY_RUN_ANNOTATION, INSTANCE_LABEL, PAUSED_ANNOTATION
from controller.api.names import RESET_PASSWORD_ANNOTATION
from controller.configuration.values import Adoption
from sandbox.lldap.faults import ConnectionLostError
from tests.support.bed import Bed
from tests.support.commandline import settings_of
from tests.support.directory import Directory
from tests.support.kubebed import status_answer
from tests.support.manifestfiles import group, membership, schema, secret, user
from tests.support.planning import apply, lines, plan, report

ADMINS = group(
    "default--lldap-admin", "lldap-system", displayName="lldap_admin", allowedNamespaces=["team-a"]
)
MANAGED = user("ida", passwordPolicy="Manage", passwordSecretRef={"name": "ida"})
GENERATED = user("app", passwordPolicy="Generate", passwordSecretRef={"name": "app"})


def password(text):
    return secret("ida", stringData={"password": text})


def test_plan_lists_changes_per_user_and_is_empty_after_apply(bed):
    groups = [ADMINS, group("family"), group("media", includeGroups=["family"])]
    apply(bed, [*groups, user("alice", email="alice@old.example"), user("bob"), user("carol")])
    bed.user("elsewhere", "team-b")
    bed.settle()
    files = [
        *groups,
        user("alice"),
        user("bob", groups=["lldap_admin"]),
        user("dana", groups=["family"]),
    ]
    code, text = plan(bed, files, "--prune")
    assert code == 1
    assert text.splitlines() == [
        "+ dana      create; email: dana@example.org; joins family, media (through family)",
        "~ alice     email: alice@old.example → alice@example.org",
        "! bob       joins lldap_admin",
        "- carol     delete the account; its password is destroyed at once",
        (
            "unknown: whether the objects of namespace team-b would be pruned: the files have no "
            "object there. Give --selector without --namespace to say which objects the files own"
        ),
        "1 to create, 2 to change, 1 to delete",
    ]
    apply(bed, files)
    assert plan(bed, files) == (0, "nothing to do")


def test_plan_predicts_adoptions_conflicts_and_exact_members_removals(bed, directory):
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    apply(bed, [group("crew"), user("taken", "team-b")])
    for name in ("old", "stranger"):
        directory.make_user(name)
    directory.add("stranger", "crew")
    files = [group("crew", exactMembers=True), user("old", groups=["typo"]), user("taken")]
    found = lines(bed, [*files, user("twin", email="TAKEN@example.org")])
    assert found[:3] == [
        "~ group crew exactMembers: (none) → true",
        "~ old adopt; email: old@by-hand.example → old@example.org",
        "~ stranger leaves crew",
    ]
    assert [line.split(": ")[1:3] for line in found if line.startswith("blocked")] == [
        ["LldapUser team-a/taken", "Conflict"],
        ["LldapUser team-a/twin", "EmailConflict"],
        ["LldapUser team-a/old", "DependencyNotReady"],
    ]


def test_plan_shows_conflicting_group_as_blocked_instead_of_changed(bed):
    apply(bed, [group("crew", "team-b")])
    found = lines(bed, [group("crew", exactMembers=True)])
    assert found[0].startswith("blocked: LldapGroup team-a/crew: Conflict")


def test_plan_lists_already_blocked_object_and_exits_0(bed):
    files = [user("ida", groups=["typo"])]
    apply(bed, files)
    code, text = plan(bed, files)
    assert code == 0
    assert text.startswith("still blocked: LldapUser team-a/ida: DependencyNotReady")


CREW, IDA = group("crew"), user("ida", groups=["crew"])
PIN = [{"name": "pin", "value": ["S3cr3t"]}]
DAY = "2099-01-01"
CHANGES = {
    "~ ida disable; leaves crew": ([CREW, IDA], [CREW, user("ida", disabled=True)]),
    "~ ida enable; joins crew": ([CREW, user("ida", disabled=True)], [CREW, IDA]),
    "~ ida stays in lldap, unmanaged": ([user("ida", deletionPolicy="Retain")], [CREW]),
    "~ ida moves from team-a/ida to team-a/new": (
        [CREW, IDA],
        [CREW, IDA | {"metadata": {"name": "new"}}],
    ),
    "~ ida set attribute pin": ([user("ida")], [schema("pin"), user("ida", attributes=PIN)]),
    "- user attribute pin delete": ([schema("pin", deletionPolicy="Delete")], [CREW]),
    "- group crew delete the group; 1 member loses the group at once": ([CREW, IDA], [IDA]),
    "~ group Team displayName: crew → Team": ([CREW], [group("crew", displayName="Team")]),
    f"~ ida expiresAt in crew: (none) → {DAY}": (
        [CREW, IDA],
        [CREW, user("ida"), membership("ida", "crew", expiresAt=DAY)],
    ),
    "! group lldap_admin allowedNamespaces: (none) → [team-a]": ([], [ADMINS]),
    "~ ida set the password": (
        [MANAGED, password("S3cr3t one")],
        [MANAGED, password("S3cr3t two")],
    ),
    "+ app create; set the password; email: app@example.org": ([], [GENERATED]),
    "- app delete the account; its password is destroyed at once; delete the Secret team-a/app": (
        [GENERATED],
        [CREW],
    ),
    "0 to create, 0 to change, 0 to delete, 1 blocked": (
        [],
        [user("ida", None, {"annotations": {DRY_RUN_ANNOTATION: "true"}})],
    ),
}


@pytest.mark.parametrize("line", CHANGES)
def test_plan_describes_each_kind_of_change_without_revealing_secrets(bed, line):
    before, after = CHANGES[line]
    apply(bed, before)
    assert line in lines(bed, after, "--prune")
    assert "S3cr3t" not in plan(bed, after, "--output=json")[1]


def test_prune_shows_paused_object_as_blocked_instead_of_deleted(bed):
    apply(bed, [CREW, user("ida")])
    bed.annotate("LldapUser", "ida", "paused", "true")
    assert lines(bed, [CREW], "--prune")[-1] == "0 to create, 0 to change, 0 to delete, 1 blocked"


def test_plan_keeps_patched_field_and_removes_fields_dropped_from_manifest(bed):
    apply(bed, [CREW, group("ops"), user("ida", groups=["crew"], firstName="Ida")])
    bed.merge("LldapUser", "ida", {"spec": {"lastName": "Li", "groups": ["crew", "ops"]}})
    bed.settle()
    assert lines(bed, [user("ida")])[0] == "~ ida firstName: Ida → (none); leaves crew"


def refusing(path, code, reason=""):
    return lambda call: status_answer(code, reason, "no") if path in call.path else None


def test_plan_reports_unknown_for_unverifiable_password_or_other_instance(bed):
    apply(bed, [MANAGED, GENERATED, password("her password")])
    assert lines(bed, [MANAGED, password("her password")]) == ["nothing to do"]
    other = user("max", None, {"labels": {INSTANCE_LABEL: "second"}})
    for says, files, options in (
        ("ida changes: the Secret is encrypted", [password("ENC[…]") | {"sops": {}}], {}),
        ("app, ida changes: you may not", [], {"answer": refusing("/secrets", 403, "Forbidden")}),
        ("app changes: you may not", [], {"answer": refusing("/secrets/", 403, "Forbidden")}),
        ("HASH_KEY_FILE is not set", [password("her password")], {"environ": settings_of(bed)}),
        ("does not serve them", [other], {}),
    ):
        unknown, summary = lines(bed, [MANAGED, *files], **options)
        assert says in unknown
        assert summary == "no known changes, 1 unknown"


def test_plan_accepts_another_letter_case_of_the_username(bed):
    apply(bed, [user("ida", username="Ida")])
    assert lines(bed, [user("ida", username="ida")]) == ["nothing to do"]


@pytest.mark.parametrize("is_older", [False, True], ids=["0.6.4", "older"])
def test_plan_of_lock_out_asks_lldap_for_no_further_token(bed, is_older):
    """lldap stores a token for each request to /auth/refresh."""
    bed.lldap.is_before_0_6_4 = is_older
    apply(bed, [MANAGED, password("her password")])
    bed.clear_logs()
    assert lines(bed, [MANAGED | {"spec": MANAGED["spec"] | {"disabled": True}}]) != [
        "nothing to do"
    ]
    assert "/auth/refresh" not in {each.call.operation for each in bed.lldap.log}


def test_plan_exits_2_with_single_error_on_invalid_input_or_outage(bed):
    apply(bed, [MANAGED, GENERATED, password("her password")])

    def lose_proofs(call, forward):
        if "opaque" in call.operation:
            raise ConnectionLostError(sent=False)
        return forward(call)

    bed.lldap.hooks.append(lose_proofs)
    for says, files, options in (
        ("there is no object", "", {}),
        ("unknown field", [user("ida", mail="x")], {}),
        ("spec.username: it cannot be changed", [user("ida", username="other")], {}),
        ("release it first", [user("ida", None, {"labels": {INSTANCE_LABEL: "second"}})], {}),
        ("the cluster cannot be read", [MANAGED], {"answer": refusing("/lldapgroups", 500)}),
        ("the cluster cannot be read", [MANAGED], {"answer": refusing("/secrets/", 500)}),
        ("lldap cannot be read", [MANAGED, password("another one")], {}),
    ):
        code, text = plan(bed, files, **options)
        assert (code, len(text.splitlines())) == (2, 1)
        assert says in text
        comment = plan(bed, files, "--output=markdown", **options)[1].partition("**lldap: ")[2]
        assert comment == f"no plan could be made**\n\n```diff\n{text}\n```"
        report = plan(bed, files, "--output=json", **options)[1].removeprefix(text)
        assert json.loads(report) == {"errors": [text]}


def test_plan_escapes_markdown_and_control_characters_in_names(bed):
    name = "```\n@all <b>\x1b[2J\u202e"
    files = [group("odd", displayName=name)]
    assert json.loads(plan(bed, files, "--output=json")[1])["changes"][0]["name"] == name
    head, _, opening, line, *_, closing = plan(bed, files, "--output=markdown")[1].splitlines()
    assert head == "**lldap: 1 to create, 0 to change, 0 to delete**"
    assert (opening, closing) == ("````diff", "````")
    assert line == r'+ group "```\n@all <b>\u001b[2J\u202e"  create'


def test_plan_aligns_columns_when_names_have_wide_characters(bed):
    text = plan(bed, [group("a", displayName="家族"), group("b", displayName="home")])[1]
    assert text.splitlines()[:2] == ["+ group home  create", "+ group 家族  create"]


def test_group_name_with_comma_causes_plan_warning_and_single_event(bed):
    files = [group("sales", displayName="Sales, EMEA"), group("fine", displayName="Sales EMEA")]
    warning = "warning: the operator would report: group Sales, EMEA: its name has a comma"
    assert warning in plan(bed, files)[1]
    apply(bed, files)
    bed.run(700, step=100)
    assert bed.events.reasons().count("NameNotSearchable") == 1


def test_truncated_markdown_plan_keeps_privileged_changes(bed, monkeypatch):
    monkeypatch.setattr("controller.commands.plan.formats.MAX_COMMENT_CHARACTERS", 200)
    bed.settle()
    files = [ADMINS, *map(user, "abc"), user("z", groups=["lldap_admin"])]
    found = lines(bed, files, "--output=markdown")[3:-1]
    assert [line[0] for line in found] == ["+", "!", "!", "2"]
    assert found[-1] == "2 more lines: see them with --output text"


def admin(metadata=(), **spec):
    return user("ida", None, metadata, **{"groups": ["lldap_admin"]} | spec)


def until(day=None, **spec):
    return membership("ida", "lldap_admin", **({"expiresAt": day} if day else {}), **spec)


def admins(**spec):
    return ADMINS | {"spec": ADMINS["spec"] | spec}


LATER, PLAIN, KEY = "2099-06-01", user("ida"), [{"name": "sshPublicKey", "value": ["x"]}]
MARKS = {
    "! ends later": ([PLAIN, until(DAY)], [PLAIN, until(LATER)]),
    "~ ends sooner": ([PLAIN, until(LATER)], [PLAIN, until(DAY)]),
    "! never ends": ([PLAIN, until(DAY)], [PLAIN, until()]),
    "! replaced by spec.groups": ([PLAIN, until(DAY)], [admin()]),
    "! retained": ([PLAIN, until(DAY)], [PLAIN, until(DAY, deletionPolicy="Retain")]),
    "! account ends later": ([admin(expiresAt=DAY)], [admin()]),
    "~ account ends": ([admin()], [admin(expiresAt=DAY)]),
    "! paused": ([admin()], [admin({"annotations": {PAUSED_ANNOTATION: "true"}})]),
    "! e-mail": ([admin()], [admin(email="other@example.org")]),
    "! key": ([schema("sshPublicKey"), admin()], [schema("sshPublicKey"), admin(attributes=KEY)]),
    "! unmanaged": ([admin(deletionPolicy="Retain")], []),
    "~ name": ([admin()], [admin(firstName="Ida")]),
    "~ disabled": ([admin()], [admin(disabled=True)]),
    "~ no admin": ([CREW, user("ida", expiresAt=DAY)], [CREW, PLAIN]),
    "! not exact": ([admins(exactMembers=True)], []),
    "~ closed": ([], [admins(allowedNamespaces=[])]),
}


@pytest.mark.parametrize("case", MARKS)
def test_plan_flags_change_as_privileged_if_admin_access_grows_lasts_longer_or_changes_hands(
    bed, case
):
    before, after = MARKS[case]
    # Add a second admin, because the plan also flags the loss of the last admin with "!".
    Directory(bed).make_user("deputy", "lldap_admin")
    apply(bed, [ADMINS, *before])
    files = after if case == "~ closed" else [ADMINS, *after]
    assert lines(bed, files, "--prune")[0][0] == case[0]


def test_plan_reports_fields_with_template_variables_as_unknown(bed):
    apply(bed, [CREW, group("ops"), user("ida", groups=["crew", "ops"]), user("wiki-bind")])
    files = [
        CREW,
        group("ops"),
        user("ida", email="ida@${DOMAIN}", groups=["${TEAM:=x}ew"], disabled="${OFF}"),
        user("${APP}-bind"),
    ]
    assert lines(bed, files, "--prune") == [
        "~ ida leaves ops",
        (
            "may be deleted: LldapUser team-a/wiki-bind: it stays only if LldapUser "
            "team-a/${APP}-bind, which cannot be planned, is its manifest"
        ),
        "unknown: all effects of LldapUser team-a/${APP}-bind: it cannot be planned without ${APP}",
        *(
            f"unknown: whether spec.{name} of LldapUser team-a/ida changes: it has the variable {v}"
            for name, v in (("disabled", "${OFF}"), ("email", "${DOMAIN}"), ("groups", "${TEAM}"))
        ),
        "0 to create, 1 to change, 0 to delete, 1 may be deleted",
    ]
    other = user("ida", email="eve@${DOMAIN}", groups=["crew", "ops"])
    assert lines(bed, [other])[0] == '~ ida email: ida@example.org → "eve@${DOMAIN}"'
    literal = user("new", None, {"labels": {"kustomize.toolkit.fluxcd.io/substitute": "disabled"}})
    literal["spec"]["firstName"] = "${NAME}"
    assert len(lines(bed, [literal])) == 2


EXTERNAL = {
    "kind": "ExternalSecret",
    "metadata": {"name": "x"},
    "spec": {"target": {"name": "ida"}},
}


@pytest.mark.parametrize(
    "hidden",
    [
        password("**SOPS**"),
        secret("ida", data={"password": "KipTT1BTKio="}),
        secret("ida", data={"password": "${P}"}),
        password("<path:secret/ida#password>"),
        secret("${APP}", stringData={"password": "long enough"}),
        EXTERNAL,
    ],
)
def test_plan_treats_placeholder_or_external_password_as_unknown_and_not_blocking(bed, hidden):
    assert lines(bed, [MANAGED, hidden])[-1] == "1 to create, 0 to change, 0 to delete"
    apply(bed, [MANAGED, password("her password")])
    *_, unknown, summary = lines(bed, [MANAGED, hidden], "--prune")
    assert unknown.startswith("unknown: whether the password of ida changes")
    assert summary == "no known changes, 1 unknown"


def test_plan_shows_object_already_rejected_by_lldap_as_blocked_instead_of_changed(bed):
    damaged = [{"name": "avatar", "value": ["/9j/4AAQSkZJRg=="]}]
    apply(bed, [CREW, user("hugo")])
    files = [CREW, user("hugo", attributes=damaged), user("new", attributes=damaged)]
    apply(bed, files)
    code, text = plan(bed, files)
    assert (code, text.splitlines()[-1]) == (0, "nothing to do, 2 blocked")
    assert lines(bed, [membership("hugo", "crew"), user("ida")])[-1].startswith("1 to create")
    retried = lines(bed, [user("hugo", attributes=damaged, firstName="Hugo")])
    assert "unknown: whether lldap accepts LldapUser team-a/hugo now" in retried[-2]


def once(reset=None):
    metadata = {"annotations": {RESET_PASSWORD_ANNOTATION: reset}} if reset else {}
    return admin(metadata, passwordPolicy="GenerateOnce", passwordSecretRef={"name": "ida"})


def test_plan_predicts_generate_once_password_and_its_reset(bed):
    assert "create; set the password;" in lines(bed, [ADMINS, once()])[0]
    apply(bed, [ADMINS, once("1"), GENERATED])
    for files in ([once("1")], [once()]):
        assert plan(bed, files) == (0, "nothing to do")
    assert lines(bed, [once("2")])[0] == "! ida set the password; reset-password-at: 1 → 2"
    blind = {"answer": refusing("/secrets", 403, "Forbidden")}
    assert lines(bed, [once("1")], **blind)[1:] == ["no known changes, 1 unknown"]
    assert lines(bed, [once("2")], **blind)[0] == "! ida reset-password-at: 1 → 2"


def test_plan_describes_moves_to_and_restores_from_recycle_bin():
    bed = Bed(recycle_bin_seconds=3600, deletion_delay_seconds=120)
    bob = user("bob", groups=["crew"])
    apply(bed, [CREW, IDA, bob])
    assert lines(bed, [user("bob")], "--prune") == [
        "~ bob leaves crew",
        "- group crew move to the recycle bin; 2 members lose the group after 2 minutes",
        "- ida move to the recycle bin; its password is destroyed after 2 minutes",
        "0 to create, 1 to change, 2 to delete",
    ]
    apply(bed, [user("bob")])
    bed.delete("LldapUser", "ida")
    bed.delete("LldapGroup", "crew")
    # Plan once before the deletion delay of 120 seconds ends, and once after it has ended.
    for seconds in (90, 90):
        bed.run(seconds, step=30)
        assert plan(bed, [user("bob")], "--prune") == (0, "nothing to do")
    assert lines(bed, [CREW, IDA, bob])[:3] == [
        "+ group crew restore",
        "+ ida restore; email: ida@example.org; joins crew",
        "~ bob joins crew",
    ]
    apply(bed, [CREW, IDA, bob])
    assert plan(bed, [CREW, IDA, bob]) == (0, "nothing to do")


def test_plan_shows_no_change_when_user_is_deleted_between_cluster_and_lldap_reads():
    bed = Bed(deletion_delay_seconds=0, recycle_bin_seconds=3600)
    apply(bed, [CREW, IDA])
    removed = []

    def remove_ida(call, forward):
        if not removed:
            removed.append(call)
            bed.delete("LldapUser", "ida")
            bed.run(3)
        return forward(call)

    bed.lldap.hooks.append(remove_ida)
    assert plan(bed, [CREW]) == (0, "nothing to do")
    assert bed.find("LldapUser", "ida") is None


def test_plan_reports_unknown_when_cluster_objects_keep_changing(bed):
    apply(bed, [CREW, IDA])
    numbers = itertools.count()

    def edit(call):
        if "/lldapgroups" in call.path:
            bed.merge("LldapUser", "ida", {"metadata": {"labels": {"n": str(next(numbers))}}})

    unknown, summary = lines(bed, [CREW], answer=edit)
    assert ("objects kept changing" in unknown, summary) == (True, "no known changes, 1 unknown")


def test_plan_says_once_that_users_of_a_renamed_group_stay_members(bed, directory):
    users = [user("ann", groups=["club"]), user("ben", groups=["club"])]
    apply(bed, [group("club"), *users])
    files = [group("club", displayName="members"), *users, user("new", groups=["club"])]
    renamed = (
        "blocked: LldapUser team-a/ann, team-a/ben: DependencyNotReady: renamed: club to members. "
        "The account is still a member: write the new name into spec.groups"
    )
    together, newcomer = (each for each in lines(bed, files) if each.startswith("blocked"))
    assert together == renamed
    assert newcomer.startswith("blocked: LldapUser team-a/new: ")
    assert newcomer.endswith("write that in spec.groups of the LldapUser")
    assert len(json.loads(plan(bed, files, "--output=json")[1])["blocked"]) == 3
    apply(bed, files)
    assert directory.members("members") == {"ann", "ben"}
    assert f"still {renamed}" in lines(bed, files)


@pytest.mark.parametrize(
    ("policy", "has_password", "is_lost"),
    [
        ("GenerateOnce", True, True),
        ("Generate", False, True),
        ("Ignore", True, True),
        ("Ignore", False, False),
        ("Manage", False, False),
    ],
)
def test_plan_says_if_an_expiry_destroys_a_password_for_good(policy, has_password, is_lost):
    bed = Bed()
    bed.secret("pw", "the first password")
    spec = {"passwordPolicy": policy}
    spec |= {"passwordSecretRef": {"name": "pw"}} if policy == "Manage" else {}
    bed.user("ann", **spec)
    bed.run(2)
    if has_password:
        bed.lldap.set_password("ann", "her own password")
    bed.run(20, step=10)
    changes = report(bed, [user("ann", **spec, expiresAt="2001-06-30")])["changes"]
    (steps,) = (each["steps"] for each in changes if each["name"] == "ann")
    lost = "its password is destroyed, and enabling does not bring it back"
    assert steps == ["disable", *[lost] * is_lost]


@pytest.mark.parametrize("lock", [{"expiresAt": "2001-06-30"}, {"disabled": True}])
@pytest.mark.parametrize("has_own_group", [True, False])
def test_plan_of_a_return_names_lost_groups_and_flux_only_for_disabled(lock, has_own_group):
    bed = Bed()
    bed.group("staff")
    bed.user("ann", groups=["staff"])
    bed.run(2)
    Directory(bed).make_group("choir", *["ann"] * has_own_group)
    bed.run(20, step=10)
    bed.user("ann", groups=["staff"], **lock)
    bed.run(20, step=10)
    returned = {"expiresAt": "2040-06-30", "disabled": False}
    plan = report(bed, [user("ann", groups=["staff"], **returned)])
    (steps,) = (each["steps"] for each in plan["changes"] if each["name"] == "ann")
    lost = "it does not get back choir, which no manifest gives"
    assert steps == ["enable", *[lost] * has_own_group]
    (warning,) = plan["warnings"]
    assert ("is enabled again" in warning, "Flux" in warning) == (True, "disabled" in lock)
