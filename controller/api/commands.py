"""Builds the kubectl command lines that messages recommend, ready to paste into a shell."""

import shlex
from collections.abc import Iterable
from typing import Final

from controller.api.fields import Kind
from controller.api.names import DEFAULT_INSTANCE, RECREATE_ANNOTATION, RESET_PASSWORD_ANNOTATION
from controller.api.user import LLDAP_USER

FOLDER: Final = "--output", "accounts"


def command_line(command: str, *words: str, instance: str = DEFAULT_INSTANCE) -> str:
    """Return a `kubectl lldap` command line in backticks, with its arguments shell-quoted."""
    chosen = () if instance == DEFAULT_INSTANCE else ("--lldap-instance", instance)
    ordered = (*chosen, *words) if "--" in words else (*words, *chosen)
    return f"`{shlex.join(('kubectl', 'lldap', command, *ordered))}`"


def account_command(
    command: str, *usernames: str, options: tuple[str, ...] = (), instance: str = DEFAULT_INSTANCE
) -> str:
    """Return a `kubectl lldap` command line that has usernames as positional arguments.

    If a username starts with "-", the usernames follow "--" so that they are not parsed as options.
    """
    if any(each.startswith("-") for each in usernames):
        return command_line(command, *options, "--", *usernames, instance=instance)
    return command_line(command, *usernames, *options, instance=instance)


def adopt_privileged_command(usernames: Iterable[str], namespace: str, instance: str) -> str:
    """Return the command that adopts members of built-in groups into those groups' `namespace`.

    In any other namespace, the objects would need the built-in groups to be opened to it.
    """
    options = ("-n", namespace, "--invite", *FOLDER)
    return account_command("adopt", *usernames, options=options, instance=instance)


def user_command(command: str, username: str, namespace: str, instance: str) -> str:
    """Return a `kubectl lldap` command line for one LldapUser.

    The command includes `-n NAMESPACE`, so running it needs no permissions in other namespaces.
    """
    return account_command(command, username, options=("-n", namespace), instance=instance)


def folder_command(command: str, *usernames: str, instance: str = DEFAULT_INSTANCE) -> str:
    """Return a `kubectl lldap` command line for the usernames, with `--output accounts` added.

    `accounts` is the folder that holds the manifests in the examples of the documentation.
    """
    return account_command(command, *usernames, options=FOLDER, instance=instance)


def entry_option(kind: Kind, name: str) -> tuple[str, ...]:
    """Return the arguments `--user NAME` or `--group NAME`, depending on the kind.

    A name that starts with "-" is joined with "=", so that it is not parsed as an option.
    """
    option = "--user" if kind is LLDAP_USER else "--group"
    return (f"{option}={name}",) if name.startswith("-") else (option, name)


def invite_command(
    kind: Kind, name: str, key: str, instance: str, deployment: str | None = None
) -> str:
    """Return the command that lets the object `key` (namespace/name) adopt an account or group.

    With the namespace/name of the operator's `deployment`, the command runs in the operator's Pod,
    and so needs no plugin.
    """
    words = ("--invite", *entry_option(kind, name), "--for", key)
    if deployment is None:
        return command_line("export", *words, instance=instance)
    namespace, _, own_name = deployment.partition("/")
    in_pod = ("kubectl", "-n", namespace, "exec", f"deploy/{own_name}", "--", "lldap-operator")
    return f"`{shlex.join((*in_pod, 'export', *words))}`"


def purge_command(kind: Kind, name: str, instance: str) -> str:
    """Return the command that deletes one account or group that is in the recycle bin."""
    return command_line("purge", *entry_option(kind, name), instance=instance)


def object_command(verb: str, kind: str, key: str) -> str:
    """Return `kubectl edit` or `kubectl delete` for the object `key` (namespace/name)."""
    namespace, _, name = key.partition("/")
    return f"`{shlex.join(('kubectl', '-n', namespace, verb, kind.lower(), name))}`"


def retain_command(kind: str, namespace: str, name: str) -> str:
    """Return the command that sets an object's spec.deletionPolicy to Retain."""
    patch = "--type=merge", "-p", '{"spec":{"deletionPolicy":"Retain"}}'
    return f"`{shlex.join(('kubectl', '-n', namespace, 'patch', kind.lower(), name, *patch))}`"


def reset_command(namespace: str, name: str) -> str:
    """Return the command that requests a new first password from an LldapUser, without the plugin.

    The annotation needs a new value for each reset, so the shell inserts the time.
    """
    return f"`{_annotate(namespace, name, f'{RESET_PASSWORD_ANNOTATION}=')}$(date +%s)`"


def recreate_command(namespace: str, name: str, uuid: str) -> str:
    """Return the command that creates an LldapUser's deleted account again, without the plugin."""
    return f"`{_annotate(namespace, name, f'{RECREATE_ANNOTATION}={uuid}')}`"


def password_command(namespace: str, secret: str) -> str:
    """Return the command that prints the password in a generated Secret, without the plugin."""
    get = shlex.join(("kubectl", "-n", namespace, "get", "secret", secret))
    return f"`{get} -o jsonpath='{{.data.password}}' | base64 -d`"


def _annotate(namespace: str, name: str, annotation: str) -> str:
    words = "annotate", "--overwrite", "lldapuser", name, annotation
    return shlex.join(("kubectl", "-n", namespace, *words))


def restrict_command(namespaces: Iterable[str]) -> str:
    """Return the command that limits the permissions of the raw manifest to these namespaces."""
    apply = "kubectl", "apply", "--server-side"
    commands = [[*apply, "-n", each, "-f", "deploy/watched-namespace.yaml"] for each in namespaces]
    commands.append([*apply, "--force-conflicts", "-f", "deploy/some-namespaces.yaml"])
    return f"`{' && '.join(map(shlex.join, commands))}`"
