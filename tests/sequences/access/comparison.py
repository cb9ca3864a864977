"""Holds the operator to the model, one history at a time."""

from collections import Counter
from copy import deepcopy
from dataclasses import replace

from tests.sequences.access.histories import INTERRUPTIONS, is_possible, shrink, tell
from tests.sequences.access.model import Model
from tests.sequences.access.player import Player


class Comparison:
    """After an interruption the operator may have done its work or not: then there are two models,
    until the facts tell them apart."""

    def __init__(self, settings):
        self.player = Player(settings)
        self.models = [Model(settings)]
        self.counts = Counter()
        self.played = []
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

    def _compare(self):
        seen = self.player.facts()
        for model in self.models:
            model.settle(seen)
        allowed = [model.facts() for model in self.models]
        certain, possible = set.intersection(*allowed), set.union(*allowed)
        wrong = [f"missing: {fact}" for fact in certain - seen]
        wrong += [f"unwanted: {fact}" for fact in seen - possible]
        wrong += [f"not so for a while: {fact}" for fact in self._interrupted(seen)]
        wrong += [f"still there: {n}" for n in self.player.objects() - set(self.models[0].objects)]
        self.counts["rounds"] += 1
        self.counts["open"] += certain != possible or any(model.open for model in self.models)
        self._go_on_from(seen)
        return sorted(wrong)

    def _interrupted(self, seen):
        """What was wanted after every step, and yet was taken away in between."""
        throughout = seen.intersection(*self._wanted)
        in_lldap = {fact for fact in throughout if "Secret" not in fact and "logs in" not in fact}
        return in_lldap - in_lldap.intersection(*self.player.moments)

    def _go_on_from(self, seen):
        """If the operator was halfway between two models, none fits and the history ends."""
        fitting = []
        for model in self.models:
            if model.facts() == seen:
                model.former = {name: entry.password for name, entry in model.entries.items()}
                fitting += [] if vars(model) in map(vars, fitting) else [model]
        self.counts["ended early"] += not fitting
        self.models, self._round, self._wanted = fitting, [], [seen]
        self.player.moments.clear()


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
    return next(filter(None, map(comparison.play, history.steps)), []), comparison


def report(history):
    """The shortest form of a failing history, with what is wrong at its end."""
    wrong, comparison = compare(history)
    played = replace(history, steps=comparison.played)
    shortest = shrink(played, lambda each: wrong[0] in compare(each)[0])
    return str(shortest) + "".join(f"# {each}\n" for each in compare(shortest)[0])
