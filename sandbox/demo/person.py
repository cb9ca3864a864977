"""A minimal lldap client with which the demo checks that an end user can log in."""

from typing import Any

import requests

CALL_SECONDS = 10.0
_GROUPS = "query($id: String!) {user(userId: $id) {groups {displayName}}}"


class Person:
    """An end user of lldap. Keeps the token from the last successful login for later requests."""

    def __init__(self, url: str, name: str) -> None:
        self._url = url
        self._name = name
        self._token = ""

    def log_in(self, password: str) -> bool:
        """Log in, and return whether lldap accepted the password."""
        body = {"username": self._name, "password": password}
        answer = self._post("/auth/simple/login", body)
        if answer.ok:
            self._token = answer.json()["token"]
        return answer.ok

    def groups(self) -> list[str] | None:
        """Return the user's sorted group names, or None if lldap rejects the user's token."""
        answer = self._post("/api/graphql", {"query": _GROUPS, "variables": {"id": self._name}})
        if not answer.ok:
            return None
        return sorted(each["displayName"] for each in answer.json()["data"]["user"]["groups"])

    def _post(self, path: str, body: dict[str, Any]) -> requests.Response:
        headers = {"Authorization": f"Bearer {self._token}"} if self._token else {}
        with requests.Session() as session:
            session.trust_env = False
            return session.post(self._url + path, json=body, headers=headers, timeout=CALL_SECONDS)
