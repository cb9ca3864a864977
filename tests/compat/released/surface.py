"""Lists the public names that are not Python API, such as flags, metrics, CRD fields and routes.

The functions inspect the source tree in the working directory, and yield one line for each name.
"""

import argparse
import importlib
import re
import socket
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

import requests

from tests.support.fastyaml import parse_manifests
from tests.support.makefile import makefile_text

API = "/apis/lldap-operator.lukidoescode.com"
ROUTES = {
    "metrics": ["/metrics"],
    "health": ["/healthz", "/readyz"],
    "sandbox-api": ["/version", "/readyz", "/api", "/api/v1", "/apis", API, f"{API}/v1alpha1"],
    "sandbox-lldap": ["/health", "/auth/refresh", "/auth/logout", "/api/graphql"],
}
START_SECONDS = 90


def commands():
    """Yield the commands with their flags, runnable modules, and make targets with variables."""
    for file in ("controller/cli.py", "controller/commands/cli.py", "sandbox/cli.py"):
        if Path(file).exists():
            yield from _flags(importlib.import_module(file[:-3].replace("/", "."))._parser())
    for file in (*Path("controller").rglob("*.py"), *Path("sandbox").rglob("*.py")):
        if '__name__ == "__main__"' in file.read_text():
            yield f"python -m {'.'.join(file.with_suffix('').parts)}".removesuffix(".__main__")
    for target, text in re.findall(r"(?m)^([a-z-]+):(.*(?:\n\t.*)*)", makefile_text(Path())):
        yield f"make {target}"
        for variable in re.findall(r"\b[A-Z]+=", text.partition("\n")[0]):
            yield f"make {target} {variable}"


def _flags(parser):
    for action in parser._actions:
        yield from (f"{parser.prog} {flag}" for flag in action.option_strings)
        for choice in action.choices or ():
            yield " ".join([parser.prog, *action.option_strings[:1], choice])
            if isinstance(action, argparse._SubParsersAction):
                yield from _flags(action.choices[choice])


def reference():
    """Yield the variables, metrics, reasons, events and annotations listed in docs/reference."""
    for page in ("configuration", "metrics", "reasons", "events", "metadata"):
        text = Path(f"docs/reference/{page}.md").read_text()
        for name, rest in re.findall(r"(?m)^\| `([^`]+)`([^|]*)", text):
            yield f"{page} {name}"
            if page == "metrics":
                words = re.findall(r"\w+", rest.removeprefix("<br>").replace(" by ", " "))
                yield from (f"{page} {name} {word}" for word in words)


def manifests():
    """Yield the files, objects and CRD fields in deploy/, and the paths that overlays may patch."""
    for file in Path("deploy").rglob("*.yaml"):
        if file.parent.name == "templates":  # Helm templates are not valid YAML until rendered.
            continue
        yield str(file)
        for document in parse_manifests(file.read_text()):
            kind = document.get("kind") if isinstance(document, dict) else None
            if kind == "CustomResourceDefinition":
                yield from _crd(document["spec"])
            elif kind and "metadata" in document:
                name = f"{file.parent} {kind}/{document['metadata']['name']}"
                yield name
                if kind in {"Deployment", "NetworkPolicy", "Service", "PodDisruptionBudget"}:
                    yield from _pointers(f"{name} /spec", document.get("spec"))


def _crd(spec):
    names = spec["names"]
    for name in (names["plural"], *names["shortNames"], *names["categories"]):
        yield f"{names['kind']} as {name}"
    for version in spec["versions"]:
        prefix = f"{names['kind']}/{version['name']} "
        yield from (f"{prefix}column {c['name']}" for c in version["additionalPrinterColumns"])
        yield from _fields(prefix, version["schema"]["openAPIV3Schema"])


def _fields(path, schema):
    for name, field in schema.get("items", schema).get("properties", {}).items():
        yield f"{path}.{name} {field.get('type')}"
        if name not in schema.get("items", schema).get("required", ()):
            yield f"{path}.{name} optional"
        yield from _fields(f"{path}.{name}", field)


def _pointers(path, value):
    if not value or not isinstance(value, dict | list):
        yield path
        return
    for key, each in value.items() if isinstance(value, dict) else enumerate(value):
        yield from _pointers(f"{path}/{key}", each)


def served():
    """Start the operator and the sandbox, and yield their HTTP routes and initial counters."""
    with _running() as urls, requests.Session() as http:
        http.trust_env = False
        deadline = time.monotonic() + START_SECONDS
        while not _is_ready(http, urls["health"]):
            assert time.monotonic() < deadline, "the operator does not become ready"
            time.sleep(0.1)
        for server, paths in ROUTES.items():
            for path in paths:
                for method in ("GET",) if "sandbox" in server else ("GET", "HEAD"):
                    code = http.request(method, urls[server] + path, timeout=30).status_code
                    if code not in {404, 405}:
                        yield f"{server} {method} {path} {code}"
        text = http.get(f"{urls['metrics']}/metrics", timeout=30).text
        yield from re.findall(r"(?m)^lldap_operator_(?:events|drift)\w*_total\S*", text)


def _is_ready(http, url):
    with suppress(requests.ConnectionError):
        return http.get(f"{url}/readyz", timeout=30).ok
    return False


@contextmanager
def _running():
    with ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory())

        def start(*arguments, **environ):
            command = [sys.executable, "-m", *arguments]
            process = subprocess.Popen(command, env=environ, stdout=subprocess.PIPE, text=True)
            stack.enter_context(process)
            stack.callback(process.kill)
            return process

        said = start("sandbox.cli", "--folder", folder).stdout
        api, lldap = (re.search(r"http://\S+", said.readline())[0] for _ in range(2))
        with (
            socket.create_server(("127.0.0.1", 0)) as a,
            socket.create_server(("127.0.0.1", 0)) as b,
        ):
            metrics, health = (f"127.0.0.1:{each.getsockname()[1]}" for each in (a, b))
        start(
            "controller",
            "run",
            KUBECONFIG=f"{folder}/kubeconfig",
            LLDAP_URL=lldap,
            LLDAP_ADMIN_PASSWORD_FILE=f"{folder}/lldap-password",
            POD_NAMESPACE="default",
            LOG_LEVEL="error",
            METRICS_ADDRESS=metrics,
            HEALTH_ADDRESS=health,
        )
        yield dict(zip(ROUTES, (f"http://{metrics}", f"http://{health}", api, lldap), strict=True))
