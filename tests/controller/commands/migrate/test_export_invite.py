"""Tests of `export --invite`.

The flag writes an invitation into the owner attribute of exported accounts and groups. The
invitation names the one Kubernetes object that may adopt the account or group.
"""

import pytest

from controller.api.names import OWNER_ATTRIBUTE
from controller.commands.migrate import commands
from controller.configuration.values import Adoption
from lldap import AttributeSchema, AttributeType, Target
from tests.controller.commands.migrate.served import exported, invite, peopled
from tests.e2e.reallldap.__main__ import real_bed
from tests.e2e.reallldap.bed import LldapAdmin
from tests.e2e.reallldap.servers import VERSIONS, needs_servers, running_lldap
from tests.support.bed import CLUSTER
from tests.support.commandline import run_on, settings_of
from tests.support.directory import owner_attr
from tests.support.fastyaml import parse_manifests
from tests.support.migration import (
    VIRTUAL,
    apply_object,
    apply_text,
    client_of,
    export,
    printed_kinds,
)


@pytest.mark.parametrize("adoption", [Adoption.IF_UNPRIVILEGED, Adoption.NEVER])
def test_invite_lets_exported_objects_adopt_admins_and_groups_despite_adoption_setting(adoption):
    bed, directory = peopled(adoption=adoption)
    bed.settle()
    bed.lldap.set_password("boss", "the password of before")
    found = invite(bed)
    assert found.code == 0
    assert "# invitations written in lldap: 2 users, 1 group\n" in found.err
    bed.user("zoe", "team-b")
    bed.settle()
    assert bed.ready("LldapUser", "zoe", "team-b") == ("False", "Conflict")
    apply_text(bed, found.out)
    bed.run(5)
    for kind, name in (("LldapUser", "boss"), ("LldapUser", "zoe"), ("LldapGroup", "family")):
        assert bed.ready(kind, name) == ("True", "Verified")
    assert directory.members("Family") == {"boss", "zoe"}
    assert directory.members("lldap_admin") == {"admin", "boss"}
    assert bed.login("boss", "the password of before") == 200
    assert not directory.owner_attr("admin")
    assert not directory.group_owner_attr("lldap_admin")


@pytest.mark.slow
@pytest.mark.envtest
@needs_servers
@pytest.mark.parametrize("version", VERSIONS or [""])
def test_invite_lets_exported_object_adopt_admin_on_real_servers(version, crds):
    with running_lldap(version) as (url, _), real_bed(url, crds) as bed:
        admin = LldapAdmin(bed)
        admin.make_user("boss")
        admin.add("boss", 1)
        admin.make_group("family", "boss")
        flags = ("--invite", "--namespace=team-a", "--groups-in-users")
        found = exported(url, *flags, POD_NAMESPACE=VIRTUAL)
        assert "invitations written in lldap: 1 user, 1 group" in found.err
        apply_text(bed, found.out)
        bed.until(lambda: bed.ready("LldapGroup", "family") == ("True", "Verified"))
        bed.until(lambda: bed.ready("LldapUser", "boss") == ("True", "Verified"))
        bed.run(5)
        assert admin.directory()["users"][1]["groups"] == ["family", "lldap_admin"]

        admin.make_group("club", "boss")
        kubeconfig = str(crds.write_kubeconfig(crds.admin))
        settings = {"POD_NAMESPACE": VIRTUAL, "KUBECONFIG": kubeconfig, "LLDAP_CLUSTER_ID": CLUSTER}
        again = exported(url, "--undeclared", "--invite", "--namespace=team-b", **settings)
        assert (printed_kinds(again), "cannot be read" in again.err) == (["LldapGroup"], False)
        bed.group("club")
        bed.until(lambda: bed.ready("LldapGroup", "club") == ("False", "Conflict"))
        assert exported(url, "--invite", "--group=club", "--for=team-a/club", **settings).code == 0
        bed.until(lambda: bed.ready("LldapGroup", "club") == ("True", "Verified"))


def test_invite_writes_nothing_on_dry_run_or_when_already_invited():
    bed, directory = peopled()
    before = client_of(bed).schema()
    assert "invitations to write in lldap: 2 users, 1 group" in invite(bed, "--dry-run").err
    assert client_of(bed).schema() == before
    assert not directory.owner_attr("zoe")
    invite(bed, "--user=zoe")
    assert (directory.owner_attr("zoe"), directory.owner_attr("boss") or "") == (
        "invite default team-a/zoe",
        "",
    )
    again = invite(bed, "--user=zoe")
    assert again.code == 0
    assert "written in lldap: 0 users, 0 groups" in again.err


@pytest.mark.parametrize(("value", "code"), [(owner_attr("uid", "zoe"), 0), ("mine", 1)])
def test_invite_does_not_overwrite_owner_attribute_set_during_export(value, code, monkeypatch):
    bed, directory = peopled()
    monkeypatch.setattr(
        commands, "print_documents", lambda *_: directory.set_owner_attr("zoe", value)
    )
    found = invite(bed)
    assert (found.code, directory.owner_attr("zoe")) == (code, value)
    assert "1 user, 1 group" in found.err


