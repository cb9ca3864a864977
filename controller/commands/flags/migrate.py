"""Defines the flags of the commands `adopt`, `export` and `import-bootstrap`."""

import argparse

from controller.commands.flags import values


def add_adopt(parser: argparse.ArgumentParser) -> None:
    """Add the arguments of the `adopt` command.

    `adopt` shares its code with `export`, so the flags that only `export` has get fixed values.
    """
    parser.add_argument(
        "names", nargs="*", metavar="NAME", help="Usernames or groups in lldap. Default: all."
    )
    _add_place(parser)
    _add_invite(parser)
    parser.add_argument(
        "--add-policies",
        action="store_true",
        help="Only add deletionPolicy to the files in DIR that have none.",
    )
    parser.set_defaults(undeclared=True, access_only=True, groups_in_users=False, secrets=False)
    parser.set_defaults(user=[], group=[], attribute=[], deletion_policy=None, invited=None)


def add_export(parser: argparse.ArgumentParser) -> None:
    """Add the flags of `export`."""
    parser.add_argument(
        "--undeclared", action="store_true", help="Leave out whatever has an object already."
    )
    parser.add_argument(
        "--access-only",
        action="store_true",
        help="Leave names, pictures and editable attributes to the people. Writes spec.groups.",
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
    _add_invite(parser)
    parser.add_argument(
        "--for",
        dest="invited",
        type=values.object_key,
        metavar="NAMESPACE/NAME",
        help="With --invite and one exact --user or --group: invite this object, and write no "
        "manifests.",
    )


def add_import_bootstrap(parser: argparse.ArgumentParser) -> None:
    """Add the flags of `import-bootstrap`."""
    parser.add_argument(
        "directory", type=values.path, metavar="DIR", help="The folder with the four folders below."
    )
    for part in ("group-schemas", "user-schemas", "group-configs", "user-configs"):
        variable = f"{part.upper().replace('-', '_')}_DIR"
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
    parser.set_defaults(invite=False, invited=None)


def _add_invite(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--invite",
        action="store_true",
        help="Let only the exported objects adopt the accounts and groups without an owner.",
    )


def _add_place(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--output",
        type=values.folder,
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
        help="Default: as in DIR, else that of the built-in groups.",
    )


def _add_output(parser: argparse.ArgumentParser) -> None:
    _add_place(parser)
    parser.add_argument(
        "--groups-in-users",
        action="store_true",
        help="Write spec.groups instead of LldapMemberships.",
    )
    parser.add_argument(
        "--deletion-policy",
        choices=("Delete", "Retain"),
        metavar="WHAT",
        help="Delete or Retain the entry when its object is deleted.",
    )
