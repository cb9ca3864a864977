"""Helpers that create, read and change the operator's objects and Secrets, as kubectl would."""

import base64

from controller.api import API_VERSION, GROUP, KINDS
from controller.api.reasons import Reason
from informers import StatusError, StatusKind

APPLY = "application/apply-patch+yaml"
MERGE = "application/merge-patch+json"
CASCADES = ("background", "foreground", "orphan")
PLURALS = {kind.kind: kind.plural for kind in KINDS}
REASONS = {(kind.kind, reason) for reason in Reason for kind in reason.kinds}


class Kubectl:
    """A mixin with kubectl-like operations, which use the RestClient in `self.admin`.

    The methods work in the namespace `home` unless the caller names another namespace.
    """

    home = "team-a"

    def path(self, kind, namespace="", name=""):
        scope = f"namespaces/{namespace or self.home}"
        if kind == "Secret":
            base = f"/api/v1/{scope}/secrets"
        else:
            base = f"/apis/{API_VERSION}/{scope}/{PLURALS[kind]}"
        return f"{base}/{name}" if name else base

    def apply(self, kind, name, spec, namespace="", **metadata):
        """Create or update the object by server-side apply, with this spec and metadata."""
        metadata = {"name": name, "namespace": namespace or self.home, **metadata}
        body = {"apiVersion": API_VERSION, "kind": kind, "metadata": metadata, "spec": spec}
        return self.send(self.path(kind, namespace, name), body)

    def send(self, path, body):
        """Send `body` to `path` as a forced server-side apply."""
        return self.admin.patch(path, body, content_type=APPLY, field_manager="person", force=True)

    def user(self, name, namespace="", **spec):
        metadata = {k: spec.pop(k) for k in ("annotations", "labels") if k in spec}
        named = spec.pop("object", name)
        whole = {
            "username": name,
            "email": f"{name}@example.org",
            "passwordPolicy": "Ignore",
            **spec,
        }
        return self.apply("LldapUser", named, whole, namespace, **metadata)

    def group(self, name, namespace="", **spec):
        whole = {"displayName": name, **spec}
        return self.apply("LldapGroup", name.lower().replace("_", "-"), whole, namespace)

    def membership(self, user, group, namespace="", name="", **spec):
        whole = {"userName": user, "groupName": group, **spec}
        key = name or f"{user}-{group}".lower().replace("_", "-")
        return self.apply("LldapMembership", key, whole, namespace)

    def schema(self, name, target="User", kind="String", **spec):
        whole = {"attributeName": name, "attributeType": kind, "target": target, **spec}
        return self.apply("LldapAttributeSchema", f"{target}-{name}".lower(), whole)

    def secret(self, name, value, namespace="", key="password"):
        namespace = namespace or self.home
        data = {
            key: base64.b64encode(value if isinstance(value, bytes) else value.encode()).decode()
        }
        metadata = {"name": name, "namespace": namespace}
        body = {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": data}
        self.send(f"/api/v1/namespaces/{namespace}/secrets/{name}", body)

    def get(self, kind, name, namespace=""):
        return self.admin.get(self.path(kind, namespace, name))

    def find(self, kind, name, namespace=""):
        """Return the object, or None if the object or its CRD does not exist."""
        try:
            return self.get(kind, name, namespace)
        except StatusError as error:
            if error.kind not in {StatusKind.NOT_FOUND, StatusKind.UNKNOWN_RESOURCE}:
                raise
            return None

    def exists(self, kind, name, namespace=""):
        return self.find(kind, name, namespace) is not None

    def delete(self, kind, name, namespace="", *, cascade="background"):
        """Delete the object, or all objects of the kind in the namespace if `name` is empty.

        `cascade` takes the values of `kubectl delete --cascade`.
        """
        options = {"propagationPolicy": cascade.capitalize()}
        self.admin.delete(self.path(kind, namespace, name), body=options)

    def delete_namespace(self, name):
        """Delete a namespace and its contents."""
        self.admin.delete(f"/api/v1/namespaces/{name}")

    def names(self, kind, namespace):
        """Return the names of all objects of a kind in a namespace."""
        items = self.admin.get(self.path(kind, namespace))["items"]
        return [item["metadata"]["name"] for item in items]

    def merge(self, kind, name, change, namespace=""):
        """Change an object with a JSON merge patch."""
        path = self.path(kind, namespace, name)
        return self.admin.patch(path, change, content_type=MERGE)

    def annotate(self, kind, name, annotation, value="true", namespace=""):
        """Set an annotation on an object, or remove the annotation if `value` is None.

        An annotation without a prefix gets the operator's API group as its prefix.
        """
        key = annotation if "/" in annotation else f"{GROUP}/{annotation}"
        self.merge(kind, name, {"metadata": {"annotations": {key: value}}}, namespace)

    def forge(self, kind, name, status, namespace=""):
        """Patch the status subresource as the admin. If `status` is None, remove all its fields."""
        path = self.path(kind, namespace, name) + "/status"
        old = self.get(kind, name, namespace).get("status") or {}
        change = dict.fromkeys(old) if status is None else status
        self.admin.patch(path, {"status": change}, content_type=MERGE)

    def ready(self, kind, name, namespace=""):
        """Return the status and reason of the Ready condition, or ("?", "?") if it is missing.

        Also assert that `Reason` lists this reason for the object's kind.
        """
        conditions = self.get(kind, name, namespace).get("status", {}).get("conditions", [])
        found = next((c for c in conditions if c["type"] == "Ready"), {})
        status, reason = found.get("status", "?"), found.get("reason", "?")
        assert reason == "?" or (kind, reason) in REASONS
        return status, reason

    def current(self, kind, name, namespace=""):
        """Return the status and reason of the Ready condition for the object's current generation.

        Return ("?", "?") if the object or the condition is missing, or if the condition describes
        an older generation.
        """
        obj = self.find(kind, name, namespace) or {}
        for condition in obj.get("status", {}).get("conditions", []):
            seen = condition.get("observedGeneration") == obj["metadata"]["generation"]
            if condition["type"] == "Ready" and seen:
                return condition["status"], condition["reason"]
        return "?", "?"

    def condition(self, kind, name, about, namespace=""):
        """Return the condition of the type `about`, or None if the object has no such condition."""
        conditions = self.get(kind, name, namespace)["status"]["conditions"]
        return next((c for c in conditions if c["type"] == about), None)

    def message(self, kind, name, namespace=""):
        conditions = self.get(kind, name, namespace)["status"]["conditions"]
        return str(next(c["message"] for c in conditions if c["type"] == "Ready"))
