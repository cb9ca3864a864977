"""Compare the operator with lldap's `bootstrap.sh`: `make bench-bootstrap`.

Each tool gets new servers, creates the same people, and then changes one person's display name.
The result is verified in lldap after each step, because the script exits with 0 even if lldap
rejects a mutation.
"""

import argparse
import json
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager
from functools import partial
from pathlib import Path

from benchmarks import contestants, objects, settled
from benchmarks.bare import Connection
from benchmarks.bed import BUILT_IN, BenchmarkBed, bed
from benchmarks.lldap_server import LLDAP_SERVERS, LLDAP_URL
from benchmarks.objects import Object
from benchmarks.results import Run
from benchmarks.watch import Watch

NAME = "bootstrap.sh"
SCENARIOS = ("create all people", "change one person")
FIGURES = ("bootstrap.sh, seconds", "operator, seconds", "ratio")
# These environment variables have the paths of bootstrap.sh and of lldap_set_password.
SCRIPT = "BOOTSTRAP"
SET_PASSWORD = "SET_PASSWORD"

GROUPS = ("family", "media", "wiki")
TIMEOUT_SECONDS = 3_600.0
ACCOUNTS = "{ users { id email displayName groups { displayName } } }"

Apply = Callable[[list[Object]], float]
"""A function that brings people into lldap with one tool, and returns the seconds that it took."""


def make_people(count: int) -> list[Object]:
    """Return `count` people in the format of the script's user files."""
    return [
        {
            "id": name,
            "email": f"{name}@example.org",
            "displayName": f"The user {name}",
            "password": f"first-of-{name}",
            "groups": list(GROUPS),
        }
        for name in (f"person-{number}" for number in range(count))
    ]


def _time_command(command: list[str], log: Path, environment: dict[str, str]) -> float:
    # The caller's environment is left out, so that no proxy or LLDAP_ variable has an effect.
    environment = {"PATH": os.environ["PATH"], "HOME": str(log.parent), **environment}
    with log.open("wb") as output:
        began = time.monotonic()
        subprocess.run(command, env=environment, stdout=output, stderr=output, check=True)
        return time.monotonic() - began


@contextmanager
def use_script(script: Path, set_password: Path, servers: BenchmarkBed) -> Iterator[Apply]:
    """Yield a function that writes the script's files and times one run of the script."""
    environment = {
        "LLDAP_URL": servers.lldap,
        "LLDAP_ADMIN_PASSWORD": servers.password,
        "LLDAP_SET_PASSWORD_PATH": str(set_password),
    }
    for name in ("USER_CONFIGS", "GROUP_CONFIGS", "USER_SCHEMAS", "GROUP_SCHEMAS"):
        (servers.folder / name).mkdir()
        environment[f"{name}_DIR"] = str(servers.folder / name)
    for name in GROUPS:
        (servers.folder / "GROUP_CONFIGS" / f"{name}.json").write_text(json.dumps({"name": name}))

    def apply(people: list[Object]) -> float:
        for person in people:
            file = servers.folder / "USER_CONFIGS" / f"{person['id']}.json"
            file.write_text(json.dumps(person))
        return _time_command(["bash", str(script)], servers.log("bootstrap"), environment)

    yield apply


def _manifests(people: list[Object]) -> str:
    names = [person["id"] for person in people]
    users = objects.users(names, passwords=True)
    for user, person in zip(users, people, strict=True):
        user["spec"] |= {key: person[key] for key in ("email", "displayName", "groups")}
    items = objects.groups(GROUPS) + objects.secrets(names) + users
    return json.dumps({"apiVersion": "v1", "kind": "List", "items": items})


