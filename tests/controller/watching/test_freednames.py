"""Tests that an object goes on as soon as the name or address that it waits for becomes free.

Each case has a holder, an object that asks for the holder's name or address, and a way to free it.
A test runs the case once for each moment at which the name can become free.
"""

import itertools
from collections.abc import Callable
from dataclasses import dataclass, replace

import pytest

from controller.ownership.entries import NAME_FREED_SECONDS
from controller.reconcilers.massdeletion.wait import QUIET_SECONDS
from sandbox.lldap.faults import answer, on
from tests.support.bed import Bed
from tests.support.commandline import run_on
from tests.support.directory import Directory
from tests.support.groups import database_error
from tests.support.setups import DEFAULTS, ONE_ADMIN, bed_for, with_both_setups

USER = "LldapUser"
GROUP = "LldapGroup"
SCHEMA = "LldapAttributeSchema"
VERIFIED = ("True", "Verified")
ADDRESS = "john@example.org"
PASSWORD = "the password of john"
POLL_SECONDS = 15
DELAY_SECONDS = 300
FREEING_OPERATIONS = (
    "deleteUser",
    "updateUser",
    "deleteGroup",
    "updateGroup",
    "deleteUserAttribute",
)


@dataclass(frozen=True)
class Case:
    hold: Callable[[Bed], object]
    ask: Callable[[Bed], object]
    free: Callable[[Bed], object]
    waiter: tuple[str, str]
    """The kind and name of the object that `ask` applies."""
    seconds: float = 1
    """The time from `free` until the object must be Ready."""
    is_delayed: bool = False
    """Whether a deletion's wait, or the delay of the setup for one admin, adds to `seconds`."""
    can_overlap: bool = True
    """Whether the name can become free during the waiting object's reconcile.

    The operator's own changes of a group or attribute cannot, because they lock its name.
    """


def person(bed, name, **spec):
    bed.secret("password", PASSWORD)
    login = {"passwordPolicy": "Manage", "passwordSecretRef": {"name": "password"}}
    bed.user(name, **{"email": ADDRESS} | login | spec)


def by_hand(bed, name, email=ADDRESS):
    Directory(bed).make_user(name)
    Directory(bed).edit(name, mail=email)


def in_bin(bed, kind, name, apply):
    """Leave the account or group of a deleted object of team-b in the recycle bin."""
    apply()
    bed.settle()
    bed.delete(kind, name, "team-b")
    bed.settle()


def purge(bed, *words):
    assert run_on(bed, "purge", *words).code == 0


def add_finalizer(bed, kind, name):
    finalizers = [*bed.get(kind, name)["metadata"]["finalizers"], "example.org/held"]
    bed.merge(kind, name, {"metadata": {"finalizers": finalizers}})


def old_user(bed):
    person(bed, "jon", email=ADDRESS.title())


def new_user(bed):
    person(bed, "john")


def old_user_with_other_finalizer(bed):
    old_user(bed)
    bed.settle()
    add_finalizer(bed, USER, "jon")


def generating(name):
    return lambda bed: person(bed, name, passwordPolicy="Generate", passwordSecretRef={"name": "s"})


def two_users(bed):
    old_user(bed)
    person(bed, "john", email="earlier@example.org")


def new_group(bed):
    bed.apply(GROUP, "new", {"displayName": "support"})


def two_groups(bed):
    bed.group("support")
    bed.apply(GROUP, "new", {"displayName": "earlier"})


def group_and_unmanaged_group(bed):
    bed.apply(GROUP, "new", {"displayName": "earlier"})
    Directory(bed).make_group("support")


def new_schema(bed, target="User"):
    spec = {"attributeName": "room", "attributeType": "Integer", "target": target}
    bed.apply(SCHEMA, "new", spec)


def schema_with_other_finalizer(bed):
    bed.schema("room", deletionPolicy="Delete")
    bed.settle()
    add_finalizer(bed, SCHEMA, "user-room")


