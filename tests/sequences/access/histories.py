"""Random histories: what people do and what breaks, as plain data.

A step is a list: the name of a method of Player, and its arguments. The operator has time for its
work at `settle`, and for a part of it at one of INTERRUPTIONS.
"""

import random
from dataclasses import dataclass, replace
from itertools import islice

import yaml

from tests.sequences.access.model import BUILT_IN, GROUPS, OWN_NAMESPACE, USERS, Model

CASCADES = ("background", "foreground", "orphan")
OUTAGES = ("stop_operator", "stop_lldap")
INTERRUPTIONS = ("crash_at_write", "lose_lldap_at_write", "reconcile")
DEFAULTS = {
    "seed": 1,
    "namespaces": [OWN_NAMESPACE, "team-a"],
    "adoption": "Always",
    "deletion_delay": 0,
}
WEIGHTS = {
    "create": 16,
    "edit": 30,
    "rest": 7,
    "delete": 10,
    "delete_all": 1,
    "delete_namespace": 1,
    "force_delete": 1,
    "rename_object": 4,
    "restore": 3,
    "delete_views": 2,
    "edit_views": 1,
    "delete_secret": 3,
    "deny": 3,
    "new_year": 4,
    "make_by_hand": 3,
    "add_by_hand": 6,
    "erase_grants": 3,
}
ROUNDS = 7


@dataclass(frozen=True)
class History:
    settings: dict
    steps: list

    @classmethod
    def of(cls, document):
        """The history whose text was read as this YAML document."""
        return cls(DEFAULTS | document.get("settings", {}), document["steps"])

    def __str__(self):
        def line(value):
            return yaml.safe_dump(value, default_flow_style=True, width=1000)

        unusual = {key: value for key, value in self.settings.items() if value != DEFAULTS[key]}
        head = f"settings: {line(unusual)}" if unusual else ""
        return f"{head}steps:\n" + "".join(f"  - {line(step)}" for step in self.steps)


def with_defaults(step):
    """A step that creates a user leaves out what is usual."""
    match step:
        case ["create", name, spec] if name in USERS:
            usual = {"passwordPolicy": "Ignore", "passwordSecretRef": {"name": f"{name}-1"}}
            return ["create", name, usual | spec]
    return step


def tell(model, step):
    """A step that the model has no method for must change nothing."""
    verb, *arguments = with_defaults(step)
    if hasattr(model, verb):
        getattr(model, verb)(*arguments)


def is_possible(model, step, earlier):  # noqa: C901, PLR0911, PLR0912  a table
    """Whether a step can be taken after those `earlier` ones since the last `settle`."""
    verbs = {each[0] for each in earlier}
    objects = model.objects

    def is_served(name):
        return name in objects and objects[name].has_finalizer and not objects[name].deleted

    def is_active(name):
        return is_served(name) and not objects[name].resting

    match step:
        case ["settle"]:
            return True
        case [verb, *_] if verb in OUTAGES + INTERRUPTIONS:
            return not verbs & set(INTERRUPTIONS)
        case _ if verbs & {"delete_namespace", "rename_object"}:
            return False
        case ["create", name, spec]:
            return name not in objects and _is_permitted(model, name, spec)
        case ["edit", name, spec]:
            there = name in objects and not objects[name].deleted
            return there and _is_permitted(model, name, spec)
        case ["rest", name, annotation]:
            there = name in objects and objects[name].resting != annotation
            return there and not (annotation and objects[name].deleted)
        case ["delete", name, _]:
            return is_served(name) and objects[name].resting != "dry-run"
        case ["delete_all" | "delete_namespace" as verb, namespace, *_]:
            uninstalls = (verb, namespace) == ("delete_namespace", OWN_NAMESPACE)
            return not uninstalls and all(map(is_active, model.names_in(namespace)))
        case ["force_delete", name]:
            return is_served(name) and "erase_grants" not in verbs
        case ["rename_object", name, *_]:
            return is_active(name) and not earlier
        case ["restore", _]:  # with record, status and memory all gone, nobody can know
            return "erase_grants" not in verbs and not any(o.deleted for o in objects.values())
        case ["erase_grants", user]:
            return is_active(user) and not verbs & {"force_delete", "restore", *INTERRUPTIONS}
        case ["delete_secret", name]:
            return name in model.secrets
        case ["new_year"]:
            return verbs <= set(OUTAGES)
        case ["make_by_hand", name]:
            return name not in model.entries and name not in objects
        case ["add_by_hand", user, group]:
            there = {user, group} <= model.entries.keys() and not model.reasons[user, group]
            return there and (group not in BUILT_IN or _is_trusted(model, user))
    return True


