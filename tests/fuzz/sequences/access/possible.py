"""Decides which steps a history may take next.

A step must make sense in the current state, and the manual must define its outcome.
"""

from tests.fuzz.sequences.access.state import (
    BUILT_IN,
    GROUPS,
    HAND,
    LOST,
    OUTSIDER,
    OWN_NAMESPACE,
    RETAINED,
    SPEC,
    USERS,
    WRITTEN,
    pair_of,
)

OUTAGES = ("stop_operator", "stop_lldap")
LLDAP_OUTAGES = ("stop_lldap", "lose_lldap_at_write")
INTERRUPTIONS = ("crash_at_write", "lose_lldap_at_write", "reconcile")
# The operator runs in the middle of these steps. They must come first in a round, so that no work
# from earlier steps is pending.
BEGIN_A_ROUND = (
    "rename_object",
    "rename_group",
    "hand_over",
    "adopt_elsewhere",
    "revert",
    "move_file",
    "claim_in_second_cluster",
    "back_up_lldap",
    "restore_lldap",
)
END_A_ROUND = {
    "delete_namespace",
    "rename_object",
    "rename_group",
    "hand_over",
    "adopt_elsewhere",
    "restore_lldap",
}


def is_possible(model, step, earlier):
    """Return whether `step` may follow `earlier`, the steps since the last `settle`."""
    verbs = {each[0] for each in earlier}
    if step == ["settle"]:
        return True
    if _erases_all_copies(verbs | {step[0]}):
        return False
    if step[0] in OUTAGES + INTERRUPTIONS:
        return not verbs & set(INTERRUPTIONS)
    if verbs & END_A_ROUND or (earlier and step[0] in BEGIN_A_ROUND):
        return False
    return bool(_fits(model, step, verbs)) and not _needs_terminating_namespace(model, step)


def _needs_terminating_namespace(model, step):
    """Return whether the step would create an object or Secret in a terminating namespace."""
    match step:
        case ["create" | "write_secret", name, *_]:
            return model.home(name) in model.terminating
        case ["hand_over" | "adopt_elsewhere", name, *_]:
            return bool(model.terminating - {model.home(name)})
    return False


def _erases_all_copies(verbs):
    """Return whether these steps could erase both the record of grants and its copy in a status.

    An object with Retain can be deleted while lldap is down, and its status is then lost too.
    """
    deletes = verbs & {"delete", "delete_all", "delete_namespace"}
    return "erase_grants" in verbs and deletes and verbs & set(LLDAP_OUTAGES)


