"""Helpers for tests of LldapUsers and passwords: setup, inspection of results, and faults."""

import base64
import re
from contextlib import contextmanager

import orjson

from controller.harness import Resource
from sandbox.lldap.exchange import Response
from sandbox.lldap.faults import answer
from tests.support.lldap_session import log_in

FIRST, SECOND = b"the first password", b"the second password"
LOGIN = "/auth/simple/login"
REGISTER_START = "/auth/opaque/register/start"
REGISTER_FINISH = "/auth/opaque/register/finish"
PROOF_START = "/auth/opaque/login/start"
RECORDS = {"kubernetes-owner", "kubernetes-password-state"}

# --- setup and user actions ----------------------------------------------------------------


def reference(secret="pw", key="password"):
    return {"name": secret, "key": key}


def with_password(bed, name="alice", policy="Manage", **spec):
    """Apply an LldapUser whose password is in the Secret `pw`."""
    spec = {"passwordPolicy": policy, "passwordSecretRef": reference(), **spec}
    return bed.user(name, **spec)


def settled_user(bed, name="alice", policy="Manage", **spec):
    """Create a Ready LldapUser with the password FIRST, then clear the request logs and events."""
    bed.secret("pw", FIRST)
    with_password(bed, name, policy, **spec)
    bed.run(3)
    assert bed.ready("LldapUser", name) == ("True", "Verified")
    forget_the_past(bed)


def forget_the_past(bed):
    bed.clear_logs()
    bed.events.seen.clear()


def resync(bed, times=1):
    """Run the operator long enough for `times` periodic resyncs, which detect drift in lldap."""
    bed.run(700.0 * times, step=70.0)


def attributes(**values):
    return [{"name": name.replace("_", "-"), "value": value} for name, value in values.items()]


def delete_secret(bed, name="pw", namespace="team-a"):
    bed.admin.delete(f"/api/v1/namespaces/{namespace}/secrets/{name}")


def secret_with(bed, data, name="pw", **metadata):
    """Apply a Secret in the namespace team-a with the keys and values in `data`."""
    path = f"/api/v1/namespaces/team-a/secrets/{name}"
    body = {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": name, "namespace": "team-a", **metadata},
        "data": {key: base64.b64encode(value).decode() for key, value in data.items()},
    }
    apply = "application/apply-patch+yaml"
    bed.admin.patch(path, body, content_type=apply, field_manager="person", force=True)


def write_status(bed, status, name="alice", namespace="team-a"):
    """Replace an LldapUser's status, as any client with permission for the subresource can."""
    found = bed.get("LldapUser", name, namespace)
    bed.admin.put(bed.path("LldapUser", namespace, name) + "/status", {**found, "status": status})


def restart_without_status(bed, **options):
    """Erase the status of the LldapUser alice and restart the operator, as after a restore."""
    write_status(bed, {})
    forget_the_past(bed)
    bed.start(**options)
    bed.run(3)


def remove_record(bed, user_id="alice"):
    """Remove the password record (`kubernetes-password-state`) from an lldap account.

    The record can be missing because users can remove it from their own accounts, and because
    earlier releases did not write it.
    """
    with bed.lldap.database() as store:
        del store.state.users.rows[user_id].attributes["kubernetes-password-state"]


def register_in(bed, version, user_id, password):
    """Set a password with the given OPAQUE protocol version, even if lldap uses another version."""
    admin = log_in(bed.lldap)
    assert admin.register(user_id, password.decode(), version, bed.stretch) == (200, 200)


# --- inspecting the results ----------------------------------------------------------------


def status(bed, name="alice", namespace="team-a"):
    return Resource(bed.get("LldapUser", name, namespace)).recorded


def account(bed, user_id="alice"):
    """Return an lldap account's fields and attributes as one dict.

    The uuid, the dates, the password, the owner attribute and the password record are left out.
    """
    with bed.lldap.database() as store:
        row = store.state.users.rows[user_id]
        columns = {k: v for k, v in row.columns.items() if not k.endswith("date") and k != "uuid"}
        values = {k: list(v) for k, v in row.attributes.items() if k not in RECORDS}
        return {**columns, **values}


def has_account(bed, user_id="alice"):
    with bed.lldap.database() as store:
        return user_id in store.state.users.rows


def password_date(bed, user_id="alice"):
    with bed.lldap.database() as store:
        return store.state.users.rows[user_id].columns["password_modified_date"]


