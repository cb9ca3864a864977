"""Tests how an LldapUser is compared with its account, and how an unedited account is detected."""

import dataclasses
from types import SimpleNamespace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from controller.api import UserSpec
from controller.api.names import OWNER_ATTRIBUTE
from controller.reconcilers.entry.attributes import DesiredAttributes
from controller.reconcilers.entry.context import RECONCILE_SECONDS, UserContext, is_as_created
from lldap import Mirror, User
from tests.support.clock import FakeClock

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
        cache_view=SimpleNamespace(mirror=Mirror("admin", lambda _: None, clock=FakeClock())),
    )


def user(**changed):
    plain = User("al", "al@example.org", "", "", "", "uuid", CREATED)
    return dataclasses.replace(plain, **changed)


def dated(modified, password=CREATED):
    dates = {"modified_date": (modified,), "password_modified_date": (password,)}
    return user(attributes=dates)


@given(st.frozensets(st.sampled_from(NAMES)))
def test_difference_removes_dropped_attributes_even_if_named_like_spec_fields(names):
    managed = begun(**dict.fromkeys(names, ("x",))).spec_fields | {"passwordSecretRef"}
    live = user(attributes=dict.fromkeys(NAMES, ("x",)))
    assert begun().difference(live, managed).remove == tuple(sorted(names))


def test_populated_fields_lists_only_values_that_a_spec_can_set():
    found = user(
        first_name="A",
        attributes={
            "first_name": ("A",),
            "mail": ("al@example.org",),
            "uuid": ("u",),
            "avatar": ("photo",),
            "text": ("a",),
            "email": ("e",),
            OWNER_ATTRIBUTE: ("mark",),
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
        # Older lldap versions report no modification date, so an edit cannot be ruled out.
        (user(), False),
    ],
)
def test_is_as_created_allows_only_a_password_change_shortly_after_creation(account, as_created):
    assert RECONCILE_SECONDS < 60
    assert is_as_created(account) is as_created
