"""What becomes of an object that failed, by the reason of the failure."""

import enum
from collections.abc import Mapping
from dataclasses import dataclass, field, fields


class Disposition(enum.Enum):
    """How a failure is looked at again."""

    TERMINAL = "Terminal"  # stays until something changes; looked at again after a long while
    FIXED_REQUEUE = "FixedRequeue"  # after a fixed time
    BACKOFF = "Backoff"  # after the queue's exponential back-off


@dataclass(frozen=True, slots=True)
class Rule:
    """Disposition of one reason; `seconds` overrides the cadence of its phase."""

    disposition: Disposition
    seconds: float | None = None


@dataclass(frozen=True, slots=True)
class Taxonomy:
    """Maps each reason to its rule; one that is not listed takes `default`."""

    rules: Mapping[str, Rule]
    default: Rule = field(default_factory=lambda: Rule(Disposition.BACKOFF))

    def __contains__(self, reason: str) -> bool:
        return reason in self.rules

    def of(self, reason: str) -> Rule:
        """The rule of a reason."""
        return self.rules.get(reason, self.default)

    def overridden_by(self, other: "Taxonomy") -> "Taxonomy":
        """The same, but for the reasons that the other lists."""
        return Taxonomy({**self.rules, **other.rules}, self.default)


@dataclass(frozen=True, slots=True)
class Cadences:
    """Seconds until an object is looked at again, by phase.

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
