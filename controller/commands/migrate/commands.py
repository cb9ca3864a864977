"""The commands `export` and `import-bootstrap`: their flags, streams and exit codes."""

import argparse
from collections import Counter
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace
from functools import cache, partial
from pathlib import Path
from typing import TYPE_CHECKING, Final, TextIO

from controller.api import LLDAP_GROUP, LLDAP_USER, DeletionPolicy
from controller.commands.connections import api_server, lldap_server, whole_directory
from controller.commands.migrate import bootstrap, export
from controller.commands.migrate.bootstrapfolder import PARTS, BootstrapFolder, FolderError
from controller.commands.migrate.declared import Declared
from controller.commands.migrate.invitations import Inviter, invitations_for, note_other_invitations
from controller.commands.migrate.manifest import KINDS
from controller.commands.migrate.manifests import Content, Place, manifests
from controller.commands.migrate.merging import Merger
from controller.commands.migrate.output import OBJECT_NAME, Folder, OutputError, print_documents
from controller.commands.migrate.report import Report
from controller.commands.overview import SUMMARIES, not_empty
from controller.commands.words import counted
from controller.configuration.config import (
    Config,
    ConfigError,
    CredentialsError,
    add_flags,
    detect,
    flag_of,
    load,
    load_some,
    mistaken,
    require_own_namespace,
)
from controller.configuration.rules import Rules
from controller.configuration.values import namespace
from controller.kubernetes.cluster import ClusterId
from controller.ownership.mark import Invitation
from controller.process.clock import SystemClock
from informers import ApiFailure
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
_USUAL_OPERATOR_NAMESPACE: Final = "lldap-operator"
_CLUSTER: Final = ("kubeconfig", "lldap_cluster_id", "lldap_dead_clusters", "watch_namespaces")
# In kubectl, `plan` and `access`, --output names a format.
_FORMATS: Final = frozenset({"-", "yaml", "yml", "json", "text", "csv", "markdown", "wide", "name"})
_EXIT_CODES: Final = "Exit codes: 0 complete, 1 something was left out, 2 wrong input, 3 {}."


# --- flags --------------------------------------------------------------------------------------


def add_commands(commands: "Subparsers") -> None:
    """Add the parsers of both commands."""
    _add_export(commands)
    _add_import_bootstrap(commands)


def _add_export(commands: "Subparsers") -> None:
    parser = commands.add_parser(
        "export",
        help=SUMMARIES["export"],
        description="Writes manifests of what lldap holds. Only --invite changes anything there.",
        epilog=_EXIT_CODES.format("lldap or the output failed"),
        allow_abbrev=False,
    )
    parser.add_argument(
        "--undeclared", action="store_true", help="Leave out whatever has an object already."
    )
    _add_output(parser)
    for thing in ("user", "group", "attribute"):
        parser.add_argument(
            f"--{thing}",
            action="append",
            default=[],
            metavar="PATTERN",
            help=f"Only such {thing}s (wildcards: * ?). Repeatable.",
        )
    parser.add_argument(
        "--secrets", action="store_true", help="Also write an empty Secret per user, to fill in."
    )
    parser.add_argument(
        "--invite",
        action="store_true",
        help="Let only the exported objects adopt the accounts and groups without an owner.",
    )
    parser.add_argument(
        "--for",
        dest="invited",
        type=_object_key,
        metavar="NAMESPACE/NAME",
        help="With --invite and one exact --user or --group: invite this object, and write no "
        "manifests.",
    )
    add_flags(parser, (*_CONNECTION, *_PLACE, *_CLUSTER))
    parser.set_defaults(read=_read_lldap)


def _add_import_bootstrap(commands: "Subparsers") -> None:
    parser = commands.add_parser(
        "import-bootstrap",
        help=SUMMARIES["import-bootstrap"],
        description="Writes manifests for a folder of lldap's bootstrap.sh, without a network.",
        epilog=_EXIT_CODES.format("the output failed"),
        allow_abbrev=False,
    )
    parser.add_argument(
        "directory", type=Path, metavar="DIR", help="The folder with the four folders below."
    )
    for part, variable in PARTS.items():
        parser.add_argument(
            f"--{part}",
            metavar="DIR",
            help=f"Default: ${variable}, else {part}.",
        )
    _add_output(parser)
    parser.add_argument(
        "--passwords",
        action="store_true",
        help="Write the users' passwords into Secrets, readable by all who see the output.",
    )
    add_flags(parser, ("lldap_admin_username", *_PLACE))
    parser.set_defaults(read=_read_folder, invite=False, invited=None)


def _add_output(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--output",
        type=_folder,
        metavar="DIR",
        help="Write DIR/NAMESPACE/KIND/NAME.yaml, keeping edits.",
    )
    parser.add_argument(
        "--dry-run", action="store_true", help="Say what would be written, and write nothing."
    )
    parser.add_argument(
        "-n",
        "--namespace",
        metavar="NAME",
        help="Of the objects. Default: that of the built-in groups.",
    )
    parser.add_argument(
        "--groups-in-users",
        action="store_true",
        help="Write spec.groups instead of LldapMemberships.",
    )
    parser.add_argument(
        "--deletion-policy",
        choices=[each.value for each in DeletionPolicy],
        metavar="WHAT",
        help="Delete or Retain the entry when its object is deleted.",
    )


