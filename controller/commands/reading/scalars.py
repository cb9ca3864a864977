"""What kubectl makes of a value without quotes.

PyYAML's own rules differ: for kubectl `n` is false, `1e3` a number, and a date or `12:30` is text.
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
    """Return None, a boolean, a number, or the text itself."""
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
