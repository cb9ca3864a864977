"""The commands `export` and `import-bootstrap`: their flags, streams and exit codes."""

import argparse
from collections import Counter
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Final, TextIO

from controller.commands.connections import lldap_server
from controller.commands.migrate import bootstrap, export
from controller.commands.migrate.bootstrapfolder import PARTS, BootstrapFolder, FolderError
from controller.commands.migrate.invitations import Inviter
from controller.commands.migrate.manifest import KINDS
from controller.commands.migrate.manifests import Content, Place, manifests
from controller.commands.migrate.merging import Merger
from controller.commands.migrate.output import Folder, OutputError, print_documents
from controller.commands.migrate.report import Report
from controller.commands.overview import SUMMARIES, not_empty
from controller.commands.words import counted
from controller.configuration.config import (
    ConfigError,
    CredentialsError,
    add_flags,
    detect,
    load,
    load_some,
    mistaken,
    require_own_namespace,
)
from controller.configuration.values import namespace
from controller.process.clock import SystemClock
from lldap import Client, Forbidden, LldapError, LoginRefused, Unsupported

if TYPE_CHECKING:
    Subparsers = argparse._SubParsersAction[argparse.ArgumentParser]  # noqa: SLF001 - its only name

ALL: Final = 0
PARTLY: Final = 1  # something could not be carried over; the rest was
MISTAKE: Final = 2
FAILED: Final = 3  # lldap could not be read, or the files not written

_PLACE: Final = ("lldap_instance", "lldap_virtual_group_namespace")
_CONNECTION: Final = (
    "lldap_url",
    "lldap_admin_username",
    "lldap_admin_password",
    "lldap_admin_password_file",
    "lldap_ca_file",
)
_EXIT_CODES: Final = (
    "Exit codes: 0 all was carried over, 1 something could not be (standard error says what, and "
    "the rest was), 2 the command line, the configuration or the folder cannot be used, 3 {}."
)


# --- flags --------------------------------------------------------------------------------------


def add_commands(commands: "Subparsers") -> None:
    """Add the parsers of both commands."""
    _add_export(commands)
    _add_import_bootstrap(commands)


def _add_export(commands: "Subparsers") -> None:
    parser = commands.add_parser(
        "export",
        help=SUMMARIES["export"],
        description="Writes manifests of what lldap holds: attribute schemas, groups, users and "
        "memberships. Without --invite it changes nothing in lldap. Applying the manifests adds "
        "only the operator's own attributes there, and leaves passwords as they are "
        "(passwordPolicy Ignore).",
        epilog=_EXIT_CODES.format("a call to lldap failed, or the manifests could not be written"),
        allow_abbrev=False,
    )
    _add_output(parser)
    for thing in ("user", "group", "attribute"):
        parser.add_argument(
            f"--{thing}",
            action="append",
            default=[],
            metavar="PATTERN",
            help=f"Only {thing}s of this name, * and ? are wildcards; may be repeated.",
        )
    parser.add_argument(
        "--secrets", action="store_true", help="Also write an empty Secret per user, to fill in."
    )
    parser.add_argument(
        "--invite",
        action="store_true",
        help="Also write an invitation into lldap for each exported account and group that has no "
        "owner. The exported object may then adopt it, whatever LLDAP_ADOPTION says, and no other "
        "object may.",
    )
    add_flags(parser, (*_CONNECTION, *_PLACE))
    parser.set_defaults(read=_read_lldap)


def _add_import_bootstrap(commands: "Subparsers") -> None:
    parser = commands.add_parser(
        "import-bootstrap",
        help=SUMMARIES["import-bootstrap"],
        description="Writes manifests of what a folder of lldap's bootstrap.sh asks for. Asks "
        "neither lldap nor the network.",
        epilog=_EXIT_CODES.format("the manifests could not be written"),
        allow_abbrev=False,
    )
    parser.add_argument(
        "directory", type=Path, metavar="DIR", help=f"Folder with {', '.join(PARTS)}."
    )
    for part, variable in PARTS.items():
        parser.add_argument(
            f"--{part}",
            metavar="DIR",
            help=f"Read this in place of {part}. Default: {variable}, as for bootstrap.sh.",
        )
    _add_output(parser)
    parser.add_argument(
        "--passwords",
        action="store_true",
        help="Write the users' passwords into Secrets, where everybody who sees the output can "
        "read them; without it, none is written.",
    )
    add_flags(parser, ("lldap_admin_username", *_PLACE))
    parser.set_defaults(read=_read_folder, invite=False)