def _folder(text: str) -> Path:
    path = Path(not_empty(text))
    if text.lower() in _FORMATS and not path.is_dir():
        raise argparse.ArgumentTypeError(
            "it names a folder, not a format. Leave it out for YAML on standard output, or write "
            f"./{text} for a folder of that name"
        )
    return path


def _object_key(text: str) -> tuple[str, str]:
    space, _, name = text.partition("/")
    try:
        if OBJECT_NAME.fullmatch(name):
            return namespace(space), name
    except ValueError:
        pass
    raise argparse.ArgumentTypeError("write the object's namespace and name, such as people/bob")


# --- running them -------------------------------------------------------------------------------


def run_migration(
    arguments: argparse.Namespace, environ: Mapping[str, str], out: TextIO, err: TextIO
) -> int:
    """Run either command and return its exit code."""
    report = Report(err)
    try:
        if arguments.invited:
            _invite_one(arguments, environ, report)
        else:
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
    content = arguments.read(arguments, environ, place, report)
    if arguments.deletion_policy:
        content = replace(content, deletion_policy=DeletionPolicy(arguments.deletion_policy))
    existing = folder.existing if folder else None
    made = manifests(
        content, place, report, groups_in_users=arguments.groups_in_users, existing=existing
    )
    is_operators = place.namespace in {place.operator_namespace, _USUAL_OPERATOR_NAMESPACE}
    if made and not arguments.namespace and is_operators:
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
        wanted = invitations_for(content.as_read, [(m, n) for m, n in named if n], place.instance)
        with _connect(arguments, environ) as (client, config):
            _inviter(client, config, arguments, report).invite(wanted)
    else:
        as_made = ((each, each.name) for each in made)
        note_other_invitations(invitations_for(content.as_read, as_made, place.instance), report)


def _invite_one(arguments: argparse.Namespace, environ: Mapping[str, str], report: Report) -> None:
    names = [*arguments.user, *arguments.group]
    if not arguments.invite or len(names) != 1:
        raise mistaken("--for", "needs --invite, and exactly one --user or --group.")
    for option in ("output", "attribute", "secrets", "undeclared", "deletion_policy"):
        if getattr(arguments, option):
            raise mistaken("--for", f"writes no manifests: leave out {flag_of(option)}.")
    kind = LLDAP_USER if arguments.user else LLDAP_GROUP
    with _connect(arguments, environ) as (client, config):
        own = config.lldap_admin_username
        invitation = Invitation(config.lldap_instance, *arguments.invited)
        inviter = _inviter(client, config, arguments, report)
        inviter.invite_one(whole_directory(client, own), kind, names[0], invitation, own)


def _inviter(
    client: Client, config: Config, arguments: argparse.Namespace, report: Report
) -> Inviter:
    declared = cache(partial(_read_declared, config, report))
    return Inviter(client, declared, report, dry_run=arguments.dry_run)


def _read_declared(config: Config, report: Report) -> Declared:
    """List the objects of the cluster. An export can do without them, and says so."""
    try:
        with api_server(config.kubeconfig, config.call_seconds, SystemClock()) as rest:
            cluster = ClusterId(config.lldap_cluster_id, rest)
            cluster.step()
            if cluster.value is not None:
                return Declared.read(rest, Rules.of(config, cluster.value))
            why = str(cluster.mistake.mistakes[0] if cluster.mistake else cluster.check())
    except ConfigError as error:
        why = str(error.mistakes[0])
    except ApiFailure as error:
        why = str(error)
    report.note(
        f"the cluster cannot be read ({why}). So every owner that lldap names is taken to exist, "
        "and every attribute to have no object"
    )
    return Declared()


@contextmanager
def _connect(
    arguments: argparse.Namespace, environ: Mapping[str, str]
) -> Iterator[tuple[Client, Config]]:
    """Yield a client of lldap and the configuration."""
    config = load(environ, vars(arguments), detect(environ, terminal=False))
    with lldap_server(config, SystemClock()) as (session, _):
        yield Client(session, ids_first=True), config


def _read_lldap(
    arguments: argparse.Namespace, environ: Mapping[str, str], place: Place, report: Report
) -> Content:
    selection = export.Selection(arguments.user, arguments.group, arguments.attribute)
    with _connect(arguments, environ) as (client, config):
        declared = partial(_read_declared, config, report) if arguments.undeclared else None
        return export.read_content(
            client,
            config.lldap_admin_username,
            selection,
            place,
            report,
            secrets=arguments.secrets,
            read_declared=declared,
        )


def _read_folder(
    arguments: argparse.Namespace, environ: Mapping[str, str], _place: Place, report: Report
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
        operator_namespace=found["pod_namespace"],
    )
