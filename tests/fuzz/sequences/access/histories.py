"""Generates random histories of edits and failures, and shrinks those that fail.

A step is a list with the name of a `Player` method and its arguments. The operator finishes its
work at a `settle` step, and does part of its work at the steps in `INTERRUPTIONS`.
"""

import random
from dataclasses import dataclass, replace
from itertools import islice

import yaml

from tests.fuzz.sequences.access.model import Model
from tests.fuzz.sequences.access.possible import INTERRUPTIONS, OUTAGES, is_possible
from tests.fuzz.sequences.access.state import BUILT_IN, GROUPS, OWN_NAMESPACE, USERS, VALUES

CASCADES = ("background", "foreground", "orphan")
RENAMINGS = ("", "name reused", "onto a name that was deleted", "onto a name that is being freed")
POLICIES = ("Generate", "Generate", "Manage", "Ignore", "InitialOnly", "GenerateOnce")
DEFAULTS = {
    "seed": 1,
    "namespaces": [OWN_NAMESPACE, "team-a"],
    "adoption": "Always",
    "deletion_delay": 0,
    "recycle_bin": False,
    "dates": "exact",
    # An lldap without dates is older than 0.6.4 in any case.
    "older_lldap": False,
    "mass_deletion_scope": None,
    # The shipped defaults replace "adoption", and exclude "recycle_bin" and "mass_deletion_scope".
    "shipped": True,
    # The tool that applies the LldapUsers and LldapGroups: "Argo CD", "Flux", or None for kubectl.
    "tool": None,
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
    "set_by_hand": 1,
    "erase_grants": 3,
    "write_secret": 5,
    "change_password": 3,
    "reset_password": 4,
    "withdraw_reset": 2,
    "change_key": 2,
    "upgrade_lldap": 2,
    "join_in_second_cluster": 2,
    "name_own_successor": 3,
    "add_cluster_id": 3,
}
PASSWORD_STEPS = {
    "write_secret",
    "delete_secret",
    "change_password",
    "reset_password",
    "withdraw_reset",
    "change_key",
    "upgrade_lldap",
}
# A plot is a scripted series of rounds that random steps would seldom produce. The numbers are the
# weights with which the plots are drawn.
PLOTS = {
    "preview": 6,
    "take_back": 3,
    "revert": 1,
    "move_file": 4,
    "adopt_elsewhere": 2,
    "hand_over": 2,
    "rename_group": 2,
    "restore_lldap": 3,
    "twin": 2,
    "protect": 2,
    "forget_password": 2,
    "claim_in_second_cluster": 1,
    "rename_moved_file": 2,
    "prune": 2,
    "prune_and_undo": 1,
    "delete_protected": 3,
}
ROUNDS = 8
# The hold needs these settings.
_GUARD_NEEDS = {"deletion_delay": 30, "recycle_bin": True}
_NOT_WITH_SHIPPED = ("adoption", "recycle_bin", "mass_deletion_scope")


@dataclass(frozen=True)
class History:
    settings: dict
    steps: list

    @classmethod
    def of(cls, document):
        """Build a history from a parsed YAML document, with defaults for missing settings."""
        return cls(DEFAULTS | document.get("settings", {}), document["steps"])

    def __str__(self):
        def line(value):
            return yaml.safe_dump(value, default_flow_style=True, width=1000)

        unusual = {key: value for key, value in self.settings.items() if value != DEFAULTS[key]}
        head = f"settings: {line(unusual)}" if unusual else ""
        return f"{head}steps:\n" + "".join(f"  - {line(step)}" for step in self.steps)


def with_defaults(step):
    """Return the step, with the default password fields added if it creates an LldapUser."""
    match step:
        case ["create" | "adopt_elsewhere" as verb, name, spec] if name in USERS:
            usual = {"passwordPolicy": "Ignore", "passwordSecretRef": {"name": f"{name}-1"}}
            return [verb, name, usual | spec]
    return step


def tell(model, step):
    """Apply a step to the model. A step without a model method is expected to change nothing."""
    verb, *arguments = with_defaults(step)
    if hasattr(model, verb):
        getattr(model, verb)(*arguments)


