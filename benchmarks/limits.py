"""Gives lldap a CPU limit, as a Pod's would, or puts a rate limit or a slow link in front of it."""

import http.client
import math
import os
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, closing, contextmanager, suppress
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import urlsplit

from benchmarks.bare import CALL_SECONDS

_CGROUPS = Path("/sys/fs/cgroup")
# Kubernetes enforces a CPU limit in periods of this many microseconds.
_PERIOD = 100_000
_CHUNK_BYTES = 2**16
# This program runs only while its core has nothing else to do, and ends with its parent.
_SPIN = """
import os, sys
os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))
while os.getppid() == int(sys.argv[1]):
    sum(range(10**5))
"""


def can_limit_cpu() -> bool:
    """Return whether this process may create a cgroup with a CPU limit, which takes root."""
    try:
        with _cgroup(1.0):
            return True
    except OSError:
        return False


@contextmanager
def cpu_limit(pid: int, cpus: float) -> Iterator[None]:
    """Limit a process to this share of a core until the `with` block ends."""
    before = _cgroup_of(pid)
    with _cores_awake(), _cgroup(cpus) as limited:
        (limited / "cgroup.procs").write_text(str(pid))
        try:
            yield
        finally:
            (before / "cgroup.procs").write_text(str(pid))


@contextmanager
def _cores_awake() -> Iterator[None]:
    """Keep all cores from sleeping, by running one process with idle priority for each core.

    A process with a CPU limit sleeps for most of each period. In a virtual machine on a busy host,
    a sleeping core can be slow to resume, and the time of a login then varies severalfold.
    """
    command = [sys.executable, "-c", _SPIN, str(os.getpid())]
    with ExitStack() as stack:
        for _ in os.sched_getaffinity(0):
            spinner = stack.enter_context(subprocess.Popen(command))
            stack.callback(spinner.kill)
        yield


def _is_cgroup_v2() -> bool:
    return (_CGROUPS / "cgroup.controllers").exists()


def _root() -> Path:
    return _CGROUPS if _is_cgroup_v2() else _CGROUPS / "cpu"


def _cgroup_of(pid: int) -> Path:
    controller = "" if _is_cgroup_v2() else "cpu"
    lines = (line.split(":", 2) for line in Path(f"/proc/{pid}/cgroup").read_text().splitlines())
    path = next(path for _, controllers, path in lines if controller in controllers.split(","))
    return _root() / path.lstrip("/")


@contextmanager
def _cgroup(cpus: float) -> Iterator[Path]:
    folder = _root() / f"lldap-benchmark-{os.getpid()}"
    quota = round(cpus * _PERIOD)
    folder.mkdir()
    try:
        # Both files have the period of Kubernetes by default.
        (folder / ("cpu.max" if _is_cgroup_v2() else "cpu.cfs_quota_us")).write_text(str(quota))
        yield folder
    finally:
        folder.rmdir()


class _TokenBucket:
    """Admits a burst of requests, and then a steady number each minute. It is thread-safe."""

    def __init__(self, per_minute: int, burst: int) -> None:
        self._per_second = per_minute / 60
        self._burst = burst
        self._tokens = float(burst)
        self._filled = time.monotonic()
        self._lock = threading.Lock()

    def admits(self) -> bool:
        with self._lock:
            now = time.monotonic()
            self._tokens = min(self._burst, self._tokens + (now - self._filled) * self._per_second)
            self._filled = now
            if self._tokens < 1:
                return False
            self._tokens -= 1
            return True


def rate_limit(
    url: str, *, per_minute: int, burst: int, prefix: str = "/"
) -> AbstractContextManager[str]:
    """Run a proxy for `url` that answers further requests with HTTP 429, and yield its URL.

    The limit covers the paths that begin with `prefix`.
    """
    bucket = _TokenBucket(per_minute, burst)
    return _proxy(url, admits=lambda path: not path.startswith(prefix) or bucket.admits())


def slow_link(url: str, *, bits_per_second: float) -> AbstractContextManager[str]:
    """Run a proxy for `url` that sends each response at this rate, and yield its URL."""
    return _proxy(url, bytes_per_second=bits_per_second / 8)


@contextmanager
def _proxy(
    url: str, admits: Callable[[str], bool] = lambda _: True, bytes_per_second: float = math.inf
) -> Iterator[str]:
    class Proxy(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            if not admits(self.path):
                self._respond(HTTPStatus.TOO_MANY_REQUESTS, [("Retry-After", "1")], b"")
                return
            upstream = http.client.HTTPConnection(urlsplit(url).netloc, timeout=CALL_SECONDS)
            with closing(upstream):
                upstream.request(self.command, self.path, body, dict(self.headers))
                response = upstream.getresponse()
                self._respond(response.status, response.getheaders(), response.read())

        do_GET = do_POST  # noqa: N815 - the base class looks for this name

        def _respond(self, status: int, headers: list[tuple[str, str]], body: bytes) -> None:
            self.send_response_only(status)
            for name, value in headers:
                if name.lower() not in {"content-length", "transfer-encoding", "connection"}:
                    self.send_header(name, value)
            self.send_header("Content-Length", str(len(body)))
            self.send_header("Connection", "close")
            self.end_headers()
            # The client closes the connection when its timeout has passed.
            with suppress(ConnectionError):
                for begin in range(0, len(body), _CHUNK_BYTES):
                    chunk = body[begin : begin + _CHUNK_BYTES]
                    time.sleep(len(chunk) / bytes_per_second)
                    self.wfile.write(chunk)

    with ThreadingHTTPServer(("127.0.0.1", 0), Proxy) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
