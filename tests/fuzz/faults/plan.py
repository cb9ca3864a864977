"""One run in one small file: which workload, and which fault at which outward call."""

from dataclasses import asdict, dataclass, field

import orjson


@dataclass(frozen=True, slots=True)
class Fault:
    """What happens at one point.

    `at` is a point's address: its label and which of the calls with that label it is, as in
    `lldap createUser#1`. `do` is a key of injector.DEEDS. `seconds` and `back` are for deeds that
    need them.
    """

    at: str
    do: str
    seconds: float = 0.0
    back: int = 0

    @property
    def late(self):
        """Whether something comes later, or never."""
        return self.seconds > 0 or self.do == "drop"

    def __str__(self):
        more = [f"{self.seconds:g} s"] if self.seconds else []
        more += [f"{self.back} back"] if self.back else []
        return f"{self.do} at {self.at}" + (f" ({', '.join(more)})" if more else "")


@dataclass(frozen=True, slots=True)
class Plan:
    """A workload under faults."""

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
