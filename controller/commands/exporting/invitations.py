"""Writes invitations for `disable`, and for `--invite` of `export` and `adopt`.

An invitation is a value of the owner attribute (`kubernetes-owner`) of an account or group. It
names the operator instance, the namespace and the name of the one object that may adopt it.
"""

import glob
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Sequence

from controller.api import LLDAP_GROUP, LLDAP_USER, Kind, webui
from controller.api.names import OWNER_ATTRIBUTE
from controller.commands.exporting.export import why_absent
from controller.commands.terminal.text import counted, join_names, quoted
from controller.commands.writing.liveobjects import LiveObjects
from controller.commands.writing.manifest import Manifest
from controller.commands.writing.report import Report, entry_label
from controller.ownership.entries import Entry, kind_of, name_of
from controller.ownership.formerowner import TAKEN_FROM
from controller.ownership.ownerattribute import SHAPE, Invitation, OwnerAttribute, parse_owner
from controller.ownership.recyclestate import recycle_state
from lldap import Client, Directory, NotFound, Target, User
from lldap.names import BUILT_IN_GROUPS, group_key, user_key

_TOLD_EVERY = 500

Wanted = Sequence[tuple[Entry, Invitation]]


def invitations_for(
    entries: Iterable[Entry], objects: Iterable[tuple[Manifest, str]], instance: str
) -> Wanted:
    """Pair each lldap account or group that has a manifest with the invitation for that manifest.

    `objects` has each manifest together with the metadata.name that its invitation should name.
    Built-in groups are skipped.
    """
    by_name = {(kind_of(each).kind, name_of(each)): each for each in entries}
    return [
        (by_name[lldap_name], Invitation(instance, manifest.namespace, name))
        for manifest, name in objects
        if (lldap_name := _kind_and_lldap_name(manifest)) and lldap_name in by_name
    ]


def note_other_invitations(wanted: Wanted, report: Report) -> None:
    """Print a note about accounts and groups that hold an invitation for a different object.

    Without --invite, `export` and `adopt` leave those invitations in place. The exported objects
    would then report a Conflict instead of adopting the accounts and groups.
    """
    kept = [
        entry_label(entry)
        for entry, invitation in wanted
        if isinstance(owner_attr := parse_owner(entry.attributes), Invitation)
        and owner_attr != invitation
    ]
    if kept:
        report.note(
            f"an unused invitation keeps these for other objects: {join_names(kept)}. Add "
            "--invite to replace it, or the exported objects say Conflict"
        )


