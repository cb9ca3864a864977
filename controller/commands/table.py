"""The table of commands, from which the parser, the help and shell completion are built.

The table names each command's module instead of importing it, so that help starts quickly.
"""

import argparse
from collections.abc import Callable
from typing import NamedTuple

from controller.commands.flags import create, entries, manifests, migrate, people

PROGRAM = "lldap-operator"
PLUGIN = "kubectl lldap"

_ALL = ("",)
_OF_THE_CLUSTER = ("kubeconfig", "call_seconds", "lldap_instance")
_OF_THE_INSTANCE = (*_OF_THE_CLUSTER, "lldap_", "watch_namespaces")


class Command(NamedTuple):
    """One command's help texts and flags, and the name of the module that implements it."""

    module: str
    """The module with the command's `main` function, relative to `controller.commands`."""
    summary: str
    description: str
    exit_codes: str
    examples: tuple[str, ...] = ()
    add_flags: Callable[[argparse.ArgumentParser], None] | None = None
    operands: str = ""
    settings: tuple[str, ...] = _ALL
    """The command has a flag for each setting whose name starts with one of these prefixes.

    A command other than `run` that has --kubeconfig also gets --context.
    """
    finds_operator: bool = True
    """Whether the command can look for the operator's Deployment, and has --operator-namespace.

    This field is ignored for `run`.
    """

    def takes(self, setting: str) -> bool:
        """Return whether the command has a flag for the setting, such as `lldap_url`."""
        return setting.startswith(self.settings)


