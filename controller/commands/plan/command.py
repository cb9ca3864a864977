"""The command: its flags, connections and exit codes."""

import argparse
import logging
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from typing import BinaryIO, Final, NoReturn

from controller.commands.connections import api_server, lldap_server, opaque_clients
from controller.commands.plan.formats import FORMATS
from controller.commands.plan.planning import make_plan
from controller.commands.plan.simulation import MAX_ROUNDS, Sources, UnsettledError
from controller.commands.validate.findings import Findings
from controller.commands.validate.loading import add_path_arguments, load_objects
from controller.commands.validate.objects import check_objects
from controller.commands.validate.secrets import check_secrets
from controller.commands.words import printable
from controller.configuration.config import (
    VARIABLES,
    Config,
    ConfigError,
    CredentialsError,
    add_flags,
)
from controller.configuration.rules import Rules
from controller.configuration.values import read_hash_key
from controller.harness import ReasonedError
from controller.kubernetes.cluster import ClusterId
from controller.process.clock import SystemClock
from informers import ApiFailure
from lldap import LldapError
from lldap.passwords import Passwords

NOTHING_TO_DO: Final = 0
CHANGES: Final = 1
ERROR: Final = 2

_LOG = logging.getLogger("controller.commands.plan")


def add_plan(parser: argparse.ArgumentParser) -> None:
    """Add the arguments for `run_plan`."""
    add_path_arguments(parser)
    parser.add_argument(
        "--prune",
        action="store_true",
        help="Count objects of the files' namespaces that the files lack as deleted.",
    )
    parser.add_argument("-o", "--output", choices=FORMATS, default="text", help="Default: text.")
    of_lldap = [name for name in VARIABLES if name.startswith("lldap_")]
    add_flags(parser, [*of_lldap, "watch_namespaces", "call_seconds", "kubeconfig"])


def run_plan(
    arguments: argparse.Namespace,
    connecting: AbstractContextManager[Sources],
    stdin: BinaryIO,
    say: Callable[[str], None],
    complain: Callable[[str], None],
) -> int:
    """Run the command; the exit code."""
    findings, plan = Findings(), None
    try:
        loaded = load_objects(arguments.paths, arguments.namespace, stdin, findings)
        check_objects(loaded, findings)
        check_secrets(loaded, findings)
        if not findings.count_mistakes():
            with _only_errors_logged(), connecting as sources:
                plan = make_plan(sources, loaded, findings, prune=arguments.prune)
    except (ConfigError, CredentialsError) as error:
        complain(str(error))
    except (ApiFailure, LldapError, ReasonedError) as error:
        server = "the cluster" if isinstance(error, ApiFailure) else "lldap"
        complain(printable(f"{server} cannot be read: {error}. lldap-operator doctor says more"))
    except UnsettledError:
        complain(f"the changes do not end within {MAX_ROUNDS} rounds: plan them in smaller steps")
    except Exception:  # noqa: BLE001 - Python's own exit code, 1, would mean changes
        _LOG.exception("the plan failed")
    for finding in findings.all():
        complain(str(finding))
    if plan is None:
        return ERROR
    say(FORMATS[arguments.output](plan))
    return CHANGES if plan.has_changes else NOTHING_TO_DO


@contextmanager
def connect_sources(config: Config) -> Iterator[Sources]:
    """The cluster and the lldap of a configuration, for reading. Raises ConfigError, ApiFailure."""
    clock, key_file = SystemClock(), config.lldap_password_hash_key_file
    with (
        api_server(config.kubeconfig, config.call_seconds, clock) as rest,
        lldap_server(config, clock, before_write=refuse_write) as (session, own),
    ):
        cluster = ClusterId(config.lldap_cluster_id, rest)
        cluster.step()
        if cluster.value is None:
            raise cluster.mistake or ApiFailure(cluster.check())
        yield Sources(
            rules=Rules.of(config, cluster.value),
            rest=rest.fenced(refuse_write),
            session=session,
            passwords=Passwords(session, own, opaque_clients()),
            hash_key=None if key_file is None else read_hash_key(key_file),
            now=clock.now(),
        )


def refuse_write(_seconds: float) -> NoReturn:
    """Stops a request before it is sent."""
    raise RuntimeError("plan writes nothing")


@contextmanager
def _only_errors_logged() -> Iterator[None]:
    """The operator would log as done what is only planned."""
    logging.disable(logging.WARNING)
    try:
        yield
    finally:
        logging.disable(logging.NOTSET)
