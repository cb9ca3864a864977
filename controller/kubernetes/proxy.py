"""Which proxy the environment names for a server, by the rules of kubectl.

urllib, requests and the `kubernetes` package each read these variables in another way.
"""

import contextlib
import dataclasses
import ipaddress
from collections.abc import Mapping
from urllib.parse import urlsplit

from controller.configuration.config import mistaken
from informers.server import Server, http_url


def with_proxy(server: Server, environ: Mapping[str, str]) -> Server:
    """Return the server with the environment's proxy, unless it has its own. Raises ConfigError."""
    if server.proxy or not (variable := proxy_variable(server.url.url, environ)):
        return server
    try:
        return dataclasses.replace(server, proxy=http_url(environ[variable], "http"))
    except ValueError as error:
        raise mistaken(variable, f"{error}, or add the API server to NO_PROXY") from None


def proxy_variable(server: str, environ: Mapping[str, str]) -> str | None:
    """Return the name of the variable whose proxy applies to the URL `server`, if any."""
    url = urlsplit(server)
    host, port = url.hostname or "", url.port or (443 if url.scheme == "https" else 80)
    if host == "localhost":
        return None
    listed = environ.get("NO_PROXY") or environ.get("no_proxy") or ""
    entries = ["127.0.0.0/8", "::1", *listed.lower().split(",")]
    if any(_covers(entry.strip(), host, port) for entry in entries):
        return None
    names = f"{url.scheme.upper()}_PROXY", f"{url.scheme}_proxy"
    return next((name for name in names if environ.get(name)), None)


def _covers(entry: str, host: str, port: int) -> bool:
    """Tell whether a NO_PROXY entry covers the server.

    An entry is `*`, a network, or an address or a domain with an optional port.
    """
    if entry == "*":
        return True
    if entry.count(":") == 1 or "]:" in entry:
        entry, _, only_port = entry.rpartition(":")
        if only_port not in {"", str(port)}:
            return False
    try:
        address = ipaddress.ip_address(host)
    except ValueError:
        if entry.startswith((".", "*.")):  # subdomains only
            return host.endswith(entry.removeprefix("*"))
        return bool(entry) and f".{host}".endswith(f".{entry}")
    with contextlib.suppress(ValueError):
        return address in ipaddress.ip_network(entry.strip("[]"), strict=False)
    return False
