"""Tests that `doctor` and `plan` report each root cause once, with advice that fixes the cause."""

import re
from dataclasses import asdict

import pytest

from controller.commands import sources
from tests.controller.commands.staff import BOSS, OTHERS, PEOPLE, person, run_doctor, staffed_bed
from tests.support import planning
from tests.support.backups import rebuild_cluster
from tests.support.bed import CLUSTER
from tests.support.beds import SecondOperatorBed
from tests.support.directory import Directory, owner_attr
from tests.support.kubebed import status_answer
from tests.support.manifestfiles import group, stream_of, user
from tests.support.oneadmin import (
    GROUP,
    PAST_THE_DELAY,
    USER,
    command,
    confirm,
    has_own_password,
    wait,
)

FILES = [BOSS, *OTHERS]


@pytest.fixture
def bed():
    return staffed_bed()


def doctor(bed, **settings):
    """Run `doctor`, and return its findings without the summary line.

    Also assert that the summary counts exactly the WRONG and ACTION findings.
    """
    *found, last = re.split(r"\n(?! )", run_doctor(bed, **settings)[1])
    assert sum(map(int, re.findall(r"\d+", last))) == sum(e[0] in "WA" for e in found)
    return found


def uid_of_cluster(bed):
    return bed.admin.get("/api/v1/namespaces/kube-system")["metadata"]["uid"]


def start(bed, **rules):
    bed.start(settings=asdict(bed.operator.settings) | rules)
    wait(bed, 100)


def test_doctor_only_advises_setting_cluster_id_on_healthy_setup(bed):
    assert doctor(bed) == []
    start(bed, cluster=uid_of_cluster(bed), dead_clusters={CLUSTER})
    (found,) = doctor(bed, LLDAP_CLUSTER_ID="")
    assert found.startswith("note ")
    assert f"set LLDAP_CLUSTER_ID={uid_of_cluster(bed)}" in found


def test_doctor_reports_single_cluster_id_fault_after_cluster_rebuild(bed):
    rebuild_cluster(bed)
    start(bed, cluster=uid_of_cluster(bed))
    for files in ([], FILES, [person("new")]):
        planning.apply(bed, files)
        (found,) = doctor(bed, LLDAP_CLUSTER_ID="")
        assert found.startswith("WRONG   cluster id")
    advised = dict(re.findall(r"(LLDAP_\w+)=(\S+)", found))
    assert list(advised) == ["LLDAP_CLUSTER_ID"]
    start(bed, cluster=advised["LLDAP_CLUSTER_ID"], default_cluster=uid_of_cluster(bed))
    assert doctor(bed, **advised) == []


def test_doctor_lists_accounts_and_held_deletions_owned_by_another_cluster(bed):
    for name in PEOPLE:
        bed.delete(USER, name)
    wait(bed)
    rebuild_cluster(bed, cluster="second")
    planning.apply(bed, [user("own")])
    (found,) = doctor(bed)
    assert found.startswith(f"note    cluster {CLUSTER}")
    assert "cem (its deletion is held, and it still gives access), user boss" in found


def test_doctor_reports_lost_secrets_and_disabled_or_orphaned_accounts_after_rebuild(bed):
    app = user("app", passwordPolicy="Generate", groups=[])
    planning.apply(bed, [app])
    command(bed, "disable", "ann", "--yes")
    assert "ann was disabled by a command" in doctor(bed)[0]
    Directory(bed).delete_user("ben")
    wait(bed)
    rebuild_cluster(bed)
    files = [*FILES[:-1], app]
    said = planning.plan(bed, files)[1]
    assert re.search("people/ann stays disabled: an earlier.*lldap enable ann", said)
    assert re.search("people/ben: DeletedInLldap.*lldapuser ben .*/recreate=", said)
    planning.apply(bed, files)
    ann, cem, ben, application = doctor(bed)
    assert re.search("(?s)an earlier object.*lldap disable ann.*lldap enable ann", ann)
    assert "can still log in: cem" in cem
    assert "annotate --overwrite lldapuser ben" in ben
    assert "their Secret was lost: app" in application
    planning.apply(bed, [person("ann", disabled=True)])
    assert doctor(bed) == [cem, ben, application]


