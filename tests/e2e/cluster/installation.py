"""Installs, inspects and uninstalls an operator on the test cluster, as the manual describes."""

import json
import os
import re
import secrets
import tempfile
from pathlib import Path

import yaml

from controller.version import VERSION
from hack.tools import helm
from tests.e2e.cluster.place import run, wait
from tests.support.docpages import DOCS, ROOT, blocks

NAME = "lldap-operator"
IMAGE = f"{NAME}:{VERSION}"
LDAP_URL, BASE_DN = "ldap://lldap.lldap.svc:3890", "dc=example,dc=org"
*_, DELETE_KINDS, DELETE_OPERATOR, DELETE_ROLES, FREE_OBJECTS = (
    block.text.strip() for block in blocks(DOCS / "run/uninstall.md") if block.language == "sh"
)
FREE_ALL_OBJECTS = FREE_OBJECTS.replace("--namespace=team-a", "--all-namespaces")


def check_doctor(said):
    """Assert that the output of `doctor` has no findings except those that the test causes.

    The test adds a group member by hand, which the operator undoes. It also deletes objects whose
    accounts stay in lldap. `doctor` may report both.
    """
    own = r"undone changes|accounts whose object was deleted"
    count = len(re.findall(rf"^ACTION +({own})", said, re.MULTILINE))
    summary = f"{count} findings? needs? attention" if count else "nothing is wrong"
    assert re.search(f"^{summary}$", said, re.MULTILINE), said
    assert not re.search(r"\b403\b", said), said
    return "doctor finds no fault"


def install_lldap(place, admin_password, limits=""):
    """Install the sample lldap with this password for `admin`, and wait until it runs.

    `limits` replaces the resource limits of lldap's container, as in "cpu=1,memory=1Gi".
    """
    place.apply("-k", "deploy/lldap")
    server = Installation(place, "lldap", "lldap")
    if limits:
        # No container starts before the Secret exists, so lldap never runs without these limits.
        server.kubectl("set", "resources", server.deployment, f"--limits={limits}")
    keys = ("jwt-secret", "key-seed", "postgres-password")
    server.create_secret("admin-password", admin_password, *keys)
    server.wait_rolled_out()


