"""The core of the API server, which turns a Request into a Response without a network."""

from __future__ import annotations

import random
import threading
from dataclasses import replace
from pathlib import Path

from controller.process.clock import Clock
from sandbox.apiserver import errors
from sandbox.apiserver.admission import Policies
from sandbox.apiserver.authorization import (
    ADMIN,
    REVIEWS,
    Attributes,
    Authenticator,
    Authorizer,
    User,
    review,
)
from sandbox.apiserver.decoding import media_type, read_body
from sandbox.apiserver.deletion import DeleteOptions, Deletion, Lifecycle, call_of
from sandbox.apiserver.discovery import answer_of
from sandbox.apiserver.forms import View
from sandbox.apiserver.garbagecollector import GarbageCollector
from sandbox.apiserver.messages import TEXT, Request, Response, answer, failure
from sandbox.apiserver.objects import Object, is_deleting, meta
from sandbox.apiserver.ownerreferences import OwnerReferencesPermissionEnforcement
from sandbox.apiserver.patch import APPLY_PATCH
from sandbox.apiserver.reading import Selection, check_version, parse_number, read_page
from sandbox.apiserver.registry import NAMESPACES, Call, Registry, WriteOptions
from sandbox.apiserver.resources import CRDS, Resource, ServedResources
from sandbox.apiserver.store import Store
from sandbox.apiserver.watch import Watch
from sandbox.apiserver.writes import Writes

FIRST_NAMESPACES = ("default", "kube-node-lease", "kube-public", "kube-system")
NOT_FOUND = Response(404, b"404 page not found\n", TEXT)


