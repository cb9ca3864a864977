"""Scenarios that run on both a real lldap and the sandbox's lldap, to compare the two.

Each scenario is a generator that yields a label and an observed value after each step.
"""

from base64 import b64encode

from controller.configuration.values import Adoption
from lldap.opaque import Version
from tests.e2e.reallldap.bed import SINCE_0_6_3, LldapAdmin, calls, managed, shown, stood
from tests.support.accounts import attributes, register_in
from tests.support.examples import OPERATOR_NAMESPACE, documents, path_of
from tests.support.groups import VIRTUAL
from tests.support.migration import picture

FIRST, SECOND, THIRD = b"the first password", b"the second password", b"the third password"


def a_user_with_everything(bed):
    bed.schema("cost-center", kind="Integer")
    bed.schema("moment", kind="DateTime")
    bed.schema("aliases", isList=True)
    bed.secret("pw", FIRST)
    values = attributes(
        COST_CENTER=["007"], moment=["2024-05-01T12:00:00.500+02:00"], aliases=["b", "a", "b"]
    )
    spec = {"displayName": "Žofie 王 😀", "firstName": "Al", "lastName": "Smith"}
    managed(
        bed, "Alice.Smith", object="alice", email="Alice@Example.org", attributes=values, **spec
    )
    bed.run(40)
    yield "created", shown(bed, ("LldapUser", "alice"))
    yield "calls", calls(bed)
    yield "directory", stood(bed)
    yield "login", bed.login("alice.smith", FIRST.decode())
    bed.run(1400, step=200)
    yield "two resyncs", calls(bed)
    values = attributes(aliases=[])
    managed(bed, "Alice.Smith", object="alice", email="ALICE@example.org", attributes=values)
    bed.run(5)
    yield "dropped", shown(bed, ("LldapUser", "alice"))
    yield "calls", calls(bed)
    yield "directory", stood(bed)
    bed.run(1400, step=200)
    yield "two resyncs", calls(bed)
    bed.delete("LldapUser", "alice")
    bed.run(5)
    yield "deleted", [bed.exists("LldapUser", "alice"), calls(bed)]


def values_that_lldap_refuses(bed):
    bed.schema("number", kind="Integer")
    bed.schema("day", kind="DateTime")
    bed.schema("text")
    bed.run(3)
    wrong = {
        "huge": attributes(number=["9223372036854775808"]),
        "word": attributes(number=["1e3"]),
        "date": attributes(day=["2024-05-01"]),
        "none": attributes(text=[]),
        "two": attributes(text=["a", "b"]),
    }
    for name, values in wrong.items():
        bed.user(name, attributes=values)
    bed.run(20)
    yield "refused", shown(bed, *(("LldapUser", name) for name in wrong))
    yield "calls", calls(bed)
    for name in wrong:
        bed.user(name, attributes=attributes(text=[""]))
    bed.run(5)
    yield "corrected", shown(bed, *(("LldapUser", name) for name in wrong))
    yield "calls", calls(bed)


def renames(bed):
    def named(display_name):
        bed.apply("LldapGroup", "team", {"displayName": display_name})

    bed.user("alice")
    named("Team")
    bed.membership("alice", "Team", name="old")
    bed.run(5)
    yield "made", calls(bed)
    for name in ("TEAM", "Crew Ω", "crew ω", "Team"):
        named(name)
        bed.run(15)
        yield name, shown(bed, ("LldapGroup", "team"), ("LldapMembership", "old"))
        yield "calls", calls(bed)
    yield "directory", stood(bed)
    LldapAdmin(bed).make_group("Taken")
    named("taken")
    bed.run(5)
    yield "taken", shown(bed, ("LldapGroup", "team"))
    yield "calls", calls(bed)
    for kind, name in (("LldapMembership", "old"), ("LldapGroup", "team")):
        bed.delete(kind, name)
        # Finish each deletion before the next. Otherwise the group might be deleted first, which
        # removes the membership too, and the calls would differ between runs.
        bed.run(5)
    yield "deleted", [calls(bed), stood(bed)]


