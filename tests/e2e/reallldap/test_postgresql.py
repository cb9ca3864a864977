"""Tests the operator when lldap migrates to PostgreSQL, and when lldap runs as two replicas."""

import sqlite3
import subprocess
from contextlib import ExitStack, closing
from itertools import cycle

import pytest

from controller.api.names import RESET_PASSWORD_ANNOTATION
from tests.e2e.reallldap.bed import RealLldap, RealLldapBed, hang_up
from tests.e2e.reallldap.servers import (
    NEWEST,
    SERVERS,
    VERSIONS,
    LldapProcess,
    is_before_0_6_4,
    release_of,
)
from tests.support.access import password_in, warnings
from tests.support.accounts import FIRST, forget_the_past, resync, status, with_password
from tests.support.docpages import DOCS, blocks
from tests.support.lldap_session import log_in

SERVER = f"{NEWEST}+postgresql"
pytestmark = [
    pytest.mark.skipif(
        SERVER not in SERVERS,
        reason="needs lldap on PostgreSQL (LLDAP_SERVERS, LLDAP_DATABASES)",
    ),
    pytest.mark.slow,
]

TABLES = ["users", "groups", "memberships"]
TABLES += [f"{of}_attribute{part}" for of in ("user", "group") for part in ("_schema", "s")]


@pytest.fixture
def stack():
    with ExitStack() as entered:
        yield entered


def bed_for(server, stack, monkeypatch):
    monkeypatch.setattr(RealLldapBed, "url", server.url)
    bed = RealLldapBed(deletion_delay_seconds=0, recycle_bin_seconds=86_400)
    stack.callback(hang_up, bed)
    return bed


def dump(server):
    """Yield SQL statements that copy the SQLite data to PostgreSQL, as lldap's guide does.

    As in that guide, the boolean columns of `group_attribute_schema` are dumped as numbers, which
    PostgreSQL rejects.
    """
    yield f"TRUNCATE {', '.join(TABLES)} CASCADE;"
    path = server.database_url.removeprefix("sqlite://").partition("?")[0]
    with closing(sqlite3.connect(path)) as database:
        for table in TABLES:
            rows = database.execute(f"SELECT * FROM {table}")
            columns = ",".join(each[0] for each in rows.description)
            for row in rows:
                values = ",".join(literal(each, table) for each in row)
                yield f"INSERT INTO {table}({columns}) VALUES({values});"


def literal(value, table):
    if isinstance(value, bytes):
        return f"'\\x{value.hex()}'"
    if isinstance(value, int) and table != "user_attribute_schema":
        return str(value)
    return "NULL" if value is None else f"'{value}'"


def migrate(server, stack, folder):
    target = LldapProcess(SERVER, stack)  # Starting lldap creates the tables in PostgreSQL.
    target.stop()
    (folder / "dump.sql").write_text("\n".join(dump(server)))
    load = ["psql", "-q1", "-v", "ON_ERROR_STOP=1", "-f", "dump.sql", target.database_url]
    refused = subprocess.run(load, cwd=folder, capture_output=True, text=True, check=False)
    assert "group_attribute_schema_is_list" in refused.stderr
    (repair,) = (each.text for each in blocks(DOCS / "run/backup.md") if "dump.sql" in each.text)
    subprocess.run(["bash", "-c", repair], cwd=folder, check=True)
    subprocess.run(load, cwd=folder, check=True)
    return target.database_url


def test_password_states_stay_unchanged_after_migration_from_sqlite_to_postgresql(
    stack, monkeypatch, tmp_path
):
    server = LldapProcess(NEWEST, stack)
    bed = bed_for(server, stack, monkeypatch)
    bed.secret("pw", FIRST)
    bed.group("family")
    for name in ("initial", "enabled", "disabled", "binned"):
        with_password(bed, name, "InitialOnly", groups=["family"])
    with_password(bed, "managed")
    bed.user("once", passwordPolicy="GenerateOnce")
    bed.user("ignored")
    bed.run(3)
    bed.delete("LldapUser", "binned")
    for name, is_disabled in (("disabled", True), ("enabled", True), ("enabled", False)):
        bed.user(name, disabled=is_disabled)
        bed.run(3)

    def shown():
        names = ("initial", "enabled", "disabled", "managed", "once", "ignored")
        return {n: (status(bed, n)["passwordState"], bed.message("LldapUser", n)) for n in names}

    before = shown()
    server.stop()
    bed.run(10)
    server.restart(DATABASE_URL=migrate(server, stack, tmp_path))
    forget_the_past(bed)
    resync(bed)
    assert bed.operator.gate.is_open
    assert (shown(), bed.mutations(), bed.events.seen) == (before, [], [])
    assert bed.login("once", password_in(bed, "once-password")) == 200
    log_in(bed.lldap).register("initial", "her own password", stretch=bed.stretch)
    bed.run(15)
    assert status(bed, "initial")["passwordState"] == "Changed"


@pytest.mark.parametrize("version", [each for each in VERSIONS if release_of(each) > (0, 6, 2)])
def test_sessions_remain_on_second_replica_and_cause_warning_only_before_0_6_4(
    version, stack, monkeypatch
):
    first = LldapProcess(f"{version}+postgresql", stack)
    second = LldapProcess(version, stack, DATABASE_URL=first.database_url)
    bed = bed_for(first, stack, monkeypatch)
    replicas = [stack.enter_context(closing(RealLldap(s.url, bed.clock))) for s in (first, second)]
    turns = cycle(replicas)
    bed.lldap.hooks.append(lambda call, _: next(turns).send(call))
    for name in ("bob", "carol"):
        bed.user(name, passwordPolicy="GenerateOnce")
    bed.run(3)
    browsers = [log_in(each, "bob", password_in(bed, "bob-password")) for each in replicas]
    bed.user("bob", disabled=True)
    bed.annotate("LldapUser", "carol", RESET_PASSWORD_ANNOTATION, "1")
    bed.run(30, step=5)
    assert bed.ready("LldapUser", "bob")[1] == "Disabled"
    is_older = is_before_0_6_4(version)
    assert ("restart all replicas" in bed.message("LldapUser", "bob")) == is_older
    assert status(bed, "carol")["passwordResetAt"] == "1"
    logouts = bed.operations().count("/auth/logout")
    assert len(warnings(bed, "SessionsRemain")) == logouts == (2 if is_older else 0)
    assert sorted(each.rights() for each in browsers) == ["none", "own" if is_older else "none"]

    first.restart()
    second.restart()
    assert [each.rights() for each in browsers] == ["none", "none"]

    # Changing lldap's JWT secret ends even the sessions that the operator could not log out.
    carol = log_in(replicas[0], "carol", password := password_in(bed, "carol-password"))
    first.restart(JWT_SECRET="another secret for the tokens")
    assert (carol.rights(), bed.login("carol", password)) == ("none", 200)
