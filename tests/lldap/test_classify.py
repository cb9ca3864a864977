"""Tests which exception each error response of lldap, its database or a proxy becomes."""

import orjson
import pytest

from lldap import (
    Answer,
    BadAnswer,
    Conflict,
    Forbidden,
    ForeignKeyViolation,
    InvalidValue,
    LldapError,
    LoginRefused,
    NotFound,
    OutcomeUnknown,
    Refused,
    Rejected,
    Transient,
    Unavailable,
    Unclassified,
    UniqueViolation,
    UnknownAttribute,
    Unsupported,
)
from lldap.classify import LOGIN, Asked, graphql_error, http_error
from lldap.responses import data_of
from tests.lldap.answer_bodies import DATABASE
from tests.lldap.recordings import DATABASES, exchanges

EXPECTED = {
    "login wrong password": LoginRefused,
    "login unknown user": LoginRefused,
    "login malformed JSON": Rejected,
    "refresh bad token": Forbidden,
    "graphql without token": BadAnswer,
    "graphql with a bad token": Forbidden,
    "graphql malformed JSON": BadAnswer,
    "graphql syntax error": Unclassified,
    "graphql unknown field": Unsupported,
    "createUser again": UniqueViolation,
    "createUser same name other case": UniqueViolation,
    "createUser same email": UniqueViolation,
    "createUser same email other case": UniqueViolation,
    "createUser without email": Rejected,
    "createUser empty email": UniqueViolation,
    "createUser unknown attribute": UnknownAttribute,
    "user missing": NotFound,
    "addUserAttribute again": UniqueViolation,
    "addUserAttribute again other type": UniqueViolation,
    "addUserAttribute other case": UniqueViolation,
    "addUserAttribute bad name": Rejected,
    "addUserAttribute underscore name": Rejected,
    "addGroupAttribute display_name": Rejected,
    "deleteUserAttribute missing": NotFound,
    "updateUser integer not a number": InvalidValue,
    "updateUser integer overflow": InvalidValue,
    "updateUser two values to a single": InvalidValue,
    "updateUser empty value list single": InvalidValue,
    "updateUser unknown attribute": UnknownAttribute,
    "updateUser remove unknown attribute": UnknownAttribute,
    "updateUser date bad": InvalidValue,
    "updateUser photo not a jpeg": InvalidValue,
    "updateUser photo not base64": InvalidValue,
    "updateUser email taken": UniqueViolation,
    "updateUser missing user": NotFound,
    "createGroupWithDetails again": UniqueViolation,
    "createGroupWithDetails other case": UniqueViolation,
    "createGroupWithDetails built-in name": UniqueViolation,
    "createGroupWithDetails unknown attribute": UnknownAttribute,
    "updateGroup rename to taken": UniqueViolation,
    "updateGroup missing": NotFound,
    "updateGroup built-in rename": Refused,
    "group missing": NotFound,
    "addUserToGroup again": UniqueViolation,
    "addUserToGroup upper case": UniqueViolation,
    "addUserToGroup missing user": ForeignKeyViolation,
    "addUserToGroup missing group": ForeignKeyViolation,
    "removeUserFromGroup again": NotFound,
    "removeUserFromGroup missing user": NotFound,
    "removeUserFromGroup missing group": NotFound,
    "removeUserFromGroup self admin from admin": Refused,
    "admin restored": UniqueViolation,
    "register missing user: start": NotFound,
    "register broken upload: finish": Rejected,
    "register start without token": Forbidden,
    "register start bad base64": Rejected,
    "register start not a group element": Rejected,
    "createUser as a plain user": Forbidden,
    "plain user registers for admin: start": Forbidden,
    "batch with a failure in the middle": UniqueViolation,
    "batch of reads with a failure": Unclassified,
    "batch of adds with a failure": ForeignKeyViolation,
    "deleteUser again": NotFound,
    "deleteUser self": Refused,
    "deleteGroup again": NotFound,
    "deleteGroup built-in 1": Refused,
    "graphql after logout": Forbidden,
}
"""The exception expected for each recorded error response. Unlisted cases must succeed."""


def outcome(one):
    try:
        if one.path == "/api/graphql":
            data_of(one.asked, one.answer, orjson.loads)
        elif one.status != 200:
            raise http_error(one.asked, one.answer)
    except LldapError as error:
        return type(error)
    return None


