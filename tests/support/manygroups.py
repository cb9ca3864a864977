"""Builds the manifests of a person who has many grants, and reads her record of grants."""

from controller.api.names import GRANTS_ATTRIBUTE
from lldap.models import Digest
from tests.support.directory import Directory
from tests.support.manifestfiles import group, membership, user

MOST_NAMES = 128
MOST_MEMBERSHIPS = 212
STRAY_DIGEST = str(Digest.of("author"))


def group_names(count):
    return [f"app-{number:03}" for number in range(count)]


def person_with_grants(count, namespace=None):
    """Return the manifests of `count` groups, and of ann, who has one grant for each.

    The first grants come from spec.groups, up to its limit. The next come from LldapMemberships,
    and the rest from groups that include one of her groups.
    """
    names = group_names(count)
    named = names[:MOST_NAMES]
    explicit = names[MOST_NAMES : MOST_NAMES + MOST_MEMBERSHIPS]
    including = names[MOST_NAMES + MOST_MEMBERSHIPS :]
    return [
        *(group(name, namespace) for name in named + explicit),
        *(group(name, namespace, includeGroups=names[:1]) for name in including),
        user("ann", namespace, groups=named),
        *(membership("ann", name, namespace) for name in explicit),
    ]


def record_of(bed, user_id="ann"):
    return list(Directory(bed).user(user_id).attributes.get(GRANTS_ATTRIBUTE, ()))
