"""Decides which objects of the cluster `--prune` counts as deleted."""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass
from typing import Final

from controller.access.generated import is_generated
from controller.api import BUILT_IN_ANNOTATION, LLDAP_MEMBERSHIP
from controller.commands.appliers.managers import (
    FLUX,
    TOOL_LABELS,
    application_of,
    find_appliers,
    is_protected_from_pruning,
)
from controller.commands.appliers.selector import Selector
from controller.commands.reading.files import mapping_in
from controller.commands.reading.kustomizations import Unapplied
from controller.commands.reading.variables import variables_in
from controller.harness import Object, Resource
from controller.reconcilers.common.telemetry import list_names

_SAY_WHICH: Final = "Give --selector without --namespace to say which objects the files own"


@dataclass(frozen=True, slots=True)
class Scope:
    """The flags that say which objects the files are responsible for."""

    prune: bool = False
    selector: Selector | None = None
    namespace: str | None = None
    has_folder: bool = False
    """A folder is given, from which somebody may have removed a file."""

    @property
    def is_explicit(self) -> bool:
        """Whether the flags alone say what to prune, so that the files may be empty."""
        return self.prune and bool(self.selector or self.namespace)

    def applies(self, manifest: Object) -> bool:
        """Return whether a manifest is applied: kubectl skips those that the selector misses."""
        labels = _labels(manifest)
        known = {key: value for key, value in labels.items() if not variables_in(value)}
        added_later = TOOL_LABELS | labels.keys() - known.keys()
        return self.selector is None or self.selector.matches(known, added_later)

    def selects(self, live: Object) -> bool:
        """Return whether an object of the cluster has the labels of the selector."""
        return self.selector is None or self.selector.matches(_labels(live))


class Pruning:
    """Sorts the objects that the files lack into pruned, kept and undecided."""

    def __init__(
        self, scope: Scope, namespaces: Collection[str], declared: Iterable[Object]
    ) -> None:
        """`namespaces` are those of the files; `declared` are their objects in the cluster."""
        self._scope = scope
        self._namespaces = {*namespaces, scope.namespace}
        self._origins = {_origin(each) for each in declared} if scope.prune else set()
        self._applications = {application for application, _ in self._origins}
        self._undecided: dict[str, list[str]] = defaultdict(list)
        self.possible: dict[str, str] = {}
        """The objects that the tool would prune, although the flags leave them out, and why."""

    def prunes(self, live: Resource) -> bool:
        """Return whether an object of our kinds is deleted because the files lack it."""
        if not self._is_candidate(live) or not is_from_a_manifest(live):
            return False
        selector, application = self._scope.selector, application_of(live.raw)
        is_ours = bool(selector) or not self._applications or application in self._applications
        is_near = live.namespace in self._namespaces or bool(selector and not self._scope.namespace)
        if is_near and not is_ours:
            origin = application or "no Flux, Argo CD or Helm application"
            why = f"unlike the files' objects, that belongs to {origin}"
            self._undecided[why].append(f"{live.kind} {live.key}")
        elif is_ours and not is_near and (selector or (application and self._applications)):
            origin = "it matches --selector" if selector else f"it belongs to {application}"
            self.possible[f"{live.kind} {live.key}"] = (
                f"{origin}, and the files have no object in its namespace. {_SAY_WHICH}"
            )
        elif is_ours and not is_near:
            why = "the files have no object there"
            self._undecided[why].append(f"the objects of namespace {live.namespace}")
        return is_near and is_ours

    def doubt(self, live: Resource, file: str, unapplied: Unapplied) -> None:
        """Note an object whose manifest is in a file that its tool may pass over."""
        counts = not unapplied.only_with_flux or f"{FLUX}/name" in _labels(live.raw)
        if counts and self._is_candidate(live) and is_from_a_manifest(live):
            self.possible[f"{live.kind} {live.key}"] = (
                f"it is in {file}, but {unapplied.why}. To be sure, plan only what your tool builds"
            )

    def prunes_secret(self, live: Resource) -> bool:
        """Return whether a Secret is deleted: it was applied together with the files' objects."""
        if not self._is_candidate(live) or not find_appliers(live.raw):
            return False
        if self._scope.selector:
            return not self._scope.namespace or live.namespace in self._namespaces
        return live.namespace in self._namespaces and _origin(live.raw) in self._origins

    def unknowns(self) -> Iterator[str]:
        """Yield a line for the objects of which it is not known whether the files own them."""
        for why, names in self._undecided.items():
            yield f"whether {list_names(sorted(set(names)))} would be pruned: {why}. {_SAY_WHICH}"

    def _is_candidate(self, live: Resource) -> bool:
        is_selected = self._scope.prune and self._scope.selects(live.raw)
        return is_selected and not live.owners and not is_protected_from_pruning(live.raw)


def is_from_a_manifest(live: Resource) -> bool:
    """Return False for the objects that the operator has made."""
    if BUILT_IN_ANNOTATION in live.annotations:
        return bool(find_appliers(live.raw))
    return not (live.kind == LLDAP_MEMBERSHIP.kind and is_generated(live))


def _origin(live: Object) -> tuple[str, frozenset[str]]:
    return application_of(live), frozenset(each.manager for each in find_appliers(live))


def _labels(obj: Object) -> dict[str, str]:
    return mapping_in(obj["metadata"], "labels")
