"""The model's rules for group membership, as described in docs/reference/access.md."""

from tests.fuzz.sequences.access.state import (
    BUILT_IN,
    ENFORCING,
    GROUPS,
    HAND,
    INCLUDED,
    LOST,
    NAMED,
    RETAINED,
    SPEC,
    USERS,
    WRITTEN,
    State,
)


class MembershipRules(State):
    def __init__(self, settings):
        super().__init__(settings)
        # The (user, group) memberships that existed when the last `settle` began.
        self._members = set()
        # A (user, group, included group) triple for each membership through `includeGroups`.
        self._inclusions = set()
        # The triples of `_inclusions` that were in effect when the last `settle` began.
        self._included = set()
        # The (user, group) pairs that `allowedNamespaces` or `exactMembers` has removed during this
        # `settle`. Such a user stays in the group only through `includeGroups`.
        self._refused = set()

    def _written(self, user, group):
        """Return the explicit LldapMembership for the user and the group, or None.

        If there are two, prefer a membership that is neither deleted nor expired.
        """
        found = self.memberships(user, group)
        return min(found, key=lambda each: each.deleted or self.expired(each), default=None)

    def _takes_new(self, user, group):
        if self.is_disabled(user) or self.awaits_password(user):
            return False
        return not (self.entries[user].foreign and group in BUILT_IN)

    def awaits_password(self, user):
        owner = self.owner(user)
        enforces = owner and owner.spec["passwordPolicy"] in ENFORCING
        return bool(enforces) and self.entries[user].trusted_by != owner.uid

    def may_join(self, user, group):
        target = self.owner(group)
        if not (target and self.owner(user) and self.allows(group, user)):
            return False
        if not self.reasons[user, group] and not self._takes_new(user, group):
            return False
        return not target.resting or self.home(user) == self.home(group)

    def _is_going(self, *names):
        return any(self.objects[name].deleted for name in names)

    def follow_former_name(self, user, group):
        """Allow the removal of a member added in lldap, if `spec.groups` used to name the group.

        The operator may mistake that member for a member that it added itself.
        """
        person, why = self.owner(user), self.reasons[user, group]
        if not person:
            return
        is_open = group in person.outdated
        if not person.resting:
            person.outdated.discard(group)
            # The operator may see the group allow the namespace before it sees the group's name
            # disappear from `spec.groups`.
            is_dropped = group in person.admitted - set(person.spec.get("groups") or ())
            is_open |= is_dropped and self.may_join(user, group)
        if why == {HAND} and is_open and not self.either(f"{user} stays in {group} by hand"):
            why.clear()

    def follow_names(self, user, group):
        """Apply `spec.groups`, explicit LldapMemberships and `allowedNamespaces` to one pair."""
        why = self.reasons[user, group]
        was_named, was_recorded = why & NAMED, bool(why - {INCLUDED, HAND})
        was_found, may_join = why & {HAND, RETAINED}, self.may_join(user, group)
        self.inherited -= set() if why - {INCLUDED} else {(user, group)}
        is_own = was_recorded and (user, group) not in self.inherited
        asking = self._follow_spec(user, group) | self._follow_membership(user, group)
        asking &= NAMED
        if asking and may_join:
            going = self._is_going(user, group)
            if was_recorded or not going or self.either(f"{user} got {group} before a deletion"):
                why |= asking
                self.inherited.discard((user, group))
        elif is_own or (why == {INCLUDED} and not self.owner(group)):
            # The user is already a member, so a new grant can replace the old grant.
            why |= asking
        if WRITTEN in why and self._is_replaced(user, group) and not self.objects[user].deleted:
            why.discard(SPEC)
        if self.acting(group) and not self.allows(group, user):
            self._take_namespace_off(user, group, was_named)
        if (was_named or why & NAMED) and not self.owner(group):
            why.discard(INCLUDED)
        if SPEC in why and self.acting(user):
            why.discard(LOST)
        if why & NAMED and (was_found or RETAINED in why):
            why.discard(RETAINED)
            why.add(HAND)
        elif was_named and not why & NAMED:
            why.discard(HAND)

    def take_over_inclusions(self, group):
        """Let direct grants replace the inclusions of a retained group whose LldapGroup is gone.

        An object that is deleted at the same time may be gone before its grant can take over.
        """
        for user in USERS:
            going = (each.deleted for each in self.memberships(user, group))
            races = any(going) or (user in self.objects and self.objects[user].deleted)
            below = (
                obj for name, obj in self.objects.items() if (user, group, name) in self._included
            )
            races |= any(each.deleted for each in below)
            if self.reasons[user, group] != {INCLUDED}:
                continue
            if not races or self.either(f"{group} went before {user}"):
                self.follow_names(user, group)

    def _take_namespace_off(self, user, group, was_named):
        why = self.reasons[user, group]
        # The user now counts as a new member, so an inclusion that only keeps existing members does
        # not keep this user.
        if was_named or RETAINED in why:
            self._refused |= self._members & {(user, group)}
            self._members.discard((user, group))
        why -= {*NAMED, RETAINED}
        if was_named and (person := self.owner(user)) and person.resting:
            person.outdated.add(group)

    def _is_replaced(self, user, group):
        """Return whether an explicit LldapMembership replaces the generated one.

        The explicit membership must be active, and use the same name for the group as
        `spec.groups`.
        """
        person, written = self.acting(user), self._written(user, group)
        asks = written and not (written.resting or written.deleted or self.expired(written))
        return person and asks and written.misnamed[group] == person.misnamed[group]

    def _follow_spec(self, user, group):
        """End the LldapUser's outdated grants, and return the grant that its spec requests."""
        why, person = self.reasons[user, group], self.owner(user)
        written = self._written(user, group)
        if not person or person.resting:
            return why & {SPEC} if person else set()
        if LOST in why and not written:
            why.remove(LOST)
            why |= set() if person.is_new else {RETAINED}
        named = group in (person.spec.get("groups") or ())
        if person.misnamed[group] and group in person.respelled:
            why.discard(SPEC)
        if named and person.misnamed[group] and SPEC not in why:
            # A renamed group's old name still works only for a user who joined under that name.
            is_same = not written or written.misnamed[group] == person.misnamed[group]
            named = is_same and bool(why - {HAND, INCLUDED})
        if not named:
            why.discard(SPEC)
        if not named or self._is_replaced(user, group):
            person.admitted.discard(group)
            return {SPEC} if named and person.deleted else set()
        if group not in self.denied:
            person.admitted.add(group)
            return {SPEC}
        if group not in person.admitted or not (why or self.may_join(user, group)):
            return set()
        if SPEC in why or self.either(f"{user} still has its generated membership in {group}"):
            return {SPEC}
        person.admitted.discard(group)
        return set()

    def _follow_membership(self, user, group):
        """End the LldapMembership's grant if it is over, and return the grant that it requests."""
        why, written = self.reasons[user, group], self._written(user, group)
        if not written or written.resting:
            return set()
        if not (written.deleted or self.expired(written)):
            is_meant = WRITTEN in why or (SPEC in why and self._is_replaced(user, group))
            return {WRITTEN} if is_meant or group not in written.misnamed else set()
        retains = written.spec.get("deletionPolicy") == "Retain" and not self.expired(written)
        is_former = all(each.misnamed[group] for each in self.memberships(user, group))
        if retains and WRITTEN in why:
            why.add(RETAINED)
        elif not retains and (WRITTEN in why or not is_former) and self.may_join(user, group):
            going = why & {HAND, RETAINED} and WRITTEN not in why and self._is_going(user, group)
            if not (going and self.either(f"{user} or {group} went before their membership")):
                why -= {HAND, RETAINED}
        why -= {WRITTEN, LOST}
        return set()

    def leave_if_disabled(self, user):
        """Remove a disabled or expired user from all its groups, even from the built-in ones."""
        if (obj := self.acting(user)) and self.locks_out(obj):
            for group in GROUPS + BUILT_IN:
                self.reasons[user, group].clear()

    def follow_includes(self, user):
        why = {group: self.reasons[user, group] for group in GROUPS + BUILT_IN}
        acting = {group: obj for group in GROUPS if (obj := self.acting(group))}
        for group in acting:
            why[group].discard(INCLUDED)
            self._inclusions -= {(user, group, other) for other in why}
        edges = [
            (group, other)
            for group, obj in acting.items()
            for other in obj.spec.get("includeGroups") or ()
            # An account that waits for its new password cannot join a group yet. It still keeps the
            # groups that include that group.
            if self._includes(user, group, other, may_wait=True)
        ]
        direct = set(filter(why.get, why))
        for group, other in edges:
            # Leave the group itself out, so that a cycle of inclusions cannot keep a member.
            reached = direct - {group}
            for _ in GROUPS:
                reached |= {above for above, below in edges if below in reached} - {group}
            if other in reached and self._includes(user, group, other):
                why[group].add(INCLUDED)
                self._inclusions.add((user, group, other))

    def _includes(self, user, group, other, *, may_wait=False):
        """Return whether the user belongs in `group` because `group` includes `other`."""
        obj = self.objects[group]
        consents = other not in BUILT_IN or self._takes_namespace_of(other, group)
        if self.owner(other) and not self.allows(group, other):
            return False
        if (not consents and self.acting(other)) or (self.acting(user) and self.is_disabled(user)):
            return False
        adds = consents and self.owner(other) and other not in obj.misnamed and not obj.deleted
        stays = (may_wait or (user, group) in self._refused) and not self.is_disabled(user)
        adds = adds and (stays or self._takes_new(user, group))
        # A renamed group's old name still works only for a user who was included under that name.
        has_included = (user, group, other) in self._included and other not in obj.respelled
        is_meant = other not in obj.misnamed or has_included
        return adds or (is_meant and (user, group) in self._members)

    def include_before_claim(self, user):
        """Allow groups to include an account just before a new LldapUser takes the account over.

        The account waits for its new password only after the LldapUser has taken it over.
        """
        obj = self.objects.get(user)
        if not obj or obj.owns or obj.resting or self.policy(user) not in ENFORCING:
            return
        acting = filter(None, map(self.acting, GROUPS))
        included = [other for each in acting for other in each.spec.get("includeGroups") or ()]
        is_included = any(self.reasons[user, other] for other in included)
        if is_included and self.either(f"{user} was included before its object came"):
            self.follow_includes(user)
            self._members |= {(user, group) for group in GROUPS if self.reasons[user, group]}

    def _takes_namespace_of(self, group, other):
        is_local = self.home(group) == self.home(other)
        return self.allows(group, other) if self.acting(group) else is_local

    def _is_undeclared_member(self, user, group):
        why, written = self.reasons[user, group], self._written(user, group)
        listed = written and written.resting != "dry-run" and not self.expired(written)
        asked = WRITTEN in why or (SPEC in why and user in self.objects)
        spared = listed and self.home(user) == self.home(group)
        # A renamed group's old name protects a member from `exactMembers` only if the
        # LldapMembership has protected that member before.
        if listed:
            spared &= written.has_spared or not written.misnamed[group]
            written.has_spared = bool(spared and why and self.is_exact(group))
        others = why if self.is_disabled(user) else why - {INCLUDED}
        if not (others and self.acting(group) and self.is_exact(group)) or spared:
            return False
        if asked and WRITTEN not in why and not self.entries[user].origin:
            # If the deletion finished without a call to lldap, the account still has its owner
            # attribute.
            asked = self.either(f"{user} was retained with its owner attribute")
        return not asked

    def keep_exact_members(self, user):
        pairs = [
            (user, group) for group in GROUPS + BUILT_IN if self._is_undeclared_member(user, group)
        ]
        before = {pair: self.reasons[pair] for pair in pairs}
        self.reasons |= {pair: set() for pair in pairs}
        self._members -= set(pairs)
        self._refused |= set(pairs)
        self.follow_includes(user)
        # If `includeGroups` keeps the user in the group, the other causes stay too.
        for pair in filter(self.reasons.get, pairs):
            self.reasons[pair] |= before[pair]
            self.follow_includes(user)

    def join_through_going_groups(self):
        """Allow both outcomes when a new inclusion races with the deletion of an LldapGroup."""
        if not any(obj.deleted for obj in filter(None, map(self.acting, GROUPS))):
            return
        for user in filter(self.awaits_password, USERS):
            # The account stops waiting for its new password when its LldapUser is deleted.
            if self.acting(user) and self.objects[user].deleted:
                self.entries[user].trusted_by = self.objects[user].uid
                self.follow_includes(user)
        for (user, group), why in self.reasons.items():
            is_new = INCLUDED in why and (user, group) not in self._members
            if is_new and self.either(f"{group} included {user} before a deletion"):
                self._members.add((user, group))
