"""LDAP object classes of all users and groups: added once a server, whatever else goes on."""

import logging

from tests.support.accounts import refused
from tests.support.bed import Bed
from tests.support.directory import Directory

WANTED = {"user_object_classes": ("posixAccount", "shadowAccount"), "group_object_classes": ("x",)}


def added(bed):
    tables = bed.lldap.snapshot()
    return [list(table.added_classes.values()) for table in (tables.users, tables.groups)]


def test_what_lldap_lacks_is_added_and_nothing_is_removed():
    bed = Bed()
    with bed.lldap.database() as store:
        store.state.groups.add_object_class("theirs")
    bed.start(settings=WANTED)
    bed.run(3)
    assert added(bed) == [["shadowAccount"], ["theirs", "x"]]


def test_a_refusal_is_told_and_tried_again_and_holds_nothing_up(caplog):
    bed = Bed(**WANTED)
    bed.lldap.hooks.append(refused("addUserObjectClass", "Database error: `no`"))
    bed.user("alice")
    with caplog.at_level(logging.WARNING):
        bed.run(3)
    assert Directory(bed).has_user("alice")
    assert "LLDAP_USER_OBJECT_CLASSES" in caplog.text
    bed.lldap.hooks.clear()
    bed.run(700, step=100)
    assert added(bed) == [["shadowAccount"], ["x"]]
