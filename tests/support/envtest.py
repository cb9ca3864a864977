"""An API server for tests: one a session, a namespace for each test.

Tests that use `control_plane` run on the sandbox's server and on a real one; those marked `sandbox`
or `envtest` on one only. Without KUBEBUILDER_ASSETS those that need a real one are skipped, for one
reason. Under pytest-xdist use `--dist loadfile`: what a module sets up is set up once.
"""

import itertools
import os
import time
from collections.abc import Mapping
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NamedTuple

import orjson
import pytest

from controller.api import API_VERSION, GROUP, KINDS, VERSION
from sandbox.controlplane import ASSETS_VARIABLE, ControlPlane
from tests.support.sandboxplane import ROLES, SandboxPlane

ROOT = Path(__file__).parent.parent.parent
NO_SERVER = (
    f"needs a real API server: set {ASSETS_VARIABLE} to a folder with etcd and kube-apiserver "
    "(make envtest builds one)"
)
CALL_SECONDS = 10.0
START_SECONDS = 300.0
"""How long to wait for a process to start. Only a hang reaches this, even on a busy machine."""

NAMESPACES = "/api/v1/namespaces"

APPLY = "application/apply-patch+yaml"
MERGE = "application/merge-patch+json"
JSON_PATCH = "application/json-patch+json"


def pytest_configure():
    """A folder may be named from here; tests start programs in other places."""
    if assets := os.environ.get(ASSETS_VARIABLE):
        os.environ[ASSETS_VARIABLE] = str(Path(assets).resolve())


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item):
    # Skipped here and not by a mark: pytest counts skips by where they come from.
    if item.get_closest_marker("envtest") and not os.environ.get(ASSETS_VARIABLE):
        pytest.skip(NO_SERVER)


def pytest_generate_tests(metafunc):
    if "control_plane" not in metafunc.fixturenames:
        return
    marked = metafunc.definition.get_closest_marker
    servers = [] if marked("envtest") else [pytest.param("sandbox")]
    if not marked("sandbox"):
        servers.append(pytest.param("real", marks=pytest.mark.envtest))
    metafunc.parametrize("control_plane", servers, indirect=True, scope="session")


@pytest.fixture(scope="session")
def control_plane(request):
    """A server of this session's own; its users are `admin`, `operator` and `tenant`."""
    return request.getfixturevalue(f"{request.param}_plane")


@pytest.fixture(scope="session")
def sandbox_plane():
    with SandboxPlane(ROLES) as plane:
        yield plane


@pytest.fixture(scope="session")
def real_plane():
    with real_plane_of_its_own() as plane:
        yield plane


def real_plane_of_its_own():
    """A real API server of which a test may take away what others need; not started yet."""
    return ControlPlane(Path(os.environ[ASSETS_VARIABLE]))


@pytest.fixture(scope="session")
def crds(control_plane):
    """The server, with our CRDs installed and served. The policies are not installed."""
    control_plane.install(ROOT / "deploy" / "crds")
    return control_plane


@pytest.fixture
def namespace(crds):
    """A new namespace; what is in it goes with it, finalizers or not."""
    with new_namespace(crds) as name:
        yield name


@pytest.fixture(scope="module")
def module_namespace(crds):
    """A namespace for all tests of a module, for those that need none of their own: see `key`."""
    with new_namespace(crds) as name:
        yield name


class Key(NamedTuple):
    """Which object of a kind it is."""

    namespace: str
    name: str

    def also(self, suffix):
        """Another object of the same test."""
        return Key(self.namespace, f"{self.name}-{suffix}")


@pytest.fixture
def key(module_namespace):
    """An object that no other test has; much quicker than a namespace of its own."""
    return Key(module_namespace, f"object-{next(_numbers)}")


_numbers = itertools.count()


@contextmanager
def new_namespace(plane):
    """Make a namespace for the time of the block."""
    name = f"test-{next(_numbers)}"
    with admin_of(plane) as admin:
        assert admin.call("POST", NAMESPACES, {"metadata": {"name": name}}).status == 201
    try:
        yield name
    finally:
        end_namespace(plane, name)