def conflicts(bed):
    bed.user("first", email="straße@example.org")
    bed.run(2)
    bed.user("second", email="STRASSE@example.org")
    bed.user("third", email="Straße@Example.org")
    bed.user("FIRST", object="fourth", email="other@example.org")
    bed.run(20)
    names = [("LldapUser", name) for name in ("first", "second", "third", "fourth")]
    yield "e-mails and ids", shown(bed, *names)
    yield "refused at", [op for op in calls(bed) if op.startswith("add")]
    bed.user("first", email="free@example.org")
    bed.run(5)
    yield "freed", shown(bed, *names)
    yield "directory", stood(bed)


def adoption(bed):
    admin = LldapAdmin(bed)
    for name in ("plain", "reader", "boss"):
        admin.make_user(name)
    readers = next(
        group["id"]
        for group in admin.ask("{groups {id displayName}}")["groups"]
        if group["displayName"] == "lldap_strict_readonly"
    )
    admin.add("reader", readers)
    admin.make_group("empty")
    admin.make_group("full", "boss")
    # Restart the operator, so that its first read of lldap includes these accounts and groups.
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    for name in ("plain", "reader"):
        bed.user(name, displayName="Taken")
    for name in ("empty", "full"):
        bed.group(name)
    bed.run(5)
    objects = [("LldapUser", "plain"), ("LldapUser", "reader")]
    objects += [("LldapGroup", "empty"), ("LldapGroup", "full")]
    yield "taken or not", shown(bed, *objects)
    yield "calls", calls(bed)
    for kind, name in objects:
        bed.delete(kind, name)
    bed.run(5)
    yield "calls", calls(bed)
    yield "directory", stood(bed)
    bed.start(settings={"adoption": Adoption.NEVER})
    bed.user("plain")
    bed.run(5)
    yield "never", shown(bed, ("LldapUser", "plain"))
    invitation = [{"name": "kubernetes-owner", "value": ["invite default team-a/plain"]}]
    yield "invited", admin.update_user("plain", insertAttributes=invitation)
    bed.run(700, step=100)
    yield "then", shown(bed, ("LldapUser", "plain"))


def passwords(bed):
    bed.secret("pw", FIRST)
    for name, policy in (("managed", "Manage"), ("initial", "InitialOnly")):
        managed(bed, name, policy)
    bed.user("ignored")
    bed.run(5)
    names = [("LldapUser", name) for name in ("managed", "initial", "ignored")]
    yield "made", shown(bed, *names)
    yield "calls", calls(bed)
    yield "logins", [bed.login(name, FIRST.decode()) for _, name in names]
    for _, name in names:
        register_in(bed, Version.V4_0 if _speaks_opaque_4(bed) else Version.V0_7, name, SECOND)
    bed.run(1400, step=200)
    yield "after a drift", calls(bed)
    yield "logins", [bed.login(name, FIRST.decode()) for _, name in names]
    yield "logins of their own", [bed.login(name, SECOND.decode()) for _, name in names]
    bed.secret("pw", THIRD)
    bed.run(5)
    yield "rotated", calls(bed)
    yield "logins", [bed.login(name, THIRD.decode()) for _, name in names]
    bed.start()
    bed.run(700, step=100)
    yield "after a restart and a resync", calls(bed)


def _speaks_opaque_4(bed):
    """Return whether lldap has the endpoint that exists only in servers with OPAQUE 4.

    That endpoint rejects an empty request with HTTP 400. A real lldap without the endpoint
    responds with its front page instead.
    """
    answer = bed.lldap.handle("POST", "/auth/opaque/v07/login/start", {}, b"")
    return answer.status == 400


