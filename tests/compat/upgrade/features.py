"""Functions that use the features of each release, and that assert that the features still work."""

from collections.abc import Callable
from typing import NamedTuple

from controller.api import GROUP
from controller.harness import Resource
from tests.compat.released.commits import versions_since
from tests.compat.upgrade.releases import work
from tests.compat.upgrade.state import HERS, logins, members, secrets
from tests.support import accounts
from tests.support.accounts import attributes
from tests.support.backups import force_delete
from tests.support.directory import Directory

OWN, FIRST = "lldap-system", "the first password"
USER, ADMINS = "LldapUser", "default--lldap-admin"


def person(bed, name, policy, namespace="", **spec):
    if policy in {"Manage", "InitialOnly"}:
        bed.secret(name, FIRST, namespace)
    bed.user(name, namespace, passwordPolicy=policy, passwordSecretRef={"name": name}, **spec)


def use_accounts_and_groups(bed, *, allows_namespaces=True):
    """Create users, groups and memberships that use the features of release 0.2.0.

    With `allows_namespaces`, the groups lldap_admin and payroll allow the namespace team-b.
    Releases after 0.2.0 need that to add the same members.
    """
    other = ["team-b"] if allows_namespaces else []
    directory = Directory(bed)
    directory.make_user("adopted")
    directory.make_group("club")
    bed.start()
    bed.settle()
    allowed = {"allowedNamespaces": ["team-a", *other], "exactMembers": True}
    bed.merge("LldapGroup", ADMINS, {"spec": allowed}, OWN)
    bed.schema("cost-center")
    for name in ("staff", "oncall", "devs"):
        bed.group(name, exactMembers=name == "oncall")
    bed.group("wiki", includeGroups=["staff"], allowedNamespaces=["team-b"])
    bed.group("payroll", "team-b")
    bed.group("admins-too", "team-b", includeGroups=["lldap_admin"], allowedNamespaces=["*"])
    values = accounts.attributes(cost_center=["7"])
    person(bed, "managed", "Manage", groups=["staff", "lldap_admin"], attributes=values)
    person(bed, "initial", "InitialOnly", groups=["staff", "wiki", "devs"], firstName="Ini")
    person(bed, "program", "Generate", "team-b", groups=["wiki", "payroll"])
    person(bed, "adopted", "Ignore", groups=["staff"])
    person(bed, "disabled", "Generate", groups=["staff"])
    person(bed, "expired", "Manage", groups=["staff"], expiresAt="2030-01-01")
    person(bed, "retained", "Manage", groups=["staff"], deletionPolicy="Retain")
    person(bed, "paused", "Manage", groups=["staff"])
    person(bed, "preview", "Ignore", annotations={f"{GROUP}/dry-run": "true"})
    bed.membership("initial", "oncall", expiresAt="2031-01-01")
    bed.membership("adopted", "oncall")
    bed.run(5)
    bed.membership("adopted", "oncall", name="twin")
    bed.lldap.set_password("initial", HERS)
    directory.add("managed", "club")
    bed.merge(USER, "disabled", {"spec": {"disabled": True}})
    bed.annotate(USER, "paused", "paused")
    bed.delete(USER, "retained")
    bed.merge("LldapGroup", "devs", {"spec": {"displayName": "engineers"}})
    bed.group("payroll", exactMembers=True, **({"allowedNamespaces": other} if other else {}))
    bed.annotate("LldapGroup", "payroll", "successor", "team-a/payroll", "team-b")
    bed.run(5)
    bed.delete("LldapGroup", "payroll", "team-b")
    work(bed)
    assert members(bed) == MEMBERS
    assert logins(bed) == LOGINS


MEMBERS = {
    "lldap_admin": {"admin", "managed"},
    "admins-too": {"managed"},
    "club": {"managed"},
    "staff": {"managed", "initial", "adopted", "retained", "paused"},
    "wiki": {"managed", "initial", "adopted", "retained", "paused", "program"},
    "oncall": {"initial", "adopted"},
    "engineers": {"initial"},
    "payroll": {"program"},
}
LOGINS = {
    "managed": "its Secret",
    "initial": HERS,
    "program": "its Secret",
    "adopted": "adopted's own password",
    "retained": "its Secret",
    "paused": "its Secret",
}


