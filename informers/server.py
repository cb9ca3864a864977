"""An API server: its address, proxy, certificates and credentials."""

import contextlib
import ssl
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Self

from urllib3.util import Url, parse_url

if TYPE_CHECKING:
    from kubernetes.client import ApiClient, Configuration


def tls_context(ca_file: str | None = None) -> ssl.SSLContext:
    """Trust that CA, or what the system trusts. OSError if it is no CA bundle."""
    context = ssl.create_default_context(cafile=ca_file)
    # Python 3.13 sets this flag; many clusters' certificates do not pass it.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    return context


def load_certificates(settings: "Configuration") -> ssl.SSLContext:
    """The TLS context for the settings of the `kubernetes` package. Raises OSError."""
    context = tls_context(settings.ssl_ca_cert)
    context.check_hostname = settings.verify_ssl and settings.assert_hostname is not False
    if not settings.verify_ssl:
        context.verify_mode = ssl.CERT_NONE
    if settings.cert_file:
        context.load_cert_chain(settings.cert_file, settings.key_file, password="")
    return context


def http_url(url: str, default_scheme: str) -> Url:
    """The URL of a server or proxy. Raises ValueError, which does not quote its password."""
    if url.lower().startswith("socks") and "://" in url:
        raise ValueError("a SOCKS proxy is not supported; name an HTTP proxy")
    with contextlib.suppress(ValueError):
        parsed = parse_url(url if "://" in url else f"{default_scheme}://{url}")
        if parsed.scheme in {"http", "https"} and parsed.host:
            return parsed
    raise ValueError("a URL must be http:// or https:// with a host and a valid port")


@dataclass(frozen=True, slots=True, repr=False)
class Server:
    """What an ApiClient knows of a server, without the memory that importing one takes."""

    url: Url
    tls: Callable[[], ssl.SSLContext] = tls_context
    """Asked for each connection. If it raises OSError, the last context stays in use."""
    server_name: str | None = None
    authorization: Callable[[], str | None] = lambda: None
    """Gives that header for each request."""
    is_expired: Callable[[], bool] = lambda: False
    """Whether the credentials have to be loaded again."""
    headers: Mapping[str, str | Sequence[str]] = field(default_factory=dict)
    proxy: Url | None = None
    proxy_headers: Mapping[str, str] = field(default_factory=dict)
    proxy_tls: ssl.SSLContext | None = None

    @classmethod
    def of(cls, api_client: "ApiClient | Self") -> Self:
        """The server of the `kubernetes` package's client. Raises ValueError for a SOCKS proxy."""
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
            tls=lambda: load_certificates(settings),
            server_name=expected or settings.tls_server_name,
            authorization=lambda: settings.get_api_key_with_prefix("BearerToken", "authorization"),
            headers=api_client.default_headers,
            proxy=http_url(settings.proxy, "http") if is_proxied else None,
            proxy_headers=settings.proxy_headers or {},
            proxy_tls=settings.proxy_ssl_context,
        )
