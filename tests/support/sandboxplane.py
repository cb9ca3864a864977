"""Runs the sandbox's API server in a subprocess, as a stand-in for a real control plane.

`python -m tests.support.sandboxplane CONFIGURATION` serves requests until it is killed.
"""

import json
import random
import subprocess
import sys
import threading
from dataclasses import asdict
from pathlib import Path

from controller.api import GROUP, KINDS, LLDAP_USER, OPERATE_VERB
from controller.process.clock import SystemClock
from sandbox.apiserver.app import ApiServer
from sandbox.apiserver.authorization import (
    ADMIN,
    AUTHENTICATED,
    Authenticator,
    Authorizer,
    Rule,
)
from sandbox.apiserver.authorization import User as SandboxUser
from sandbox.apiserver.http import ApiServerHttp, url_with_token
from sandbox.controlplane import ControlPlane, free_ports

ROOT = Path(__file__).parents[2]

ROLES = {
    "tenant": [
        {
            "apiGroups": [GROUP],
            "resources": [k.plural + sub for k in KINDS for sub in ("", "/status")],
            "verbs": ["get", "list", "create", "update", "patch", "delete"],
        }
    ],
    "user_editor": [
        {"apiGroups": [GROUP], "resources": [LLDAP_USER.plural], "verbs": ["create", "patch"]}
    ],
}
ROLES["operator"] = [
    *ROLES["tenant"],
    {"apiGroups": [GROUP], "resources": [k.plural for k in KINDS], "verbs": [OPERATE_VERB]},
]
"""The RBAC rules of each test user."""


class SandboxPlane(ControlPlane):
    """A ControlPlane that runs the sandbox's API server instead of etcd and kube-apiserver.

    Permissions come from the `rules` argument, not from RBAC objects. The server has no TLS,
    finishes namespace deletions itself, and treats a request without a token as an administrator's.
    """

    def __init__(self, rules=None):
        """Set the users' permissions.

        `rules` maps the name of a user attribute, such as "tenant", to a list of RBAC rules.
        """
        super().__init__(Path())
        self._rules = {getattr(self, who).name: each for who, each in (rules or {}).items()}

    def configuration(self, user):
        """Return a `kubernetes` client configuration for `user`, without a CA certificate."""
        configuration = super().configuration(user)
        configuration.ssl_ca_cert = None
        return configuration

    def _kubeconfig(self, user):
        config = super()._kubeconfig(user)
        del config["clusters"][0]["cluster"]["certificate-authority"]
        config["clusters"][0]["cluster"]["server"] = url_with_token(self.url, user.token)
        config["users"][0]["user"] = {}
        return config

    def _start(self):
        (port,) = free_ports(1)
        self.url = f"http://127.0.0.1:{port}"
        users = [asdict(user) for user in self.users]
        configuration = {"port": port, "users": users, "rules": self._rules}
        (self.folder / "configuration.json").write_text(json.dumps(configuration))
        program = [sys.executable, "-m", __name__, str(self.folder / "configuration.json")]
        with self._log("sandbox").open("wb") as log:
            self._servers["sandbox"] = subprocess.Popen(
                program, cwd=ROOT, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )
        self._watch()
        self._wait_until_ready()

    def _ready(self):
        try:
            with self.session(self.admin) as session:
                return session.get(f"{self.url}/readyz", timeout=self._start_seconds).ok
        # The server is not listening yet.
        except OSError:
            return False


def serve(configuration):
    """Run the API server until the process is killed."""
    users = {
        user["token"]: SandboxUser(
            user["name"], f"uid-of-{user['name']}", (*user["groups"], AUTHENTICATED)
        )
        for user in configuration["users"]
    }
    rules = {
        name: [_rule(each) for each in given] for name, given in configuration["rules"].items()
    }
    server = ApiServer(
        SystemClock(),
        random.Random(1),
        authenticator=Authenticator(users, ADMIN),
        authorizer=Authorizer(rules),
    )
    with ApiServerHttp(server, configuration["port"]):
        threading.Event().wait()


def _rule(rule):
    return Rule(verbs=rule["verbs"], groups=rule["apiGroups"], resources=rule["resources"])


if __name__ == "__main__":
    serve(json.loads(Path(sys.argv[1]).read_text()))