def assert_grants_can_be_revoked(bed):
    """Assert that the operator removes memberships and Secrets that another version created."""
    bed.merge(USER, "managed", {"spec": {"groups": [], "attributes": None}})
    bed.merge(USER, "initial", {"spec": {"groups": ["wiki"]}})
    bed.merge(USER, "disabled", {"spec": {"disabled": None}})
    bed.delete("LldapMembership", "initial-oncall")
    bed.delete("LldapMembership", "adopted-oncall")
    bed.delete(USER, "adopted")
    bed.delete(USER, "program", "team-b")
    bed.secret("managed", "the second password")
    voided = secrets(bed)["disabled"]
    work(bed)
    staff = {"retained", "paused", "disabled"}
    assert {group: members(bed).get(group) for group in MEMBERS} == {
        "lldap_admin": {"admin"},
        "admins-too": None,
        "club": {"managed"},
        "staff": staff,
        "wiki": staff | {"initial"},
        "oncall": {"adopted"},
        "engineers": None,
        "payroll": None,
    }
    expected = {k: v for k, v in LOGINS.items() if k != "program"} | {"disabled": "its Secret"}
    assert logins(bed).items() >= expected.items()
    assert secrets(bed)["disabled"] != voided
    assert "program" not in secrets(bed)
    assert "cost-center" not in Directory(bed).user("managed").attributes
    assert Resource(bed.get(USER, "managed")).status["origin"] == "Created"


RULES = {"recycle_bin_seconds": 7 * 86_400.0, "deletion_delay_seconds": 30.0}
NEW = ("first", "chosen", "reset", "leaver")


def use_first_passwords_and_the_bin(bed):
    directory = Directory(bed)
    bed.start(settings=RULES)
    directory.make_user("guest")
    directory.make_group("choir")
    bed.group("project")
    for name in NEW:
        person(bed, name, "GenerateOnce", groups=["project"] if name == "first" else [])
    bed.run(5)
    directory.add("guest", "project")
    directory.add("leaver", "choir")
    for name in NEW[1:]:
        bed.lldap.set_password(name, HERS)
    work(bed)
    bed.annotate(USER, "reset", "reset-password-at", "1")
    bed.delete(USER, "leaver")
    bed.delete("LldapGroup", "project")
    work(bed)
    assert_first_passwords_and_the_bin(bed)


def assert_first_passwords_and_the_bin(bed):
    working = [logins(bed).get(name) for name in NEW]
    assert working == ["its Secret", HERS, "its Secret", None]
    assert secrets(bed).keys() & set(NEW) == {"first", "reset"}
    assert "choir" not in members(bed)


def name_in_the_bin(bed):
    names = (row.columns["display_name"] for row in bed.lldap.snapshot().groups.rows.values())
    (name,) = (each for each in names if each.startswith("recycle-bin-"))
    return name


def assert_the_bin_restores_whole(bed):
    assert_first_passwords_and_the_bin(bed)
    uuids = {row.columns["uuid"] for row in bed.lldap.snapshot().users.rows.values()}
    bed.group("project")
    person(bed, "leaver", "GenerateOnce")
    work(bed)
    assert Directory(bed).uuid("leaver") in uuids
    assert (members(bed)["project"], members(bed)["choir"]) == ({"first", "guest"}, {"leaver"})
    assert logins(bed)["leaver"] == "its Secret"


GUARDS = RULES | {"recreate_deleted_accounts": False, "mass_deletion_threshold": 3}
VERIFIED = ("True", "Verified")


def use_invitations_and_default_secrets(bed):
    Directory(bed).make_user("invited", owner_attr="invite default team-b/invited")
    bed.user("short", passwordPolicy="Generate")
    bed.user("gone", attributes=attributes(cost_center=["8"]))
    bed.run(5)
    bed.delete(USER, "gone")
    bed.run(60, step=20)


def assert_invitations_and_default_secrets_work(bed):
    directory = Directory(bed)
    assert bed.login("short", secrets(bed)["short-password"]) == 200
    bed.user("invited", "team-b")
    bed.user("gone", email="namesake@example.org")
    bed.run(5)
    assert bed.ready(USER, "invited", "team-b") == VERIFIED
    assert bed.ready(USER, "gone") == ("False", "Conflict")
    assert "cost-center" in directory.user("gone").attributes
    bed.user("gone")
    bed.run(5)
    assert "cost-center" not in directory.user("gone").attributes


