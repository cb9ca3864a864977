"""Finds e-mail addresses that lldap accepts although no mail can reach them."""

import re
from collections.abc import Mapping
from typing import Any, Final

from controller.api.names import PasswordPolicy

_LABEL: Final = r"[\w\x80-\U0010ffff-]+"
_ADDRESS: Final = re.compile(
    rf'(?:[^@,;:<>"]+|"[^"]+")@(?:localhost|{_LABEL}(?:\.{_LABEL})+|\[[\w.:]+\])', re.IGNORECASE
)


def describe_undeliverable(spec: Mapping[str, Any]) -> str | None:
    """Return a warning if an LldapUser's spec.email does not look deliverable, or else None.

    Two cases get no warning. An account with passwordPolicy Generate belongs to an application,
    which needs no mail. An empty address is normal, because lldap creates its first admin that way.
    """
    address = spec.get("email")
    if not isinstance(address, str) or spec.get("passwordPolicy") == PasswordPolicy.GENERATE:
        return None
    if not address or _ADDRESS.fullmatch(address):
        return None
    return (
        "spec.email cannot receive mail, so no link to reset the password arrives: write an "
        "address such as name@example.org, and check that no variable in it is empty"
    )
