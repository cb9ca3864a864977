"""A simulated API server and lldap, served over HTTP and set up to pass `doctor`'s checks."""

import random

from controller.api import GROUP
from controller.process.clock import SystemClock
from sandbox.apiserver.app import ApiServer
from sandbox.apiserver.authorization import Authorizer, Rule, User
from tests.support.bed import HASH_KEY_FILE
from tests.support.commandline import run_cli
from tests.support.envtest import ROOT
from tests.support.fastyaml import parse_manifests
from tests.support.live import ADMIN_PASSWORD, new_lldap
from tests.support.sandboxed import Sandbox

ADMISSION = "/apis/admissionregistration.k8s.io/v1"

RIGHTS = {
    "somebody": (Rule(verbs=("get", "list"), groups=("*",), resources=("*",)),),
    "namespaced": (
        Rule(verbs=("get",), groups=("*",), resources=("*",)),
        Rule(verbs=("*",), groups=("*",), resources=("*",), namespaces=("lldap-operator",)),
    ),
}


def install_policies(admin):
    for file in sorted((ROOT / "deploy/policies").glob("*.yaml")):
        for document in parse_manifests(file.read_text()):
            plural = f"{document['kind'].lower()}s".replace("policys", "policies")
            admin.post(f"{ADMISSION}/{plural}", document)


class DoctorBed:
    """A healthy simulated API server and lldap, with a method that runs `doctor` against them."""

    def __init__(self, stack, folder):
        self.folder = folder
        self.lldap = new_lldap()
        self.sandbox = Sandbox(
            lambda authenticator: ApiServer(
                SystemClock(),
                random.Random(1),
                authenticator=authenticator,
                authorizer=Authorizer(RIGHTS),
            )
        )
        self.sandbox.let_in("admin", "admin")
        self.sandbox.tokens["somebody"] = User("somebody", groups=("system:authenticated",))
        self.sandbox.tokens["namespaced"] = User("namespaced", groups=("system:authenticated",))
        self.admin = self.sandbox.admin
        install_policies(self.admin)
        self.environ = {
            "LLDAP_URL": stack.enter_context(self.lldap.door()),
            "LLDAP_ADMIN_PASSWORD": ADMIN_PASSWORD,
            "LLDAP_PASSWORD_HASH_KEY_FILE": str(HASH_KEY_FILE),
            "POD_NAMESPACE": "lldap-operator",
            "LEADER_ELECT": "true",
            "KUBECONFIG": str(folder / "kubeconfig"),
        }
        self._server = stack.enter_context(self.sandbox.served())
        self.ask_as("admin")

    def ask_as(self, token):
        self._server.kubeconfig(self.folder / "kubeconfig", token=token)

    def doctor(self, flags=("--verbose",), **environ):
        """Run `doctor`, and return its exit code and standard output."""
        code, said, _ = run_cli("doctor", "--timeout=0.01", *flags, environ=self.environ | environ)
        assert self.environ["LLDAP_ADMIN_PASSWORD"] not in said
        assert "doctor`" not in said
        return code, said

    def user(self, name, **metadata):
        spec = {"username": name, "email": f"{name}@example.org", "passwordPolicy": "Ignore"}
        body = {
            "apiVersion": f"{GROUP}/v1alpha1",
            "kind": "LldapUser",
            "metadata": {"name": name, **metadata},
            "spec": spec,
        }
        return self.admin.post(f"/apis/{GROUP}/v1alpha1/namespaces/team-a/lldapusers", body)
