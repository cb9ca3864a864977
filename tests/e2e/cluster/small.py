"""Cluster test steps with an lldap that has the default limits of its best-known Helm chart.

With 0.1 CPU, a login takes about 2.4 seconds, and lldap hashes one password at a time. These steps
therefore log in as rarely as they can. The first step needs an empty cluster, and the last step
empties the cluster again.
"""

import secrets
import tempfile
import time
from pathlib import Path

import requests
import yaml

from controller.api.names import READY
from controller.harness.conditions import find
from tests.docs.readme import follow_default_route
from tests.e2e.cluster.installation import Installation, install_lldap
from tests.e2e.cluster.place import Lldap, wait
from tests.e2e.cluster.population import PEOPLE, Population, group, person, user
from tests.e2e.cluster.reader import Reader
from tests.e2e.cluster.recovery import empty
from tests.e2e.cluster.start import password_of

LIMITS = {"cpu": "100m", "memory": "128Mi"}
STAFF = [f"staff{number}" for number in range(40)]
# The lock-outs need one login each. This allows for a machine that is several times slower.
LOCK_OUT_SECONDS = 600.0


class SlowLldap(Lldap):
    """A client that logs in as the admin only once, so that its reads cost lldap no hashing."""

    _kept = ""

    def _admins_token(self, url):
        self._kept = self._kept or super()._admins_token(url)
        return self._kept

    def open_sessions(self, names):
        """Log in as each of these people, one after another, and return their tokens by name."""
        with self._place.forwarded("lldap", "service/lldap", 17170) as url:
            return {name: self._token(url, name, f"password of {name}") for name in names}

    def accepted(self, tokens):
        """Return the names of the people whose token lldap still accepts."""
        with self._place.forwarded("lldap", "service/lldap", 17170) as url:
            codes = {name: _use(url, token) for name, token in tokens.items()}
        assert set(codes.values()) <= {200, 401}, codes
        return [name for name, code in codes.items() if code == 200]


def _use(url, token):
    headers = {"authorization": f"Bearer {token}"}
    query = {"query": "{apiVersion}"}
    return requests.post(f"{url}/api/graphql", json=query, headers=headers, timeout=60).status_code


class SmallSteps:
    """The steps that share one installation. Each returns a summary for the table of results."""

    def __init__(self, place):
        self._place = place
        self._password = secrets.token_hex(16)
        self._lldap = SlowLldap(place, self._password)
        self._operator = Installation(place)
        self._people = Population(place, self._lldap)
        self._container = None
        self._tokens = {}

    def steps(self):
        """Return the name and the function of each step, in order."""
        return [
            ("small: README", self.readme),
            ("small: 40 join", self.join),
            ("small: 40 log in", self.log_in),
            ("small: 40 disabled", self.restart_and_disable),
        ]

    def readme(self):
        install_lldap(self._place, self._password, ",".join(map("=".join, LIMITS.items())))
        # lldap may have restarted while it waited for PostgreSQL. From now on it must not.
        self._container = self._lldaps_container()
        self._lldap.add_user("kubernetes", password_of("kubernetes"))
        self._lldap.add_member("kubernetes", "lldap_admin")
        with tempfile.TemporaryDirectory() as home:
            reader = Reader(self._place, Path(home), password_of("kubernetes"))
            follow_default_route(reader.check_out())
        self._check_no_restart()
        return f"beside an lldap with {LIMITS['cpu']} CPU and {LIMITS['memory']}"

    def join(self):
        people = (each for name in STAFF for each in person(name, groups=["staff"]))
        self._people.declare(group("staff"), *people)
        self._check_no_restart()
        return "each is Ready, and in the group"

    def log_in(self):
        started = time.monotonic()
        self._tokens = self._lldap.open_sessions(STAFF)
        taken = time.monotonic() - started
        assert self._lldap.accepted(self._tokens) == STAFF, "not everybody could log in"
        self._check_no_restart()
        return f"each has a session; a login takes {taken / len(STAFF):.1f} s"

    def restart_and_disable(self):
        self._operator.kubectl("rollout", "restart", self._operator.deployment)
        self._operator.wait_rolled_out()
        leavers = (user(name, groups=["staff"], disabled=True) for name in STAFF)
        self._place.apply("-f", "-", text=yaml.safe_dump_all(leavers))
        taken = wait(self._are_all_disabled, "all are Disabled", LOCK_OUT_SECONDS, pause=3.0)
        content = self._lldap.content()
        assert not (kept := [name for name in STAFF if content[name].groups]), f"in a group: {kept}"
        wait(lambda: not self._lldap.accepted(self._tokens), "all sessions end", 30.0, pause=3.0)
        # Only two passwords are tried, because lldap hashes a wrong password too.
        tried = self._lldap.open_sessions([STAFF[0], STAFF[-1]])
        assert not any(tried.values()), "a password still works"
        self._check_no_restart()
        empty(self._place)
        return f"Disabled after {taken:.0f} s; no group, no session; lldap never restarted"

    def _are_all_disabled(self):
        users = self._place.get("-n", PEOPLE, "lldapusers")["items"]
        disabled = {
            each["metadata"]["name"]
            for each in users
            if (find(each["status"], READY) or {}).get("reason") == "Disabled"
        }
        return disabled == set(STAFF)

    def _lldaps_container(self):
        """Check the limits of lldap's container, and return its Pod's uid and its restart count."""
        (pod,) = self._place.get("-n", "lldap", "pods", "-l=app.kubernetes.io/name=lldap")["items"]
        (status,) = pod["status"]["containerStatuses"]
        assert pod["spec"]["containers"][0]["resources"]["limits"] == LIMITS
        assert "OOMKilled" not in str(status), status
        assert "running" in status["state"], status
        return pod["metadata"]["uid"], status["restartCount"]

    def _check_no_restart(self):
        assert self._lldaps_container() == self._container, "lldap has restarted"
