"""Tests that the client gets complete lists and the right users from lldap on a real database.

A list may lack attributes while users are being created. On MariaDB, a username also matches
an account whose name differs only by an accent.
"""

import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest

from lldap import Client, Credentials, HttpTransport, Session, SystemClock, bulk, search
from lldap.accountstates import AccountStateReader
from tests.e2e.reallldap.__main__ import real_bed
from tests.e2e.reallldap.bed import LldapAdmin
from tests.e2e.reallldap.servers import SERVERS, needs_servers, running_lldap
from tests.support.lldap_session import ADMIN_PASSWORD

pytestmark = [needs_servers, pytest.mark.slow]


@pytest.mark.parametrize("server", SERVERS)
def test_read_directory_loses_no_attribute_while_users_are_created_concurrently(server):
    done = threading.Event()

    def create(client, prefix):
        for number in range(100):
            if done.wait(0.01):
                return
            client.create_user(f"{prefix}{number}", f"{prefix}{number}@a.test", first_name="New")

    with (
        running_lldap(server) as (url, _),
        closing(HttpTransport(url, clock=SystemClock())) as transport,
        ThreadPoolExecutor() as pool,
    ):
        own = Credentials("admin", ADMIN_PASSWORD)
        client = Client(Session(transport, lambda: own, clock=SystemClock(), call_seconds=60.0))
        client.create_user("zoe", "zoe@a.test", first_name="Zoe")
        creating = [pool.submit(create, client, prefix) for prefix in "bcd"]
        lists = [client.read_directory().users for _ in range(60)]
        done.set()
        for each in creating:
            each.result()
    assert len(lists[-1]) > len(lists[0])
    assert {user.first_name for users in lists for user in users if user.id == "zoe"} == {"Zoe"}


@pytest.mark.parametrize("server", SERVERS)
def test_reading_group_by_group_returns_same_directory_as_one_request(server, monkeypatch):
    with (
        running_lldap(server) as (url, _),
        closing(HttpTransport(url, clock=SystemClock())) as transport,
    ):
        own = Credentials("admin", ADMIN_PASSWORD)
        session = Session(transport, lambda: own, clock=SystemClock(), call_seconds=60.0)
        client = Client(session)
        groups = [client.create_group_with_details(name).id for name in "abc"]
        for number in range(16):
            client.create_user(f"u{number}", f"u{number}@a.test", first_name=str(number))
            for bit, group in enumerate(groups):
                if number >> bit & 1:
                    client.add_user_to_group(f"u{number}", group)
        whole = client.read_directory()
        for name in ("SMALL_DIRECTORY", "USERS_TOGETHER"):
            monkeypatch.setattr(bulk, name, 3)
        monkeypatch.setattr(search, "EXCLUDED_IDS", 3)
        client = Client(session, ids_first=True)
        for _ in range(2):
            found = client.read_directory()
            assert sorted(found.users, key=repr) == sorted(whole.users, key=repr)
            assert found.groups == whole.groups


@pytest.mark.parametrize("server", SERVERS)
def test_filter_that_excludes_known_accounts_misses_no_account_whatever_its_display_name(server):
    """lldap stores a missing display name as NULL, which is neither equal nor unequal to a text."""
    in_filter = search._NOBODY["eq"]["value"]
    names = [None, "", " ", "Zoë", "NULL", "%", in_filter, in_filter.upper()]
    with (
        running_lldap(server) as (url, _),
        closing(HttpTransport(url, clock=SystemClock())) as transport,
    ):
        own = Credentials("admin", ADMIN_PASSWORD)
        session = Session(transport, lambda: own, clock=SystemClock(), call_seconds=60.0)
        client = Client(session)
        group = client.create_group_with_details("a").id
        known, new = ([f"{prefix}{n}" for n in range(len(names))] for prefix in ("known", "new"))
        for user, name in zip(known + new, names * 2, strict=True):
            client.create_user(user, f"{user}@a.test", display_name=name)
            client.add_user_to_group(user, group)

        listed = {
            user.id for user, _ in AccountStateReader(session).matching(search.all_but(known))
        }
        assert listed >= {"admin", *new}
        assert listed.isdisjoint(known[:-2])
        users = Client(session, ids_first=True).read_directory(known).users
        assert sorted(user.id for user in users) == ["admin", *known, *new]


@pytest.mark.parametrize("server", SERVERS)
def test_creating_and_deleting_user_leaves_account_with_accented_username_unchanged(server):
    with running_lldap(server) as (url, _), real_bed(url, None) as bed:
        bed.user("first", username="josé", firstName="José")
        bed.settle()
        bed.user("second", username="jose", firstName="Jose")
        bed.settle()
        expected = ("False", "Conflict") if server.endswith("+mariadb") else ("True", "Verified")
        assert bed.ready("LldapUser", "second") == expected
        bed.delete("LldapUser", "second")
        bed.settle_deletions()
        assert not bed.exists("LldapUser", "second")
        users = LldapAdmin(bed).ask("{users {id firstName}}")["users"]
        assert [each for each in users if each["id"] != "admin"] == [
            {"id": "josé", "firstName": "José"}
        ]
