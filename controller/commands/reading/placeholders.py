"""What templates and encryption tools leave in a file where a value is to come.

A form that a random password may hold by chance, such as `$NAME`, counts only as the whole text
and with a name that reads like a variable's.
"""

import re
from typing import Final

_NAME: Final = r"[A-Za-z_][A-Za-z0-9_.-]{0,200}+"
_WORD: Final = "(?i:password|passwd|pass|pwd|pw|secret|token|user|username|name|email|mail|domain)"
_VARIABLE: Final = rf"(?:[A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+|(?:[A-Za-z]+[_.-])*{_WORD}|[A-Z]+{_WORD})"

_VARIABLES: Final = "a placeholder for a variable"
_TEMPLATES: Final = "a placeholder of a template"
_REFERENCES: Final = "a reference to a secret store"
_ENCRYPTED: Final = "encrypted text"

_ANYWHERE: Final = {
    _VARIABLES: (
        rf"\$\{{(?=[\w.-]{{2}}){_NAME}(?:[:=?+,^/#%(\[][^}}]{{0,200}})?\}}",  # envsubst, Flux
        r"\$\([A-Z][A-Z0-9_]{2,200}\)",  # Kubernetes, make
        r"\$\((?:[a-z]{2,20} |<)[^)]{3,200}\)",  # a shell
        r"@\$[A-Z][A-Z_]{3,200}\Z",
    ),
    _TEMPLATES: (
        r"\{\{-?\s[^{}]{1,500}\}\}|\{\{\$?\.?[A-Za-z_]{2}[^{}]{0,500}\}\}",  # Go, Jinja, Mustache
        r"\{%-?\s[^%]{1,500}%\}|<%[=-]?\s[^%]{1,500}%>",
        "<no value>",  # what Go writes for a value that is missing
    ),
    _REFERENCES: (r"<path:[^<>#]{1,500}#[^<>]{1,200}>", r"<SOPS:\w{1,200}:PLACEHOLDER>"),
    _ENCRYPTED: (
        r"ENC\[(?:AES256_GCM|PKCS7|GPG|KMS),",  # SOPS, eyaml
        r"\A(?:\*\*SOPS\*\*|KipTT1BTKio=)\Z",  # the mask of `flux build`, also in base64
        r"\$ANSIBLE_VAULT;",
        r"-----BEGIN (?:AGE ENCRYPTED FILE|PGP MESSAGE)-----",
        r"\A(?:age-encryption\.org/v1|\x00GITCRYPT|EJ\[1:|vault:v[0-9]+:|U2FsdGVkX1|\{cipher\})",
    ),
}
_WHOLE: Final = {
    _VARIABLES: (
        rf"\$\{{{_NAME}\}}|\$\({_NAME}\)|\$env:{_NAME}|#\{{{_NAME}\}}#?|\(\({_NAME}\)\)",
        rf"\${_VARIABLE}|(%%?|@@?|__){_VARIABLE}\1|<{_VARIABLE}>|\{{{_VARIABLE}\}}",
    ),
    _TEMPLATES: (r"<%=.+%>",),
    _REFERENCES: (r"(?:op|(?:secret)?ref\+[a-z0-9]+)://.+", r"vault:[^\s#]+#\S+"),
    _ENCRYPTED: (
        r"ENC\([A-Za-z0-9+/=]{16,}\)",
        r"Ag[A-D][A-Za-z0-9+/]{680,}=*",
    ),  # Jasypt, kubeseal
}
_PATTERNS: Final = {
    what: re.compile("|".join([*_ANYWHERE[what], rf"\A(?:{'|'.join(_WHOLE[what])})\Z"]))
    for what in _ANYWHERE
}
_EXAMINED: Final = 8192  # characters: more than a password has, less than a picture


def is_encrypted_text(text: str) -> bool:
    """Return whether `text` is encrypted, or a mask that hides an encrypted value."""
    return describe_placeholder(text) == _ENCRYPTED


def describe_placeholder(text: str) -> str | None:
    """Say what stands in `text` instead of a value, in words that do not quote it."""
    start = text[:_EXAMINED].strip()
    return next((what for what, pattern in _PATTERNS.items() if pattern.search(start)), None)
