"""Checks which deletions the hold keeps, for either scope.

At the end of each round, the player confirms all held deletions. The rest of the model therefore
need not know about holds.
"""

from collections import defaultdict

from tests.fuzz.sequences.access.state import GROUPS, USERS

# The value of LLDAP_MASS_DELETION_THRESHOLD in histories that have a scope.
THRESHOLD = 2
DELETIONS = {"delete", "delete_all", "delete_namespace"}


def false_holds(model, held, steps):
    """Return the errors in `held`, the names whose deletion was held in the round of `steps`.

    A deletion may be held only if it is part of a mass deletion, or may be that of the last admin.
    In a round of nothing but deletions, a mass deletion into the recycle bin must be held. This
    leaves open whether a retained entry counts, because that can depend on an outage.
    """
    scope = model.settings["mass_deletion_scope"]
    allowed = _in_mass_deletions(model.deletions, scope) | model.admins
    wrong = [f"held alone: {name}" for name in held - allowed]
    if scope and all(step[0] in DELETIONS for step in steps):
        recycled = [each for each in model.deletions if _is_new_in_bin(model, each)]
        wrong += [f"not held: {name}" for name in _in_mass_deletions(recycled, scope) - held]
    return wrong


def _in_mass_deletions(deletions, scope):
    """Return the names that were deleted together with enough users, or with enough groups."""
    together = defaultdict(set)
    for each in deletions:
        together[each.round, each.namespace if scope == "Namespace" else ""].add(each.name)
    return {
        name
        for names in together.values()
        if any(len(names.intersection(kind)) >= THRESHOLD for kind in (USERS, GROUPS))
        for name in names
    }


def _is_new_in_bin(model, deletion):
    """Return whether the deletion has just moved an entry to the recycle bin.

    A disabled or expired account has no access that a hold could keep, so it is left out.
    """
    entry = model.entries.get(deletion.name)
    is_recycled = entry is not None and entry.binned and entry.owned_by == deletion.uid
    return is_recycled and deletion.round == model.round and not deletion.is_locked_out
