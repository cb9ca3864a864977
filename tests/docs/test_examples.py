"""Tests the manifests in docs/examples. The top-level files run with the shipped Roles."""

import random
import re
from collections import Counter

import pytest
import yaml

from controller.api import API_VERSION
from controller.api.names import OPERATOR_ATTRIBUTES
from sandbox.apiserver.app import ApiServer
from tests.docs.recoveries import OlderLldapPage
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.docpages import DOCS, ROOT, blocks, pages
from tests.support.examples import OPERATOR_NAMESPACE, applied_files
from tests.support.kustomize import DEPLOY
from tests.support.migration import apply_object
from tests.support.permissions import sandbox_access

FOLDER = DOCS / "examples"
# gitops/ is validated by the commands of guides/gitops.md, and synced by `make gitops-test`.
# test_plan_repositories.py runs github/, and `make cluster-test` runs sqlite/.
FOLDERS = {
    "kyverno",
    "tenants",
    "attributes",
    "hook-operator",
    "gitops",
    "posix",
    "rotation",
    "github",
    "sqlite",
}


def documents(path):
    return list(yaml.safe_load_all(path.read_text()))


@pytest.fixture
def bed():
    return Bed()


def applied(bed, path):
    ours = [each for each in documents(path) if each["apiVersion"] == API_VERSION]
    for each in ours:
        apply_object(bed, each)
    bed.run(40)
    return ours


def bed_with_roles_of(*manifests):
    """Return a bed whose operator has only the Roles that these manifests bind to it."""
    objects = [each for path in manifests for each in documents(path)]
    bound = {(e["roleRef"]["kind"], e["roleRef"]["name"]) for e in objects if "roleRef" in e}
    roles = [each for each in objects if (each["kind"], each["metadata"]["name"]) in bound]

    class BedWithRoles(Bed):
        def new_api(self, seed):
            return ApiServer(self.clock, random.Random(seed), **sandbox_access(roles))

    bed = BedWithRoles(installed=True, virtual_group_namespace=OPERATOR_NAMESPACE)
    bed.admin.post("/api/v1/namespaces", {"metadata": {"name": OPERATOR_NAMESPACE}})
    bed.start(own_namespace=OPERATOR_NAMESPACE)
    bed.settle()
    return bed


@pytest.mark.parametrize("example", sorted(FOLDER.glob("*.yaml")), ids=lambda path: path.name)
def test_example_becomes_ready_with_install_yaml_and_the_files_in_its_header(example):
    files = applied_files(example)
    assert example in files
    bed = bed_with_roles_of(DEPLOY / "install.yaml", *(f for f in files if f.parent == DEPLOY))
    objects = [each for file in files if file.parent == FOLDER for each in documents(file)]
    for each in objects:
        apply_object(bed, each)
    bed.run(10)
    for each in (each for each in objects if each["apiVersion"] == API_VERSION):
        key = each["kind"], each["metadata"]["name"], each["metadata"]["namespace"]
        assert bed.ready(*key)[0] == "True", bed.message(*key)


def test_generated_password_is_forbidden_with_full_advice_under_install_yaml_alone():
    bed = bed_with_roles_of(DEPLOY / "install.yaml")
    applied(bed, FOLDER / "program.yaml")
    assert bed.ready("LldapUser", "jellyfin", "default") == ("False", "Forbidden")
    message = bed.message("LldapUser", "jellyfin", "default")
    assert "because its Roles lack the permission to create secrets" in message
    for advice in ("-f deploy/generated-passwords.yaml`", "(Kustomize)", "(Helm)"):
        assert advice in message


def test_examples_directory_contains_only_the_known_folders():
    assert {path.name for path in FOLDER.iterdir() if path.is_dir()} == FOLDERS


def test_no_two_examples_declare_the_same_object_account_or_group():
    """A reader applies one example after another, so a repeated name would change an earlier one.

    The folder gitops is left out, because it is a whole repository of its own.
    """
    names = Counter()
    for path in FOLDER.rglob("*.yaml"):
        for each in [] if FOLDER / "gitops" in path.parents else documents(path):
            kind = each["kind"]
            names[kind, each["metadata"].get("namespace"), each["metadata"]["name"]] += 1
            if field := {"LldapUser": "username", "LldapGroup": "displayName"}.get(kind):
                names[kind, each["spec"][field].lower()] += 1
    assert names["LldapUser", "alice"] == 1
    assert [name for name, count in names.items() if count > 1] == []


def mixes_account_with_others(text):
    """Return whether a file has an account's objects beside a shared object or another account."""
    kinds = re.findall(r"^kind: Lldap(\w+)$", text, re.MULTILINE)
    accounts = {name.lower() for name in re.findall(r"\buser[nN]ame: ([\w.@-]+)", text)}
    has_account = bool({"User", "Membership"} & set(kinds))
    return has_account and (len(accounts) > 1 or bool({"Group", "AttributeSchema"} & set(kinds)))


