"""A pytest plugin that provides API servers for the session, and namespaces for tests.

A test that uses the `control_plane` fixture runs twice: on the sandbox's API server and on a real
one. The marker `sandbox` or `envtest` restricts the test to the sandbox or the real server. Tests
that need a real server are skipped if KUBEBUILDER_ASSETS is not set.

With pytest-xdist, use `--dist loadfile`, so that each module's fixtures are set up only once.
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
CALL_SECONDS = 60.0
"""The timeout for one request, which may delete a collection of hundreds of objects."""
START_SECONDS = 300.0
"""The timeout for starting a process. It is generous, so that a busy machine does not reach it."""

NAMESPACES = "/api/v1/namespaces"
SHARED_SERVER_FIXTURES = frozenset(
    {"control_plane", "real_plane", "installed_plane", "installed_bed", "bed_without_policies"}
)

APPLY = "application/apply-patch+yaml"
MERGE = "application/merge-patch+json"
JSON_PATCH = "application/json-patch+json"


def pytest_configure():
    """Make KUBEBUILDER_ASSETS absolute, because tests start programs in other directories."""
    if assets := os.environ.get(ASSETS_VARIABLE):
        os.environ[ASSETS_VARIABLE] = str(Path(assets).resolve())


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item):
    # Skip here instead of with a skipif marker. pytest groups skips by source location, so its
    # summary then has one line for all of these tests.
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
    """Return the session's sandbox or real API server, with users `admin`, `operator`, `tenant`."""
    return request.getfixturevalue(f"{request.param}_plane")


@pytest.fixture(scope="session")
def sandbox_plane():
    with SandboxPlane(ROLES) as plane:
        yield plane


@pytest.fixture(scope="session")
def shared_servers():
    """Yield the ExitStack for the real API servers that the session's tests share."""
    with ExitStack() as stack:
        yield stack


def files_on_shared_servers(items):
    """Return the test files that use a real API server which the session's tests share.

    The other files with the marker `envtest` start API servers of their own.
    """
    return {
        item.path
        for item in items
        if item.get_closest_marker("envtest") and SHARED_SERVER_FIXTURES & set(item.fixturenames)
    }


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items):
    """Run the files on shared API servers first, then those with their own, then other slow files.

    The shared API servers can then stop early, and the run does not end with only one worker busy.
    """
    shared = files_on_shared_servers(items)
    real = {item.path for item in items if item.get_closest_marker("envtest")}
    slow = {item.path for item in items if item.get_closest_marker("slow")}
    items.sort(key=lambda item: [item.path not in files for files in (shared, real, slow)])


@pytest.fixture(scope="session")
def files_after_shared_servers(request):
    """Return the test files that run after the last file that needs a shared API server."""
    # pytest-xdist changes the order of the files unless it gets --no-loadscope-reorder.
    if hasattr(request.config, "workerinput") and request.config.getoption("loadscopereorder"):
        return set()
    items = request.session.items
    shared = files_on_shared_servers(items)
    last = itertools.takewhile(lambda item: item.path not in shared, reversed(items))
    later = [item.path for item in last]
    return set(later) - {item.path for item in items[: len(items) - len(later)]}


@pytest.fixture(scope="module", autouse=True)
def _stop_shared_servers(request, shared_servers, files_after_shared_servers):
    """Stop the shared API servers once no test needs them, because idle servers use CPU too."""
    if request.path in files_after_shared_servers:
        shared_servers.close()


@pytest.fixture(scope="session")
def real_plane(shared_servers):
    return shared_servers.enter_context(real_plane_of_its_own())


def real_plane_of_its_own():
    """Return a new real control plane, not yet started, that a test may modify destructively."""
    return ControlPlane(Path(os.environ[ASSETS_VARIABLE]))


@pytest.fixture(scope="session")
def crds(control_plane):
    """Install the CRDs, but not the admission policies, and return the control plane."""
    control_plane.install(ROOT / "deploy" / "crds")
    return control_plane


