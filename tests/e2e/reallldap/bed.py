"""Connects a test bed (`Bed`) to a real lldap over HTTP, and provides an admin client for lldap."""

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
    """A replacement for the sandbox's lldap that forwards each call to a real server over HTTP.

    It implements only the methods that a `Bed` needs, and is not thread-safe.
    """

    def __init__(self, url, clock):
        self.clock = clock
        self.hooks = []
        self.log = []
        self._url = url.rstrip("/")
        # When lldap last set a password's modification date, by the test's clock and in real time.
        self._dated_at = clock.monotonic(), time.monotonic()
        self._http = requests.Session()
        self._http.trust_env = False
        # Keep no cookies, because lldap prefers a login cookie to the Authorization header.
        self._http.cookies.set_policy(DefaultCookiePolicy(allowed_domains=[]))
        # Do not reuse connections, because lldap may close an idle connection as a request begins.
        self._http.headers["Connection"] = "close"

    def send(self, call):
        """Log the call, run it through the test's hooks, and return lldap's response."""
        entry = Entry(call)
        self.log.append(entry)
        forward = self._forward
        for hook in reversed(self.hooks):
            forward = functools.partial(_forwarded, hook, forward)
        response = forward(call)
        entry.status = response.status
        return response

    def handle(self, method, path, headers, body):
        """Send an HTTP request to lldap without logging it or running the test's hooks."""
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
        """Sleep for up to a second, so that real time keeps up with the test's clock.

        MariaDB stores dates in whole seconds. Without the sleep, two password changes that are
        far apart on the test's clock could get the same date in lldap.
        """
        by_clock, in_fact = self._dated_at
        behind = min(self.clock.monotonic() - by_clock, 1.0) - (time.monotonic() - in_fact)
        time.sleep(max(behind, 0.0))

    def close(self):
        """Close the connection."""
        self._http.close()


def _forwarded(hook, forward, call):
    return hook(call, forward)


def use_real_lldap(bed, url):
    """Replace the bed's sandbox lldap with a real server. Call this before the operator starts."""
    bed.lldap = RealLldap(url, bed.clock)
    bed.stretch = Argon2(permits=1)


def hang_up(bed):
    """Close the connection to a bed's real lldap."""
    real = bed.lldap
    assert isinstance(real, RealLldap)
    real.close()


class RealLldapBed(Bed):
    """A test bed that combines the sandbox's API server with the real lldap at `url`."""

    url = ""

    def start(self, **options):
        if not isinstance(self.lldap, RealLldap):
            use_real_lldap(self, self.url)
        return super().start(**options)


class LldapAdmin:
    """A GraphQL client that is logged in to the bed's lldap, by default as `admin`."""

    def __init__(self, bed, user="admin", password=ADMIN_PASSWORD):
        self.session = log_in(bed.lldap, user, password)

    def ask(self, query, **variables):
        """Send a GraphQL query, and return its data, or the list of error messages if it fails."""
        answer = orjson.loads(self.session.send(query, **variables).body)
        return [each["message"] for each in answer.get("errors") or []] or answer["data"]

    def directory(self):
        """Return all accounts, groups and attribute schemas in a form that tests can compare.

        Values that vary between runs or lldap versions, such as dates and UUIDs, are masked or
        left out.
        """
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
        """Return the UUID of each account and group, keyed by username or by "group NAME"."""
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
        # Keep only the first word, because the UID and the date after it vary between runs.
        return [each.split()[0] for each in attribute["value"]]
    if attribute["name"] != GRANTS_ATTRIBUTE:
        return attribute["value"]
    return without_ids(attribute["value"])


# --- Helpers for the scenarios in cases.py ---------------------------------------------------


def shown(bed, *objects):
    """Return the status, reason and message of each object's Ready condition."""
    return {
        f"{kind} {name}": [*bed.ready(kind, name), bed.message(kind, name)]
        for kind, name in objects
    }


def stood(bed):
    return LldapAdmin(bed).directory()


def calls(bed):
    """Return the mutations that the operator has sent to lldap, and clear the logs.

    The list is sorted, because objects of different kinds are reconciled in no fixed order.
    """
    found = sorted(bed.mutations())
    bed.clear_logs()
    return found


def managed(bed, name, policy="Manage", **spec):
    bed.user(name, passwordPolicy=policy, passwordSecretRef=reference(), **spec)
