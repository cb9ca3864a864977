"""Measure the peak memory of one large directory through its creation, a restart and passwords."""

from collections.abc import Iterator

from benchmarks import contestants, objects
from benchmarks.bed import BenchmarkBed
from benchmarks.results import Run
from benchmarks.settled import LISTING_SECONDS, Settled, wait_until_settled
from benchmarks.throughput import PATIENCE, SECONDS_PER_OBJECT
from benchmarks.watch import Watch

SCENARIO = "memory of users with three groups"
PEAK = "peak MiB"
# The operator hashes only a few passwords at a time, so more passwords would need no more memory.
WITH_PASSWORDS = 50


def run(bed: BenchmarkBed, size: int) -> Iterator[Run]:
    """Create `size` users with three groups each, restart the operator, and change passwords.

    The last figure is the peak of the restarted process, so it includes the restart.
    """
    bed.clean_lldap()
    namespace = bed.namespace()
    names = bed.names(size)
    groups = bed.names(3, "g")
    with_passwords = Settled(bed, namespace, names[:WITH_PASSWORDS])
    users = objects.users(with_passwords.names, passwords=True)
    users += objects.users(names[WITH_PASSWORDS:])
    for user in users:
        user["spec"]["groups"] = groups
    bed.create(namespace, objects.secrets(with_passwords.names) + objects.groups(groups) + users)
    memberships = len(groups) * size
    timeout = PATIENCE + memberships * SECONDS_PER_OBJECT

    def peak(phase: str, process: contestants.Process) -> Run:
        return Run(SCENARIO, phase, size, {PEAK: process.memory()})

    with (
        Watch(bed.api, namespace, "LldapUser", expected=size) as seen,
        Watch(bed.api, namespace, "LldapMembership", expected=memberships) as members,
    ):
        with contestants.operator(bed, namespace, "mixed") as process:
            seen.wait(timeout, check=process.check)
            members.wait(timeout, check=process.check)
            process.wait_until_idle(LISTING_SECONDS)
            yield peak("creation", process)
        with contestants.operator(bed, namespace, "mixed") as process, bed.api() as api:
            wait_until_settled(bed, process, size + memberships)
            yield peak("restart", process)
            for name in with_passwords.names:
                seen.forget_one(name)
                with_passwords.rotate(api, name, "second")
            seen.wait(timeout, check=process.check)
            yield peak("password changes", process)
