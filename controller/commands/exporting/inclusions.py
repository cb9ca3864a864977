"""Reconstructs spec.includeGroups from the records of grants, because lldap cannot nest groups.

If `media` includes `family`, the operator adds each member of `family` to `media`, and records that
grant in the member's attribute kubernetes-grants. If the member has no other grant for `media`, the
grant remains after the LldapGroup is deleted with Retain. A new LldapGroup without includeGroups
would remove such members from `media`.
"""

from collections import defaultdict
from dataclasses import replace

from controller.access.grants import Source, parse_record, stored_values
from controller.commands.terminal.text import join_names
from controller.commands.writing.manifests import Content
from controller.commands.writing.report import Report, group_label
from controller.ownership.entries import name_of
from controller.ownership.recyclestate import recycle_state
from lldap import Directory, GroupWithMembers


class Inclusions:
    """The spec.includeGroups of each group, as far as its members' records of grants reveal it."""

    def __init__(self, whole: Directory) -> None:
        """Read the record of grants of every account, including accounts that get no manifest."""
        self._groups = {name_of(each): each for each in whole.groups}
        self._in_bin = {each.id for each in whole.users if recycle_state(each)}
        # Both mappings are keyed by the uuid of the group that includes other groups.
        self._included_names: dict[str, set[str]] = defaultdict(set)
        self._indirect_members: dict[str, set[str]] = defaultdict(set)
        # A group in the recycle bin may have been renamed, but includeGroups needs the name under
        # which the group is restored.
        deleted = {each.id: state.name for each in whole.groups if (state := recycle_state(each))}
        self._deleted_names = set(deleted.values())
        names = {str(each.id): deleted.get(each.id, each.display_name) for each in whole.groups}
        for user in whole.users:
            for grants in parse_record(stored_values(user)).grants.values():
                inclusions = [each for each in grants if each.source is Source.INCLUDE]
                for each in inclusions:
                    self._included_names[each.group_uuid].add(names.get(each.by, each.name))
                if len(inclusions) == len(grants):
                    self._indirect_members[grants[0].group_uuid].add(user.id)

    def names_by_group(self, selected: Directory) -> dict[str, set[str]]:
        """Return spec.includeGroups for each selected group, keyed by the normalized group name."""
        return {name_of(each): self._included_names[each.uuid] for each in selected.groups}

    def without_included_members(self, selected: Directory) -> Directory:
        """Remove from each group the accounts that are members only through spec.includeGroups.

        If those memberships were exported as direct memberships, the accounts would stay in the
        group after leaving the included group.
        """
        groups = [
            each.with_members(each.members - self._indirect_members[each.uuid])
            for each in selected.groups
        ]
        return replace(selected, groups=groups)

    def note_effects(self, content: Content, report: Report) -> None:
        """Warn that the exported includeGroups may be incomplete, or may add or remove members."""
        for key, names in sorted(content.includes.items()):
            is_written = names and key not in content.groups_without_manifest
            # A group that has an object keeps that object's includeGroups.
            if is_written and not content.live_objects.has_object(self._groups[key]):
                report.note(
                    "includeGroups names only the groups through which somebody is a member now"
                )
                self._note_changed_members(self._groups[key], report)

    def _note_changed_members(self, group: GroupWithMembers, report: Report) -> None:
        """Report the members that applying the group's includeGroups would add or remove.

        For example, a person joined or left an included group while `group` had no LldapGroup.
        """
        names = self._included_names[group.uuid]
        included = [each for each in self._groups.values() if each.display_name in names]
        expected = {user for each in included for user in each.members}
        message = f"{group_label(group.display_name)} includes {join_names(sorted(names))}"
        emptied = {e.display_name for e in included if (s := recycle_state(e)) and s.is_locked_out}
        absent = names - {each.display_name for each in included}
        if joining := expected - group.members - self._in_bin:
            report.note(
                f"{message}, so applying its manifest adds these members: "
                f"{join_names(sorted(joining))}"
            )
        if (
            leaving := (self._indirect_members[group.uuid] & group.members)
            - expected
            - self._in_bin
        ):
            members = join_names(sorted(leaving))
            if deleted := (emptied | absent) & self._deleted_names:
                report.note(
                    f"{message}. The recycle bin has {join_names(sorted(deleted))}, so these "
                    f"members keep the group only if you restore that too: {members}"
                )
            else:
                report.note(
                    f"{message}, so applying its manifest removes these members, who have left "
                    f"there: {members}. To keep one, add the group to spec.groups in the person's "
                    "file"
                )
