"""The passwords in Secrets that stand in plain text beside their users."""

import base64

from controller.api import PasswordPolicy
from controller.commands.reading.placeholders import describe_placeholder
from controller.commands.validate.findings import FileObject, Findings
from controller.commands.validate.loading import Loaded, mapping_in
from lldap.passwords import PasswordRejected, check_password, password_warnings


def secret_value(secret: FileObject, key: str) -> bytes | None:
    """What the API server would store. Raises ValueError, which quotes nothing."""
    is_plain = key in mapping_in(secret.body, "stringData")
    text = mapping_in(secret.body, "stringData" if is_plain else "data").get(key)
    if text is None:
        return None
    if not isinstance(text, str):
        raise ValueError("must be text: put it in quotes")  # noqa: TRY004 - a mistake in a file
    if is_plain or describe_placeholder(text):
        return text.encode()
    try:
        return base64.b64decode(text.replace("\n", "").replace("\r", ""), validate=True)
    except ValueError:
        raise ValueError("is not base64: encode it, or write it below stringData") from None


def check_secrets(loaded: Loaded, findings: Findings) -> None:
    """A Secret that the files lack is no mistake: most are kept elsewhere."""
    for user in loaded.objects:
        spec, namespace = user.resource.spec, user.resource.namespace
        reference = mapping_in(spec, "passwordSecretRef")
        secret = loaded.secrets.get(f"{namespace}/{reference.get('name')}")
        if secret and spec.get("passwordPolicy") not in (
            PasswordPolicy.IGNORE,
            PasswordPolicy.GENERATE,
        ):
            _check_secret(user, secret, str(reference.get("key") or "password"), findings)


def _check_secret(user: FileObject, secret: FileObject, key: str, findings: Findings) -> None:
    path = f"stringData.{key}" if key in mapping_in(secret.body, "stringData") else f"data.{key}"
    try:
        value = secret_value(secret, key)
        if value is not None:
            check_password(value)
    except (ValueError, PasswordRejected) as error:
        findings.mistake(secret, path, str(error))
        return
    if value is None:
        why = f"{secret.where('')} has no key {key}: add it, unless it is filled in elsewhere"
        findings.warning(user, "spec.passwordSecretRef", why)
    elif what := describe_placeholder(value.decode()):
        findings.warning(
            secret, path, f"it holds {what}, which becomes the password unless a tool replaces it"
        )
    else:
        for warning in password_warnings(value):
            findings.warning(secret, path, str(warning.value))