def _fits(model, step, verbs):  # noqa: C901, PLR0911, PLR0912  a table
    objects, entries = model.objects, model.entries

    def is_served(name):
        return name in objects and objects[name].has_finalizer and not objects[name].deleted

    def is_active(name):
        return is_served(name) and not objects[name].resting

    def is_waiting(name):
        return name in objects and objects[name].waits_for_admin and not verbs & set(INTERRUPTIONS)

    def is_visible(name):
        return name in entries and not entries[name].binned

    if _gives_a_protected_account_a_new_object(model, step) or _claims_reserved(model, step):
        return False
    match step:
        case ["create", name, spec]:
            return name not in objects and _is_permitted(model, name, spec)
        case ["edit", name, spec]:
            there = name in objects and not objects[name].deleted
            there |= is_waiting(name) and spec in ({"deletionPolicy": "Retain"}, {"disabled": True})
            return there and _is_permitted(model, name, spec)
        case ["rest", name, annotation]:
            there = name in objects and objects[name].resting != annotation
            return there and not (annotation and (objects[name].deleted or _has_twin(model, name)))
        case ["delete", name, _]:
            return is_served(name) and name not in BUILT_IN
        case ["delete_all" | "delete_namespace" as verb, namespace, *_]:
            uninstalls = (verb, namespace) == ("delete_namespace", OWN_NAMESPACE)
            ends_wait = verb == "delete_namespace"
            return not uninstalls and all(
                is_active(name) or (ends_wait and is_waiting(name))
                for name in model.names_in(namespace)
            )
        case ["force_delete", name]:
            return is_served(name) and "erase_grants" not in verbs and not _has_twin(model, name)
        case ["name_own_successor", name]:
            return is_served(name)
        case ["add_cluster_id"]:
            return not model.has_chosen_id
        case ["rename_object", name, *_]:
            return is_active(name) and not objects[name].misnamed
        case ["rename_group" | "claim_in_second_cluster", name, *_]:
            return is_active(name)
        case ["revert", name]:
            delays = model.settings["recycle_bin"] and model.settings["deletion_delay"]
            return delays and is_active(name) and _keeps_all_while_deleted(model, name)
        case ["move_file", name]:
            return is_active(name) and _comes_back_whole(model, name)
        case ["hand_over", name]:
            return is_active(name) and not objects[name].misnamed and _can_move(model, name)
        case ["adopt_elsewhere", name, _]:
            is_free = is_visible(name) and not entries[name].origin and name not in objects
            may_adopt = model.adopts_all or not (model.has_defaults or _is_linked(model, name))
            return is_free and _can_move(model, name) and may_adopt
        # A restore loses the statuses and the operator's memory. If the record of grants is erased
        # too, the operator cannot know which memberships it granted.
        case ["restore", _]:
            unfinished = any(each.deleted or each.wants_reset for each in objects.values())
            # Until its LldapUser is restored, `includeGroups` treats an account as unowned, and
            # does not wait for the password to be replaced.
            unfinished |= any(map(model.awaits_password, USERS))
            return "erase_grants" not in verbs and not unfinished
        case ["erase_grants", user]:
            return is_active(user) and not verbs & {"force_delete", "restore", *INTERRUPTIONS}
        # While lldap was down, the generated LldapMembership may already have passed admission.
        case ["deny", *_]:
            return not verbs & set(LLDAP_OUTAGES)
        case ["reset_password", user]:
            return is_served(user)
        case ["withdraw_reset", user]:
            return is_served(user) and (objects[user].wants_reset or "reset_password" in verbs)
        case ["write_secret", name]:
            return model.secrets.get(name) not in model.void - {None}
        case ["delete_secret", name]:
            user = name.partition("-")[0]
            return name in model.secrets or (user in objects and model.secret_of(user) == name)
        case ["new_year"]:
            return verbs <= set(OUTAGES)
        case ["make_by_hand", name]:
            return name not in entries and name not in objects
        case ["add_by_hand", user, group]:
            is_new = not (model.reasons[user, group] or model.protectors(user))
            is_going = user in objects and objects[user].deleted and "stop_lldap" in verbs
            return is_visible(user) and is_visible(group) and is_new and not is_going
        case ["remove_by_hand", user, group]:
            return is_waiting(user) and model.reasons[user, group] == {HAND}
        case ["set_by_hand", name]:
            return is_visible(name) and not verbs & set(INTERRUPTIONS)
        case ["change_password", user]:
            is_reset = user in objects and objects[user].wants_reset
            return is_visible(user) and not entries[user].disabled and not is_reset
        case ["upgrade_lldap"]:
            return model.dates == "none" and not verbs & set(INTERRUPTIONS)
        case ["restore_lldap"]:
            return model.backup and _can_take_back(model)
    return True


def _keeps_all_while_deleted(model, name):
    """Return whether the entry keeps its memberships if its object is deleted and applied again.

    An adopted account without a `deletionPolicy` does not go to the recycle bin, and leaves the
    groups from `spec.groups`.
    """
    obj, is_adopted = model.objects[name], model.entries[name].origin == "adopted"
    gives_back = name in USERS and is_adopted and not obj.spec.get("deletionPolicy")
    return not (obj.misnamed or gives_back)


def _comes_back_whole(model, name):
    """Return whether the entry is as before if its tool deletes the object and applies it again.

    An account leaves its declared groups meanwhile. The model covers only those of `spec.groups`
    that it may join again. On an older lldap, an account that has had privileges may be locked out
    instead.
    """
    is_kept = model.has_defaults and model.settings["tool"] and model.deletes(name)
    is_hindered = model.denied or any(e.resting or e.misnamed for e in model.objects.values())
    causes = {group: model.reasons.get((name, group), set()) for group in GROUPS + BUILT_IN}
    declared = [group for group, why in causes.items() if why - {HAND}]
    rejoins = all(causes[group] == {SPEC} and model.may_join(name, group) for group in declared)
    is_blocked = name in USERS and (model.awaits_password(name) or model.entries[name].foreign)
    is_older = model.settings["older_lldap"] or model.settings["dates"] == "none"
    is_locked_out = is_older and name in model.privileged
    return is_kept and rejoins and not (is_hindered or is_blocked or is_locked_out)


