"""Lists, for each reason of the Ready condition, how an object that was Ready gets that reason."""

from collections.abc import Callable, Collection
from dataclasses import replace
from typing import NamedTuple

from controller.api import INSTANCE_LABEL, KINDS
from controller.api.names import OWNER_ATTRIBUTE
from controller.api.reasons import Reason
from controller.configuration.values import Adoption
from lldap import Target
from sandbox.lldap import faults
from sandbox.lldap.tables import Attribute
from tests.controller.reconcilers.unapplied.ways import WAYS
from tests.controller.reconcilers.unapplied.world import (
    GROUP,
    KEYS,
    MEMBERSHIP,
    NAMES,
    SCHEMA,
    USER,
)
from tests.support.accounts import reference, refused
from tests.support.directory import owner_attr
from tests.support.groups import set_group_attribute
from tests.support.kubebed import status_answer
from tests.support.migration import client_of

ALL_KINDS = (USER, GROUP, MEMBERSHIP, SCHEMA)
ENTRIES = (USER, GROUP)

EVERYTHING = frozenset(WAYS)
PASSWORDS = {"Secret changed", "Secret replaced", "generated Secret deleted", "password reset"}
NEW_VALUES = {"single value replaced", "address replaced"}
DELETIONS = {"user deleted", "membership deleted", "group deleted"}
REMOVED_VALUES = {"key removed", "key replaced", "all keys removed", "group's value removed"}
ANY_CHANGE = "any change of this object"


class Obstacle(NamedTuple):
    reason: Reason
    name: str
    kinds: Collection[str]
    arrange: Callable
    """Takes the world and a kind, and brings the object of that kind to the reason."""
    blocks: Collection[str] = ()
    """The ways that may wait if their own object has the obstacle. All others must take effect."""
    says: str = ""
    """Words of the message that apply to each change, if it does not name the single changes."""
    is_outage: bool = False
    """Whether the obstacle affects all objects, and shows only on an object that needs a change."""
    blocks_others: Collection[str] = ()
    """The ways that may wait if another object that they depend on has the obstacle."""
    cannot_meet: Collection[str] = ()
    """The ways that cannot be combined with the obstacle, for example because the CRD refuses."""
    home: str = ""
    """The namespace for kim, if the setup's usual namespace cannot have the obstacle."""


def nothing(_world, _kind):
    pass


def annotated(annotation):
    return lambda world, kind: world.annotate(kind, annotation)


def restarted(arrange):
    def arrange_and_restart(world, kind):
        arrange(world, kind)
        world.bed.start()

    return arrange_and_restart


# --- instances and owners ----------------------------------------------------------------------


def label(world, kind, instance):
    world.merge(kind, {"metadata": {"labels": {INSTANCE_LABEL: instance}}})


def without_operator(world, kind):
    label(world, kind, "other")


def back_from_other_instance(world, kind):
    label(world, kind, "other")
    world.bed.settle()
    world.forge(kind, {"instance": "other"})
    label(world, kind, None)


def set_owner(world, kind, owner):
    change = world.lldap.set_owner_attr if kind == USER else world.lldap.set_group_owner_attr
    change(NAMES[kind], owner)


def owned_by_other_cluster(world, kind):
    set_owner(world, kind, owner_attr("0" * 36, "rival", cluster="another"))


def without_adoption(world, kind):
    set_owner(world, kind, None)
    world.forge(kind, None)
    world.bed.start(settings={"adoption": Adoption.NEVER})


def older_schema(world, kind):
    spec = world.spec(kind)
    world.bed.apply(kind, "older", spec)
    world.edit(kind, deletionPolicy="Retain")
    world.delete(kind)
    world.wait()
    world.bed.apply(kind, NAMES[kind], spec)


def made_admin(world, kind):
    world.lldap.add("kim", "lldap_admin")
    world.edit(kind, displayName="Kim")


def deleted_in_lldap(world, kind):
    world.edit(kind, passwordPolicy="GenerateOnce", passwordSecretRef=reference("generated"))
    world.bed.start(settings={"recreate_deleted_accounts": False})
    world.bed.settle()
    world.lldap.delete_user("kim")


def changed_again_and_again(world, kind):
    client = client_of(world.bed)
    change = {
        USER: lambda: world.lldap.edit("kim", display_name="Other"),
        GROUP: lambda: set_group_attribute(world.bed, "wiki", "room", "2"),
        MEMBERSHIP: lambda: world.lldap.remove("kim", "wiki"),
        SCHEMA: lambda: client.delete_attribute(Target.USER, KEYS),
    }[kind]
    if kind == USER:
        world.edit(kind, displayName="Kim")
    if kind == GROUP:
        world.bed.schema("room", "Group")
        world.set_attribute(kind, "room", "1")
    world.bed.settle()
    for _ in range(6):
        change()
        world.bed.run(15, step=5)


# --- the servers -------------------------------------------------------------------------------


def lldap_is_down(world, _kind):
    world.bed.lldap.hooks.append(faults.refuse)


def password_is_refused(world, _kind):
    world.bed.lldap.set_password("admin", "a password that the operator does not have")


