"""The Pod's service account.

`load_incluster_config` would import all of the `kubernetes` package, and pydantic, for two files.
"""

import contextlib
import math
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Final

from controller.configuration.config import mistaken
from informers.server import Server, http_url, tls_context

SERVICE_ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")

TOKEN_FILE_SECONDS: Final = 60.0
"""The kubelet replaces a token minutes before it expires."""


def load_service_account(environ: Mapping[str, str], now: Callable[[], float]) -> Server | None:
    """The Pod's API server; None if no service account is mounted. Raises ConfigError."""
    host, port = environ.get("KUBERNETES_SERVICE_HOST"), environ.get("KUBERNETES_SERVICE_PORT")
    token, ca = SERVICE_ACCOUNT / "token", SERVICE_ACCOUNT / "ca.crt"
    if not (host and port and token.is_file() and ca.is_file()):
        return None
    try:
        url = http_url(f"[{host}]:{port}" if ":" in host else f"{host}:{port}", "https")
    except ValueError as error:
        raise mistaken("KUBERNETES_SERVICE_HOST", str(error)) from None
    return Server(url, tls=lambda: tls_context(str(ca)), authorization=_TokenFile(token, now))


class _TokenFile:
    """Gives the header for the token that the file had at most a minute ago."""

    def __init__(self, path: Path, now: Callable[[], float]) -> None:
        self._path = path
        self._now = now
        self._token = ""
        self._read_at = -math.inf

    def __call__(self) -> str | None:
        if not self._token or abs(self._now() - self._read_at) >= TOKEN_FILE_SECONDS:
            self._read_at = self._now()
            # While the file is replaced, the last token is the best there is.
            with contextlib.suppress(OSError):
                self._token = self._path.read_text(encoding="utf-8").strip() or self._token
        return f"Bearer {self._token}" if self._token else None
