"""Simulates restoring objects from a Velero backup, and rebuilding a cluster."""

from dataclasses import asdict

from informers import RestClient
from sandbox.apiserver.transport import InProcessTransport
from tests.support.bed import CALL_SECONDS, HASH_KEY

KINDS = ("Secret", "LldapGroup", "LldapMembership", "LldapUser")


def force_delete(bed, kind, name, namespace=""):
    """Remove an object's finalizers and delete it, so that the operator cannot clean up."""
    bed.merge(kind, name, {"metadata": {"finalizers": None}}, namespace)
    if bed.exists(kind, name, namespace):
        bed.delete(kind, name, namespace)


def restore(bed, namespaces=("team-a",), *, finalizers=False, wanted=lambda _obj: True):
    """Force-delete the users, groups, memberships and Secrets in `namespaces`, and recreate them.

    As with Velero, a restored object has a new uid, no status and no owner references. An object is
    not restored if `wanted` rejects it or if it was already being deleted.
    """
    kept = {"name", "labels", "annotations", *(["finalizers"] if finalizers else [])}
    saved = [
        (kind, namespace, obj)
        for namespace in namespaces
        for kind in KINDS
        for obj in bed.admin.get(bed.path(kind, namespace))["items"]
    ]
    for kind, namespace, obj in saved:
        force_delete(bed, kind, obj["metadata"]["name"], namespace)
    for kind, namespace, obj in saved:
        if wanted(obj) and "deletionTimestamp" not in obj["metadata"]:
            obj.pop("status", None)
            metadata = {key: value for key, value in obj["metadata"].items() if key in kept}
            bed.admin.post(bed.path(kind, namespace), {**obj, "metadata": metadata})


def rebuild_cluster(bed, hash_key=HASH_KEY, **rules):
    """Replace the bed's API server with an empty one, and start a new operator for the same lldap.

    The CRDs and namespaces are created again. The operator keeps its settings, except for the
    fields that `rules` overrides.
    """
    namespaces = {each["metadata"]["name"] for each in bed.admin.get("/api/v1/namespaces")["items"]}
    bed.api = bed.new_api(bed.random.getrandbits(32))
    bed.admin = RestClient(InProcessTransport(bed.api, user="admin"), call_seconds=CALL_SECONDS)
    bed.install_definitions()
    namespaces -= {
        each["metadata"]["name"] for each in bed.admin.get("/api/v1/namespaces")["items"]
    }
    for name in sorted(namespaces):
        bed.admin.post("/api/v1/namespaces", {"metadata": {"name": name}})
    bed.start(settings=asdict(bed.operator.settings) | rules, hash_key=hash_key)
    bed.run(80, step=20)
