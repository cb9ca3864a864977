"""Decides which of an account's SSH keys a lock-out switches off, and enabling switches on."""

from collections.abc import Iterable

from controller.api.names import OPERATOR_ATTRIBUTES
from lldap import Attributes, Target
from lldap.names import BUILT_IN_ATTRIBUTES
from lldap.sshkeys import switched_off, switched_on

_WITHOUT_KEYS = BUILT_IN_ATTRIBUTES[Target.USER] | {*OPERATOR_ATTRIBUTES}


def keys_to_switch(attributes: Attributes, *, off: bool) -> dict[str, tuple[str, ...]]:
    """Return the attributes whose SSH keys must be switched off or on, with their new values."""
    switch = switched_off if off else switched_on
    return {
        name: new
        for name in attributes
        if name not in _WITHOUT_KEYS
        and (new := tuple(map(switch, attributes[name]))) != attributes[name]
    }


def describe_key_switch(names: Iterable[str], *, off: bool) -> str:
    """Describe the switching of the SSH keys in these attributes, for a preview or an event."""
    return f"switch {'off' if off else 'on'} the SSH keys in {', '.join(sorted(names))}"