def _is_trusted(model, name):
    return model.settings["adoption"] == "Always" or model.home(name) == OWN_NAMESPACE


def _is_permitted(model, name, spec):
    """Histories keep clear of NotAdopted and ProtectedAccount, which the model does not know."""
    if _is_trusted(model, name):
        return True
    if name.endswith(BUILT_IN):
        return spec.get("deletionPolicy") != "Retain"
    linked = [pair for pair, why in model.reasons.items() if why and name in pair]
    return name in model.objects or not linked


class _Author:
    """Draws steps that fit what is there."""

    def __init__(self, source, model, without):
        self._random = source
        self._model = model
        self._without = without
        # Few things and few sorts of steps in each history, so that they meet often.
        self._users = source.sample(USERS, self._one(1, 2, 2, 3))
        self._groups = source.sample(GROUPS, self._one(1, 2, 3, 3))
        self._joinable = self._groups + source.sample(BUILT_IN, self._one(0, 1))
        self._weights = {
            verb: weight * (1 if weight >= 10 else self._one(0, 1, 3))
            for verb, weight in WEIGHTS.items()
            if verb not in without
        }

    def _one(self, *choices):
        return self._random.choice(choices)

    def _some(self, choices):
        return [each for each in choices if self._random.random() < 0.6]

    def _fields(self, name):
        """Fields with a value each; the more often one is listed, the more often it is drawn."""
        one, year = self._one, self._model.year
        policy = ("deletionPolicy", one(None, "Retain", "Retain", "Delete"))
        expiry = ("expiresAt", one(None, None, f"{year}-01-01", *[f"{year + 1}-01-01"] * 2))
        namespaces = self._some(self._model.settings["namespaces"])
        if name in USERS:
            fields = [("groups", self._some(self._joinable))] * 5 + [policy, policy, expiry]
            fields += [("passwordPolicy", one("Generate", "Generate", "Manage", "Ignore"))] * 2
            fields += [("passwordSecretRef", {"name": f"{name}-{one(1, 2)}"})]
            fields += [("disabled", one(True, None))]
        elif name in BUILT_IN:
            fields = [("allowedNamespaces", namespaces)] * 2 + [("exactMembers", one(True, None))]
        elif name in GROUPS:
            others = self._some([each for each in self._groups if each != name])
            fields = [("allowedNamespaces", one(namespaces, ["*"])), ("includeGroups", others)] * 2
            fields += [policy, policy, ("exactMembers", one(True, None))]
        else:
            fields = [policy, expiry]
        return [each for each in fields if each[0] not in self._without]

    def _create(self, name):
        fields = [each for each in self._fields(name) if self._random.random() < 0.4]
        return ["create", name, {key: value for key, value in fields if value}]

    def _step(self):
        one, objects = self._one, self._model.objects
        user, group, target = one(*self._users), one(*self._groups), one(*self._joinable)
        written = [name for name in objects if "-" in name] or [user]
        mine = one(user, user, group, one(*written))
        name = one(mine, mine, mine, target)
        resting = [[each, ""] for each in objects if objects[each].resting]
        arguments = {
            "create": self._create(one(user, group, f"{user}-{target}"))[1:],
            "edit": [name, dict([one(*self._fields(name))])],
            "rest": one([name, one("paused", "dry-run")], *resting, *resting),
            "delete": [mine, one(*CASCADES)],
            "delete_all": [self._model.home(user), one(*CASCADES)],
            "delete_namespace": [self._model.home(mine)],
            "force_delete": [mine],
            "rename_object": [mine, one(*CASCADES)],
            "restore": [self._some(["finalizers", "views"])],
            "delete_views": [user, one(*CASCADES)],
            "edit_views": [user, dict([one(*self._fields("a view"))])],
            "delete_secret": [f"{user}-{one(1, 1, 2)}"],
            "deny": [target, 0 if target in self._model.denied else one(400, 403)],
            "new_year": [],
            "make_by_hand": [one(user, group)],
            "add_by_hand": [user, target],
            "erase_grants": [user],
        }
        (verb,) = self._random.choices(list(self._weights), list(self._weights.values()))
        return [verb, *arguments[verb]]

    def first_round(self):
        names = self._groups + self._users
        yield from (["make_by_hand", name] for name in names if self._random.random() < 0.25)
        yield from map(self._create, names)
        for name in self._joinable[len(self._groups) :]:
            yield ["edit", name, dict(self._fields(name)[:1])]

    def round(self):
        trouble = self._one("", "", "", *OUTAGES, *OUTAGES, *INTERRUPTIONS)
        if trouble in OUTAGES:
            yield [trouble]
        yield from (self._step() for _ in range(self._one(1, 2, 3, 5)))
        if trouble in INTERRUPTIONS:
            yield [trouble, self._random.randint(1, 8 if trouble == "crash_at_write" else 3)]
            yield from (self._step() for _ in range(self._one(0, 1, 2)))


