"""What 0.2.0 stored works after an upgrade, and that release works after a rollback.

The release's own code, taken from Git, runs on the same API server and lldap as today's.
"""

import base64
import importlib.util
import subprocess
import sys
from contextlib import contextmanager

import pytest
import yaml

from controller.api import GROUP, KINDS
from controller.kubernetes.resource import Resource
from tests.support import accounts
from tests.support.bed import NAMESPACES, ROOT, Bed
from tests.support.directory import Directory

pytestmark = pytest.mark.slow

RELEASE = "84e69db"
PRODUCT = ("controller", "informers", "lldap", "workqueue")
# These start the product or raise its errors, so they must be the release's too.
GLUE = (
    "tests.support.bed",
    "tests.support.beds",
    "sandbox.apiserver.transport",
    "sandbox.lldap.transport",
)
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
OWN, FIRST, HERS = "lldap-system", "the first password", "a password of her own"
USER, ADMINS = "LldapUser", "default--lldap-admin"


@pytest.fixture(scope="module")
def release(tmp_path_factory):
    return check_out(RELEASE, tmp_path_factory)


def check_out(commit, tmp_path_factory):
    folder = tmp_path_factory.mktemp(commit)
    paths = [*PRODUCT, "deploy/crds", *(f"{name.replace('.', '/')}.py" for name in GLUE)]
    command = ["git", "archive", commit, *paths]
    archive = subprocess.run(command, cwd=ROOT, capture_output=True, check=False)
    if archive.returncode:
        pytest.skip("needs the Git history with the last release")
    subprocess.run(["tar", "-x"], cwd=folder, input=archive.stdout, check=True)
    return Release(folder)


class Release:
    """An older tree, whose modules are in `sys.modules` only while it runs."""

    def __init__(self, folder):
        self._folder, self._modules = folder, {}

    @contextmanager
    def running(self, bed):
        """Install its CRDs in a bed, and yield its operator there."""
        install_definitions(bed, self._folder)
        present = _unload()
        sys.modules.update(self._modules)
        try:
            with pytest.MonkeyPatch.context() as patch:
                patch.syspath_prepend(self._folder)
                self._load_glue()
                old = sys.modules["tests.support.beds"].BesideBed(bed, "operator")
                assert sys.modules[type(old.operator).__module__].__file__.startswith(
                    str(self._folder)
                )
                yield old
        finally:
            self._modules = _unload()
            sys.modules.update(present)

    def _load_glue(self):
        for name in (*GLUE[2:], *GLUE[:2]):
            if name not in sys.modules:
                path = self._folder / f"{name.replace('.', '/')}.py"
                spec = importlib.util.spec_from_file_location(name, path)
                sys.modules[name] = importlib.util.module_from_spec(spec)
                spec.loader.exec_module(sys.modules[name])


def _unload():
    names = [n for n in sys.modules if n.partition(".")[0] in PRODUCT or n in GLUE]
    return {name: sys.modules.pop(name) for name in names}


def install_definitions(bed, tree):
    for path in sorted((tree / "deploy/crds").glob("*.yaml")):
        document = yaml.load(path.read_text(), Loader=yaml.CSafeLoader)
        if document.get("kind") == "CustomResourceDefinition":
            address = f"{CRDS}/{document['metadata']['name']}"
            version = bed.admin.get(address)["metadata"]["resourceVersion"]
            document["metadata"]["resourceVersion"] = version
            bed.admin.put(address, document)


def upgrade(bed, **rules):
    install_definitions(bed, ROOT)
    bed.start(rules=rules)
    work(bed)


def work(bed):
    """Give the operator time for its minutes of grace and a resync."""
    bed.run(5)
    bed.run(840, step=70)


def person(bed, name, policy, namespace="", **spec):
    if policy in {"Manage", "InitialOnly"}:
        bed.secret(name, FIRST, namespace)
    bed.user(name, namespace, passwordPolicy=policy, passwordSecretRef={"name": name}, **spec)


def use_every_released_feature(bed, *, allows_namespaces=False):
    """Releases after 0.2.0 give the same members only if two groups allow team-b."""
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


def members(bed):
    groups = bed.lldap.snapshot().groups.rows.values()
    return {row.columns["display_name"]: set(row.links) for row in groups if row.links}


def secrets(bed):
    found = bed.admin.get("/api/v1/secrets")["items"]
    return {
        each["metadata"]["name"]: base64.b64decode(each["data"].get("password", "")).decode()
        for each in found
    }