def _is_guarded(model, name, reasons=None):
    """Return whether the account is in a built-in group that may protect it from its LldapUser."""
    if name not in USERS or model.is_trusted(name):
        return False
    by_hand = any(HAND in (reasons or model.reasons)[name, group] for group in BUILT_IN)
    return by_hand or any((name, group) in model.inherited for group in BUILT_IN)


def _gives_a_protected_account_a_new_object(model, step):
    """Return whether the step could pair a protected account with a new LldapUser.

    That LldapUser would report ProtectedAccount and own nothing. The model does not cover this
    case.
    """
    match step:
        case ["restore", _]:
            return any(_is_guarded(model, user) for user in USERS)
        case ["create" | "rename_object" | "revert" | "move_file" | "hand_over", name, *_]:
            return _is_guarded(model, name)
        case ["add_by_hand", user, group] if group in BUILT_IN and not model.is_trusted(user):
            return user in model.objects and model.objects[user].is_new
    return False


def _claims_reserved(model, step):
    """Return whether the step would pair an object with an entry that is kept for another object.

    The object would report Conflict, which the model does not cover.
    """
    match step:
        case ["create" | "adopt_elsewhere", name, *_]:
            return name in model.entries and model.entries[name].is_reserved
        case ["restore_lldap"] if model.backup:
            return any(e.is_reserved and n in model.objects for n, e in model.backup[0].items())
    return False


def _is_linked(model, name, reasons=None):
    entry = model.entries.get(name)
    if name in GROUPS and entry and entry.owned_by and OUTSIDER in model.entries:
        # The group may have included the second cluster's user, which the model does not track.
        return True
    return any(why and name in pair for pair, why in (reasons or model.reasons).items())


def _has_twin(model, name):
    return "-" in name and len(model.memberships(*pair_of(name))) > 1


def _can_move(model, name):
    """Return whether the object can move to the other namespace.

    The model assumes that an LldapMembership is in its user's namespace, so a user with
    LldapMemberships cannot move.
    """
    if model.protectors(name) or any(each.startswith(f"{name}-") for each in model.objects):
        return False
    return not any(why & {LOST, RETAINED} for pair, why in model.reasons.items() if pair[0] == name)


def _can_take_back(model):
    """Return whether the model can predict the result of restoring lldap's backup.

    No object may be paused, in dry-run or being deleted. Each object must also be allowed to adopt
    the entry that the backup has under its name. With the shipped defaults, an object adopts
    nothing, and a person's account that the backup lacks stays deleted.
    """
    entries, reasons, _ = model.backup
    if any(each.resting or each.deleted for each in model.objects.values()):
        return False
    written = [pair for pair, why in reasons.items() if why & {WRITTEN, LOST}]
    if any(user not in model.objects for user, _ in written):
        return False
    if any(_is_guarded(model, user, reasons) for user in USERS):
        return False
    unowned = [n for n in model.objects if n in entries and not entries[n].origin]
    if model.has_defaults:
        strange = [n for n in unowned if model.home(n) not in entries[n].left_by]
        return not strange and model.objects.keys() & set(USERS) <= entries.keys()
    return all(model.is_trusted(n) or not _is_linked(model, n, reasons) for n in unowned)


def _is_permitted(model, name, spec):
    """Return whether a history may give the object this spec.

    Histories avoid objects that would report NotAdopted. They also avoid two LldapMemberships for
    the same user and group if the order of their reconciles would decide the outcome.
    """
    if name not in USERS + GROUPS + BUILT_IN:
        retains = spec.get("deletionPolicy") == "Retain"
        others = [o for o in model.memberships(*pair_of(name)) if o is not model.objects.get(name)]
        odd = [o for o in others if o.resting or o.spec.get("deletionPolicy") == "Retain"]
        protects = pair_of(name)[1] in BUILT_IN and not model.is_trusted(name)
        return not odd and not (retains and (others or protects))
    entry = model.entries.get(name)
    was_ours = entry and (entry.origin or model.home(name) in entry.left_by)
    return (
        was_ours or model.is_trusted(name) or name in model.objects or not _is_linked(model, name)
    )
