"""Defines the flags of the commands that act on people's accounts, such as `disable`."""

import argparse

from controller.commands.flags import values
from controller.commands.flags.create import add_replacements


def add_account(parser: argparse.ArgumentParser) -> None:
    """Add the arguments of a command that finds an LldapUser and waits for the operator."""
    parser.add_argument("name", metavar="NAME", help="The username in lldap.")
    _add_search(parser)


def add_password(parser: argparse.ArgumentParser) -> None:
    """Add the arguments of `password`."""
    which = parser.add_mutually_exclusive_group(required=True)
    which.add_argument("names", nargs="*", default=[], metavar="NAME", help="Usernames in lldap.")
    which.add_argument(
        "--from-csv", metavar="FILE", help="In place of NAME: the list of people for create."
    )
    add_replacements(parser)
    _add_search(parser)


def add_recreate(parser: argparse.ArgumentParser) -> None:
    """Add the arguments of `recreate`."""
    which = parser.add_mutually_exclusive_group(required=True)
    which.add_argument("names", nargs="*", default=[], metavar="NAME", help="Usernames in lldap.")
    which.add_argument(
        "--all", action="store_true", help="All LldapUsers with the reason DeletedInLldap."
    )
    _add_search(parser)


def _add_search(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "-n",
        "--namespace",
        type=values.namespace,
        metavar="NAME",
        help="The LldapUser's namespace. Default: any.",
    )
    parser.add_argument(
        "--timeout",
        type=values.seconds,
        default=60.0,
        metavar="TIME",
        help="How long to wait for the operator. Default: 60s.",
    )


def add_confirmed(parser: argparse.ArgumentParser) -> None:
    """Add the arguments of a command that acts on one account and first asks for confirmation."""
    add_account(parser)
    _add_yes(parser)


def add_enable(parser: argparse.ArgumentParser) -> None:
    """Add the arguments of `enable`."""
    parser.add_argument("names", nargs="+", metavar="NAME", help="Usernames in lldap.")
    parser.add_argument(
        "--output",
        type=values.folder,
        metavar="DIR",
        help="Also edit their files. May be one file.",
    )
    _add_search(parser)


def add_disable(parser: argparse.ArgumentParser) -> None:
    """Add the arguments of `disable`."""
    add_enable(parser)
    _add_yes(parser)


def _add_yes(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("-y", "--yes", action="store_true", help="Do not ask for confirmation.")