@pytest.mark.parametrize("database", DATABASES)
def test_each_recorded_lldap_response_maps_to_expected_error_class(database):
    recorded = exchanges(database)
    found = {one.case: outcome(one) for one in recorded}
    expected = {one.case: EXPECTED.get(one.case) for one in recorded}
    if database == "mariadb":
        # MariaDB's response also reports a deadlock, which wins over the foreign key violation.
        expected["batch of adds with a failure"] = Transient
    assert found == expected
    assert len(recorded) == 150
    assert EXPECTED.keys() <= found.keys()


BOB = Asked("user", user="bob")
DELETE_BOB = Asked("deleteUser", user="bob")
GROUP_7 = Asked("group", group=7)
EDGE = Asked("removeUserFromGroup", user="bob", group=7)
ADD = Asked("createUser", user="bob")
NO_ATTRIBUTE = "Attribute nosuch is not defined in the schema"

TEXTS = [
    # Different lldap releases use these messages when the requested entry does not exist.
    (BOB, "Entity not found: `bob`", NotFound),
    (Asked("user", user="BOB"), "Entity not found: `bob`", NotFound),
    (BOB, 'Entity not found: "bob"', NotFound),
    (BOB, "Entity not found: bob", NotFound),
    (DELETE_BOB, 'Entity not found: "No such user: "bob""', NotFound),
    (GROUP_7, "Entity not found: `7`", NotFound),
    (Asked("deleteGroup", group=7), "Entity not found: `No such group: '7'`", NotFound),
    (Asked("deleteGroupAttribute", attribute="NoSuch"), NO_ATTRIBUTE, NotFound),
    # An unknown wording, or a message about a different entry, must never become NotFound.
    (BOB, "Entity not found: `alice`", Unclassified),
    (BOB, "user bob not found", Unclassified),
    (BOB, "Entität nicht gefunden: `bob`", Unclassified),
    (BOB, "Attribute bob not found", Unclassified),
    (BOB, "Database error: `Entity not found: `bob``", Unclassified),
    (BOB, "Database error: `None of the records are updated`", Unclassified),
    (DELETE_BOB, "Entity not found: `No such user: 'bobby'`", Unclassified),
    (GROUP_7, "Entity not found: `77`", Unclassified),
    (GROUP_7, "Entity not found: `bob`", Unclassified),
    (EDGE, "Entity not found: `No such membership: 'bob' -> 8`", Unclassified),
    (EDGE, "Entity not found: `No such membership: 'al' -> 7`", Unclassified),
    (Asked("updateUser", user="nosuch"), NO_ATTRIBUTE, UnknownAttribute),
    (Asked("deleteUserAttribute", attribute="other"), NO_ATTRIBUTE, UnknownAttribute),
    # These are database errors. User input quoted in a message must not affect the error class.
    (ADD, f"{DATABASE}(code: 5) database is locked`", Transient),
    (ADD, f"{DATABASE}(code: 517) database is locked`", Transient),
    (ADD, f"{DATABASE}deadlock detected`", Transient),
    (ADD, f"{DATABASE}could not serialize access due to concurrent update`", Transient),
    (ADD, f"{DATABASE}1213 (40001): Deadlock found when trying to get lock`", Transient),
    (ADD, f"{DATABASE}1205 (HY000): Lock wait timeout exceeded`", Transient),
    (ADD, f"{DATABASE}1020 (HY000): Record has changed since last read`", Transient),
    (ADD, "Database error: `Failed to acquire connection from pool: x`", Unavailable),
    (ADD, "Database error: `Query Error: error communicating with database: x`", OutcomeUnknown),
    (ADD, f"{DATABASE}value too long for type character varying(255)`", Rejected),
    (ADD, f"{DATABASE}1406 (22001): Data too long for column 'email' at row 1`", Rejected),
    (ADD, f"{DATABASE}(code: 8) attempt to write a readonly database`", Unclassified),
    (ADD, f"{DATABASE}1062 (23000): Duplicate entry 'database is locked'`", UniqueViolation),
    # These errors come from lldap's own permission checks.
    (BOB, "Permission denied: Attribute uuid is read-only", Refused),
    (BOB, "Permission denied: Attribute mail cannot be deleted", Refused),
    (BOB, "Permission denied: Attribute x is not editable by regular users", Forbidden),
    # The server has a different GraphQL schema, or (last case) an argument does not fit its type.
    (BOB, 'Unknown field "attributes" on type "User"', Unsupported),
    (BOB, 'Unknown argument "user" on field "createUser" of type "Mutation"', Unsupported),
    (BOB, 'Unknown type "CreateGroupInput"', Unsupported),
    (
        BOB,
        'Variable "$user" got invalid value. In field "insertAttributes": Unknown field.',
        Unsupported,
    ),
    (
        BOB,
        'Variable "user" of type "X!" used in position expecting type "UpdateUserInput!"',
        Unsupported,
    ),
    (
        GROUP_7,
        'Variable "$groupId" got invalid value. Expected input scalar `Int`. Got: `9999999999`.',
        Rejected,
    ),
]


