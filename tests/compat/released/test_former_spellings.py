"""Tests that a renamed export works the same under its former and its current spelling."""

import dataclasses

import pytest

from controller import manager
from controller.reconcilers.membership import reconciler
from controller.reconcilers.membership.resolver import resolve
from controller.reconcilers.resolver import resolve as resolve_of_0_2
from tests.support.bed import Bed

SPELLINGS = ("check_rights", "check_permissions")


def process(**check):
    fields = dataclasses.fields(manager.Process)
    required = {each.name: None for each in fields if each.default is dataclasses.MISSING}
    return manager.Process(**required, **check)


@pytest.mark.parametrize("name", SPELLINGS)
def test_process_offers_its_permission_check_under_both_names(name):
    made = process(**{name: print})
    assert (made.check_rights, made.check_permissions) == (print, print)


@pytest.mark.parametrize("given", SPELLINGS)
@pytest.mark.parametrize("replaced", SPELLINGS)
@pytest.mark.parametrize("check", [input, None])
def test_replacing_permission_check_of_process_changes_both_names(given, replaced, check):
    made = dataclasses.replace(process(**{given: print}), **{replaced: check})
    assert (made.check_rights, made.check_permissions) == (check, check)


def test_not_to_be_had_is_lacks_crd_or_permission():
    assert manager.not_to_be_had is manager.lacks_crd_or_permission


@pytest.mark.parametrize(
    ("function", "name"),
    [(resolve, "declared"), (resolve, "view"), (resolve_of_0_2, "declared")],
    ids=["declared", "view", "module of 0.2.0"],
)
def test_resolve_takes_its_first_argument_by_either_name(function, name, monkeypatch):
    calls = []

    def remember(*arguments):
        calls.append(arguments)
        return resolve(*arguments)

    monkeypatch.setattr(reconciler, "resolve_references", remember)
    bed = Bed()
    bed.user("alice")
    bed.group("devs")
    bed.membership("alice", "devs")
    bed.settle()
    view, asker, *_ = calls[-1]
    user, group = function(**{name: view}, asker=asker, user_name="alice", group_name="devs")
    assert (user.id, group.display_name) == ("alice", "devs")