@pytest.fixture
def namespace(crds):
    """Yield a new namespace, and force-delete it with its objects after the test."""
    with new_namespace(crds) as name:
        yield name


@pytest.fixture(scope="module")
def module_namespace(crds):
    """Yield a namespace that all tests of a module share. The `key` fixture names objects in it."""
    with new_namespace(crds) as name:
        yield name


class Key(NamedTuple):
    """The namespace and name of an object."""

    namespace: str
    name: str

    def also(self, suffix):
        """Return the key for another object in the same namespace, with `suffix` after the name."""
        return Key(self.namespace, f"{self.name}-{suffix}")


@pytest.fixture
def key(module_namespace):
    """Return a unique Key in the module's namespace, which is faster than creating a namespace."""
    return Key(module_namespace, f"object-{next(_numbers)}")


_numbers = itertools.count()


@contextmanager
def new_namespace(plane):
    """Create a namespace, yield its name, and delete the namespace after the `with` block."""
    name = f"test-{next(_numbers)}"
    with admin_of(plane) as admin:
        assert admin.call("POST", NAMESPACES, {"metadata": {"name": name}}).status == 201
    try:
        yield name
    finally:
        end_namespace(plane, name)


def end_namespace(plane, name):
    """Delete a namespace with its Secrets and the operator's objects, removing their finalizers.

    The real test API server has no namespace controller that would empty the namespace.
    """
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
    """Poll until `condition()` is true. After `seconds`, raise an AssertionError naming `what`."""
    started = time.monotonic()
    while not condition():
        waited = time.monotonic() - started
        assert waited < seconds, f"not within {seconds:g} s: {what}"
        # Poll less often during a long wait, which leaves the CPU to the servers.
        time.sleep(min(max(waited / 10, 0.05), 0.25))


@contextmanager
def admin_of(plane):
    """Yield an `Api` client that is authenticated as the control plane's administrator."""
    with plane.session(plane.admin) as session:
        yield Api(plane.url, session)


@dataclass(frozen=True, slots=True)
class Answer:
    """The API server's response to one request: status code, JSON body and Warning header."""

    status: int
    body: Mapping[str, Any]
    warning: str

    @property
    def ok(self):
        return self.status < 300

    @property
    def causes(self):
        """The validation errors in the response, as a dict from field path to error text."""
        causes = {}
        for cause in self.body.get("details", {}).get("causes", ()):
            field = cause.get("field", "")
            causes[field] = f"{causes.get(field, '')}{cause['reason']}: {cause['message']}\n"
        return causes


class Api:
    """An API client for one user, which returns error responses instead of raising exceptions."""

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
        """Patch the object that has the namespace and name in `obj`."""
        metadata = obj["metadata"]
        path = f"{collection(kind, metadata['namespace'])}/{metadata['name']}{subresource}"
        return self.call("PATCH", path, body, content_type=content_type, **parameters)

    def apply(self, kind, obj, **parameters):
        """Apply `obj` with server-side apply. Pass `subresource="/status"` to apply its status."""
        parameters = {"fieldManager": "tests", "fieldValidation": "Strict"} | parameters
        return self.patch(kind, obj, obj, content_type=APPLY, **parameters)


def collection(kind, namespace):
    return f"/apis/{GROUP}/{VERSION}/namespaces/{namespace}/{kind.plural}"


def manifest(kind, key, spec, **metadata):
    """Return a manifest with the namespace and name in `key`, plus any extra `metadata`."""
    return {
        "apiVersion": API_VERSION,
        "kind": kind.kind,
        "metadata": key._asdict() | metadata,
        "spec": dict(spec),
    }


@pytest.fixture
def api_of(crds):
    """Yield a function that creates an `Api` client for a user. Clients close after the test."""
    with ExitStack() as stack:
        yield lambda user: Api(crds.url, stack.enter_context(crds.session(user)))


@pytest.fixture
def admin(crds, api_of):
    """Return an `Api` client that is authenticated as a cluster administrator."""
    return api_of(crds.admin)
