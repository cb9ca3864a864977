"""Which steps a history may take: those that make sense, and whose outcome the manual fixes."""

from tests.fuzz.sequences.access.state import (
    BUILT_IN,
    GROUPS,
    HAND,
    LOST,
    OUTSIDER,
    OWN_NAMESPACE,
    RETAINED,
    USERS,
    WRITTEN,
    pair_of,
)

OUTAGES = ("stop_operator", "stop_lldap")
LLDAP_OUTAGES = ("stop_lldap", "lose_lldap_at_write")
INTERRUPTIONS = ("crash_at_write", "lose_lldap_at_write", "reconcile")
# These let the operator work between their parts, so nothing may be left to do before them.
BEGIN_A_ROUND = (
    "rename_object",
    "rename_group",
    "hand_over",
    "adopt_elsewhere",
    "revert",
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
    """Whether a step can be taken after those `earlier` ones since the last `settle`."""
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
    """Kubernetes creates nothing in a namespace whose deletion waits for an object."""
    match step:
        case ["create" | "write_secret", name, *_]:
            return model.home(name) in model.terminating
        case ["hand_over" | "adopt_elsewhere", name, *_]:
            return bool(model.terminating - {model.home(name)})
    return False


def _erases_all_copies(verbs):
    """An object with Retain goes while lldap is down, and its status with it."""
    deletes = verbs & {"delete", "delete_all", "delete_namespace"}
    return "erase_grants" in verbs and deletes and verbs & set(LLDAP_OUTAGES)


def _fits(model, step, verbs):  # noqa: C901, PLR0911, PLR0912  a table
    objects, entries = model.objects, model.entries

    def is_served(name):
        return name in objects and objects[name].has_finalizer and not objects[name].deleted

    def is_active(name):
        return is_served(name) and not objects[name].resting

    def is_visible(name):
        return name in entries and not entries[name].binned

    if _gives_a_protected_account_a_new_object(model, step):
        return False
    match step:
        case ["create", name, spec]:
            return name not in objects and _is_permitted(model, name, spec)
        case ["edit", name, spec]:
            there = name in objects and not objects[name].deleted
            return there and _is_permitted(model, name, spec)
        case ["rest", name, annotation]:
            there = name in objects and objects[name].resting != annotation
            return there and not (annotation and (objects[name].deleted or _has_twin(model, name)))
        case ["delete", name, _]:
            return is_served(name) and name not in BUILT_IN
        case ["delete_all" | "delete_namespace" as verb, namespace, *_]:
            uninstalls = (verb, namespace) == ("delete_namespace", OWN_NAMESPACE)
            return not uninstalls and all(map(is_active, model.names_in(namespace)))
        case ["force_delete", name]:
            return is_served(name) and "erase_grants" not in verbs and not _has_twin(model, name)
        case ["rename_object", name, *_]:
            return is_active(name) and not objects[name].misnamed
        case ["rename_group" | "claim_in_second_cluster", name, *_]:
            return is_active(name)
        case ["revert", name]:
            delays = model.settings["recycle_bin"] and model.settings["deletion_delay"]
            return delays and is_active(name) and _keeps_all_while_deleted(model, name)
        case ["hand_over", name]:
            return is_active(name) and not objects[name].misnamed and _can_move(model, name)
        case ["adopt_elsewhere", name, _]:
            is_free = is_visible(name) and not entries[name].origin and name not in objects
            trusted = model.settings["adoption"] == "Always"
            return is_free and _can_move(model, name) and (trusted or not _is_linked(model, name))
        case ["restore", _]:  # With record, status and memory all gone, nobody can know.
            unfinished = any(each.deleted or each.wants_reset for each in objects.values())
            # Until its object is back, includeGroups treats an account as one without an owner.
            unfinished |= any(map(model.awaits_password, USERS))
            return "erase_grants" not in verbs and not unfinished
        case ["erase_grants", user]:
            return is_active(user) and not verbs & {"force_delete", "restore", *INTERRUPTIONS}
        case ["deny", *_]:  # The operator may have asked admission while lldap was down.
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
    """An adopted account without a policy stays out of the bin, and gives its groups back."""
    obj, is_adopted = model.objects[name], model.entries[name].origin == "adopted"
    gives_back = name in USERS and is_adopted and not obj.spec.get("deletionPolicy")
    return not (obj.misnamed or gives_back)


def _is_guarded(model, name, reasons=None):
    """Whether the account is in a built-in group that may protect it from its own object."""
    if name not in USERS or model.is_trusted(name):
        return False
    by_hand = any(HAND in (reasons or model.reasons)[name, group] for group in BUILT_IN)
    return by_hand or any((name, group) in model.inherited for group in BUILT_IN)


def _gives_a_protected_account_a_new_object(model, step):
    """Such an object says ProtectedAccount and owns nothing, which the model does not play."""
    match step:
        case ["restore", _]:
            return any(_is_guarded(model, user) for user in USERS)
        case ["create" | "rename_object" | "revert" | "hand_over", name, *_]:
            return _is_guarded(model, name)
        case ["add_by_hand", user, group] if group in BUILT_IN and not model.is_trusted(user):
            return user in model.objects and model.objects[user].is_new
    return False


def _is_linked(model, name, reasons=None):
    entry = model.entries.get(name)
    if name in GROUPS and entry and entry.owned_by and OUTSIDER in model.entries:
        return True  # Its object may have included that user, whom the model does not follow.
    return any(why and name in pair for pair, why in (reasons or model.reasons).items())


def _has_twin(model, name):
    return "-" in name and len(model.memberships(*pair_of(name))) > 1


def _can_move(model, name):
    """The model keeps a membership in the namespace of its user."""
    if model.protectors(name) or any(each.startswith(f"{name}-") for each in model.objects):
        return False
    return not any(why & {LOST, RETAINED} for pair, why in model.reasons.items() if pair[0] == name)


def _can_take_back(model):
    """Whether every object works, and may have what the backup of lldap holds under its name."""
    entries, reasons, _ = model.backup
    if any(each.resting or each.deleted for each in model.objects.values()):
        return False
    written = [pair for pair, why in reasons.items() if why & {WRITTEN, LOST}]
    if any(user not in model.objects for user, _ in written):
        return False
    if any(_is_guarded(model, user, reasons) for user in USERS):
        return False
    unowned = [n for n in model.objects if n in entries and not entries[n].origin]
    return all(model.is_trusted(n) or not _is_linked(model, n, reasons) for n in unowned)


def _is_permitted(model, name, spec):
    """Histories avoid NotAdopted, and twins whose order would decide the outcome."""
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
