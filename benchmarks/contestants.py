"""Start and observe the measured processes: the operator, kopf and the bare-call baselines."""

import os
import re
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from types import MappingProxyType
from typing import Self
from urllib.parse import urlsplit

from benchmarks import release
from benchmarks.bare import Connection
from benchmarks.bed import THREADS, BenchmarkBed
from benchmarks.lldap_server import ROOT
from benchmarks.objects import CLUSTER
from benchmarks.watch import Sample

TICKS = os.sysconf("SC_CLK_TCK")
STOP_SECONDS = 40.0
# A process counts as idle after this many seconds of using almost no CPU.
QUIET_SECONDS = 1.0
POLL_SECONDS = 0.1
# A process that has used fewer CPU seconds than this is still starting. The operator needs about
# 0.5 seconds to start.
LEAST_CPU = 0.2
CALLS = "lldap_operator_lldap_calls_total"
MIB = 2**20
# These signals make `operator_main` read lldap at once.
POLL = signal.SIGUSR1
RESYNC = signal.SIGUSR2
READ_SECONDS = 900.0
BYTE_CODE = {"PYTHONDONTWRITEBYTECODE": ""}
"""Allows cached bytecode. Compiling at each start would add 6 MiB and a second."""


def cpu_seconds(pid: int | None) -> float:
    """Return the user and system CPU seconds of a process, or 0 if it does not exist."""
    try:
        text = Path(f"/proc/{pid}/stat").read_text(encoding="ascii")
    except OSError:
        return 0.0
    fields = text.rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / TICKS


class Process:
    """A measured child process, which is stopped when its `with` block ends."""

    def __init__(
        self,
        command: Sequence[str],
        log: Path,
        environment: Mapping[str, str] | None = None,
        folder: Path = ROOT,
    ) -> None:
        self.log = log
        self.started = time.monotonic()
        with log.open("wb") as output:
            self._process = subprocess.Popen(
                command,
                stdout=output,
                stderr=output,
                cwd=folder,
                env={**os.environ, **BYTE_CODE, **(environment or {})},
            )
        self.pid = self._process.pid

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_error: object) -> None:
        self.stop()

    def stop(self) -> None:
        """Send SIGTERM to the process, and kill it if it has not exited after STOP_SECONDS."""
        if self._process.poll() is not None:
            return
        self._process.send_signal(signal.SIGTERM)
        try:
            self._process.wait(STOP_SECONDS)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()

    def wait(self, seconds: float) -> None:
        """Wait until the process exits, and raise RuntimeError if it failed."""
        if self._process.wait(seconds):
            raise RuntimeError(f"it failed: see {self.log}")

    def check(self) -> None:
        """Raise RuntimeError if the process has exited with an error."""
        if self._process.poll():
            raise RuntimeError(f"it failed: see {self.log}")

    @property
    def ended(self) -> bool:
        """Whether the process has exited."""
        return self._process.poll() is not None

    def sample(self) -> Sample:
        """Return the current time and the CPU seconds that the process has used."""
        return Sample(time.monotonic(), self.cpu())

    def cpu(self) -> float:
        """Return the user and system CPU seconds of all threads of the process."""
        return cpu_seconds(self.pid)

    def memory(self, field: str = "VmHWM") -> float:
        """Return the resident memory in MiB: the peak for `VmHWM`, or the current for `VmRSS`."""
        try:
            lines = Path(f"/proc/{self.pid}/status").read_text(encoding="ascii").splitlines()
        except OSError:
            return 0.0
        found = [line.split()[1] for line in lines if line.startswith(f"{field}:")]
        return int(found[0]) * 1024 / MIB if found else 0.0

    def reads(self) -> list[float]:
        """Return the seconds of each full read of lldap that the operator has finished."""
        return list(map(float, re.findall(rb"read of lldap: (\S+) s", self.log.read_bytes())))

    def read_lldap(self, kind: signal.Signals) -> float:
        """Make the operator POLL or RESYNC, and return the seconds of its next read of lldap."""
        before = len(self.reads())
        deadline = time.monotonic() + READ_SECONDS
        self._process.send_signal(kind)
        while not (new := self.reads()[before:]):
            if self.ended or time.monotonic() > deadline:
                raise TimeoutError(f"lldap was not read: see {self.log}")
            time.sleep(POLL_SECONDS)
        return new[0]

    def wait_until_idle(self, seconds: float, least: float = LEAST_CPU) -> Sample:
        """Wait until the process is idle, and return a sample from the start of the idle period.

        The process does not count as idle before it has used `least` CPU seconds.
        """
        deadline = time.monotonic() + seconds
        quiet = self.sample()
        while True:
            time.sleep(POLL_SECONDS)
            now = self.sample()
            if now.cpu - quiet.cpu > 2 / TICKS or now.cpu < least:
                quiet = now
            elif now.time - quiet.time >= QUIET_SECONDS:
                return quiet
            if self.ended or now.time > deadline:
                raise TimeoutError(f"not idle within {seconds:g} s: see {self.log}")


Start = Callable[[BenchmarkBed, str, str], Process]
"""A function that starts a measured process, given the bed, the namespace and the kind of work."""

