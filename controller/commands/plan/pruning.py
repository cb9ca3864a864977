"""Decides which of the cluster's objects `plan --prune` treats as deleted.

GitOps tools prune an object when its manifest is removed. The cluster may also have objects from
other repositories, so the flags and each object's metadata determine which objects are in scope.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator
from dataclasses import dataclass
from typing import Final

from controller.access.generated import is_generated
from controller.api import BUILT_IN_ANNOTATION, LLDAP_MEMBERSHIP
from controller.api.names import FLUX_LABEL
from controller.commands.appliers.managers import (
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
    """The command-line flags that select the manifests to apply and the objects to prune."""

    prune: bool = False
    selector: Selector | None = None
    namespace: str | None = None
    has_folder: bool = False
    """Whether the input includes a folder or a kustomization, rather than only single files.

    A manifest may have been removed from the folder. So without --prune, the plan can warn about
    the live objects that --prune would treat as deleted.
    """

    @property
    def is_explicit(self) -> bool:
        """Whether --prune is combined with --selector or --namespace.

        The flags then identify the objects to prune, so an input without manifests is allowed.
        """
        return self.prune and bool(self.selector or self.namespace)

    def applies(self, manifest: Object) -> bool:
        """Return whether the manifest matches --selector. Without the flag, all manifests match.

        A requirement on a label counts as met if the label's value has a variable. It also counts
        as met if the manifest lacks the label, and a tool such as Flux may add it later.
        """
        labels = _labels(manifest)
        known = {key: value for key, value in labels.items() if not variables_in(value)}
        added_later = TOOL_LABELS | labels.keys() - known.keys()
        return self.selector is None or self.selector.matches(known, added_later)

    def selects(self, live: Object) -> bool:
        """Return whether a live object matches --selector. Without the flag, all objects match."""
        return self.selector is None or self.selector.matches(_labels(live))


class Pruning:
    """Decides whether a live object that has no manifest is pruned, and records unclear cases."""

    def __init__(
        self, scope: Scope, namespaces: Collection[str], declared: Iterable[Object]
    ) -> None:
        """Work out which namespaces and which Flux, Argo CD or Helm applications are in scope.

        `namespaces` are the namespaces of the manifests. `declared` are the live objects that the
        manifests describe.
        """
        self._scope = scope
        self._namespaces = {*namespaces, scope.namespace}
        self._origins = {_origin(each) for each in declared} if scope.prune else set()
        self._applications = {application for application, _ in self._origins}
        self._undecided: dict[str, list[str]] = defaultdict(list)
        self.possible: dict[str, str] = {}
        """The objects that the plan keeps but that a real apply may prune, with an explanation."""

    def prunes(self, live: Resource) -> bool:
        """Return whether a live lldap object that has no manifest would be pruned.

        If that is unclear, return False, and record the object for `possible` or `unknowns`.
        """
        if not self._is_candidate(live) or not is_from_a_manifest(live):
            return False
        selector = self._scope.selector
        application = application_of(live.raw)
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
        """Add a live object to `possible` if it may be pruned although `file` has its manifest.

        `unapplied` says why the GitOps tool may skip the file, for example because no kustomization
        includes it.
        """
        counts = not unapplied.only_with_flux or FLUX_LABEL in _labels(live.raw)
        if counts and self._is_candidate(live) and is_from_a_manifest(live):
            self.possible[f"{live.kind} {live.key}"] = (
                f"it is in {file}, but {unapplied.why}. To be sure, plan only what your tool builds"
            )

    def prunes_secret(self, live: Resource) -> bool:
        """Return whether a live Secret that has no manifest would be pruned.

        With --selector, the Secret must match the selector. Otherwise it must have been applied by
        the same tool and application as an object that the manifests describe.
        """
        if not self._is_candidate(live) or not find_appliers(live.raw):
            return False
        if self._scope.selector:
            return not self._scope.namespace or live.namespace in self._namespaces
        return live.namespace in self._namespaces and _origin(live.raw) in self._origins

    def unknowns(self) -> Iterator[str]:
        """Yield lines of text that name the objects for which pruning could not be decided."""
        for why, names in self._undecided.items():
            yield f"whether {list_names(sorted(set(names)))} would be pruned: {why}. {_SAY_WHICH}"

    def _is_candidate(self, live: Resource) -> bool:
        is_selected = self._scope.prune and self._scope.selects(live.raw)
        return is_selected and not live.owners and not is_protected_from_pruning(live.raw)


def is_from_a_manifest(live: Resource) -> bool:
    """Return whether the object comes from a manifest, rather than only from the operator.

    The operator generates LldapMemberships for spec.groups, and LldapGroups for lldap's built-in
    groups. Such an LldapGroup comes from a manifest only if a tool has also applied it.
    """
    if BUILT_IN_ANNOTATION in live.annotations:
        return bool(find_appliers(live.raw))
    return not (live.kind == LLDAP_MEMBERSHIP.kind and is_generated(live))


def _origin(live: Object) -> tuple[str, frozenset[str]]:
    return application_of(live), frozenset(each.manager for each in find_appliers(live))


def _labels(obj: Object) -> dict[str, str]:
    return mapping_in(obj["metadata"], "labels")
