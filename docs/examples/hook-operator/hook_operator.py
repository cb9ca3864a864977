"""`python hook_operator.py URL` keeps each Hook's target at URL/NAMESPACE/NAME."""

import sys

import requests

from controller import harness as h
from controller.runtime import Runtime

runtime = Runtime("hook-operator", "example.org/v1", {"Hook": "hooks"})


def call(method: str, hook: h.Resource, token: str, body: h.Object | None = None) -> object:
    runtime.check_lease(timeout=5)
    url, headers = f"{sys.argv[1]}/{hook.key}", {"Authorization": f"Bearer {token}"}
    answer = requests.request(method, url, json=body, headers=headers, timeout=5)
    if answer.status_code == 404 and method != "PUT":
        return None
    answer.raise_for_status()
    return answer.json() if method == "GET" else None


class HookHandler:
    finalizer = "example.org/hook"

    def converge(self, hook: h.Resource, token: str) -> h.Outcome:
        wanted = {"target": hook.spec["target"]}
        if call("GET", hook, token) == wanted:
            return h.converged("Registered", f"the service has {hook.key}")
        call("PUT", hook, token, wanted)
        return h.progressing("Registering", f"{hook.key} was sent").after(1)

    def delete(self, hook: h.Resource, token: str) -> None:
        call("DELETE", hook, token)


def explain(error: Exception) -> h.ReasonedError | None:
    if isinstance(error, requests.HTTPError):
        return h.fail("Refused", f"the service answered {error.response.status_code}")
    if isinstance(error, requests.RequestException):  # Its text may quote the token.
        return h.fail("Unavailable", f"the service cannot be reached: {type(error).__name__}")
    return None


config = h.HarnessConfig(
    kube=runtime.kube,
    recorder=runtime.events.record,
    resolve=lambda hook: runtime.read_secret(hook.namespace, hook.spec["secret"], "token").strip(),
    explain=explain,
    taxonomy=h.Taxonomy({"SecretNotFound": h.Disposition.TERMINAL}),
)
runtime.add_controller(
    "Hook", HookHandler(), config, secret_names=lambda hook: [hook.spec["secret"]]
)
sys.exit(runtime.run())