def operator_is_no_admin(world, _kind):
    world.lldap.remove("admin", "lldap_admin")


def owner_attribute_is_visible(world, _kind):
    with world.bed.lldap.database() as store:
        for table in (store.state.users, store.state.groups):
            table.stored[OWNER_ATTRIBUTE] = Attribute(OWNER_ATTRIBUTE, is_visible=True)


def lldap_refuses_changes(world, _kind):
    operations = "updateUser", "updateGroup", "removeUserFromGroup", "deleteUser", "deleteGroup"
    world.bed.lldap.hooks += [refused(each, "read-only database") for each in operations]


def operator_has_a_bug(world, _kind):
    def fails():
        raise ZeroDivisionError

    world.bed.operator.directory.owner_attribute_schema.ensure = fails


def api_server_answers(world, code, reason, is_affected):
    def answer(call):
        return status_answer(code, reason) if is_affected(call) else None

    world.bed.api_transport.before = answer


def secrets_cannot_be_written(world, kind):
    """Use a generating policy without the permission, which the default installation lacks."""
    api_server_answers(
        world, 403, "Forbidden", lambda call: call.method != "GET" and "/secrets" in call.path
    )
    name_secret(world, "another", generates=True)


def finalizer_cannot_be_added(world, kind):
    def is_about_object(call):
        return call.method == "PATCH" and call.path.endswith(f"/{NAMES[kind]}")

    api_server_answers(world, 500, "InternalError", is_about_object)
    world.merge(kind, {"metadata": {"finalizers": None}})
    world.bed.run(10)


def deletion_cannot_be_checked(world, kind):
    api_server_answers(world, 500, "InternalError", lambda call: "definitions/" in call.path)
    world.delete(kind)
    world.bed.run(5)


def new_name_does_not_stick(world, kind):
    def keeps_name(call, forward):
        return forward(replace(call, data=call.data.replace(b"Renamed", b"wiki")))

    world.bed.lldap.hooks.append(keeps_name)
    world.edit(kind, displayName="Renamed")


# --- mistakes in the spec ----------------------------------------------------------------------


def breaks_newer_crd(world, kind):
    crd_name = next(each.crd_name for each in KINDS if each.kind == kind)
    path = f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{crd_name}"
    definition = world.bed.admin.get(path)
    schema = definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
    del schema["properties"]["spec"]["properties"]["deletionPolicy"]["enum"]
    world.bed.admin.put(path, definition)
    world.edit(kind, deletionPolicy="Maybe")


def word_for_a_number(world, kind):
    world.bed.schema("room", kind.removeprefix("Lldap"), "Integer")
    world.set_attribute(kind, "room", "seven")


def attribute_without_schema(world, kind):
    world.set_attribute(kind, "room", "7")


def schema_is_gone(world, _kind):
    world.edit(SCHEMA, deletionPolicy="Retain")
    world.delete(SCHEMA)


def schema_of_another_shape(world, kind):
    schema_is_gone(world, kind)
    world.bed.settle()
    world.bed.schema(KEYS, isList=True, isVisible=True)


def group_has_no_object(world, _kind):
    world.bed.start(settings={"allow_unmanaged_references": False})
    world.edit(GROUP, deletionPolicy="Retain")
    world.delete(GROUP)


def address_is_taken(world, kind):
    world.lldap.make_user("lee")
    world.edit(kind, email="lee@by-hand.example")


def name_is_taken(world, kind):
    world.bed.group("other")
    world.bed.settle()
    world.edit(kind, displayName="other")


def named_like_built_in(world, kind):
    world.edit(kind, displayName="lldap_admin")


def include(world, name):
    world.edit(GROUP, includeGroups=[*world.spec(GROUP).get("includeGroups", []), name])


def includes_nine_levels(world, _kind):
    for level in range(1, 9):
        world.bed.group(f"level{level}", "team-b", includeGroups=[f"level{level + 1}"])
    world.bed.group("level9", "team-b")
    include(world, "level1")


def name_secret(world, name, *, generates):
    """Name a Secret, with a policy that sets the password as often as the current policy does."""
    is_once = world.spec(USER)["passwordPolicy"] == "GenerateOnce"
    policies = ("Generate", "GenerateOnce") if generates else ("Manage", "InitialOnly")
    world.edit(USER, passwordPolicy=policies[is_once], passwordSecretRef=reference(name))


def wrong_secret(*, generates=False, **data):
    def arrange(world, _kind):
        for key, value in data.items():
            world.bed.secret("wrong", value, key=key)
        name_secret(world, "wrong", generates=generates)

    return arrange


def outage(reason, name, arrange, says=""):
    return Obstacle(reason, name, ALL_KINDS, arrange, EVERYTHING, says, is_outage=True)


