"""Holds the operator to the model, one history at a time."""

from collections import Counter
from copy import deepcopy
from dataclasses import replace

from tests.sequences.access import claims
from tests.sequences.access.histories import shrink, tell
from tests.sequences.access.model import Model
from tests.sequences.access.observer import Observer
from tests.sequences.access.player import Player
from tests.sequences.access.possible import INTERRUPTIONS, is_possible


class Comparison:
    """After an interruption the operator may have done its work or not: then there are two models,
    until the facts tell them apart."""

    def __init__(self, settings):
        self.player = Player(settings)
        self.observer = Observer(self.player)
        self.models = [Model(settings)]
        self.counts = Counter()
        self.played = []
        self._statuses = {}  # at the last `settle`
        self._round = []  # the steps since the last `settle`
        self._wanted = [self.models[0].facts()]  # before them, and after each

    def play(self, step):
        """What is wrong after the step. One that is not possible is left out."""
        if not self.models or not all(is_possible(m, step, self._round) for m in self.models):
            return []
        self.played.append(step)
        self.player.play(step)
        if step == ["settle"]:
            return self._compare()
        self._round.append(step)
        if step[0] in INTERRUPTIONS:
            self.models += [each for model in self.models for each in _outcomes(model)]
        for model in self.models:
            tell(model, step)
            self._wanted.append(_settled(model).facts())
        return []

    def review(self):
        """Return what is wrong in the output of `lldap-operator access` after the last round."""
        rows = self.observer.access()
        return min((sorted(claims.false_access(m, rows)) for m in self.models), key=len, default=[])

    def _compare(self):
        seen, statuses = self.observer.facts(), self.observer.statuses()
        before = deepcopy(self.models[0].reasons)
        for model in self.models:
            model.let_go([name for name in model.objects if name not in statuses])
            model.settle(seen)
        allowed = [model.facts() for model in self.models]
        certain, possible = set.intersection(*allowed), set.union(*allowed)
        wrong = [f"missing: {fact}" for fact in certain - seen]
        wrong += [f"unwanted: {fact}" for fact in seen - possible]
        wrong += [f"not so for a while: {fact}" for fact in self._interrupted(seen)]
        fitting = [m for m, facts in zip(self.models, allowed, strict=True) if facts == seen]
        if fitting and not wrong:
            wrong = min((claims.false_statuses(m, statuses) for m in fitting), key=len)
            wrong += self._false_preview(fitting[0], before, seen, statuses)
        self.counts["rounds"] += 1
        self.counts["open"] += certain != possible or any(model.open for model in self.models)
        self.counts["ended early"] += not (fitting or wrong)
        self._statuses = statuses
        self._go_on_with(fitting, seen)
        return sorted(wrong)

    def _false_preview(self, model, reasons, seen, statuses):
        """If the round only ended a dry-run, compare what that had said with what happened."""
        match self._round:
            case [["rest", name, ""]] if self._statuses.get(name, claims.NONE).reason == "DryRun":
                self.counts["previews"] += 1
                said, now = self._statuses[name], statuses.get(name, claims.NONE)
                change = claims.Change(self._wanted[0], seen, reasons, model.reasons)
                return claims.false_preview(name, said.message, change, now)
        return []

    def _interrupted(self, seen):
        """What was wanted after every step, and yet was taken away in between."""
        if ["restore_lldap"] in self._round:
            return set()
        throughout = seen.intersection(*self._wanted)
        in_lldap = {f for f in throughout if f.endswith(" exists") or " is in " in f}
        in_lldap -= {fact for fact in in_lldap if fact.startswith("Secret")}
        return in_lldap - in_lldap.intersection(*self.observer.moments)

    def _go_on_with(self, fitting, seen):
        """If the operator was halfway between two models, none fits and the history ends."""
        self.models = []
        for model in fitting:
            model.remember()
            self.models += [] if vars(model) in map(vars, self.models) else [model]
        self._round, self._wanted = [], [seen]
        self.observer.moments.clear()


def _settled(model, seen=frozenset()):
    copy = deepcopy(model)
    copy.settle(seen)
    return copy


def _outcomes(model):
    """Without the facts that the manual leaves open, and with them and those that follow."""
    seen = set()
    while True:
        yield (settled := _settled(model, seen))
        if settled.open <= seen:
            return
        seen |= settled.open


def compare(history):
    """What is wrong first, and the comparison that stopped there."""
    comparison = Comparison(history.settings)
    wrong = next(filter(None, map(comparison.play, history.steps)), [])
    return wrong or comparison.review(), comparison


def report(history):
    """The shortest form of a failing history, with what is wrong at its end."""
    wrong, comparison = compare(history)
    played = replace(history, steps=comparison.played)
    shortest = shrink(played, lambda each: wrong[0] in compare(each)[0])
    return str(shortest) + "".join(f"# {each}\n" for each in compare(shortest)[0])
