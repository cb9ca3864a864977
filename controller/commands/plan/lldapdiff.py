"""Compares lldap before and after the simulation, and describes the differences for the plan.

The operator's own attributes are not listed by name. Some of their changes appear as steps such as
"adopt" or "restore".
"""

from collections import Counter
from collections.abc import Callable, Container, Iterable, Iterator
from typing import TypeVar

from controller.access.grants import Source, parse_record, stored_values
from controller.access.specs import has_disabled_address
from controller.api.names import OPERATOR_ATTRIBUTES
from controller.api.user import USER_MODEL_FIELDS
from controller.commands.plan.result import FieldChange, GroupChange, PlannedAction, PlannedChange
from controller.commands.terminal.text import duration
from controller.configuration.settings import Settings
from controller.login.keys import describe_key_switch, keys_to_switch
from controller.login.record import Stage, read_record
from controller.ownership.losses import DECLARED_GROUPS_END, describe_loss
from controller.ownership.ownerattribute import OwnerAttribute, owner_uid, parse_owner
from controller.ownership.recyclestate import recycle_state
from lldap import Group, Target, User
from lldap.names import READ_ONLY_ATTRIBUTES
from lldap.snapshot import Snapshot

ADOPT = "adopt"
DISABLE = "disable"
ENABLE = "enable"
HELD = "held until you confirm"

_E = TypeVar("_E", User, Group)


def diff_lldap(
    before: Snapshot,
    after: Snapshot,
    sets_password: Callable[[User], bool],
    settings: Settings,
    recycled: Container[str],
) -> Iterator[PlannedChange]:
    """Yield plan entries for the users and groups, and for the created or deleted attributes.

    The entry of an unchanged user or group is empty. The operator's own attributes get no entry.
    `recycled` has the uids of the objects whose account or group went to the recycle bin.
    """
    members = Counter(key for each in before.group_ids_by_user.values() for key in each)
    for old, new in _pairs(before.users.values(), after.users.values()):
        if new is not None and not recycle_state(new):
            entry = _user_entry(old, new, sets_password=sets_password(new))
            _add_groups(entry, _groups_of(before, old), _groups_of(after, new))
            yield entry
        elif old is not None:
            yield _removal(old, new, 0, settings, recycled)
    for was, now in _pairs(before.groups.values(), after.groups.values()):
        if now is not None and not recycle_state(now):
            yield _group_entry(was, now)
        elif was is not None:
            yield _removal(was, now, members[was.id], settings, recycled)
    yield from _diff_schemas(before, after)


def _removal(
    old: _E, new: _E | None, members: int, settings: Settings, recycled: Container[str]
) -> PlannedChange:
    """Return the plan entry for a user or group that ends up deleted or in the recycle bin."""
    state = recycle_state(old)
    name = state.name if state else old.id if isinstance(old, User) else old.display_name
    if new is None:
        steps = [f"delete the {'account' if isinstance(old, User) else 'group'}"]
    else:
        steps = [] if state else ["move to the recycle bin"]
    # The simulation has no delays, so an entry that stays only briefly has already left the bin.
    is_brief = new is None and owner_uid(old.attributes) in recycled
    if is_brief:
        steps = [f"move to the recycle bin, and then {steps[0]}"]
        steps += [DECLARED_GROUPS_END] if isinstance(old, User) else []
    if new and (now := recycle_state(new)) and now.held and not (state and state.held):
        steps += [HELD, describe_loss(old, members, "then")]
    elif not state:
        delay = settings.seconds_until_loss(in_bin=new is not None, is_brief=is_brief)
        steps.append(
            describe_loss(old, members, f"after {duration(delay)}" if delay else "at once")
        )
    word = "user" if isinstance(old, User) else "group"
    return PlannedChange(word, name, PlannedAction.DELETE, steps=steps)


def _diff_schemas(before: Snapshot, after: Snapshot) -> Iterator[PlannedChange]:
    for target in Target:
        had = before.schemas[target]
        has = after.schemas[target]
        word = target.name.lower()
        for action, here, there in (
            (PlannedAction.DELETE, had, has),
            (PlannedAction.CREATE, has, had),
        ):
            for name in here.keys() - OPERATOR_ATTRIBUTES:
                if here[name] != there.get(name):
                    yield PlannedChange(f"{word} attribute", name, action, steps=[action.value])


def _pairs(before: Iterable[_E], after: Iterable[_E]) -> list[tuple[_E | None, _E | None]]:
    """Return an `(old, new)` pair for each account or group, with None where it does not exist.

    An account or group that is deleted and created again has a new uuid, so it gives two pairs.
    """
    old, new = ({(each.id, each.uuid): each for each in side} for side in (before, after))
    return [(old.get(key), new.get(key)) for key in old | new]


