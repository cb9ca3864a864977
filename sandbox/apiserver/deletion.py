"""Deletes objects, including the contents of terminating namespaces and CRDs."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import dataclass

from sandbox.apiserver import errors
from sandbox.apiserver.decoding import read_body
from sandbox.apiserver.messages import Request
from sandbox.apiserver.metadata import FOREGROUND, ORPHAN
from sandbox.apiserver.objects import Object, Value, is_deleting, meta, with_metadata
from sandbox.apiserver.registry import NAMESPACES, Call, Registry, finalizers
from sandbox.apiserver.resources import CRDS, Resource, ServedResources
from sandbox.apiserver.store import Store
from sandbox.apiserver.strategy import CLEANUP

PROPAGATION = {"Foreground": [FOREGROUND], "Background": [], "Orphan": [ORPHAN]}


@dataclass(frozen=True, slots=True)
class DeleteOptions:
    """The options of a delete request.

    If `propagation` is empty, the object's existing finalizers determine the propagation policy.
    """

    dry_run: bool = False
    uid: str = ""
    resource_version: str = ""
    propagation: str = ""

    @classmethod
    def parse(cls, request: Request) -> DeleteOptions:
        """Read the options from the request's body, or from the query if there is no body.

        Raise StatusError if the body or the propagation policy is invalid.
        """
        chosen: Object = dict(request.query)
        wanted: Object = {}
        if request.body.strip():
            content_type = request.headers.get("content-type", "")
            chosen = read_body("DeleteOptions", request.body, content_type)
            wanted = chosen.get("preconditions") or {}
        policy = chosen.get("propagationPolicy") or ""
        if policy and policy not in PROPAGATION:
            cause = errors.unsupported("propagationPolicy", policy, (*PROPAGATION, "nil"))
            raise errors.invalid("DeleteOptions", "meta.k8s.io", "", [cause])
        dry_run = bool(chosen.get("dryRun"))
        return cls(dry_run, wanted.get("uid") or "", wanted.get("resourceVersion") or "", policy)


DELETE = DeleteOptions(propagation="Background")


class Lifecycle:
    """Empties terminating namespaces and CRDs, and then removes their cleanup finalizers.

    Only one thread at a time may call `step`.
    """

    def __init__(self, store: Store, registry: Registry, served: ServedResources) -> None:
        self._store = store
        self._registry = registry
        self._deletion = Deletion(registry)
        self._served = served

    def step(self) -> None:
        """Try once to finish deleting each terminating namespace and CRD.

        Each call deletes the objects of only one kind in a namespace, because Kubernetes too takes
        the kinds one after another. If an attempt fails, for example because a client deleted an
        object first, the next call retries it.
        """
        for namespace in self._deleting(NAMESPACES):
            with suppress(errors.StatusError):
                self._end_namespace(namespace)
        for crd in self._deleting(CRDS):
            with suppress(errors.StatusError):
                self._end_crd(crd)

    def _deleting(self, storage: str) -> list[Object]:
        return [obj for obj in self._store.snapshot(storage)[0] if is_deleting(obj)]

    def _end_namespace(self, namespace: Object) -> None:
        name = meta(namespace)["name"]
        resources = {each.storage: each for each in self._served.all() if each.namespaced}
        left = 0
        for _, each in sorted(resources.items()):
            revision = self._store.revision
            left += self._delete_all(each, name)
            if self._store.revision != revision:
                return
        if not left:
            resource = self._served.find("", "v1", NAMESPACES)
            assert resource is not None
            call = Call(resource=resource, namespace="", name=name, subresource="finalize")
            self._registry.update(call, lambda live: {**live, "spec": {}})

    def _end_crd(self, crd: Object) -> None:
        name = meta(crd)["name"]
        versions = [each for each in self._served.all() if each.qualified == name]
        left = sum(self._delete_all(resource, "") for resource in versions[:1])
        if not left and CLEANUP in meta(crd).get("finalizers", ()):
            resource = self._served.find("apiextensions.k8s.io", "v1", CRDS.partition(".")[0])
            assert resource is not None
            call = Call(resource=resource, namespace="", name=name)
            self._registry.update(call, _without_cleanup)

    def _delete_all(self, resource: Resource, namespace: str) -> int:
        """Delete a resource's objects in `namespace`, or in all namespaces if it is empty.

        Return the number of objects that remain because they have finalizers.
        """
        left = 0
        for obj in self._store.snapshot(resource.storage)[0]:
            if namespace in {"", meta(obj).get("namespace")}:
                _, gone = self._deletion.delete(call_of(resource, obj), DELETE)
                left += not gone
        return left


def _without_cleanup(crd: Object) -> Object:
    left = [each for each in meta(crd)["finalizers"] if each != CLEANUP]
    return with_metadata(crd, finalizers=left or None)


def call_of(resource: Resource, obj: Object) -> Call:
    """Return a Call with which the server itself writes `obj`, as the administrator."""
    namespace = meta(obj).get("namespace", "")
    return Call(resource=resource, namespace=namespace, name=meta(obj)["name"])


class Deletion:
    """Deletes single objects, honouring preconditions and finalizers. Thread-safe."""

    def __init__(self, registry: Registry) -> None:
        self._registry = registry

    def delete(self, call: Call, options: DeleteOptions) -> tuple[Object, bool]:
        """Delete an object, and return it together with whether it was removed.

        An object that has finalizers is only marked for deletion.
        """
        while True:
            stored = self._registry.stored(call)
            live = call.strategy.load(call.resource, stored)
            _check_preconditions(call.resource, live, options)
            self._registry.admit(call, "DELETE", None, live)
            doomed = _with_propagation(self._doom(call, live), options.propagation)
            if doomed == live:
                return live, False
            held = bool(finalizers(doomed))
            if options.dry_run:
                return (doomed if held else live), not held
            done = self._registry.replace(call, stored, doomed)
            if done is not None:
                return (done if held else live), not held

    def _doom(self, call: Call, live: Object) -> Object:
        """Return the object marked as terminating, with its deletionTimestamp set."""
        if is_deleting(live):
            return live
        fields: dict[str, Value] = {"deletionTimestamp": self._registry.timestamp()}
        if call.resource.has_generation:
            fields["generation"] = meta(live)["generation"] + 1
        if call.resource.storage == NAMESPACES:
            return {**with_metadata(live, **fields), "status": {"phase": "Terminating"}}
        held = meta(live).get("finalizers", ())
        fields["finalizers"] = [*held, *call.strategy.deletion_finalizers]
        return with_metadata(live, **fields, deletionGracePeriodSeconds=0)


def _with_propagation(obj: Object, policy: str) -> Object:
    """Return `obj` with the finalizer for a propagation policy, replacing any earlier policy's."""
    if not policy:
        return obj
    held = meta(obj).get("finalizers") or []
    wanted = [each for each in held if each not in {FOREGROUND, ORPHAN}] + PROPAGATION[policy]
    return obj if set(wanted) == set(held) else with_metadata(obj, finalizers=wanted)


def _check_preconditions(resource: Resource, live: Object, options: DeleteOptions) -> None:
    name, uid, version = (meta(live)[key] for key in ("name", "uid", "resourceVersion"))
    if options.uid not in {"", uid}:
        message = (
            f"the UID in the precondition ({options.uid}) does not match the UID in record "
            f"({uid}). The object might have been deleted and then recreated"
        )
        raise errors.conflict(resource, name, message, kind=True)
    if options.resource_version not in {"", version}:
        message = (
            f"the ResourceVersion in the precondition ({options.resource_version}) does not match "
            f"the ResourceVersion in record ({version}). The object might have been modified"
        )
        raise errors.conflict(resource, name, message, kind=True)
