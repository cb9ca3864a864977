"""Determines the name and key of the Secret that holds an LldapUser's password."""

import hashlib
from collections.abc import Mapping
from typing import Any, Final

from controller.api.names import PasswordPolicy

APPLY_SECRETS_PERMISSION: Final = (
    "run `kubectl apply --server-side -f deploy/generated-passwords.yaml`"
)
"""Advice on how to allow an operator that was installed from install.yaml to write Secrets."""

# CLI commands search the message of a Ready condition for this text, to distinguish a refused write
# of a Secret from the other causes of the reason Forbidden.
SECRET_REFUSED: Final = "the operator may not write Secret"  # noqa: S105 - a message
DEFAULT_KEY: Final = "password"
MAX_NAME_LENGTH: Final = 253

_SUFFIX: Final = "-password"
_DIGEST_LENGTH: Final = 10


def password_secret_ref(user: Mapping[str, Any]) -> dict[str, Any]:
    """Return an LldapUser's spec.passwordSecretRef, or its default, or {} if there is neither.

    With passwordPolicy Generate or GenerateOnce, the default is the Secret `NAME-password`. A CRD
    cannot derive a default from the object's name, so use this function instead of reading the
    field directly. The LldapUser does not have to be valid.
    """
    spec, metadata = (_mapping(user.get(part)) for part in ("spec", "metadata"))
    if spec.get("passwordSecretRef") is not None:
        return _mapping(spec["passwordSecretRef"])
    generates = spec.get("passwordPolicy") in (
        PasswordPolicy.GENERATE,
        PasswordPolicy.GENERATE_ONCE,
    )
    if generates and isinstance(name := metadata.get("name"), str) and name:
        return {"name": default_secret_name(name), "key": DEFAULT_KEY}
    return {}


def default_secret_name(user_name: str) -> str:
    """Return `NAME-password`, the default name of the password Secret of the LldapUser NAME.

    If the result would be too long for a Secret, the end of NAME is replaced with a hash of NAME.
    """
    room = MAX_NAME_LENGTH - len(_SUFFIX)
    if len(user_name) > room:
        digest = hashlib.sha256(user_name.encode(errors="replace")).hexdigest()[:_DIGEST_LENGTH]
        user_name = user_name[: room - _DIGEST_LENGTH] + digest
    return user_name + _SUFFIX


def _mapping(value: object) -> dict[str, Any]:
    return dict(value) if isinstance(value, Mapping) else {}
