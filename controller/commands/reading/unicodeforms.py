"""Brings names from files into the Unicode form that a keyboard types.

Unicode can write `é` as one character, or as `e` followed by a combining accent. Both look the
same, but lldap treats them as different names.
"""

import unicodedata
from collections.abc import Callable, Iterable


def mended(text: str, *, wide: bool = False) -> str:
    """Remove NUL characters and surrounding whitespace from `text`, and normalize its Unicode.

    If `wide` is true, also convert full-width characters, which East Asian input methods produce,
    to their ordinary forms.
    """
    # Exports with fixed-width columns pad their strings with NUL characters.
    plain = text.replace("\0", "").strip()
    return unicodedata.normalize("NFKC" if wide else "NFC", plain)


class KnownNames:
    """The usernames, addresses or group names that exist already, in whichever Unicode form.

    `key` converts a name to the form in which lldap compares it, and `keys` are in that form.
    `wide` is passed to `mended`.
    """

    def __init__(self, keys: Iterable[str], key: Callable[[str], str], *, wide: bool) -> None:
        self._keys = set(keys)
        self._key = key
        self._wide = wide
        self._by_mended = {mended(each, wide=wide): each for each in sorted(self._keys)}

    def spell(self, name: str) -> str:
        """Return `name` in the form in which it exists, or normalized if it is new.

        If lldap has the name in several forms, the form that `name` has wins.
        """
        normal = mended(name, wide=self._wide)
        for form in (name, normal):
            if self._key(form) in self._keys:
                return form
        # lldap stores `E` with a combining accent in lower case, but leaves `É` as it is.
        return self._by_mended.get(normal.lower(), normal)
