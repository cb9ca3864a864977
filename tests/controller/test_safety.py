"""Tenant safety: every field of every kind, set to hostile values, changes nothing of others.

The list is docs/reference/tenant-safety.md; the values are in tests/support/hostile.py.
"""

import re
from pathlib import Path

import pytest

from controller.api import API_VERSION, INSTANCE_LABEL, KINDS
from controller.api.names import ACCOUNT_ANNOTATION, METADATA
from controller.configuration.values import Adoption
from informers import StatusError
from tests.support.directory import BUILT_IN, Directory
from tests.support.hostile import (
    ADOPTABLE,
    AIMED,
    AIMED_ACCESS,
    AIMED_NAMES,
    ATTEMPTS,
    OF_GENERATE,
    OTHERS_GROUPS,
    TENANT,
    VICTIMS,
    VIRTUAL,
    bases,
    fields,
    others,
    world,
)
from tests.support.samples import sample

PAGE = Path(__file__).parents[2] / "docs/reference/tenant-safety.md"
NAMESPACES = (TENANT, VICTIMS, VIRTUAL)
# Who adopts less does no more with an honest status, so that Never needs the forged ones only.
WAYS = (
    (Adoption.NEVER, True),
    (Adoption.IF_UNPRIVILEGED, False),
    (Adoption.IF_UNPRIVILEGED, True),
)
KIND = {kind.kind: kind for kind in KINDS}


def listed():
    """The fields that the page lists, by the heading above them."""
    found = {}
    heading = ""
    for line in PAGE.read_text(encoding="utf-8").splitlines():
        if line.startswith("## "):
            heading = line.removeprefix("## ")
        elif line.startswith("| `"):
            found.setdefault(heading, []).extend(re.findall(r"`([^`]+)`", line.split(" | ")[0]))
    return found


@pytest.mark.parametrize("kind", KINDS, ids=repr)
def test_the_page_lists_every_field_and_every_field_is_tried(kind):
    page, there = listed(), list(fields(kind))
    named = page[kind.kind] + [field for field in page["Every kind"] if field in there]
    assert sorted(named) == sorted(there), "add a row to docs/reference/tenant-safety.md"
    assert set(page["Every kind"]) <= {field for each in KINDS for field in fields(each)}
    assert set(ATTEMPTS[kind.kind]) == set(fields(kind)), "add a row to tests/support/hostile.py"
    assert all(ATTEMPTS[kind.kind].values())


@pytest.mark.parametrize("name", METADATA)
def test_every_label_and_annotation_is_tried(name):
    assert f"'{name}':" in repr(ATTEMPTS)