def a_mark_that_its_own_user_removes(bed):
    bed.secret("pw", FIRST)
    managed(bed, "alice")
    bed.run(5)
    calls(bed)
    own = LldapAdmin(bed, "alice", FIRST.decode())
    yield "removes", own.update_user("alice", removeAttributes=["kubernetes-owner"])
    owner_attr = [{"name": "kubernetes-owner", "value": ["created x y z"]}]
    yield "sets", own.update_user("alice", insertAttributes=owner_attr)
    yield "gone", "kubernetes-owner" in str(stood(bed)["users"])
    bed.run(700, step=100)
    yield "put back", calls(bed)
    yield "told", "MarkRestored" in bed.events.reasons()
    yield "there", shown(bed, ("LldapUser", "alice"))


def deleted_by_hand(bed):
    bed.secret("pw", FIRST)
    managed(bed, "alice")
    bed.group("Team")
    bed.membership("alice", "Team")
    bed.run(5)
    calls(bed)
    yield "deleted", LldapAdmin(bed).delete_user("alice")
    bed.run(700, step=100)
    yield "calls", calls(bed)
    yield "there", shown(bed, ("LldapUser", "alice"), ("LldapMembership", "alice-team"))
    yield "login", bed.login("alice", FIRST.decode())


def attributes_of_lldap(bed):
    bed.schema("badge", deletionPolicy="Delete")
    bed.schema("Room", isList=True, kind="Integer", deletionPolicy="Delete")
    bed.run(3)
    yield "added", calls(bed)
    yield "directory", stood(bed)
    bed.user("alice", attributes=attributes(badge=["x"]))
    bed.run(3)
    bed.delete("LldapAttributeSchema", "user-badge")
    bed.delete("LldapAttributeSchema", "user-room")
    bed.run(5)
    yield "held", shown(bed, ("LldapAttributeSchema", "user-badge"))
    yield "gone", bed.exists("LldapAttributeSchema", "user-room")
    bed.user("alice")
    bed.run(15)
    yield "gone", bed.exists("LldapAttributeSchema", "user-badge")
    yield "calls", calls(bed)
    yield "directory", stood(bed)


def built_in_groups(bed):
    bed.user("root", VIRTUAL)
    bed.user("mallory")
    bed.membership("root", "lldap_admin", VIRTUAL)
    bed.membership("mallory", "LLDAP_Admin", name="up")
    bed.run(15)
    yield "made", bed.ready("LldapMembership", "root-lldap-admin", VIRTUAL)
    yield "refused", shown(bed, ("LldapMembership", "up"))
    yield "directory", stood(bed)
    bed.delete("LldapMembership", "root-lldap-admin", VIRTUAL)
    bed.run(3)
    bed.delete("LldapUser", "root", VIRTUAL)
    bed.run(5)
    yield "calls", calls(bed)
    yield "directory", stood(bed)


def a_restore_from_a_backup(bed):
    """Recreate the objects with new UIDs and no status, while lldap keeps its data."""
    bed.secret("pw", FIRST)
    LldapAdmin(bed).make_user("adopted")

    def apply():
        managed(bed, "alice", displayName="Al")
        managed(bed, "initial", "InitialOnly")
        bed.user("adopted")
        bed.group("Team")
        bed.membership("alice", "Team")

    objects = [("LldapUser", name) for name in ("alice", "initial", "adopted")]
    objects += [("LldapGroup", "team"), ("LldapMembership", "alice-team")]
    bed.configure(adoption=Adoption.IF_UNPRIVILEGED)
    apply()
    bed.run(15)
    yield "made", [shown(bed, *objects), calls(bed)]
    before, ids = stood(bed), LldapAdmin(bed).identities()
    # Simulate the loss of etcd by removing the objects before the operator can finalize them.
    for kind, name in objects:
        path = bed.path(kind, "team-a", name)
        without = {"metadata": {"finalizers": None}}
        bed.admin.patch(path, without, content_type="application/merge-patch+json")
        bed.delete(kind, name)
    apply()
    bed.start()
    bed.run(15)
    yield "restored", [shown(bed, *objects), calls(bed)]
    yield "as before", [stood(bed) == before, LldapAdmin(bed).identities() == ids]
    origins = {name: bed.get(kind, name)["status"].get("origin") for kind, name in objects}
    yield "origins", origins
    yield "login", bed.login("alice", FIRST.decode())


