"""An API server: the route to it and the credentials."""

import ssl
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Self

from httppool import Proxy, ReloadingContext, Route, tls_context

if TYPE_CHECKING:
    from kubernetes.client import ApiClient


@dataclass(frozen=True, slots=True)
class Server:
    """What an ApiClient knows of a server, without the 20 MiB that importing one takes."""

    route: Route
    authorization: Callable[[], str | None] = lambda: None
    """Gives that header for each request."""
    headers: Sequence[tuple[str, str]] = field(default=(), repr=False)
    is_expired: Callable[[], bool] = lambda: False
    """Whether the credentials have to be loaded again."""

    @classmethod
    def of(cls, api_client: "ApiClient | Self") -> Self:
        """The server of the `kubernetes` package's client. Raises ValueError for a SOCKS proxy."""
        if isinstance(api_client, cls):
            return api_client
        return cls(_route(api_client), _authorization(api_client), _headers(api_client))


def _route(api_client: "ApiClient") -> Route:
    settings = api_client.configuration
    # Fixed here: the package would read the environment again with each new token.
    settings.proxy = settings.proxy
    manager = api_client.rest_client.pool_manager  # it has applied no_proxy
    proxy = None
    if manager.proxy or hasattr(manager, "proxy_url"):
        proxy = Proxy(settings.proxy, settings.proxy_headers or {}, settings.proxy_ssl_context)

    def load() -> ssl.SSLContext:
        context = tls_context(settings.ssl_ca_cert, verify=settings.verify_ssl)
        if settings.assert_hostname is False:
            context.check_hostname = False
        if settings.cert_file:
            context.load_cert_chain(settings.cert_file, settings.key_file, password="")
        return context

    expected = settings.assert_hostname if isinstance(settings.assert_hostname, str) else None
    return Route(
        settings.host if "://" in settings.host else f"https://{settings.host}",
        tls=ReloadingContext(load, settings.ssl_ca_cert, settings.cert_file, settings.key_file),
        server_name=expected or settings.tls_server_name,
        proxy=proxy,
    )


def _authorization(api_client: "ApiClient") -> Callable[[], str | None]:
    read = api_client.configuration.get_api_key_with_prefix
    return lambda: read("BearerToken", alias="authorization")


def _headers(api_client: "ApiClient") -> list[tuple[str, str]]:
    return [
        (name, value)
        for name, values in api_client.default_headers.items()  # a list means several headers
        for value in ([values] if isinstance(values, str) else values)
    ]
