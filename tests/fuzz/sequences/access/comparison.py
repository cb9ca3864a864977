"""Plays a history on both the operator and the model, and reports where they differ."""

import logging
import sys
import traceback
from collections import Counter
from dataclasses import replace
from itertools import product
from logging.handlers import BufferingHandler

from tests.fuzz.sequences.access import claims
from tests.fuzz.sequences.access.histories import random_history, shrink, tell
from tests.fuzz.sequences.access.holds import false_holds
from tests.fuzz.sequences.access.model import Model
from tests.fuzz.sequences.access.observer import Observer
from tests.fuzz.sequences.access.player import Player
from tests.fuzz.sequences.access.possible import INTERRUPTIONS, is_possible
from tests.fuzz.sequences.access.state import BUILT_IN, GROUPS, HAND, INCLUDED, USERS


class Comparison:
    """Compares the operator with the model during one history.

    After an interruption, the operator may have done any part of its work. `models` then holds one
    model for each possibility, until the observed facts rule some of them out.
    """

    def __init__(self, settings):
        self.player = Player(settings)
        self.observer = Observer(self.player)
        self.models = [Model(settings)]
        self.counts = Counter()
        self.played = []
        # The statuses at the last `settle`.
        self._statuses = {}
        # The Secrets and passwords at the last `settle`.
        self._logins = self.observer.logins()
        # The statuses of this round after the first retries, before the longer waits.
        self._early = {}
        self.player.after_retries = self._note_statuses
        # The steps since the last `settle`.
        self._round = []
        # The facts at the start of the round, followed by the expected facts after each step.
        self._wanted = [self.models[0].facts()]

    def play(self, step):
        """Play one step and return the errors found. Skip a step that is not possible now."""
        if not self.models or not all(is_possible(m, step, self._round) for m in self.models):
            return []
        self.played.append(step)
        self.player.play(step)
        logins = self.observer.logins()
        if step == ["settle"]:
            return self._compare(logins)
        self._round.append(step)
        if step[0] in INTERRUPTIONS:
            self._let_go(self.observer.statuses())
            self.models += [each for model in self.models for each in _outcomes(model)]
        for model in self.models:
            tell(model, step)
            self._wanted.append(next(_orders(model)).facts())
        return sorted(self._lost_secrets(logins))

    def _let_go(self, statuses):
        """Update the models for objects that have disappeared from the API server.

        An object in dry-run can finish its deletion if the deletion changes nothing in lldap.
        """
        for model in self.models:
            for name in [each for each in model.objects if each not in statuses]:
                obj = model.objects[name]
                obj.is_gone = True
                if obj.deleted and obj.resting == "dry-run" and _goes_without_change(model, name):
                    model.rest(name, "")

    def _note_statuses(self):
        if [each[0] for each in self._round] == ["rest"]:
            self._early = self.observer.statuses()

    def _lost_secrets(self, logins):
        return set.intersection(*(set(model.lost_secrets(logins)) for model in self.models))

    def review(self):
        """Return the errors in the output of `lldap-operator access` after the last round."""
        rows = self.observer.access()
        return min((sorted(claims.false_access(m, rows)) for m in self.models), key=len, default=[])

    def _compare(self, logins):
        seen, statuses = self.observer.facts(), self.observer.statuses()
        before = [model.reasons for model in self.models]
        self._let_go(statuses)
        self.models = [each for model in self.models for each in _orders(model)]
        allowed = [model.facts() for model in self.models]
        certain, possible = set.intersection(*allowed), set.union(*allowed)
        wrong = [f"missing: {fact}" for fact in certain - seen]
        wrong += [f"unwanted: {fact}" for fact in seen - possible]
        wrong += [f"not so for a while: {fact}" for fact in self._interrupted(seen, before[0])]
        wrong += self._lost_secrets(logins)
        broken = [set(model.broken_promises(logins)) for model in self.models]
        wrong += set.intersection(*broken)
        outcomes = zip(self.models, allowed, broken, strict=True)
        fitting = [model for model, facts, promises in outcomes if facts == seen and not promises]
        holds = (false_holds(model, self.player.held, self._round) for model in fitting)
        wrong += min(holds, key=len, default=[])
        self.counts["held"] += bool(self.player.held)
        self.counts["mass deletions"] += self.player.had_mass_deletion
        self.counts["protected"] += any(
            each.waits_for_admin for model in fitting for each in model.objects.values()
        )
        for model in fitting:
            model.remember(logins)
        if fitting and not wrong:
            wrong = min((claims.false_statuses(m, statuses) for m in fitting), key=len)
            wrong += self._false_preview(product(before, fitting), seen | logins.facts(), statuses)
        self.counts["rounds"] += 1
        self.counts["open"] += certain != possible or len(self.models) > len(before)
        self.counts["ended early"] += not (fitting or wrong)
        self._statuses, self._logins = statuses, logins
        self._go_on_with(fitting, seen)
        return sorted(wrong)

    def _false_preview(self, outcomes, seen, statuses):
        """Return the errors in a dry-run's prediction, if the round only ended that dry-run."""
        match self._round:
            case [["rest", name, ""]] if self._statuses.get(name, claims.NONE).reason == "DryRun":
                self.counts["previews"] += 1
                said = self._statuses[name].message
                was = self._wanted[0] | self._logins.facts()
                changes = (claims.Change(was, seen, why, model.reasons) for why, model in outcomes)
                shown = (each.get(name, claims.NONE) for each in (statuses, self._early))
                pairs = product(changes, shown)
                return min((claims.false_preview(name, said, *each) for each in pairs), key=len)
        return []

    def _interrupted(self, seen, reasons):
        """Return the entries and memberships that had to exist all round, but had a gap."""
        if ["restore_lldap"] in self._round:
            return set()
        throughout = seen.intersection(*self._wanted)
        for (user, group), why in reasons.items():
            # The operator does not delay a removal for a new LldapGroup that is about to include
            # the user, so that membership may have a gap.
            is_new = ["create", group] in (step[:2] for step in self._round)
            # An account is out of its declared groups until its tool applies the object again.
            if ["move_file", user] in self._round and why != {HAND}:
                throughout.discard(f"{user} is in {group}")
            if is_new and INCLUDED in self.models[0].reasons[user, group] - why:
                throughout.discard(f"{user} is in {group}")
        in_lldap = {f for f in throughout if f.endswith(" exists") or " is in " in f}
        return in_lldap - in_lldap.intersection(*self.observer.moments)

    def _go_on_with(self, fitting, seen):
        """Start the next round with the distinct models that match the observed facts.

        If the operator's state lies between two models, no model matches and the history ends
        early.
        """
        self.models = []
        for model in fitting:
            self.models += [] if vars(model) in map(vars, self.models) else [model]
        self._round, self._wanted = [], [seen]
        self.observer.moments.clear()


