"""`plan` on the servers of a bed."""

import argparse
import json
import os
from contextlib import nullcontext

from controller.commands.flags.manifests import add_plan
from controller.commands.plan.command import run_plan
from controller.commands.sources import Sources
from informers import RestClient
from lldap import Credentials, Session
from lldap.opaque import ClientV07, ClientV40
from lldap.passwords import OwnCredentials, Passwords
from sandbox.lldap.transport import InProcessTransport as LldapTransport
from tests.support.bed import ADMIN_PASSWORD, HASH_KEY
from tests.support.manifestfiles import stream_of
from tests.support.migration import apply_object


def sources_of(bed, answer=lambda _call: None, hash_key=HASH_KEY):
    """Return the servers for a command that only reads, and a list that notes every write."""
    api, writes = bed.operators_transport(), []
    api.before = answer
    own = OwnCredentials(lambda: Credentials("admin", ADMIN_PASSWORD))
    transport = LldapTransport(bed.lldap, caller="plan")
    session = Session(transport, own, clock=bed.clock, call_seconds=8, before_write=writes.append)
    clients = [ClientV07(random=os.urandom, stretch=bed.stretch), ClientV40()]
    sources = Sources(
        rules=bed.operator.rules,
        rest=RestClient(api, call_seconds=8, fence=writes.append),
        session=session,
        passwords=Passwords(session, own, clients),
        hash_key=hash_key,
        now=bed.clock.now(),
    )
    return sources, writes


def plan(bed, objects, *flags, answer=lambda _call: None, hash_key=HASH_KEY, context=None):
    """Plan objects on standard input, or with None those that the flags name.

    Returns the exit code and the output. It must not try to write, which nothing here prevents.
    `answer` may answer a call in the place of the API server. With `context`, the namespace of
    the kubeconfig's context, no --namespace is given.
    """
    sources, writes = sources_of(bed, answer, hash_key)
    parser, said = argparse.ArgumentParser(), []
    add_plan(parser)
    inputs = [] if objects is None else ["-"] if context else ["-", f"--namespace={bed.home}"]
    parser.set_defaults(context_namespace=context)
    arguments, stdin = parser.parse_args([*inputs, *map(str, flags)]), stream_of(objects or "")
    code = run_plan(arguments, nullcontext(sources), stdin, said.append, said.append)
    assert writes == []
    return code, "\n".join(said)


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