def delete_attribute(bed):
    with bed.lldap.database() as store:
        store.state.users.delete_attribute("room")


JOHN = (USER, "john")
DELETED_USER = Case(old_user, new_user, lambda bed: bed.delete(USER, "jon"), JOHN, is_delayed=True)
EDITED_USER = Case(old_user, new_user, lambda bed: person(bed, "jon", email="j@example.org"), JOHN)
DELETED_IN_LLDAP = Case(
    lambda bed: by_hand(bed, "jon"),
    new_user,
    lambda bed: Directory(bed).delete_user("jon"),
    JOHN,
    POLL_SECONDS,
)
RENAMED_GROUP = Case(
    lambda bed: bed.group("support"),
    new_group,
    lambda bed: bed.group("support", displayName="helpdesk"),
    (GROUP, "new"),
    can_overlap=False,
)
GROUP_DELETED_IN_LLDAP = Case(
    group_and_unmanaged_group,
    new_group,
    lambda bed: Directory(bed).delete_group("support"),
    (GROUP, "new"),
    POLL_SECONDS,
)
DELETED_SCHEMA = Case(
    lambda bed: bed.schema("room", deletionPolicy="Delete"),
    new_schema,
    lambda bed: bed.delete(SCHEMA, "user-room"),
    (SCHEMA, "new"),
    can_overlap=False,
)
ATTRIBUTE_DELETED_IN_LLDAP = Case(
    lambda bed: Directory(bed).make_attribute("room"),
    new_schema,
    delete_attribute,
    (SCHEMA, "new"),
    POLL_SECONDS,
)
CASES = {
    "address of a deleted user": DELETED_USER,
    "address and generated Secret of a deleted user": replace(
        DELETED_USER, hold=generating("jon"), ask=generating("john")
    ),
    "address of a deleted user with another finalizer": replace(
        DELETED_USER, hold=old_user_with_other_finalizer
    ),
    "address of a deleted user, for an existing account": replace(DELETED_USER, hold=two_users),
    "address of an edited user": EDITED_USER,
    "address of an edited user, for an existing account": replace(EDITED_USER, hold=two_users),
    "address of a disabled user": replace(
        EDITED_USER, free=lambda bed: person(bed, "jon", disabled=True)
    ),
    "address of an account deleted in lldap": DELETED_IN_LLDAP,
    "address of an account edited in lldap": replace(
        DELETED_IN_LLDAP, free=lambda bed: Directory(bed).edit("jon", mail="j@example.org")
    ),
    "username of an account deleted in lldap": replace(
        DELETED_IN_LLDAP,
        hold=lambda bed: Directory(bed).make_user("john", owner_attr="another tool"),
        free=lambda bed: Directory(bed).delete_user("john"),
    ),
    "name of a renamed group": RENAMED_GROUP,
    "name of a renamed group, for an existing group": replace(RENAMED_GROUP, hold=two_groups),
    "name of a deleted group, for an existing group": replace(
        RENAMED_GROUP,
        hold=two_groups,
        free=lambda bed: bed.delete(GROUP, "support"),
        is_delayed=True,
    ),
    "name of a group deleted in lldap": GROUP_DELETED_IN_LLDAP,
    "name of a group renamed in lldap": replace(
        GROUP_DELETED_IN_LLDAP, free=lambda bed: Directory(bed).rename_group("support", "helpdesk")
    ),
    "name of a deleted attribute": DELETED_SCHEMA,
    "name of a deleted attribute with another finalizer": replace(
        DELETED_SCHEMA, hold=schema_with_other_finalizer
    ),
    "name of a deleted attribute, for groups": replace(
        DELETED_SCHEMA, ask=lambda bed: new_schema(bed, "Group")
    ),
    "name of an attribute deleted in lldap": ATTRIBUTE_DELETED_IN_LLDAP,
    "name of an attribute deleted in lldap, for groups": replace(
        ATTRIBUTE_DELETED_IN_LLDAP, ask=lambda bed: new_schema(bed, "Group")
    ),
}
PURGES = {
    "address": replace(
        DELETED_IN_LLDAP,
        hold=lambda bed: in_bin(bed, USER, "jon", lambda: bed.user("jon", "team-b", email=ADDRESS)),
        free=lambda bed: purge(bed, "--user", "jon"),
    ),
    "username": replace(
        DELETED_IN_LLDAP,
        hold=lambda bed: in_bin(bed, USER, "john", lambda: bed.user("john", "team-b")),
        free=lambda bed: purge(bed, "--user", "john"),
    ),
    "name of a group": replace(
        GROUP_DELETED_IN_LLDAP,
        hold=lambda bed: in_bin(bed, GROUP, "support", lambda: bed.group("support", "team-b")),
        free=lambda bed: purge(bed, "--group", "support"),
    ),
}


