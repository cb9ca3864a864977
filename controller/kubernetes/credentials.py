"""The API server and the credentials of a Pod's service account, or of a kubeconfig's context.

The `kubernetes` package is imported only to run a plugin. Everything raises ConfigError.
"""

import base64
import contextlib
import dataclasses
import datetime
import math
import ssl
import tempfile
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Final
from urllib.parse import quote

from controller.configuration.config import mistaken
from controller.kubernetes.kubeconfig import Context, Section, unusable
from controller.kubernetes.proxy import proxy_variable
from httppool import Proxy, ReloadingContext, Route, tls_context
from informers.connection import Server

SERVICE_ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")

TOKEN_FILE_SECONDS: Final = 60.0
"""The kubelet replaces a token minutes before it expires."""

MAX_TOKEN_CHARACTERS: Final = 2**20
"""An API server takes no more headers than that."""

Now = Callable[[], float]
"""Seconds since 1970."""


@dataclasses.dataclass(frozen=True, slots=True, repr=False)
class _Credentials:
    authorization: Callable[[], str | None] = lambda: None
    certificate: bytes | Path | None = None
    key: bytes | Path | None = None
    expires: float = math.inf


def service_account(environ: Mapping[str, str]) -> Context | None:
    """The Pod's service account as a context; None if none is mounted."""
    host, port = environ.get("KUBERNETES_SERVICE_HOST"), environ.get("KUBERNETES_SERVICE_PORT")
    if not (host and port and (SERVICE_ACCOUNT / "token").is_file()):
        return None
    server = f"https://[{host}]:{port}" if ":" in host else f"https://{host}:{port}"
    fields = {"server": server, "certificate-authority": "ca.crt", "tokenFile": "token"}
    section = Section("the Pod's service account", SERVICE_ACCOUNT, fields)
    return Context("", "", section, section)


def load_server(context: Context, environ: Mapping[str, str], now: Now) -> Server:
    """Load certificates and token, which may run a plugin."""
    credentials = _credentials(context, now)
    return Server(
        _route(context, credentials, environ),
        credentials.authorization,
        _impersonation(context.user),
        is_expired=lambda: now() >= credentials.expires,
    )


def _route(context: Context, credentials: _Credentials, environ: Mapping[str, str]) -> Route:
    cluster, variable = context.cluster, None
    url, proxy = _with_scheme("https", cluster.get("server", str)), cluster.get("proxy-url", str)
    tls = _tls(context, credentials) if url.lower().startswith("https") else tls_context
    name = cluster.get("tls-server-name", str)
    try:
        direct = Route(url, tls=tls, server_name=name)
        if not proxy and (variable := proxy_variable(url, environ)):
            proxy = environ[variable]
        if not proxy:
            return direct
        return Route(url, tls=tls, server_name=name, proxy=Proxy(_with_scheme("http", proxy)))
    except ValueError as error:
        if variable:
            raise mistaken(variable, f"{error}, or add the API server to NO_PROXY") from None
        raise unusable(f"{cluster.where}: {error}") from None


def _with_scheme(scheme: str, url: str) -> str:
    return url if "://" in url else f"{scheme}://{url}"


def _tls(context: Context, credentials: _Credentials) -> Callable[[], ssl.SSLContext]:
    ca = context.cluster.data_or_file("certificate-authority")
    verify = not context.cluster.get("insecure-skip-tls-verify", bool)
    own = [each for each in (credentials.certificate, credentials.key) if each]

    def load() -> ssl.SSLContext:
        try:
            if isinstance(ca, bytes):  # never empty, which would mean the system's CAs
                loaded = tls_context(ca_data=ca.decode("ascii", "ignore") + "\n", verify=verify)
            else:
                loaded = tls_context(ca, verify=verify)
        except OSError:
            where = context.cluster.where
            raise OSError(f"certificate-authority of {where} is no certificate in PEM") from None
        if own:
            _load_client_certificate(loaded, own, context.user)
        return loaded

    tls = ReloadingContext(load, *(each for each in (ca, *own) if isinstance(each, Path)))
    try:
        tls()
    except OSError as error:
        raise unusable(str(error)) from None
    return tls