class _Author:
    """Draws random steps for the model's current state."""

    def __init__(self, source, model, without):
        self._random = source
        self._model = model
        self._without = without
        # Use few objects and few kinds of step in each history, so that steps often affect the same
        # object.
        self._about_passwords = small = self._one(True, False, False)
        self._users = source.sample(USERS, 1 if small else self._one(1, 2, 2, 3))
        self._groups = source.sample(GROUPS, 1 if small else self._one(1, 2, 3, 3))
        self._joinable = self._groups + source.sample(BUILT_IN, self._one(0, 1))
        self._policies = [each for each in POLICIES if each not in without]
        self._plots = {plot: weight for plot, weight in PLOTS.items() if plot not in without}
        if model.settings["mass_deletion_scope"] and "prune" in self._plots:
            # A hold needs several deletions, and the scopes differ only across namespaces.
            self._users = list(USERS)
            self._plots["prune"] *= 10
        if model.has_defaults and "prune_and_undo" in self._plots:
            # A mass deletion needs three objects in one namespace.
            self._users = sorted({*self._users, *USERS[:2]})
            self._groups = sorted({*self._groups, GROUPS[0]})
            self._joinable = self._groups + [each for each in self._joinable if each in BUILT_IN]
            self._plots["prune_and_undo"] *= 20
        self._weights = {
            verb: weight * (1 if weight >= 10 else self._one(0, 1, 3))
            for verb, weight in WEIGHTS.items()
            if verb not in without
        }
        for verb in self._weights.keys() & PASSWORD_STEPS if small else ():
            self._weights[verb] = 3 * WEIGHTS[verb]

    def _one(self, *choices):
        return self._random.choice(choices)

    def _some(self, choices):
        return [each for each in choices if self._random.random() < 0.6]

    def _fields(self, name):
        """Return (field, random value) pairs for the object.

        A field that is listed several times is drawn more often.
        """
        one, year = self._one, self._model.year
        policy = ("deletionPolicy", one(None, "Retain", "Retain", "Delete"))
        expiry = ("expiresAt", one(None, None, f"{year}-01-01", *[f"{year + 1}-01-01"] * 2))
        namespaces = self._some(self._model.settings["namespaces"])
        if name in USERS:
            fields = [("groups", self._some(self._joinable))] * 5 + [policy, policy, expiry]
            fields += [("passwordPolicy", one(*self._policies))] * (2 + 6 * self._about_passwords)
            fields += [("passwordSecretRef", {"name": f"{name}-{one(1, 2)}"})]
            fields += [("disabled", one(True, None))] * (1 + 2 * self._about_passwords)
        elif name in BUILT_IN:
            fields = [("allowedNamespaces", namespaces)] * 2 + [("exactMembers", one(True, None))]
        elif name in GROUPS:
            others = self._some([each for each in self._joinable if each != name])
            fields = [("allowedNamespaces", one(namespaces, ["*"])), ("includeGroups", others)] * 2
            fields += [policy, policy, ("exactMembers", one(True, None))]
        else:
            fields = [policy, expiry]
        fields += [("attribute", one(None, *VALUES))] * (name in USERS + GROUPS)
        return [each for each in fields if each[0] not in self._without] or [policy]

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
            "set_by_hand": [one(user, group)],
            "erase_grants": [user],
            "write_secret": [f"{user}-{one(1, 1, 2)}"],
            "change_password": [user],
            "reset_password": [user],
            "withdraw_reset": [user],
            "change_key": [],
            "upgrade_lldap": [],
            "join_in_second_cluster": [self._some(BUILT_IN)],
            "name_own_successor": [one(user, group)],
            "add_cluster_id": [],
        }
        (verb,) = self._random.choices(list(self._weights), list(self._weights.values()))
        return [verb, *arguments[verb]]

    def rounds(self):
        """Yield rounds endlessly. The caller must settle the model after each round."""
        yield self._first_round()
        while True:
            if self._plots and self._random.random() < 0.3:
                (plot,) = self._random.choices(list(self._plots), list(self._plots.values()))
                yield from self._plot(plot)
            else:
                yield self._round()

    def _first_round(self):
        names = self._groups + self._users
        yield from (["make_by_hand", name] for name in names if self._random.random() < 0.25)
        yield from (["write_secret", f"{name}-1"] for name in self._users if self._one(0, 0, 1))
        yield from map(self._create, names)
        for name in self._joinable[len(self._groups) :]:
            yield ["edit", name, dict(self._fields(name)[:1])]

    def _round(self, *steps):
        """Yield the given steps or random steps, often with an outage or an interruption."""
        trouble = self._one("", "", "", *OUTAGES, *OUTAGES, *INTERRUPTIONS)
        if trouble in OUTAGES and not steps:
            yield [trouble]
        yield from steps or (self._step() for _ in range(self._one(1, 2, 3, 5)))
        if trouble in INTERRUPTIONS:
            yield [trouble, self._random.randint(1, 8 if trouble == "crash_at_write" else 3)]
            yield from (self._step() for _ in range(self._one(0, 1, 2)))

    def _plot(self, plot):
        one, play = self._one, self._round
        user, group, target = one(*self._users), one(*self._groups), one(*self._joinable)
        name, written = one(user, user, group), f"{user}-{target}"
        shown = one(name, name, target, written)
        delete = ["delete", name, one(*CASCADES)]
        edits = [["edit", shown, dict([one(*self._fields(shown))])] for _ in range(one(1, 2))]
        everything, protector = self._users + self._groups, one(*BUILT_IN)
        pruned = [each for each in everything if self._random.random() < 0.85]
        ends_of_wait = [
            ["remove_by_hand", user, protector],
            ["edit", user, {"deletionPolicy": "Retain"}],
            ["edit", user, {"disabled": True}],
            ["delete_namespace", self._model.home(user)],
        ]
        plots = {
            "preview": [
                [
                    self._create(shown),
                    ["rest", shown, "dry-run"],
                    *one(edits, edits, [["delete", shown, "background"]]),
                ],
                [["rest", shown, ""]],
            ],
            "take_back": [play(delete), *one([], [play()]), play(self._create(name))],
            "revert": [play(["revert", name])],
            "move_file": [play(["move_file", name])],
            "adopt_elsewhere": [
                [["edit", name, {"deletionPolicy": "Retain"}], delete],
                play(["adopt_elsewhere", *self._create(name)[1:]]),
            ],
            "hand_over": [play(["hand_over", name])],
            "rename_group": [play(["rename_group", group, one(*RENAMINGS)]), play()],
            "restore_lldap": [
                *one([], [], [[delete]]),
                [["back_up_lldap"]],
                one(play(), play(), [delete], [["new_year"]]),
                play(["restore_lldap"]),
            ],
            "twin": [
                play(["create", written, {}], self._create(f"{written}-2")),
                play(["delete", one(written, f"{written}-2"), "background"]),
            ],
            "forget_password": [
                play(["edit", user, {"passwordPolicy": "GenerateOnce"}]),
                play(["change_password", user]),
                play(["reset_password", user]),
            ],
            "protect": [[["add_by_hand", user, one(*BUILT_IN)]], play()],
            "claim_in_second_cluster": [[["claim_in_second_cluster", name]]],
            "rename_moved_file": [
                [["name_own_successor", name]],
                play(["rename_object", name, one(*CASCADES)]),
                play(one(["rename_object", name, one(*CASCADES)], ["hand_over", name])),
            ],
            "prune": [
                [self._create(each) for each in self._users],
                [["delete", each, "background"] for each in self._some(self._users + self._groups)],
            ],
            "prune_and_undo": [
                [self._create(each) for each in everything],
                play(*(["delete", each, "background"] for each in pruned)),
                play(*map(self._create, pruned)),
            ],
            "delete_protected": [
                [["add_by_hand", user, protector]],
                play(["delete", user, one(*CASCADES)]),
                *one([], [play()]),
                play(one(*ends_of_wait)),
            ],
        }
        return plots[plot]


