"""Reads an lldap as the operator does at its start, and then polls it.

The arguments are lldap's URL, the number of its accounts, and the number of polls. The package
`lldap` comes from PYTHONPATH, so that this program can measure an earlier release too.
"""

import os
import sys

from lldap import Client, Credentials, HttpTransport, Session, SystemClock

if __name__ == "__main__":
    url, accounts, polls = sys.argv[1:]
    clock = SystemClock()
    admin = Credentials("admin", os.environ["LLDAP_ADMIN_PASSWORD"])
    session = Session(HttpTransport(url, clock=clock), lambda: admin, clock=clock, call_seconds=60)
    client = Client(session, ids_first=True)
    known: list[str] = []
    for _ in range(1 + int(polls)):
        known = [user.id for user in client.read_directory(known).users]
        if len(known) != int(accounts):
            sys.exit(f"the read found {len(known)} of {accounts} accounts")