def end_namespace(plane, name):
    """Delete a namespace and all that is in it, finalizers or not: nobody else here does it."""
    path = f"{NAMESPACES}/{name}"
    with admin_of(plane) as admin:
        for each in (path, f"{path}/secrets", *(collection(kind, name) for kind in KINDS)):
            admin.call("DELETE", each)
        for kind in KINDS:
            for held in admin.call("GET", collection(kind, name)).body["items"]:
                admin.patch(kind, held, {"metadata": {"finalizers": None}})
        admin.call("PUT", f"{path}/finalize", {"metadata": {"name": name}, "spec": {}})
        wait_until(lambda: not admin.call("GET", path).ok, f"an end of namespace {name}")


def wait_until(condition, what, seconds=30.0):
    """Look again and again; AssertionError naming `what` after `seconds`."""
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, f"not within {seconds:g} s: {what}"
        time.sleep(0.05)


@contextmanager
def admin_of(plane):
    """The API as an administrator of that server sees it."""
    with plane.session(plane.admin) as session:
        yield Api(plane.url, session)


@dataclass(frozen=True, slots=True)
class Answer:
    """What the server said to one request."""

    status: int
    body: Mapping[str, Any]
    warning: str

    @property
    def ok(self):
        return self.status < 300

    @property
    def causes(self):
        """The refusals by field."""
        causes = {}
        for cause in self.body.get("details", {}).get("causes", ()):
            field = cause.get("field", "")
            causes[field] = f"{causes.get(field, '')}{cause['reason']}: {cause['message']}\n"
        return causes


class Api:
    """Sends requests as one user, exactly as given, and hands back what the server said."""

    def __init__(self, url, session):
        self._url = url
        self._session = session

    def call(
        self,
        method,
        path,
        body=None,
        *,
        content_type="application/json",
        accept="application/json",
        **parameters,
    ):
        answer = self._session.request(
            method,
            self._url + path,
            params=parameters,
            data=None if body is None else orjson.dumps(body),
            headers={"Content-Type": content_type, "Accept": accept},
            timeout=CALL_SECONDS,
        )
        return Answer(
            answer.status_code, orjson.loads(answer.content), answer.headers.get("Warning", "")
        )

    def create(self, kind, obj, **parameters):
        parameters.setdefault("fieldValidation", "Strict")
        path = collection(kind, obj["metadata"]["namespace"])
        return self.call("POST", path, obj, **parameters)

    def get(self, kind, namespace, name):
        return self.call("GET", f"{collection(kind, namespace)}/{name}")

    def delete(self, kind, namespace, name):
        return self.call("DELETE", f"{collection(kind, namespace)}/{name}")

    def patch(self, kind, obj, body, *, content_type=MERGE, subresource="", **parameters):
        """Patch the object that `obj` names."""
        metadata = obj["metadata"]
        path = f"{collection(kind, metadata['namespace'])}/{metadata['name']}{subresource}"
        return self.call("PATCH", path, body, content_type=content_type, **parameters)

    def apply(self, kind, obj, **parameters):
        """Server-side apply `obj`, to its status with subresource="/status"."""
        parameters = {"fieldManager": "tests", "fieldValidation": "Strict"} | parameters
        return self.patch(kind, obj, obj, content_type=APPLY, **parameters)


def collection(kind, namespace):
    return f"/apis/{GROUP}/{VERSION}/namespaces/{namespace}/{kind.plural}"


def manifest(kind, key, spec, **metadata):
    """Return an object; `metadata` is added to its metadata."""
    return {
        "apiVersion": API_VERSION,
        "kind": kind.kind,
        "metadata": key._asdict() | metadata,
        "spec": dict(spec),
    }


@pytest.fixture
def api_of(crds):
    """Make an Api for a user of the server; its connections end with the test."""
    with ExitStack() as stack:
        yield lambda user: Api(crds.url, stack.enter_context(crds.session(user)))


@pytest.fixture
def admin(crds, api_of):
    """The API as an administrator of the cluster sees it."""
    return api_of(crds.admin)
