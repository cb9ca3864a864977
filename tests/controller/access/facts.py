"""Provides sample objects and grants for the tests of group membership decisions."""

from dataclasses import replace

from controller.access.generated import digest
from controller.access.grants import Author, Grant, Source
from controller.api import LLDAP_MEMBERSHIP
from controller.harness import Resource

US, THEM = Author("here", "default"), Author("there", "default")


def obj(name, namespace="home", *, deleting=False, finalizer=True, generation=2, **spec):
    metadata = {
        "name": name,
        "namespace": namespace,
        "uid": f"{name}-uid",
        "generation": generation,
    }
    metadata["finalizers"] = [LLDAP_MEMBERSHIP.finalizer] if finalizer else []
    if deleting:
        metadata["deletionTimestamp"] = "2030-01-01T00:00:00Z"
    return Resource({"metadata": metadata, "spec": spec})


def reason(source, **fields):
    known = {"given": True, "namespace": "home", "name": "devs", "author": US}
    return Grant(source=source, group_id=7, group_uuid="devs-uuid", **known | fields)


BY_NAME = reason(Source.GROUPS)
BY_M = reason(Source.MEMBERSHIP, by=digest("m"), owner_uid="alice-uid")

RETAINED = reason(Source.MEMBERSHIP, given=False)
BY_TEAM = reason(Source.INCLUDE, by="8", name="team")

OLD = replace(BY_NAME, author=None)
THEIRS = replace(BY_NAME, author=THEM)
