"""Adjusts an export to the existing objects, so that applying it revokes no access by accident."""

from collections import defaultdict
from collections.abc import Collection, Iterator
from dataclasses import replace

from controller.access.grants import Grant, Source, parse_record, stored_values
from controller.api import LLDAP_ATTRIBUTE_SCHEMA, LLDAP_GROUP, Target, webui
from controller.api.commands import adopt_privileged_command
from controller.api.names import OWNER_ATTRIBUTE
from controller.commands.terminal.text import counted, join_names, quoted
from controller.commands.writing.existing import Existing
from controller.commands.writing.liveobjects import LiveObjects
from controller.commands.writing.manifests import Content, Place
from controller.commands.writing.report import Report, entry_label, group_label
from controller.kubernetes.cache import attribute_index_key
from controller.login.record import Stage, read_record
from controller.ownership.adoption import last_owner
from controller.ownership.copiedowner import describe_copied_owner
from controller.ownership.entries import Entry, is_reserved, kind_of, name_of
from controller.ownership.ownerattribute import OwnerAttribute, OwnerOrigin, parse_owner
from controller.ownership.ownerstate import OwnerState
from controller.ownership.recyclestate import recycle_state
from lldap import Directory, GroupWithMembers, User
from lldap.names import BUILT_IN_GROUPS, group_key