class ApiServer:
    """An in-memory Kubernetes API server.

    `request` is thread-safe and does not wait for events. The caller must call `step` periodically
    to run background work such as garbage collection.
    """

    def __init__(
        self,
        clock: Clock,
        source: random.Random,
        *,
        authenticator: Authenticator | None = None,
        authorizer: Authorizer | None = None,
        folder: Path | None = None,
    ) -> None:
        """Create the server and its initial namespaces.

        `source` generates UIDs, name suffixes and the order of garbage collection. If `folder` is
        given, objects are saved there and survive a restart. Without an `authenticator`, requests
        that have no token run as the administrator.
        """
        self.store = Store(folder)
        self._clock = clock
        self._authenticator = authenticator or Authenticator(without_token=ADMIN)
        self._authorizer = authorizer or Authorizer()
        self._served = ServedResources()
        # This lock serializes updates of the served resources after CRD writes.
        self._crd_lock = threading.Lock()
        # A test and the HTTP server's thread may call `step` at the same time.
        self._step_lock = threading.Lock()
        plugins = (
            OwnerReferencesPermissionEnforcement(self._authorizer, self._served).admit,
            Policies(self.store, self._authorizer).admit,
        )
        self._registry = Registry(self.store, plugins, clock, source, self._crd_written)
        self._writes = Writes(self._registry, self._authorizer)
        self._deletion = Deletion(self._registry)
        self._lifecycle = Lifecycle(self.store, self._registry, self._served)
        self.garbage_collector = GarbageCollector(self.store, self._registry, self._served, source)
        for crd in self.store.snapshot(CRDS)[0]:
            self._served.serve(meta(crd)["name"], crd)
        self._create_first_namespaces()

    def _create_first_namespaces(self) -> None:
        resource = self._served.find("", "v1", NAMESPACES)
        assert resource is not None
        for name in FIRST_NAMESPACES:
            if self.store.get(NAMESPACES, name) is None:
                call = Call(resource=resource, namespace="", name=name)
                body = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}
                self._registry.create(call, body)

    def _crd_written(self, old: Object | None, new: Object | None) -> None:
        """Update the served resources after a CRD was created, changed or deleted.

        Changing the CRD's spec or deleting the CRD also ends the watches on its objects.
        """
        if old and new and (new["spec"], is_deleting(new)) == (old["spec"], is_deleting(old)):
            return
        crd = new or old
        assert crd is not None
        name = meta(crd)["name"]
        with self._crd_lock:
            self._served.serve(name, self.store.get(CRDS, name))
        if old is not None:
            self.store.compact(name)

    def step(self) -> None:
        """Run the garbage collector once, and clean up terminating namespaces and CRDs."""
        with self._step_lock:
            self.garbage_collector.step()
            self._lifecycle.step()

    def request(self, request: Request) -> Response:
        """Handle a request. An API error is returned as a Status response, not raised."""
        try:
            return self._answer(request)
        except errors.StatusError as error:
            return failure(error)

    def _answer(self, request: Request) -> Response:
        user = self._authenticator.user_of(request)
        wanted = Attributes.of(request)
        if not wanted.resource:
            return answer_of(request, self._served.all()) or NOT_FOUND
        if wanted.resource in REVIEWS:
            return self._review(request, wanted, user)
        resource = self._served.find(wanted.group, wanted.version, wanted.resource)
        if resource is None or bool(wanted.namespace) > resource.namespaced:
            return NOT_FOUND
        if wanted.subresource and wanted.subresource not in resource.subresources:
            # Report an unknown subresource of a custom resource as a missing object.
            if resource.custom:
                raise errors.not_found(resource, wanted.name)
            return NOT_FOUND
        self._authorizer.check(user, resource, wanted)
        if wanted.verb not in resource.subresources.get(wanted.subresource, resource.verbs):
            raise errors.method_not_allowed(resource, wanted.verb)
        return self._serve(request, wanted, resource, user)

    def _review(self, request: Request, wanted: Attributes, user: User) -> Response:
        kind = REVIEWS[wanted.resource]
        body = read_body(kind, request.body, request.headers.get("content-type", ""))
        status = review(kind, body.get("spec") or {}, user, self._authorizer)
        head = {"kind": kind, "apiVersion": f"{wanted.group}/{wanted.version}", "metadata": {}}
        return answer(201, {**head, "status": status})

    def _serve(
        self, request: Request, wanted: Attributes, resource: Resource, user: User
    ) -> Response:
        view = View(resource, request, self._clock)
        selection = Selection.parse(resource, wanted.namespace, request)
        call = Call(
            resource=resource,
            namespace=wanted.namespace,
            name=wanted.name,
            subresource=wanted.subresource,
            user=user,
        )
        match wanted.verb:
            case "get":
                check_version(self.store, parse_number(request.query, "resourceVersion"))
                stored = self._registry.stored(call)
                return answer(200, view.one(call.strategy.load(resource, stored)))
            case "list":
                return answer(200, view.many(*read_page(self.store, selection, request)))
            case "watch":
                return self._watch(request, selection, view)
            case "deletecollection":
                page, metadata = read_page(self.store, selection, request)
                for obj in page:
                    each = replace(call_of(resource, obj), user=user, warnings=call.warnings)
                    self._deletion.delete(each, DeleteOptions.parse(request))
                return answer(200, view.many(page, metadata), call.warnings)
            case "delete":
                obj, gone = self._deletion.delete(call, DeleteOptions.parse(request))
                return answer(200, _deleted(resource, obj) if gone else obj, call.warnings)
        return self._write(request, call, wanted.verb, view)

    def _watch(self, request: Request, selection: Selection, view: View) -> Response:
        resource = selection.resource

        def is_current() -> bool:
            key = (resource.group, resource.version, resource.plural)
            return self._served.find(*key) is resource

        watch = Watch(
            self.store, selection, view, request, clock=self._clock, is_current=is_current
        )
        return Response(200, stream=watch)

    def _write(self, request: Request, call: Call, verb: str, view: View) -> Response:
        """Handle a create, update or patch, and include warnings even if the write fails."""
        if not call.name and verb != "create":
            raise errors.bad_request("name must be provided")
        apply = media_type(request.headers.get("content-type", "")) == APPLY_PATCH
        call = replace(call, options=WriteOptions.parse(request, apply=apply))
        try:
            status, obj = self._writes.carry_out(call, request, verb)
        except errors.StatusError as error:
            return failure(error, call.warnings)
        return answer(status, view.one(obj), call.warnings)


def _deleted(resource: Resource, obj: Object) -> Object:
    """Return the Status object that reports a successful deletion."""
    details = {"name": meta(obj)["name"], "group": resource.group, "kind": resource.plural}
    filled = {key: value for key, value in details.items() if value}
    head = {"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success"}
    return {**head, "details": {**filled, "uid": meta(obj)["uid"]}}