def _orders(model, work=Model.settle, answers=None):
    """Yield a copy of the model after `work`, for each outcome that the manual leaves open."""
    settled, answers = model.copy(), dict(answers or {})
    asked = settled.open = dict(answers)
    work(settled)
    settled.open = {}
    yield settled
    for fact in [each for each in asked if each not in answers]:
        yield from _orders(model, work, answers | {fact: True})
        answers[fact] = False


def _goes_without_change(model, name):
    """Return whether the object's deletion changes no facts, in at least one order of deletions."""
    first = model.copy()
    for other, obj in first.objects.items():
        obj.deleted &= other == name
    for state in (first, model.copy(), *_orders(model)):
        for obj in state.objects.values() if state.outage else ():
            # During an outage, the operator may not know the group's current members.
            obj.spec.pop("exactMembers", None)
        waiting = [each.facts() for each in _orders(state)]
        state.rest(name, "")
        if any(each.facts() in waiting for each in _orders(state)):
            return True
    return False


def _outcomes(model):
    """Yield a model for each state in which an interrupted operator may have stopped."""
    for halfway in _orders(model, Model.claim_all):
        halfway.give_up_first_passwords()
        yield halfway
        # A lock-out removes the groups before it replaces the password, and may stop in between.
        leaving = halfway.copy()
        for user in filter(model.entries.get, filter(leaving.entries.get, USERS)):
            leaving.leave_if_disabled(user)
            entry = leaving.entries[user]
            if entry.disabled and not model.entries[user].disabled:
                entry.disabled, entry.is_half_locked = False, True
        if (leaving.reasons, leaving.entries) != (halfway.reasons, halfway.entries):
            yield leaving
    if any(each.spec.get("groups") for each in model.objects.values()):
        # The operator removes memberships before it submits new generated LldapMemberships for
        # admission, and may stop in between.
        unadmitted = model.copy()
        unadmitted.denied = {*GROUPS, *BUILT_IN}
        unadmitted.settle()
        unadmitted.denied = set(model.denied)
        yield unadmitted
    for settled in _orders(model):
        yield settled
        for user in filter(settled.entries.get, filter(model.entries.get, USERS)):
            before, entry = model.entries[user], settled.entries[user]
            if entry.disabled and entry.trusted_by != before.trusted_by:
                # The operator may also stop just before the last write of a lock-out.
                unconfirmed = settled.copy()
                unconfirmed.entries[user].trusted_by = before.trusted_by
                yield unconfirmed


def compare(history):
    """Play a history up to the first failing step, and return the errors and the `Comparison`."""
    comparison = Comparison(history.settings)
    wrong = next(filter(None, map(comparison.play, history.steps)), [])
    return wrong or comparison.review(), comparison


def report(history):
    """Shrink a failing history, and return it as YAML with its errors as comments."""
    wrong, comparison = compare(history)
    played = replace(history, steps=comparison.played)
    shortest = shrink(played, lambda each: wrong[0] in compare(each)[0])
    return str(shortest) + "".join(f"# {each}\n" for each in compare(shortest)[0])


def judge(number, *, without=(), shrinks=False):
    """Play the history `number`, and return its errors as text together with its statistics.

    An exception that the operator logged and survived also counts as an error.
    """
    log, root = BufferingHandler(sys.maxsize), logging.getLogger()
    log.setLevel(logging.ERROR)
    root.addHandler(log)
    try:
        history = random_history(number, without)
        wrong, comparison = compare(history)
        if wrong and shrinks:
            return f"\n{report(history)}", comparison.counts
    except Exception:  # noqa: BLE001 - the other histories go on
        return traceback.format_exc(), Counter()
    finally:
        root.removeHandler(log)
    errors = [f"in the log: {each.getMessage()}" for each in log.buffer if each.exc_info]
    return "; ".join([*wrong, *errors]), comparison.counts