COMMANDS = {
    "run": Command(
        "run",
        "run the operator",
        "Runs the operator for one lldap until it is stopped. Every flag is also an environment "
        "variable: --lldap-url is LLDAP_URL. It needs that URL, and the password in "
        "LLDAP_ADMIN_PASSWORD or in a file.",
        "0 after SIGTERM or Ctrl-C, 1 when the Lease was lost or a thread died, 2 when the "
        "configuration cannot be used",
    ),
    "adopt": Command(
        "migrate.commands",
        "write manifests for what has no object yet",
        "Writes a manifest for each account and group that has no object yet. Applies nothing.",
        "0 complete, 1 something was left out, 2 wrong input, 3 lldap or the output failed",
        ("--output accounts", "walt --output accounts"),
        migrate.add_adopt,
        operands="[NAME ...]",
        settings=_OF_THE_INSTANCE,
    ),
    "create": Command(
        "create.command",
        "write the manifest of a new user, group or application",
        "Prints a manifest, or adds it to a folder. Refuses a name that is taken. Applies nothing.",
        "0 written, 1 it exists or was not written, 2 wrong input",
        (
            "user carol --email carol@example.org --group family",
            "application wiki -n apps --output accounts",
        ),
        create.add_create,
        operands="KIND NAME",
        settings=_OF_THE_INSTANCE,
    ),
    "password": Command(
        "people.password",
        "print a generated password",
        "Waits until the generated password of an account works, and prints it. For several "
        "accounts, prints a table.",
        "0 printed, 1 an account has none, 2 an error",
        ("carol", "carol dave --timeout 5m"),
        people.add_password,
        operands="NAME ...",
        settings=_OF_THE_INSTANCE,
    ),
    "reset-password": Command(
        "people.reset",
        "give a person a new first password",
        "Replaces a person's password with a new first password, and prints that.",
        "0 reset, 1 refused or not done in time, 2 an error",
        ("carol", "carol -n people"),
        people.add_confirmed,
        operands="NAME",
        settings=_OF_THE_INSTANCE,
    ),
    "disable": Command(
        "people.disable",
        "lock people out",
        "Sets spec.disabled so that Flux and Argo CD keep it, and waits until the account has lost "
        "its password and groups.",
        "0 disabled, 1 refused, not done in time or a file not edited, 2 an error",
        ("carol", "carol dave --output accounts"),
        people.add_disable,
        operands="NAME ...",
        settings=_OF_THE_INSTANCE,
    ),
    "enable": Command(
        "people.enable",
        "end a lock-out",
        "Removes spec.disabled, and prints each new first password.",
        "0 enabled, 1 refused or not done in time, 2 an error",
        ("carol", "carol dave --output accounts"),
        people.add_enable,
        operands="NAME ...",
        settings=_OF_THE_INSTANCE,
    ),
    "recreate": Command(
        "people.recreate",
        "create accounts again that were deleted in lldap",
        "Creates the accounts of LldapUsers that say DeletedInLldap, with their declared groups.",
        "0 created, 1 refused or not done in time, 2 an error",
        ("carol", "--all"),
        people.add_recreate,
        operands="[NAME ...]",
        settings=_OF_THE_INSTANCE,
    ),
    "deletions": Command(
        "deletions",
        "list the recycle bin, or confirm deletions",
        "Lists the recycle bin. If you confirm a deletion, an account loses its password at "
        "once, and a group its members.",
        "0 listed or confirmed, 1 a name cannot be confirmed, 2 an error",
        ("", "--confirm carol dave"),
        entries.add_deletions,
        settings=_OF_THE_INSTANCE,
    ),
    "doctor": Command(
        "doctor.command",
        "check lldap, the cluster and the configuration",
        "Checks everything that the operator needs, with the operator's own settings, and says "
        "what to do. Changes nothing.",
        "0 nothing is wrong, 1 something is, 2 the checks could not start",
        ("", "--context prod --lldap-instance team"),
        entries.add_doctor,
    ),
    "release": Command(
        "release",
        "end the operator's ownership, and delete nothing",
        "Removes the operator's finalizers and status from its objects, and its owner attributes "
        "from lldap. Entries leave the recycle bin, and stay disabled or renamed. Nothing is "
        "deleted. Stop the operator first.",
        "0 all was released, 1 something was not, 2 the command could not start",
        ("--all --dry-run", "-n people"),
        entries.add_release,
    ),
    "purge": Command(
        "purge",
        "delete users or groups in the recycle bin at once",
        "Deletes accounts, with their generated Secrets, and groups that are in the recycle bin. "
        "This cannot be undone.",
        "0 deleted, 1 not in the recycle bin or not deleted, 2 the command could not start",
        ("--user carol dave --dry-run", "--group book-club"),
        entries.add_purge,
    ),
    "validate": Command(
        "validate.command",
        "find the mistakes in manifests",
        "Reports all mistakes in manifests. Needs no cluster, lldap or settings.",
        "0 no mistakes, 1 mistakes or no object, 2 a wrong command line",
        ("people.yaml groups/", "-k clusters/home/people"),
        manifests.add_validate,
        operands="PATH ...",
        settings=("lldap_virtual_group_namespace",),
        finds_operator=False,
    ),
    "plan": Command(
        "plan.command",
        "say what applying manifests would do",
        "Says what applying manifests would do to people and groups. Changes nothing.",
        "0 nothing to do, 1 changes, 2 an error",
        ("-f people.yaml", "-k people --prune -o markdown"),
        manifests.add_plan,
        operands="PATH ...",
        settings=_OF_THE_INSTANCE,
    ),
    "access": Command(
        "access.command",
        "list who is in which group, and why",
        "Lists who is in which group, why, and until when. Changes nothing.",
        "0 listed, 1 an unknown user or group, 2 an error",
        ("--user alice", "-o csv"),
        entries.add_access,
        settings=_OF_THE_INSTANCE,
    ),
    "export": Command(
        "migrate.commands",
        "write manifests for what a running lldap holds",
        "Writes manifests of what lldap holds. Only --invite changes anything there.",
        "0 complete, 1 something was left out, 2 wrong input, 3 lldap or the output failed",
        ("-n people --groups-in-users --output accounts", "--user alice --dry-run"),
        migrate.add_export,
        settings=_OF_THE_INSTANCE,
    ),
    "import-bootstrap": Command(
        "migrate.commands",
        "convert the files of lldap's bootstrap.sh into manifests",
        "Writes manifests for a folder of lldap's bootstrap.sh, without a network.",
        "0 complete, 1 something was left out, 2 wrong input, 3 the output failed",
        ("bootstrap -n people", "bootstrap --output manifests"),
        migrate.add_import_bootstrap,
        operands="DIR",
        settings=("lldap_admin_username", "lldap_instance", "lldap_virtual_group_namespace"),
        finds_operator=False,
    ),
}
"""The commands in the order of `--help`. The parser adds `completion`, `version` and `help`."""
