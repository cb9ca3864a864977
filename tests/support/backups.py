"""A backup and a restore of objects, as Velero makes them: no uid, status or owner references."""

from dataclasses import asdict

from informers import RestClient
from sandbox.apiserver.transport import InProcessTransport
from tests.support.bed import CALL_SECONDS, HASH_KEY

KINDS = ("Secret", "LldapGroup", "LldapMembership", "LldapUser")


def force_delete(bed, kind, name, namespace=""):
    """Make an object disappear without its finalizers having run."""
    bed.merge(kind, name, {"metadata": {"finalizers": None}}, namespace)
    if bed.exists(kind, name, namespace):
        bed.delete(kind, name, namespace)


def restore(bed, namespaces=("team-a",), *, finalizers=False, wanted=lambda _obj: True):
    """Lose all objects of the namespaces, and create those again that are `wanted`."""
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
    """Install the operator with the same settings in an empty cluster, for the same lldap."""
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
