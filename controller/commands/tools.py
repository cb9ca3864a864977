"""All commands but `run`, which starts sooner and stays smaller without importing them."""

import argparse
import os
import sys
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import AbstractContextManager, ExitStack, contextmanager, nullcontext, suppress
from functools import partial
from pathlib import Path

from controller.commands import colour
from controller.commands.access.command import run_access
from controller.commands.connections import Route, routed
from controller.commands.doctor import run_doctor
from controller.commands.migrate.commands import run_migration
from controller.commands.output import complain, say
from controller.commands.overview import PLUGIN
from controller.commands.plan.command import connect_sources, run_plan
from controller.commands.plan.simulation import Sources
from controller.commands.plugin.discovery import NoOperatorError
from controller.commands.plugin.reader import DiscoveryError
from controller.commands.plugin.target import Target, names_lldap, operator_target
from controller.commands.progress import Progress
from controller.commands.purge import run_purge
from controller.commands.release import run_release
from controller.commands.validate.command import run_validate
from controller.commands.words import printable
from controller.configuration.config import ConfigError, load_some, mistaken
from controller.configuration.values import read_file
from controller.kubernetes.cluster import current_context
from controller.kubernetes.context import Context
from controller.process.clock import SystemClock


def run_tool(arguments: argparse.Namespace, detected: Mapping[str, str], program: str) -> int:
    """Run the command that `arguments` names, and return the exit code. Raises ConfigError."""
    flags = vars(arguments)
    with ExitStack() as stack:
        progress = None
        reads_keyboard = "-" in (*flags.get("paths", ()), *(flags.get("filename") or ()))
        if colour.can_draw(sys.stderr, os.environ) and not (reads_keyboard and os.isatty(0)):
            progress = Progress(arguments.command, sys.stderr, SystemClock())
            stack.enter_context(progress.shown())
        stack.enter_context(routed(Route(context=flags.get("context"), progress=progress)))
        stack.enter_context(_kubeconfig_read_once(arguments))
        return getattr(_Tools(arguments, detected, program), arguments.command.replace("-", "_"))()  # type: ignore[no-any-return]


class _Tools:
    """Has a method for each command, which gives it its settings and its streams."""

    def __init__(
        self, arguments: argparse.Namespace, detected: Mapping[str, str], program: str
    ) -> None:
        self._arguments = arguments
        self._flags = vars(arguments)
        self._detected = detected
        self._program = program

    def validate(self) -> int:
        return run_validate(self._arguments, os.environ, sys.stdin.buffer, say)

    def import_bootstrap(self) -> int:
        return self._migrate(os.environ)

    def doctor(self) -> int:
        painted = colour.coloured(say, colour.DOCTOR, sys.stdout, os.environ)
        with self._target() as target:
            return run_doctor(self._arguments, target.environ, self._detected, painted)

    def access(self) -> int:
        return run_access(self._arguments, self._sources(), partial(say, flush=False), complain)

    def plan(self) -> int:
        self._arguments.context_namespace = None
        with suppress(ConfigError):  # `plan` reports this when it connects, in its own format.
            context = self._context()
            self._arguments.context_namespace = context and context.namespace
        colours = colour.PLAN if self._arguments.output == "text" else {}
        painted = colour.coloured(say, colours, sys.stdout, os.environ)
        return run_plan(self._arguments, self._sources(), sys.stdin.buffer, painted, complain)

    def export(self) -> int:
        with self._target() as target:
            if self._arguments.invite:  # Each message of `export` is a comment of YAML.
                complain(f"# {self._describe(target)}")
            return self._migrate(target.environ)

    def purge(self) -> int:
        with self._target() as target:
            complain(self._describe(target))
            return run_purge(self._arguments, target.environ, self._detected, say, complain)

    def release(self) -> int:
        with ExitStack() as stack:
            target = Target(os.environ)
            # Scripts use `lldap-operator release` without LLDAP_URL to free only the objects.
            if self._program == PLUGIN or self._arguments.operator_namespace:
                try:
                    target = stack.enter_context(self._target())
                except NoOperatorError:
                    if self._arguments.operator_namespace:
                        raise
                    complain("no operator of this instance is installed, so its lldap is unknown")
                except DiscoveryError as error:
                    advice = "To free only the objects, run lldap-operator release"
                    raise DiscoveryError(f"{error}\nNothing was released. {advice}") from None
            complain(self._describe(target))
            return run_release(self._arguments, target.environ, self._detected, say, complain)

    def _migrate(self, environ: Mapping[str, str]) -> int:
        with suppress(AttributeError):  # Manifests are UTF-8, whatever the locale.
            sys.stdout.reconfigure(encoding="utf-8")  # type: ignore[union-attr]
        return run_migration(self._arguments, environ, sys.stdout, sys.stderr)

    def _target(self) -> AbstractContextManager[Target]:
        if not names_lldap(os.environ, self._flags):
            return operator_target(os.environ, self._flags)
        if self._arguments.operator_namespace:
            why = "is set, so --operator-namespace would have no effect. Leave one of them out."
            raise mistaken("LLDAP_URL", why)
        return nullcontext(Target(os.environ))

    @contextmanager
    def _sources(self) -> Iterator[Sources]:
        with (
            self._target() as target,
            connect_sources(target.environ, self._flags, self._detected) as sources,
        ):
            yield sources

    def _context(self) -> Context | None:
        kubeconfig = load_some(["kubeconfig"], os.environ, self._flags, {})["kubeconfig"]
        return current_context(kubeconfig, self._arguments.context)

    def _describe(self, target: Target) -> str:
        """Say which context and which lldap a command is about to change."""
        parts = []
        with suppress(ConfigError):  # A command that needs the cluster reports this itself.
            context = self._context()
            parts.append(f"context {context.name}" if context else "the cluster of this Pod")
        if target.operator:
            parts.append(str(target.operator))
        # Only a valid URL is quoted, because another could hold a password.
        if names_lldap(target.environ, self._flags):
            url = load_some(["lldap_url"], target.environ, self._flags, {})["lldap_url"]
            parts.append(f"lldap at {url}")
        return printable(f"working on {', '.join(parts) or 'no context'}")


@contextmanager
def _kubeconfig_read_once(arguments: argparse.Namespace) -> Iterator[None]:
    """Copy a kubeconfig that is a pipe, as from `<(sops -d config)`: it is read several times."""
    named = vars(arguments).get("kubeconfig") or os.environ.get("KUBECONFIG")
    if not (named and "context" in arguments and os.path.exists(named) and Path(named).is_fifo()):  # noqa: PTH110 - it never raises
        yield
        return
    with tempfile.NamedTemporaryFile() as copy:
        try:
            copy.write(read_file(Path(named)))
        except ValueError as error:
            raise mistaken("KUBECONFIG", str(error)) from None
        copy.flush()
        arguments.kubeconfig = copy.name
        yield