def _user_entry(old: User | None, new: User, *, sets_password: bool) -> PlannedChange:
    entry = PlannedChange("user", new.id)
    disabled = has_disabled_address(new)
    was_disabled = old is not None and has_disabled_address(old)
    if old is None:
        entry.action = PlannedAction.CREATE
        entry.steps = ["create"]
    elif recycle_state(old):
        entry.action = PlannedAction.CREATE
        was_disabled = False
        entry.steps = ["restore", *_attribute_steps(old, new, Target.USER)]
    else:
        entry.steps = [*_owner_steps(old, new), *_attribute_steps(old, new, Target.USER)]
    hides_email = disabled or was_disabled or entry.action is PlannedAction.CREATE
    for name, python in USER_MODEL_FIELDS.items() if old else ():
        was, now = getattr(old, python), getattr(new, python)
        if was != now and not (name == "email" and hides_email):
            entry.fields.append(FieldChange(name, was or None, now or None))
    if entry.action is PlannedAction.CREATE and not disabled:
        entry.fields.append(FieldChange("email", None, new.email))
    if disabled != was_disabled:
        entry.steps.append(DISABLE if disabled else ENABLE)
    if sets_password and not disabled:
        entry.steps.append("set the password")
    elif old and has_disabled_address(old) and _has_lost_password(new):
        entry.steps.append("needs a password reset, because the lock-out destroyed its password")
    return entry


def _has_lost_password(user: User) -> bool:
    record = read_record(user)
    return record is not None and record.stage is Stage.LOST


def _group_entry(old: Group | None, new: Group) -> PlannedChange:
    if old is None:
        return PlannedChange("group", new.display_name, PlannedAction.CREATE, steps=["create"])
    if recycle_state(old):
        steps = ["restore", *_attribute_steps(old, new, Target.GROUP)]
        return PlannedChange("group", new.display_name, PlannedAction.CREATE, steps=steps)
    steps = [*_owner_steps(old, new), *_attribute_steps(old, new, Target.GROUP)]
    entry = PlannedChange("group", new.display_name, steps=steps)
    if old.display_name != new.display_name:
        entry.fields.append(FieldChange("displayName", old.display_name, new.display_name))
    return entry


def _owner_steps(old: _E, new: _E) -> list[str]:
    owner_attrs = (parse_owner(each.attributes) for each in (old, new))
    was, now = (
        owner_attr if isinstance(owner_attr, OwnerAttribute) else None for owner_attr in owner_attrs
    )
    if was == now:
        return []
    if now is None:
        return ["stays in lldap, unmanaged"]
    return [ADOPT if was is None or was.key == now.key else f"moves from {was.key} to {now.key}"]


def _attribute_steps(old: _E, new: _E, target: Target) -> Iterator[str]:
    """Yield a "set attribute" or "remove attribute" step for each changed attribute.

    Attributes in which only SSH keys are switched off or on get a step that says so instead.

    Read-only attributes and the operator's own attributes are left out. The values are not shown,
    because a value may be an image or a password hash.
    """
    names = {*old.attributes, *new.attributes} - {
        *OPERATOR_ATTRIBUTES,
        *READ_ONLY_ATTRIBUTES[target],
    }
    changed = {name for name in names if old.attributes.get(name) != new.attributes.get(name)}
    for off in (True, False):
        switched = keys_to_switch(old.attributes, off=off)
        if only_keys := {name for name in switched if switched[name] == new.attributes.get(name)}:
            changed -= only_keys
            yield describe_key_switch(only_keys, off=off)
    for name in sorted(changed):
        yield f"{'set' if name in new.attributes else 'remove'} attribute {name}"


def _groups_of(snapshot: Snapshot, user: User | None) -> dict[int, GroupChange]:
    if user is None:
        return {}
    through = {
        group_id: reasons[0].name
        for group_id, reasons in parse_record(stored_values(user)).grants.items()
        if all(each.source is Source.INCLUDE for each in reasons)
    }
    found = {
        group_id: GroupChange(snapshot.groups[group_id].display_name, through.get(group_id))
        for group_id in snapshot.group_ids_by_user.get(user.id, ())
        if not _is_hidden(snapshot.groups[group_id])
    }
    return dict(sorted(found.items(), key=lambda item: (bool(item[1].through), item[1].group)))


def _is_hidden(group: Group) -> bool:
    """Return whether the group is in the recycle bin and has already been renamed.

    Applications no longer find the group by its name, so the plan treats its members as removed.
    """
    state = recycle_state(group)
    return state is not None and state.is_locked_out


def _add_groups(
    entry: PlannedChange, old: dict[int, GroupChange], new: dict[int, GroupChange]
) -> None:
    entry.joins = [each for group_id, each in new.items() if group_id not in old]
    entry.leaves = [each for group_id, each in old.items() if group_id not in new]
