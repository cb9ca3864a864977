"""Recognises text that a tool for secrets in Git has encrypted, such as SOPS."""

import re
from typing import Final

CIPHERTEXT: Final = re.compile(
    # Match values that SOPS or eyaml has encrypted.
    r"ENC\[(?:AES256_GCM|PKCS7|GPG|KMS),"
    # `flux build` masks encrypted values as `**SOPS**`, in plain text or in base64.
    r"|\A(?:\*\*SOPS\*\*|KipTT1BTKio=)\Z"
    r"|\$ANSIBLE_VAULT;"
    r"|-----BEGIN (?:AGE ENCRYPTED FILE|PGP MESSAGE)-----"
    r"|\A(?:age-encryption\.org/v1|\x00GITCRYPT|EJ\[1:|vault:v[0-9]+:|U2FsdGVkX1|\{cipher\})"
    # Match a value that Jasypt has encrypted.
    r"|\AENC\([A-Za-z0-9+/=]{16,}\)\Z"
    # Match a value that kubeseal has encrypted with a key of the default size, 4096 bits.
    r"|\AAg[A-D][A-Za-z0-9+/]{680,}=*\Z"
)
"""The pattern to search for in a value that has no whitespace at either end."""

STILL_ENCRYPTED: Final = (
    "is still encrypted, for example by SOPS. Let the tool that applies the Secret decrypt it"
)


def is_ciphertext(password: str) -> bool:
    """Return whether a Secret's value has reached the cluster without being decrypted.

    Such a value must not become a password, because everybody who can read the repository knows it.
    """
    return CIPHERTEXT.search(password.strip()) is not None
