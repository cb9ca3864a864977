"""The LDAP object classes that the configuration names: lldap gives them to all users or groups."""

import logging

from controller.configuration.rules import Rules
from lldap import Client, LldapError, Target

_LOG = logging.getLogger("controller.objectclasses")


def add_object_classes(rules: Rules, client: Client) -> None:
    """Add what lldap lacks, and remove nothing. A failure is told, and holds nothing up."""
    wanted = {Target.USER: rules.user_object_classes, Target.GROUP: rules.group_object_classes}
    if not any(wanted.values()):
        return
    try:
        found = client.object_classes()
        for target, names in wanted.items():
            present = {name.lower() for name in found[target]}
            for name in names:
                if name.lower() not in present:
                    client.add_object_class(target, name)
                    words = target.name.lower()
                    _LOG.info("all %ss of lldap have the object class %s now", words, name)
    except LldapError as error:
        _LOG.warning(
            "lldap lacks an object class of LLDAP_USER_OBJECT_CLASSES or "
            "LLDAP_GROUP_OBJECT_CLASSES: %s; trying again at the next resync",
            error,
        )
