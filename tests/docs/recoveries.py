"""Names the code blocks of the recovery procedures, for the tests that run them in other orders."""

from typing import NamedTuple

from tests.support.docpages import DOCS, blocks

_RESTORE = list(blocks(DOCS / "run/backup.md"))
_STOLEN = list(blocks(DOCS / "run/stolen-login.md"))


class Step(NamedTuple):
    """A block of commands, and the output that the page shows for it, or "" if it shows none."""

    commands: str
    output: str


def _text(found, words):
    (text,) = (block.text for block in found if words in block.text and block.language != "text")
    return text


def _step(words):
    commands = _text(_STOLEN, words)
    following = _STOLEN[[block.text for block in _STOLEN].index(commands) + 1]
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

    disable = _step('"disabled": true')
    stop = _step("--replicas=0")
    write_statements = _step("jwt_refresh_storage")
    in_postgresql = _step("psql")
    sqlite_pod = (DOCS / "examples/sqlite/sqlite-pod.yaml").read_text()
    in_sqlite = _step("import sqlite3")
    start = _step("--replicas=1")
    replace_password = _step("patch secret")
    list_access = _step("lldap-operator access")
    enable = _step('"disabled": null')