@contextmanager
def use_operator(servers: BenchmarkBed) -> Iterator[Apply]:
    """Start the operator, and yield a function that times `kubectl apply` until all is Ready."""
    namespace = servers.namespace()
    file = servers.folder / "people.json"
    environment = {"KUBECONFIG": str(servers.plane.write_kubeconfig(servers.plane.admin))}
    command = ["kubectl", "apply", "--server-side", f"--namespace={namespace}", f"-f={file}"]
    with ExitStack() as stack:
        process = stack.enter_context(contestants.operator(servers, namespace, "mixed"))
        settled.wait_until_settled(servers, process, len(BUILT_IN))
        users, memberships = (
            stack.enter_context(Watch(servers.api, namespace, kind))
            for kind in ("LldapUser", "LldapMembership")
        )
        applied: list[Object] = []

        def apply(people: list[Object]) -> float:
            file.write_text(_manifests(people))
            process.wait_until_idle(TIMEOUT_SECONDS)
            # A changed LldapUser is still Ready for its old spec, which must not stop the clock.
            for person in people:
                if person not in applied:
                    users.forget_one(person["id"])
            applied[:] = people
            began = time.monotonic()
            _time_command(command, servers.log("kubectl"), environment)
            users.wait(TIMEOUT_SECONDS, len(people), process.check)
            memberships.wait(TIMEOUT_SECONDS, len(GROUPS) * len(people), process.check)
            return time.monotonic() - began

        yield apply


def verify(servers: BenchmarkBed, people: list[Object]) -> None:
    """Raise an error unless lldap has exactly these people, and each of them can log in."""
    with servers.directory() as lldap:
        found = {user["id"]: user for user in lldap.graphql(ACCOUNTS)["users"]}
    if differing := found.keys() ^ {"admin", *(person["id"] for person in people)}:
        raise RuntimeError(f"accounts are missing or unexpected in lldap: {sorted(differing)}")
    with Connection(servers.lldap) as connection:
        for person in people:
            account = found[person["id"]]
            account["groups"] = sorted(group["displayName"] for group in account["groups"])
            if wrong := [key for key, value in account.items() if value != person[key]]:
                raise RuntimeError(f"the account {person['id']} differs in: {', '.join(wrong)}")
            login = {"username": person["id"], "password": person["password"]}
            connection.call("POST", "/auth/simple/login", login)


def measure(
    tool: Callable[[BenchmarkBed], AbstractContextManager[Apply]], count: int
) -> list[float]:
    """Return the seconds that a tool takes to create `count` people, and then to change one."""
    people = make_people(count)
    seconds = []
    changed = [*people[:-1], people[-1] | {"displayName": "A new name"}]
    with bed() as servers, tool(servers) as apply:
        for wanted in (people, changed):
            seconds.append(apply(wanted))
            verify(servers, wanted)
    return seconds


def find_problem() -> str:
    """Return what the comparison lacks, or "" if it can run."""
    for variable in (SCRIPT, SET_PASSWORD):
        if not Path(path := os.environ.get(variable, "")).is_file():
            return f"'{path}' is not a file: set {variable}= as in docs/benchmarks.md"
    if os.environ.get(LLDAP_URL) or not os.environ.get(LLDAP_SERVERS):
        return f"each tool needs a new, real lldap: set {LLDAP_SERVERS}, unset {LLDAP_URL}"
    # When it runs as root, the script would install its missing programs without asking.
    missing = [name for name in ("curl", "jq", "jo", "kubectl") if not shutil.which(name)]
    return f"install these programs first: {', '.join(missing)}" if missing else ""


def run(_bed: object, size: int) -> Iterator[Run]:
    """Measure both tools with `size` people, or say why the comparison is left out."""
    if problem := find_problem():
        print(f"{NAME}: left out: {problem}", file=sys.stderr)
        return
    paths = (Path(os.environ[each]).resolve() for each in (SCRIPT, SET_PASSWORD))
    times = [measure(tool, size) for tool in (partial(use_script, *paths), use_operator)]
    for scenario, theirs, ours in zip(SCENARIOS, *times, strict=True):
        values = dict(zip(FIGURES, (theirs, ours, theirs / ours), strict=True))
        yield Run(scenario, "operator", size, values)


def main() -> None:
    """Measure both tools, and print their times."""
    parser = argparse.ArgumentParser("benchmarks.bootstrap", description=__doc__)
    parser.add_argument("--count", type=int, default=100, help="the number of people")
    count = parser.parse_args().count
    if count < 1:
        parser.error("the number of people must be at least 1")
    if problem := find_problem():
        parser.error(problem)
    for each in run(None, count):
        print(f"{each.scenario}:", "; ".join(f"{n} {v:.1f}" for n, v in each.values.items()))


if __name__ == "__main__":
    main()