def examples(bed):
    """Apply and delete the example manifests, first in their own order and then in reverse."""
    body = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": OPERATOR_NAMESPACE}}
    bed.admin.post("/api/v1/namespaces", body)
    # A recycle bin would keep the first round's accounts for the second.
    bed.configure(recycle_bin_seconds=0)
    bed.start(
        own_namespace=OPERATOR_NAMESPACE, settings={"virtual_group_namespace": OPERATOR_NAMESPACE}
    )
    for found in (documents(), documents()[::-1]):
        for each in found:
            bed.admin.patch(
                path_of(each),
                each,
                content_type="application/apply-patch+yaml",
                field_manager="person",
                force=True,
            )
        bed.run(45)
        objects = [each for each in found if each["kind"] != "Secret"]
        yield (
            "made",
            [
                bed.ready(each["kind"], each["metadata"]["name"], each["metadata"]["namespace"])
                for each in objects
            ],
        )
        yield "directory", stood(bed)
        calls(bed)
        bed.run(700, step=100)
        yield "settled", calls(bed)
        for each in found:
            bed.admin.delete(path_of(each))
        bed.run(45)
        yield "left", stood(bed)


def limits(bed):
    """Apply the longest names and values that the CRDs allow, which give a long owner attribute."""
    attribute = "a" * 64
    bed.schema(attribute)
    bed.schema("photo", kind="JpegPhoto")
    bed.run(3)
    yield "attribute", shown(bed, ("LldapAttributeSchema", f"user-{attribute}"))
    long = "\N{GRINNING FACE}"
    name = "n" * 253
    spec = {
        "username": "U" * 255,
        "email": f"{'e' * 243}@example.org",
        "displayName": long * 255,
        "firstName": "ä" * 255,
        "passwordPolicy": "Ignore",
        "attributes": [
            {"name": attribute, "value": ["v" * 5000]},
            {"name": "photo", "value": [picture(20_000)]},
            {"name": "avatar", "value": [picture()]},
        ],
    }
    bed.apply("LldapUser", name, spec)
    bed.apply("LldapGroup", name, {"displayName": long * 255})
    membership = {"userName": "u" * 255, "groupName": long * 255}
    bed.apply("LldapMembership", name, membership)
    bed.run(5)
    kinds = ("LldapUser", "LldapGroup", "LldapMembership")
    yield "made", shown(bed, *((kind, name) for kind in kinds))
    yield "directory", stood(bed)
    bed.run(1400, step=200)
    calls(bed)
    bed.run(700, step=100)
    yield "settled", calls(bed)


def taken(answer):
    """Return whether lldap accepted the request. Error texts vary by database, so ignore them."""
    return isinstance(answer, dict)


def names(bed):
    """Try unusual names, to see which of them lldap accepts and which it treats as duplicates."""
    admin = LldapAdmin(bed)
    query = (
        "mutation($n: String!) {addUserAttribute(name: $n, attributeType: STRING, isList: false, "
        "isVisible: false, isEditable: false) {ok}}"
    )
    group = "mutation($n: String!) {createGroup(name: $n) {displayName}}"
    for name in ("cost_center", "cost-center", "1abc", "größe", "a" * 64, "mail-alias", "A b", ""):
        yield f"attribute {name}", taken(admin.ask(query, n=name))
    for name in ("Ärzte", "ÄRZTE", "İstanbul", "i\u0307stanbul", "Straße", "STRASSE"):
        yield f"group {name}", taken(admin.ask(group, n=name))
    for name in ("Änne", "änne", "ÄNNE", "kelvin", "\u212aelvin", "a b"):
        email = f"{name}@example.org".replace(" ", "-")
        yield f"user {name}", taken(admin.make_user(name, email))
    yield "directory", stood(bed)