class Installation:
    """A Deployment in one namespace of the test cluster, usually the operator's.

    `name` is the name of the Deployment, and of the Helm release if Helm installed it.
    """

    def __init__(self, place, namespace=NAME, name=NAME):
        self._place = place
        self.namespace = namespace
        self._name = name
        self.deployment = f"deployment/{name}"

    def kubectl(self, *arguments, **options):
        return self._place.kubectl(f"--namespace={self.namespace}", *arguments, **options)

    def create_secret(self, password_key, password, *random_keys):
        data = {password_key: password} | {key: secrets.token_hex(32) for key in random_keys}
        body = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": self._name}}
        self.kubectl("create", "-f", "-", text=json.dumps({**body, "stringData": data}))

    def kustomize(self, folder="operator", source=ROOT, image=IMAGE, settings=()):
        """Install the operator with Kustomize, with generated passwords, and wait for its Pods."""
        components = ["generated-passwords"]
        if self.namespace != NAME:
            components.append("existing-namespace")
        generator = {
            "name": f"{NAME}-config",
            "namespace": NAME,
            "behavior": "merge",
            "literals": [f"LLDAP_LDAP_URL={LDAP_URL}", f"LLDAP_BASE_DN={BASE_DN}", *settings],
        }
        with tempfile.TemporaryDirectory() as overlay:
            deploy = os.path.relpath(source / "deploy", overlay)
            kustomization = {
                "namespace": self.namespace,
                "resources": [f"{deploy}/{each}" for each in ("policies", "user-roles", folder)],
                "components": [f"{deploy}/components/{each}" for each in components],
                "images": [{"name": NAME, "newTag": image.partition(":")[2]}],
                "configMapGenerator": [generator],
            }
            Path(overlay, "kustomization.yaml").write_text(yaml.safe_dump(kustomization))
            self._place.apply("-k", str(source / "deploy" / "crds"))
            self._place.apply("-k", overlay)
        self.wait_rolled_out()

    def helm(self, command, *arguments, text=None):
        where = (f"--kubeconfig={self._place.kubeconfig}", f"--namespace={self.namespace}")
        run(helm.find(), command, self._name, *where, "--wait", *arguments, text=text)

    def helm_upgrade(self, **values):
        """Install or upgrade the packaged chart, and wait for its Pods."""
        values["lldap"] = {"url": "http://lldap.lldap.svc:17170", "existingSecret": NAME}
        chart = f"dist/{NAME}-{VERSION}.tgz"
        self.helm("upgrade", chart, "--install", "--values=-", text=yaml.safe_dump(values))
        self.wait_rolled_out()

    def pods(self):
        return [each["metadata"] for each in self._place.get("-n", self.namespace, "pods")["items"]]

    def wait_rolled_out(self):
        self.kubectl("rollout", "status", "--timeout=300s", self.deployment)
        wait(lambda: not any("deletionTimestamp" in pod for pod in self.pods()), "old Pods end")

    def execute(self, *command, check=True):
        return self.kubectl("exec", self.deployment, "--", *command, check=check).strip()

    def doctor(self):
        return check_doctor(self.execute(NAME, "doctor"))

    def holder(self, but=""):
        """Wait until the Lease has a holder other than `but`, and return the holder's identity."""
        seen = []

        def has_changed():
            lease = self._place.get("-n", self.namespace, f"lease/{NAME}-default")
            seen.append(lease["spec"].get("holderIdentity", ""))
            return seen[-1] not in {"", but}

        wait(has_changed, f"a leader other than {but!r}")
        return seen[-1]

    def leader(self):
        """Return the name of the Pod that holds the Lease."""
        return self.holder().partition("_")[0]

    def scale(self, replicas):
        self.kubectl("scale", self.deployment, f"--replicas={replicas}")

    def scale_down(self, pod):
        """Scale from two replicas to one by removing `pod`, so that no new Pod replaces it.

        After `kubectl delete pod`, the replacement Pod can acquire the Lease before the standby.
        """
        self.kubectl("annotate", "pod", pod, "controller.kubernetes.io/pod-deletion-cost=-1")
        self.scale(1)

    def usage(self):
        """Return a text with the leader's peak memory and its CPU time since it started."""
        inside = ("exec", self.leader(), "--", "cat")
        status = self.kubectl(*inside, "/proc/1/status").split()
        peak = int(status[status.index("VmHWM:") + 1]) / 1024
        ticks = self.kubectl(*inside, "/proc/1/stat").rpartition(")")[2].split()[11:13]
        return f"peak {peak:.0f} MiB, {sum(map(int, ticks)) / 100:.0f} s of CPU"

    def delete_operator(self):
        self._place.shell(DELETE_OPERATOR.replace(f"-n {NAME}", f"-n {self.namespace}"))
        wait(lambda: not self.pods(), "the operator is gone")

    def uninstall(self):
        self._place.shell(f"{DELETE_KINDS} --timeout=600s")
        self.delete_operator()
        self._place.shell(DELETE_ROLES)
        wait(lambda: not self.cluster_objects(), f"an end of {self.cluster_objects()}")

    def uninstall_backwards(self):
        """Uninstall in the wrong order, by deleting the operator before the CRDs.

        The operator can then no longer remove its finalizers, so the manual's script removes them.
        """
        self.delete_operator()
        self._place.shell(DELETE_ROLES)
        self._place.shell(f"{DELETE_KINDS} --wait=false", check=False)
        # A CRD without objects is already deleted, so the script's `kubectl get` may fail for it.
        self._place.shell(FREE_ALL_OBJECTS, check=False)
        wait(lambda: not self.cluster_objects(), f"an end of {self.cluster_objects()}")

    def cluster_objects(self):
        """Return the names of the operator's CRDs, cluster-wide RBAC and admission policies."""
        kinds = "crds,clusterroles,clusterrolebindings,validatingadmissionpolicies"
        return [each for each in self.kubectl("get", kinds, "-o", "name").split() if NAME in each]