def free_long_before(bed, case):
    case.free(bed)
    bed.settle()
    case.ask(bed)


def free_just_before(bed, case):
    case.free(bed)
    case.ask(bed)


def free_just_after(bed, case):
    case.ask(bed)
    case.free(bed)


def free_long_after(bed, case):
    case.ask(bed)
    bed.run(61, step=61)
    assert bed.ready(*case.waiter)[0] == "False"
    case.free(bed)


def free_at_second_attempt(bed, case):
    """Let lldap refuse the holder's write once, so that the waiting object is reconciled first."""
    case.ask(bed)
    bed.settle()
    busy = answer(database_error("(code: 5) database is locked"))
    for operation in FREEING_OPERATIONS:
        bed.lldap.hooks.append(on(operation, busy))
    case.free(bed)
    bed.settle()
    bed.lldap.hooks.clear()
    bed.run(0.1, step=0.1)


def free_before_request(bed, case, number):
    """Free the name just before a request of the waiting object's reconcile reaches lldap.

    Other objects are reconciled at that moment, as a second worker would do. Return False if the
    reconcile sends too few requests.
    """
    requests = itertools.count()
    freed = []

    def hook(call, forward):
        if next(requests) == number:
            freed.append(case.free(bed))
            bed.settle()
        return forward(call)

    bed.lldap.hooks.append(hook)
    case.ask(bed)
    bed.settle()
    bed.lldap.hooks.clear()
    return bool(freed)


def in_each_order(setup, case):
    """Yield the name of each order, and a bed on which the name was asked for and freed in it."""

    def holding():
        bed = bed_for(setup)
        bed.settle()
        case.hold(bed)
        bed.run(POLL_SECONDS, step=POLL_SECONDS)
        return bed

    orders = [free_long_before, free_just_before, free_just_after, free_long_after]
    if case.seconds < POLL_SECONDS:
        orders.append(free_at_second_attempt)
    for order in orders:
        bed = holding()
        order(bed, case)
        yield order.__name__, bed
    for number in itertools.count() if case.can_overlap else ():
        bed = holding()
        if not free_before_request(bed, case, number):
            return
        yield f"free before request {number}", bed


def assert_goes_on_in_each_order(setup, case):
    late = {}
    for order, bed in in_each_order(setup, case):
        if case.is_delayed and setup == ONE_ADMIN:
            # The last step is short, so that no periodic retry can stand in for the wake-up.
            bed.run(DELAY_SECONDS - 2, step=DELAY_SECONDS - 2)
            assert bed.ready(*case.waiter)[0] == "False", order
            bed.run(3)
        elif case.is_delayed:
            bed.run(QUIET_SECONDS)
        bed.run(case.seconds)
        if bed.current(*case.waiter) != VERIFIED:
            late[order] = bed.ready(*case.waiter)
    assert late == {}


@pytest.mark.sampled(every=3, ci=3)
@with_both_setups
@pytest.mark.parametrize("name", CASES)
def test_object_goes_on_when_name_becomes_free_in_any_order(setup, name):
    assert_goes_on_in_each_order(setup, CASES[name])


