"""Says which Secret has the password of an LldapUser."""

import hashlib
from collections.abc import Mapping
from typing import Any, Final

from controller.api.names import PasswordPolicy

# Commands tell this cause of the reason Forbidden from the others by these words.
APPLY_SECRETS_PERMISSION: Final = (
    "run `kubectl apply --server-side -f deploy/generated-passwords.yaml`"
)
"""The advice that lets an operator from a raw manifest write the Secrets of generated passwords."""

SECRET_REFUSED: Final = "the operator may not write Secret"  # noqa: S105 - a message
DEFAULT_KEY: Final = "password"
MAX_NAME_LENGTH: Final = 253

_SUFFIX: Final = "-password"
_DIGEST_LENGTH: Final = 10


def password_secret_ref(user: Mapping[str, Any]) -> dict[str, Any]:
    """Return spec.passwordSecretRef of an object, or its default; empty if there is neither.

    The object need not be valid. A CRD cannot derive a default from the object's name, so every
    reader of the field goes through this function.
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
    """Return `NAME-password`. If that is too long, a digest takes the place of the name's end."""
    room = MAX_NAME_LENGTH - len(_SUFFIX)
    if len(user_name) > room:
        digest = hashlib.sha256(user_name.encode(errors="replace")).hexdigest()[:_DIGEST_LENGTH]
        user_name = user_name[: room - _DIGEST_LENGTH] + digest
    return user_name + _SUFFIX


def _mapping(value: object) -> dict[str, Any]:
    return dict(value) if isinstance(value, Mapping) else {}
