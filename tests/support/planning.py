"""`plan` on the servers of a bed."""

import json
from unittest.mock import patch

from controller.commands import sources
from informers import RestClient
from tests.support.commandline import run_on
from tests.support.manifestfiles import stream_of
from tests.support.migration import apply_object


def run_reading(bed, *words, answer=lambda _call: None, **options):
    """Run a command that must not even try to write.

    `answer` may answer a call in the place of the API server.
    """
    api, writes = bed.operators_transport(), []
    api.before = answer
    rest = RestClient(api, call_seconds=8, fence=writes.append)
    with patch.object(sources, "raise_on_write", writes.append):
        ran = run_on(bed, *words, rest=rest, **options)
    assert writes == []
    return ran


def plan(bed, objects, *flags, context=None, **options):
    """Plan objects on standard input, or with None those that the flags name.

    Returns the exit code and the output. With `context`, the namespace of the kubeconfig's
    context, no --namespace is given.
    """
    inputs = [] if objects is None else ["-"] if context else ["-", f"--namespace={bed.home}"]
    stdin = stream_of(objects or "")
    ran = run_reading(bed, "plan", *inputs, *flags, stdin=stdin, namespace=context, **options)
    return ran.code, ran.said.removesuffix("\n")


def report(bed, objects, *flags):
    """The plan as JSON, without the warnings that standard error has before it."""
    text = plan(bed, objects, *flags, "--output=json")[1]
    return json.loads(text[text.index("{\n") :])


def lines(bed, objects, *flags, **options):
    """The lines of a plan without columns."""
    text = plan(bed, objects, *flags, **options)[1]
    return [" ".join(line.split()) for line in text.splitlines()]


def apply(bed, objects):
    """Apply objects server-side, and let the operator work."""
    for each in objects:
        apply_object(bed, each | {"metadata": {"namespace": bed.home} | each["metadata"]})
    bed.run(3)


def observe(bed):
    """Each user's uuid, groups, password and whether it is disabled; each group's uuid."""
    with bed.lldap.database() as store:
        groups = {
            (row.columns["display_name"], row.columns["uuid"]): set(row.links)
            for row in store.state.groups.rows.values()
        }
        users = {
            (name, row.columns["uuid"]): (
                {key for key, members in groups.items() if name in members},
                store.password(name),
                row.columns["mail"].endswith(".invalid"),
            )
            for name, row in store.state.users.rows.items()
        }
    return users | dict.fromkeys(groups, NOTHING)


NOTHING = (frozenset(), None, False)


def happened(before, after):
    yield from ((name, "delete") for name, _ in before.keys() - after.keys())
    yield from ((name, "create") for name, _ in after.keys() - before.keys())
    for key, (groups, password, disabled) in after.items():
        had, old_password, was_disabled = before.get(key, NOTHING)
        yield from ((key[0], "joins", name) for name, _ in groups - had)
        yield from ((key[0], "leaves", name) for name, _ in had - groups)
        if disabled != was_disabled:
            yield key[0], "disable" if disabled else "enable"
        if password != old_password and not disabled:
            yield key[0], "set the password"


def foreseen(said):
    for each in (each for each in said["changes"] if each["type"] in {"user", "group"}):
        words = {each["action"], *each["steps"]} & {
            "create",
            "delete",
            "disable",
            "enable",
            "set the password",
        }
        yield from ((each["name"], word) for word in words)
        for verb in ("joins", "leaves"):
            yield from ((each["name"], verb, change["group"]) for change in each[verb])
