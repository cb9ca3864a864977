"""Follows the commands and their advice to the end, in an installation without any setting.

Such an operator adopts nothing without an invitation. The people are in the namespace `people`, and
the built-in groups are in the operator's namespace.
"""

import re
import shlex
from base64 import b64decode
from pathlib import Path

import pytest

from controller.api.names import SUCCESSOR_ANNOTATION
from informers import RestClient
from sandbox.apiserver.transport import InProcessTransport
from sandbox.lldap import faults
from tests.support.bed import CALL_SECONDS, Bed
from tests.support.clibed import CliBed
from tests.support.commandline import operator_settings, run_on
from tests.support.directory import Directory
from tests.support.kubebed import status_answer
from tests.support.oneadmin import GROUP, USER, wait

TRUSTED = "lldap-system"
READERS = "lldap_strict_readonly"
DISABLE = "disable wanda --yes --output accounts"
VERIFIED = ("True", "Verified")


class ShippedBed(CliBed):
    """A CliBed with the shipped settings, whose folder has bob and his group `family`."""

    def __init__(self):
        self.bed = Bed()
        self.web_ui = Directory(self.bed)
        self.folder = Path("accounts").absolute()
        self.bed.home = "people"
        self.bed.admin.post("/api/v1/namespaces", {"metadata": {"name": "people"}})
        self.bed.settle()
        self.must("create group family --output accounts")
        self.must("create user bob --email bob@example.org --group family --output accounts")
        self.apply()

    def run(self, line, **options):
        environ = operator_settings(self.bed) | {"POD_NAMESPACE": TRUSTED}
        return run_on(self.bed, *shlex.split(line), environ=environ, **options)

    def follow(self, said, command):
        """Run the only advised command of that name in `said`, and return its output."""
        (advised,) = re.findall(f"`kubectl lldap ({command} [^`]+)`", said)
        return self.must(advised)

    def objects_of(self, name):
        namespaces = "people", TRUSTED, "team-a", "team-b"
        return [each for each in namespaces if self.bed.exists(USER, name, each)]

    def opened_groups(self):
        """Return the LldapGroups of built-in groups that allow a further namespace."""
        groups = self.bed.admin.get(self.bed.path(GROUP, TRUSTED))["items"]
        return [each for each in groups if each["spec"].get("allowedNamespaces")]

    def secret(self, name, namespace):
        data = self.bed.get("Secret", f"{name}-password", namespace)["data"]
        return {key: b64decode(value).decode() for key, value in data.items()}