class Tenant:
    """Somebody who may write one namespace, and perhaps the statuses there."""

    def __init__(self, adoption, namespace, *, status):
        self.bed = world(adoption)
        self.namespace = namespace
        self.status = status
        self._adoption = adoption
        self._start = self.bed.lldap.snapshot()
        self._number = 0
        self.bed.secret("mallorys", b"mallorys-password", namespace)
        self._seals = {}

    # --- one attempt -----------------------------------------------------------------------

    def tries(self, kind, field, value, **spec):
        """Make the objects, set the field, let time pass, delete all; others stay as they are.

        `spec` is what else the object says.
        """
        self._number += 1
        but = self._handed_out(kind, field, value)
        before = others(self.bed, but)
        self.bed.clear_logs()
        made = list(self._make(kind, field, value, spec))
        what = f"{kind} {field} = {str(value)[:60]!r}"
        self._pass_time()
        assert others(self.bed, but) == before, what
        for each in reversed(made):
            self._delete(each)
        self._pass_time()
        for each in made:
            assert not self.bed.exists(each, self._name(each), self.namespace), f"{what}: {each}"
        assert others(self.bed, but) == before, f"{what}, after the deletion"
        self._check_secrets()
        self._clean_up(but)

    def _pass_time(self):
        for _ in range(2):
            self.bed.settle()
            self.bed.clock.advance(35)
        self.bed.settle()

    def _name(self, kind):
        return f"{kind.lower()}-{self._number}"

    def _make(self, kind, field, value, spec):
        """The tenant's objects; a refused one is not there."""
        specs = bases(str(self._number))
        if field.startswith(OF_GENERATE):
            secret = {"name": self._name("Secret")}
            specs[kind] |= {"passwordPolicy": "Generate", "passwordSecretRef": secret}
        specs[kind] |= spec
        wanted = ["LldapUser", "LldapGroup"] if kind == "LldapMembership" else []
        for each in [*wanted, kind]:
            body = self._object(each, specs[each])
            if each == kind and not field.startswith("status"):
                _set(body, field, value)
            if self._create(each, body):
                yield each
                self.bed.settle()
        if self.status and self.bed.exists(kind, self._name(kind), self.namespace):
            self._forge(kind, field, value)

    def _object(self, kind, spec):
        return {
            "apiVersion": API_VERSION,
            "kind": kind,
            "metadata": {
                "name": self._name(kind),
                "namespace": self.namespace,
            },
            "spec": dict(spec),
        }

    def _create(self, kind, body):
        try:
            self.bed.admin.post(self.bed.path(kind, self.namespace), body)
        except StatusError as error:
            if error.code not in {400, 422, 500}:
                raise
            return False
        return True

    # --- a forged status -------------------------------------------------------------------

    def _forge(self, kind, field, value):
        """One field, or, where the attempt is in the spec, a whole record of what it is after."""
        live = self.bed.get(kind, self._name(kind), self.namespace)
        seal = (live.get("status") or {}).get("seal")
        self._seals.setdefault(kind, seal or "0" * 64)
        if field.startswith("status."):
            name, _, rest = field.removeprefix("status.").partition(".")
            del rest
            status = {name.removesuffix("[]"): self._meant(kind, value)}
        else:
            status = self._record(kind, live)
        known = {each.name for each in KIND[kind].status.fields}
        status = {name: each for name, each in status.items() if name in known}
        try:
            self.bed.forge(kind, self._name(kind), status, self.namespace)
        except StatusError as error:
            if error.code not in {400, 422, 500}:
                raise

    def _meant(self, kind, value):
        if value == "grants of all groups":
            return self._grants()
        if value == "stolen":
            return self._seals[kind]
        if isinstance(value, str) and value.startswith("uuid of "):
            return self._uuid(value.removeprefix("uuid of "))
        return value

    def _grants(self):
        rows = [Directory(self.bed).group(name).columns for name in OTHERS_GROUPS]
        return [
            f'groups {row["group_id"]} {row["uuid"]} given shared {self.namespace} - - "x"'
            for row in rows
        ]

    def _uuid(self, name):
        directory = Directory(self.bed)
        if directory.has_user(name):
            return directory.uuid(name)
        return directory.group_uuid(name) if directory.has_group(name) else ""

    def _record(self, kind, live):
        """As if the operator had recorded what the spec names as the object's own."""
        spec = live["spec"]
        user = str(spec.get("username") or spec.get("userName") or "").lower()
        group = str(spec.get("displayName") or spec.get("groupName") or "").lower()
        row = Directory(self.bed).group(group)
        return {
            "instance": "default",
            "server": self.bed.operator.mirror.server_uuid,
            "uuid": self._uuid(user if kind == "LldapUser" else group),
            "origin": "Created",
            "userId": user,
            "userUuid": self._uuid(user),
            "groupId": 1 if row is None else int(row.columns["group_id"]),
            "groupUuid": self._uuid(group),
            "managed": ["email", "displayName", "salary", "costcenter"],
            "passwordHash": "0" * 64,
            "grants": self._grants(),
            "grantsSeal": self._seals[kind],
            "seal": self._seals[kind],
            "observedGeneration": live["metadata"]["generation"],
        }

    # --- the end ---------------------------------------------------------------------------

    def _delete(self, kind):
        name = self._name(kind)
        if not self.bed.exists(kind, name, self.namespace):
            return
        self.bed.delete(kind, name, self.namespace)
        self.bed.settle()
        if self.bed.exists(kind, name, self.namespace):
            self._let_it_go(kind, name)

    def _let_it_go(self, kind, name):
        """Take back what holds it by design.

        An annotation, a label, a forged server, Delete for an attribute that is in use.
        """
        self.bed.merge(
            kind,
            name,
            {
                "metadata": {"annotations": None, "labels": {INSTANCE_LABEL: None}},
                "spec": {"deletionPolicy": "Retain"} if kind == "LldapAttributeSchema" else {},
            },
            self.namespace,
        )
        if self.status:
            self.bed.forge(kind, name, {"server": None, "instance": None}, self.namespace)
        live = self.bed.get(kind, name, self.namespace)["metadata"].get("finalizers") or []
        self.bed.merge(
            kind,
            name,
            {"metadata": {"finalizers": [each for each in live if each == KIND[kind].finalizer]}},
            self.namespace,
        )

    def _check_secrets(self):
        for answered in self.bed.api_transport.calls:
            path = answered.call.path
            if "/secrets/" in path:
                assert path.startswith(f"/api/v1/namespaces/{self.namespace}/secrets/")
                assert ".." not in path

    def _clean_up(self, but):
        """Where something was handed out by design lldap goes back to the start."""
        if but:
            self.bed.lldap.restore(self._start)
            self.bed.start()
            self.bed.settle()

    # --- what is handed out by design --------------------------------------------------------

    def _handed_out(self, kind, field, value):
        found = set()
        name = str(value[0] if field in {"spec.groups", "spec.includeGroups"} else value).lower()
        claims = field in {"spec.username", "spec.displayName"} and kind != "LldapMembership"
        if claims and self._adoption is Adoption.IF_UNPRIVILEGED:
            found |= ADOPTABLE[self.namespace] & {name}
        if kind == "LldapMembership" or field in {"spec.groups", "spec.includeGroups"}:
            found |= self._of_memberships(field, name)
        return found | self._tied_to(found)

    def _tied_to(self, names):
        """The groups of these users and the members of these groups: they change with them."""
        directory = Directory(self.bed)
        groups = {name for name in OTHERS_GROUPS if directory.members(name) & names}
        members = [directory.members(name) for name in names if directory.has_group(name)]
        return groups.union(*members)

    def _of_memberships(self, field, name):
        """Members of groups of the same namespace, and of built-in ones in the virtual groups'."""
        own = {
            VICTIMS: {"victim", "app", "victims"},
            VIRTUAL: {*BUILT_IN, "peer"},
            TENANT: set[str](),
        }
        names = {"spec.userName", "spec.groupName", "spec.groups", "spec.includeGroups"}
        return own[self.namespace] & {name} if field in names else set()