def logins(bed):
    """Which password works, for each account that has a known one."""
    kept = secrets(bed)
    return {
        user: name
        for user in bed.lldap.snapshot().users.rows.keys() - {"admin"}
        for name in ("its Secret", HERS, f"{user}'s own password")
        if bed.login(user, kept.get(user, "none") if name == "its Secret" else name) == 200
    }


def stored(bed):
    """Return what people have in lldap, to the byte, with the Secrets and every Ready condition."""
    state = bed.lldap.snapshot()
    rows = {
        row.columns["uuid"]: (
            {k: v for k, v in row.columns.items() if k != "modified_date"},
            {k: v for k, v in row.attributes.items() if not k.startswith("kubernetes-")},
            row.links,
            # The operator may lock a disabled account out once more.
            None if row.columns.get("mail", "").endswith(".invalid") else row.password,
        )
        for row in (*state.users.rows.values(), *state.groups.rows.values())
    }
    ready = {
        (kind.kind, namespace, name): bed.ready(kind.kind, name, namespace)
        for kind in KINDS
        for namespace in NAMESPACES
        for name in bed.names(kind.kind, namespace)
    }
    return rows | secrets(bed) | ready


def assert_unchanged(before, after):
    assert {k: (v, after.get(k)) for k, v in before.items() if after.get(k) != v} == {}
    assert after.keys() == before.keys()


def assert_at_rest(bed):
    bed.clear_logs()
    work(bed)
    assert bed.mutations() == []


def assert_grants_can_be_revoked(bed):
    """Whichever version made a grant, a Secret or an account, this one ends it."""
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


@pytest.fixture
def bed(release):
    bed = Bed()
    with release.running(bed) as old:
        use_every_released_feature(old)
    return bed


def test_an_upgrade_changes_nothing_and_later_edits_take_effect(bed):
    before = stored(bed)
    upgrade(bed)
    assert_unchanged(before, stored(bed))
    # Today's rules would take members out of these two groups.
    warned = {name for name, kind, _, _ in bed.events.seen if kind == "Warning"}
    assert {"LldapGroup admins-too", "LldapGroup payroll"} <= warned
    assert_at_rest(bed)
    assert_grants_can_be_revoked(bed)


def test_what_was_revoked_during_the_upgrade_is_taken_away(bed):
    install_definitions(bed, ROOT)
    bed.start()
    assert_grants_can_be_revoked(bed)


@pytest.mark.parametrize("revoking", ["the release", "a second upgrade"])
def test_the_release_works_again_after_a_rollback(bed, release, revoking):
    upgrade(bed)
    before = stored(bed)
    with release.running(bed) as old:
        work(old)
        assert_unchanged(before, stored(old))
        assert_at_rest(old)
        if revoking == "the release":
            assert_grants_can_be_revoked(old)
    before = stored(bed)
    if revoking == "the release":
        # The release called a membership unready once its LldapUser was gone.
        before["LldapMembership", "team-a", "twin"] = ("True", "Verified")
        # This group has no kept member left, and lldap_admin does not allow its namespace.
        before["LldapGroup", "team-b", "admins-too"] = ("False", "DependencyNotReady")
    upgrade(bed)
    assert_unchanged(before, stored(bed))
    if revoking == "a second upgrade":
        assert_grants_can_be_revoked(bed)


def test_what_only_this_version_offers_survives_a_rollback_and_the_next_upgrade(bed, release):
    """docs/run/upgrade.md says to change GenerateOnce, which the release's CRDs do not have."""
    rules = {"recycle_bin_seconds": 7 * 86_400.0}
    upgrade(bed, **rules)
    person(bed, "newcomer", "GenerateOnce", groups=["staff"])
    bed.annotate(USER, "initial", "reset-password-at", "1")
    bed.delete(USER, "program", "team-b")
    bed.delete("LldapGroup", "devs")
    work(bed)
    bed.lldap.set_password("initial", HERS)
    bed.merge(USER, "newcomer", {"spec": {"passwordPolicy": "InitialOnly"}})
    bed.run(5)
    before, uuid = stored(bed), Directory(bed).uuid("program")
    assert logins(bed).items() >= {"newcomer": "its Secret", "initial": HERS}.items()
    assert "program" not in logins(bed)

    with release.running(bed) as old:
        work(old)
        assert_unchanged(before, stored(old))
    upgrade(bed, **rules)
    assert_unchanged(before, stored(bed))
    person(bed, "program", "Generate", "team-b")
    bed.run(5)
    assert (Directory(bed).uuid("program"), logins(bed)["program"]) == (uuid, "its Secret")
