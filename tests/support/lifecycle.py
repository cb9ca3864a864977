"""Helpers that wait for a Ready condition or a deletion, and set up the usual objects."""

import pytest

from informers import StatusError
from tests.support.directory import Directory

VERIFIED = ("True", "Verified")
VIRTUAL = "lldap-system"  # the namespace of the virtual groups
POLICIES = {
    "deleted": {"deletionPolicy": "Delete"},
    "retained": {"deletionPolicy": "Retain"},
    "silent": {},
}
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
MERGE = "application/merge-patch+json"


def becomes(bed, kind, name, expected=VERIFIED, namespace="team-a"):
    """Work until Ready says so."""
    bed.until(lambda: bed.current(kind, name, namespace) == expected)


def goes(bed, kind, name, namespace="team-a"):
    """Work until the object is gone."""
    bed.until(lambda: not bed.exists(kind, name, namespace))


def delete(bed, kind, name, namespace="team-a"):
    """Delete the object and work until it is gone."""
    bed.delete(kind, name, namespace)
    goes(bed, kind, name, namespace)


def alice_in_devs(bed, *, user="Delete", group="Delete"):
    """Alice with a managed password, in devs, with these deletionPolicies."""
    bed.secret("pw", b"first-password")
    reference = {"name": "pw", "key": "password"}
    bed.user("alice", passwordPolicy="Manage", passwordSecretRef=reference, deletionPolicy=user)
    bed.group("devs", deletionPolicy=group)
    bed.membership("alice", "devs")
    becomes(bed, "LldapMembership", "alice-devs")
    becomes(bed, "LldapUser", "alice")
    return Directory(bed)


def refusal(bed, kind, name, change):
    """The fields that the API server names when it refuses a change as invalid."""
    with pytest.raises(StatusError) as refused:
        bed.merge(kind, name, change)
    assert refused.value.code == 422
    return str(refused.value).rpartition("(")[2].rstrip(")")


def served(bed, crd):
    """Whether a CRD is there."""
    try:
        bed.admin.get(f"{CRDS}/{crd}")
    except StatusError as error:
        if error.code != 404:
            raise
        return False
    return True
