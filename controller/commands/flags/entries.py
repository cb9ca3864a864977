"""Defines the flags of the commands `access`, `release`, `purge`, `doctor` and `deletions`."""

import argparse

from controller.commands.flags import values


def add_access(parser: argparse.ArgumentParser) -> None:
    """Add the flags of the `access` command."""
    parser.add_argument("--user", metavar="NAME", help="List the groups of this user of lldap.")
    parser.add_argument("--group", metavar="NAME", help="List the members of this group of lldap.")
    parser.add_argument(
        "--undeclared",
        action="store_true",
        help="List the accounts and groups that no object manages, the privileged ones first.",
    )
    parser.add_argument(
        "-o", "--output", choices=("text", "json", "csv"), default="text", help="Default: text."
    )


def add_release(parser: argparse.ArgumentParser) -> None:
    """Add the flags of `release`."""
    where = parser.add_mutually_exclusive_group(required=True)
    where.add_argument(
        "-n",
        "--namespace",
        type=values.namespace,
        metavar="NAME",
        help="only the objects of this namespace",
    )
    where.add_argument("--all", action="store_true", help="the objects of all namespaces")
    parser.add_argument(
        "--moved",
        action="store_true",
        help="only objects that this instance served before their label was changed to "
        "another instance",
    )
    parser.add_argument(
        "--object",
        type=values.kind_and_name,
        metavar="KIND/NAME",
        help="only this one, such as lldapuser/bob",
    )
    parser.add_argument(
        "--invitations",
        action="store_true",
        help="only withdraw unused invitations; the operator can keep running",
    )
    parser.add_argument("--dry-run", action="store_true", help="only say what would be released")


def add_purge(parser: argparse.ArgumentParser) -> None:
    """Add the flags of `purge`."""
    for option, meaning in (
        ("--user", "The usernames of the accounts."),
        ("--group", "The names that the groups had."),
    ):
        parser.add_argument(
            option, nargs="+", action="extend", default=[], metavar="NAME", help=meaning
        )
    parser.add_argument("--dry-run", action="store_true", help="Only say what would be deleted.")


def add_doctor(parser: argparse.ArgumentParser) -> None:
    """Add the flags of `doctor`."""
    parser.add_argument(
        "--strict", action="store_true", help="Exit with 1 whenever something needs attention."
    )
    parser.add_argument("--verbose", action="store_true", help="Also list the checks that pass.")
    parser.add_argument(
        "--timeout",
        type=values.seconds,
        default=30.0,
        metavar="TIME",
        help="How long to wait for objects that are in progress. Default: 30s.",
    )


def add_deletions(parser: argparse.ArgumentParser) -> None:
    """Add the flags of `deletions`."""
    which = parser.add_mutually_exclusive_group()
    which.add_argument(
        "--confirm",
        nargs="+",
        action="extend",
        metavar="NAME",
        help="End the hold or the deletion delay of these entries, such as alice or group/staff.",
    )
    which.add_argument(
        "--confirm-all", action="store_true", help="End every hold and every deletion delay."
    )
