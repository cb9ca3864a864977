"""Who is measured: the operator, the floor in two languages, a kopf operator; each a process."""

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
QUIET_SECONDS = 1.0  # so long without work is idle
POLL_SECONDS = 0.1
LEAST_CPU = 0.2  # seconds: an idle operator has used 0.5 when it is up
CALLS = "lldap_operator_lldap_calls_total"
MIB = 2**20
BYTE_CODE = {"PYTHONDONTWRITEBYTECODE": ""}
"""Compiling at each start, as with that variable set, takes 6 MiB and a second."""


def cpu_seconds(pid: int | None) -> float:
    """Of all threads, user and system; 0 of a process that is not known."""
    try:
        text = Path(f"/proc/{pid}/stat").read_text(encoding="ascii")
    except OSError:
        return 0.0
    fields = text.rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / TICKS


class Process:
    """One contestant's process. Ends with its context."""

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
        """Ask it to end; kill it if it does not."""
        if self._process.poll() is not None:
            return
        self._process.send_signal(signal.SIGTERM)
        try:
            self._process.wait(STOP_SECONDS)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()

    def wait(self, seconds: float) -> None:
        """Until it ends by itself."""
        if self._process.wait(seconds):
            raise RuntimeError(f"it failed: see {self.log}")

    def check(self) -> None:
        """Raise RuntimeError if it has failed."""
        if self._process.poll():
            raise RuntimeError(f"it failed: see {self.log}")

    @property
    def ended(self) -> bool:
        """Whether it ended by itself."""
        return self._process.poll() is not None

    def sample(self) -> Sample:
        """Now."""
        return Sample(time.monotonic(), self.cpu())

    def cpu(self) -> float:
        """Seconds of CPU, of all threads, user and system."""
        return cpu_seconds(self.pid)

    def memory(self, field: str = "VmHWM") -> float:
        """MiB: `VmHWM` is the most that was resident, `VmRSS` what is now."""
        try:
            lines = Path(f"/proc/{self.pid}/status").read_text(encoding="ascii").splitlines()
        except OSError:
            return 0.0
        found = [line.split()[1] for line in lines if line.startswith(f"{field}:")]
        return int(found[0]) * 1024 / MIB if found else 0.0

    def wait_until_idle(self, seconds: float, least: float = LEAST_CPU) -> Sample:
        """The moment from which it used no CPU to speak of, after `least` seconds of it."""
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
"""Takes the bed, the namespace and the work."""

IMAGE = {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=1:glibc.malloc.mmap_threshold=131072"}
"""Of the environment that the image sets, what has to do with speed."""

_NOTHING: Mapping[str, str] = MappingProxyType({})
_SERIES = re.compile(r"^(\w+)(\{[^}]*\})? (\S+)$", re.MULTILINE)


def operator(
    bed: BenchmarkBed, namespace: str, _work: str, options: Sequence[str] = (), tree: Path = ROOT
) -> Process:
    """The product, as it is shipped but for leader election and what puts deletions off."""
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
        "--lldap-allow-unmanaged-references=true",
        "--lldap-max-deletions-per-minute=0",
        "--lldap-recycle-bin-seconds=0",
        f"--lldap-cluster-id={CLUSTER}",
        "--leader-elect=false",
        f"--workers={THREADS}",
        *options,
    ]
    environment = {"LLDAP_ADMIN_PASSWORD": bed.password, "PYTHONPATH": str(tree), **IMAGE}
    return Process(command, bed.log("operator"), environment | _mount_service_account(bed), tree)


def released_operator(bed: BenchmarkBed, namespace: str, work: str) -> Process:
    """The last release, with the same options and the same service account."""
    return operator(bed, namespace, work, tree=release.checkout())


def _mount_service_account(bed: BenchmarkBed) -> dict[str, str]:
    """Write the files that a Pod has; returns its variables."""
    folder, server = bed.plane.folder / "serviceaccount", urlsplit(bed.plane.url)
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
    """A program of this package."""
    command = [sys.executable, "-m", f"benchmarks.{name}", *arguments]
    return Process(command, bed.log(name), {"PYTHONPATH": str(ROOT), **environment})


def floor(bed: BenchmarkBed, namespace: str, work: str) -> Process:
    """Bare Python threads."""
    return module(bed, "floor", str(bed.job(work, namespace)))


def argon2(bed: BenchmarkBed, namespace: str, work: str) -> Process:
    """Only the key stretching of passwords, on all cores."""
    return module(bed, "alone", "stretching", str(bed.job(work, namespace)))


def argon2_as_in_the_image(bed: BenchmarkBed, namespace: str, work: str) -> Process:
    """The same with the operator's environment."""
    job = str(bed.job(work, namespace))
    return module(bed, "alone", "stretching", job, environment=IMAGE)


def go_floor(bed: BenchmarkBed, namespace: str, work: str) -> Process:
    """Bare Go routines."""
    return Process([str(built_go_floor(bed.folder)), str(bed.job(work, namespace))], bed.log("go"))


def kopf(bed: BenchmarkBed, namespace: str, work: str) -> Process:
    """A kopf operator that does the same job."""
    environment = {
        # It lists namespaces and CRDs, which the operator has no right to.
        "KUBECONFIG": str(bed.plane.write_kubeconfig(bed.plane.admin)),
        "BENCH_JOB": str(bed.job(work, namespace)),
    }
    options = ["--standalone", "--quiet", f"--namespace={namespace}"]
    options += ["--module=benchmarks.kopf_operator"]
    return module(bed, "kopf_main", "run", *options, environment=environment)


def built_go_floor(folder: Path) -> Path:
    """The Go program, built once a run."""
    program = folder / "floor-go"
    if not program.exists():
        source = ROOT / "benchmarks" / "floor-go"
        subprocess.run(["go", "build", "-o", str(program), "."], cwd=source, check=True)
    return program


def metrics(bed: BenchmarkBed) -> dict[str, float]:
    """The operator's own numbers: series to value."""
    with Connection(f"http://127.0.0.1:{bed.metrics_port}") as connection:
        return read_metrics(connection)


def count_calls(found: dict[str, float], operation: str) -> int:
    """How often that operation of lldap succeeded."""
    return int(found.get(f'{CALLS}{{operation="{operation}",outcome="ok"}}', 0))


def read_metrics(connection: Connection) -> dict[str, float]:
    """Any server's numbers: series to value."""
    text = connection.open("GET", "/metrics").read().decode()
    return {f"{name}{labels}": float(value) for name, labels, value in _SERIES.findall(text)}


def total(found: dict[str, float], name: str, *but: str) -> int:
    """The sum of a family's series, without those that hold one of `but`."""
    return int(
        sum(
            value
            for series, value in found.items()
            if series.startswith(f"{name}{{") and not any(word in series for word in but)
        )
    )