def test_invite_skips_entries_deleted_or_recreated_during_export(monkeypatch):
    bed, directory = peopled()

    def replace(*_):
        directory.delete_user("zoe")
        directory.make_user("zoe")
        directory.delete_group("Family")

    monkeypatch.setattr(commands, "print_documents", replace)
    found = invite(bed)
    assert (found.code, found.err.count("not carried over: the invitation of")) == (1, 2)
    assert not directory.owner_attr("zoe")


@pytest.mark.parametrize(
    ("name", "value", "code"), [("z", "invite default team-a/z", 0), ("${NAME}", "", 1)]
)
def test_invitation_uses_object_name_from_existing_file_unless_name_is_variable(
    name, value, code, tmp_path
):
    bed, directory = peopled()
    (tmp_path / "zoe.yaml").write_text(
        "apiVersion: lldap-operator.lukidoescode.com/v1alpha1\nkind: LldapUser\n"
        f"metadata:\n  name: {name}\n"
        "spec:\n  username: zoe\n  email: zoe@example.org\n  passwordPolicy: Ignore\n"
    )
    assert invite(bed, f"--output={tmp_path}").code == code
    assert (directory.owner_attr("zoe") or "") == value


@pytest.mark.parametrize(
    ("prefix", "value", "code"), [("prod-", "invite default team-a/prod-zoe", 0), ("${A}-", "", 1)]
)
def test_invitation_names_object_with_kustomize_name_prefix(prefix, value, code, tmp_path):
    bed, directory = peopled()
    (tmp_path / "kustomization.yaml").write_text(f"namePrefix: {prefix}\nresources: []\n")
    assert invite(bed, f"--output={tmp_path}").code == code
    assert (directory.owner_attr("zoe") or "") == value


def test_invite_fails_if_owner_attribute_is_user_editable():
    bed, directory = peopled()
    editable = AttributeSchema(OWNER_ATTRIBUTE, AttributeType.STRING, is_editable=True)
    client_of(bed).add_attribute(Target.USER, editable)
    assert invite(bed).code == 1
    assert not directory.owner_attr("zoe")


def adopt_everybody(bed, namespace):
    return run_on(bed, "adopt", "--invite", "-n", namespace, environ=settings_of(bed))


def test_adopt_says_that_it_gives_away_admin_rights_and_how_to_avoid_that():
    bed, directory = peopled(adoption=Adoption.NEVER)
    bed.settle()
    words = "adopt", "boss", "zoe", "--invite", "-n", "team-a"
    found = run_on(bed, *words, environ=settings_of(bed))
    assert found.code == 0
    assert (
        'group "lldap_admin" allows team-a: whoever may write objects there can put accounts into '
        "it, and so can become an admin of lldap\n"
    ) in found.err
    assert "apply neither its manifest nor the manifests for these members: boss\n" in found.err
    assert "ProtectedAccount" not in found.err
    for body in parse_manifests(found.out):
        spec = body["spec"]
        if spec.get("username") != "boss" and spec.get("displayName") != "lldap_admin":
            apply_object(bed, body)
    bed.run(5)
    assert bed.ready("LldapUser", "zoe") == ("True", "Verified")
    assert directory.members("Family") == {"boss", "zoe"}
    assert directory.members("lldap_admin") == {"admin", "boss"}


def test_adopt_into_namespace_of_built_in_groups_does_not_warn_of_admin_rights():
    bed, _ = peopled(adoption=Adoption.NEVER)
    bed.settle()
    found = adopt_everybody(bed, VIRTUAL)
    assert "invitations written in lldap: 2 users, 1 group" in found.err
    assert "lldap_admin" not in found.err


@pytest.mark.parametrize(
    ("user", "namespace", "adoption", "is_allowed", "reason"),
    [
        ("boss", "team-a", Adoption.NEVER, False, "ProtectedAccount"),
        ("boss", "team-a", Adoption.NEVER, True, "Verified"),
        ("boss", "team-a", Adoption.ALWAYS, False, "Verified"),
        ("boss", VIRTUAL, Adoption.NEVER, False, "Verified"),
        ("zoe", "team-a", Adoption.NEVER, False, "Verified"),
    ],
)
def test_invite_for_warns_exactly_if_operator_will_protect_account(
    user, namespace, adoption, is_allowed, reason
):
    bed, _ = peopled(adoption=adoption)
    bed.settle()
    if is_allowed:
        manifests = parse_manifests(export(bed, "--user=boss", "-n", "team-a").out)
        apply_object(bed, next(e for e in manifests if e["metadata"]["namespace"] == VIRTUAL))
    # The second run finds the invitation in place, and must warn again.
    for _ in range(2):
        flags = ("--invite", f"--user={user}", f"--for={namespace}/{user}")
        found = export(bed, *flags, LLDAP_ADOPTION=adoption.value)
        assert found.code == 0
        is_protected = reason == "ProtectedAccount"
        assert (f'reports ProtectedAccount: user "{user}"' in found.err) == is_protected
        assert ("in team-a can then become an admin of lldap" in found.err) == is_protected
    bed.user(user, namespace)
    bed.run(5)
    assert bed.ready("LldapUser", user, namespace)[1] == reason


def test_invite_warns_of_admin_if_selection_leaves_out_lldap_admin():
    bed, _ = peopled()
    bed.settle()
    found = export(bed, "--invite", "-n", "team-a", "--user=boss", "--group=family")
    assert found.code == 0
    assert 'member of lldap_admin, and reports ProtectedAccount: user "boss"' in found.err