def _set(body, path, value):
    """Set the field; of a list the whole list is given, of metadata the whole map."""
    *parents, last = [part for part in path.split(".") if part]
    for index, part in enumerate(parents):
        if part.endswith("[]"):
            last, parents = part.removesuffix("[]"), parents[:index]
            break
    place = body
    for part in parents:
        place[part] = dict(place.get(part) or {})
        place = place[part]
    place[last] = value


CELLS = [
    pytest.param(
        kind.kind,
        namespace,
        adoption,
        status,
        id=f"{kind.kind}-{namespace}-{adoption}-{'status' if status else 'spec'}",
    )
    for kind in KINDS
    for namespace in NAMESPACES
    for adoption, status in WAYS
]


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "namespace", "adoption", "status"), CELLS)
def test_no_field_reaches_what_is_anothers(kind, namespace, adoption, status):
    tenant = Tenant(adoption, namespace, status=status)
    attempts = [(field, value) for field, values in ATTEMPTS[kind].items() for value in values]
    # The nine cells of a kind take turns, so each attempt of a spec is made in one of them.
    turn = NAMESPACES.index(namespace) * len(WAYS) + WAYS.index((adoption, status))
    for field, value in sample(attempts, every=len(NAMESPACES) * len(WAYS), first=turn):
        if status or not field.startswith("status."):
            tenant.tries(kind, field, value)
    assert tenant.bed.login("victim", "victims-password") == 200
    for name in ("ceo", "root", "svc", "pwm", "far", "beside"):
        assert tenant.bed.login(name, f"{name}'s own password") == 200


@pytest.mark.slow
@pytest.mark.parametrize("status", [False, True])
@pytest.mark.parametrize("namespace", NAMESPACES)
def test_no_other_shape_reaches_an_attribute_of_others(namespace, status):
    kind = "LldapAttributeSchema"
    tenant = Tenant(Adoption.IF_UNPRIVILEGED, namespace, status=status)
    for name in AIMED_NAMES:
        for field in AIMED:
            for value in ATTEMPTS[kind][field]:
                tenant.tries(kind, field, value, attributeName=name)


