"""The command: its flags, connections and exit codes."""

import argparse
import logging
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager
from typing import Any, BinaryIO, Final, NoReturn

from controller.commands.connections import api_server, lldap_server, opaque_clients
from controller.commands.plan.formats import FORMATS, format_errors
from controller.commands.plan.planning import make_plan
from controller.commands.plan.pruning import Scope
from controller.commands.plan.result import Plan
from controller.commands.plan.selector import parse_selector
from controller.commands.plan.simulation import MAX_ROUNDS, Sources, UnsettledError
from controller.commands.validate.arguments import Inputs, add_input_arguments
from controller.commands.validate.findings import Findings, Level
from controller.commands.validate.loading import load_objects
from controller.commands.validate.objects import check_objects
from controller.commands.validate.secrets import check_secrets
from controller.commands.words import printable
from controller.configuration.config import (
    VARIABLES,
    ConfigError,
    CredentialsError,
    add_flags,
    load,
    mistaken,
    require_own_namespace,
)
from controller.configuration.rules import Rules
from controller.configuration.values import read_hash_key
from controller.harness import ReasonedError
from controller.kubernetes.cluster import ClusterId
from controller.process.clock import SystemClock
from informers import ApiFailure, StatusError, StatusKind
from lldap import LldapError
from lldap.passwords import Passwords

NOTHING_TO_DO: Final = 0
CHANGES: Final = 1
ERROR: Final = 2

_BIND_THE_ROLE: Final = (
    "Bind the ClusterRole lldap-operator-plan of deploy/plan-role to your account"
)
_LOG = logging.getLogger("controller.commands.plan")


def add_plan(parser: argparse.ArgumentParser) -> None:
    """Add the arguments for `run_plan`."""
    add_input_arguments(parser, assumed="that of the context")
    parser.set_defaults(context_namespace=None)
    parser.add_argument(
        "--prune",
        action="store_true",
        help="Count objects that the files lack as deleted: those that --selector matches, or "
        "else those in the files' namespaces and in --namespace.",
    )
    parser.add_argument(
        "-l",
        "--selector",
        type=parse_selector,
        help="Apply and prune only objects with these labels, as kubectl apply does. "
        "Example: kustomize.toolkit.fluxcd.io/name=people.",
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
    """Run the command and return its exit code."""
    findings, errors, plan = Findings(), [], None
    try:
        plan = _check_and_plan(arguments, connecting, stdin, findings)
    except (ConfigError, CredentialsError) as error:
        errors.append(str(error))
    except (ApiFailure, LldapError, ReasonedError) as error:
        errors.append(printable(_explain_failed_read(error)))
    except UnsettledError:
        errors.append(f"the changes do not end within {MAX_ROUNDS} rounds: plan fewer at a time")
    except Exception:  # noqa: BLE001 - Python's own exit code, 1, would mean changes
        _LOG.exception("the plan failed")
        errors.append("plan failed with an internal error: standard error has the traceback")
    # The plan says in its own words what could not be checked.
    remarks = [str(each) for each in findings.all() if each.level is not Level.NOT_CHECKED]
    for line in (*errors, *remarks):
        complain(line)
    if plan is None:
        if report := format_errors(arguments.output, [*errors, *remarks]):
            say(report)
        return ERROR
    if arguments.output != "text":
        plan.warnings.extend(each.replace(Level.WARNING.value, "", 1) for each in remarks)
    say(FORMATS[arguments.output](plan))
    return CHANGES if plan.has_changes else NOTHING_TO_DO


def _explain_failed_read(error: Exception) -> str:
    server = "the cluster" if isinstance(error, ApiFailure) else "lldap"
    if isinstance(error, StatusError) and error.kind is StatusKind.FORBIDDEN:
        return f"{server} cannot be read: {error}. {_BIND_THE_ROLE}"
    advice = "" if "doctor" in str(error) else ". kubectl lldap doctor says more"
    return f"{server} cannot be read: {error}{advice}"


def _check_and_plan(
    arguments: argparse.Namespace,
    connecting: AbstractContextManager[Sources],
    stdin: BinaryIO,
    findings: Findings,
) -> Plan | None:
    scope = Scope(arguments.prune, arguments.selector, arguments.namespace)
    inputs = Inputs.of(arguments, "plan", arguments.context_namespace)
    loaded = load_objects(inputs, stdin, findings, may_be_empty=scope.is_explicit)
    check_objects(loaded, findings)
    check_secrets(loaded, findings)
    if findings.count() or loaded.needs_build or not (loaded.objects or scope.is_explicit):
        return None
    with _only_errors_logged(), connecting as sources:
        return make_plan(sources, loaded, findings, scope)


@contextmanager
def connect_sources(
    environ: Mapping[str, str], flags: Mapping[str, Any], detected: Mapping[str, str]
) -> Iterator[Sources]:
    """Connect to the cluster and to lldap, for reading only. Raises ConfigError, ApiFailure."""
    config = load(environ, flags, detected)
    require_own_namespace(environ, flags)
    clock, key_file = SystemClock(), config.lldap_password_hash_key_file
    with (
        api_server(config.kubeconfig, config.call_seconds, clock) as rest,
        lldap_server(config, clock, before_write=refuse_write) as (session, own),
    ):
        cluster = ClusterId(config.lldap_cluster_id, rest)
        cluster.step()
        if cluster.mistake is not None:
            why = f"is not set, and the namespace kube-system cannot be read. {_BIND_THE_ROLE}"
            raise mistaken("LLDAP_CLUSTER_ID", why)
        if cluster.value is None:
            raise ApiFailure(cluster.check())
        yield Sources(
            rules=Rules.of(config, cluster.value),
            rest=rest.fenced(refuse_write),
            session=session,
            passwords=Passwords(session, own, opaque_clients()),
            hash_key=None if key_file is None else read_hash_key(key_file),
            now=clock.now(),
        )


def refuse_write(_seconds: float) -> NoReturn:
    """Stop a request that would write, before it is sent."""
    raise RuntimeError("plan writes nothing")


@contextmanager
def _only_errors_logged() -> Iterator[None]:
    """Silence the operator, which would log as done what is only planned."""
    logging.disable(logging.WARNING)
    try:
        yield
    finally:
        logging.disable(logging.NOTSET)