def can_log_in(bed, password=FIRST, user_id="alice"):
    return bed.login(user_id, password.decode()) == 200


def calls_of(bed, operation):
    """Return the operator's requests to lldap for the named operation."""
    return [
        entry.call
        for entry in bed.lldap.log
        if entry.call.operation == operation and entry.call.caller == "operator"
    ]


def sent_users(bed, operation):
    """Return the `user` input of each createUser or updateUser request, without empty fields."""
    given = [orjson.loads(call.data)["variables"]["user"] for call in calls_of(bed, operation)]
    return [{k: v for k, v in user.items() if v not in (None, [])} for user in given]


def registrations(bed, user_id=None):
    """Return how often the operator started to set a password, for `user_id` or for any user."""
    return _for_user(calls_of(bed, REGISTER_START), user_id)


def proofs(bed, user_id="alice"):
    """Return how often the operator started an OPAQUE login to verify the user's password."""
    return _for_user(calls_of(bed, PROOF_START), user_id)


def _for_user(calls, user_id):
    return sum(user_id in (None, orjson.loads(call.data)["username"]) for call in calls)


def secret_reads(bed):
    """Return the path, from the namespace on, of each non-metadata request for Secrets."""
    return [
        answered.call.path.partition("/namespaces/")[2]
        for answered in bed.api_transport.calls
        if "/secrets" in answered.call.path
        and "PartialObjectMetadata" not in answered.call.headers.get("accept", "")
    ]


def touching(bed, name="alice"):
    """Return the method and subresource of each write by the operator to the named LldapUser."""
    return [
        (method, path.rpartition(f"/lldapusers/{name}")[2])
        for method, path in bed.api_writes()
        if f"/lldapusers/{name}" in path
    ]


# --- faults ----------------------------------------------------------------------------------


class Crash(BaseException):
    """A simulated crash of the operator. It is a BaseException, so `except Exception` misses it."""


@contextmanager
def crashing(bed, number, *, after):
    """Raise Crash at the operator's request with the given `number`, counting from 1.

    All requests to lldap count, and so do writes to the API server. With `after`, the server
    handles the request before the crash. Yield a function that returns whether the crash has
    happened.
    """
    count, crashed = 0, False

    def hit():
        nonlocal count, crashed
        count += 1
        crashed |= count == number
        return count == number

    def hook(call, forward):
        now = call.caller == "operator" and hit()
        if now and not after:
            raise Crash
        response = forward(call)
        if now:
            raise Crash
        return response

    bed.lldap.hooks.append(hook)
    _crash_api(bed, hit, after=after)
    try:
        yield lambda: crashed
    finally:
        bed.lldap.hooks.remove(hook)


def _crash_api(bed, hit, *, after):
    doomed = False

    def before(call):
        nonlocal doomed
        doomed = call.method != "GET" and hit()
        if doomed and not after:
            raise Crash

    def afterwards(_call, _status):
        if doomed:
            raise Crash

    bed.api_transport.before = before
    bed.api_transport.after = afterwards


def crash_and_restart(bed, number, *, after, meanwhile=lambda: None):
    """Run the operator, crash it at request `number`, and then run a new operator.

    `meanwhile` is called between the crash and the restart. Return False if the operator made fewer
    than `number` requests, and so did not crash.
    """
    with crashing(bed, number, after=after) as crashed:
        try:
            bed.run(3)
        except Crash:
            meanwhile()
            bed.start()
    bed.run(3)
    return crashed()


def only(operation, fault):
    """Return an lldap hook that applies the hook `fault` only to requests for `operation`."""

    def hook(call, forward):
        return fault(call, forward) if call.operation == operation else forward(call)

    return hook


def refused(operation, text):
    """Return an lldap hook that fails each `operation` request with the GraphQL error `text`."""
    body = {"data": None, "errors": [{"message": text, "path": [operation]}]}
    return only(operation, answer(Response.of_json(200, body)))


def imitate_0_6_2(lldap):
    """Make the sandbox's lldap hide its dates and leave sessions open, as lldap 0.6.2 does."""
    lldap.is_before_0_6_4 = True
    lldap.hooks.append(without_dates)


def without_dates(call, forward):
    """Remove the modification dates from a response, to imitate lldap 0.6.2, which has none."""
    response = forward(call)
    dates = rb'\{"name":"(?:password_)?modified_date","value":\["[^"]*"\]\},?'
    return response._replace(body=re.sub(dates, b"", response.body).replace(b",]", b"]"))
