"""Runs SQL statements in the database of a real lldap, as its admin would with a client."""

import socket
import sqlite3
import struct
import subprocess
from contextlib import closing
from urllib.parse import urlsplit

SECONDS = 30.0


def run_sql(database_url, script):
    """Run statements that return no rows, and fail if the database refuses one."""
    url = urlsplit(database_url)
    if url.scheme == "sqlite":
        with closing(sqlite3.connect(url.path)) as database:
            database.executescript(script)
    elif url.scheme == "postgres":
        command = ["psql", "--no-psqlrc", "--quiet", "--set=ON_ERROR_STOP=1", database_url]
        subprocess.run(command, input=script, text=True, check=True, timeout=SECONDS)
    else:
        _run_in_mariadb(url, script)


def _run_in_mariadb(url, script):
    """Send the statements in MariaDB's wire protocol, because `make databases` has no client.

    The tests' server checks no passwords, so logging in takes one packet.
    """
    with (
        socket.create_connection((url.hostname, url.port), SECONDS) as connection,
        connection.makefile("rb") as responses,
    ):

        def receive():
            return responses.read(int.from_bytes(responses.read(4)[:3], "little"))

        def request(sequence_number, payload):
            header = len(payload).to_bytes(3, "little") + bytes([sequence_number])
            connection.sendall(header + payload)
            response = receive()
            assert response[0] == 0, response  # Only an OK packet begins with a zero.

        receive()  # The server's greeting.
        with_database, protocol_41, utf8mb4, query = 0x8, 0x200, 45, b"\x03"
        options = struct.pack("<IIB23x", with_database | protocol_41, 2**24, utf8mb4)
        request(1, options + f"{url.username}\0\0{url.path[1:]}\0".encode())
        for statement in filter(str.strip, script.split(";")):
            request(0, query + statement.encode())
