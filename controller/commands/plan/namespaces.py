"""What a plan cannot know about manifests whose namespace is only assumed."""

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

_LldapName = tuple[str, str]  # The kind, and the name in lldap.


class AssumedNamespace:
    """Compares the manifests that name no namespace with the objects of the cluster."""

    def __init__(
        self, files: Sequence[FileObject], live: Mapping[tuple[str, str], Resource]
    ) -> None:
        """`live` has the objects that the operator serves, by kind and key."""
        self._assumed = [each for each in files if each.is_namespace_assumed]
        self._names = Counter(map(str, files))
        self._holders: dict[_LldapName, list[Resource]] = defaultdict(list)
        for each in live.values() if self._assumed else ():
            for lldap_name in _lldap_names(each):
                self._holders[lldap_name].append(each)
        # If the cluster has an object where it is assumed, its neighbours go there too.
        confirmed = {e.source for e in self._assumed if (e.resource.kind, e.resource.key) in live}
        self._unconfirmed = {str(each) for each in self._assumed if each.source not in confirmed}

    def namesakes(self, file: FileObject) -> list[Resource]:
        """Return the cluster's objects for the same user, group, membership or attribute."""
        lldap_names = _lldap_names(file.resource) if file.is_namespace_assumed else ()
        return [each for lldap_name in lldap_names for each in self._holders.get(lldap_name, ())]

    def doubt(self, file: FileObject) -> str | None:
        """Say why a manifest is probably meant for another namespace, if it is."""
        if file.is_namespace_assumed and self._names[str(file)] > 1:
            return "it names no namespace, and another manifest has the same name"
        namespaces = {each.namespace for each in self.namesakes(file)}
        if namespaces and file.resource.namespace not in namespaces:
            return f"it names no namespace, and the cluster has it in {list_names(namespaces)}"
        return None

    def unknowns(self) -> Iterator[str]:
        """Yield the line that says what was assumed."""
        if self._assumed:
            names = list_names({f"{e.resource.kind} {e.resource.name}" for e in self._assumed})
            namespace = self._assumed[0].resource.namespace
            yield f"the namespace of {names}: {namespace} is assumed. {NAME_THE_NAMESPACE}"

    def without_advice(self, blocked: Blocked) -> Blocked:
        """Replace a message whose advice may rest on the assumption."""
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
