"""The `Client`, which reads and changes lldap's users, groups and schema through GraphQL."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any, TypedDict, TypeVar, Unpack

from lldap import documents, responses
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
    """The user, group or attribute that a request refers to.

    An lldap error that says a named entry is missing becomes NotFound only if it matches these.
    """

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
    """Sends lldap's GraphQL queries and mutations. It is thread-safe.

    Most methods send one request, and bulk reads may send several. Failures raise the exceptions of
    `lldap.errors`. If a mutation returns, lldap has confirmed the write. If it raises, the write
    may still have happened, unless the exception's class rules that out.

    Attribute values are not validated here. Use `lldap.values` for that.
    """

    def __init__(self, session: Session, *, ids_first: bool = False) -> None:
        """Create a client that sends its requests through `session`.

        If `ids_first` is true, the first `read_directory` lists the user ids, group by group,
        before it reads any attributes. That takes more requests, but a large directory or many
        photos then do not block lldap's other clients.
        """
        self._session = session
        self._bulk = BulkReader(session, ids_first=ids_first)
        self._is_before_0_6_2 = False

    # Queries

    def read_directory(self, known: Iterable[str] = ()) -> Directory:
        """Read all users and groups, with digests for long attribute values, and the schema.

        One request is usually enough for a small directory. More are sent, one after another, if
        there are many photos or many known users, for the first read with `ids_first`, or if lldap
        may have dropped attributes from a list (see `lldap.lists`).

        `known` holds the ids of users that probably exist. The client adds the ids of its previous
        read. A known user is missing from the result only if lldap did not have that user at some
        time during the read. Another user can also be missed by changing groups during the read of
        a large directory, and is then found by a later read.
        """
        return self._bulk.directory({user_key(user) for user in known})

    def read_directory_without_photos(self, known: Iterable[str], cached: Cached) -> Directory:
        """Read all of lldap, but take the attributes of accounts with a photo from `cached`.

        Such an account is downloaded in full if its names, e-mail address, uuid or groups have
        changed. It is also downloaded after a password change, if lldap can filter by the date of
        the password. On PostgreSQL, for example, lldap cannot.

        `cached` is used only for accounts whose photo an earlier bulk read has seen.
        """
        return self._bulk.directory({user_key(user) for user in known}, cached)

    @property
    def photo_bytes(self) -> int:
        """The total size of the photos that `read_directory_without_photos` avoids downloading.

        It is measured in bytes, as of the last bulk read, and includes those accounts' other long
        values.
        """
        return sum(self._bulk.photo_sizes().values())

    def account_states(
        self, user_ids: Iterable[str], cached: Cached | None = None
    ) -> dict[str, AccountState]:
        """Read the `AccountState` of each user that exists, keyed by the id as lldap stores it.

        Without `cached`, this takes about one request for every 100 users or 6 MiB of photos.

        With `cached`, accounts whose photo an earlier bulk read has seen are checked in batches of
        up to 100. The photo of such an account is not downloaded if the account matches `cached`,
        except in the case that `needs_photo_for_state` reports.
        """
        found = self._bulk.users_with_dates({user_key(user) for user in user_ids}, cached)
        return {
            user.id: AccountState(
                user.uuid, user.email, user.password_modified_date, frozenset(group_ids)
            )
            for user, group_ids in found
        }

    def needs_photo_for_state(self, user: User) -> bool:
        """Return whether `account_states` has to download this user's photo even if it is cached.

        That happens if lldap reports the date of the password but cannot filter by it, as on
        PostgreSQL. The result can also be True if the account was deleted, or its password was
        changed, after `user` was read.
        """
        return self._bulk.needs_photo_for_date(user)

    def user(self, user_id: str) -> User:
        """Read one user. Raises NotFound if there is none of that id."""
        return self.user_with_groups(user_id)[0]

    def user_groups(self, user_id: str) -> dict[int, str]:
        """Read the ids and names of a user's groups. Raises NotFound if there is no such user."""
        return self.user_with_groups(user_id)[1]

    def own_group_uuids(self) -> dict[str, str]:
        """Read the groups of the operator's own account, as a map from group name to uuid."""
        own = self._session.login().username
        return self._call(
            documents.GROUP_UUIDS_OF_USER, _user_id(own), responses.group_uuids, user=own
        )

    def user_with_groups(self, user_id: str) -> tuple[User, dict[int, str]]:
        """Read a user, and the ids and names of the user's groups.

        Raises NotFound if there is no such user. MariaDB ignores accents, so lldap may return
        `josé` when `jose` is requested. That also raises NotFound, because it is a different
        account.
        """

        def read(found: list[Any]) -> tuple[User, dict[int, str]]:
            user, groups = found
            if isinstance(user, User) and may_collate_equally(user.id, user_key(user_id)):
                raise NotFound(f"lldap has no user {user_id}, but one with a similar id")
            return _that_user(user, user_id), responses.group_names(groups)

        with self._bulk.lock_if_large(user_key(user_id)):
            return self._call(documents.USER, _user_id(user_id), read, user=user_id)

    def find_user_by_email(self, email: str) -> str | None:
        """Return the id of the user with that e-mail in any letter case, or None.

        MariaDB also ignores accents when it compares the addresses.
        """
        filters = {"eq": {"field": "email", "value": email}}
        found = self._call(documents.USER_IDS, {"filters": filters}, responses.ids)
        return next(iter(found), None)

    def find_group_by_name(self, display_name: str) -> int | None:
        """Return the id of the group of that name, in any letter case, or None if there is none."""
        names = self._call(documents.GROUP_NAMES, {}, responses.group_names)
        wanted = group_key(display_name)
        return next((each for each, name in names.items() if group_key(name) == wanted), None)

    def group(self, group_id: int) -> GroupWithMembers:
        """Read one group and its members. Raises NotFound if there is none of that id."""
        document = replace(documents.GROUP, min_seconds=self._bulk.list_seconds)
        return self._read_group(document, group_id, GroupWithMembers)

    def group_without_members(self, group_id: int) -> Group:
        """Read one group without its members, which is much faster for a large group."""
        return self._read_group(documents.GROUP_WITHOUT_MEMBERS, group_id, Group)

    def _read_group(self, document: Document, group_id: int, kind: type[_Group]) -> _Group:
        def read(found: object) -> _Group:
            if isinstance(found, kind) and found.id == group_id:
                return found
            raise TypeError

        return self._call(document, {"groupId": group_id}, read, group=group_id)

    def schema(self) -> Schema:
        """Return the attributes that users and groups may have."""
        return self._call(documents.SCHEMA, {}, responses.schema)

    def object_classes(self) -> dict[Target, list[str]]:
        """Return the LDAP object classes that all users and all groups have."""
        if not self._is_before_0_6_2:
            try:
                return self._call(documents.OBJECT_CLASSES, {}, responses.object_classes)
            except Unsupported:
                # The flag can stay set after an upgrade, because later versions of lldap also
                # support the older query. The result then lacks `groupOfNames`, which is built in
                # since 0.6.2.
                self._is_before_0_6_2 = True
        return self._call(documents.EXTRA_OBJECT_CLASSES, {}, responses.object_classes_before_0_6_2)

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
        """Create an account with its attributes atomically, and return it as lldap stored it."""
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
        """Update an account. Fields that are None stay unchanged.

        lldap removes `first_name` or `last_name` if it is empty. Since 0.6.2, it also removes an
        attribute in `insert`, other than `mail`, whose value is `[""]`.

        Raises NotFound if there is no such user. Before 0.6.3, the error may be Unclassified
        instead, unless the update sets the e-mail address or the display name.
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
        """Delete an account. Raises NotFound if there is no such user."""
        self._change(documents.DELETE_USER, {"userId": user_id}, user=user_id)

    # Groups

    def create_group_with_details(
        self, display_name: str, attributes: Values | None = None
    ) -> Group:
        """Create a group with its attributes atomically, and return it as lldap stored it."""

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
        """Update a group's attributes, and rename the group unless `display_name` is None.

        Raises NotFound if there is no such group. Before 0.6.3, the error may be Unclassified
        instead, unless the update renames the group.
        """
        group = {
            "id": group_id,
            "displayName": display_name,
            "removeAttributes": [attribute_key(name) for name in remove],
            "insertAttributes": _attributes(insert or {}),
        }
        self._change(documents.UPDATE_GROUP, {"group": group}, group=group_id)

    def delete_group(self, group_id: int) -> None:
        """Delete a group. Raises NotFound if there is no such group."""
        self._change(documents.DELETE_GROUP, {"groupId": group_id}, group=group_id)

    def add_user_to_group(self, user_id: str, group_id: int) -> None:
        """Add the user to the group. Raises UniqueViolation if the user is already a member."""
        edge = {"userId": user_id, "groupId": group_id}
        self._change(documents.ADD_USER_TO_GROUP, edge, user=user_id, group=group_id)

    def remove_user_from_group(self, user_id: str, group_id: int) -> None:
        """Remove the user from the group.

        Raises NotFound if the user is not a member, or if the user or the group does not exist.
        """
        edge = {"userId": user_id, "groupId": group_id}
        self._change(documents.REMOVE_USER_FROM_GROUP, edge, user=user_id, group=group_id)

    # Schema

    def add_attribute(self, target: Target, attribute: AttributeSchema) -> None:
        """Add an attribute to lldap's user or group schema.

        Raises UniqueViolation if that schema has a custom attribute with this name, even with a
        different type. lldap accepts the names of most built-in attributes, such as `mail`.

        From 0.6.4 on, lldap first checks the other schema. If it has this name with a different
        type, the error is Unclassified.
        """
        variables = {
            "name": attribute.name,
            "attributeType": attribute.attribute_type.value,
            "isList": attribute.is_list,
            "isVisible": attribute.is_visible,
            "isEditable": attribute.is_editable,
        }
        self._change(_ADD_ATTRIBUTE[target], variables, attribute=attribute.name)

    def delete_attribute(self, target: Target, name: str) -> None:
        """Delete an attribute from lldap's schema, with its values on all users or groups.

        Raises NotFound if there is no attribute with this name.
        """
        self._change(_DELETE_ATTRIBUTE[target], {"name": name}, attribute=name)

    def add_object_class(self, target: Target, name: str) -> None:
        """Add an LDAP object class to all users or to all groups.

        Raises UniqueViolation if the class was added before, in any letter case.
        """
        self._change(_ADD_OBJECT_CLASS[target], {"name": name})

    def _change(
        self, document: Document, variables: Mapping[str, Any], **named: Unpack[_Named]
    ) -> None:
        """Send a mutation, and raise unless lldap responds with `{ok: true}`."""
        self._call(document, variables, _confirmed, **named)

    def _call(
        self,
        document: Document,
        variables: Mapping[str, Any],
        read: Callable[[Any], _Result],
        **named: Unpack[_Named],
    ) -> _Result:
        """Send a GraphQL document, and return its result as converted by the function `read`."""
        data = self._session.graphql(document, variables, Asked(document.name, **named))
        return responses.understood(document.name, read, data.get(document.name))


def _user_id(user_id: str) -> dict[str, str]:
    """Return the variables for the GraphQL query `user`, with `%` in the id escaped.

    lldap percent-decodes the user id in this query, but not in the others.
    """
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
