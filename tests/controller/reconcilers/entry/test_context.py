"""What differs, what an object owns, and what may be taken for ours without a record."""

import dataclasses

import pytest
from hypothesis import given
from hypothesis import strategies as st

from controller.api import MARK_ATTRIBUTE, UserSpec
from controller.reconcilers.entry.attributes import DesiredAttributes
from controller.reconcilers.entry.context import RECONCILE_SECONDS, UserContext, is_as_created
from lldap import User

CREATED = "2030-01-01T00:00:00.5+00:00"
NAMES = ("email", "avatar", "text", "displayname", "a-b", "passwordsecretref")


def begun(**attributes):
    spec = {"username": "al", "email": "al@example.org", "passwordPolicy": "Ignore"}
    parsed = UserSpec.parse({"spec": {**spec, "displayName": ""}})
    desired = DesiredAttributes(values=attributes)
    return UserContext(
        resource=None,
        spec=parsed,
        lldap_name="al",
        label="al",
        desired=desired,
        drift=None,
        cache_view=None,
    )


def user(**changed):
    plain = User("al", "al@example.org", "", "", "", "uuid", CREATED)
    return dataclasses.replace(plain, **changed)


def dated(modified, password=CREATED):
    dates = {"modified_date": (modified,), "password_modified_date": (password,)}
    return user(attributes=dates)


@given(st.frozensets(st.sampled_from(NAMES)))
def test_names_of_attributes_are_told_from_fields_and_back(names):
    managed = begun(**dict.fromkeys(names, ("x",))).spec_fields | {"passwordSecretRef"}
    live = user(attributes=dict.fromkeys(NAMES, ("x",)))
    assert begun().difference(live, managed).remove == tuple(sorted(names))


def test_all_that_an_account_has_is_what_can_be_set():
    found = user(
        first_name="A",
        attributes={
            "first_name": ("A",),
            "mail": ("al@example.org",),
            "uuid": ("u",),
            "avatar": ("photo",),
            "text": ("a",),
            "email": ("e",),
            MARK_ATTRIBUTE: ("mark",),
        },
    )
    assert begun().populated_fields(found) == {
        "email",
        "firstName",
        "avatar",
        "text",
        "attributes.email",
    }


@pytest.mark.parametrize(
    ("account", "as_created"),
    [
        (dated(CREATED), True),
        (dated("2030-01-01T00:00:09.1+00:00", "2030-01-01T00:00:09.1+00:00"), True),
        (dated("2030-01-01T00:00:09.1+00:00"), False),
        (dated("2030-01-01T00:01:00+00:00", "2030-01-01T00:01:00+00:00"), False),
        (dated("2030-01-01T00:00:09.2+00:00", "2030-01-01T00:00:09.1+00:00"), False),
        (user(), False),  # this lldap does not tell
    ],
)
def test_an_account_is_as_created_when_only_our_own_password_came_after(account, as_created):
    assert RECONCILE_SECONDS < 60
    assert is_as_created(account) is as_created