# fmt: off
OBSTACLES = [
    Obstacle(Reason.VERIFIED, "no obstacle", ALL_KINDS, nothing),
    Obstacle(Reason.PAUSED, "annotation", ALL_KINDS, annotated("paused"), EVERYTHING,
             "nothing is done for it"),
    Obstacle(Reason.DRY_RUN, "annotation", ALL_KINDS, annotated("dry-run"), EVERYTHING,
             "dry-run: would do"),
    Obstacle(Reason.PENDING, "label of another instance", ALL_KINDS, without_operator, EVERYTHING,
             "No operator serves this object"),
    Obstacle(Reason.HELD_BY_OTHER_INSTANCE, "not released", ALL_KINDS, back_from_other_instance,
             EVERYTHING, ANY_CHANGE),
    Obstacle(Reason.CONFLICT, "another cluster", ENTRIES, owned_by_other_cluster, EVERYTHING,
             "changes nothing"),
    Obstacle(Reason.CONFLICT, "name taken", [GROUP], name_is_taken),
    Obstacle(Reason.CONFLICT, "older schema", [SCHEMA], older_schema),
    Obstacle(Reason.NOT_ADOPTED, "adoption is off", ENTRIES, without_adoption, EVERYTHING,
             "changes nothing"),
    Obstacle(Reason.PROTECTED_ACCOUNT, "made an admin", [USER], made_admin, EVERYTHING,
             home="team-a"),
    Obstacle(Reason.DELETED_IN_LLDAP, "web UI", [USER], deleted_in_lldap),
    Obstacle(Reason.DRIFTED, "another writer", ALL_KINDS, changed_again_and_again),
    outage(Reason.LLDAP_UNAVAILABLE, "outage", lldap_is_down),
    outage(Reason.LLDAP_UNAVAILABLE, "restart in an outage", restarted(lldap_is_down), ANY_CHANGE),
    outage(Reason.FORBIDDEN, "no admin", operator_is_no_admin),
    outage(Reason.FORBIDDEN, "restart with a wrong password", restarted(password_is_refused),
           ANY_CHANGE),
    outage(Reason.UNSUPPORTED_SERVER, "owner attribute", restarted(owner_attribute_is_visible)),
    outage(Reason.REFUSED, "read-only database", lldap_refuses_changes),
    outage(Reason.INTERNAL_ERROR, "bug", operator_has_a_bug),
    Obstacle(Reason.FORBIDDEN, "Secrets", [USER], secrets_cannot_be_written, PASSWORDS),
    Obstacle(Reason.KUBERNETES_UNAVAILABLE, "finalizer", ALL_KINDS, finalizer_cannot_be_added,
             EVERYTHING, cannot_meet=DELETIONS),
    Obstacle(Reason.DELETING, "CRD not readable", ALL_KINDS, deletion_cannot_be_checked,
             EVERYTHING, blocks_others={*DELETIONS, "exact members"}),
    Obstacle(Reason.PROGRESSING, "name does not stick", ENTRIES, new_name_does_not_stick),
    Obstacle(Reason.INVALID_SPEC, "newer CRD", ALL_KINDS, breaks_newer_crd,
             PASSWORDS | NEW_VALUES | REMOVED_VALUES, "any change of the"),
    Obstacle(Reason.INVALID_VALUE, "another attribute", ENTRIES, word_for_a_number, NEW_VALUES),
    Obstacle(Reason.DEPENDENCY_NOT_READY, "another attribute", ENTRIES, attribute_without_schema),
    Obstacle(Reason.DEPENDENCY_NOT_READY, "schema gone", [USER], schema_is_gone),
    Obstacle(Reason.DEPENDENCY_NOT_READY, "included group missing", [GROUP],
             lambda world, _: include(world, "missing")),
    Obstacle(Reason.DEPENDENCY_NOT_READY, "group retained", [MEMBERSHIP], group_has_no_object),
    Obstacle(Reason.EMAIL_CONFLICT, "address taken", [USER], address_is_taken, NEW_VALUES),
    Obstacle(Reason.BUILT_IN_CONFLICT, "renamed", [GROUP], named_like_built_in,
             {"group's value removed"}, cannot_meet={"inclusion removed"}),
    Obstacle(Reason.INCLUDE_CYCLE, "itself", [GROUP], lambda world, _: include(world, "wiki")),
    Obstacle(Reason.INCLUDE_TOO_DEEP, "nine levels", [GROUP], includes_nine_levels),
    Obstacle(Reason.SCHEMA_MISMATCH, "other flags", [SCHEMA], schema_of_another_shape),
    Obstacle(Reason.ATTRIBUTE_IN_USE, "deleted", [SCHEMA], lambda world, kind: world.delete(kind)),
    Obstacle(Reason.SECRET_NOT_FOUND, "wrong name", [USER], wrong_secret(), PASSWORDS),
    Obstacle(Reason.SECRET_KEY_NOT_FOUND, "wrong key", [USER], wrong_secret(other="a password"),
             PASSWORDS),
    Obstacle(Reason.SECRET_NOT_OWNED, "not generated", [USER],
             wrong_secret(generates=True, password="a password"), PASSWORDS),
    Obstacle(Reason.PASSWORD_REJECTED, "empty", [USER], wrong_secret(password=""), PASSWORDS),
]
# fmt: on

NO_ROW_NEEDED = {
    (MEMBERSHIP, Reason.CONFLICT): "another LldapMembership declares the same access",
    (MEMBERSHIP, Reason.PROTECTED_ACCOUNT): "it has added no member, or says that the member stays",
}