OUT = {"locked": ("True", "Disabled"), "erased": ("False", "DeletedInLldap")}
HELD = ("held-1", "held-2", "held-3")


def apply(bed, *names):
    bed.group("home")
    for name in names:
        person(bed, name, "GenerateOnce", groups=["home"], profilePolicy="InitialOnly")
    bed.run(60, step=20)


def use_the_guards(bed):
    bed.start(settings=GUARDS)
    work(bed)
    apply(bed, *OUT, *HELD, "stays")
    bed.merge(USER, "locked", {"spec": {"disabled": True}})
    Directory(bed).delete_user("erased")
    Directory(bed).edit("stays", display_name="Own", mail="undone@example.org")
    for name in HELD:
        bed.delete(USER, name)
    work(bed)


def states(bed):
    return {name: bed.ready(USER, name) for name in OUT}


def assert_the_guards_hold(bed):
    assert states(bed) == OUT
    assert bed.get(USER, "stays")["status"]["undoneChanges"]
    apply(bed, *HELD)
    assert {logins(bed)[name] for name in HELD} == {"its Secret"}


NOTED = {
    "heir": OUT["locked"],
    "locked-unclaimed": OUT["locked"],
    "erased-unclaimed": OUT["erased"],
}


def use_the_notes_of_who_is_out(bed):
    """Disable two accounts, delete a third in lldap, and force-delete all three LldapUsers.

    This simulates the loss of the cluster. Only the account `heir` then gets a new LldapUser.
    """
    apply(bed, *NOTED)
    for name in ("heir", "locked-unclaimed"):
        bed.merge(USER, name, {"spec": {"disabled": True}})
    Directory(bed).delete_user("erased-unclaimed")
    work(bed)
    for name in NOTED:
        force_delete(bed, USER, name)
    apply(bed, "heir")
    work(bed)
    assert bed.ready(USER, "heir") == NOTED["heir"]


def assert_leavers_stay_out(bed):
    assert bed.get(USER, "heir")["status"]["disabledBy"]
    apply(bed, *NOTED)
    assert {name: bed.ready(USER, name) for name in NOTED} == NOTED
    assert not NOTED.keys() & {*logins(bed), *members(bed)["home"]}
    assert not Directory(bed).has_user("erased-unclaimed")
    bed.merge(USER, "heir", {"spec": {"disabled": False}})
    bed.run(5)
    assert (logins(bed)["heir"], "heir" in members(bed)["home"]) == ("its Secret", True)


class Feature(NamedTuple):
    use: Callable
    assert_works: Callable
    rules: dict
    """The operator settings that the tests use for the release that added this feature."""


FEATURES = {
    "0.2.0": Feature(use_accounts_and_groups, assert_grants_can_be_revoked, {}),
    "0.3.0": Feature(use_first_passwords_and_the_bin, assert_the_bin_restores_whole, RULES),
    "0.4.0": Feature(
        use_invitations_and_default_secrets, assert_invitations_and_default_secrets_work, RULES
    ),
    "0.5.0": Feature(use_the_guards, assert_the_guards_hold, GUARDS),
    "0.6.0": Feature(use_the_notes_of_who_is_out, assert_leavers_stay_out, GUARDS),
}
"""The features by the release that added them. A release that stores nothing new has no entry."""


def features_of(version):
    return [each for since, each in FEATURES.items() if version in versions_since(since)]


def use_all_features(running, version, bed):
    """Let release `version` use all its features on the servers of `bed`."""
    features = features_of(version)
    # Start with 0.2.0, so that the data of 0.3.0 also has memberships that only 0.2.0 allowed.
    if version in {"0.2.0", "0.3.0"}:
        with running("0.2.0", bed) as old:
            features.pop(0).use(old, allows_namespaces=False)
    with running(version, bed) as old:
        if version in versions_since("0.14.0"):
            # The test beds of earlier releases adopt without an invitation by default. The value
            # must come from the release's own enum.
            adoption = type(old.operator.settings.adoption)
            old.configure(adoption=adoption.IF_UNPRIVILEGED)
        for feature in features:
            feature.use(old)