@pytest.mark.parametrize(
    ("other", "expected"),
    [
        ("kind: Secret\nstringData: {password: x}", False),
        ("kind: LldapMembership\nspec: {userName: Ann, groupName: red}", False),
        ("kind: LldapMembership\nspec: {userName: bob, groupName: red}", True),
        ("kind: LldapUser\nspec:\n  username: bob", True),
        ("kind: LldapGroup\nspec: {displayName: red}", True),
    ],
)
def test_file_is_mixed_if_it_has_an_object_that_is_not_the_accounts_own(other, expected):
    text = f"kind: LldapUser\nspec:\n  username: ann\n---\n{other}\n"
    assert mixes_account_with_others(text) is expected


def test_no_file_has_an_account_beside_another_account_or_an_object_that_others_need():
    """Readers copy such a file for the next person, and later delete all objects of one copy.

    Two files are exempt, because each shows a whole directory instead of one account.
    """
    texts = [(str(path.relative_to(FOLDER)), path.read_text()) for path in FOLDER.rglob("*.yaml")]
    for page in (*pages(), ROOT / "README.md"):
        texts += [(f"{page.name}: {each.file or each.line}", each.text) for each in blocks(page)]
    mixed = {name for name, text in texts if mixes_account_with_others(text)}
    assert mixed == {"attributes/attributes.yaml", "validate-and-plan.md: people.yaml"}


def test_attributes_example_sets_custom_attributes_on_user_and_group(bed):
    for each in applied(bed, FOLDER / "attributes" / "attributes.yaml"):
        name = each["metadata"]["name"]
        assert bed.ready(each["kind"], name, "default") == ("True", "Verified"), name
    nora = Directory(bed).user("nora")
    interns = Directory(bed).group("interns")
    assert nora
    assert interns
    held = nora.attributes
    assert held["phone"] == ["+41 44 000 00 00", "+41 79 000 00 00"]
    assert held["badge"] == ["4711"]
    assert held["avatar"][0].startswith("/9j/")
    assert held.keys() - {*OPERATOR_ATTRIBUTES} == {"phone", "badge", "avatar"}
    (until,) = interns.attributes["valid-until"]
    assert until.startswith("2030-12-31T22:59:59")


def test_posix_example_gives_account_the_attributes_for_linux_login(bed):
    bed.start(settings={"group_object_classes": ("posixGroup",)})
    bed.admin.post("/api/v1/namespaces", {"metadata": {"name": "people"}})
    bed.group("family", "people", attributes=[{"name": "gidnumber", "value": ["5000"]}])
    files = (FOLDER / "posix" / name for name in ("posix.yaml", "mia.yaml"))
    for each in [each for file in files for each in applied(bed, file)]:
        name = each["metadata"]["name"]
        assert bed.ready(each["kind"], name, "people") == ("True", "Verified"), name
    mia, family = Directory(bed).user("mia"), Directory(bed).group("family")
    assert mia
    assert family
    own = {name: each for name, each in mia.attributes.items() if name not in OPERATOR_ATTRIBUTES}
    held = {name: value for name, (value,) in own.items()}
    assert held.pop("gidnumber") == family.attributes["gidnumber"][0]
    assert held.pop("sshpublickey").startswith("ssh-ed25519 ")
    assert held == {"uidnumber": "5001", "homedirectory": "/home/mia", "loginshell": "/bin/bash"}
    assert Directory(bed).members("family") == {"mia"}
    assert bed.lldap.snapshot().groups.added_classes.keys() == {"posixgroup"}


def test_rotation_example_updates_lldap_password_when_secret_changes(bed):
    path = FOLDER / "rotation" / "rotation.yaml"
    tool = next(each for each in documents(path) if each["kind"] == "ExternalSecret")
    (user,) = applied(bed, path)
    assert bed.ready("LldapUser", "grafana", "default") == ("False", "SecretNotFound")
    target, reference = tool["spec"]["target"], user["spec"]["passwordSecretRef"]
    assert reference["name"] == target["name"]
    assert reference["key"] in target["template"]["data"]
    for password in (b"made-first", b"made-next"):
        bed.secret(target["name"], password, namespace="default")
        bed.run(5)
        assert bed.ready("LldapUser", "grafana", "default") == ("True", "Verified")
        assert bed.login("grafana", password.decode()) == 200
    assert bed.login("grafana", "made-first") == 401


def test_commands_for_a_stolen_login_name_the_example_pod_and_its_volume():
    pod = yaml.safe_load(OlderLldapPage.sqlite_pod)
    (mount,) = pod["spec"]["containers"][0]["volumeMounts"]
    commands = OlderLldapPage.in_sqlite.commands
    assert "kubectl -n {namespace} exec -i {name} ".format(**pod["metadata"]) in commands
    assert f"file:{mount['mountPath']}/users.db" in commands