def _add_output(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--output",
        type=lambda text: Path(not_empty(text)),
        metavar="DIR",
        help="Write NAMESPACE/KIND/NAME.yaml below this folder instead of one stream of "
        "documents to standard output; what you wrote into the files stays.",
    )
    parser.add_argument(
        "--dry-run", action="store_true", help="Say what would be written, and write nothing."
    )
    parser.add_argument(
        "--namespace",
        metavar="NAME",
        help="Namespace of the objects, such as people. Each built-in group that has members gets "
        "a manifest that allows this namespace. Default: the namespace of the built-in groups.",
    )
    parser.add_argument(
        "--groups-in-users",
        action="store_true",
        help="Write each user's groups into its spec.groups instead of an LldapMembership each.",
    )


# --- running them -------------------------------------------------------------------------------


def run_migration(
    arguments: argparse.Namespace, environ: Mapping[str, str], out: TextIO, err: TextIO
) -> int:
    """Run either command and return its exit code."""
    report = Report(err)
    try:
        _run(arguments, environ, out, report)
    except (ConfigError, CredentialsError, FolderError) as error:
        report.say(str(error))
        return MISTAKE
    except (LoginRefused, Forbidden, Unsupported) as error:  # it would be the same again
        report.say(f"lldap: {error}")
        return MISTAKE
    except LldapError as error:
        report.say(f"lldap: {error}")
        return FAILED
    except OutputError as error:
        report.say(str(error))
        return FAILED
    return PARTLY if report.left_out_count else ALL


def _run(
    arguments: argparse.Namespace, environ: Mapping[str, str], out: TextIO, report: Report
) -> None:
    place = _place(arguments, environ)
    folder = None if arguments.output is None else Folder(arguments.output, place.instance, report)
    if folder is not None and not arguments.dry_run:
        folder.check()
    content = arguments.read(arguments, environ, report)
    existing = folder.existing if folder else None
    made = manifests(
        content, place, report, groups_in_users=arguments.groups_in_users, existing=existing
    )
    if made and not arguments.namespace:
        report.note(
            f"new objects go into {place.namespace}, the operator's namespace, and are deleted "
            "with it. Use --namespace people to keep them apart"
        )
    counts = Counter(manifest.kind for manifest in made)
    parts = [counted(counts[kind], thing) for kind, thing in KINDS.items() if counts[kind]]
    report.say(f"manifests: {', '.join(parts) or 'none'}")
    if folder is not None:
        folder.write(made, Merger(content), dry_run=arguments.dry_run)
    elif not arguments.dry_run:
        print_documents(made, out)
    if arguments.invite:
        named = [(each, folder.name_of(each) if folder else each.name) for each in made]
        with _connect(arguments, environ) as (client, _):
            inviter = Inviter(client, place.instance, report, dry_run=arguments.dry_run)
            inviter.invite(content.directory, [(each, name) for each, name in named if name])


@contextmanager
def _connect(
    arguments: argparse.Namespace, environ: Mapping[str, str]
) -> Iterator[tuple[Client, str]]:
    """Yield a client of lldap and the name of the account that it logs in with."""
    config = load(environ, vars(arguments), detect(environ, terminal=False))
    with lldap_server(config, SystemClock()) as (session, _):
        yield Client(session, ids_first=True), config.lldap_admin_username


def _read_lldap(
    arguments: argparse.Namespace, environ: Mapping[str, str], report: Report
) -> Content:
    selection = export.Selection(arguments.user, arguments.group, arguments.attribute)
    with _connect(arguments, environ) as (client, own):
        return export.read_content(client, own, selection, report, secrets=arguments.secrets)


def _read_folder(
    arguments: argparse.Namespace, environ: Mapping[str, str], report: Report
) -> Content:
    flags = vars(arguments)
    names = {
        part: flags[part.replace("-", "_")] or environ.get(variable)
        for part, variable in PARTS.items()
    }
    given = [part for part in PARTS if flags[part.replace("-", "_")]]
    folder = BootstrapFolder(arguments.directory, names, report, required=given)
    own = load_some(["lldap_admin_username"], environ, flags, {})["lldap_admin_username"]
    return bootstrap.read_content(folder, own, report, passwords=arguments.passwords)


def _place(arguments: argparse.Namespace, environ: Mapping[str, str]) -> Place:
    """Return the instance and the namespaces of the objects. Raises ConfigError."""
    require_own_namespace(environ, vars(arguments))
    detected = detect(environ, terminal=False)
    found = load_some(("pod_namespace", *_PLACE), environ, vars(arguments), detected)
    if arguments.namespace is not None:
        try:
            namespace(arguments.namespace)
        except ValueError as error:
            raise mistaken("--namespace", str(error)) from None
    return Place(
        instance=found["lldap_instance"],
        namespace=arguments.namespace or found["lldap_virtual_group_namespace"],
        virtual_namespace=found["lldap_virtual_group_namespace"],
    )
