"""Helpers that send requests to an in-process sandbox lldap, as lldap's web UI does."""

import base64
import json
import random
from dataclasses import dataclass

from lldap.opaque import ClientV07, ClientV40, KeptKey, Version
from sandbox.lldap.opaque import cheap_stretching
from sandbox.lldap.server import Lldap
from tests.support.clock import FakeClock

ADMIN_PASSWORD = "admin-password-1"
JSON = {"Content-Type": "application/json"}


def new_lldap(clock=None, **options):
    return Lldap(
        clock or FakeClock(),
        admin_password=ADMIN_PASSWORD,
        rng=random.Random(1),
        stretch=cheap_stretching,
        **options,
    )


def post(lldap, path, value, headers=JSON):
    return lldap.handle("POST", path, {**JSON, **headers}, json.dumps(value).encode())


def client(version=Version.V0_7, stretch=cheap_stretching):
    if version is Version.V4_0:
        return ClientV40()
    return ClientV07(random=random.Random(2).randbytes, stretch=stretch)


def encoded(data):
    return base64.b64encode(data).decode()


@dataclass(frozen=True)
class Session:
    lldap: Lldap
    token: str

    @property
    def headers(self):
        return {"Authorization": f"Bearer {self.token}"}

    def send(self, query, **variables):
        request = {"query": query, "variables": variables}
        return post(self.lldap, "/api/graphql", request, self.headers)

    def data(self, query, **variables):
        answer = json.loads(self.send(query, **variables).body)
        assert "errors" not in answer, answer
        return answer["data"]

    def error(self, query, **variables):
        answer = json.loads(self.send(query, **variables).body)
        assert answer["data"] is None
        return str(answer["errors"][0]["message"])

    def rights(self):
        """Return the token's access: "none" (rejected), "admin" (can list users) or "own"."""
        answer = self.send("{users {id}}")
        if answer.status == 401:
            return "none"
        return "own" if "errors" in json.loads(answer.body) else "admin"

    def create_user(self, user_id, **fields):
        user = {"id": user_id, "email": f"{user_id}@example.com", **fields}
        query = "mutation($u:CreateUserInput!){createUser(user:$u){id uuid}}"
        return self.data(query, u=user)["createUser"]

    def update_user(self, user_id, **fields):
        """Update the user, and return lldap's error message, or "" on success."""
        query = "mutation($u:UpdateUserInput!){updateUser(user:$u){ok}}"
        answer = json.loads(self.send(query, u={"id": user_id, **fields}).body)
        return str(answer["errors"][0]["message"]) if "errors" in answer else ""

    def attributes(self, user_id):
        query = "query($i:String!){user(userId:$i){attributes{name value}}}"
        shown = self.data(query, i=user_id)["user"]["attributes"]
        return {each["name"]: each["value"] for each in shown}

    def register(self, user_id, password, version=Version.V0_7, stretch=cheap_stretching):
        """Set a password with OPAQUE, and return the HTTP statuses of the start and finish steps.

        The second status is 0 if the start step failed.
        """
        registration = client(version, stretch).begin_registration(password.encode(), KeptKey())
        started = post(
            self.lldap,
            "/auth/opaque/register/start",
            {"username": user_id, "registration_start_request": encoded(registration.request)},
            self.headers,
        )
        if started.status != 200:
            return started.status, 0
        answer = json.loads(started.body)
        upload = registration.finish(base64.b64decode(answer["registration_response"]))
        finished = post(
            self.lldap,
            "/auth/opaque/register/finish",
            {"server_data": answer["server_data"], "registration_upload": encoded(upload)},
            self.headers,
        )
        return started.status, finished.status


def simple_login(lldap, user_id, password):
    return post(lldap, "/auth/simple/login", {"username": user_id, "password": password})


def log_in(lldap, user_id="admin", password=ADMIN_PASSWORD):
    answer = simple_login(lldap, user_id, password)
    assert answer.status == 200, answer
    return Session(lldap, json.loads(answer.body)["token"])
