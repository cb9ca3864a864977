"""`plan` on the servers of a bed."""

import argparse
import os
from contextlib import nullcontext

from controller.commands.plan.command import add_plan, run_plan
from controller.commands.plan.simulation import Sources
from informers import RestClient
from lldap import Credentials, Session
from lldap.opaque import ClientV07, ClientV40
from lldap.passwords import OwnCredentials, Passwords
from sandbox.apiserver.transport import InProcessTransport as ApiTransport
from sandbox.lldap.transport import InProcessTransport as LldapTransport
from tests.support.bed import ADMIN_PASSWORD, HASH_KEY
from tests.support.manifestfiles import stream_of


def plan(bed, objects, *flags, answer=lambda _call: None, hash_key=HASH_KEY):
    """The exit code and what it prints. It must not try to write, which nothing here prevents.

    `answer` may answer a call in the place of the API server.
    """
    api, writes = ApiTransport(bed.api, user="admin"), []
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
    parser, said = argparse.ArgumentParser(), []
    add_plan(parser)
    arguments = parser.parse_args(["-", f"--namespace={bed.home}", *flags])
    code = run_plan(arguments, nullcontext(sources), stream_of(objects), said.append, said.append)
    assert writes == []
    return code, "\n".join(said)
