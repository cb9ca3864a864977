"""Loads a kubeconfig with the `kubernetes` package, and makes it behave as kubectl does.

If KUBECONFIG lists several files, the first file that sets a value wins. No credentials are sent to
an http:// server, and a warning says so. `tokenFile` takes precedence over `token`. An `exec`
plugin is run only for a user without a token, a password or a client certificate. Credentials that
expire, or that the API server refuses, are read again from the same context.

The package's error messages may contain credentials, so this module replaces them with its own.
"""

import contextlib
import logging
import math
import os
import tempfile
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any
from urllib.parse import quote

import urllib3
import yaml
from kubernetes.client import Configuration
from kubernetes.config.kube_config import ConfigNode, KubeConfigLoader, KubeConfigMerger
from urllib3.exceptions import InsecureRequestWarning
from urllib3.util import Url

from controller.configuration.config import ConfigError, mistaken
from controller.configuration.values import MAX_FILE_BYTES, exists
from controller.kubernetes.context import Context
from controller.kubernetes.execplugin import cluster_info, run_plugin
from informers.server import Server, TlsContexts, http_url

_LOG = logging.getLogger("controller.cluster")


class _Merger(KubeConfigMerger):  # type: ignore[misc]
    """Merges kubeconfig files, and skips empty files and YAML documents as kubectl does."""

    def load_config(self, path: str) -> None:
        with Path(path).open(encoding="utf-8") as file:
            config, *more = [each for each in yaml.safe_load_all(file) if each] or [{}]
        if more:
            raise _unusable(f"{path} has a second document. Put that into a file of its own")
        self.config_files[path] = config
        lists: dict[str, dict[str, ConfigNode]] = {"clusters": {}, "contexts": {}, "users": {}}
        for source, content in self.config_files.items():
            for part, found in lists.items():
                for each in content.get(part) or ():
                    found.setdefault(each["name"], ConfigNode(part, each, source))
        merged = {part: list(found.values()) for part, found in lists.items()}
        self.config_merged = ConfigNode(path, merged, path)


