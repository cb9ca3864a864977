"""Keeps results in build/mutants, so that a later run does not repeat the work."""

import hashlib
import json


def digest(*values):
    """Return a hash of the values that is the same in every run."""
    return hashlib.sha256(repr(values).encode()).hexdigest()[:16]


class Records:
    """A folder of JSON files, which several processes may use at the same time."""

    def __init__(self, folder):
        folder.mkdir(parents=True, exist_ok=True)
        self._folder = folder

    def read(self, name, default):
        """Return the value that is stored under `name`, or else `default`."""
        file = self._folder / f"{name}.json"
        return json.loads(file.read_text()) if file.exists() else default

    def write(self, name, value):
        """Store a value. An interrupted run leaves no partly written record."""
        draft = self._folder / f"{name}.draft"
        draft.write_text(json.dumps(value))
        draft.replace(draft.with_suffix(".json"))
