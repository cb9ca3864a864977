"""`lldap-operator plan` of new users as a process: `python -m benchmarks.planning`.

The cluster and lldap are empty, so `plan` only reads a few short lists from them; the sandbox
serves both. The last release, or the checkout that `--against` names, takes turns with this one.
"""

import argparse
import os
import re
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

from benchmarks import release
from benchmarks.validating import documents
from sandbox.apiserver.http import ApiServerHttp
from sandbox.lldap.http import LldapServer
from tests.support.bed import ADMIN_PASSWORD, Bed

ROOT = Path(__file__).parents[1]
MAX_RATIO = 0.6


def manifests(users: int) -> str:
    """Return users with two groups and an attribute each, whose passwords are not managed."""
    text = "".join(documents(users))
    return re.sub(r"passwordSecretRef:\n.*", "passwordPolicy: Ignore", text)


def measure(
    checkout: Path, file: Path, settings: dict[str, str], users: int
) -> tuple[float, float]:
    """Run `plan` of a checkout once, and return its CPU seconds and its peak memory in MiB."""
    command = [sys.executable, "-m", "controller", "plan", str(file)]
    with subprocess.Popen(
        command, cwd=checkout, env=settings, stdout=subprocess.PIPE, text=True
    ) as process:
        assert process.stdout is not None
        said = process.stdout.read()
        _, _, usage = os.wait4(process.pid, 0)
    assert said.count("joins group-") == users, said[-1000:]
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024


def main() -> int:
    """Print the medians, and return 1 if this version misses its goal against the other."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--users", type=int, default=1_000)
    parser.add_argument("--repetitions", type=int, default=3)
    parser.add_argument("--against", type=Path)
    arguments = parser.parse_args()
    against = arguments.against or release.checkout()
    runs: dict[Path, list[tuple[float, float]]] = {ROOT: [], against: []}
    bed = Bed()
    with (
        tempfile.TemporaryDirectory() as folder,
        ApiServerHttp(bed.api) as api,
        LldapServer(bed.lldap) as lldap,
    ):
        api.kubeconfig(Path(folder, "kubeconfig"))
        file = Path(folder, "people.yaml")
        settings = {
            "KUBECONFIG": f"{folder}/kubeconfig",
            "LLDAP_URL": lldap.url,
            "LLDAP_ADMIN_PASSWORD": ADMIN_PASSWORD,
            "LLDAP_CLUSTER_ID": "benchmark",
            "LLDAP_VIRTUAL_GROUP_NAMESPACE": "lldap-system",
            "PYTHONPYCACHEPREFIX": f"{folder}/bytecode",
        }
        for checkout in runs:  # The first start compiles the code.
            file.write_text(manifests(40), encoding="utf-8")
            measure(checkout, file, settings, 40)
        file.write_text(manifests(arguments.users), encoding="utf-8")
        for _ in range(arguments.repetitions):
            for checkout, results in runs.items():
                results.append(measure(checkout, file, settings, arguments.users))
    seconds = [statistics.median(cpu for cpu, _ in results) for results in runs.values()]
    for cpu, (checkout, results) in zip(seconds, runs.items(), strict=True):
        print(f"{checkout}: CPU {cpu:.2f} s, {max(memory for _, memory in results):.0f} MiB")
    print(f"ratio: {seconds[0] / seconds[1]:.2f}")
    return int(seconds[0] > MAX_RATIO * seconds[1])


if __name__ == "__main__":
    sys.exit(main())