def accents(bed):
    """Create two groups whose names differ by an accent. Only MariaDB treats them as duplicates."""
    admin = LldapAdmin(bed)
    query = "mutation($n: String!) {createGroup(name: $n) {displayName}}"
    for name in ("İstanbul", "istanbul"):
        yield f"group {name}", taken(admin.ask(query, n=name))


def object_classes(bed):
    """Let the operator add object classes, then add and delete classes with other capitals."""
    admin = LldapAdmin(bed)
    query = "{schema{userSchema{K extraLdapObjectClasses} groupSchema{K extraLdapObjectClasses}}}"
    query = query.replace("K", "ldapObjectClasses{objectClass isHardcoded}")
    yield "before", admin.ask(query)
    wanted = {
        "user_object_classes": ("PosixAccount", "shadowAccount"),
        "group_object_classes": ("posixGroup",),
    }
    for _ in range(2):
        bed.start(settings=wanted)
        bed.run(3)
        yield "the operator's", [calls(bed), admin.ask(query)]
    for change, name in (("add", "SHADOWaccount"), ("add", "person"), ("delete", "shadowACCOUNT")):
        mutation = f"mutation($n: String!) {{{change}UserObjectClass(name: $n) {{ok}}}}"
        yield f"{change} {name}", [taken(admin.ask(mutation, n=name)), admin.ask(query)]


def groups_of_users(bed):
    """Join groups through `spec.groups`, then add an undeclared member despite `exactMembers`."""
    admin = LldapAdmin(bed)
    bed.secret("pw", FIRST)
    for name in ("family", "media"):
        bed.group(name, exactMembers=True)
    managed(bed, "alice", groups=["family", "media"])
    bed.run(5)
    yield "made", [calls(bed), shown(bed, ("LldapUser", "alice"), ("LldapGroup", "family"))]
    yield "directory", stood(bed)
    yield "login", bed.login("alice", FIRST.decode())
    admin.make_user("mallory")
    for name in ("family", "media"):
        admin.add("mallory", bed.get("LldapGroup", name)["status"]["groupId"])
    managed(bed, "alice", groups=["media"])
    bed.run(1400, step=50)
    yield "exact", [calls(bed), stood(bed)]
    bed.delete("LldapUser", "alice")
    bed.run(5)
    yield "deleted", [calls(bed), stood(bed)]


def eq(field, value):
    return {"eq": {"field": field, "value": value}}


# These are the kinds of user filter that the operator sends to lldap.
FILTERS = [
    eq("id", "PLAIN"),
    eq("email", "READER@by-hand.example"),
    {"any": [eq("id", "PLAIN"), {"any": [eq("id", "reader")]}]},
    {"any": []},
    {"not": {"any": [{"any": [eq("id", "plain"), eq("id", "nobody")]}]}},
]


def filters(bed):
    admin = LldapAdmin(bed)
    for name in ("reader", "plain"):
        admin.make_user(name)
    query = "query($f: RequestFilter) {users(filters: $f) {id}}"
    for wanted in FILTERS:
        yield str(wanted), admin.ask(query, f=wanted)


CHANGES = [
    'createUser(user: {id: "x", email: "x"}) {id}',
    'createGroup(name: "x") {id}',
    'createGroupWithDetails(request: {displayName: "x"}) {id}',
    "updateGroup(group: {id: 4}) {ok}",
    'addUserToGroup(userId: "plain", groupId: 1) {ok}',
    'removeUserFromGroup(userId: "admin", groupId: 1) {ok}',
    'deleteUser(userId: "other") {ok}',
    "deleteGroup(groupId: 1) {ok}",
    'deleteUserAttribute(name: "mail") {ok}',
    """addGroupAttribute(
      name: "x", attributeType: STRING, isList: false, isVisible: true, isEditable: true) {ok}""",
    'updateUser(user: {id: "other", displayName: "x"}) {ok}',
]
OWN = """{user(userId: "plain") {id email displayName firstName lastName avatar
  groups {id displayName} attributes {name schema {name attributeType isList isVisible isEditable
  isHardcoded isReadonly}}}}"""


