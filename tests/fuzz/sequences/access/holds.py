"""Checks which deletions the guard against mass deletion holds, for either scope.

At the end of each round, the player confirms all held deletions. The rest of the model therefore
need not know about holds.
"""

from itertools import permutations

from tests.fuzz.sequences.access.state import GROUPS, USERS

# The value of LLDAP_MASS_DELETION_THRESHOLD in histories that have a scope.
THRESHOLD = 2
DELETIONS = {"delete", "delete_all", "delete_namespace"}


def false_holds(model, held, steps):
    """Return the errors in `held`, the names whose deletion was held in the round of `steps`.

    A deletion may be held only if it was counted together with another, or if it may be that of the
    last admin. In a round of nothing but deletions, two that both went to the recycle bin must
    be held.
    """
    scope = model.settings["mass_deletion_scope"]
    pairs = [
        (one, other)
        for one, other in permutations(model.deletions, THRESHOLD)
        if scope and _count_together(one, other, scope)
    ]
    allowed = {one.name for one, _ in pairs} | model.admins
    wrong = [f"held alone: {name}" for name in held - allowed]
    if all(step[0] in DELETIONS for step in steps):
        due = {one.name for one, other in pairs if _is_new_in_bin(model, one, other)}
        wrong += [f"not held: {name}" for name in due - held]
    return wrong


def _count_together(one, other, scope):
    is_same_kind = {one.name, other.name} <= set(USERS) or {one.name, other.name} <= set(GROUPS)
    is_in_scope = scope == "Cluster" or one.namespace == other.namespace
    return one.name != other.name and one.round == other.round and is_same_kind and is_in_scope


def _is_new_in_bin(model, *deletions):
    """Return whether all these deletions have just moved an entry to the recycle bin.

    An account that has expired is locked out without a confirmation, so it does not count.
    """
    return all(
        each.round == model.round
        and not each.has_expired
        and each.name not in model.objects
        and (entry := model.entries.get(each.name))
        and entry.binned
        and entry.owned_by == each.uid
        for each in deletions
    )