@pytest.mark.parametrize(("asked", "text", "kind"), TEXTS)
def test_graphql_error_class_depends_on_message_and_requested_entry(asked, text, kind):
    for status in (200, 400):
        error = graphql_error(asked, status, [text])
        assert type(error) is kind
        assert error.server_text == text


def test_retryable_error_wins_when_response_has_several_graphql_errors():
    deadlock = f"{DATABASE}1213 (40001): Deadlock found`"
    missing = f"{DATABASE}(code: 787) FOREIGN KEY constraint failed`"
    assert type(graphql_error(EDGE, 200, [missing, deadlock])) is Transient
    assert type(graphql_error(BOB, 200, ["Entity not found: `bob`", "odd"])) is Unclassified
    assert type(graphql_error(BOB, 400, ["odd", 'Unknown type "X"'])) is Unsupported


STATUSES = [
    (302, BadAnswer),
    (403, BadAnswer),
    (404, BadAnswer),
    (418, BadAnswer),
    (429, Unavailable),
    (500, BadAnswer),
    (502, BadAnswer),
    (503, BadAnswer),
]


@pytest.mark.parametrize(("status", "kind"), STATUSES)
def test_html_error_page_is_unavailable_even_if_body_says_not_found(status, kind):
    error = http_error(BOB, Answer(status, "text/html", b"<html>Entity not found: `bob`</html>"))
    assert type(error) is kind
    assert isinstance(error, Unavailable)
    assert error.server_text == ""


@pytest.mark.parametrize(("body", "is_from_proxy"), [(b"", True), (b"Internal error: `x`", False)])
def test_http_500_is_blamed_on_lldap_only_if_it_has_a_text(body, is_from_proxy):
    error = http_error(BOB, Answer(500, "", body))
    assert (error.intercepted, error.is_internal) == (is_from_proxy, not is_from_proxy)


def test_http_413_is_rejected_error_that_names_proxy_body_size_setting():
    error = http_error(BOB, Answer(413, "text/html", b"<h1>413 Request Entity Too Large</h1>"))
    assert type(error) is Rejected
    assert "client_max_body_size" in str(error)


def test_http_413_from_lldap_itself_is_rejected_error_that_blames_no_proxy():
    error = http_error(BOB, Answer(413, "text/plain", b"payload reached size limit"))
    assert (type(error), error.intercepted) == (Rejected, False)
    assert "16 MiB" in str(error)


def test_database_lock_error_from_auth_endpoint_is_transient():
    body = f"`{DATABASE}(code: 5) database is locked``".encode()
    error = http_error(Asked("/auth/opaque/register/finish"), Answer(500, "", body))
    assert type(error) is Transient


@pytest.mark.parametrize(
    ("body", "code"),
    [
        (b'{"error_code": "opaque_v07_version"}', "opaque_v07_version"),
        (b'{"error_code": 7}', None),
        (b"[]", None),
        (b"no JSON", None),
    ],
)
def test_http_409_is_conflict_with_error_code_from_body(body, code):
    error = http_error(Asked("/auth/opaque/login/start"), Answer(409, "application/json", body))
    assert isinstance(error, Conflict)
    assert error.error_code == code


def test_http_error_does_not_contain_response_body():
    asked = Asked("/auth/opaque/register/start", user="bob")
    for status in (400, 401, 404, 500):
        error = http_error(asked, Answer(status, "text/plain", b"S3cr3t-CANARY"))
        assert "CANARY" not in f"{error}{error!r}{error.server_text}{error.args}"


def test_server_error_text_is_truncated_and_left_out_of_repr():
    error = graphql_error(BOB, 200, ["x" * 1000])
    assert error.server_text == "x" * 200
    assert "xxx" not in repr(error)


def test_http_401_is_login_refused_on_login_and_forbidden_elsewhere():
    assert (
        type(http_error(Asked(LOGIN), Answer(401, "", b"`Authentication error`"))) is LoginRefused
    )
    assert type(http_error(BOB, Answer(401, "", b"Invalid JWT"))) is Forbidden
