"""Says what a new application's account and Secret will lack, and how to add it."""

from collections.abc import Iterator

from controller.access.specs import named_groups
from controller.configuration.config import Config
from controller.harness import Resource
from lldap.names import BUILT_IN_GROUPS


def describe_gaps(user: Resource, config: Config | None) -> Iterator[str]:
    """Yield a note if the account cannot search, and one if its Secret lacks connection details.

    `config` is the operator's configuration, or None if it could not be read.
    """
    if BUILT_IN_GROUPS.isdisjoint(named_groups(user)):
        yield (
            f"{user.spec['username']} is in no built-in group, so its searches find only its own "
            "account. If the application looks people up, do not apply this manifest: remove it, "
            "and repeat this command with --group lldap_strict_readonly added"
        )
    if config is None:
        return
    parts = (
        ("address of lldap", "LLDAP_LDAP_URL", config.lldap_ldap_url),
        ("bind DN", "LLDAP_BASE_DN", config.lldap_base_dn),
    )
    if missing := {part: setting for part, setting, value in parts if not value}:
        yield (
            f"the Secret will have no {' and no '.join(missing)} until the operator has "
            f"{' and '.join(missing.values())}. docs/run/settings.md says where to write a setting"
        )