def _load_client_certificate(tls: ssl.SSLContext, pair: list[bytes | Path], user: Section) -> None:
    with contextlib.ExitStack() as stack:

        def as_file(pem: bytes | Path) -> Path:  # ssl takes files only
            if isinstance(pem, Path):
                return pem
            file = stack.enter_context(tempfile.NamedTemporaryFile(buffering=0))
            file.write(pem)
            return Path(file.name)

        try:
            tls.load_cert_chain(as_file(pair[0]), as_file(pair[-1]), password="")
        except ssl.SSLError:
            why = "are no matching pair in PEM without a passphrase"
            raise OSError(f"client certificate and key of {user.where} {why}") from None


def _credentials(context: Context, now: Now) -> _Credentials:
    user = context.user
    certificate, key = user.data_or_file("client-certificate"), user.data_or_file("client-key")
    header = None
    if user.get("auth-provider", dict):
        return _Credentials(_auth_provider(context), certificate, key)
    if token := user.get("token", str):
        header = f"Bearer {token}"
    elif file := user.file("tokenFile"):
        return _Credentials(_TokenFile(file, now), certificate, key)
    elif user.get("exec", dict):
        return _run_plugin(context, _Credentials(certificate=certificate, key=key))
    elif name := user.get("username", str):
        account = f"{name}:{user.get('password', str)}".encode(errors="replace")
        header = f"Basic {base64.b64encode(account).decode()}"
    return _Credentials(lambda: header, certificate, key)


class _TokenFile:
    """Gives the header for the token that the file had at most a minute ago."""

    def __init__(self, path: Path, now: Now) -> None:
        self._path = path
        self._now = now
        self._token = ""
        self._read_at = -math.inf

    def __call__(self) -> str | None:
        if not self._token or abs(self._now() - self._read_at) >= TOKEN_FILE_SECONDS:
            self._read_at = self._now()
            # While the file is replaced, the last token is the best there is.
            with contextlib.suppress(OSError), self._path.open(encoding="utf-8-sig") as file:
                self._token = file.read(MAX_TOKEN_CHARACTERS).strip() or self._token
        return f"Bearer {self._token}" if self._token else None


def _run_plugin(context: Context, static: _Credentials) -> _Credentials:
    """The package's loader would run it for every request in a token's last five minutes."""
    from kubernetes.config import exec_provider, kube_config  # noqa: PLC0415 - see above

    user = context.user
    plugin = kube_config.ConfigNode("exec", user.fields["exec"])
    cluster = kube_config.ConfigNode("cluster", dict(context.cluster.fields))
    advice = "Run it by hand to see why"
    try:
        status = exec_provider.ExecProvider(plugin, str(user.folder), cluster).run()
        token, expiry = status.get("token"), status.get("expirationTimestamp")
        certificate, key = status.get("clientCertificateData"), status.get("clientKeyData")
        if token or certificate:
            return _Credentials(
                lambda: f"Bearer {token}" if token else None,
                certificate.encode() if certificate else static.certificate,
                key.encode() if certificate else static.key,
                datetime.datetime.fromisoformat(expiry).timestamp() if expiry else math.inf,
            )
    except FileNotFoundError:
        advice = "Its command is not installed, or not on PATH"
    except Exception:  # noqa: BLE001, S110 - the message may quote what the plugin printed
        pass
    if static.certificate:
        return static
    raise unusable(f"{user.where} names a plugin (exec) that gave no credentials. {advice}")


def _auth_provider(context: Context) -> Callable[[], str | None]:
    """The package renews the token, and writes it back into the kubeconfig."""
    from kubernetes import client, config  # noqa: PLC0415 - see above

    settings = client.Configuration(proxy="")
    try:
        config.load_kube_config(context.paths, context.name, client_configuration=settings)
    except Exception:  # noqa: BLE001 - the message may quote a token
        why = f"the auth-provider of {context.user.where} gave no token. Log in with kubectl first"
        raise unusable(why) from None
    return lambda: settings.get_api_key_with_prefix("BearerToken")


def _impersonation(user: Section) -> list[tuple[str, str]]:
    headers = [
        ("Impersonate-User", user.get("as", str)),
        ("Impersonate-Uid", user.get("as-uid", str)),
        *(("Impersonate-Group", group) for group in user.get("as-groups", list)),
    ]
    extra = dataclasses.replace(user, fields=user.get("as-user-extra", dict))
    for name in extra.fields:
        header = f"Impersonate-Extra-{quote(str(name).lower(), safe='')}"
        headers += [(header, value) for value in extra.get(name, list)]
    if not all(isinstance(value, str) for _, value in headers):
        raise unusable(f"as-groups and as-user-extra of {user.where} must list texts")
    return [(name, value) for name, value in headers if value]
