"""Converts unquoted YAML scalars to Python values by the same rules as kubectl.

PyYAML's own rules differ. For kubectl, `n` is false, `1e3` is a number, and a date or `12:30` is a
string.
"""

import math
import re
from typing import Final

_MEANINGS: Final = {
    **dict.fromkeys(("y", "yes", "on", "true"), True),
    **dict.fromkeys(("n", "no", "off", "false"), False),
    **dict.fromkeys(("", "~", "null"), None),
    ".inf": math.inf,
    "+.inf": math.inf,
    "-.inf": -math.inf,
}
_WORDS: Final = {
    form: meaning
    for word, meaning in _MEANINGS.items()
    for form in (word, word.title(), word.upper())
} | dict.fromkeys((".nan", ".NaN", ".NAN"), math.nan)

_OCTAL: Final = re.compile(r"[-+]?0[0-7]+")
_WHOLE: Final = re.compile(r"[-+]?(0|[1-9][0-9]{0,19}|0x[0-9a-f]+|0o[0-7]+|0b[01]+)", re.IGNORECASE)
_FLOAT: Final = re.compile(r"[-+]?([0-9]+(\.[0-9]*)?|\.[0-9]+)([eE][-+]?[0-9]+)?")


def resolve_plain(text: str) -> object:
    """Convert an unquoted YAML scalar to None, a boolean or a number, or else return the text."""
    if text in _WORDS:
        return _WORDS[text]
    if text[0] not in "+-.0123456789":
        return text
    digits = text.replace("_", "")
    if (is_octal := _OCTAL.fullmatch(digits)) or _WHOLE.fullmatch(digits):
        number = int(digits, 8 if is_octal else 0)
        if -(2**63) <= number < 2**64:
            return number
    if _FLOAT.fullmatch(digits) and math.isfinite(float(digits)):
        return float(digits)
    return text
