"""Reads the cluster into its copy, and puts the files on top."""

import base64
from contextlib import suppress
from typing import Final

from controller.api import InvalidSpec, Kind, PasswordPolicy
from controller.commands.connections import listed, pages
from controller.commands.plan.applying import (
    applied,
    is_prunable,
    refused_changes,
    uncertain_removals,
)
from controller.commands.plan.clustercopy import SECRET, ClusterCopy, merge_patch
from controller.commands.validate.findings import FileObject, Findings
from controller.commands.validate.loading import KINDS_BY_NAME, Loaded, mapping_in
from controller.commands.validate.secrets import secret_value
from controller.configuration.rules import Rules
from controller.kubernetes.cache import stub_foreign
from controller.kubernetes.client import Kube
from controller.kubernetes.resource import Object, Resource, instance_of
from controller.process.clock import Clock
from informers import ApiFailure, ListWatch, RestClient, StatusError, StatusKind

ObjectId = tuple[str, str]  # kind, namespace/name

_MAY_NOT_READ: Final = "you may not read the Secret"


class Staging:
    """The cluster before and after the files are applied. Raises what the REST client raises."""

    def __init__(self, rest: RestClient, rules: Rules, clock: Clock, findings: Findings) -> None:
        self.cluster = ClusterCopy(clock, self._read_secret)
        self.before: dict[ObjectId, Object] = {}
        self.declared: dict[ObjectId, Object] = {}
        self.pruned: set[ObjectId] = set()
        self.notes: set[str] = set()
        self.failure: ApiFailure | None = None
        """Of a read for the operator, which would only put it into a status."""
        self._rest = rest
        self._rules = rules
        self._findings = findings
        self._unknown_secrets: dict[str, str] = {}  # why, by key, by namespace, or "" for all

    def stage(self, loaded: Loaded, *, prune: bool) -> None:
        """Fill the copy. What the API server would refuse becomes a finding."""
        files = {(each.resource.kind, each.resource.key): each for each in loaded.objects}
        served = [each.resource for each in loaded.objects if self._serves(each.resource)]
        namespaces = {each.namespace for each in served} if prune else set()
        for namespace in sorted(self._rules.namespaces or [""]):
            self._load_secrets(namespace)
            for kind, live in listed(self._rest, namespace or None):
                live.raw["kind"] = kind.kind
                stored = self.before[kind.kind, live.key] = _slim(live.raw)
                self.cluster.load(stored)
                if file := files.pop((kind.kind, live.key), None):
                    self._apply(kind, file, live.raw)
                elif (
                    live.namespace in namespaces and self._serves(live) and is_prunable(kind, live)
                ):
                    self.pruned.add((kind.kind, live.key))
        for file in files.values():
            self._apply(KINDS_BY_NAME[file.resource.kind], file, None)
        for each in sorted(self.pruned):
            self.cluster.delete(self.before[each])
        self._apply_secrets(loaded)

    def _serves(self, resource: Resource) -> bool:
        is_ours = instance_of(resource.raw) == self._rules.instance
        return is_ours and self._rules.watches(resource.namespace)

    def _apply(self, kind: Kind, file: FileObject, live: Object | None) -> None:
        try:
            new = applied(kind, file.resource.raw, live)
        except InvalidSpec as error:
            self._findings.mistake(file, error.field, f"with what the cluster has, {error.reason}")
            return
        for path, why in refused_changes(kind, live, new) if live else ():
            self._findings.mistake(file, path, why)
        if not self._serves(Resource(new)):
            where = f"instance {instance_of(new)} in namespace {file.resource.namespace}"
            self.notes.add(f"what objects of {where} do: this operator does not serve them")
            return
        if live and (fields := uncertain_removals(file.resource.raw, live, new)):
            self.notes.add(
                f"whether {file} loses what the file takes out of {', '.join(fields)}: it was "
                "never applied, or by several tools. Look with kubectl diff, and remove what "
                "stays with kubectl edit"
            )
        if Resource(new).deleting:
            self.notes.add(f"whether {file}, which is being deleted, is applied again afterwards")
        self.declared[kind.kind, file.resource.key] = self.cluster.put(_slim(new))

    # --- Secrets ---------------------------------------------------------------------------

    def why_unknown(self, user: Resource) -> str | None:
        """Why the password that an object names cannot be seen; None if it can."""
        key = secret_key_of(user)
        if key is None or key in self._unknown_secrets:
            return self._unknown_secrets.get(key or "/") or None
        return self._unknown_secrets.get(user.namespace) or self._unknown_secrets.get("")

    def _load_secrets(self, namespace: str) -> None:
        scope = f"/namespaces/{namespace}" if namespace else ""
        try:
            for page in pages(ListWatch(self._rest, f"/api/v1{scope}/secrets", metadata_only=True)):
                for item in page.items:
                    item["metadata"].pop("managedFields", None)
                    self.cluster.load({"kind": SECRET, "metadata": item["metadata"]})
        except StatusError as error:
            if error.kind is not StatusKind.FORBIDDEN:
                raise
            self._unknown_secrets[namespace] = _MAY_NOT_READ

    def _read_secret(self, key: str) -> Object | None:
        try:
            return {"kind": SECRET, "data": {}, **Kube(self._rest).secret(*key.split("/"))}
        except ApiFailure as error:
            kind = error.kind if isinstance(error, StatusError) else None
            if kind is StatusKind.FORBIDDEN:
                self._unknown_secrets.setdefault(key, _MAY_NOT_READ)
            elif kind is not StatusKind.NOT_FOUND:
                self.failure = error
        del self.cluster.objects[SECRET][key]
        return None

    def _apply_secrets(self, loaded: Loaded) -> None:
        self._unknown_secrets |= dict.fromkeys(loaded.encrypted_secrets, "the Secret is encrypted")
        named = {secret_key_of(Resource(each)) for each in (self.before | self.declared).values()}
        for key, secret in loaded.secrets.items():
            if key in named and (data := _data(secret)):
                self._unknown_secrets[key] = ""
                patch = {"kind": SECRET, "metadata": secret.resource.metadata, "data": data}
                self.cluster.put(merge_patch(self.cluster.get(SECRET, key) or {}, patch))


def secret_key_of(user: Resource) -> str | None:
    """`namespace/name` of the Secret that has the password, if the object uses one."""
    name = mapping_in(user.spec, "passwordSecretRef").get("name")
    is_used = name and user.spec.get("passwordPolicy") != PasswordPolicy.IGNORE
    return f"{user.namespace}/{name}" if is_used else None


def _slim(obj: Object) -> Object:
    """As the operator of its instance keeps it."""
    return stub_foreign(instance_of(obj))(dict(obj))


def _data(secret: FileObject) -> dict[str, str]:
    data = {}
    for key in (*mapping_in(secret.body, "data"), *mapping_in(secret.body, "stringData")):
        with suppress(ValueError):  # reported if a user names the key
            data[key] = base64.b64encode(secret_value(secret, key) or b"").decode()
    return data
