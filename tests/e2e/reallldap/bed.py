"""A bed whose lldap is a real one, somewhere else; the API server is the sandbox's or real."""

import functools
import time
from http.cookiejar import DefaultCookiePolicy

import orjson
import requests

from controller.api.names import FORMER_OWNER_ATTRIBUTE, GRANTS_ATTRIBUTE, PASSWORD_ATTRIBUTE
from lldap.opaque import Argon2
from sandbox.lldap.exchange import Call, Entry, Response
from sandbox.lldap.faults import ConnectionLostError
from tests.e2e.reallldap.servers import WITH_EXACT_DATES
from tests.support import webforms
from tests.support.accounts import reference
from tests.support.bed import ADMIN_PASSWORD, Bed
from tests.support.directory import without_ids
from tests.support.lldap_session import log_in

SECONDS = 30.0
SINCE_0_6_3 = frozenset({"modified_date", "password_modified_date"})
DIRECTORY = """{
  users { id email displayName firstName lastName attributes { name value } groups { displayName } }
  groups { displayName attributes { name value } users { id } }
  schema {
    userSchema { attributes { name attributeType isList isVisible isEditable isHardcoded } }
    groupSchema { attributes { name attributeType isList isVisible isEditable isHardcoded } }
  }
}"""


class RealLldap:
    """Has of the embedded lldap what a Bed needs, and sends every call on by HTTP. One thread."""

    def __init__(self, url, clock):
        self.clock = clock
        self.hooks = []
        self.log = []
        self._url = url.rstrip("/")
        self._dated_at = clock.monotonic(), time.monotonic()  # when a password last got its date
        self._http = requests.Session()
        self._http.trust_env = False
        # lldap heeds the cookie of an earlier login more than the Authorization header.
        self._http.cookies.set_policy(DefaultCookiePolicy(allowed_domains=[]))
        self._http.headers["Connection"] = "close"  # lldap ends an idle one just as it is used

    def send(self, call):
        """See sandbox.lldap.server.Lldap."""
        entry = Entry(call)
        self.log.append(entry)
        forward = self._forward
        for hook in reversed(self.hooks):
            forward = functools.partial(_forwarded, hook, forward)
        response = forward(call)
        entry.status = response.status
        return response

    def handle(self, method, path, headers, body):
        """See sandbox.lldap.server.Lldap."""
        return self._forward(Call("", method, path, headers, body))

    def _forward(self, call):
        sets_date = call.operation in {"createUser", "/auth/opaque/register/finish"}
        if sets_date and self._url not in WITH_EXACT_DATES:
            self._catch_up_with_clock()
        try:
            answer = self._http.request(
                call.method,
                self._url + call.path,
                headers=dict(call.headers),
                data=call.data,
                timeout=SECONDS,
                allow_redirects=False,
            )
        except requests.RequestException as error:
            raise ConnectionLostError(sent=True) from error
        if sets_date:
            self._dated_at = self.clock.monotonic(), time.monotonic()
        return Response(answer.status_code, list(answer.headers.items()), answer.content)

    def _catch_up_with_clock(self):
        """MariaDB keeps whole seconds: a second on the test's clock must pass for lldap too."""
        by_clock, in_fact = self._dated_at
        behind = min(self.clock.monotonic() - by_clock, 1.0) - (time.monotonic() - in_fact)
        time.sleep(max(behind, 0.0))

    def close(self):
        """Close the connection."""
        self._http.close()


def _forwarded(hook, forward, call):
    return hook(call, forward)


def use_real_lldap(bed, url):
    """Put a real lldap in the place of the embedded one, before an operator starts."""
    bed.lldap = RealLldap(url, bed.clock)  # has what a Bed needs of it
    bed.stretch = Argon2(permits=1)


def hang_up(bed):
    """Close the connection to a bed's real lldap."""
    real = bed.lldap
    assert isinstance(real, RealLldap)
    real.close()


class RealLldapBed(Bed):
    """The sandbox's API server and a real lldap."""

    url = ""

    def start(self, **options):
        if not isinstance(self.lldap, RealLldap):
            use_real_lldap(self, self.url)
        return super().start(**options)