class ExportFilter:
    """Decides which selected entries and memberships get a manifest, given the existing objects.

    `whole` is all of lldap, including the entries that were not selected. With `undeclared`, an
    entry that already has an object gets no manifest. A built-in group can still get a manifest,
    so that it can allow another namespace.
    """

    def __init__(
        self,
        whole: Directory,
        live_objects: LiveObjects,
        place: Place,
        report: Report,
        existing: Existing,
        *,
        undeclared: bool,
    ) -> None:
        self._whole = whole
        self._live_objects = live_objects
        self._place = place
        self._report = report
        self._existing = existing
        self._undeclared = undeclared
        self._groups = {group.id: group for group in whole.groups}
        self._built_in = [group for group in whole.groups if name_of(group) in BUILT_IN_GROUPS]

    def without_declared_users(self, selected: Directory) -> Directory:
        """Report entries that already have an object, and drop such users if `undeclared` is set.

        Groups that have an object stay in the result, because the memberships of the remaining
        users still need to be exported.
        """
        entries: list[Entry] = [*selected.users, *selected.groups]
        found = [each for each in entries if self._is_declared(each)]
        for entry in found:
            self._report_wrong_owner(entry)
        found = [each for each in found if not self._describe_wrong_owner(each)]
        elsewhere = sum(not self._existing.find_entry(each) for each in found)
        if foreign := [e for e in found if self._live_objects.state(e) is OwnerState.OTHER_CLUSTER]:
            self._report.note(
                f"another cluster owns {join_names(sorted(map(entry_label, foreign)))}, so objects "
                "for them say Conflict here. After a rebuild, doctor names the id to set"
            )
        if not self._undeclared:
            if elsewhere:
                self._report.note(
                    f"accounts and groups that have an object already: {elsewhere}. Keep only one "
                    "file for each: adopt leaves them out"
                )
            return selected
        self._note_undeclared_members(selected)
        if elsewhere:
            self._report.note(
                f"accounts and groups left out, because they have an object already: {elsewhere}. "
                "If a file is lost, export --access-only with --user or --group writes it again"
            )
        for entry in found:
            candidate = self._live_objects.find_by_lldap_name(kind_of(entry), name_of(entry))
            if candidate and not isinstance(parse_owner(entry.attributes), OwnerAttribute):
                self._report.note(
                    f"{entry_label(entry)} is left out, because {candidate.kind} {candidate.key} "
                    "names it. That object has not adopted it, and its condition Ready says why"
                )
        return replace(selected, users=[u for u in selected.users if not self._is_declared(u)])

    def _describe_wrong_owner(self, entry: Entry) -> tuple[str, str] | None:
        """Return the problem and its remedy if the owner attribute is unparsable or was copied."""
        if self._live_objects.state(entry) is not OwnerState.UNREADABLE:
            return describe_copied_owner(entry, self._live_objects.owner(entry))
        if isinstance(entry, User):
            steps = webui.clear_field("Users", quoted(entry.id), OWNER_ATTRIBUTE)
        else:
            steps = webui.clear_field("Groups", quoted(entry.display_name), OWNER_ATTRIBUTE)
        value = quoted(str(parse_owner(entry.attributes)))
        return f"its attribute {OWNER_ATTRIBUTE} is {value}, which names no object", steps

    def _report_wrong_owner(self, entry: Entry) -> None:
        """Report a wrong owner attribute, which prevents the entry from being adopted."""
        if (wrong := self._describe_wrong_owner(entry)) is None:
            return
        problem, remedy = wrong
        why = f"{problem}. To correct that, {remedy}"
        if self._undeclared:
            self._report.left_out(entry_label(entry), f"{why}. Then run this command again")
        else:
            self._report.note(f"the object for {entry_label(entry)} will say Conflict: {why}")

    def _note_undeclared_members(self, selected: Directory) -> None:
        """Report memberships that were added directly in lldap for users who have a manifest."""
        records = {
            user.id: parse_record(stored_values(user))
            for user in selected.users
            if self._existing.find_entry(user)
            and isinstance(parse_owner(user.attributes), OwnerAttribute)
        }
        if added := sorted(
            f"{user} in {group.display_name}"
            for group in selected.groups
            for user in group.members & records.keys()
            if not records[user].grants_for(group)
        ):
            self._report.note(
                f"members that were added in lldap, and stay undeclared: {join_names(added)}. To "
                "declare one, add the group to spec.groups in the person's file"
            )

    def without_leavers(self, selected: Directory, *, keep: bool) -> Directory:
        """Report accounts whose LldapUser and file were deleted, and drop them unless `keep`."""
        leavers = {
            user.id
            for user in selected.users
            if last_owner(user) and not recycle_state(user)
            if not (self._is_declared(user) or self._existing.find_entry(user))
        }
        if leavers:
            result = (
                "They get a manifest again: give it disabled: true if the person has left"
                if keep
                else "They are left out, and can log in unless they were disabled. To manage "
                "one again, give its name to adopt"
            )
            names = join_names(sorted(leavers))
            self._report.note(f"accounts whose object was deleted: {names}. {result}")
        return replace(selected, users=[u for u in selected.users if keep or u.id not in leavers])

    def without_protected(self, selected: Directory) -> Directory:
        """Report and drop the accounts for which a built-in group would have to be opened.

        Such a group would have to allow the namespace of the account's manifest. Anybody who may
        write objects in a namespace that lldap_admin allows can make admins.
        """
        protected = sorted(each.id for each in selected.users if self._is_protected(each))
        if protected:
            place = self._place
            adopt = adopt_privileged_command(protected, place.virtual_namespace, place.instance)
            self._report.note(
                "these members of built-in groups are left out, because such a group does not "
                f"allow their namespace: {join_names(protected)}. They stay as they are in lldap. "
                f"To manage them, run {adopt}"
            )
        return replace(selected, users=[u for u in selected.users if u.id not in protected])

    def _is_protected(self, user: User) -> bool:
        written = self._existing.find_entry(user)
        namespace = (written and written.namespace) or self._place.namespace
        return namespace != self._place.virtual_namespace and any(
            user.id in group.members
            and not self._live_objects.built_in_allows(name_of(group), namespace)
            for group in self._built_in
        )

    def without_new_groups(self, selected: Directory, *, but: Collection[str]) -> Directory:
        """Report and drop the ordinary groups that have neither an object nor a file.

        The groups whose names are in `but` stay.
        """
        named = set(map(group_key, but))
        new = {
            group.id: group.display_name
            for group in selected.groups
            if not (is_reserved(group.display_name) or name_of(group) in named)
            if not (self._is_declared(group) or self._existing.find_entry(group))
        }
        if new:
            self._report.note(
                "these groups keep their members, but get no manifest in the operator's namespace: "
                f"{join_names(sorted(new.values()))}. Adopt them into the namespace of your people"
            )
        return replace(selected, groups=[each for each in selected.groups if each.id not in new])

    def fit(self, content: Content) -> Content:
        """Return `content`, completed with information from the existing objects and grants.

        This includes the groups, memberships and attributes that get no manifest, and the
        namespaces that each group must continue to allow.
        """
        directory = self._with_own_attributes(content.directory)
        live_objects = self._live_objects
        left_out = {name_of(g) for g in directory.groups if self._gets_no_manifest(g)}
        left_out |= self._included_elsewhere({name_of(g) for g in directory.groups} - left_out)
        omitted = set(self._omitted_memberships(directory, access_only=content.access_only))
        everything: list[Entry] = [*self._whole.users, *self._whole.groups]
        entries: list[Entry] = [*directory.users, *directory.groups]
        return replace(
            content,
            as_read=entries,
            whole=self._whole,
            without_password=self._without_password(directory) if content.access_only else (),
            groups_without_manifest=left_out,
            omitted_memberships=omitted,
            omitted_schemas={
                lldap_name
                for target, names in (
                    (Target.USER, directory.schema.user),
                    (Target.GROUP, directory.schema.group),
                )
                for lldap_name in (attribute_index_key(target, name) for name in names)
                if self._undeclared
                and live_objects.find_by_lldap_name(LLDAP_ATTRIBUTE_SCHEMA, lldap_name)
            },
            allowed_namespaces=self._namespaces_in_use(directory, omitted),
            live_objects=live_objects,
            once_created={each.uuid for each in entries if _was_created(each)},
            taken_names=live_objects.taken_names(self._place.namespace, everything),
        )

    def _without_password(self, directory: Directory) -> set[str]:
        found = {
            user.id
            for user in directory.users
            if (record := read_record(user))
            and record.stage in {Stage.NONE, Stage.LOST}
            and not record.is_outdated(user)
        }
        if found:
            self._report.note(
                f"these accounts have no password, and get none: {join_names(sorted(found))}. For "
                "a first password, write passwordPolicy: GenerateOnce"
            )
        return found

    def _with_own_attributes(self, directory: Directory) -> Directory:
        """Return the selected entries with all attributes again, including the operator's own."""
        users = {user.id: user for user in self._whole.users}
        return replace(
            directory,
            users=[users[each.id] for each in directory.users],
            groups=[self._groups[each.id].with_members(each.members) for each in directory.groups],
        )

    def _is_declared(self, entry: Entry) -> bool:
        is_built_in = not isinstance(entry, User) and name_of(entry) in BUILT_IN_GROUPS
        return not is_built_in and self._live_objects.has_object(entry)

    def _gets_no_manifest(self, group: GroupWithMembers) -> bool:
        return self._undeclared and self._is_declared(group)

    def _omitted_memberships(
        self, directory: Directory, *, access_only: bool
    ) -> Iterator[tuple[str, str]]:
        """Yield the (username, group name) pairs to leave out of the manifests.

        With `undeclared` or `access_only`, a membership is left out if an LldapMembership already
        declares it. A plain export normally writes that membership again. With `undeclared`, a
        membership is also left out if the existing LldapGroup is not known to allow the namespace
        of the new objects.
        """
        users = {user.id: user for user in directory.users}
        namespace = self._place.namespace
        copies = not (self._undeclared or access_only)
        for group in directory.groups:
            members = sorted(group.members & users.keys())
            left_out = [m for m in members if self._has_own_object(users[m], group, copies=copies)]
            if left_out:
                self._report.note(
                    f"{group_label(group.display_name)} is not declared again for those who "
                    f"have an LldapMembership for it: {join_names(left_out)}"
                )
            is_closed = self._gets_no_manifest(group) and not self._live_objects.admits(
                group, namespace
            )
            if is_closed and (refused := sorted({*members} - {*left_out})):
                self._report.note(
                    f"no manifest names {group_label(group.display_name)}, whose LldapGroup is not "
                    f"known to allow the namespace {namespace}. These members stay in it, as added "
                    f"in lldap: {join_names(refused)}"
                )
                left_out = members
            yield from ((member, name_of(group)) for member in left_out)

    def _has_own_object(self, user: User, group: GroupWithMembers, *, copies: bool) -> bool:
        """Return whether to skip a membership because an LldapMembership already declares it.

        If `copies` is set, an LldapMembership that was found in the cluster is exported again.
        """
        if self._live_objects.has_membership(user, group):
            return not copies
        if not any(e.has_membership for e in parse_record(stored_values(user)).grants_for(group)):
            return False
        # The account's record of grants mentions an LldapMembership that was not found in the
        # cluster. If the user has no file either, the manifests may have been lost, and the
        # membership may need to be exported again.
        if self._existing.find_entry(user) or not (copies or self._live_objects.is_gone(user)):
            return True
        self._report.note(
            f"some LldapMemberships of {group_label(group.display_name)} cannot be read. If one "
            "had expiresAt, the new manifests make that access permanent: check them"
        )
        return False

    def _grants(self) -> Iterator[tuple[User, GroupWithMembers, Grant]]:
        """Yield the recorded grants of the current members of all groups.

        Grants that are known to come from another installation of the operator are skipped.
        """
        for user in self._whole.users:
            for reason in parse_record(stored_values(user)).all_grants():
                group = self._groups.get(reason.group_id)
                is_member = group and group.uuid == reason.group_uuid and user.id in group.members
                if (
                    group
                    and is_member
                    and self._live_objects.is_recorded_here(reason, self._place.instance)
                ):
                    yield user, group, reason

    def _included_by(self, reason: Grant) -> GroupWithMembers | None:
        is_inclusion = reason.source is Source.INCLUDE and reason.by.isdecimal()
        return self._groups.get(int(reason.by[:10])) if is_inclusion else None

    def _namespaces_in_use(
        self, directory: Directory, omitted: set[tuple[str, str]]
    ) -> dict[str, set[str]]:
        """Return the namespaces that each group must allow so as not to lose current members."""
        moving_in = {user.id for user in directory.users if not self._live_objects.has_object(user)}
        found: dict[str, set[str]] = defaultdict(set)
        for user, group, reason in self._grants():
            key = name_of(group)
            if reason.is_direct:
                is_replaced = user.id in moving_in and (user.id, key) not in omitted
                # For a built-in group, add the namespace only if the grant already came from
                # outside the LldapGroup's namespace (`shared`). An export must not open a
                # privileged group to a namespace that it did not allow before.
                if reason.shared or not (is_replaced or key in BUILT_IN_GROUPS):
                    found[key].add(reason.namespace)
            elif included := self._included_by(reason):
                if name_of(included) in BUILT_IN_GROUPS:
                    found[name_of(included)].add(reason.namespace)
                    found[key].add(self._place.virtual_namespace)
                elif isinstance(owner_attr := parse_owner(included.attributes), OwnerAttribute):
                    found[key].add(owner_attr.namespace)
        return {key: namespaces - {""} for key, namespaces in found.items()}

    def _included_elsewhere(self, exported: set[str]) -> set[str]:
        """Report and return the groups that cannot be adopted without breaking an includeGroups.

        Suppose that `media` includes the unmanaged group `family`. If `family` got an LldapGroup in
        a namespace that `media` does not allow, the members of `family` would be removed from
        `media`.
        """
        namespace = self._place.namespace
        found = {}
        for _, group, reason in self._grants():
            included = self._included_by(reason)
            if included is None or name_of(included) not in exported - BUILT_IN_GROUPS:
                continue
            owner_attr = parse_owner(group.attributes)
            is_closed = self._is_declared(group) and not self._live_objects.admits(group, namespace)
            if (
                isinstance(owner_attr, OwnerAttribute)
                and is_closed
                and not self._is_declared(included)
            ):
                found[name_of(included)] = included, owner_attr
        for included, owner_attr in found.values():
            self._report.left_out(
                group_label(included.display_name),
                f"{LLDAP_GROUP.kind} {owner_attr.key} includes it, and would lose its "
                f"{counted(len(included.members), 'member')}: add {namespace} to "
                "spec.allowedNamespaces of that object, then adopt the group",
            )
        return set(found)


def _was_created(entry: Entry) -> bool:
    """Return whether lldap records that an operator created the account or group.

    A new object in the former owner's namespace inherits the origin Created. If that object has no
    spec.deletionPolicy, deleting the object also deletes the account or group in lldap. To prevent
    that, `export` writes deletionPolicy: Retain by default into a new manifest for such an entry.
    """
    former = last_owner(entry)
    return former is not None and former.origin is OwnerOrigin.CREATED
