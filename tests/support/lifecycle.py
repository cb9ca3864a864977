"""Helpers that wait for a Ready condition or a deletion, and set up the usual objects."""

import pytest

from informers import StatusError
from tests.support.directory import Directory

VERIFIED = ("True", "Verified")
# The namespace of the LldapGroups that the operator creates for lldap's built-in groups.
VIRTUAL = "lldap-system"
POLICIES = {
    "deleted": {"deletionPolicy": "Delete"},
    "retained": {"deletionPolicy": "Retain"},
    "silent": {},
}
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
MERGE = "application/merge-patch+json"


def becomes(bed, kind, name, expected=VERIFIED, namespace="team-a"):
    """Run the operator until the object's Ready condition has the expected status and reason."""
    bed.until(lambda: bed.current(kind, name, namespace) == expected)


def goes(bed, kind, name, namespace="team-a"):
    """Run the operator until the object no longer exists."""
    bed.until(lambda: not bed.exists(kind, name, namespace))


def delete(bed, kind, name, namespace="team-a"):
    """Delete the object, and run the operator until the object no longer exists."""
    bed.delete(kind, name, namespace)
    goes(bed, kind, name, namespace)


def alice_in_devs(bed, *, user="Delete", group="Delete"):
    """Create the user alice with a managed password, as a member of the new group devs.

    `user` and `group` are the deletionPolicy of the LldapUser and of the LldapGroup.
    """
    bed.secret("pw", b"first-password")
    reference = {"name": "pw", "key": "password"}
    bed.user("alice", passwordPolicy="Manage", passwordSecretRef=reference, deletionPolicy=user)
    bed.group("devs", deletionPolicy=group)
    bed.membership("alice", "devs")
    becomes(bed, "LldapMembership", "alice-devs")
    becomes(bed, "LldapUser", "alice")
    return Directory(bed)


def refusal(bed, kind, name, change):
    """Assert that the API server rejects a patch with 422, and return the fields that it names."""
    with pytest.raises(StatusError) as refused:
        bed.merge(kind, name, change)
    assert refused.value.code == 422
    return str(refused.value).rpartition("(")[2].rstrip(")")


def served(bed, crd):
    """Return whether the CRD exists on the API server."""
    try:
        bed.admin.get(f"{CRDS}/{crd}")
    except StatusError as error:
        if error.code != 404:
            raise
        return False
    return True
