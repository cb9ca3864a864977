"""Tests that hostile values in any field of a tenant's objects do not affect other tenants.

docs/reference/tenant-safety.md makes that promise, and tests/support/hostile.py has the values.
"""

from itertools import product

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

NAMESPACES = (TENANT, VICTIMS, VIRTUAL)
# Each pair is an adoption setting and whether the tenant forges statuses. Without forging, Never
# allows nothing that IfUnprivileged does not, so Never is tested only with forged statuses.
WAYS = (
    (Adoption.NEVER, True),
    (Adoption.IF_UNPRIVILEGED, False),
    (Adoption.IF_UNPRIVILEGED, True),
)
TENANTS = [(namespace, *way) for namespace in NAMESPACES for way in WAYS]
FORGERS = [(namespace, adoption, status) for namespace, adoption, status in TENANTS if status]
KIND = {kind.kind: kind for kind in KINDS}


@pytest.mark.parametrize("kind", KINDS, ids=repr)
def test_every_field_has_hostile_test_values(kind):
    assert set(ATTEMPTS[kind.kind]) == set(fields(kind)), "add a row to tests/support/hostile.py"
    assert all(ATTEMPTS[kind.kind].values())


@pytest.mark.parametrize("name", METADATA)
def test_every_operator_label_and_annotation_has_hostile_test_values(name):
    assert f"'{name}':" in repr(ATTEMPTS)