@pytest.mark.parametrize("name", PURGES)
def test_object_goes_on_when_name_is_purged_in_any_order(name):
    assert_goes_on_in_each_order(ONE_ADMIN, PURGES[name])


@pytest.mark.parametrize("case", [DELETED_IN_LLDAP, GROUP_DELETED_IN_LLDAP], ids=["user", "group"])
def test_object_goes_on_when_holder_is_created_and_deleted_between_two_polls(case):
    bed = Bed()
    bed.apply(GROUP, "new", {"displayName": "earlier"})
    bed.settle()
    case.hold(bed)
    case.ask(bed)
    bed.run(NAME_FREED_SECONDS / 2)
    assert bed.ready(*case.waiter)[0] == "False"
    case.free(bed)
    bed.run(POLL_SECONDS)
    assert bed.current(*case.waiter) == VERIFIED


def test_corrected_username_logs_in_without_conflict_when_old_account_goes_after_refusal():
    bed = Bed(recycle_bin_seconds=0)
    bed.group("support")
    old_user(bed)
    bed.settle()
    bed.membership("john", "support")
    assert free_before_request(bed, DELETED_USER, 1)
    assert bed.login("john", PASSWORD) == 200
    assert Directory(bed).members("support") == {"john"}
    assert "Conflict" not in bed.events.reasons()


@pytest.mark.parametrize("has_bin", [False, True])
def test_old_account_keeps_address_and_login_until_deletion_delay_ends(has_bin):
    bed = Bed(deletion_delay_seconds=DELAY_SECONDS, recycle_bin_seconds=86_400 * has_bin)
    old_user(bed)
    bed.settle()
    free_just_after(bed, DELETED_USER)
    bed.run(DELAY_SECONDS - 2, step=DELAY_SECONDS / 2 - 1)
    assert bed.ready(*JOHN) == ("False", "EmailConflict")
    assert "the e-mail of john is still in use: user jon" in bed.message(*JOHN)
    assert bed.login("jon", PASSWORD) == 200
    bed.run(4)
    assert bed.login("jon", PASSWORD) == 401
    assert bed.login("john", PASSWORD) == 200


def test_group_goes_on_when_name_that_only_mariadb_treats_as_equal_becomes_free():
    bed = Bed()
    bed.apply(GROUP, "old", {"displayName": "Café"})
    bed.settle()
    refusal = answer(database_error("1062 (23000): Duplicate entry 'cafe' for key 'name'"))
    bed.lldap.hooks.append(on("createGroupWithDetails", refusal, times=99))
    bed.group("cafe")
    bed.run(60, step=60)
    assert bed.ready(GROUP, "cafe") == ("False", "Conflict")
    bed.lldap.hooks.clear()
    bed.delete(GROUP, "old")
    bed.settle_deletions()
    assert bed.ready(GROUP, "cafe") == VERIFIED


@pytest.mark.parametrize(("reason", "most_attempts"), [("EmailConflict", 11), ("Conflict", 2)])
def test_lasting_duplicate_is_not_retried_when_other_addresses_become_free(reason, most_attempts):
    bed = bed_for(DEFAULTS)
    bed.user("jon", email=ADDRESS if reason == "EmailConflict" else "jon@example.org")
    bed.user("other")
    bed.settle()
    if reason == "Conflict":
        refusal = answer(database_error("1062 (23000): Duplicate entry 'john' for key 'PRIMARY'"))
        bed.lldap.hooks.append(on("createUser", refusal, times=999))
    bed.clear_logs()
    bed.user("john")
    for number in range(30):
        bed.user("other", email=f"other-{number}@example.org")
        bed.run(10, step=5)
    assert bed.ready(*JOHN) == ("False", reason)
    assert 0 < bed.mutations().count("createUser") <= most_attempts
