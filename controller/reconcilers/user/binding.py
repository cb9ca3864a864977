"""What a generated Secret holds: a password that nobody typed, and how to log in."""

import base64
import secrets
import string
from urllib.parse import urlsplit

from controller.api.names import BINDING_ENTRIES
from controller.configuration.rules import Rules
from controller.kubernetes.resource import Object

_LETTERS = string.ascii_letters + string.digits  # every program, shell and URL takes them as is
_LENGTH = 32
_DEFAULT_PORTS = {"ldap": 389, "ldaps": 636}


def strong_password() -> str:
    """One that nobody guesses: 190 random bits."""
    return "".join(secrets.choice(_LETTERS) for _ in range(_LENGTH))


def binding_entries(rules: Rules, user_id: str) -> Object:
    """What a program needs beside the password; None takes an entry out that is there."""
    server = urlsplit(rules.ldap_url or "")
    port = server.port or _DEFAULT_PORTS.get(server.scheme)
    # lldap looks for the name as it stands there, without the escapes of other servers.
    bind_dn = f"uid={user_id},ou=people,{rules.base_dn}" if rules.base_dn else None
    values = (
        "ldap",
        "lldap",
        user_id,
        server.hostname,
        port and str(port),
        rules.ldap_url,
        rules.base_dn,
        bind_dn,
    )
    entries = dict(zip(BINDING_ENTRIES, values, strict=True))
    entries |= {"urls": rules.ldap_url, "base": rules.base_dn}  # as Spring Cloud Bindings has them
    return {name: value and encode_value(value) for name, value in entries.items()}


def encode_value(text: str) -> str:
    """The text as the data of a Secret has it."""
    return base64.b64encode(text.encode()).decode()
