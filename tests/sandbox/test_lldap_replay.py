"""A test that replays requests recorded from a real lldap against the sandbox's lldap.

The responses must equal the recorded responses, with these exceptions:

- Each recorded date or uuid must correspond to exactly one value in the sandbox, and the dates
  must be in the same order. Both servers derive a uuid from the name and the creation date.
- Tokens and `server_data` are placeholders in the recording, so any non-empty text matches.
- OPAQUE messages need only have the same length. The recorded messages fit only the recorded
  server's keys, so a real client creates new ones for the password of each case. The recorded
  `password_matches` is compared with that client's result.
- For GraphQL syntax and validation errors, only their number and locations are compared.
- For a malformed request body, only the HTTP status is compared.
- In one recorded batch, lldap ran a mutation (creating the user m3) that came after a failed
  mutation. The sandbox stops at the failure, so the replay creates m3 in a separate request.
"""

import base64
import copy
import json
import re
from pathlib import Path

from lldap.opaque import KeptKey
from tests.support.clock import FakeClock
from tests.support.lldap_session import client, encoded, new_lldap, post

RECORDINGS = Path(__file__).parent.parent / "data" / "lldap"
RECORDED = json.loads((RECORDINGS / "lldap-0.6.3-sqlite.json").read_bytes())
BY_ALICE = {
    "createUser as a plain user",
    "users as a plain user",
    "plain user registers for admin: start",
}
NEW_PASSWORDS = {
    "register alice": "first-password-1",
    "register upper case": "second-password",
    "register short password": "short",
    "register broken upload": "never-stored",
}
PROVED_PASSWORDS = {
    "proof right password": "first-password-1",
    "proof wrong password": "another-password",
    "proof unknown user": "first-password-1",
    "proof user with no password": "first-password-1",
}
DATE = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|\+00:00)")
UUID = re.compile(r"[0-9a-f]{8}-[0-9a-f]{4}-3[0-9a-f]{3}-[0-9a-f]{4}-[0-9a-f]{12}")


class Replay:
    """A client that sends recorded requests to a sandbox lldap, with fresh tokens and keys."""

    def __init__(self):
        self.lldap = new_lldap(FakeClock(), is_before_0_6_4=True)
        self.tokens = {}
        self.caller = "admin"
        self.registration = None
        self.proof = None
        self.server_data = ""

    def send(self, recorded):
        request = recorded["request"]
        body = self.body(recorded)
        data = body.encode() if isinstance(body, str) else json.dumps(body).encode()
        headers = {"Content-Type": "application/json", **self.headers(recorded)}
        method, path = request["method"], request["path"]
        answer = self.lldap.handle(method, path, headers, b"" if body is None else data)
        self.learn(recorded, answer)
        return answer

    def headers(self, recorded):
        case = recorded["case"]
        if case in {"refresh ok", "logout"}:
            return {"refresh-token": self.tokens["refresh"]}
        if case == "refresh bad token":
            return {"refresh-token": "bad+admin"}
        if not recorded["request"]["auth"]:
            return {}
        if case == "graphql with a bad token":
            return {"Authorization": "Bearer bad"}
        return {"Authorization": f"Bearer {self.tokens['alice' if case in BY_ALICE else 'admin']}"}

    def body(self, recorded):
        name, _, step = recorded["case"].partition(": ")
        body = copy.copy(recorded["request"]["body"])
        if name in NEW_PASSWORDS and step == "start":
            password = NEW_PASSWORDS[name].encode()
            self.registration = client().begin_registration(password, KeptKey())
            body["registration_start_request"] = encoded(self.registration.request)
        elif name in NEW_PASSWORDS:
            body["server_data"] = self.server_data
            if self.registration:
                body["registration_upload"] = self.upload
        elif name in PROVED_PASSWORDS:
            self.proof = client().begin_proof(PROVED_PASSWORDS[name].encode(), KeptKey())
            body["login_start_request"] = encoded(self.proof.request)
        return body

    def learn(self, recorded, answer):
        """Store the tokens and OPAQUE state that later requests need, and create the user m3."""
        case = recorded["case"]
        if case in {"login ok", "alice logs in"}:
            found = json.loads(answer.body)
            self.tokens["admin" if case == "login ok" else "alice"] = found["token"]
            self.tokens.setdefault("refresh", found["refreshToken"])
        if case.endswith("start") and case.startswith("register") and answer.status == 200:
            found = json.loads(answer.body)
            self.server_data = found["server_data"]
            assert self.registration
            response = base64.b64decode(found["registration_response"])
            self.upload = encoded(self.registration.finish(response))
            if "broken" in case:
                self.registration = None
        if case == "batch with a failure in the middle":
            query = 'mutation{createUser(user:{id:"m3",email:"m3@example.com"}){id}}'
            headers = {"Authorization": f"Bearer {self.tokens['admin']}"}
            assert post(self.lldap, "/api/graphql", {"query": query}, headers).status == 200

    def verdict(self, answer):
        assert self.proof
        return self.proof.check(base64.b64decode(json.loads(answer.body)["credential_response"]))


