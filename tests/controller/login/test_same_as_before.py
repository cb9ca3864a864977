"""The decisions choose what the steps in controller/reconcilers/user choose, in all cases."""

import itertools
from dataclasses import replace
from types import SimpleNamespace as Fake

import pytest

from controller.api import PasswordPolicy
from controller.api.names import RESET_PASSWORD_ANNOTATION
from controller.login import decision, lock
from controller.login.record import Stage, may_be_locked_out
from controller.login.transitions import TRANSITIONS
from controller.reconcilers.user import disabling, enabling, firstpassword, password
from controller.reconcilers.user.secretpassword import SecretPasswords
from tests.controller.login.facts import CREATED, LATER, PROVED, SET, VERSION, facts

TAILS = ("by=me", "by=me was=due", f"date={SET}", f"date={SET} was=due")
RECORDS = [None, *(f"{stage} {tail}" for stage in Stage for tail in TAILS)]
STATUSES = [{}, PROVED, {"date": CREATED}, {"revoked_date": SET}, {"invalid_date": SET}]
STATUSES += [{"state": None, "server_key": None}]
EXTRAS = [{}, {"reset_value": "1"}, {"server_key": "B"}, {"has_disabled_address": True}]


def task_of(given):
    annotations = {RESET_PASSWORD_ANNOTATION: given.reset_value} if given.reset_value else {}
    resource = Fake(
        uid="me",
        namespace="people",
        spec={"passwordPolicy": given.policy},
        annotations=annotations,
        status=given.status.fields,
        recorded={**given.stored.fields, "uuid": "uuid"},
    )
    spec = Fake(password_policy=given.policy, email="alice@example.org")
    others = {"disabled": given.is_disabled, "secret": Fake(name="pw")}
    return Fake(resource=resource, spec=spec, user=given.user, **others)


def former_password_choice(task, passwords):
    policy = task.spec.password_policy
    if policy in password.SETTING_ONCE and not task.disabled:
        if firstpassword.is_reset_asked(task):
            return decision.SetFirst(begins_reset=True)
        if password.is_first_password_due(task.resource, task.user):
            return decision.SetFirst()
        return decision.CheckGenerated() if passwords.first._is_check_due(task) else None
    if policy in password.ENFORCING and not task.disabled:
        return None if passwords._is_enforced(task) else decision.Enforce()
    record = password._record_under_ignore(task)
    return record and decision.Withdraw(record)


@pytest.mark.parametrize("policy", PasswordPolicy)
def test_the_decisions_are_those_of_the_steps(policy):
    key = Fake(current="A")
    directory = Fake(server_key=key, mirror=Fake(generation=1))
    cache = Fake(secret_version=lambda *_: tuple(VERSION.values()))
    unused = dict.fromkeys(("passwords", "secrets", "signer", "publisher"))
    secret = SecretPasswords(directory=directory, cache=cache, **unused)
    generated = Fake(settled=lambda _: True, may_exist=lambda _: True)
    shared = {"secret": secret, "generated": generated, "events": None}
    first = firstpassword.FirstPasswords(sessions=None, **shared)
    passwords = password.UserPasswords(
        first=first, directory=directory, cache=cache, queues=None, **shared
    )
    locks = Fake(directory=directory, _locked_at={})
    dates, marks = (None, CREATED, SET, LATER), (None, "created c default people/alice me")
    cases = itertools.product(RECORDS, dates, marks, STATUSES, EXTRAS, (False, True))
    for record, date, mark, status, extra, is_disabled in cases:
        given = facts(policy, record, date, status=status, mark=mark, **extra)
        email = "x@disabled.invalid" if given.has_disabled_address else "alice@example.org"
        given = replace(
            given,
            user=replace(given.user, email=email),
            has_declared_address=not given.has_disabled_address,
            has_generated_secret=True,
            is_disabled=is_disabled,
        )
        task, key.current = task_of(given), given.server_key
        assert decision.decide_by_policy(given) == former_password_choice(task, passwords), given
        follows = decision.decide_password(given)
        assert isinstance(follows, decision.FollowKey) == passwords._has_key_news(task), given
        if isinstance(follows, decision.FollowKey):
            is_new = not given.status.server_key or password._has_left_old_key(task)
            assert (follows.former_key is None) == is_new, given
        action = lock.decide_lock(given)
        if is_disabled:
            assert (action is None) == disabling.Disabling._is_confirmed(locks, task), given
            assert lock.revoking_record(given) == disabling._revoking(task.user, task.resource)
        elif enabling._is_still_disabled(task):
            assert TRANSITIONS[action.transition][1] is enabling._next_stage(task), given
        else:
            assert action == (lock.ClearLockOut() if may_be_locked_out(task.user) else None), given