class Inviter:
    """Writes invitations, which allow one named object to adopt an lldap account or group.

    An invitation is stored in the owner attribute, and replaces any earlier unused invitation. An
    owner attribute is never overwritten if it cannot be parsed, or if it names another object that
    may still exist.

    `live_objects` reads the objects from the cluster. This class calls it only if an existing owner
    may have to be replaced. `reserved` lists the entries that hold their wanted invitation
    afterwards, or that would hold it without `dry_run`.
    """

    def __init__(
        self,
        client: Client,
        live_objects: Callable[[], LiveObjects],
        report: Report,
        *,
        dry_run: bool,
        has_names: bool = False,
    ) -> None:
        """`has_names` is true if the user chose accounts or groups, rather than all of lldap."""
        self.reserved: list[tuple[Entry, Invitation]] = []
        self._client = client
        self.live_objects = live_objects
        self._report = report
        self._dry_run = dry_run
        self._has_names = has_names
        self._invited: Counter[str] = Counter()
        self._replaced: dict[tuple[str, str], list[str]] = defaultdict(list)
        self._taken_over: list[str] = []
        self._owned: list[str] = []

    def invite_one(
        self, directory: Directory, kind: Kind, name: str, invitation: Invitation, own_user: str
    ) -> None:
        """Write an invitation to the lldap account or group called `name`, which is not a pattern.

        The operator's own account (`own_user`) and lldap's built-in groups are refused.
        """
        is_user = kind is LLDAP_USER
        key = user_key(name) if is_user else group_key(name)
        entries: Sequence[Entry] = directory.users if is_user else directory.groups
        entry = next((each for each in entries if name_of(each) == key), None)
        what = f"the invitation of {'user' if is_user else 'group'} {quoted(name)}"
        if entry is None:
            self._report.left_out(what, why_absent(glob.escape(key), entries))
        elif key in ({user_key(own_user)} if is_user else BUILT_IN_GROUPS):
            self._report.left_out(what, "no object can adopt it: choose another one")
        else:
            self.invite([(entry, invitation)], is_named=True)

    def invite(self, wanted: Wanted, *, is_named: bool = False) -> None:
        """Write each invitation to its account or group in lldap, and print a summary.

        `is_named` is true if the user named the account or group and its object explicitly, with
        --for or `disable`.

        Errors of the lldap client propagate. Invitations that were already written stay in place.
        """
        if wanted and not self._prepare_schema():
            return
        try:
            for number, (entry, invitation) in enumerate(wanted, 1):
                self._invite(entry, invitation, is_named=is_named)
                if number % _TOLD_EVERY == 0:
                    self._report.say(f"invitations: {number} of {len(wanted)} looked at")
        finally:
            self._summarize()

    def _prepare_schema(self) -> bool:
        """Add the owner attribute to lldap's user and group schemas if it is missing.

        Return False, and report the problem, if the attribute exists with the wrong type or flags.
        """
        schema = self._client.schema()
        shapes = {target: schema.of(target).get(OWNER_ATTRIBUTE) for target in Target}
        if any(shape not in {None, SHAPE} for shape in shapes.values()):
            why = (
                f"the attribute {OWNER_ATTRIBUTE} has another type or flags: delete it under "
                '"User schema" or "Group schema" in lldap\'s web UI'
            )
            self._report.left_out("all invitations", why)
            return False
        for target, shape in shapes.items():
            if shape is None and not self._dry_run:
                self._client.add_attribute(target, SHAPE)
        return True

    def _invite(self, entry: Entry, invitation: Invitation, *, is_named: bool) -> None:
        what = f"the invitation of {entry_label(entry)}"
        try:
            # Read the account or group again, because an object may have adopted it since the
            # export read it.
            now = self._read_again(entry)
            if (now.uuid, name_of(now)) != (entry.uuid, name_of(entry)):
                self._report.left_out(what, "it was replaced or renamed meanwhile: export again")
                return
            match owner_attr := parse_owner(now.attributes):
                case _ if recycle_state(now):
                    self._report.left_out(what, "it is in the recycle bin: restore or purge it")
                case Invitation() if owner_attr == invitation:
                    self.reserved.append((now, invitation))
                case None | Invitation():
                    self._write(now, invitation)
                case OwnerAttribute() if owner_attr == parse_owner(
                    entry.attributes
                ) and self._may_replace(now, owner_attr, invitation, is_named=is_named):
                    self._write(now, invitation)
                case OwnerAttribute() if is_named and owner_attr.key != invitation.key:
                    self._report.left_out(
                        what, f"it belongs to {owner_attr.key}: transfer it from there"
                    )
                case OwnerAttribute():
                    self._owned.append(f"{entry_label(now)} ({owner_attr.key})")
                case _:
                    value = quoted(str(owner_attr))
                    why = f"its {OWNER_ATTRIBUTE} is {value}: to invite {invitation.key}"
                    clear = webui.clear_field("Users or Groups", "it", OWNER_ATTRIBUTE)
                    self._report.left_out(what, f"{why} instead, {clear}")
        except NotFound:
            self._report.left_out(what, "it was deleted meanwhile: remove its manifest")

    def _may_replace(
        self, entry: Entry, owner_attr: OwnerAttribute, invitation: Invitation, *, is_named: bool
    ) -> bool:
        """Return whether the invitation may overwrite an owner attribute that names an object.

        This can be allowed only in two cases:

        - The owning object is known to be deleted, and the user chose entries by name. A command
          for all of lldap would take the entries of a team that has yet to apply its files again.
          An object of the same namespace takes the entry back without an invitation, and inherits
          the origin from the owner attribute. The attribute then stays, unless the user has asked
          for this very invitation (`is_named`).
        - The owner is the object being invited, and it had adopted the account from another
          namespace without an invitation.
        """
        live_objects = self.live_objects()
        if (owner := live_objects.owner(entry)) is None:
            is_moved = self._has_names and owner_attr.namespace != invitation.namespace
            return (is_named or is_moved) and live_objects.is_gone(entry)
        is_invited = (owner_attr.instance, owner_attr.key) == (invitation.instance, invitation.key)
        return is_invited and bool(owner.recorded.get(TAKEN_FROM))

    def _read_again(self, entry: Entry) -> Entry:
        if isinstance(entry, User):
            return self._client.user(entry.id)
        return self._client.group(entry.id)

    def _write(self, entry: Entry, invitation: Invitation) -> None:
        values = {OWNER_ATTRIBUTE: [str(invitation)]}
        if self._dry_run:
            pass
        elif isinstance(entry, User):
            self._client.update_user(entry.id, insert=values)
        else:
            self._client.update_group(entry.id, insert=values)
        self._invited[kind_of(entry).kind] += 1
        self.reserved.append((entry, invitation))
        match former := parse_owner(entry.attributes):
            case Invitation():
                self._replaced[former.instance, former.namespace].append(entry_label(entry))
            case OwnerAttribute() if former.namespace != invitation.namespace:
                self._taken_over.append(f"{entry_label(entry)} ({former.key})")

    def _summarize(self) -> None:
        users = counted(self._invited[LLDAP_USER.kind], "user")
        groups = counted(self._invited[LLDAP_GROUP.kind], "group")
        verb = "to write" if self._dry_run else "written"
        self._report.say(f"invitations {verb} in lldap: {users}, {groups}")
        for (instance, namespace), names in self._replaced.items():
            self._report.note(
                f"unused invitations for the namespace {namespace} of instance {instance} "
                f"{'to replace' if self._dry_run else 'were replaced'}: {join_names(names)}"
            )
        if self._taken_over:
            self._report.note(
                "the invitations replace these owners, whose objects no longer exist: "
                + join_names(self._taken_over)
            )
        if self._owned:
            self._report.note(
                f"not invited, because lldap names an owner already: {join_names(self._owned)}"
            )


def _kind_and_lldap_name(manifest: Manifest) -> tuple[str, str] | None:
    """Return the kind of an LldapUser or LldapGroup manifest, and its name in lldap.

    Return None for other kinds and for built-in groups, which need no invitation.
    """
    if manifest.kind == LLDAP_USER.kind:
        return manifest.kind, manifest.body["spec"]["username"]
    if manifest.kind == LLDAP_GROUP.kind:
        name = group_key(manifest.body["spec"]["displayName"])
        return None if name in BUILT_IN_GROUPS else (manifest.kind, name)
    return None
