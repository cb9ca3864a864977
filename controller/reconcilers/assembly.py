"""Builds the reconcilers, each from the parts that it uses."""

from collections.abc import Callable
from functools import partial

from controller.access.declarations import Declarations
from controller.access.grants import GRANTS_SHAPE, GrantRecords
from controller.access.privileges import privilege_gained
from controller.configuration.rules import Rules
from controller.harness import Handler
from controller.kubernetes.cache import Cache
from controller.kubernetes.client import Kube
from controller.kubernetes.resource import Resource
from controller.kubernetes.secrets import Secrets
from controller.kubernetes.updates import StatusWriter
from controller.ownership.adoption import AdoptionRules
from controller.ownership.deletions import Brake, UninstallGuard
from controller.ownership.entries import virtual_groups
from controller.ownership.mark import OperatorAttribute
from controller.ownership.ownership import Ownership
from controller.ownership.records import Records
from controller.ownership.seal import Sealer
from controller.ownership.successors import LiveSuccessors
from controller.ownership.transfer import Transfers
from controller.process.clock import Clock
from controller.reconcilers.attributes import AttributeDependencies
from controller.reconcilers.attributeschema import AttributeSchemaReconciler
from controller.reconcilers.confirmation import Confirmation
from controller.reconcilers.deletion import Deletions
from controller.reconcilers.directory import LiveDirectory
from controller.reconcilers.disabling import Disabling
from controller.reconcilers.entry import Entries
from controller.reconcilers.exactmembers import ExactMembers
from controller.reconcilers.fields import Fields
from controller.reconcilers.generated import GeneratedSecrets
from controller.reconcilers.group import GroupReconciler
from controller.reconcilers.groupmembers import GroupMembers
from controller.reconcilers.members import Members
from controller.reconcilers.membership import MembershipReconciler
from controller.reconcilers.password import UserPasswords
from controller.reconcilers.recheck import Recheck
from controller.reconcilers.reporting import Reporter
from controller.reconcilers.sessions import Sessions
from controller.reconcilers.user import UserReconciler, begin_user_pass
from controller.reconcilers.userdeletion import UserDeletion
from controller.reconcilers.views import Views
from controller.reconcilers.virtualgroups import VirtualGroupReconciler
from controller.watching.queues import Queues
from lldap import Target
from lldap.passwords import Passwords


class Reconcilers:
    """One for each kind, and one for the built-in groups."""

    def __init__(
        self,
        *,
        rules: Rules,
        clock: Clock,
        cache: Cache,
        kube: Kube,
        secrets: Secrets,
        status: StatusWriter,
        queues: Queues,
        directory: LiveDirectory,
        passwords: Passwords,
        new_password: Callable[[], str],
        ownership: Ownership,
        sealer: Sealer,
        records: Records,
        guard: UninstallGuard,
        brake: Brake,
        reporter: Reporter,
    ) -> None:
        mirror, events = directory.mirror, reporter.events
        grants = GrantRecords(sealer, rules.instance)

        def declarations() -> Declarations:
            return Declarations(
                rules=rules,
                cache=cache,
                mirror=mirror,
                ownership=ownership,
                sealer=sealer,
                records=grants,
                now=clock.now(),
            )

        # Users and groups
        dependencies = AttributeDependencies(cache, mirror, required=rules.require_attribute_schema)
        transfers = Transfers(rules, cache, kube)
        adoption = AdoptionRules(
            rules,
            cache,
            ownership,
            transfers,
            lambda namespace, entry: privilege_gained(declarations(), namespace, entry),
        )
        entries = Entries(
            directory=directory,
            ownership=ownership,
            adoption=adoption,
            transfers=transfers,
            dependencies=dependencies,
            records=records,
            reporter=reporter,
        )
        fields = Fields(
            directory=directory, ownership=ownership, records=records, status=status, events=events
        )
        deletions = Deletions(
            rules=rules,
            kube=kube,
            directory=directory,
            entries=entries,
            ownership=ownership,
            transfers=transfers,
            live_successors=LiveSuccessors(rules, kube, transfers, clock.monotonic),
            records=records,
            guard=guard,
            brake=brake,
            reporter=reporter,
            declarations=declarations,
        )

        # Logins
        sessions = Sessions(
            passwords=passwords, directory=directory, secrets=secrets, events=events
        )
        generated = GeneratedSecrets(
            rules=rules, secrets=secrets, cache=cache, events=events, new_password=new_password
        )
        confirmation = Confirmation(kube, cache, guard, clock)
        disabling = Disabling(
            directory=directory,
            confirmation=confirmation,
            sessions=sessions,
            generated=generated,
            status=status,
            events=events,
        )
        user_passwords = UserPasswords(
            passwords=passwords,
            directory=directory,
            cache=cache,
            secrets=secrets,
            generated=generated,
            ownership=ownership,
            sealer=sealer,
            reporter=reporter,
        )

        # Memberships
        views = Views(kube, guard)
        members = Members(
            directory=directory,
            attribute=OperatorAttribute(directory.client, mirror, GRANTS_SHAPE, [Target.USER]),
            records=grants,
            confirmation=confirmation,
            sessions=sessions,
            queues=queues,
            reporter=reporter,
        )
        exact = ExactMembers(
            kube=kube, directory=directory, members=members, queues=queues, clock=clock
        )
        group_members = GroupMembers(declarations=declarations, members=members, exact=exact)

        begin = partial(begin_user_pass, declarations, dependencies, reporter.metrics)
        user_deletion = UserDeletion(
            declarations=declarations,
            begin=begin,
            deletions=deletions,
            guard=guard,
            members=members,
            views=views,
            disabling=disabling,
            sessions=sessions,
            generated=generated,
            events=events,
        )
        self.user = UserReconciler(
            declarations=declarations,
            begin=begin,
            directory=directory,
            ownership=ownership,
            entries=entries,
            members=members,
            views=views,
            disabling=disabling,
            fields=fields,
            passwords=user_passwords,
            generated=generated,
            deletion=user_deletion,
            queues=queues,
        )
        self.group = GroupReconciler(
            declarations=declarations,
            directory=directory,
            dependencies=dependencies,
            ownership=ownership,
            adoption=adoption,
            entries=entries,
            fields=fields,
            members=group_members,
            deletions=deletions,
            guard=guard,
            reporter=reporter,
        )
        self.built_in_group = VirtualGroupReconciler(
            rules=rules, kube=kube, directory=directory, members=group_members, reporter=reporter
        )
        self.membership = MembershipReconciler(
            declarations=declarations,
            members=members,
            views=views,
            guard=guard,
            queues=queues,
            reporter=reporter,
        )
        self.attribute_schema = AttributeSchemaReconciler(
            cache=cache,
            directory=directory,
            records=records,
            guard=guard,
            brake=brake,
            reporter=reporter,
        )
        self.recheck = Recheck(declarations, directory, queues, clock)
        self.declarations = declarations
        self._memories = (records, generated, disabling, exact)
        self._built_in_keys = virtual_groups(rules)
        self._by_kind: dict[str, Handler[object]] = {
            each.kind.kind: each
            for each in (self.user, self.group, self.membership, self.attribute_schema)
        }

    def choose(self, resource: Resource) -> Handler[object]:
        """The reconciler of an object."""
        if resource.kind == self.group.kind.kind and resource.key in self._built_in_keys:
            return self.built_in_group
        return self._by_kind[resource.kind]

    def forget(self, uid: str) -> None:
        """The object is gone, or belongs to another instance."""
        for each in self._memories:
            each.forget(uid)
