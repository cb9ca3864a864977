"""The commands that messages recommend work as printed, and affect only their own object."""

import re

import pytest

from controller.api import INSTANCE_LABEL, LLDAP_ATTRIBUTE_SCHEMA, LLDAP_USER
from controller.api.names import FORMER_OWNER_ATTRIBUTE
from controller.commands.table import COMMANDS
from tests.docs.test_kubectl_advice import messages
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.docpages import ROOT
from tests.support.docwalk import HOME, walk
from tests.support.kubebed import status_answer
from tests.support.kustomize import KUBECTL, NO_KUBECTL

pytestmark = [pytest.mark.slow, pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL)]

VERIFIED = ("True", "Verified")


class Admin:
    """Reads messages and types what they say. lldap has bystanders, made by hand and declared."""

    def __init__(self, reader):
        self.bed, self.lldap, self._shell = reader.bed, Directory(reader.bed), reader.shell
        self.lldap.make_user("bystander")
        self.lldap.make_group("bystanders", "bystander")
        self.bed.user("colleague")
        self.bed.run(3)

    def type(self, command):
        return self._shell.run(command, lambda: None)

    def follow(self, message, code=0):
        """Run the message's one command, and return the entries that it changed in lldap."""
        (command,) = re.findall(r"`(kubectl .*?)`(?:$|[ ,.;])", message, re.MULTILINE)
        before = self._entries()
        ended, self.said = self.type(command)
        assert ended == code, self.said
        after = self._entries()
        return {name for name in before | after if before.get(name) != after.get(name)}

    def look_again(self):
        """Wait until the operator has polled lldap."""
        self.bed.run(20, step=2)

    def doctor(self, about):
        """The finding of `doctor` that has these words, with its remedy."""
        self.said = self.type("kubectl lldap doctor")[1]
        return next(each for each in re.split(r"\n(?! )", self.said) if about in each)

    def _entries(self):
        state = self.bed.lldap.snapshot()
        users = {name: (row.attributes, row.links) for name, row in state.users.rows.items()}
        groups = state.groups.rows.values()
        return users | {row.columns["display_name"]: row.attributes for row in groups}


@pytest.fixture
def admin(tmp_path):
    with walk(tmp_path, bed=Bed(virtual_group_namespace=HOME, recycle_bin_seconds=3600)) as reader:
        yield Admin(reader)


@pytest.mark.parametrize("name", ["family", "-it's $HOME; * & more"])
def test_not_adopted_invites_one_group(admin, name):
    bed = admin.bed
    admin.lldap.make_group(name, "bystander")
    bed.apply("LldapGroup", "ours", {"displayName": name})
    admin.look_again()
    assert bed.ready("LldapGroup", "ours") == ("False", "NotAdopted")
    assert admin.follow(bed.message("LldapGroup", "ours")) == {name}
    admin.look_again()
    assert bed.ready("LldapGroup", "ours") == VERIFIED


@pytest.mark.parametrize(
    ("mark", "reason"),
    [
        ("invite default users/tom", "Conflict"),
        ("created cluster-1 default team-b/tom gone", "NotAdopted"),
    ],
)
def test_an_unused_invitation_or_a_vanished_owner_is_replaced(admin, mark, reason):
    bed = admin.bed
    bed.group("payroll", "team-b")
    bed.run(3)
    admin.lldap.make_user("tom", "payroll")
    admin.lldap.set_mark("tom", mark)
    bed.user("tom", object="thomas")
    admin.look_again()
    assert bed.ready("LldapUser", "thomas") == ("False", reason)
    assert admin.follow(bed.message("LldapUser", "thomas")) == {"tom"}
    admin.look_again()
    assert bed.ready("LldapUser", "thomas") == VERIFIED


@pytest.mark.parametrize("way", ["spec.groups", "membership", "export"])
def test_an_account_retained_in_another_cluster_becomes_an_admin(admin, way):
    bed = admin.bed
    bed.start(rules={"cluster": "the-old-one"})
    bed.user("dana", deletionPolicy="Retain")
    bed.run(3)
    bed.delete("LldapUser", "dana")
    bed.run(3)
    bed.start()
    bed.run(3)
    spec = {"displayName": "lldap_admin", "allowedNamespaces": ["team-a"]}
    bed.apply("LldapGroup", "default--lldap-admin", spec, HOME)
    bed.user("dana", groups=[] if way == "membership" else ["lldap_admin"])
    if way == "membership":
        bed.membership("dana", "lldap_admin")
    bed.run(3)
    assert admin.lldap.members("lldap_admin") == {"admin"}
    assert ("Warning", "Adopted") in {(kind, reason) for _, kind, reason, _ in bed.events.seen}
    if way == "spec.groups":
        message = bed.condition("LldapUser", "dana", "GroupsReady")["message"]
    elif way == "membership":
        message = bed.message("LldapMembership", "dana-lldap-admin")
    else:
        message = "`kubectl lldap export --invite --namespace team-a --user dana`"
    assert admin.follow(message) == {"dana"}
    bed.until(lambda: admin.lldap.members("lldap_admin") == {"admin", "dana"})
    assert FORMER_OWNER_ATTRIBUTE not in bed.lldap.snapshot().users.rows["dana"].attributes


