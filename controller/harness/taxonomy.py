"""The retry rules, which decide from a failure's reason when the object is reconciled again."""

import enum
from collections.abc import Mapping
from dataclasses import dataclass, fields


class Disposition(enum.Enum):
    """How a failed reconcile is retried."""

    TERMINAL = "Terminal"
    """Retry after a long interval, if at all, because the failure lasts until it is fixed."""
    FIXED_REQUEUE = "FixedRequeue"
    """Retry after a fixed interval."""
    BACKOFF = "Backoff"
    """Retry with the work queue's exponential back-off."""


@dataclass(frozen=True, slots=True)
class Rule:
    """How failures with one reason are retried.

    `seconds` overrides the default interval from `Cadences`. BACKOFF ignores it.
    """

    disposition: Disposition
    seconds: float | None = None


_UNSET = Rule(Disposition.BACKOFF)


@dataclass(frozen=True, slots=True, init=False)
class Taxonomy:
    """The retry rule for each failure reason. A reason that is not listed uses `default`."""

    rules: Mapping[str, Rule]
    default: Rule

    def __init__(
        self, rules: Mapping[str, Rule | Disposition], default: Rule | Disposition = _UNSET
    ) -> None:
        """Accept a Rule or a bare Disposition for each reason. Raise TypeError for other values."""
        object.__setattr__(self, "rules", {reason: _rule(each) for reason, each in rules.items()})
        object.__setattr__(self, "default", _rule(default))

    def __contains__(self, reason: str) -> bool:
        return reason in self.rules

    def of(self, reason: str) -> Rule:
        """Return the retry rule for `reason`, or the default rule if the reason is not listed."""
        return self.rules.get(reason, self.default)

    def overridden_by(self, other: "Taxonomy") -> "Taxonomy":
        """Return these rules merged with those of `other`, which take precedence.

        If `other` was given its own default, it covers every reason and is returned unchanged.
        """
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
    """The default seconds until an object's next reconcile, for each result of a reconcile.

    `ready` applies to converged objects, and `terminal` to terminal failures. For these two, 0
    disables the periodic reconcile. `progressing` applies to unfinished work, and `transient` to
    failures with a fixed retry interval. These two must be retried, so 0 selects the default value.
    """

    ready: float = 600.0
    progressing: float = 5.0
    transient: float = 30.0
    terminal: float = 600.0

    def __post_init__(self) -> None:
        for each in fields(self):
            if each.name in {"progressing", "transient"} and not getattr(self, each.name):
                object.__setattr__(self, each.name, each.default)