def test_doctor_reports_two_operators_sharing_cluster_id_as_single_finding(bed):
    other = SecondOperatorBed(bed, "other", **asdict(bed.operator.settings))
    other.home = bed.home
    rebuild_cluster(other)
    planning.apply(other, FILES)
    for _ in range(12):
        wait(bed, 10)
        wait(other, 10)
    (found,) = doctor(bed)
    assert found.startswith("ACTION  two operators")
    wait(bed, 3000)
    (found,) = doctor(bed)
    assert found.startswith("note    two operators")


@pytest.mark.parametrize("how", ["slowly", "disabled", "confirmed"])
def test_doctor_warns_for_a_day_after_unconfirmed_deletions_destroy_three_passwords(bed, how):
    if how == "disabled":
        planning.apply(bed, [person("ann", disabled=True)])
    for name in PEOPLE:
        bed.delete(USER, name)
        wait(bed, 10 if how == "confirmed" else PAST_THE_DELAY)
    if how == "confirmed":
        confirm(bed, *PEOPLE)
        wait(bed, PAST_THE_DELAY)
    *alarms, listing = doctor(bed)
    told = "3 accounts were deleted without confirmation and are locked out: ann, ben, cem"
    assert [told in each for each in alarms] == [True] * (how == "slowly")
    wait(bed, 86_400)
    assert doctor(bed) == [listing]


def test_doctor_reports_deletion_policies_that_do_not_suit_mass_deletion_settings(bed):
    planning.apply(
        bed, [user("ann"), person("boss", groups=["lldap_admin"], deletionPolicy="Retain")]
    )
    (found,) = doctor(bed)
    assert re.search("^note .*: user ann\n.*adopt --add-policies", found)
    names = "user ben, user cem, group staff"
    for seconds, harm in (
        ("7d", f"memberships of {names}, unless it is undone within 5 minutes"),
        ("0", f"delete for good {names}"),
    ):
        (found,) = doctor(bed, LLDAP_MASS_DELETION_THRESHOLD="0", LLDAP_RECYCLE_BIN_SECONDS=seconds)
        assert re.search(f"^ACTION .*{harm}\n", found)


def test_doctor_reports_member_kept_only_by_the_hold(bed):
    name, readers = "default--lldap-strict-readonly", "lldap_strict_readonly"
    file = group(name, displayName=readers, allowedNamespaces=["auth"])
    planning.apply(bed, [file, user("app", "auth", passwordPolicy="Generate", groups=[readers])])
    bed.delete(GROUP, name)
    wait(bed, 100)
    (found,) = doctor(bed)
    assert re.search(r"only the hold keeps app.*\n.*allowedNamespaces: \[auth\]", found)
    planning.apply(bed, [file])
    assert doctor(bed) == []


def test_doctor_demands_action_for_password_on_disabled_account_but_not_for_other_drift(bed):
    planning.apply(bed, [person("ann", disabled=True), person("ben", displayName="Ben")])
    bed.lldap.set_password("ann", "from an open browser")
    wait(bed)
    Directory(bed).add("ann", "staff")
    Directory(bed).edit("ben", display_name="Benny")
    wait(bed)
    session, repairs = doctor(bed)
    assert session.startswith("ACTION  disabled accounts: somebody set the password of ann")
    assert "-> To let ann back in, remove spec.disabled" in session
    assert '"Somebody else has used an account" in docs/run/stolen-login.md' in session
    assert (repairs[:4], repairs.count("undid"), repairs.count("change stay")) == ("note", 2, 1)
    assert "expiresAt" not in session + repairs