class Kubeconfig:
    """Loads the API server's address and credentials from the kubeconfig files at `paths`.

    Without `context`, it uses the current-context of the first read, even if the files change
    later.
    """

    def __init__(self, paths: str, now: Callable[[], float], context: str | None = None) -> None:
        self._paths = paths
        self._now = now
        self._context = context
        self._contexts = TlsContexts()
        self._warned: set[str] = set()

    def context(self) -> Context:
        """Return the context's name and namespace, without loading credentials.

        Raises ConfigError if the kubeconfig cannot be read or lacks the context.
        """
        _, name, context = self._read()
        return Context(name, str(context.safe_get("namespace") or "") or None)

    def _read(self) -> tuple[KubeConfigMerger, str, ConfigNode]:
        with _blame(f"{self._paths} cannot be read as a kubeconfig"):
            merger = _Merger(os.pathsep.join(_files(self._paths)))
            current = (each.get("current-context") for each in merger.config_files.values())
            name = self._context = self._context or next(filter(None, current), None)
        if not name:
            advice = "Set one: `kubectl config use-context NAME`"
            raise _unusable(f"{self._paths} has no current context. {advice}")
        advice = "See `kubectl config get-contexts`"
        with _blame(f"{self._paths} has no context {name!r:.200}. {advice}"):
            context = merger.config["contexts"].get_with_name(name)["context"]
            if not isinstance(context.value, dict):
                raise TypeError
        return merger, str(name), context

    def load(self) -> Server:
        """Read the kubeconfig, and return the API server's address and credentials.

        This may run a credential plugin. Raises ConfigError if the kubeconfig cannot be used.
        """
        merger, name, context = self._read()
        where = f"the context {name!r:.200} in {self._paths}"
        with _blame(f"{where} names no cluster that has a server"):
            cluster = merger.config["clusters"].get_with_name(context["cluster"])["cluster"]
            address = str(cluster["server"])
        try:
            url = http_url(address, "https")
        except ValueError as error:
            raise _unusable(f"{where}: {error}") from None
        # The `kubernetes` package loads certificates only if the address begins with "https", so
        # give it the normalized URL.
        if not address.startswith(f"{url.scheme}://"):
            cluster.value["server"] = url.url
        # Reject a quoted value, because the `kubernetes` package treats the string "false" as true.
        if isinstance(cluster.safe_get("insecure-skip-tls-verify"), str):
            raise _unusable(f"insecure-skip-tls-verify of {where} must be true or false, unquoted")
        with _blame(f"a credential or certificate of {where} is missing or malformed"):
            entry = merger.config["users"].get_with_name(context.safe_get("user"), safe=True)
            user = entry["user"] if entry and entry.safe_get("user") else ConfigNode("user", {})
            headers = _impersonation(user.value)
            _drop_empty_fields(cluster, user)
            for field in ("client-certificate", "client-key"):
                # The `kubernetes` package would resolve a relative path against the file that
                # defines the cluster. If the user is defined in another file, resolve the path
                # against that file instead.
                if field in user and user.path != cluster.path:
                    user.value[field] = str(Path(user.path).absolute().parent / user[field])
            if url.scheme == "http":
                self._withhold_credentials(user, where)
            expires = _choose_credentials(user, cluster, where)
            return replace(self._load_server(merger, url, expires, where), headers=headers)

    def _withhold_credentials(self, user: ConfigNode, where: str) -> None:
        """Remove the user's credentials, because the API server's URL is http:// and has no TLS.

        Like kubectl, the operator then sends no credentials and runs no credential plugin.
        """
        if any(
            name in user for name in ("token", "tokenFile", "exec", "auth-provider", "password")
        ):
            self._warn_once(
                f"{where} names an http:// server, so its credentials are not sent: anybody on "
                "the way could read them. Use the server's https:// URL"
            )
        user.value.clear()

    def _load_server(
        self, merger: KubeConfigMerger, url: Url, expires: float, where: str
    ) -> Server:
        settings = Configuration(proxy="")
        with contextlib.ExitStack() as stack:
            # The `kubernetes` package writes inline certificates to files. Use a temporary folder,
            # so that those files are deleted as soon as the certificates are loaded.
            folder = None
            # Go on without a temporary folder if the file system is read-only, as it may be in a
            # Pod.
            with contextlib.suppress(OSError):
                folder = stack.enter_context(tempfile.TemporaryDirectory())
            loader = KubeConfigLoader(
                merger.config,
                self._context,
                config_base_path=None,
                config_persister=merger.save_changes,
                temp_file_path=folder,
            )
            loader.load_and_set(settings)
            tls = self._contexts.get(settings) if url.scheme == "https" else None
            inline = tls if folder and any(Path(folder).iterdir()) else None
        # Read the token once, and do not use the refresh hook of the `kubernetes` package. During a
        # token's last five minutes, that hook could renew it for every request.
        token = settings.api_key.get("BearerToken")
        if hasattr(loader, "expiry"):
            expires = loader.expiry.timestamp()
        if not settings.verify_ssl:
            # urllib3 would print a warning for every request, so log a single warning instead.
            urllib3.disable_warnings(InsecureRequestWarning)
            self._warn_once(
                "the kubeconfig says insecure-skip-tls-verify: whoever is on the way to the API "
                "server can read and change all that goes there, the token included. Name its CA "
                "instead"
            )
        try:
            proxy = http_url(settings.proxy, "http") if settings.proxy else None
        except ValueError as error:
            raise _unusable(f"{where}: {error}") from None
        return Server(
            url,
            tls=lambda: inline or self._contexts.get(settings),
            server_name=str(settings.tls_server_name or "") or None,
            authorization=lambda: token,
            is_expired=lambda: self._now() >= expires,
            proxy=proxy,
        )

    def _warn_once(self, warning: str) -> None:
        if warning not in self._warned:
            self._warned.add(warning)
            _LOG.warning("%s", warning)


def _drop_empty_fields(*nodes: ConfigNode) -> None:
    """Remove empty fields from kubeconfig entries.

    kubectl treats an empty field as absent, but the `kubernetes` package treats it as set.
    """
    for node in nodes:
        for name in [name for name, value in node.value.items() if value in ("", None)]:
            del node.value[name]


