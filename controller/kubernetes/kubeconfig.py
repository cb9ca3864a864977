"""Loads a kubeconfig with the `kubernetes` package, whose messages may quote credentials."""

import contextlib
import logging
import math
import os
import tempfile
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Any
from urllib.parse import quote

import urllib3
import yaml
from kubernetes.client import Configuration
from kubernetes.config.kube_config import KubeConfigLoader, KubeConfigMerger

from controller.configuration.config import ConfigError, mistaken
from controller.configuration.values import MAX_FILE_BYTES
from informers.server import Server, http_url, load_certificates

_LOG = logging.getLogger("controller.cluster")


class Kubeconfig:
    """The files at `paths`, and the context that is current when they are first loaded."""

    def __init__(self, paths: str, now: Callable[[], float]) -> None:
        self._paths = paths
        self._now = now
        self._context: str | None = None
        self._warned = False

    def load(self) -> Server:
        """Read the files and their credentials, which may run a plugin. Raises ConfigError."""
        with _blame(f"{self._paths} cannot be read as a kubeconfig"):
            merger = KubeConfigMerger(os.pathsep.join(_files(self._paths)))
            # The package takes that of the last file, kubectl that of the first.
            current = (each.get("current-context") for each in merger.config_files.values())
            name = self._context = self._context or next(filter(None, current), None)
        if not name:
            advice = "Set one: kubectl config use-context NAME"
            raise _unusable(f"{self._paths} has no current context. {advice}")
        with _blame(f"{self._paths} has no context {name!r:.200}. See kubectl config get-contexts"):
            context = merger.config["contexts"].get_with_name(name)["context"]
        where = f"the context {name!r:.200} in {self._paths}"
        with _blame(f"{where} names no cluster that has a server"):
            cluster = merger.config["clusters"].get_with_name(context["cluster"])["cluster"]
            if "://" not in cluster["server"]:  # the package would load no certificates
                cluster.value["server"] = f"https://{cluster['server']}"
        if isinstance(cluster.safe_get("insecure-skip-tls-verify"), str):  # "false" would be true
            raise _unusable(f"insecure-skip-tls-verify of {where} must be true or false, unquoted")
        with _blame(f"a credential or certificate of {where} is missing or malformed"):
            user = merger.config["users"].get_with_name(context.safe_get("user"), safe=True)
            return self._load_server(merger, (user and user.safe_get("user")) or {}, where)

    def _load_server(self, merger: KubeConfigMerger, user: Mapping[str, Any], where: str) -> Server:
        settings = Configuration(proxy="")
        with contextlib.ExitStack() as stack:
            folder = None  # for inline certificates, until they are loaded
            with contextlib.suppress(OSError):  # a Pod may have nowhere to write
                folder = stack.enter_context(tempfile.TemporaryDirectory())
            logging.root.addFilter(_is_not_from_loader)
            stack.callback(logging.root.removeFilter, _is_not_from_loader)
            loader = KubeConfigLoader(
                merger.config,
                self._context,
                config_base_path=None,
                config_persister=merger.save_changes,
                temp_file_path=folder,
            )
            loader.load_and_set(settings)
            tls = load_certificates(settings)
            is_inline = bool(folder and any(Path(folder).iterdir()))
        # Not through the package's hook: in a token's last five minutes it runs the plugin for
        # every request.
        token = settings.api_key.get("BearerToken")
        expires = loader.expiry.timestamp() if hasattr(loader, "expiry") else math.inf
        if user.get("exec") and not (token or settings.cert_file):
            advice = "Check that it is installed, and run it by hand to see why"
            raise _unusable(f"{where} names a plugin (exec) that gave no credentials. {advice}")
        if not settings.verify_ssl:
            self._warn_unverified()
        try:
            url = http_url(settings.host, "https")
            proxy = http_url(settings.proxy, "http") if settings.proxy else None
        except ValueError as error:
            raise _unusable(f"{where}: {error}") from None
        return Server(
            url,
            tls=lambda: tls if is_inline else load_certificates(settings),
            server_name=str(settings.tls_server_name or "") or None,
            authorization=lambda: token,
            is_expired=lambda: self._now() >= expires,
            headers=_impersonation(user),
            proxy=proxy,
        )

    def _warn_unverified(self) -> None:
        if self._warned:
            return
        self._warned = True
        urllib3.disable_warnings(urllib3.exceptions.InsecureRequestWarning)  # one for each request
        _LOG.warning(
            "the kubeconfig says insecure-skip-tls-verify: whoever is on the way to the API server "
            "can read and change all that goes there, the token included. Name its CA instead"
        )


def _files(paths: str) -> Iterator[str]:
    """Missing and empty files are skipped, as kubectl does."""
    named = [Path(each).expanduser() for each in paths.split(os.pathsep) if each]
    if not (found := [each for each in named if each.exists()]):
        why = f"names {paths}, where no file is. Name a kubeconfig that can be used"
        raise mistaken("KUBECONFIG", why)
    for file in found:
        size = file.stat().st_size
        if size > MAX_FILE_BYTES:
            raise _unusable(f"{file} is larger than {MAX_FILE_BYTES // 2**20} MiB")
        if size or file.is_fifo():
            yield str(file)


def _impersonation(user: Mapping[str, Any]) -> dict[str, list[str]]:
    """The headers for `as` and the related fields, which the package ignores."""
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


def _is_not_from_loader(record: logging.LogRecord) -> bool:
    """The package logs what a failed plugin printed, or the user's whole entry."""
    return record.module != "kube_config"


@contextlib.contextmanager
def _blame(why: str) -> Iterator[None]:
    """Turn any error into a ConfigError that quotes nothing of it."""
    try:
        yield
    except ConfigError:
        raise
    except Exception as error:  # noqa: BLE001 - the parsers raise anything
        if isinstance(error, yaml.MarkedYAMLError) and (mark := error.problem_mark):
            why = f"{mark.name}:{mark.line + 1} is not valid YAML, or begins a second document"
            if r"'\t'" in (error.problem or ""):
                why = f"{mark.name}:{mark.line + 1} has a tab. Write spaces"
        elif isinstance(error, UnicodeError):
            why += ". Save it as UTF-8"
        elif isinstance(error, OSError) and error.strerror:
            why += f": {error.strerror}"
        raise _unusable(why) from None


def _unusable(why: str) -> ConfigError:
    return mistaken("KUBECONFIG", f"leads to no API server: {why}")
