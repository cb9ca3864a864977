"""Chooses a server's proxy from HTTPS_PROXY, HTTP_PROXY and NO_PROXY, as kubectl does.

The cluster's `proxy-url` in the kubeconfig takes precedence. Otherwise the proxy is HTTPS_PROXY, or
HTTP_PROXY for an http:// server, unless the server is on loopback or NO_PROXY covers it. ALL_PROXY
is ignored.

urllib, requests and the `kubernetes` package each interpret these variables differently.
"""

import contextlib
import dataclasses
import ipaddress
from collections.abc import Mapping
from urllib.parse import urlsplit

from controller.configuration.config import mistaken
from informers.server import Server, http_url


def with_proxy(server: Server, environ: Mapping[str, str]) -> Server:
    """Return the server with the proxy from the environment, unless it already has a proxy.

    Raises ConfigError if the environment variable is not a usable URL.
    """
    if server.proxy or not (variable := proxy_variable(server.url.url, environ)):
        return server
    try:
        return dataclasses.replace(server, proxy=http_url(environ[variable], "http"))
    except ValueError as error:
        raise mistaken(variable, f"{error}, or add the API server to NO_PROXY") from None


def proxy_variable(server: str, environ: Mapping[str, str]) -> str | None:
    """Return the name of the environment variable with the proxy for the URL `server`, or None."""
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
    """Return whether an entry of NO_PROXY matches the host and port.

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
        # An entry such as ".example.org" matches subdomains, but not example.org itself.
        if entry.startswith((".", "*.")):
            return host.endswith(entry.removeprefix("*"))
        return bool(entry) and f".{host}".endswith(f".{entry}")
    with contextlib.suppress(ValueError):
        return address in ipaddress.ip_network(entry.strip("[]"), strict=False)
    return False
