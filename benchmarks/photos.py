"""Measure the memory of the operator and its commands when every account has a photo."""

import sys
import time
from collections.abc import Iterator
from pathlib import Path

from benchmarks import contestants, objects
from benchmarks.bed import BenchmarkBed
from benchmarks.contestants import Process
from benchmarks.lldap_server import ROOT
from benchmarks.results import Run
from benchmarks.settled import UPDATE_USER, Settled
from tests.support.pictures import picture

SCENARIO = "photos of 2 MB"
PHOTO_BYTES = 2_000_000
PATIENCE = 900.0
_ADOPTING = ("--lldap-adoption=IfUnprivileged",)


def photos(bed: BenchmarkBed, size: int, *, commands: bool) -> Iterator[Run]:
    """Adopt one account and replace its photo, run the `commands`, then adopt the others."""
    bed.clean_lldap()
    names = bed.names(size)
    bed.create_accounts(names)
    try:
        upload(bed, names)
        one = Settled(bed, bed.namespace(), names[:1])
        yield Run(SCENARIO, "adopting one", size, _adopt(one))
        proofs = (
            (["doctor"], f"reads {size + 1} users"),
            (["export"], f"{size} user"),
            (["release", f"--namespace={one.namespace}"], "released: 2"),
        )
        for arguments, proof in proofs if commands else ():
            yield Run(
                SCENARIO, arguments[0], size, run_command(bed, one.namespace, arguments, proof)
            )
        others = Settled(bed, bed.namespace(), names[1:])
        yield Run(SCENARIO, "adopting the others", size, _adopt(others))
    finally:
        # Delete the accounts by name, because lldap would need a minute to list them.
        bed.delete_accounts(names)


def upload(bed: BenchmarkBed, names: list[str], size: int = PHOTO_BYTES) -> None:
    """Give each account a photo."""
    with bed.directory() as lldap:
        photo = picture(size)
        for name in names:
            lldap.graphql(UPDATE_USER, {"user": {"id": name, "avatar": photo}})


def _adopt(made: Settled) -> dict[str, float]:
    users = objects.users(made.names)
    users[0]["spec"]["attributes"] = [{"name": "avatar", "value": [picture()]}]
    made.bed.create(made.namespace, users)
    with (
        made.watch() as seen,
        contestants.operator(made.bed, made.namespace, "users", _ADOPTING) as process,
    ):
        seen.wait(PATIENCE)
        values = _usage(process)
    with made.bed.directory() as lldap:
        found = lldap.graphql(f'{{ user(userId: "{made.names[0]}") {{ avatar }} }}')
    if found["user"]["avatar"] != picture():
        raise RuntimeError("the declared photo was not set")
    return values


def run_command(
    bed: BenchmarkBed, namespace: str, arguments: list[str], proof: str, tree: Path = ROOT
) -> dict[str, float]:
    """Run an `lldap-operator` command, and return its time, CPU time and peak memory.

    The output must contain `proof`. The exit code cannot show success, because it is 1 both for
    findings and for failures.
    """
    environment = {
        "KUBECONFIG": str(bed.plane.write_kubeconfig(bed.plane.admin)),
        "LLDAP_URL": bed.lldap,
        "LLDAP_ADMIN_PASSWORD": bed.password,
        "LLDAP_CLUSTER_ID": objects.CLUSTER,
        "POD_NAMESPACE": "lldap-operator",
        "WATCH_NAMESPACES": f"{namespace},lldap-operator",
        "PYTHONPATH": str(tree),
    }
    command = [sys.executable, "-m", "controller", *arguments]
    with Process(command, bed.log(arguments[0]), environment, tree) as process:
        values = _usage(process)
        while not process.ended and values["seconds"] < PATIENCE:
            values = {name: max(now, values[name]) for name, now in _usage(process).items()}
            time.sleep(0.01)
    output = process.log.read_text()
    if proof not in output:
        raise RuntimeError(f"{arguments[0]} did not do its job: {output[-2000:]}")
    return values


def _usage(process: Process) -> dict[str, float]:
    seconds = time.monotonic() - process.started
    return {"seconds": seconds, "CPU s": process.cpu(), "peak MiB": process.memory()}
