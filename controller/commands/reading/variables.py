"""Finds the `${VARIABLE}` expressions that Flux substitutes after it builds the manifests."""

import re
from collections.abc import Iterator
from typing import Any, Final

from controller.commands.reading.files import mapping_in

_VARIABLE: Final = re.compile(r"\$\{#?([A-Za-z_]\w{0,200}+)(?:[^{}]|\{[^{}]{0,200}\}){0,200}\}")
_SUBSTITUTE: Final = "kustomize.toolkit.fluxcd.io/substitute"


def variables_in(text: object) -> list[str]:
    """Return the distinct variables in `text`, each as `${NAME}` without its default value."""
    names = _VARIABLE.findall(text) if isinstance(text, str) and "${" in text else ()
    return [f"${{{name}}}" for name in dict.fromkeys(names)]


def is_substituted(body: dict[str, Any]) -> bool:
    """Return whether Flux may substitute variables in this manifest.

    A manifest opts out with the label or annotation `kustomize.toolkit.fluxcd.io/substitute:
    disabled`.
    """
    metadata = mapping_in(body, "metadata")
    parts = (mapping_in(metadata, name) for name in ("labels", "annotations"))
    return all(part.get(_SUBSTITUTE) != "disabled" for part in parts)


def find_variables(value: object, path: str) -> Iterator[tuple[str, list[str]]]:
    """Yield the path and the variables of each field in `value` that contains `${...}`.

    `path` is the path of `value` itself, such as `spec`.
    """
    if isinstance(value, dict):
        for key, each in value.items():
            if names := variables_in(key):
                yield f"{path}.{key}", names
            else:
                yield from find_variables(each, f"{path}.{key}")
    elif isinstance(value, list):
        for index, each in enumerate(value):
            yield from find_variables(each, f"{path}[{index}]")
    elif names := variables_in(value):
        yield path, names


def may_become(template: str, text: object) -> bool:
    """Return whether substituting the variables in `template` can produce `text`, ignoring case."""
    if not isinstance(text, str):
        return False
    first, *others = _VARIABLE.split(template.lower())[::2]
    rest = text.lower()
    if not others or not rest.startswith(first):
        return rest == first
    rest = rest.removeprefix(first)
    for literal in others[:-1]:
        if literal not in rest:
            return False
        rest = rest[rest.index(literal) + len(literal) :]
    return rest.endswith(others[-1])