def test_doctor_lists_accounts_affected_by_lldap_restore_in_single_finding(bed):
    Directory(bed).make_user("dan")
    planning.apply(bed, [person("ben", passwordPolicy="GenerateOnce"), person("dan")])
    backup = bed.lldap.snapshot()
    wait(bed)
    planning.apply(
        bed, [person("ann", disabled=True), person("boss", groups=["lldap_admin", "staff"])]
    )
    command(bed, "reset-password", "ben", "--yes")
    Directory(bed).delete_user("dan")
    bed.delete(USER, "cem")
    wait(bed, PAST_THE_DELAY)
    command(bed, "purge", "--user", "cem")
    wait(bed)
    bed.lldap.restore(backup)
    wait(bed, 100)
    assert [each for each in (*PEOPLE, "dan") if not has_own_password(bed, each)] == ["ann"]
    (found,) = doctor(bed)
    for words in (
        "ACTION",
        "log in again: cem, dan\n",
        "password works: ben\n",
        "out again: ann\n",
    ):
        assert words in found
    planning.apply(bed, [person(each, disabled=True) for each in ("cem", "dan")])
    bed.lldap.set_password("ben", "a new one of his own")
    wait(bed)
    (found,) = doctor(bed)
    assert found.startswith("note ")


def test_doctor_groups_failing_objects_by_cause(bed):
    planning.apply(bed, [person(each, email=f"{each}@", groups=["staf"]) for each in PEOPLE])
    planning.apply(bed, [person("dan", groups=["other"])])
    addresses, misspelt, missing = doctor(bed)
    assert all(f"people/{name}" in each for name in PEOPLE for each in (addresses, misspelt))
    assert "people/dan" in missing


def test_doctor_lists_group_that_waits_for_included_group_under_its_cause(bed):
    Directory(bed).make_group("taken", owner_attr=owner_attr("uid-9", "taken", cluster="other"))
    planning.apply(bed, [group("taken"), group("wiki", includeGroups=["staff", "Taken"])])
    (found,) = [each for each in doctor(bed) if "people/wiki" in each]
    assert re.search("(?s)LldapGroup people/taken.*cause affects LldapGroup people/wiki", found)


def test_doctor_waits_at_most_30_seconds_for_unreconciled_objects(bed):
    def seconds_and_mentions(name):
        began, said = bed.clock.monotonic(), command(bed, "doctor")[1]
        return round(bed.clock.monotonic() - began), name in said

    bed.user("dan", groups=["staff"])
    assert seconds_and_mentions("dan") == (1, False)
    planning.apply(bed, [person("eve", groups=["none"])])
    wait(bed)
    assert seconds_and_mentions("eve") == (0, True)
    bed.user("fay")
    bed.settle = lambda: None
    assert seconds_and_mentions("fay") == (30, True)


def test_plan_and_doctor_report_missing_permission_to_create_secrets(bed, monkeypatch):
    files = [
        user(name, ns, passwordPolicy="Generate") for name, ns in (("a", "auth"), ("b", "apps"))
    ]
    monkeypatch.setattr(sources, "_may_create_secrets", lambda *_: False)
    said = planning.plan(bed, files)[1]
    assert (said.count(": Forbidden: "), "set the password" in said) == (2, False)

    def refuse(call):
        is_refused = call.method == "POST" and call.path.endswith("/secrets")
        return status_answer(403, "Forbidden") if is_refused else None

    bed.api_transport.before = refuse
    monkeypatch.setattr("controller.commands.cluster.permissions.is_allowed", lambda *_: False)
    planning.apply(bed, files)
    (found,) = doctor(bed)
    assert re.search("^WRONG .* in apps, auth.*\n.*LldapUser apps/b, LldapUser auth/a", found)


def test_plan_shows_no_change_after_user_replaces_generate_once_password(bed):
    planning.apply(bed, files := [person("dan", passwordPolicy="GenerateOnce")])
    bed.lldap.set_password("dan", "a new one of his own")
    assert planning.lines(bed, files) == ["nothing to do"]


def test_plan_warns_of_removed_manifest_and_missing_namespace(bed, tmp_path):
    file = tmp_path / "all.yaml"
    file.write_bytes(stream_of(FILES[:-1]).read())
    assert planning.lines(bed, None, file, "-n=people") == ["nothing to do"]
    code, said = planning.plan(bed, None, tmp_path, "-n=people")
    assert (code, "the files lack LldapUser people/cem. Add --prune" in said) == (0, True)
    said = planning.plan(bed, [user("a", "poeple"), user("b", "apps")])[1]
    assert re.findall(r"namespace (\w+) does not exist", said) == ["poeple"]