@pytest.fixture
def admin(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return ShippedBed()


# --- disable ------------------------------------------------------------------------------------


def hand_made(admin):
    admin.web_ui.make_user("wanda", "family")


def invited_elsewhere(admin):
    admin.web_ui.make_user("wanda", "family", owner_attr="invite default team-b/wanda")


def left_by_deleted_object(admin):
    admin.web_ui.make_user("wanda", owner_attr="created cluster-1 default team-a/wanda gone")


def retained_by_former_cluster(admin):
    admin.bed.user("wanda", deletionPolicy="Retain")
    wait(admin.bed)
    admin.delete("wanda")
    admin.bed.lldap.set_password("wanda", "wanda's own password")
    former = "created former default people/wanda gone"
    admin.web_ui.set_attribute("wanda", "kubernetes-former-owner", former)


@pytest.mark.parametrize(
    "make", [hand_made, invited_elsewhere, left_by_deleted_object, retained_by_former_cluster]
)
@pytest.mark.parametrize("is_seen_first", [False, True], ids=["", "refused before the invitation"])
def test_disable_invites_its_new_object_and_needs_no_poll(admin, make, is_seen_first):
    bed = admin.bed
    make(admin)
    bed.start(poll_seconds=0)
    bed.settle()
    transport = InProcessTransport(bed.api, user="admin")
    if is_seen_first:
        transport.before = lambda call: bed.settle() if call.method == "PATCH" else None
    ran = admin.run(DISABLE, rest=RestClient(transport, call_seconds=CALL_SECONDS))
    assert ran.code == 0, ran.said
    assert "The new LldapUser people/wanda is invited" in ran.said
    admin.apply()
    assert (admin.is_out("wanda"), admin.objects_of("wanda")) == (True, ["people"])
    assert admin.logs_in("wanda", admin.must("enable wanda --output accounts"))


@pytest.mark.parametrize("group", ["lldap_admin", "chess"])
def test_disable_does_not_give_a_privileged_account_to_the_folders_namespace(admin, group):
    admin.bed.group("chess", "team-b")
    wait(admin.bed)
    admin.web_ui.make_user("wanda", group)
    assert "-n lldap-system" in admin.must(f"{DISABLE} -n people", 1)
    assert (admin.web_ui.owner_attr("wanda"), admin.objects_of("wanda")) == (None, [])
    admin.must(DISABLE)
    admin.apply()
    assert (admin.logs_in("wanda"), admin.objects_of("wanda")) == (False, [TRUSTED])
    assert ("wanda" in admin.web_ui.members(group), admin.opened_groups()) == (False, [])


def test_disable_does_not_invite_an_object_that_a_team_wrote(admin):
    hand_made(admin)
    admin.bed.user("wanda", "team-b")
    wait(admin.bed)
    admin.must(DISABLE)
    assert admin.is_out("wanda")
    assert f" {TRUSTED}/wanda " in admin.web_ui.owner_attr("wanda")


def test_disable_writes_no_invitation_without_a_confirmation(admin):
    hand_made(admin)
    assert "nothing was changed" in admin.must("disable wanda --output accounts", 1)
    assert admin.web_ui.owner_attr("wanda") is None


def test_disable_leaves_no_invitation_if_its_user_may_not_create_the_object(admin):
    hand_made(admin)
    transport = InProcessTransport(admin.bed.api, user="admin")
    denied = status_answer(403, "Forbidden")
    transport.before = lambda call: denied if call.method == "POST" else None
    ran = admin.run(DISABLE, rest=RestClient(transport, call_seconds=CALL_SECONDS))
    assert (ran.code, "wanda was not disabled" in ran.said) == (1, True)
    assert admin.web_ui.owner_attr("wanda") is None


def test_disable_names_a_working_invitation_if_it_cannot_write_one(admin):
    def refuse_invitation(call, forward):
        return faults.refuse(call, forward) if b"invite default" in call.data else forward(call)

    hand_made(admin)
    admin.bed.lldap.hooks.append(refuse_invitation)
    said = admin.must(DISABLE, 1)
    assert ("was not invited" in said, "MAY STILL LOG IN" in said) == (True, True), said
    assert (admin.logs_in("wanda"), admin.file("wanda").exists()) == (True, True)
    admin.bed.lldap.hooks.clear()
    admin.follow(said, "export")
    wait(admin.bed)
    assert admin.is_out("wanda")


# --- adopt and export ---------------------------------------------------------------------------


@pytest.mark.parametrize("command", ["adopt wanda", "export --user wanda"])
@pytest.mark.parametrize("groups", [(), ("lldap_admin",)], ids=["person", "admin"])
def test_invite_gives_account_of_deleted_object_to_another_namespace(admin, command, groups):
    gone = "created cluster-1 default team-a/wanda gone"
    admin.web_ui.make_user("wanda", *groups, owner_attr=gone)
    line = f"{command} -n {TRUSTED} --output accounts"
    assert "run this command again with --invite" in admin.must(line)
    admin.must(f"{line} --invite --dry-run")
    assert admin.web_ui.owner_attr("wanda") == gone
    assert 'no longer exist: user "wanda" (team-a/wanda)' in admin.must(f"{line} --invite")
    admin.apply()
    assert (admin.bed.ready(USER, "wanda", TRUSTED), admin.logs_in("wanda")) == (VERIFIED, True)


def test_invite_gives_group_of_deleted_object_to_another_namespace(admin):
    admin.web_ui.make_group("chess", "bob", owner_attr="created cluster-1 default team-a/c gone")
    admin.must("adopt chess --output accounts --invite")
    admin.apply()
    assert (admin.bed.ready(GROUP, "chess"), admin.web_ui.members("chess")) == (VERIFIED, {"bob"})


@pytest.mark.parametrize("command", ["adopt --output accounts", "export"])
def test_invite_without_names_leaves_group_whose_team_has_yet_to_apply_its_file(admin, command):
    gone = "created cluster-1 default team-a/chess gone"
    admin.web_ui.make_group("chess", "bob", owner_attr=gone)
    assert 'group "chess" (team-a/chess)' in admin.must(f"{command} -n people --invite")
    assert admin.web_ui.group_owner_attr("chess") == gone


@pytest.mark.parametrize(
    "owner",
    ["cluster-1 default people", "cluster-2 default team-a", "cluster-1 other team-a"],
    ids=["same namespace", "other cluster", "other instance"],
)
def test_invite_keeps_owner_that_may_exist_or_is_in_the_same_namespace(admin, owner):
    admin.web_ui.make_user("wanda", owner_attr=f"created {owner}/wanda gone")
    said = admin.must("export --user wanda -n people --invite")
    assert 'not invited, because lldap names an owner already: user "wanda"' in said
    assert admin.web_ui.owner_attr("wanda") == f"created {owner}/wanda gone"


def test_invite_keeps_owner_whose_object_exists(admin):
    before = admin.web_ui.owner_attr("bob")
    assert "not invited" in admin.must("export --user bob -n team-a --invite")
    assert admin.web_ui.owner_attr("bob") == before


def test_doctors_adopt_command_leaves_an_admins_ordinary_groups_to_the_people(admin):
    admin.web_ui.make_user("ann", "lldap_admin")
    admin.web_ui.make_user("ulla")
    admin.web_ui.make_group("staff", "ann", "ulla")
    said = admin.follow(admin.run("doctor --timeout 1").said, "adopt")
    assert "no manifest in the operator's namespace: staff. " in said
    admin.apply()
    assert admin.bed.ready(USER, "ann", TRUSTED) == VERIFIED
    assert not admin.web_ui.group_owner_attr("staff")
    admin.must("adopt -n people --output accounts --invite")
    admin.must("create user joe --email joe@example.org --group staff -n people --output accounts")
    admin.apply()
    assert admin.bed.ready(GROUP, "staff") == VERIFIED
    assert admin.bed.get(USER, "ulla")["spec"]["groups"] == ["staff"]
    assert admin.web_ui.members("staff") == {"ann", "ulla", "joe"}
    assert (admin.logs_in("ann"), "ann" in admin.web_ui.members("lldap_admin")) == (True, True)


@pytest.mark.parametrize("group", ["lldap_admin", READERS])
@pytest.mark.parametrize("has_file", [False, True], ids=["no file", "file from before"])
def test_adopting_a_whole_lldap_opens_no_built_in_group(admin, group, has_file):
    """These are the commands of "From a running lldap", and then the command that they advise."""
    for name in ("ann", "ulla"):
        admin.web_ui.make_user(name)
    admin.web_ui.make_group("staff", "ann", "ulla")
    if has_file:
        admin.must("adopt --namespace people --output accounts")
    admin.web_ui.add("ann", group)
    said = admin.must("adopt --namespace people --output accounts --invite")
    admin.apply()
    admin.bed.user("joe", "people", groups=[group])
    wait(admin.bed)
    assert ("joe" in admin.web_ui.members(group), admin.opened_groups()) == (False, [])
    assert admin.bed.ready(USER, "ulla") == VERIFIED
    assert "does not allow their namespace: ann. " in said
    if not has_file:
        admin.follow(said, "adopt")
        admin.apply()
        assert (admin.bed.ready(USER, "ann", TRUSTED), admin.opened_groups()) == (VERIFIED, [])
    assert admin.web_ui.members("staff") == {"ann", "ulla"}
    assert (admin.logs_in("ann"), "ann" in admin.web_ui.members(group)) == (True, True)


def test_adopt_takes_an_admin_whose_group_allows_the_namespace_or_whose_file_is_trusted(admin):
    allowed = {"spec": {"allowedNamespaces": ["people"]}}
    admin.bed.merge(GROUP, "default--lldap-strict-readonly", allowed, TRUSTED)
    admin.web_ui.make_user("ann", "lldap_admin")
    admin.web_ui.make_user("reader", READERS)
    admin.web_ui.make_user("both", READERS, "lldap_admin")
    admin.must(f"adopt ann -n {TRUSTED} --output accounts")
    said = admin.must("adopt --namespace people --output accounts --invite")
    admin.apply()
    assert "does not allow their namespace: both. " in said
    assert admin.bed.ready(USER, "ann", TRUSTED) == admin.bed.ready(USER, "reader") == VERIFIED


def test_adopt_speaks_of_built_in_groups_only_if_it_leaves_a_member_out(admin):
    admin.web_ui.make_user("ulla")
    said = admin.must("adopt --namespace people --output accounts --invite")
    assert "members of built-in groups" not in said


@pytest.mark.parametrize("namespace", ["people", TRUSTED])
def test_adopt_that_cannot_read_the_cluster_takes_admins_only_into_their_namespace(
    admin, namespace
):
    admin.web_ui.make_user("ann", "lldap_admin")
    api = admin.bed.operators_transport()
    api.before = lambda _call: status_answer(403, "Forbidden")
    ran = admin.run(f"adopt -n {namespace}", rest=RestClient(api, call_seconds=CALL_SECONDS))
    assert "the cluster cannot be read" in ran.said
    assert ("username: ann" in ran.out) == (namespace == TRUSTED)


def test_group_that_adopt_has_opened_can_be_closed_without_losing_the_admin(admin):
    """These are the steps of "From 0.16.0" in docs/run/upgrade.md."""
    bed = admin.bed
    admin.web_ui.make_user("ann", "lldap_admin")
    admin.must("adopt ann --namespace people --output accounts --invite")
    admin.apply()
    (opened,) = admin.opened_groups()
    bed.annotate(USER, "ann", SUCCESSOR_ANNOTATION, f"{TRUSTED}/ann")
    bed.apply(USER, "ann", bed.get(USER, "ann")["spec"], TRUSTED)
    wait(bed)
    admin.delete("ann")
    bed.merge(GROUP, opened["metadata"]["name"], {"spec": {"allowedNamespaces": None}}, TRUSTED)
    bed.run(120, step=10)
    assert (bed.ready(USER, "ann", TRUSTED), admin.opened_groups()) == (VERIFIED, [])
    assert (admin.logs_in("ann"), "ann" in admin.web_ui.members("lldap_admin")) == (True, True)


def test_adopt_into_operators_namespace_takes_groups_that_are_named_or_have_an_object(admin):
    admin.bed.group("ops", "people", allowedNamespaces=[TRUSTED])
    wait(admin.bed)
    admin.web_ui.make_user("ann", "lldap_admin", "ops")
    for group in ("Board", "staff"):
        admin.web_ui.make_group(group, "ann")
    admin.must(f"adopt ann board -n {TRUSTED} --invite --output accounts")
    admin.apply()
    assert admin.bed.get(USER, "ann", TRUSTED)["spec"]["groups"] == ["Board", "lldap_admin", "ops"]
    assert admin.bed.ready(GROUP, "board", TRUSTED) == VERIFIED


def test_disable_lists_an_admins_ordinary_groups_in_the_new_manifest(admin):
    admin.web_ui.make_user("wanda", "lldap_admin")
    admin.web_ui.make_group("staff", "wanda")
    admin.must(DISABLE)
    assert admin.bed.get(USER, "wanda", TRUSTED)["spec"]["groups"] == ["lldap_admin", "staff"]


def test_doctors_adopt_command_manages_privileged_account_and_opens_no_group(admin):
    admin.web_ui.make_user("svc-backup", READERS)
    admin.follow(admin.run("doctor --timeout 1").said, "adopt")
    admin.apply()
    assert admin.bed.ready(USER, "svc-backup", TRUSTED) == VERIFIED
    assert (admin.logs_in("svc-backup"), admin.opened_groups()) == (True, [])
    assert "no object for" not in admin.run("doctor --timeout 1").said


@pytest.mark.parametrize("command", ["adopt ulla", "export --user ulla"])
def test_adopt_and_export_advise_only_an_invitation_for_a_member_of_a_hand_made_group(
    admin, command
):
    admin.web_ui.make_user("ulla", "family")
    admin.web_ui.make_group("chess", "ulla")
    said = admin.must(f"{command} --output accounts")
    assert ("run this command again with --invite" in said, TRUSTED in said) == (True, False), said
    assert "--invite" not in admin.must(f"{command} --output accounts --invite")
    admin.apply()
    assert admin.bed.ready(USER, "ulla") == admin.bed.ready(GROUP, "chess") == VERIFIED
    assert admin.logs_in("ulla")
    assert "--invite" not in admin.must(f"{command} --output accounts")


def test_adopt_sends_only_members_of_built_in_groups_to_the_trusted_namespace(admin):
    admin.web_ui.make_user("alice", "lldap_admin")
    admin.web_ui.make_user("ulla")
    admin.web_ui.make_group("chess", "alice", "ulla")
    said = admin.must("adopt alice --output accounts", 2)
    assert 'may not adopt user "alice". ' in said
    (flags,) = re.findall("for only them, with (.*) and a folder", said)
    admin.must(f"adopt alice --output accounts {flags}")
    assert "again with --invite" in admin.must("adopt --output accounts")
    admin.must("adopt --output accounts --invite")
    admin.apply()
    assert admin.bed.ready(USER, "alice", TRUSTED) == admin.bed.ready(USER, "ulla") == VERIFIED
    assert (admin.bed.ready(GROUP, "chess"), admin.opened_groups()) == (VERIFIED, [])


# --- NotAdopted ---------------------------------------------------------------------------------


def apply_with_policy(admin, name, policy, **spec):
    """Apply an LldapUser with a Secret, as in the README, and return its Ready message."""
    secret = {"metadata": {"name": "first"}, "stringData": {"password": "from the file"}}
    if not admin.bed.exists("Secret", "first"):
        admin.bed.admin.post("/api/v1/namespaces/people/secrets", secret)
    if not (policy or "").startswith("Generate"):
        spec["passwordSecretRef"] = {"name": "first"}
    spec |= {"username": name, "email": "wanda@by-hand.example"}
    admin.bed.apply(USER, "wanda", spec | ({"passwordPolicy": policy} if policy else {}))
    wait(admin.bed)
    return admin.bed.message(USER, "wanda")


@pytest.mark.parametrize("policy", [None, "Manage", "Generate"])
@pytest.mark.parametrize("make", [hand_made, invited_elsewhere, left_by_deleted_object])
def test_advice_to_invite_first_names_the_policy_that_keeps_the_password(admin, make, policy):
    admin.bed.start(settings={"deployment": "lldap-operator/lldap-operator"})
    make(admin)
    message = apply_with_policy(admin, "wanda", policy)
    steps = "passwordPolicy: (\\w+), or its password is replaced.* -- lldap-operator (export .*?)`"
    ((keeping, command),) = re.findall(steps, message)
    assert "passwordPolicy" not in apply_with_policy(admin, "wanda", keeping)
    admin.must(command)
    wait(admin.bed, 100)
    assert (admin.bed.ready(USER, "wanda"), admin.logs_in("wanda")) == (VERIFIED, True)


@pytest.mark.parametrize("length", [40, 120, 255])
@pytest.mark.parametrize("deployment", [None, "lldap-operator/lldap-operator"])
def test_not_adopted_names_the_policy_however_long_the_username_is(admin, length, deployment):
    admin.bed.start(settings={"deployment": deployment})
    admin.web_ui.make_user("w" * length)
    message = apply_with_policy(admin, "w" * length, "Manage")
    assert re.search("passwordPolicy: InitialOnly.*invite.*people/wanda", message), message


def test_not_adopted_does_not_promise_to_keep_the_password_of_a_disabled_user(admin):
    hand_made(admin)
    message = apply_with_policy(admin, "wanda", "Manage", disabled=True)
    assert ("invite" in message, "passwordPolicy" in message) == (True, False)


# --- create application -------------------------------------------------------------------------


@pytest.mark.parametrize("namespace", ["team-a", "team-b"], ids=["same", "another"])
def test_advice_for_retained_application_ends_with_a_secret_in_the_named_namespace(
    admin, namespace
):
    admin.must("create application jellyfin -n team-a --output accounts")
    admin.apply()
    old = admin.secret("svc-jellyfin", "team-a")["password"]
    Path("accounts/team-a/users/svc-jellyfin.yaml").unlink()
    admin.bed.delete(USER, "svc-jellyfin", "team-a")
    wait(admin.bed)
    refusal = admin.must(f"create application jellyfin -n {namespace} --output accounts", 1)
    assert "write passwordPolicy: Generate into the new file" in admin.follow(refusal, "adopt")
    file = Path(f"accounts/{namespace}/users/svc-jellyfin.yaml")
    file.write_text(file.read_text().replace("GenerateOnce", "Generate"))
    admin.apply()
    wait(admin.bed, 100)
    assert admin.bed.ready(USER, "svc-jellyfin", namespace) == VERIFIED
    assert admin.logs_in("svc-jellyfin", admin.secret("svc-jellyfin", namespace)["password"])
    assert admin.logs_in("svc-jellyfin", old) == (namespace == "team-a")
    assert admin.web_ui.members(READERS) == {"svc-jellyfin"}


def test_create_application_says_how_an_account_without_built_in_group_can_search(admin):
    line = "create application cloud -n people --group family --output accounts"
    (added,) = re.findall(
        "find only its own .* repeat this command with (.*) added", admin.must(line)
    )
    admin.file("svc-cloud").unlink()
    assert "find only its own" not in admin.must(f"{line} {added}")
    admin.apply()
    assert "svc-cloud" in admin.web_ui.members(READERS) & admin.web_ui.members("family")


def test_create_application_offers_another_name_for_a_second_namespace(admin):
    admin.must("create application wiki -n team-a --output accounts")
    said = admin.must("create application wiki -n team-b --output accounts", 1)
    assert "or choose another name" in said
    admin.must("create application wiki-b -n team-b --output accounts")
    admin.apply()
    for name, namespace in (("svc-wiki", "team-a"), ("svc-wiki-b", "team-b")):
        assert admin.logs_in(name, admin.secret(name, namespace)["password"])


def test_create_application_names_the_settings_that_add_address_and_bind_dn(admin):
    said = admin.must("create application wiki -n team-a --output accounts")
    assert "no bind DN until the operator has LLDAP_LDAP_URL and LLDAP_BASE_DN." in said
    admin.apply()
    admin.bed.start(settings={"ldap_url": "ldap://lldap:3890"})
    said = admin.must("create application chat -n team-a")
    assert "will have no bind DN until the operator has LLDAP_BASE_DN." in said
    admin.bed.start(settings={"ldap_url": "ldap://lldap:3890", "base_dn": "dc=example,dc=org"})
    wait(admin.bed)
    values = set(admin.secret("svc-wiki", "team-a").values())
    assert {"ldap://lldap:3890", "uid=svc-wiki,ou=people,dc=example,dc=org"} <= values
    assert "the Secret will have no" not in admin.must("create application chat -n team-a")


# --- the recycle bin ----------------------------------------------------------------------------


def test_deletions_lists_a_mass_deletion_and_purge_ends_it(admin):
    names = ["ann", "ben", "cem"]
    for name in names:
        admin.bed.user(name)
    wait(admin.bed)
    admin.delete(*names)
    assert re.findall(r"user/(\w+) .* can still log in", admin.must("deletions")) == names
    admin.must(f"purge --user {' '.join(names)}")
    assert "the recycle bin is empty" in admin.must("deletions")
    assert not any(map(admin.web_ui.has_user, names))
