"""Fits an export to what the operator manages already, so that applying it takes nothing away."""

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace

from controller.access.grants import Grant, Source, parse_record, stored_values
from controller.api import LLDAP_ATTRIBUTE_SCHEMA, LLDAP_GROUP, MARK_ATTRIBUTE, Target, webui
from controller.commands.terminal.words import counted, list_names, quoted
from controller.commands.writing.declared import Declared
from controller.commands.writing.existing import Existing
from controller.commands.writing.manifests import Content, Place
from controller.commands.writing.report import Report, entry_words, group_words
from controller.kubernetes.cache import attribute_claim
from controller.login.record import Stage, read_record
from controller.ownership.adoption import last_owner
from controller.ownership.binned import binned
from controller.ownership.entries import Entry, kind_of, name_of
from controller.ownership.mark import Mark, Origin, mark_of
from controller.ownership.ownerstate import OwnerState
from lldap import Directory, GroupWithMembers, User
from lldap.names import BUILT_IN_GROUPS


class Fitting:
    """Compares the selected part of lldap with the `whole` of it, and with the objects.

    With `undeclared`, what has an object already gets no manifest.
    """

    def __init__(
        self,
        whole: Directory,
        declared: Declared,
        place: Place,
        report: Report,
        existing: Existing,
        *,
        undeclared: bool,
    ) -> None:
        self._whole = whole
        self._declared = declared
        self._place = place
        self._report = report
        self._existing = existing
        self._undeclared = undeclared
        self._groups = {group.id: group for group in whole.groups}

    def without_declared_users(self, selected: Directory) -> Directory:
        """Leave out the users that have objects. Such groups stay, for their other members."""
        entries: list[Entry] = [*selected.users, *selected.groups]
        found = [each for each in entries if self._is_declared(each)]
        unreadable = [e for e in found if self._declared.state(e) is OwnerState.UNREADABLE]
        for entry in unreadable:
            self._report_unreadable_owner(entry)
        found = [e for e in found if self._declared.state(e) is not OwnerState.UNREADABLE]
        elsewhere = sum(not self._existing.find_entry(each) for each in found)
        if foreign := [e for e in found if self._declared.state(e) is OwnerState.OTHER_CLUSTER]:
            self._report.note(
                f"another cluster owns {list_names(sorted(map(entry_words, foreign)))}, so objects "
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
                f"left out, because they have an object already: {elsewhere}. If a file is lost, "
                "export --access-only with --user or --group writes it again"
            )
        for entry in found:
            claimant = self._declared.claimant(kind_of(entry), name_of(entry))
            if claimant and not isinstance(mark_of(entry.attributes), Mark):
                self._report.note(
                    f"{entry_words(entry)} is left out, because {claimant.kind} {claimant.key} "
                    "names it. That object has not adopted it, and its condition Ready says why"
                )
        return replace(selected, users=[u for u in selected.users if not self._is_declared(u)])

    def _report_unreadable_owner(self, entry: Entry) -> None:
        """Name an owner attribute that no operator wrote. It lets no object adopt the entry."""
        if isinstance(entry, User):
            steps = webui.clear_field("Users", quoted(entry.id), MARK_ATTRIBUTE)
        else:
            steps = webui.clear_field("Groups", quoted(entry.display_name), MARK_ATTRIBUTE)
        why = (
            f"its attribute {MARK_ATTRIBUTE} is {quoted(str(mark_of(entry.attributes)))}, which "
            f"names no object. To correct that, {steps}"
        )
        if self._undeclared:
            self._report.left_out(entry_words(entry), f"{why}. Then run this command again")
        else:
            self._report.note(f"the object for {entry_words(entry)} will say Conflict: {why}")

    def _note_undeclared_members(self, selected: Directory) -> None:
        """Name the groups that people with a file here were given in lldap."""
        records = {
            user.id: parse_record(stored_values(user))
            for user in selected.users
            if self._existing.find_entry(user) and isinstance(mark_of(user.attributes), Mark)
        }
        if added := sorted(
            f"{user} in {group.display_name}"
            for group in selected.groups
            for user in group.members & records.keys()
            if not records[user].reasons_for(group)
        ):
            self._report.note(
                f"members that were added in lldap, and stay undeclared: {list_names(added)}. To "
                "declare one, add the group to spec.groups in the person's file"
            )

    def without_leavers(self, selected: Directory, *, keep: bool) -> Directory:
        """Name the accounts whose object and file were deleted. With `keep` they are exported."""
        leavers = {
            user.id
            for user in selected.users
            if last_owner(user) and not binned(user)
            if not (self._is_declared(user) or self._existing.find_entry(user))
        }
        if leavers:
            result = (
                "They get a manifest again: give it disabled: true if the person has left"
                if keep
                else "They are left out, and can log in unless they were disabled. To manage "
                "one again, give its name to adopt"
            )
            names = list_names(sorted(leavers))
            self._report.note(f"accounts whose object was deleted: {names}. {result}")
        return replace(selected, users=[u for u in selected.users if keep or u.id not in leavers])

    def fit(self, content: Content) -> Content:
        """Add to the content what the manifests must leave out, and what they must keep."""
        directory, declared = self._with_own_attributes(content.directory), self._declared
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
                claim
                for target, names in (
                    (Target.USER, directory.schema.user),
                    (Target.GROUP, directory.schema.group),
                )
                for claim in (attribute_claim(target, name) for name in names)
                if self._undeclared and declared.claimant(LLDAP_ATTRIBUTE_SCHEMA, claim)
            },
            allowed_namespaces=self._namespaces_in_use(directory, omitted),
            declared=declared,
            once_created={each.uuid for each in entries if _was_created(each)},
            taken_names=declared.taken_names(self._place.namespace, everything),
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
                f"these accounts have no password, and get none: {list_names(sorted(found))}. For "
                "a first password, write passwordPolicy: GenerateOnce"
            )
        return found

    def _with_own_attributes(self, directory: Directory) -> Directory:
        """Give back the operator's attributes, which the content lacks."""
        users = {user.id: user for user in self._whole.users}
        return replace(
            directory,
            users=[users[each.id] for each in directory.users],
            groups=[self._groups[each.id].with_members(each.members) for each in directory.groups],
        )

    def _is_declared(self, entry: Entry) -> bool:
        is_built_in = not isinstance(entry, User) and name_of(entry) in BUILT_IN_GROUPS
        return not is_built_in and self._declared.has_object(entry)

    def _gets_no_manifest(self, group: GroupWithMembers) -> bool:
        return self._undeclared and self._is_declared(group)

    def _omitted_memberships(
        self, directory: Directory, *, access_only: bool
    ) -> Iterator[tuple[str, str]]:
        """Yield the memberships that have an object, and those that the group would refuse."""
        users, namespace = {user.id: user for user in directory.users}, self._place.namespace
        copies = not (self._undeclared or access_only)
        for group in directory.groups:
            members = sorted(group.members & users.keys())
            left_out = [m for m in members if self._has_own_object(users[m], group, copies=copies)]
            if left_out:
                self._report.note(
                    f"{group_words(group.display_name)} is not declared again for those who "
                    f"have an LldapMembership for it: {list_names(left_out)}"
                )
            is_closed = self._gets_no_manifest(group) and not self._declared.admits(
                group, namespace
            )
            if is_closed and (refused := sorted({*members} - {*left_out})):
                self._report.note(
                    f"no manifest names {group_words(group.display_name)}, whose LldapGroup is not "
                    f"known to allow the namespace {namespace}. These members stay in it, as added "
                    f"in lldap: {list_names(refused)}"
                )
                left_out = members
            yield from ((member, name_of(group)) for member in left_out)

    def _has_own_object(self, user: User, group: GroupWithMembers, *, copies: bool) -> bool:
        """Tell whether a membership is left to its LldapMembership, which `copies` would export."""
        if self._declared.has_membership(user, group):
            return not copies
        if not any(e.has_membership for e in parse_record(stored_values(user)).reasons_for(group)):
            return False
        # Only lldap's record tells of the object. If all files are lost, it has to be written anew.
        if self._existing.find_entry(user) or not (copies or self._declared.is_gone(user)):
            return True
        self._report.note(
            f"some LldapMemberships of {group_words(group.display_name)} cannot be read. If one "
            "had expiresAt, the new manifests make that access permanent: check them"
        )
        return False

    def _reasons(self) -> Iterator[tuple[User, GroupWithMembers, Grant]]:
        """Yield each reason for which this operator keeps somebody in a group."""
        for user in self._whole.users:
            for reason in parse_record(stored_values(user)).all_reasons():
                group = self._groups.get(reason.group_id)
                is_member = group and group.uuid == reason.group_uuid and user.id in group.members
                if (
                    group
                    and is_member
                    and self._declared.is_recorded_here(reason, self._place.instance)
                ):
                    yield user, group, reason

    def _included_by(self, reason: Grant) -> GroupWithMembers | None:
        is_inclusion = reason.source is Source.INCLUDE and reason.by.isdecimal()
        return self._groups.get(int(reason.by[:10])) if is_inclusion else None

    def _namespaces_in_use(
        self, directory: Directory, omitted: set[tuple[str, str]]
    ) -> dict[str, set[str]]:
        """Return by group the namespaces whose members would leave if it did not allow them."""
        moving_in = {user.id for user in directory.users if not self._declared.has_object(user)}
        found: dict[str, set[str]] = defaultdict(set)
        for user, group, reason in self._reasons():
            key = name_of(group)
            if reason.source is not Source.INCLUDE:
                is_replaced = user.id in moving_in and (user.id, key) not in omitted
                # A built-in group never gets a namespace that it has not allowed before.
                if reason.shared or not (is_replaced or key in BUILT_IN_GROUPS):
                    found[key].add(reason.namespace)
            elif included := self._included_by(reason):
                if name_of(included) in BUILT_IN_GROUPS:
                    found[name_of(included)].add(reason.namespace)
                    found[key].add(self._place.virtual_namespace)
                elif isinstance(mark := mark_of(included.attributes), Mark):
                    found[key].add(mark.namespace)
        return {key: namespaces - {""} for key, namespaces in found.items()}

    def _included_elsewhere(self, exported: set[str]) -> set[str]:
        """Return the groups whose members would lose another group if the namespace had them."""
        namespace, found = self._place.namespace, {}
        for _, group, reason in self._reasons():
            included = self._included_by(reason)
            if included is None or name_of(included) not in exported - BUILT_IN_GROUPS:
                continue
            mark = mark_of(group.attributes)
            is_closed = self._is_declared(group) and not self._declared.admits(group, namespace)
            if isinstance(mark, Mark) and is_closed and not self._is_declared(included):
                found[name_of(included)] = included, mark
        for included, mark in found.values():
            self._report.left_out(
                group_words(included.display_name),
                f"{LLDAP_GROUP.kind} {mark.key} includes it, and would lose its "
                f"{counted(len(included.members), 'member')}: add {namespace} to "
                "spec.allowedNamespaces of that object, then adopt the group",
            )
        return set(found)


def _was_created(entry: Entry) -> bool:
    """Tell whether an object that takes the entry back would delete it by default."""
    former = last_owner(entry)
    return former is not None and former.origin is Origin.CREATED