def rights(bed):
    """Try queries and mutations as a password manager, a read-only user and an ordinary user."""
    admin = LldapAdmin(bed)
    version = Version.V4_0 if _speaks_opaque_4(bed) else Version.V0_7
    for name, group in (("manager", 2), ("reader", 3), ("plain", None), ("other", None)):
        admin.make_user(name)
        register_in(bed, version, name, FIRST)
        if group:
            admin.add(name, group)
    before = stood(bed)
    people = {
        name: LldapAdmin(bed, name, FIRST.decode()) for name in ("manager", "reader", "plain")
    }
    for name, person in people.items():
        for change in CHANGES:
            yield f"{name}: {change}", person.ask(f"mutation {{{change}}}")
    yield "nothing changed", stood(bed) == before
    own = people["plain"].ask(OWN)["user"]
    own["attributes"] = [each for each in own["attributes"] if each["name"] not in SINCE_0_6_3]
    yield "plain sees", own
    for name, person in people.items():
        for whom in ("admin", "plain", "other", "nobody", name):
            given = person.session.register(whom, "another password", version, bed.stretch)
            yield f"{name} registers for {whom}", given


# A grey JPEG of one pixel.
SEGMENTS = {
    "SOI": "ffd8",
    "APP0": "ffe000104a46494600010100000100010000",
    "DQT": "ffdb004300" + "01" * 64,
    "SOF": "ffc0000b080001000101011100",
    "DHT": f"ffc400140001{'00' * 15}03ffc400141001{'00' * 16}",
    "SOS": "ffda0008010100003f00",
    "scan": "37",
    "EOI": "ffd9",
}
ODD = [
    {},
    {"EOI": "ffd96a756e6b"},
    {"EOI": "ffd900"},
    {"SOI": "ffd8ff"},
    {"SOI": ""},
    {"DQT": ""},
    {"DHT": ""},
    {"SOF": ""},
    {"SOF": "ffc0000b080000000001011100"},
    {"SOS": "ffda0008010100003f", "scan": "", "EOI": ""},
]


def pictures_and_dates(bed):
    """Check which malformed JPEGs lldap accepts, and which dates that the operator would reject."""
    bed.schema("moment", kind="DateTime")
    bed.run(3)
    admin = LldapAdmin(bed)
    admin.make_user("alice")
    jpegs = [b64encode(bytes.fromhex("".join({**SEGMENTS, **odd}.values()))) for odd in ODD]
    values = [("avatar", each) for each in ("", "***", "aGVsbG8=", *(j.decode() for j in jpegs))]
    values += [
        ("moment", f"{day}:00") for day in ("0001-01-01T00:00:00+02", "9999-12-31T23:59:59-02")
    ]
    for name, value in values:
        change = [{"name": name, "value": [value]}]
        yield f"{name} {value}", taken(admin.update_user("alice", insertAttributes=change))
        yield "stands", stood(bed)["users"]


CASES = {
    case.__name__: case
    for case in (
        a_user_with_everything,
        values_that_lldap_refuses,
        renames,
        conflicts,
        adoption,
        passwords,
        a_mark_that_its_own_user_removes,
        deleted_by_hand,
        attributes_of_lldap,
        built_in_groups,
        a_restore_from_a_backup,
        examples,
        limits,
        names,
        accents,
        object_classes,
        groups_of_users,
        filters,
        rights,
        pictures_and_dates,
    )
}
