"""What can be asked of lldap and changed in it, one request each."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any, TypedDict, TypeVar, Unpack

from lldap import answers, documents
from lldap.bulk import BulkReader, Cached
from lldap.classify import Asked
from lldap.documents import Document
from lldap.errors import NotFound, Unsupported
from lldap.models import (
    AccountState,
    AttributeSchema,
    Directory,
    Group,
    GroupWithMembers,
    Schema,
    Target,
    User,
)
from lldap.names import attribute_key, group_key, may_collate_equally, user_key
from lldap.session import Session

_Result = TypeVar("_Result")
_Group = TypeVar("_Group", bound=Group)

Values = Mapping[str, Sequence[str]]


class _Named(TypedDict, total=False):
    """Lists what a call names, and what may therefore be reported as absent."""

    user: str
    group: int
    attribute: str


_ADD_OBJECT_CLASS = {
    Target.USER: documents.ADD_USER_OBJECT_CLASS,
    Target.GROUP: documents.ADD_GROUP_OBJECT_CLASS,
}

_ADD_ATTRIBUTE = {
    Target.USER: documents.ADD_USER_ATTRIBUTE,
    Target.GROUP: documents.ADD_GROUP_ATTRIBUTE,
}
_DELETE_ATTRIBUTE = {
    Target.USER: documents.DELETE_USER_ATTRIBUTE,
    Target.GROUP: documents.DELETE_GROUP_ATTRIBUTE,
}


class Client:
    """Sends lldap's queries and mutations, which have lldap's names. It is thread-safe.

    Every method is one request (but for the bulk reads) and raises the errors of `lldap.errors`. A
    method that returns has lldap's own confirmation; an error of a mutation does not prove that
    nothing was done, unless its class says so. Values are not checked here: see `lldap.values`.
    """

    def __init__(self, session: Session, *, ids_first: bool = False) -> None:
        """With `ids_first`, the first `read_directory` asks who exists before it asks for values.

        That takes up to three more requests, and spares lldap an answer with all photos in it.
        """
        self._session = session
        self._bulk = BulkReader(session, ids_first=ids_first)
        self._is_before_0_6_2 = False

    # Queries

    def read_directory(self, known: Iterable[str] = ()) -> Directory:
        """Read all users, groups and attributes, with all their values.

        That is one request, unless there are many photos or very many users. If a list ends in
        entries without attributes, one more request checks that lldap did not leave them out.

        `known` are ids of users that are probably there: with them a large directory is many times
        cheaper for lldap to list.
        """
        return self._bulk.directory({user_key(user) for user in known})

    def read_directory_without_photos(self, known: Iterable[str], cached: Cached) -> Directory:
        """Do the same, but take the attributes of accounts with photos from `cached`.

        Such an account is read whole if its names, address, uuid or groups have changed. So it is
        after a new password, unless lldap runs on PostgreSQL.
        """
        return self._bulk.directory({user_key(user) for user in known}, cached)

    @property
    def photo_bytes(self) -> int:
        """Return how many bytes `read_directory_without_photos` saves, as of the last read."""
        return sum(self._bulk.photo_sizes().values())

    def account_states(
        self, user_ids: Iterable[str], cached: Cached | None = None
    ) -> dict[str, AccountState]:
        """Return the states of those users that exist, by their ids as lldap stores them.

        One request for 10,000 users, and one more for every 6 MiB of their photos. With `cached`,
        an unchanged account's photo is not downloaded, unless `needs_photo_for_state`.
        """
        found = self._bulk.users_with_dates({user_key(user) for user in user_ids}, cached)
        return {
            user.id: AccountState(
                user.uuid, user.email, user.password_modified_date, frozenset(group_ids)
            )
            for user, group_ids in found
        }

    def needs_photo_for_state(self, user: User) -> bool:
        """Tell whether each `account_states` downloads this user's photo, as on PostgreSQL."""
        return self._bulk.needs_photo_for_date(user)

    def user(self, user_id: str) -> User:
        """Read one user. Raises NotFound if there is none of that id."""
        return self.user_with_groups(user_id)[0]

    def user_groups(self, user_id: str) -> dict[int, str]:
        """Read the ids and names of a user's groups. Raises NotFound if there is no such user."""
        return self.user_with_groups(user_id)[1]

    def own_groups(self) -> dict[int, str]:
        """Read the ids and names of the groups that the operator's own account is in."""
        return self.user_groups(self._session.login().username)

    def own_group_uuids(self) -> dict[str, str]:
        """Read the uuids of those groups by their names, without the account's attributes."""
        own = self._session.login().username
        return self._call(
            documents.GROUP_UUIDS_OF_USER, _user_id(own), answers.group_uuids, user=own
        )

    def user_with_groups(self, user_id: str) -> tuple[User, dict[int, str]]:
        """Read a user, and the ids and names of its groups. Raises NotFound.

        MariaDB answers for `jose` with `josé`. That is NotFound too: it is another person.
        """

        def read(found: list[Any]) -> tuple[User, dict[int, str]]:
            user, groups = found
            if isinstance(user, User) and may_collate_equally(user.id, user_key(user_id)):
                raise NotFound(f"lldap has no user {user_id}, but one with a similar id")
            return _that_user(user, user_id), answers.group_names(groups)

        with self._bulk.lock_if_large(user_key(user_id)):
            return self._call(documents.USER, _user_id(user_id), read, user=user_id)

    def find_user_by_email(self, email: str) -> str | None:
        """Return the id of the user with that e-mail in any letter case, or None."""
        filters = {"eq": {"field": "email", "value": email}}
        found = self._call(documents.USER_IDS, {"filters": filters}, answers.ids)
        return next(iter(found), None)

    def find_group_by_name(self, display_name: str) -> int | None:
        """Return the id of the group of that name, in any letter case, or None if there is none."""
        names = self._call(documents.GROUP_NAMES, {}, answers.group_names)
        wanted = group_key(display_name)
        return next((each for each, name in names.items() if group_key(name) == wanted), None)

    def group(self, group_id: int) -> GroupWithMembers:
        """Read one group and its members. Raises NotFound if there is none of that id."""
        document = replace(documents.GROUP, min_seconds=self._bulk.list_seconds)
        return self._read_group(document, group_id, GroupWithMembers)

    def group_without_members(self, group_id: int) -> Group:
        """Read one group alone. lldap's time for the members grows faster than their number."""
        return self._read_group(documents.GROUP_WITHOUT_MEMBERS, group_id, Group)

    def _read_group(self, document: Document, group_id: int, kind: type[_Group]) -> _Group:
        def read(found: object) -> _Group:
            if isinstance(found, kind) and found.id == group_id:
                return found
            raise TypeError

        return self._call(document, {"groupId": group_id}, read, group=group_id)

    def schema(self) -> Schema:
        """Return the attributes that users and groups may have."""
        return self._call(documents.SCHEMA, {}, answers.schema)

    def object_classes(self) -> dict[Target, list[str]]:
        """Return the LDAP object classes that all users and all groups have."""
        if not self._is_before_0_6_2:
            try:
                return self._call(documents.OBJECT_CLASSES, {}, answers.object_classes)
            except Unsupported:
                self._is_before_0_6_2 = True  # later versions answer the other query too
        return self._call(documents.EXTRA_OBJECT_CLASSES, {}, answers.object_classes_before_0_6_2)

    # Users

    def create_user(
        self,
        user_id: str,
        email: str,
        *,
        display_name: str | None = None,
        first_name: str | None = None,
        last_name: str | None = None,
        attributes: Values | None = None,
    ) -> User:
        """Create an account and set its attributes, all or nothing; the account as lldap has it."""
        user = {
            "id": user_id,
            "email": email,
            "displayName": display_name,
            "firstName": first_name,
            "lastName": last_name,
            "attributes": _attributes(attributes or {}),
        }
        return self._call(
            documents.CREATE_USER,
            {"user": user},
            lambda found: _that_user(found, user_id),
            user=user_id,
        )

    def update_user(
        self,
        user_id: str,
        *,
        email: str | None = None,
        display_name: str | None = None,
        first_name: str | None = None,
        last_name: str | None = None,
        insert: Values | None = None,
        remove: Iterable[str] = (),
    ) -> None:
        """Change what is given; None leaves a field. NotFound if there is no such user.

        lldap takes an empty `first_name` or `last_name`, and an inserted list of one empty string,
        as a removal.
        """
        user = {
            "id": user_id,
            "email": email,
            "displayName": display_name,
            "firstName": first_name,
            "lastName": last_name,
            "removeAttributes": [attribute_key(name) for name in remove],
            "insertAttributes": _attributes(insert or {}),
        }
        self._change(documents.UPDATE_USER, {"user": user}, user=user_id)

    def delete_user(self, user_id: str) -> None:
        """Delete an account; NotFound if there is no such user."""
        self._change(documents.DELETE_USER, {"userId": user_id}, user=user_id)

    # Groups

    def create_group_with_details(
        self, display_name: str, attributes: Values | None = None
    ) -> Group:
        """Create a group and set its attributes, all or nothing; the group as lldap has it."""

        def read(found: object) -> Group:
            if isinstance(found, Group) and found.display_name == display_name:
                return found
            raise TypeError

        request = {"displayName": display_name, "attributes": _attributes(attributes or {})}
        return self._call(documents.CREATE_GROUP_WITH_DETAILS, {"request": request}, read)

    def update_group(
        self,
        group_id: int,
        *,
        display_name: str | None = None,
        insert: Values | None = None,
        remove: Iterable[str] = (),
    ) -> None:
        """Change what is given; None leaves the name. NotFound if there is no such group."""
        group = {
            "id": group_id,
            "displayName": display_name,
            "removeAttributes": [attribute_key(name) for name in remove],
            "insertAttributes": _attributes(insert or {}),
        }
        self._change(documents.UPDATE_GROUP, {"group": group}, group=group_id)

    def delete_group(self, group_id: int) -> None:
        """Delete a group; NotFound if there is no such group."""
        self._change(documents.DELETE_GROUP, {"groupId": group_id}, group=group_id)

    def add_user_to_group(self, user_id: str, group_id: int) -> None:
        """Add a member. A member already is a UniqueViolation."""
        edge = {"userId": user_id, "groupId": group_id}
        self._change(documents.ADD_USER_TO_GROUP, edge, user=user_id, group=group_id)

    def remove_user_from_group(self, user_id: str, group_id: int) -> None:
        """Remove a member; NotFound if the user is none, or if user or group are not there."""
        edge = {"userId": user_id, "groupId": group_id}
        self._change(documents.REMOVE_USER_FROM_GROUP, edge, user=user_id, group=group_id)

    # Schema

    def add_attribute(self, target: Target, attribute: AttributeSchema) -> None:
        """Add an attribute. One of that name is a UniqueViolation, whatever its type."""
        variables = {
            "name": attribute.name,
            "attributeType": attribute.attribute_type.value,
            "isList": attribute.is_list,
            "isVisible": attribute.is_visible,
            "isEditable": attribute.is_editable,
        }
        self._change(_ADD_ATTRIBUTE[target], variables, attribute=attribute.name)

    def delete_attribute(self, target: Target, name: str) -> None:
        """Delete an attribute and everybody's values; NotFound if there is none of that name."""
        self._change(_DELETE_ATTRIBUTE[target], {"name": name}, attribute=name)

    def add_object_class(self, target: Target, name: str) -> None:
        """Give all users, or all groups, one more LDAP object class.

        One that was added before, in any letter case, is a UniqueViolation.
        """
        self._change(_ADD_OBJECT_CLASS[target], {"name": name})

    def _change(
        self, document: Document, variables: Mapping[str, Any], **named: Unpack[_Named]
    ) -> None:
        """Send a mutation whose whole answer is {ok: true}."""
        self._call(document, variables, _confirmed, **named)

    def _call(
        self,
        document: Document,
        variables: Mapping[str, Any],
        read: Callable[[Any], _Result],
        **named: Unpack[_Named],
    ) -> _Result:
        """Send a document, and return what `read` makes of the answer."""
        data = self._session.graphql(document, variables, Asked(document.name, **named))
        return answers.understood(document.name, read, data.get(document.name))


def _user_id(user_id: str) -> dict[str, str]:
    """Return the argument of the query `user`, the only one in which lldap decodes per cent."""
    return {"userId": user_id.replace("%", "%25")}


def _confirmed(success: Mapping[str, object]) -> None:
    if success["ok"] is not True:
        raise ValueError


def _that_user(found: object, user_id: str) -> User:
    if isinstance(found, User) and found.id == user_key(user_id):
        return found
    raise TypeError


def _attributes(values: Values) -> list[dict[str, Any]]:
    return [{"name": attribute_key(name), "value": list(value)} for name, value in values.items()]
