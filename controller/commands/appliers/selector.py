"""Parses and evaluates label selectors in the syntax of `kubectl --selector`."""

import argparse
import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from typing import Final

_KEY: Final = r"(?P<key>[A-Za-z0-9][\w./-]*)"
_VALUE: Final = r"(?:[A-Za-z0-9][\w.-]*)?"
_COMMA: Final = re.compile(r",(?![^(]*\))")
_FORMS: Final = [
    re.compile(form, re.ASCII)
    for form in (
        rf"(?P<operator>!?)\s*{_KEY}",
        rf"{_KEY}\s*(?P<operator>==?|!=)\s*(?P<values>{_VALUE})",
        rf"{_KEY}\s+(?P<operator>in|notin)\s*\((?P<values>\s*+{_VALUE}(?:\s*+,\s*+{_VALUE})*)\s*\)",
    )
]
_NEGATING: Final = {"!", "!=", "notin"}


@dataclass(frozen=True, slots=True)
class Requirement:
    """One condition of a label selector, such as `app=wiki` or `!tier`."""

    key: str
    values: frozenset[str] | None
    """The values to compare the label with. None means that only its existence is tested."""
    is_negated: bool

    def matches(self, labels: Mapping[str, str]) -> bool:
        """Return whether the labels meet the requirement."""
        has = self.key in labels and (self.values is None or labels[self.key] in self.values)
        return has != self.is_negated


@dataclass(frozen=True, slots=True)
class Selector:
    """A label selector. It matches the objects that meet all of its requirements."""

    requirements: tuple[Requirement, ...]

    def matches(self, labels: Mapping[str, str], added_later: Collection[str] = ()) -> bool:
        """Return whether `labels` meet all requirements of the selector.

        `added_later` names labels whose values are not known yet, for example because Flux adds
        them when it applies the manifest. If such a label is missing from `labels`, a requirement
        on that label counts as met.
        """
        return all(
            each.matches(labels) or (each.key in added_later and each.key not in labels)
            for each in self.requirements
        )


def parse_selector(text: str) -> Selector:
    """Parse the value of --selector.

    Unlike kubectl, refuse an empty selector, because it would select all objects.
    """
    return Selector(tuple(_parse_requirement(part.strip()) for part in _COMMA.split(text)))


def _parse_requirement(text: str) -> Requirement:
    found = next(filter(None, (form.fullmatch(text) for form in _FORMS)), None)
    if found is None:
        raise argparse.ArgumentTypeError(
            "write a label selector, such as app=wiki or 'app in (wiki,chat),tier!=test'"
        )
    listed = found.groupdict().get("values")
    values = None if listed is None else frozenset(map(str.strip, listed.split(",")))
    return Requirement(found["key"], values, found["operator"] in _NEGATING)
