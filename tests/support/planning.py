"""Helpers that run the `plan` command on a test bed and compare its output with real changes."""

import json
from unittest.mock import patch

from controller.commands import sources
from informers import RestClient
from tests.support.commandline import run_on
from tests.support.manifestfiles import stream_of
from tests.support.migration import apply_object


def run_reading(bed, *words, answer=lambda _call: None, **options):
    """Run a command, and assert that it attempts no write.

    `answer` is called before each request to the API server. If it returns a response, the command
    gets that response instead of the server's.
    """
    api, writes = bed.operators_transport(), []
    api.before = answer
    rest = RestClient(api, call_seconds=8).fenced(writes.append)
    with patch.object(sources, "raise_on_write", writes.append):
        ran = run_on(bed, *words, rest=rest, **options)
    assert writes == []
    return ran


def plan(bed, objects, *flags, context=None, **options):
    """Run `plan` with `objects` on standard input, and return the exit code and the output.

    If `objects` is None, `flags` must name the input. `context` sets the namespace of the
    kubeconfig's context, and the command then gets no --namespace flag.
    """
    inputs = [] if objects is None else ["-"] if context else ["-", f"--namespace={bed.home}"]
    stdin = stream_of(objects or "")
    ran = run_reading(bed, "plan", *inputs, *flags, stdin=stdin, namespace=context, **options)
    return ran.code, ran.said.removesuffix("\n")


def report(bed, objects, *flags):
    """Run `plan --output=json` and return the parsed JSON, skipping the warnings before it."""
    text = plan(bed, objects, *flags, "--output=json")[1]
    return json.loads(text[text.index("{\n") :])


def lines(bed, objects, *flags, **options):
    """Run `plan` and return its lines, with the padding between columns reduced to one space."""
    text = plan(bed, objects, *flags, **options)[1]
    return [" ".join(line.split()) for line in text.splitlines()]


def apply(bed, objects):
    """Apply the objects server-side, and run the operator for three seconds on the test clock."""
    for each in objects:
        apply_object(bed, each | {"metadata": {"namespace": bed.home} | each["metadata"]})
    bed.run(3)


def observe(bed):
    """Return a snapshot of lldap's accounts and groups, keyed by name and UUID.

    An account's value holds its groups, its stored password and whether it is disabled. A group's
    value is the placeholder `NOTHING`.
    """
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
    """Yield the changes between two snapshots that `observe` returned."""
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
    """Yield the changes that a JSON plan predicts, in the format that `happened` yields."""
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
