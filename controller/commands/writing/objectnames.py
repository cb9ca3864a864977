"""Derives the names of Kubernetes objects from names in lldap."""

import hashlib
import re
import unicodedata
from collections.abc import Iterable, Mapping
from typing import Final

# Characters before the digest. A membership has a user's, a group's, a digest for each and one for
# both in its name, which stays below Kubernetes' 253, and with a suffix below a file name's 255.
LONGEST: Final = 80
LONGEST_OF_USERS: Final = 64

_DIGITS: Final = (8, 16, 32)  # the longer ones for names that were made to look like a digest's
_NOT_ALLOWED: Final = re.compile(r"[^a-z0-9.-]+")
_AROUND_DOTS: Final = re.compile(r"-*\.[-.]*")
_BETWEEN: Final = "--"


class ObjectNames:
    """Gives out names of one kind's objects: valid, no two the same, the same each time.

    A name that is valid in Kubernetes stays what it is. Any other is written with what is left of
    it and the beginning of a digest, so that it does not depend on what else there is.
    """

    def __init__(
        self, kind: str, longest: int = LONGEST, reserved: Mapping[str, str] | None = None
    ) -> None:
        """`kind` stands for a name of which nothing is left.

        `reserved` has the names of objects that exist, each with the only name that may get it.
        """
        self._reserved = reserved or {}
        self._kind = kind
        self._longest = longest
        self._taken: set[str] = set()

    def give(self, names: Iterable[str]) -> dict[str, str]:
        """Return the object's name for each of `names`, which are compared as they are."""
        given: dict[str, str] = {}
        # The valid ones first: a digest that looks like one of them has to give way.
        for name in sorted(set(names), key=lambda name: (not self._is_valid(name), name)):
            stem = self._stem(name) or self._kind
            given[name] = self._free(stem, name, plain=self._is_valid(name))
        return given

    def give_pair(self, user: str, group: str) -> str:
        """Return the name of a membership, made of the names of its user and group."""
        plain = _BETWEEN not in user  # else "a--b" and "c" would be called as "a" and "b--c"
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
