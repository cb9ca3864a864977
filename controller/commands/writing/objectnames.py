"""Derives the names of Kubernetes objects from names in lldap."""

import hashlib
import re
import unicodedata
from collections.abc import Iterable, Mapping
from typing import Final

# The maximum length of an object name that is derived from one lldap name, not counting its hash
# suffix. An LldapMembership's name joins a user's name, a group's name and up to three hashes.
# If both names were derived here, these limits keep the joined name within Kubernetes' 253
# characters, and its file name within 255.
LONGEST: Final = 80
LONGEST_OF_USERS: Final = 64

# The lengths of the hash suffix to try. A longer suffix is used if the shorter name is taken.
_DIGITS: Final = (8, 16, 32)
_NOT_ALLOWED: Final = re.compile(r"[^a-z0-9.-]+")
_AROUND_DOTS: Final = re.compile(r"-*\.[-.]*")
_BETWEEN: Final = "--"


class ObjectNames:
    """Assigns valid, unique and repeatable metadata.names to the objects of one kind.

    An lldap name is used unchanged if it is valid in Kubernetes, free, and at most `longest`
    characters long. Any other name is reduced to its valid characters and gets a hash of the
    original as a suffix. Unlike a counter, the hash does not depend on which other names exist.
    """

    def __init__(
        self, kind: str, longest: int = LONGEST, reserved: Mapping[str, str] | None = None
    ) -> None:
        """Set the rules for the object names that this instance assigns.

        `kind` is a fallback word, such as "group". It replaces an lldap name that is reduced to
        nothing, so the group "???" gets the object name `group-<hash>`.

        `reserved` holds the object names that are already in use. For example, {"ben": "benjamin"}
        means that only the lldap name "benjamin" may get the object name "ben". The value ""
        blocks the object name for every lldap name.
        """
        self._reserved = reserved or {}
        self._kind = kind
        self._longest = longest
        self._taken: set[str] = set()

    def give(self, names: Iterable[str]) -> dict[str, str]:
        """Map each lldap name to an object name. Names that differ in case count as different."""
        given: dict[str, str] = {}
        # Assign the valid names first, so that they win if they collide with a hashed name.
        for name in sorted(set(names), key=lambda name: (not self._is_valid(name), name)):
            stem = self._stem(name) or self._kind
            given[name] = self._free(stem, name, plain=self._is_valid(name))
        return given

    def give_pair(self, user: str, group: str) -> str:
        """Return the name of an LldapMembership, given the object names of its user and group."""
        # Add a hash if the user's name contains the separator. Otherwise user "a--b" in group "c"
        # would get the same name as user "a" in group "b--c".
        plain = _BETWEEN not in user
        return self._free(f"{user}{_BETWEEN}{group}", f"{user}/{group}", plain=plain)

    def _is_valid(self, name: str) -> bool:
        return self._stem(name) == name != ""

    def _stem(self, name: str) -> str:
        """Reduce `name` to a DNS subdomain, which may be empty."""
        folded = unicodedata.normalize("NFKD", name.casefold()).encode("ascii", "ignore").decode()
        dashed = _NOT_ALLOWED.sub("-", folded.lower())
        return _AROUND_DOTS.sub(".", dashed).strip("-.")[: self._longest].strip("-.")

    def _free(self, stem: str, name: str, *, plain: bool) -> str:
        digest = hashlib.sha256(name.encode()).hexdigest()
        candidates = [stem] if plain else []
        candidates += [f"{stem}-{digest[:digits]}" for digits in _DIGITS]
        free = next(
            each
            for each in candidates
            if each not in self._taken and self._reserved.get(each, name) == name
        )
        self._taken.add(free)
        return free
