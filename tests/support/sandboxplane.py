"""The sandbox's API server as a process of its own, in the place of a real control plane.

`python -m tests.support.sandboxplane CONFIGURATION` serves until it is killed.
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
"""What the users may do, as a Role has it."""


class SandboxPlane(ControlPlane):
    """See ControlPlane. It takes no RBAC objects: `rules` are the rights that users have, by name.

    There is no TLS, namespaces end by themselves, and who has no token is an administrator.
    """

    def __init__(self, rules=None):
        """`rules`: as a Role has them, by the attribute that names the user."""
        super().__init__(Path())
        self._rules = {getattr(self, who).name: each for who, each in (rules or {}).items()}

    def configuration(self, user):
        """See ControlPlane."""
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
        except OSError:  # nobody listens yet
            return False


def serve(configuration):
    """Serve for good."""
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
