"""`export --invite`: reserves accounts and groups in lldap for the objects that were exported."""

from collections import Counter
from collections.abc import Iterable

from controller.api import LLDAP_GROUP, LLDAP_USER, MARK_ATTRIBUTE
from controller.commands.migrate.manifest import Manifest
from controller.commands.migrate.report import Report, group_words, user_words
from controller.commands.words import counted, quoted
from controller.ownership.entries import Entry, kind_of, name_of
from controller.ownership.mark import SHAPE, Invitation, Mark, mark_of
from lldap import Client, Directory, NotFound, Target, User
from lldap.names import BUILT_IN_GROUPS, group_key

_TOLD_EVERY = 500


class Inviter:
    """Writes an invitation for each exported account and group that has no owner.

    An owner, an invitation for another object, or a value that is not understood is never replaced.
    """

    def __init__(self, client: Client, instance: str, report: Report, *, dry_run: bool) -> None:
        self._client = client
        self._instance = instance
        self._report = report
        self._dry_run = dry_run
        self._invited: Counter[str] = Counter()
        self._owned = 0

    def invite(self, directory: Directory, objects: Iterable[tuple[Manifest, str]]) -> None:
        """Invite `objects`, each a manifest with the name under which it will be applied.

        Raises what the client raises. The invitations that were written until then stay.
        """
        entries: list[Entry] = [*directory.users, *directory.groups]
        by_name = {(kind_of(each).kind, name_of(each)): each for each in entries}
        wanted = [
            (by_name[claim], Invitation(self._instance, manifest.namespace, name))
            for manifest, name in objects
            if (claim := _claim_of(manifest))
        ]
        if wanted and not self._prepare_schema():
            return
        try:
            for number, (entry, invitation) in enumerate(wanted, 1):
                self._invite(entry, invitation)
                if number % _TOLD_EVERY == 0:
                    self._report.say(f"invitations: {number} of {len(wanted)} looked at")
        finally:
            self._summarize()

    def _prepare_schema(self) -> bool:
        """Add the owner attribute if the operator has not yet; tell whether it is usable."""
        schema = self._client.schema()
        shapes = {target: schema.of(target).get(MARK_ATTRIBUTE) for target in Target}
        if any(shape not in {None, SHAPE} for shape in shapes.values()):
            why = f"the attribute {MARK_ATTRIBUTE} has another type or flags: delete it in lldap"
            self._report.left_out("all invitations", why)
            return False
        for target, shape in shapes.items():
            if shape is None and not self._dry_run:
                self._client.add_attribute(target, SHAPE)
        return True

    def _invite(self, entry: Entry, invitation: Invitation) -> None:
        what = f"the invitation of {_describe(entry)}"
        try:
            # An object may have adopted it since the export read it.
            now = self._read_again(entry)
            if (now.uuid, name_of(now)) != (entry.uuid, name_of(entry)):
                self._report.left_out(what, "it was replaced or renamed meanwhile: export again")
                return
            match mark := mark_of(now.attributes):
                case None:
                    self._write(entry, invitation)
                    self._invited[kind_of(entry).kind] += 1
                case Mark():
                    self._owned += 1
                case _ if mark != invitation:
                    why = f"its {MARK_ATTRIBUTE} is {quoted(str(mark))}: to invite {invitation.key}"
                    self._report.left_out(what, f"{why} instead, remove that value in lldap")
        except NotFound:
            self._report.left_out(what, "it was deleted meanwhile: remove its manifest")

    def _read_again(self, entry: Entry) -> Entry:
        if isinstance(entry, User):
            return self._client.user(entry.id)
        return self._client.group(entry.id)

    def _write(self, entry: Entry, invitation: Invitation) -> None:
        if self._dry_run:
            return
        values = {MARK_ATTRIBUTE: [str(invitation)]}
        if isinstance(entry, User):
            self._client.update_user(entry.id, insert=values)
        else:
            self._client.update_group(entry.id, insert=values)

    def _summarize(self) -> None:
        users = counted(self._invited[LLDAP_USER.kind], "user")
        groups = counted(self._invited[LLDAP_GROUP.kind], "group")
        verb = "to write" if self._dry_run else "written"
        self._report.say(f"invitations {verb} in lldap: {users}, {groups}")
        if self._owned:
            self._report.note(f"not invited, because they have an owner already: {self._owned}")


def _claim_of(manifest: Manifest) -> tuple[str, str] | None:
    """Return the kind and the name in lldap, for the objects that adopt something."""
    if manifest.kind == LLDAP_USER.kind:
        return manifest.kind, manifest.body["spec"]["username"]
    if manifest.kind == LLDAP_GROUP.kind:
        name = group_key(manifest.body["spec"]["displayName"])
        return None if name in BUILT_IN_GROUPS else (manifest.kind, name)
    return None


def _describe(entry: Entry) -> str:
    return user_words(entry.id) if isinstance(entry, User) else group_words(entry.display_name)