class Tenant:
    """A hostile tenant who can write objects in one namespace.

    If `status` is true, the tenant can also write the statuses of those objects.
    """

    def __init__(self, adoption, namespace, *, status):
        self.bed = world(adoption)
        self.namespace = namespace
        self.status = status
        self._adoption = adoption
        self._start = self.bed.lldap.snapshot()
        self._number = 0
        self.bed.secret("mallorys", b"mallorys-password", namespace)
        self._seals = {}

    # --- Trying one hostile value -----------------------------------------------------------------

    def tries(self, kind, field, value, **spec):
        """Create objects with `field` set to `value`, run the operator, and delete them.

        Assert before and after the deletion that the lldap entries of other owners are unchanged.
        `spec` sets further fields of the object.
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
        """Create the tenant's objects, and yield the kind of each that is admitted."""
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

    # --- Forging a status -------------------------------------------------------------------------

    def _forge(self, kind, field, value):
        """Forge the status field under test, or a whole status if `field` is not in the status."""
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
        """Return a status that claims the object owns the account or group that its spec names."""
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

    # --- Cleaning up ------------------------------------------------------------------------------

    def _delete(self, kind):
        name = self._name(kind)
        if not self.bed.exists(kind, name, self.namespace):
            return
        self.bed.delete(kind, name, self.namespace)
        self.bed.settle()
        if self.bed.exists(kind, name, self.namespace):
            self._let_it_go(kind, name)

    def _let_it_go(self, kind, name):
        """Undo the settings that are meant to block the deletion of an object.

        These are annotations, the instance label, a forged `status.server` or `status.instance`,
        other finalizers, and `deletionPolicy: Delete` on an attribute that is in use.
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
        """Reset lldap if the tenant was allowed to change the entries in `but`."""
        if but:
            self.bed.lldap.restore(self._start)
            self.bed.start()
            self.bed.settle()

    # --- Entries that the tenant is allowed to change ---------------------------------------------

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
        """Return the groups of the named accounts and the members of the named groups.

        Their memberships change together with the named entries.
        """
        directory = Directory(self.bed)
        groups = {name for name in OTHERS_GROUPS if directory.members(name) & names}
        members = [directory.members(name) for name in names if directory.has_group(name)]
        return groups.union(*members)

    def _of_memberships(self, field, name):
        """Return `{name}` if the tenant may change that entry's memberships, else nothing.

        A namespace may do so for its own accounts and groups. The namespace of the built-in groups
        may also do so for those groups.
        """
        own = {
            VICTIMS: {"victim", "app", "victims"},
            VIRTUAL: {*BUILT_IN, "peer"},
            TENANT: set[str](),
        }
        names = {"spec.userName", "spec.groupName", "spec.groups", "spec.includeGroups"}
        return own[self.namespace] & {name} if field in names else set()


def _set(body, path, value):
    """Set the field at the dotted `path`. For a path into a list, `value` is the whole list."""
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


def shares(kind, tenant):
    """Return the shares of a kind's hostile values, in the order in which `tenant` tries them.

    Each tenant begins with another share, so their first shares together hold every value. The
    values of the status are divided only among the tenants that can forge a status.
    """
    attempts = [(field, value) for field, values in ATTEMPTS[kind].items() for value in values]
    of_status = [each for each in attempts if each[0].startswith("status.")]
    of_object = [each for each in attempts if not each[0].startswith("status.")]
    found = [[] for _ in TENANTS]
    for values, tenants in ((of_object, TENANTS), (of_status, FORGERS)):
        if tenant in tenants:
            for index, attempt in enumerate(values):
                found[(index - tenants.index(tenant)) % len(tenants)].append(attempt)
    return found


def cases():
    for kind, tenant in product(KIND, TENANTS):
        namespace, adoption, status = tenant
        name = f"{kind}-{namespace}-{adoption}-{'status' if status else 'spec'}"
        for number, share in enumerate(shares(kind, tenant)):
            # CI runs every first share, and one of the others. The full run has each tenant try
            # every value.
            sampled = {"every": 1000, "ci": 1000} if number else {"every": 2}
            mark = pytest.mark.sampled(**sampled)
            yield pytest.param(kind, *tenant, share, id=f"{name}-{number}", marks=mark)


@pytest.mark.parametrize("kind", KIND)
def test_cases_that_ci_always_runs_try_every_hostile_value(kind):
    tried = []
    for case in cases():
        its_kind, _, _, status, share = case.values
        if its_kind == kind and "ci" not in case.marks[0].kwargs:
            tried += [each for each in share if status or not each[0].startswith("status.")]
    attempts = [(field, value) for field, values in ATTEMPTS[kind].items() for value in values]
    assert [each for each in attempts if each not in tried] == []


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "namespace", "adoption", "status", "share"), list(cases()))
def test_hostile_field_values_do_not_change_lldap_entries_of_other_owners(
    kind, namespace, adoption, status, share
):
    tenant = Tenant(adoption, namespace, status=status)
    for field, value in share:
        tenant.tries(kind, field, value)
    assert tenant.bed.login("victim", "victims-password") == 200
    for name in ("ceo", "root", "svc", "pwm", "far", "beside"):
        assert tenant.bed.login(name, f"{name}'s own password") == 200


@pytest.mark.slow
@pytest.mark.parametrize("status", [False, True])
@pytest.mark.parametrize("namespace", NAMESPACES)
@pytest.mark.sampled(every=2, ci=2)
def test_hostile_attribute_schema_does_not_change_attributes_of_other_owners(namespace, status):
    kind = "LldapAttributeSchema"
    tenant = Tenant(Adoption.IF_UNPRIVILEGED, namespace, status=status)
    for name in AIMED_NAMES:
        for field in AIMED:
            for value in ATTEMPTS[kind][field]:
                tenant.tries(kind, field, value, attributeName=name)


@pytest.mark.slow
@pytest.mark.parametrize("status", [False, True])
@pytest.mark.parametrize("kind", AIMED_ACCESS)
@pytest.mark.sampled(every=2, ci=2)
def test_hostile_spec_does_not_change_access_of_other_tenants_in_shared_group(kind, status):
    tenant = Tenant(Adoption.IF_UNPRIVILEGED, TENANT, status=status)
    tenant.bed.group("victims", VICTIMS, allowedNamespaces=[TENANT])
    specs, attempts = AIMED_ACCESS[kind]
    for spec in specs:
        for field, value in attempts:
            tenant.tries(kind, field, value, **spec)


@pytest.mark.parametrize("name", ["victims", "board", "lldap_admin"])
def test_duplicate_group_object_does_not_let_tenant_join_existing_group(name):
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


def test_forged_status_grant_does_not_give_the_admin_group_back_after_a_lock_out():
    bed = world(Adoption.IF_UNPRIVILEGED)
    directory = Directory(bed)
    bed.user("boss")
    bed.settle()
    directory.add("boss", "lldap_admin")
    grant = f'groups 1 {directory.group_uuid("lldap_admin")} given shared {TENANT} - - "x"'
    seal = bed.get("LldapUser", "boss")["status"]["seal"]
    bed.forge("LldapUser", "boss", {"grants": [grant], "grantsSeal": seal})
    bed.user("boss", disabled=True)
    bed.start()
    bed.settle()
    assert bed.ready("LldapUser", "boss") == ("True", "Disabled")
    bed.user("boss")
    bed.settle()
    assert bed.ready("LldapUser", "boss") == ("True", "Verified")
    assert "boss" not in directory.members("lldap_admin")


def test_secret_template_cannot_override_account_annotation():
    bed = world(Adoption.IF_UNPRIVILEGED)
    template = {"annotations": {ACCOUNT_ANNOTATION: "default/app"}}
    secret = {"passwordPolicy": "Generate", "passwordSecretRef": {"name": "own"}}
    bed.user("mallory", VICTIMS, secretTemplate=template, **secret)
    bed.settle()
    annotations = bed.get("Secret", "own", VICTIMS)["metadata"]["annotations"]
    assert annotations[ACCOUNT_ANNOTATION] == "default/mallory"


def test_include_groups_adds_members_to_own_group_without_changing_included_groups():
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
def test_handed_over_account_keeps_password_unless_password_policy_is_manage(policy, login):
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
