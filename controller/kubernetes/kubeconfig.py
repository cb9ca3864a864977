"""Reads kubeconfig files as kubectl merges them. A mistake is named; no credential is quoted."""

import base64
import contextlib
import json
import os
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final, NamedTuple, TypeVar

from controller.configuration.config import ConfigError, mistaken

MAX_BYTES: Final = 8 * 2**20

_T = TypeVar("_T")
_TYPES: Final = {str: "a text", bool: "true or false", list: "a list", dict: "a mapping"}


def unusable(why: str) -> ConfigError:
    """The error for a kubeconfig that cannot be used."""
    return mistaken("KUBECONFIG", f"leads to no API server: {why}")


@dataclass(frozen=True, slots=True)
class Section:
    """A mapping in a kubeconfig, such as one user. All methods raise ConfigError."""

    where: str
    folder: Path
    fields: dict[str, Any] = field(repr=False)

    def get(self, name: str, kind: type[_T]) -> _T:
        """A field of that type; an empty one if it is not set."""
        value = self.fields.get(name)
        if value is not None and not isinstance(value, kind):
            raise unusable(f"{name} of {self.where} must be {_TYPES[kind]}")
        return kind() if value is None else value

    def file(self, name: str) -> Path | None:
        """The file that a field names, beside the kubeconfig unless it is absolute."""
        if not (value := self.get(name, str)):
            return None
        # A key that was pasted into the wrong field must not be quoted.
        if "\0" in value or not os.access(self.folder / value, os.R_OK):
            raise unusable(f"{name} of {self.where} names no file that can be read")
        return self.folder / value

    def data_or_file(self, name: str) -> bytes | Path | None:
        """The content of the field `name`-data, else the file that `name` names."""
        try:
            data = base64.b64decode(self.get(f"{name}-data", str))
        except ValueError:
            raise unusable(f"{name}-data of {self.where} is not base64") from None
        return data or self.file(name)


class Context(NamedTuple):
    """A context of the kubeconfig at `paths`."""

    paths: str
    name: str
    cluster: Section
    user: Section


def read_context(paths: str, name: str | None = None) -> Context:
    """That context, or the current one. Of several files the first that sets something counts."""
    named = [os.path.expanduser(each) for each in paths.split(os.pathsep)]  # noqa: PTH111 - Path raises
    files = [_read(Path(each)) for each in named if os.access(each, os.F_OK)]
    if not files:
        why = f"names {paths}, where no file is. Name a kubeconfig that can be used"
        raise mistaken("KUBECONFIG", why)
    name = name or next(filter(None, (each.get("current-context", str) for each in files)), None)
    if not name:
        raise unusable(f"{paths} has no current context. Set one: kubectl config use-context NAME")
    context = _find(files, "context", name)
    if context is None:
        raise unusable(f"{paths} has no context {name!r:.200}. See kubectl config get-contexts")
    cluster = _find(files, "cluster", context.get("cluster", str))
    if cluster is None or not cluster.get("server", str):
        raise unusable(f"{context.where} names no cluster that has a server")
    user = _find(files, "user", context.get("user", str))
    return Context(paths, name, cluster, user or Section(context.where, context.folder, {}))


def _find(files: list[Section], kind: str, name: str) -> Section | None:
    for file in files:
        for entry in file.get(f"{kind}s", list):
            if isinstance(entry, dict) and entry.get("name") == name:
                where = f"the {kind} {name!r:.200} in {file.where}"
                return Section(
                    where, file.folder, Section(where, file.folder, entry).get(kind, dict)
                )
    return None


def _read(path: Path) -> Section:
    try:
        with path.open("rb") as file:
            content = file.read(MAX_BYTES + 1)
    except OSError as error:
        raise unusable(f"{path} cannot be read: {error.strerror}") from None
    if len(content) > MAX_BYTES:
        raise unusable(f"{path} is larger than {MAX_BYTES // 2**20} MiB")
    found = _parse(path, content) or {}
    if not isinstance(found, dict):
        raise unusable(f"{path} is no kubeconfig: it must have clusters, users and contexts")
    return Section(str(path), path.absolute().parent, found)


def _parse(path: Path, content: bytes) -> object:
    with contextlib.suppress(ValueError, RecursionError):
        return json.loads(content)  # may be indented with tabs, which PyYAML refuses
    import yaml  # noqa: PLC0415 - a Pod has no kubeconfig

    try:
        return next(yaml.safe_load_all(content), None)
    except yaml.MarkedYAMLError as error:
        line = error.problem_mark.line + 1 if error.problem_mark else 1
        is_tab = r"'\t'" in (error.problem or "")
        why = f"{path}:{line} " + ("has a tab. Write spaces" if is_tab else "is not valid YAML")
    except yaml.YAMLError:
        why = f"{path} is no text in UTF-8 or UTF-16. Save it as UTF-8"
    except (ValueError, LookupError, AttributeError, RecursionError):
        why = f"{path} has a value that YAML cannot read, or is nested too deeply"
    raise unusable(why)
