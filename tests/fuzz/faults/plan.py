"""Fault plans, which name a workload and the faults to inject, and are saved as JSON files."""

from dataclasses import asdict, dataclass, field

import orjson


@dataclass(frozen=True, slots=True)
class Fault:
    """One fault, and the call or watch event at which to inject it.

    `at` is the call's label followed by its number among the calls with that label, as in `lldap
    createUser alice#1`. `do` is a key of `injector.DEEDS`, or one of the faults for lists and watch
    events in transports.py. `seconds` is the length of a delay. `back` is the number of changes by
    which a stale list is out of date.
    """

    at: str
    do: str
    seconds: float = 0.0
    back: int = 0

    @property
    def late(self):
        """Whether the fault delays a call or a watch event, or drops a watch event."""
        return self.seconds > 0 or self.do == "drop"

    def __str__(self):
        more = [f"{self.seconds:g} s"] if self.seconds else []
        more += [f"{self.back} back"] if self.back else []
        return f"{self.do} at {self.at}" + (f" ({', '.join(more)})" if more else "")


@dataclass(frozen=True, slots=True)
class Plan:
    """The name of a workload, and the faults to inject while the workload runs."""

    workload: str
    faults: tuple[Fault, ...] = ()
    note: str = field(default="", compare=False)

    def __str__(self):
        return f"{self.workload}: {'; '.join(map(str, self.faults)) or 'undisturbed'}"

    @classmethod
    def load(cls, path):
        """Read a plan file."""
        raw = orjson.loads(path.read_bytes())
        faults = tuple(Fault(**fault) for fault in raw.pop("faults", ()))
        return cls(faults=faults, **raw)

    def save(self, path):
        """Write a plan file."""
        raw = asdict(self)
        raw["faults"] = [
            {key: value for key, value in fault.items() if value} for fault in raw["faults"]
        ]
        kept = {key: value for key, value in raw.items() if value}
        path.write_bytes(orjson.dumps(kept, option=orjson.OPT_INDENT_2) + b"\n")
