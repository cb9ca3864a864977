"""Describes the changes of an update that the admin has to confirm.

A wrong list can do harm in two directions. A lock-out destroys a password, and a group that the
office does not know loses its members. Or the wrong person gets in, because a namesake's address
lands on a colleague's account, a sorted sheet swaps two numbers, or a column of dates is emptied.
"""

import shlex
from collections import Counter, defaultdict
from collections.abc import Collection, Iterator, Sequence

from controller.commands.create.changes import PersonChange, comparable
from controller.commands.create.target import Target
from controller.kubernetes.cache import names_in
from lldap import GroupWithMembers
from lldap.names import group_key


def describe_risks(
    changes: Sequence[PersonChange], named_groups: Collection[str], target: Target
) -> Iterator[str]:
    """Yield the warnings to confirm. `named_groups` has the groups of the rows and of `--group`."""
    yield from _describe_losses(changes, named_groups, target)
    people = defaultdict(list)
    at_risk = []
    for change in changes:
        for risk, detail in _risks_of(change, target):
            people[risk].append(change.old.username + detail)
            at_risk.append(change.old.username)
    for risk, names in people.items():
        yield f"{risk}: {', '.join(names)}"
    if locked := [each.old.username for each in changes if each.locks_out(target.now)]:
        passwords = "their passwords" if locked[1:] else "the password"
        yield f"applying the files locks {', '.join(locked)} out, and destroys {passwords}"
    for name in dict.fromkeys([*at_risk, *locked]):
        if groups := target.built_in_groups_of(name):
            yield f"{name} is in {', '.join(sorted(groups))}"
    if not target.live.entries and any(not each.line for each in changes):
        yield (
            "lldap was not read, so --disable-missing spares only the members of built-in groups "
            "whose spec.groups has such a group. Check that it disables no admin"
        )


def _risks_of(change: PersonChange, target: Target) -> Iterator[tuple[str, str]]:
    """Yield each way in which the change may let the wrong person in, with details to name."""
    fields = change.fields
    if "email" in fields:
        yield "these people get another address, whose reader can request a new password", ""
    if attributes := ", ".join(change.attributes()):
        risk = "these people get other attributes, which can open other logins or files"
        yield risk, f" ({attributes})"
    if change.lets_back_in(target.now) and not change.old.is_disabled(target.now):
        yield "these people had expired, and get their access back, but no chosen password", ""
    elif "expiresAt" in fields and fields["expiresAt"] is None:
        yield "these people lose their end date, so their access no longer expires", ""


def _describe_losses(
    changes: Sequence[PersonChange], named_groups: Collection[str], target: Target
) -> Iterator[str]:
    """Yield a warning for each group that enabled people leave, and that the list never names."""
    returning = {each.old.username for each in changes if each.lets_back_in(target.now)}
    enabled = returning.union(filter(target.taken.is_enabled, target.users))
    lost = Counter(name for e in changes if e.old.username in enabled for name in e.lost_groups())
    unnamed = lost.keys() - set(map(comparable, named_groups))
    if not unnamed:
        return
    members: dict[str, set[str]] = defaultdict(set)
    for username in enabled:
        for name in names_in(target.users[username].spec, "groups"):
            members[comparable(name)].add(username)
    for group in (each for each in target.live.entries if isinstance(each, GroupWithMembers)):
        members[comparable(group.display_name)].update(group.members)
    has_unknown = not target.group_names.issuperset(map(group_key, named_groups))
    for name in sorted(unnamed):
        pair = shlex.quote(f"NAME={name}")
        cell = f". If the list has another name for the group, add --cell {pair} instead"
        yield (
            f"{name} loses {lost[name]} of {len(members[name])} members, because no row names it. "
            f"To keep them, add --keep-group {shlex.quote(name)}{cell * has_unknown}"
        )