IMAGE = {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=1:glibc.malloc.mmap_threshold=131072"}
"""The environment variables of the operator's image that affect speed."""

NO_RATE_LIMIT = "--lldap-max-deletions-per-minute=0"

_NOTHING: Mapping[str, str] = MappingProxyType({})
_SERIES = re.compile(r"^(\w+)(\{[^}]*\})? (\S+)$", re.MULTILINE)


def operator(
    bed: BenchmarkBed, namespace: str, _work: str, options: Sequence[str] = (), tree: Path = ROOT
) -> Process:
    """Start the operator without leader election, a deletion rate limit or the recycle bin."""
    faster = [
        "--lldap-allow-unmanaged-references=true",
        NO_RATE_LIMIT,
        "--lldap-recycle-bin-seconds=0",
        f"--workers={THREADS}",
    ]
    return shipped_operator(bed, namespace, [*faster, *options], tree)


def shipped_operator(
    bed: BenchmarkBed, namespace: str, options: Sequence[str] = (), tree: Path = ROOT
) -> Process:
    """Start the operator with its default behaviour, but without leader election."""
    command = [
        sys.executable,
        "-P",  # The packages come from `tree`.
        str(ROOT / "benchmarks" / "operator_main.py"),
        "run",
        f"--lldap-url={bed.lldap}",
        f"--metrics-address=127.0.0.1:{bed.metrics_port}",
        "--health-address=0",
        "--pod-namespace=lldap-operator",
        f"--watch-namespaces={namespace},lldap-operator",
        f"--lldap-cluster-id={CLUSTER}",
        "--leader-elect=false",
        *options,
    ]
    environment = {"LLDAP_ADMIN_PASSWORD": bed.password, "PYTHONPATH": str(tree), **IMAGE}
    return Process(command, bed.log("operator"), environment | _mount_service_account(bed), tree)


def released_operator(bed: BenchmarkBed, namespace: str, work: str) -> Process:
    """Start the last release of the operator, with the same options and service account."""
    return operator(bed, namespace, work, tree=release.checkout())


def _mount_service_account(bed: BenchmarkBed) -> dict[str, str]:
    """Write a Pod's service account files, and return the environment variables to use them."""
    folder = bed.plane.folder / "serviceaccount"
    server = urlsplit(bed.plane.url)
    folder.mkdir(mode=0o700, exist_ok=True)
    (folder / "token").write_text(bed.plane.operator.token)
    (folder / "ca.crt").write_bytes(bed.plane.ca_file.read_bytes())
    return {
        "BENCH_SERVICE_ACCOUNT": str(folder),
        "KUBECONFIG": "",
        "KUBERNETES_SERVICE_HOST": str(server.hostname),
        "KUBERNETES_SERVICE_PORT": str(server.port),
    }


def module(
    bed: BenchmarkBed, name: str, *arguments: str, environment: Mapping[str, str] = _NOTHING
) -> Process:
    """Start the module `benchmarks.<name>` as a process."""
    command = [sys.executable, "-m", f"benchmarks.{name}", *arguments]
    return Process(command, bed.log(name), {"PYTHONPATH": str(ROOT), **environment})


def floor(bed: BenchmarkBed, namespace: str, work: str) -> Process:
    """Start the baseline that makes only the necessary calls from Python threads."""
    return module(bed, "floor", str(bed.job(work, namespace)))


def argon2(bed: BenchmarkBed, namespace: str, work: str) -> Process:
    """Start the baseline that only hashes passwords with Argon2, on all cores."""
    return module(bed, "alone", "stretching", str(bed.job(work, namespace)))


def argon2_as_in_the_image(bed: BenchmarkBed, namespace: str, work: str) -> Process:
    """Start the Argon2 baseline with the memory allocator settings of the operator's image."""
    job = str(bed.job(work, namespace))
    return module(bed, "alone", "stretching", job, environment=IMAGE)


def go_floor(bed: BenchmarkBed, namespace: str, work: str) -> Process:
    """Start the baseline that makes only the necessary calls from goroutines."""
    return Process([str(built_go_floor(bed.folder)), str(bed.job(work, namespace))], bed.log("go"))


def kopf(bed: BenchmarkBed, namespace: str, work: str) -> Process:
    """Start a kopf operator that does the same job."""
    environment = {
        # kopf runs as an administrator, because it lists namespaces and CRDs, which the operator's
        # service account may not do.
        "KUBECONFIG": str(bed.plane.write_kubeconfig(bed.plane.admin)),
        "BENCH_JOB": str(bed.job(work, namespace)),
    }
    options = ["--standalone", "--quiet", f"--namespace={namespace}"]
    options += ["--module=benchmarks.kopf_operator"]
    return module(bed, "kopf_main", "run", *options, environment=environment)


def built_go_floor(folder: Path) -> Path:
    """Return the path of the Go baseline, and build it if `folder` does not have it yet."""
    program = folder / "floor-go"
    if not program.exists():
        source = ROOT / "benchmarks" / "floor-go"
        subprocess.run(["go", "build", "-o", str(program), "."], cwd=source, check=True)
    return program


def metrics(bed: BenchmarkBed) -> dict[str, float]:
    """Return the operator's Prometheus metrics, as a value for each series."""
    with Connection(f"http://127.0.0.1:{bed.metrics_port}") as connection:
        return read_metrics(connection)


def count_calls(found: dict[str, float], operation: str) -> int:
    """Return how many calls of an lldap operation succeeded, according to the metrics."""
    return int(found.get(f'{CALLS}{{operation="{operation}",outcome="ok"}}', 0))


def read_metrics(connection: Connection) -> dict[str, float]:
    """Return a server's Prometheus metrics, as a value for each series."""
    text = connection.open("GET", "/metrics").read().decode()
    return {f"{name}{labels}": float(value) for name, labels, value in _SERIES.findall(text)}


def total(found: dict[str, float], name: str, *but: str) -> int:
    """Return the sum of a metric's series, leaving out series that contain a word of `but`."""
    return int(
        sum(
            value
            for series, value in found.items()
            if series.startswith(f"{name}{{") and not any(word in series for word in but)
        )
    )