def random_history(seed, without=()):
    """Return the random history for `seed`.

    `without` lists the steps, plots, fields and settings to leave out.
    """
    source = random.Random(seed)
    drawn = {
        "seed": seed,
        "namespaces": source.choice([[OWN_NAMESPACE, "team-a"], ["team-b", "team-a"]]),
        "adoption": source.choice(["Always", "IfUnprivileged"]),
        "deletion_delay": source.choice([0, 30]),
        "recycle_bin": source.choice([False, False, True]),
        "dates": source.choice(["exact", "exact", "seconds", "none"]),
        "older_lldap": seed % 4 == 1,
        "mass_deletion_scope": source.choice([None, None, None, None, "Cluster", "Namespace"]),
    }
    drawn["tool"] = (None, "Argo CD", "Flux")[seed // 3 % 3]
    if drawn["mass_deletion_scope"] and not {"mass_deletion_scope", *_GUARD_NEEDS} & set(without):
        drawn |= _GUARD_NEEDS
    else:
        drawn["mass_deletion_scope"] = None
    is_shipped = seed % 3 == 2 and "shipped" not in without
    left_out = {*without, *(_NOT_WITH_SHIPPED if is_shipped else ())}
    settings = DEFAULTS | {key: value for key, value in drawn.items() if key not in left_out}
    settings["shipped"] = is_shipped
    model, steps = Model(settings), []
    for proposed in islice(_Author(source, model, without).rounds(), ROUNDS):
        taken = []
        for step in proposed:
            if is_possible(model, step, taken):
                tell(model, step)
                taken.append(step)
        model.settle()
        steps += [*taken, ["settle"]] if taken else []
    return History(settings, steps)


def shrink(history, fails):
    """Remove steps, fields and settings from a history for as long as `fails` stays true."""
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
        is_needed = history.settings["mass_deletion_scope"] and key in _GUARD_NEEDS
        # The steps of a history are possible only with the defaults that it was drawn for.
        if history.settings[key] != value and not is_needed and key != "shipped":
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
