"""Names the code blocks of the recovery and upgrade procedures, for the tests that combine them."""

from typing import NamedTuple

from tests.support.docpages import DOCS, blocks

_RESTORE = list(blocks(DOCS / "run/backup.md"))
_STOLEN = list(blocks(DOCS / "run/stolen-login.md"))
_OLDER = list(blocks(DOCS / "run/older-lldap.md"))
_UPGRADE = list(blocks(DOCS / "run/upgrade.md"))


class Step(NamedTuple):
    """A block of commands, and the output that the page shows for it, or "" if it shows none."""

    commands: str
    output: str


def _text(found, words):
    (text,) = (block.text for block in found if words in block.text and block.language != "text")
    return text


def _step(found, words):
    commands = _text(found, words)
    following = found[[block.text for block in found].index(commands) + 1]
    return Step(commands, following.text if following.language == "text" else "")


class BackupPage:
    """The blocks of docs/run/backup.md. A restore needs BACKUP to be set."""

    back_up = _text(_RESTORE, "pg_dump")
    create_secrets = _text(_RESTORE, "create namespace lldap-operator")
    revert_password = _text(_RESTORE, "patch secret lldap-operator")
    restore_database = _text(_RESTORE, "pg_restore")
    start_lldap = _text(_RESTORE, "--replicas=1")
    restore_generated_secrets = _text(_RESTORE, "create namespace people")
    print_cluster_id = _text(_RESTORE, "LLDAP_CLUSTER_ID")
    install_operator = _text(_RESTORE, "install.yaml")
    check = _text(_RESTORE, "doctor")


class StolenLoginPage:
    """The blocks of docs/run/stolen-login.md."""

    disable = _step(_STOLEN, '"disabled": true')
    disable_without_waiting = Step(
        disable.commands.partition("kubectl -n people wait")[0], disable.output.splitlines()[0]
    )
    disable_again = Step(disable.commands, disable.output.replace("patched", "patched…"))
    replace_password = _step(_STOLEN, "patch secret")
    list_access = _step(_STOLEN, "lldap-operator access")
    enable = _step(_STOLEN, '"disabled": null')


class OlderLldapPage:
    """The blocks of docs/run/older-lldap.md."""

    stop = _step(_OLDER, "--replicas=0")
    write_statements = _step(_OLDER, "jwt_refresh_storage")
    in_postgresql = _step(_OLDER, "psql")
    sqlite_pod = (DOCS / "examples/sqlite/sqlite-pod.yaml").read_text()
    in_sqlite = _step(_OLDER, "import sqlite3")
    start = _step(_OLDER, "--replicas=1")
    replace_jwt_secret = _text(_OLDER, "jwt-secret")


class UpgradePage:
    """The blocks of docs/run/upgrade.md."""

    apply_raw_manifest = _text(_UPGRADE, "deploy/install.yaml")
    change_lldaps_image = _text(_UPGRADE, "lldap-server")
    end_logins_of_leavers = _text(_UPGRADE, "reconcile-at")
    list_passwords_from_git = _text(_UPGRADE, "base64decode")
