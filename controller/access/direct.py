"""What spec.groups and LldapMemberships say about one account in one group."""

from dataclasses import replace

from controller.access.declarations import Account, Declarations, is_finalized
from controller.access.edge import Edge
from controller.access.grants import Grant, Source
from controller.access.specs import allows, group_name_of, has_expired
from controller.access.verdict import Cause, Decision, Verdict
from controller.access.views import digest, is_owned_by, is_view
from controller.api import LLDAP_MEMBERSHIP, LLDAP_USER, DeletionPolicy
from controller.api.names import USER_LABEL
from controller.kubernetes.cache import pair
from controller.kubernetes.resource import Resource
from controller.ownership.claims import rank_claimants
from controller.ownership.entries import claim_of, is_built_in, name_of
from controller.ownership.mark import Mark, mark_of
from lldap import Group
from lldap.names import group_key


class DirectRules:
    """The rules for one account in one group; `decide` has their order. One thread."""

    def __init__(self, declared: Declarations, account: Account, group: Group) -> None:
        self._declared = declared
        self._account = account
        self._group = group
        self._is_member = group.id in account.group_ids
        self._group_owner = declared.owner(group)
        recorded = account.grant(group)
        is_grant = recorded is not None and recorded.source is not Source.SESSION
        self.grant = recorded if is_grant else self._implied_grant()
        self._names = self._names_of_group()
        names = dict.fromkeys(self._names)
        if self.grant and self.grant.source is not Source.INCLUDE:  # that names another group
            names[group_key(self.grant.name)] = None
        found = [each for name in names for each in declared.memberships(account.user.id, name)]
        self._views = [each for each in found if is_view(each)]
        self._written = [each for each in found if each not in self._views]
        if len(self._written) > 1:
            self._written = rank_claimants(self._written, self.stands_for)

    def decide(self) -> Decision:
        """The first rule that has an answer."""
        return (
            self._joins_by_membership()
            or self._joins_by_groups()
            or self._leaves_with_namespace()
            or self._stays_by_recorded_groups()
            or self._stays_by_membership()
            or self._stays_by_groups()
            or self._ends_with_membership()
            or self._ends_without_object()
        )

    def stands_for(self, membership: Resource) -> bool:
        """Whether the membership has put the account into the group."""
        grant = self.grant
        if grant and (grant.namespace, grant.by) == (membership.namespace, digest(membership.name)):
            return True
        return self._is_sealed(membership)

    # --- the rules -------------------------------------------------------------------------

    def _joins_by_membership(self) -> Decision | None:
        if self._is_retained_by_spec():
            return None
        for each in filter(self._asks, self._written):
            # Without its finalizer it could be deleted unseen.
            if self._resolves(each) and LLDAP_MEMBERSHIP.finalizer in each.finalizers:
                return self._say(Verdict.JOIN, Cause.MEMBERSHIP, each, self._grant_for(each))
        return None

    def _joins_by_groups(self) -> Decision | None:
        owner, name = self._account.active_owner, self._name_in_spec()
        if owner is None or name is None or group_key(name) != name_of(self._group):
            return None
        if owner.deleting and not self._is_retained_by_spec():
            return None
        view = self._admitted_view(owner, name)
        if view is None or not self._declared.may_join(owner.namespace, self._group):
            return None
        grant = self._new_grant(Source.GROUPS, owner.namespace, name)
        return self._say(Verdict.JOIN, Cause.GROUPS, view, grant)

    def _leaves_with_namespace(self) -> Decision | None:
        """The group's word counts, whatever state the objects of the other namespace are in."""
        grant, group, user = self.grant, self._group_owner, self._account.owner
        if grant is None or group is None or not self._declared.is_active(group):
            return None
        namespace = user.namespace if user and grant.source is Source.GROUPS else grant.namespace
        if not (grant.shared or namespace != grant.namespace) or allows(group, namespace):
            return None
        # The operator creates the object of a built-in group before Git can fill in its spec.
        is_blank = is_built_in(self._group.display_name) and group.generation == 1
        if is_blank and user is None and "allowedNamespaces" not in group.spec:
            return None  # a new install takes nothing from the accounts that the last one left
        if is_blank and (seconds := self._declared.restore_seconds_left(group)):
            return self._wait_for_restore(seconds)
        return self._say(Verdict.LEAVE, Cause.NOT_ALLOWED, group)

    def _stays_by_recorded_groups(self) -> Decision | None:
        """The name was admitted once: what becomes of its view or its LldapGroup is no matter."""
        grant, account = self.grant, self._account
        if grant is None or grant.source is not Source.GROUPS:
            return None
        if account.active_owner is None:
            asked = account.owner or self._is_restored() or self._stays_by_membership()
            verdict = Verdict.KEEP if asked else Verdict.IGNORE
            return self._say(verdict, Cause.GROUPS, account.owner, grant)
        if self._name_in_spec() is None:
            return None
        if not self._is_member and self._declared.may_join(grant.namespace, self._group):
            return None  # to be added again, it has to be admitted again
        return self._say(Verdict.KEEP, Cause.GROUPS, account.owner, grant)

    def _stays_by_membership(self) -> Decision | None:
        grant = self.grant
        for each in self._written:
            if not self._declared.is_active(each) and self.stands_for(each):
                kept = grant and self._grant_kept_by(each, grant)
                return self._say(Verdict.KEEP, Cause.MEMBERSHIP, each, kept)
        for each in filter(self._asks, self._written):
            if self._resolves(each):
                return self._say(Verdict.KEEP, Cause.MEMBERSHIP, each, grant)
            if grant is not None and self._was_granted_to(each.namespace):
                kept = self._grant_kept_by(each, grant)
                return self._say(Verdict.KEEP, Cause.MEMBERSHIP, each, kept)
        return None

    def _stays_by_groups(self) -> Decision | None:
        """spec.groups takes over from an LldapMembership, unless a policy refuses its view."""
        owner, name = self._account.owner, self._name_in_spec()
        if owner is None:
            return None
        if self._account.active_owner is None:  # its views show its last spec that counted
            name = next((group_name_of(v) for v in self._views if is_owned_by(v, owner)), None)
        if name is None or self._declared.admissions.get(self._pair(name), owner) is None:
            return None
        granted = self._was_granted_to(owner.namespace)
        if self.grant and granted and self._admitted_view(owner, name):
            grant = replace(self.grant, source=Source.GROUPS, by="", owner_uid="", name=name)
            return self._say(Verdict.KEEP, Cause.GROUPS, owner, grant)
        if granted or self._declared.may_join(owner.namespace, self._group):
            return self._say(Verdict.KEEP, Cause.UNADMITTED, owner, self.grant)
        return None

    def _ends_with_membership(self) -> Decision | None:
        for each in filter(self._declared.is_active, self._written):
            stands = self.stands_for(each)
            if not (stands or self._resolves(each)):
                continue
            if has_expired(each, self._declared.now):
                return self._say(Verdict.LEAVE, Cause.MEMBERSHIP_EXPIRED, each)
            if group_key(group_name_of(each)) not in self._names:
                return self._say(Verdict.LEAVE, Cause.NAME_REUSED, each)
            if each.deleting and not _says_retain(each):
                return self._say(Verdict.LEAVE, Cause.MEMBERSHIP_DELETED, each)
            if each.deleting and stands:
                return self._retain_member()
        return None

    def _ends_without_object(self) -> Decision:
        grant, owner = self.grant, self._account.active_owner
        if grant is None or grant.source is Source.INCLUDE or owner is None:
            return self._say(Verdict.IGNORE, Cause.NONE, None, grant)
        if grant.source is Source.GROUPS:
            cause = Cause.USER_DELETED if self._is_given_back() else Cause.NOT_NAMED
            return self._say(Verdict.LEAVE, cause, owner)
        if grant.owner_uid in {"", owner.uid}:  # Retain, or somebody took the finalizer off
            return self._retain_member()
        if seconds := self._declared.restore_seconds_left(owner):
            return self._wait_for_restore(seconds)
        return self._say(Verdict.LEAVE, Cause.MEMBERSHIP_DELETED, owner)

    # --- what the objects say --------------------------------------------------------------

    def _names_of_group(self) -> list[str]:
        """Its name, the one that it is about to get, and the one under which it was granted."""
        names, declared, grant = [name_of(self._group)], self._declared, self.grant
        coming = claim_of(self._group_owner) if self._group_owner else names[0]
        if coming not in names and declared.mirror.group_by_name(coming) is None:
            names.append(coming)
        if grant and grant.source is not Source.INCLUDE and group_key(grant.name) not in names:
            other = declared.mirror.group_by_name(grant.name)
            if other is None or not declared.may_join(grant.namespace, other):
                names.append(group_key(grant.name))
        return names

    def _name_in_spec(self) -> str | None:
        named = {} if self._is_given_back() else self._account.named
        return next((named[name] for name in self._names if name in named), None)

    def _finalizing_owner(self) -> Resource | None:
        """The LldapUser, in the pass that lets it go and leaves the account."""
        owner = self._account.active_owner
        return owner if self._declared.retaining and self._declared.is_subject(owner) else None

    def _is_retained_by_spec(self) -> bool:
        """In every pass: that of a membership may come after the user's last one."""
        owner = self._account.active_owner
        return bool(owner and owner.deleting and _says_retain(owner) and self._name_in_spec())

    def _is_given_back(self) -> bool:
        """Without a written Retain an account keeps only the groups that it came with."""
        owner = self._finalizing_owner()
        return owner is not None and not _says_retain(owner) and self._is_given()

    def _is_given(self) -> bool:
        return self.grant.given if self.grant else not self._is_member

    def _is_restored(self) -> bool:
        user, declared = self._account.user, self._declared
        rivals = declared.cache.rivals(LLDAP_USER, user.id)
        return any(declared.ownership.is_restored(each, user) for each in rivals)

    def _admitted_view(self, owner: Resource, name: str) -> Resource | None:
        """The view, or a written membership in its place: that has passed the same policies."""
        for each in (*self._views, *filter(self._asks, self._written)):
            named = group_key(group_name_of(each)) == group_key(name)
            if named and each.namespace == owner.namespace:
                return each
        return self._declared.admissions.get(self._pair(name))

    def _asks(self, membership: Resource) -> bool:
        return (
            self._declared.is_active(membership)
            and not membership.deleting
            and not has_expired(membership, self._declared.now)
            and group_key(group_name_of(membership)) in self._names
        )

    def _resolves(self, membership: Resource) -> bool:
        return (
            group_key(group_name_of(membership)) == name_of(self._group)
            and self._declared.may_name(membership.namespace, self._account)
            and self._declared.may_join(membership.namespace, self._group)
        )

    def _pair(self, name: str) -> str:
        return pair(self._account.user.id, name)

    # --- the record ------------------------------------------------------------------------

    def _is_sealed(self, membership: Resource) -> bool:
        edge = Edge.between(self._account.user, self._group)
        return self._declared.sealed_edge(membership) == edge

    def _was_granted_to(self, namespace: str) -> bool:
        grant = self.grant
        return bool(grant and grant.source is not Source.INCLUDE and grant.namespace == namespace)

    def _implied_grant(self) -> Grant | None:
        """What a membership proves where the record is missing: version 0.1.0 kept none."""
        if not self._is_member:
            return None
        declared, user, group = self._declared, self._account.user, self._group
        recorded = declared.cache.memberships_with_edge(user.id, group.id)
        proofs = [each for each in recorded if not is_finalized(each) and self._is_sealed(each)]
        proofs += filter(self._is_own_view, declared.memberships(user.id, group.display_name))
        if not proofs:
            return None
        view = is_view(proofs[0])
        return Grant(
            source=Source.GROUPS if view else Source.MEMBERSHIP,
            group_id=group.id,
            group_uuid=group.uuid,
            namespace=proofs[0].namespace,
            by="" if view else digest(proofs[0].name),
            name=group_name_of(proofs[0]),
        )

    def _is_own_view(self, membership: Resource) -> bool:
        """A view of this very user, or a restored one of version 0.1.0, which set no label."""
        owner, mark = self._account.owner, mark_of(self._account.user.attributes)
        owned = owner is not None and is_owned_by(membership, owner)
        return (
            (owned or (USER_LABEL not in membership.labels and is_view(membership)))
            and isinstance(mark, Mark)
            and mark.namespace == membership.namespace
            and self._declared.may_join(membership.namespace, self._group)
        )

    def _new_grant(self, source: Source, namespace: str, name: str) -> Grant:
        return Grant(
            source=source,
            group_id=self._group.id,
            group_uuid=self._group.uuid,
            given=self._is_given(),
            shared=self._group_owner is not None and self._group_owner.namespace != namespace,
            namespace=namespace,
            name=name,
        )

    def _grant_for(self, membership: Resource) -> Grant:
        owner = self._account.owner
        return replace(
            self._new_grant(Source.MEMBERSHIP, membership.namespace, group_name_of(membership)),
            by=digest(membership.name),
            owner_uid="" if owner is None or _says_retain(membership) else owner.uid,
        )

    def _grant_kept_by(self, membership: Resource, grant: Grant) -> Grant:
        if grant.by == digest(membership.name):
            return grant
        return replace(self._grant_for(membership), shared=grant.shared)

    # --- answers ---------------------------------------------------------------------------

    def _retain_member(self) -> Decision:
        """As if added in lldap. A shared group can still take back what a namespace was granted."""
        grant = self.grant
        kept = replace(grant, by="", owner_uid="") if grant and grant.shared else None
        return self._say(Verdict.IGNORE, Cause.NONE, None, kept if self._is_member else None)

    def _wait_for_restore(self, seconds: float) -> Decision:
        decision = self._say(Verdict.KEEP, Cause.RESTORING, None, self.grant)
        return replace(decision, valid_seconds=seconds)

    def _say(
        self, verdict: Verdict, cause: Cause, source: Resource | None, grant: Grant | None = None
    ) -> Decision:
        return Decision(self._group, verdict, cause, source, grant)


def _says_retain(resource: Resource) -> bool:
    return resource.spec.get("deletionPolicy") == DeletionPolicy.RETAIN
