"""The definition of a mass deletion, for the models of the histories and of the fault plans.

It applies while LLDAP_RECYCLE_BIN_SECONDS is not set. This module imports nothing from the product,
so that it cannot share the product's bugs.
"""

MINUTE = 60


def is_mass_loss(before, after):
    """Return whether a namespace's fall from `before` to `after` is a mass deletion.

    Each is a Counter of the LldapUsers and LldapGroups by kind, at most a minute apart.
    """
    lost = before.total() - after.total()
    has_lost_kind = any(count >= 3 and not after[kind] for kind, count in before.items())
    return has_lost_kind or (lost >= 3 and 4 * lost >= before.total())
