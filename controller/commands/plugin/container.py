"""Resolves the variables, flags and mounted files of the operator's container like the kubelet."""

import base64
import re
from collections.abc import Iterator
from itertools import pairwise
from pathlib import PurePosixPath

from controller.commands.plugin.reader import DiscoveryError, NotAllowedError, Reader
from controller.configuration.config import VARIABLES, flag_of
from informers import Object

_REFERENCE = re.compile(r"\$\$|\$\(([^)]+)\)")
_RESOURCES = {"configMap": "configmaps", "secret": "secrets"}


class _OnlyInPodError(DiscoveryError):
    """A variable takes its value from a field of the Pod, so the Deployment does not show it."""


class Container:
    """The settings and files of the operator's container, resolved from its Deployment.

    ConfigMaps and Secrets are read on demand, and only from the Deployment's namespace. A path is
    looked up in the container's volumes, never on the local machine. Methods raise DiscoveryError.
    """

    def __init__(self, deployment: Object, reader: Reader) -> None:
        self._namespace = deployment["metadata"]["namespace"]
        self._pod = deployment["spec"]["template"]["spec"]
        containers = self._pod["containers"]
        self._spec = next((c for c in containers if c["name"] == "operator"), containers[0])
        self._env = self._spec.get("env", [])
        self._words = [*self._spec.get("command", []), *self._spec.get("args", [])]
        self._reader = reader

    @property
    def image(self) -> str:
        """The name of the container's image."""
        return str(self._spec.get("image", ""))

    def setting(self, field: str) -> str:
        """Return a setting from the container's flags or else its environment, or "" if unset."""
        return self.flag(field) or self.variable(field)

    def flag(self, field: str) -> str:
        """Return a setting from the container's flags, or "" if there is no such flag."""
        flag = flag_of(field)
        found = ""
        for before, word in pairwise(["", *self._words]):
            if before == flag or word.startswith(f"{flag}="):
                found = self._expand(word.removeprefix(f"{flag}="), self._env)
        return found

    def variable(self, field: str) -> str:
        """Return a setting from the container's environment, or "" if it is not set there."""
        return self._variable(field.upper(), self._env) or ""

    def is_set_by_pod(self, field: str) -> bool:
        """Return whether a setting needs a value that only a Pod knows, such as its IP address."""
        try:
            self.setting(field)
        except _OnlyInPodError:
            return True
        return False

    def variable_names(self) -> set[str]:
        """Return the names of the variables from `env`, and from the ConfigMaps of `envFrom`.

        The keys of a Secret are left out, because the Secret may also serve lldap itself.
        """
        return {each["name"] for each in self._env} | {
            each.get("prefix", "") + key
            for each in self._spec.get("envFrom", [])
            if "configMapRef" in each
            for key in self._data("configMap", each["configMapRef"])
        }

    def config_maps(self) -> list[str]:
        """Return the names of the ConfigMaps in `envFrom`. The values of a later one win."""
        sources = self._spec.get("envFrom", [])
        return [_name(each["configMapRef"]) for each in sources if "configMapRef" in each]

    def read_config_map(self, name: str) -> dict[str, str] | None:
        """Return the data of a ConfigMap in the Deployment's namespace, or None if it is absent."""
        obj = self._reader.get("configmaps", name, self._namespace)
        return None if obj is None else obj.get("data", {})

    def refers_to(self, name: str) -> bool:
        """Return whether a flag or a variable contains `$(name)`."""
        texts = [*self._words, *(each.get("value", "") for each in self._env)]
        return any(f"$({name})" in text for text in texts)

    def variable_sources(self) -> list[Object]:
        """Return the existing ConfigMaps and Secrets from which the container takes settings."""
        settings = [each for each in self._env if each["name"].lower() in VARIABLES]
        holders = [*self._spec.get("envFrom", []), *(e.get("valueFrom") or {} for e in settings)]
        names = {
            (resource, _name(source))
            for holder in holders
            for kind, resource in _RESOURCES.items()
            if (source := holder.get(f"{kind}Ref") or holder.get(f"{kind}KeyRef"))
        }
        found = (self._reader.get(*each, self._namespace) for each in sorted(names))
        return [each for each in found if each is not None]

    def read_file(self, path: str) -> bytes | None:
        """Return the content of a file, or None if no mounted Secret or ConfigMap has it."""
        file = PurePosixPath(path)
        mounts = [
            m for m in self._spec.get("volumeMounts", []) if file.is_relative_to(m["mountPath"])
        ]
        if not mounts:
            return None
        mount = max(mounts, key=lambda each: len(each["mountPath"]))
        inside = mount.get("subPath", "") / file.relative_to(mount["mountPath"])
        for kind, source in self._sources(mount["name"]):
            keys = {PurePosixPath(item["path"]): item["key"] for item in source.get("items", [])}
            if key := keys.get(inside) if keys else str(inside):
                content = self._data(kind, source).get(key)
                if content is not None:
                    return content
                if keys and not source.get("optional"):
                    raise self._lacks(kind, source, f"has no key {key}")
        return None

    def missing_volume_source(self) -> str:
        """Say which Secret, ConfigMap or key a volume lacks, or return "" if none is missing.

        A source that the user may not read is left out.
        """
        for volume in self._pod.get("volumes", []):
            for kind, source in self._sources(volume["name"]):
                if source.get("optional"):
                    continue
                try:
                    exists = self._reader.get(_RESOURCES[kind], _name(source), self._namespace)
                except NotAllowedError:
                    continue
                if not exists:
                    return f"{self._title(kind, source)} does not exist"
                keys = {item["key"] for item in source.get("items", [])}
                if missing := keys - self._data(kind, source).keys():
                    return f"{self._title(kind, source)} has no key {min(missing)}"
        return ""

    def _sources(self, name: str) -> Iterator[tuple[str, Object]]:
        """Yield the Secrets and ConfigMaps of a volume in reverse order.

        If two sources of a projected volume provide the same path, the later source wins.
        """
        volume: Object = next((v for v in self._pod.get("volumes", []) if v["name"] == name), {})
        for each in reversed(volume.get("projected", {}).get("sources", [volume])):
            yield from ((kind, each[kind]) for kind in _RESOURCES if kind in each)

    def _variable(self, name: str, env: list[Object]) -> str | None:
        for index in reversed(range(len(env))):
            if env[index]["name"] == name:
                value = self._value(env[index], env[:index])
                if value is not None:
                    return value
        for each in reversed(self._spec.get("envFrom", [])):
            prefix = each.get("prefix", "")
            kind = "secret" if "secretRef" in each else "configMap"
            if name.startswith(prefix):
                content = self._data(kind, each[f"{kind}Ref"]).get(name.removeprefix(prefix))
                if content is not None:
                    return content.decode(errors="surrogateescape")
        return None

    def _value(self, variable: Object, earlier: list[Object]) -> str | None:
        source = variable.get("valueFrom")
        if not source:
            return self._expand(variable.get("value", ""), earlier)
        for kind in _RESOURCES:
            if selector := source.get(f"{kind}KeyRef"):
                content = self._data(kind, selector).get(selector["key"])
                if content is None and not selector.get("optional"):
                    raise self._lacks(kind, selector, f"has no key {selector['key']}")
                return None if content is None else content.decode(errors="surrogateescape")
        if source.get("fieldRef", {}).get("fieldPath") == "metadata.namespace":
            return str(self._namespace)
        raise _OnlyInPodError(
            f"the operator's variable {variable['name']} has a value that only its Pod knows. "
            f"Give the value with {flag_of(variable['name'].lower())}"
        )

    def _expand(self, text: str, env: list[Object]) -> str:
        """Expand `$(NAME)` as Kubernetes does. `$$` becomes `$`, and unknown names are kept."""

        def replace(found: re.Match[str]) -> str:
            value = self._variable(found[1], env) if found[1] else "$"
            return found[0] if value is None else value

        return _REFERENCE.sub(replace, text)

    def _data(self, kind: str, source: Object) -> dict[str, bytes]:
        obj = self._reader.get(_RESOURCES[kind], _name(source), self._namespace)
        if obj is None:
            if source.get("optional"):
                return {}
            raise self._lacks(kind, source, "does not exist")
        texts = obj.get("data", {}) if kind == "configMap" else {}
        encoded = obj.get("binaryData" if kind == "configMap" else "data", {})
        return {key: text.encode() for key, text in texts.items()} | {
            key: base64.b64decode(text) for key, text in encoded.items()
        }

    def _lacks(self, kind: str, source: Object, what: str) -> DiscoveryError:
        words = self._title(kind, source)
        return DiscoveryError(f"{words} {what}, and the operator cannot start without it")

    def _title(self, kind: str, source: Object) -> str:
        return f"{kind[0].upper()}{kind[1:]} {self._namespace}/{_name(source)}"


def _name(source: Object) -> str:
    return str(source.get("secretName") or source.get("name", ""))