def test_purge_deletes_the_one_entry_that_is_in_the_way(admin):
    bed = admin.bed
    for name in ("chess", "choir", "club"):
        bed.group(name)
    bed.user("dana")
    bed.run(3)
    for kind, name in (("LldapUser", "dana"), ("LldapGroup", "")):
        bed.delete(kind, name)
    bed.run(3)
    bed.user("dana", "team-b")
    bed.group("club")
    bed.run(3)
    assert admin.follow(bed.message("LldapUser", "dana", "team-b")) == {"dana"}
    assert (
        len(admin.follow(admin.doctor("group chess of team-a/chess").replace("NAME", "chess"))) == 1
    )
    (restored,) = (note for _, _, reason, note in bed.events.seen if reason == "Restored")
    bed.delete("LldapGroup", "club")
    bed.run(3)
    assert len(admin.follow(restored)) == 1
    assert admin.doctor("group choir of team-a/choir")
    assert admin.said.count("to be deleted at") == 1


def test_doctor_withdraws_invitations_and_releases_nothing(admin):
    for name, namespace in (("tom", "team-a"), ("uma", "team-b")):
        admin.lldap.make_user(name)
        admin.lldap.set_mark(name, f"invite default {namespace}/{name}")
    assert admin.follow(admin.doctor("user tom (team-a/tom)")) == {"tom"}
    assert admin.bed.ready("LldapUser", "colleague") == VERIFIED


def test_doctor_releases_the_one_namespace_that_is_not_watched(admin):
    admin.bed.user("tom", "team-b")
    admin.bed.run(3)
    admin.type("export WATCH_NAMESPACES=team-a")
    assert admin.follow(admin.doctor("namespace team-b")) == {"tom"}
    assert "finalizers" not in admin.bed.get("LldapUser", "tom", "team-b")["metadata"]


def test_release_frees_the_one_object_that_another_instance_holds(admin):
    bed = admin.bed
    bed.user("tom")
    bed.run(3)
    for name in ("tom", "colleague"):
        bed.merge("LldapUser", name, {"metadata": {"labels": {INSTANCE_LABEL: "other"}}})
    bed.start(rules={"instance": "other"})
    bed.run(3)
    assert admin.follow(bed.message("LldapUser", "tom")) == {"tom"}
    bed.start(rules={"instance": "other"})
    bed.run(3)
    assert bed.ready("LldapUser", "tom") == VERIFIED


def test_doctor_installs_what_is_missing(admin):
    crds = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
    admin.bed.admin.delete(f"{crds}/{LLDAP_ATTRIBUTE_SCHEMA.crd_name}")
    admin.bed.run(3)
    for about in ("the CRD is not installed", "its binding, is not installed"):
        assert admin.follow(admin.doctor(about)) == set()
    assert "not installed" not in admin.type("kubectl lldap doctor")[1]


def test_doctor_lets_the_deletion_of_a_crd_end(admin):
    crds = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
    admin.bed.admin.delete(f"{crds}/{LLDAP_USER.crd_name}")
    assert admin.follow(admin.doctor("the CRD is being deleted")) == {"colleague"}
    admin.bed.until_collected(lambda: not admin.bed.exists("LldapUser", "colleague"))
    assert admin.lldap.has_user("colleague")


def test_the_probe_for_a_refused_secret_makes_none(admin):
    def refuse(call):
        is_write = call.method != "GET" and "/secrets" in call.path
        return status_answer(403, "Forbidden") if is_write else None

    admin.bed.api_transport.before = refuse
    admin.bed.user("carol", passwordPolicy="Generate")
    admin.bed.run(3)
    command = re.search(r"kubectl -n .*", admin.bed.message("LldapUser", "carol"))[0]
    assert admin.type(command)[0] == 0
    assert admin.bed.names("Secret", "team-a") == []


def test_the_first_password_is_shown(admin):
    reference = {"name": "login", "key": "other"}
    admin.bed.user("carol", passwordPolicy="GenerateOnce", passwordSecretRef=reference)
    admin.bed.run(3)
    command = re.search(r"kubectl .* base64 -d", admin.bed.message("LldapUser", "carol"))[0]
    assert admin.bed.login("carol", admin.type(command)[1]) == 200


def enable_after_losing(bed, groups):
    """Return the message of a user who was given these groups in lldap, and then disabled."""
    bed.user("carol", passwordPolicy="GenerateOnce")
    bed.run(3)
    for name in groups:
        Directory(bed).make_group(name, "carol")
    for disabled in (True, False):
        bed.merge("LldapUser", "carol", {"spec": {"disabled": disabled}})
        bed.run(3)
    return bed.message("LldapUser", "carol")


def test_no_sentence_follows_the_command_for_the_first_password(admin):
    notes, command = enable_after_losing(admin.bed, ["family"]).split("run: ")
    assert "it left family" in notes
    assert admin.bed.login("carol", admin.type(command)[1]) == 200


def test_the_command_for_the_first_password_is_not_cut_and_crowds_out_no_note(admin):
    groups = [letter * 95 for letter in "abc"]
    message = enable_after_losing(admin.bed, groups)
    assert ", ".join(groups) in message
    assert "kubectl" not in message


def test_no_message_recommends_a_command_without_the_plugin():
    old = re.compile(rf"(?:[Rr]un|with|;|,) `?lldap-operator (?:{'|'.join(COMMANDS)})\b")
    found = [
        f"{file.relative_to(ROOT)}: {text}"
        for file in (ROOT / "controller").rglob("*.py")
        for text in messages(file.read_text())
        if old.search(text) and "\n" not in text
        if "To free only the objects" not in text  # That is what the plugin cannot do.
    ]
    assert not found
