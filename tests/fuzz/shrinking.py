"""The definition of a mass deletion, for the models of the histories and of the fault plans.

It applies while LLDAP_RECYCLE_BIN_SECONDS is not set. This module imports nothing from the product,
so that it cannot share the product's bugs.
"""

MINUTE = 60


def is_mass_loss(before, after):
    """Return whether a namespace's fall from `before` to `after` objects is a mass deletion.

    The caller counts LldapUsers and LldapGroups, at two moments at most a minute apart.
    """
    lost = before - after
    return lost >= 3 and 4 * lost >= before