def _choose_credentials(user: ConfigNode, cluster: ConfigNode, where: str) -> float:
    """Reduce the kubeconfig's `user` to the credentials that kubectl would use.

    This runs the credential plugin if the user has no other credentials. Return the expiry of the
    plugin's credentials in Unix time, or infinity in any other case.
    """
    # Leave a user with an auth-provider unchanged, because the `kubernetes` package writes that
    # user back to the kubeconfig file when it refreshes the token.
    if "auth-provider" in user:
        return math.inf
    if "tokenFile" in user and "token" in user:
        # Prefer tokenFile, but keep the inline token if that file is empty or cannot be read.
        with contextlib.suppress(OSError):
            if (Path(user.path).parent / user["tokenFile"]).read_bytes().strip():
                del user.value["token"]
    has_certificate = all(
        name in user or f"{name}-data" in user for name in ("client-certificate", "client-key")
    )
    has_other = has_certificate or any(name in user for name in ("token", "tokenFile", "username"))
    if "exec" not in user or has_other:
        user.value.pop("exec", None)
        return math.inf
    # Read the CA file outside the `try` block, because its absence is not the plugin's fault.
    info = cluster_info(cluster)
    try:
        credential = run_plugin(user, info)
    except Exception as error:  # noqa: BLE001 - Any error's text may contain a credential.
        plugin = user["exec"].value
        # Name only the program, because the plugin's arguments may be secret. Also cut off flags
        # that were written into `command` instead of `args`.
        program = repr(str(plugin.get("command")).partition(" -")[0])
        advice = f"Run {program:.200} by hand to see why"
        if isinstance(error, FileNotFoundError):
            words = str(plugin.get("installHint") or "").split()
            hint = " ".join(filter(str.isprintable, words))
            advice = f"{program:.200} was not found. {hint[:1000] or 'Install it'}"
        why = f"{where} names a plugin (exec) that gave no credentials. {advice}"
        raise _unusable(why) from None
    del user.value["exec"]
    user.value.update(credential.fields)
    return credential.expires


def _files(paths: str) -> Iterator[str]:
    """Yield the kubeconfig files in `paths`, skipping missing and empty ones as kubectl does."""
    named = [Path(each).expanduser() for each in paths.split(os.pathsep) if each]
    if not (found := [each for each in named if exists(each)]):
        why = f"names {paths}, where no file is. Name a kubeconfig that can be used"
        raise mistaken("KUBECONFIG", why)
    for file in found:
        size = file.stat().st_size
        if size > MAX_FILE_BYTES:
            raise _unusable(f"{file} is larger than {MAX_FILE_BYTES // 2**20} MiB")
        if size or file.is_fifo():
            yield str(file)


def _impersonation(user: Mapping[str, Any]) -> dict[str, list[str]]:
    """Return the Impersonate-* headers for the kubeconfig fields `as`, `as-groups` and so on.

    The `kubernetes` package ignores these fields.
    """
    headers = {
        "Impersonate-User": [user.get("as")],
        "Impersonate-Uid": [user.get("as-uid")],
        "Impersonate-Group": user.get("as-groups") or [],
    }
    for name, values in (user.get("as-user-extra") or {}).items():
        headers[f"Impersonate-Extra-{quote(name.lower(), safe='')}"] = values
    if not all(isinstance(values, list) for values in headers.values()):
        raise _unusable("as-groups and the entries of as-user-extra must be lists")
    return {name: [str(each) for each in values if each] for name, values in headers.items()}


@contextlib.contextmanager
def _blame(why: str) -> Iterator[None]:
    """Replace an exception in the block with a ConfigError that has the explanation `why`.

    The original message is left out, because it may contain credentials from the kubeconfig. A YAML
    error is explained by its file and line instead. A ConfigError is raised unchanged.
    """
    try:
        yield
    except ConfigError:
        raise
    except Exception as error:  # noqa: BLE001 - The parsers can raise any type of exception.
        if isinstance(error, yaml.MarkedYAMLError) and (mark := error.problem_mark):
            why = f"{mark.name}:{mark.line + 1} is not valid YAML"
            if r"'\t'" in (error.problem or ""):
                why = f"{mark.name}:{mark.line + 1} has a tab. Write spaces"
        elif isinstance(error, UnicodeError):
            why += ". Save it as UTF-8"
        elif isinstance(error, OSError) and error.strerror:
            why += f": {error.strerror}"
        raise _unusable(why) from None


def _unusable(why: str) -> ConfigError:
    return mistaken("KUBECONFIG", f"leads to no API server: {why}")