def random_history(seed, without=()):
    """The history of that number. `without`: steps, fields and settings that it does not use."""
    source = random.Random(seed)
    drawn = {
        "seed": seed,
        "namespaces": source.choice([[OWN_NAMESPACE, "team-a"], ["team-b", "team-a"]]),
        "adoption": source.choice(["Always", "IfUnprivileged"]),
        "deletion_delay": source.choice([0, 30]),
    }
    settings = DEFAULTS | {key: value for key, value in drawn.items() if key not in without}
    model, steps = Model(settings), []
    author = _Author(source, model, without)
    for number in range(ROUNDS):
        taken = []
        for step in author.round() if number else author.first_round():
            if is_possible(model, step, taken):
                tell(model, step)
                taken.append(step)
        model.settle()
        steps += [*taken, ["settle"]] if taken else []
    return History(settings, steps)


def shrink(history, fails):
    """A history that still `fails`, and of which no step, field or setting can be left out."""
    for name in USERS + GROUPS + BUILT_IN:
        others = replace(history, steps=[s for s in history.steps if name not in str(s[1:2])])
        history = others if others != history and fails(others) else history
    while True:
        before = history
        for size in (4, 1) if len(history.steps) > 12 else (1,):
            for at in reversed(range(0, len(history.steps) - 1, size)):
                *steps, last = history.steps
                shorter = replace(history, steps=[*steps[:at], *steps[at + size :], last])
                history = shorter if fails(shorter) else history
        tried = 0
        while simpler := next(islice(_simplified(history), tried, None), None):
            history, tried = (simpler, tried) if fails(simpler) else (history, tried + 1)
        if history == before:
            return history


def _simplified(history):
    for key, value in DEFAULTS.items():
        if history.settings[key] != value:
            yield replace(history, settings=history.settings | {key: value})
    for at, (*head, last) in enumerate(history.steps):
        for smaller in _smaller(last):
            steps = [*history.steps[:at], [*head, smaller], *history.steps[at + 1 :]]
            yield replace(history, steps=steps)


def _smaller(value):
    if isinstance(value, list):
        yield from ([other for other in value if other != each] for each in value)
    elif isinstance(value, dict):
        for key, each in value.items():
            yield {name: other for name, other in value.items() if name != key}
            if isinstance(each, list):
                yield from (value | {key: fewer} for fewer in _smaller(each))
    elif value in CASCADES[1:]:
        yield CASCADES[0]
