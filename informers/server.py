"""An API server: its address, proxy, certificates and credentials."""

import contextlib
import functools
import hashlib
import ssl
import threading
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Self

from urllib3.util import Url, parse_url

if TYPE_CHECKING:
    from kubernetes.client import ApiClient, Configuration


def tls_context(ca_file: str | None = None) -> ssl.SSLContext:
    """Build a context that trusts `ca_file`, or else the system's CAs. Raises OSError."""
    context = ssl.create_default_context(cafile=ca_file)
    # Python 3.13 sets this flag; many clusters' certificates do not pass it.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    # As in kubectl and Python 3.13, the CA may be an intermediate one.
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    return context


def load_certificates(settings: "Configuration") -> ssl.SSLContext:
    """Build the TLS context for the settings of the `kubernetes` package. Raises OSError."""
    if settings.verify_ssl:
        context = tls_context(settings.ssl_ca_cert)
        context.check_hostname = settings.assert_hostname is not False
    else:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # it needs no trust store
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    if settings.cert_file:
        context.load_cert_chain(settings.cert_file, settings.key_file, password="")
    return context


class TlsContexts:
    """Builds a TLS context once, and again only when its files change. It is thread-safe.

    Loading the system's trust store takes much CPU time and memory, so connections share a context.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._last: tuple[object, ssl.SSLContext] | None = None

    def get(self, settings: "Configuration") -> ssl.SSLContext:
        """Return the context for the settings of the `kubernetes` package. Raises OSError."""
        authorities = settings.ssl_ca_cert or ssl.get_default_verify_paths().cafile
        files = authorities, settings.cert_file, settings.key_file
        with self._lock:
            # Contents are compared, because inline certificates get new files at each login.
            digests = [each and hashlib.sha256(Path(each).read_bytes()).digest() for each in files]
            key = digests, settings.verify_ssl, settings.assert_hostname
            if self._last is None or self._last[0] != key:
                self._last = key, load_certificates(settings)
            return self._last[1]


def http_url(url: str, default_scheme: str) -> Url:
    """Parse the URL of a server or proxy. Raises ValueError, which does not quote its password."""
    if url.lower().startswith("socks") and "://" in url:
        raise ValueError("a SOCKS proxy is not supported; name an HTTP proxy")
    with contextlib.suppress(ValueError):
        parsed = parse_url(url if "://" in url else f"{default_scheme}://{url}")
        if parsed.scheme in {"http", "https"} and parsed.host:
            return parsed
    raise ValueError("a URL must be http:// or https:// with a host and a valid port")


@dataclass(frozen=True, slots=True, repr=False)
class Server:
    """Holds what a transport needs to reach a server: its address, TLS and credentials."""

    url: Url
    tls: Callable[[], ssl.SSLContext] = field(default_factory=lambda: functools.cache(tls_context))
    """It is called for each connection. If it raises OSError, the last context stays in use."""
    server_name: str | None = None
    authorization: Callable[[], str | None] = lambda: None
    """It returns the Authorization header for each request."""
    is_expired: Callable[[], bool] = lambda: False
    """It tells whether the credentials have to be loaded again."""
    headers: Mapping[str, str | Sequence[str]] = field(default_factory=dict)
    proxy: Url | None = None
    proxy_headers: Mapping[str, str] = field(default_factory=dict)
    proxy_tls: ssl.SSLContext | None = None

    @classmethod
    def of(cls, api_client: "ApiClient | Self") -> Self:
        """Describe the server of an ApiClient. Raises ValueError for a SOCKS proxy."""
        return api_client if isinstance(api_client, cls) else cls._of_client(api_client)

    @classmethod
    def _of_client(cls, api_client: "ApiClient") -> Self:
        settings = api_client.configuration
        # Fixed here: the package would read the environment again with each new token.
        settings.proxy = settings.proxy
        manager = api_client.rest_client.pool_manager  # it has applied no_proxy
        is_proxied = manager.proxy or hasattr(manager, "proxy_url")
        expected = settings.assert_hostname if isinstance(settings.assert_hostname, str) else None
        return cls(
            http_url(settings.host, "https"),
            tls=functools.partial(TlsContexts().get, settings),
            server_name=expected or settings.tls_server_name,
            authorization=lambda: settings.get_api_key_with_prefix("BearerToken", "authorization"),
            headers=api_client.default_headers,
            proxy=http_url(settings.proxy, "http") if is_proxied else None,
            proxy_headers=settings.proxy_headers or {},
            proxy_tls=settings.proxy_ssl_context,
        )
