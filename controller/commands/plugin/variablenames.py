"""Classifies the name of a variable as a setting, a variable of a library, or a likely typo."""

import difflib
import re
from typing import Final

from controller.configuration.config import VARIABLES

SETTINGS: Final = frozenset(name.upper() for name in VARIABLES)
"""The variables that the operator reads. It reads them only in upper case."""

_PREFIX: Final = "LLDAP_"
# Python, the C library, OpenSSL and the operator's dependencies read these variables.
_OF_LIBRARIES: Final = re.compile(
    r"(HTTPS?|ALL|NO)_PROXY|(https?|all|no)_proxy"
    r"|SSL_CERT_(FILE|DIR)|(REQUESTS|CURL)_CA_BUNDLE|SSLKEYLOGFILE"
    r"|TZ|TZDIR|LANG|LANGUAGE|HOME|PATH|TMPDIR|TERM|NO_COLOR|RES_OPTIONS|LOCALDOMAIN"
    r"|(PYTHON|LC_|LD_|GLIBC_|MALLOC_|OPENSSL_|CRYPTOGRAPHY_|PROMETHEUS_|KUBERNETES_SERVICE_)\w+"
)
# The difflib similarity from which an unknown name is reported as a misspelt setting. It is lower
# than the similarity that stops the operator's start, because a finding does no harm.
_SIMILAR: Final = 0.8


def is_known(name: str) -> bool:
    """Return whether the operator or one of its libraries reads the variable."""
    return name in SETTINGS or bool(_OF_LIBRARIES.fullmatch(name))


def looks_like_setting(name: str) -> bool:
    """Return whether the name has the prefix of the operator's settings, or resembles a setting."""
    return name.startswith(_PREFIX) or bool(intended_setting(name))


def intended_setting(name: str) -> str:
    """Return the setting that an unknown name most likely stands for, or "" if none is similar.

    Only some settings begin with LLDAP_, so a missing or an extra prefix is a common mistake.
    """
    written = re.sub("[-.]", "_", name.upper())
    for candidate in (_PREFIX + written, written.removeprefix(_PREFIX)):
        if candidate in SETTINGS:
            return candidate
    return next(iter(difflib.get_close_matches(written, SETTINGS, n=1, cutoff=_SIMILAR)), "")