class Comparison:
    """A comparison of recorded and sandbox responses that maps dates and uuids one to one."""

    def __init__(self):
        self.there = {}
        self.back = {}

    def differences(self, recorded, answer):
        if answer.status == recorded["status"] == 400 and "eserialize" in str(recorded["body"]):
            return
        content_type = dict(answer.headers).get("content-type")
        if (answer.status, content_type) != (recorded["status"], recorded["content_type"]):
            yield f"status or type: {answer.status} {content_type}"
        body = answer.body.decode()
        if content_type == "application/json":
            body = json.loads(body)
        wanted = recorded["body"]
        if recorded["status"] == 400 and isinstance(wanted, dict):
            wanted, body = (self.places(each) for each in (wanted, body))
        yield from self.compare("", wanted, body)

    @staticmethod
    def places(body):
        return [error["locations"] for error in body["errors"]], sorted(body)

    def compare(self, where, wanted, got):
        if isinstance(wanted, dict) and isinstance(got, dict) and list(wanted) == list(got):
            for key, value in wanted.items():
                yield from self.compare(f"{where}.{key}", value, got[key])
        elif isinstance(wanted, list) and isinstance(got, list) and len(wanted) == len(got):
            for index, value in enumerate(wanted):
                yield from self.compare(f"{where}[{index}]", value, got[index])
        elif wanted != got and not self.stands_for(where, wanted, got):
            yield f"{where}: {wanted!r} recorded, {got!r} now"

    def stands_for(self, where, wanted, got):
        if not (isinstance(wanted, str) and isinstance(got, str)):
            return False
        if wanted in {"<jwt>", "<refresh>", "<sealed>"}:
            return bool(got)
        if where in {".registration_response", ".credential_response"}:
            return len(wanted) == len(got)
        if not any(p.fullmatch(wanted) and p.fullmatch(got) for p in (DATE, UUID)):
            return False
        return (
            self.there.setdefault(wanted, got) == got
            and self.back.setdefault(got, wanted) == wanted
        )


def answered():
    replay = Replay()
    answers, verdicts = [], []
    for recorded in RECORDED:
        answers.append(replay.send(recorded))
        if "password_matches" in recorded:
            verdicts.append(replay.verdict(answers[-1]))
    return answers, verdicts


def test_sandbox_lldap_reproduces_responses_recorded_from_real_lldap():
    answers, verdicts = answered()
    comparison = Comparison()
    found = {
        f"{number} {recorded['case']}": differences
        for number, (recorded, answer) in enumerate(zip(RECORDED, answers, strict=True))
        if (differences := list(comparison.differences(recorded, answer)))
    }
    assert not found
    assert len(answers) == 150
    assert verdicts == [r["password_matches"] for r in RECORDED if "password_matches" in r]
    dates = {old: new for old, new in comparison.there.items() if old.endswith("+00:00")}
    assert len(dates) > 15
    assert sorted(dates.values()) == [dates[old] for old in sorted(dates)]
