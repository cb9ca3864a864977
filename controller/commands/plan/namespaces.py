"""Handles manifests that have no metadata.namespace when `plan` runs without --namespace.

The plan assumes the namespace of the kubeconfig context, as kubectl does. Flux or Argo CD may apply
the manifests to another namespace, so this module looks for signs that the assumption is wrong.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from controller.api.reasons import Reason
from controller.commands.plan.result import Blocked
from controller.commands.reading.findings import NAME_THE_NAMESPACE, FileObject
from controller.commands.reading.loading import KINDS_BY_NAME
from controller.harness import Resource
from controller.kubernetes.cache import targets_of
from controller.reconcilers.common.telemetry import list_names

# This is an object's kind, and the name in lldap that the object asks for, such as a username.
_LldapName = tuple[str, str]


class AssumedNamespace:
    """Uses the live objects to check whether a manifest's assumed namespace is plausible.

    A namespace is assumed for every manifest that does not specify one.
    """

    def __init__(
        self, files: Sequence[FileObject], live: Mapping[tuple[str, str], Resource]
    ) -> None:
        """Index the live objects by their name in lldap, if any manifest has an assumed namespace.

        `live` holds the objects that this operator manages, by kind and `namespace/name`.
        """
        self._assumed = [each for each in files if each.is_namespace_assumed]
        self._names = Counter(map(str, files))
        self._holders: dict[_LldapName, list[Resource]] = defaultdict(list)
        for each in live.values() if self._assumed else ():
            for lldap_name in _lldap_names(each):
                self._holders[lldap_name].append(each)
        # If a manifest's object already exists in the assumed namespace, treat that namespace as
        # confirmed for all manifests from the same source, such as one folder.
        confirmed = {e.source for e in self._assumed if (e.resource.kind, e.resource.key) in live}
        self._unconfirmed = {str(each) for each in self._assumed if each.source not in confirmed}

    def namesakes(self, file: FileObject) -> list[Resource]:
        """Return the live objects for the same user, group, membership or attribute as `file`.

        Return an empty list if the manifest's namespace is known rather than assumed.
        """
        lldap_names = _lldap_names(file.resource) if file.is_namespace_assumed else ()
        return [each for lldap_name in lldap_names for each in self._holders.get(lldap_name, ())]

    def doubt(self, file: FileObject) -> str | None:
        """Return why the namespace assumed for the manifest is probably wrong, or else None."""
        if file.is_namespace_assumed and self._names[str(file)] > 1:
            return "it names no namespace, and another manifest has the same name"
        namespaces = {each.namespace for each in self.namesakes(file)}
        if namespaces and file.resource.namespace not in namespaces:
            return f"it names no namespace, and the cluster has it in {list_names(namespaces)}"
        return None

    def unknowns(self) -> Iterator[str]:
        """Yield a line that names the assumed namespace and the affected manifests, if any."""
        if self._assumed:
            names = list_names({f"{e.resource.kind} {e.resource.name}" for e in self._assumed})
            namespace = self._assumed[0].resource.namespace
            yield f"the namespace of {names}: {namespace} is assumed. {NAME_THE_NAMESPACE}"

    def without_advice(self, blocked: Blocked) -> Blocked:
        """Replace a blocked object's message if the assumed namespace may have caused the problem.

        The original message could advise a fix that is wrong for the real namespace.
        """
        if not (blocked.new and self._unconfirmed):
            return blocked
        namespace = self._assumed[0].resource.namespace
        is_conflict = blocked.reason == Reason.CONFLICT and blocked.object in self._unconfirmed
        if is_conflict or re.search(rf"(?<![\w-]){namespace}(?![\w-])", blocked.message):
            message = f"this may be so only because namespace {namespace} is assumed"
            return replace(blocked, message=f"{message}. {NAME_THE_NAMESPACE}")
        return blocked


def _lldap_names(resource: Resource) -> list[_LldapName]:
    return [
        (resource.kind, each) for each in targets_of(KINDS_BY_NAME[resource.kind])(resource.raw)
    ]