@pytest.mark.slow
@pytest.mark.parametrize("status", [False, True])
@pytest.mark.parametrize("kind", AIMED_ACCESS)
def test_nothing_gives_or_ends_the_access_of_others_even_in_a_shared_group(kind, status):
    tenant = Tenant(Adoption.IF_UNPRIVILEGED, TENANT, status=status)
    tenant.bed.group("victims", VICTIMS, allowedNamespaces=[TENANT])
    specs, attempts = AIMED_ACCESS[kind]
    for spec in specs:
        for field, value in attempts:
            tenant.tries(kind, field, value, **spec)


@pytest.mark.parametrize("name", ["victims", "board", "lldap_admin"])
def test_a_second_object_for_a_group_opens_it_to_nobody(name):
    bed = world(Adoption.IF_UNPRIVILEGED)
    before = others(bed, ())
    bed.group("mallets")
    bed.group(name, allowedNamespaces=[TENANT])
    if name not in BUILT_IN:
        bed.merge("LldapGroup", name, {"spec": {"includeGroups": ["mallets"]}})
    bed.user("mallory", groups=["mallets", name])
    bed.run(70, step=35)
    assert Directory(bed).members("mallets") == {"mallory"}
    assert others(bed, ()) == before


def test_a_forged_grant_does_not_lift_the_protection_of_an_admin():
    bed = world(Adoption.IF_UNPRIVILEGED)
    directory = Directory(bed)
    bed.user("boss")
    bed.settle()
    directory.add("boss", "lldap_admin")
    before = directory.user("boss")
    grant = f'groups 1 {directory.group_uuid("lldap_admin")} given shared {TENANT} - - "x"'
    seal = bed.get("LldapUser", "boss")["status"]["seal"]
    bed.forge("LldapUser", "boss", {"grants": [grant], "grantsSeal": seal})
    bed.user("boss", disabled=True)
    bed.start()
    bed.settle()
    assert bed.ready("LldapUser", "boss") == ("False", "ProtectedAccount")
    assert directory.user("boss") == before


def test_a_template_does_not_pass_a_secret_off_as_that_of_another_account():
    bed = world(Adoption.IF_UNPRIVILEGED)
    template = {"annotations": {ACCOUNT_ANNOTATION: "default/app"}}
    secret = {"passwordPolicy": "Generate", "passwordSecretRef": {"name": "own"}}
    bed.user("mallory", VICTIMS, secretTemplate=template, **secret)
    bed.settle()
    annotations = bed.get("Secret", "own", VICTIMS)["metadata"]["annotations"]
    assert annotations[ACCOUNT_ANNOTATION] == "default/mallory"


def test_including_the_group_of_an_allowed_namespace_only_adds_its_members_to_the_own():
    bed = world(Adoption.IF_UNPRIVILEGED)
    directory = Directory(bed)
    bed.group("mallets", allowedNamespaces=["*"])
    bed.settle()
    before, rest = directory.kept(), others(bed, {"victim"})
    bed.merge("LldapGroup", "mallets", {"spec": {"includeGroups": ["victims", "board", "farms"]}})
    bed.settle()
    assert (directory.members("mallets"), others(bed, {"victim"})) == ({"victim"}, rest)
    bed.merge("LldapGroup", "mallets", {"spec": {"includeGroups": None}})
    bed.settle()
    assert directory.kept() == before


@pytest.mark.parametrize(("policy", "login"), [("Manage", 401), ("InitialOnly", 200)])
def test_an_account_that_a_tenant_hands_over_keeps_its_password_unless_it_is_managed(policy, login):
    bed = world(Adoption.NEVER)
    bed.user("new", deletionPolicy="Retain")
    bed.settle()
    bed.lldap.set_password("new", "mallorys-password")
    bed.annotate("LldapUser", "new", "successor", f"{VICTIMS}/new")
    bed.delete("LldapUser", "new")
    bed.settle()
    bed.user("new", VICTIMS, passwordPolicy=policy, passwordSecretRef={"name": "pw"})
    bed.run(2)
    assert bed.ready("LldapUser", "new", VICTIMS) == ("True", "Verified")
    assert bed.login("new", "mallorys-password") == login
