"""What becomes of an object that failed, by the reason of the failure."""

import enum
from collections.abc import Mapping
from dataclasses import dataclass, fields


class Disposition(enum.Enum):
    """Says how a failure is looked at again."""

    TERMINAL = "Terminal"  # stays until something changes; looked at again after a long while
    FIXED_REQUEUE = "FixedRequeue"  # after a fixed time
    BACKOFF = "Backoff"  # after the queue's exponential back-off


@dataclass(frozen=True, slots=True)
class Rule:
    """Gives a reason its disposition. `seconds` overrides the cadence of its phase."""

    disposition: Disposition
    seconds: float | None = None


_UNSET = Rule(Disposition.BACKOFF)


@dataclass(frozen=True, slots=True, init=False)
class Taxonomy:
    """Maps each reason to its rule; a reason that is not listed takes `default`."""

    rules: Mapping[str, Rule]
    default: Rule

    def __init__(
        self, rules: Mapping[str, Rule | Disposition], default: Rule | Disposition = _UNSET
    ) -> None:
        """Take a Disposition as a Rule without seconds. Raises TypeError for anything else."""
        object.__setattr__(self, "rules", {reason: _rule(each) for reason, each in rules.items()})
        object.__setattr__(self, "default", _rule(default))

    def __contains__(self, reason: str) -> bool:
        return reason in self.rules

    def of(self, reason: str) -> Rule:
        """Return the rule of a reason."""
        return self.rules.get(reason, self.default)

    def overridden_by(self, other: "Taxonomy") -> "Taxonomy":
        """Let `other` decide the reasons that it lists, or all if it was given a default."""
        if other.default is not _UNSET:
            return other
        return Taxonomy({**self.rules, **other.rules}, self.default)


def _rule(given: object) -> Rule:
    if isinstance(given, Disposition):
        return Rule(given)
    if not isinstance(given, Rule):
        raise TypeError(f"a Taxonomy takes a Rule or a Disposition, not {given!r}")
    return given


@dataclass(frozen=True, slots=True)
class Cadences:
    """Holds the seconds until the next reconcile, for each phase.

    `ready` is for converged objects and `terminal` for terminal failures; 0 means only after a
    change. Unfinished work must come back, so for the other two 0 means the default.
    """

    ready: float = 600.0
    progressing: float = 5.0
    transient: float = 30.0
    terminal: float = 600.0

    def __post_init__(self) -> None:
        for each in fields(self):
            if each.name in {"progressing", "transient"} and not getattr(self, each.name):
                object.__setattr__(self, each.name, each.default)
