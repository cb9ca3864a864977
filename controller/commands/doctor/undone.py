"""Lists the changes in lldap that the operator has undone lately."""

import datetime
from collections.abc import Sequence

from controller.api import LLDAP_USER
from controller.api.names import UndoneType
from controller.api.shared import UNDONE_CHANGES, parse_expiry
from controller.commands.doctor.findings import Findings
from controller.commands.words import counted
from controller.harness import Object, Resource
from controller.ownership.entries import claim_of, name_of
from controller.reconcilers.common.drift import describe_undone
from lldap import Directory
from lldap.names import group_key

SHOWN_FOR = datetime.timedelta(days=7)


def check_undone_changes(
    objects: Sequence[Resource],
    directory: Directory | None,
    now: datetime.datetime,
    findings: Findings,
) -> None:
    """Name each change with the edit that would make it stay, unless that edit was made."""
    members = {name_of(each): each.members for each in directory.groups} if directory else None
    for resource in objects:
        for item in resource.recorded.get(UNDONE_CHANGES.name) or ():
            what, name, at = item["type"], item.get("name", ""), parse_expiry(item["lastTime"])
            if at is None or at < now - SHOWN_FOR:
                continue
            change, edit = describe_undone(resource, what, name)
            subject = f"{resource.kind} {resource.key}"
            found = (
                f"{change} in lldap; the operator undid that {counted(item['count'], 'time')}, "
                f"last at {item['lastTime']}"
            )
            if _is_settled(resource, item, members):
                findings.note(subject, found)
            else:
                findings.attention(subject, found, f"to make the change stay, {edit}")


def _is_settled(
    resource: Resource, item: Object, members: dict[str, frozenset[str]] | None
) -> bool:
    """The status has no values, so apart from members any later edit counts as the answer."""
    what, name = str(item["type"]), item.get("name", "")
    if members is None or what not in {UndoneType.MEMBER_ADDED, UndoneType.MEMBER_REMOVED}:
        return bool(item.get("observedGeneration") != resource.generation)
    own = claim_of(resource)
    user, group = (own, group_key(name)) if resource.kind == LLDAP_USER.kind else (name, own)
    return (user in members.get(group, ())) == (what == UndoneType.MEMBER_ADDED)