class LldapAdmin:
    """The administrator of a bed's lldap, real or not, by its own interface."""

    def __init__(self, bed, user="admin", password=ADMIN_PASSWORD):
        self.session = log_in(bed.lldap, user, password)

    def ask(self, query, **variables):
        """The answer's data, or its errors' texts."""
        answer = orjson.loads(self.session.send(query, **variables).body)
        return [each["message"] for each in answer.get("errors") or []] or answer["data"]

    def directory(self):
        """Everything that stands there, without what differs each time or by release."""
        found = self.ask(DIRECTORY)
        for each in [*found["users"], *found["groups"]]:
            each["attributes"] = {
                a["name"]: "…" if _varies(a["name"]) else _without_ids(a)
                for a in sorted(each["attributes"], key=lambda a: a["name"])
                if a["name"] not in SINCE_0_6_3
            }
        for user in found["users"]:
            user["groups"] = sorted(group["displayName"] for group in user["groups"])
        for group in found["groups"]:
            group["users"] = sorted(user["id"] for user in group["users"])
        found["users"].sort(key=lambda user: user["id"])
        found["groups"].sort(key=lambda group: group["displayName"])
        for schema in found["schema"].values():
            schema["attributes"] = sorted(
                (a for a in schema["attributes"] if a["name"] not in SINCE_0_6_3),
                key=lambda a: a["name"],
            )
        return found

    def identities(self):
        """The uuids of users and groups by name."""
        found = self.ask("{users {id uuid} groups {displayName uuid}}")
        users = {user["id"]: user["uuid"] for user in found["users"]}
        return users | {f"group {each['displayName']}": each["uuid"] for each in found["groups"]}

    def make_user(self, name, email=""):
        return self._submit(webforms.create_user(name, mail=[email or f"{name}@by-hand.example"]))

    def make_group(self, name, *members):
        number = self._submit(webforms.create_group(name))["createGroupWithDetails"]["id"]
        for member in members:
            self.add(member, number)
        return number

    def add(self, user, group):
        query = "mutation($u: String!, $g: Int!) {addUserToGroup(userId: $u, groupId: $g) {ok}}"
        return self.ask(query, u=user, g=group)

    def save_user(self, name, **changed):
        return self._submit(webforms.save_user(name, **changed))

    def save_group(self, number, **changed):
        return self._submit(webforms.save_group(number, **changed))

    def _submit(self, form):
        query, variables = form
        return self.ask(query, **variables)

    def update_user(self, name, **change):
        """Send any updateUser, as a script may. `save_user` sends what the web UI sends."""
        query = "mutation($u: UpdateUserInput!) {updateUser(user: $u) {ok}}"
        return self.ask(query, u={"id": name, **change})

    def delete_user(self, name):
        return self.ask("mutation($u: String!) {deleteUser(userId: $u) {ok}}", u=name)


def _varies(attribute):
    return attribute.endswith("_date") or attribute in {"uuid", "group_id", "kubernetes-owner"}


def _without_ids(attribute):
    if attribute["name"] in {PASSWORD_ATTRIBUTE, FORMER_OWNER_ATTRIBUTE}:
        return [each.split()[0] for each in attribute["value"]]  # A uid and a date follow.
    if attribute["name"] != GRANTS_ATTRIBUTE:
        return attribute["value"]
    return without_ids(attribute["value"])


# --- what a case shows, and how it looks -----------------------------------------------------


def shown(bed, *objects):
    """Ready and its message, by object."""
    return {
        f"{kind} {name}": [*bed.ready(kind, name), bed.message(kind, name)]
        for kind, name in objects
    }


def stood(bed):
    return LldapAdmin(bed).directory()


def calls(bed):
    """What was changed since the last look; objects of different kinds come in any order."""
    found = sorted(bed.mutations())
    bed.clear_logs()
    return found


def managed(bed, name, policy="Manage", **spec):
    bed.user(name, passwordPolicy=policy, passwordSecretRef=reference(), **spec)
