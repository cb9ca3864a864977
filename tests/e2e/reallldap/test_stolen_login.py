"""Tests on a real lldap that the manual's steps for a stolen password end the intruder's access.

The steps are read from "Somebody else has used an account" in docs/guides/joining-and-leaving.md.
After each step, if lldap is running, a second client uses all its tokens and passwords to get more.
"""

import json
import shlex
from contextlib import ExitStack, chdir
from pathlib import Path

import pytest

from tests.e2e.reallldap.bed import LldapAdmin, RealLldapBed, hang_up
from tests.e2e.reallldap.servers import SERVERS, LldapProcess, needs_servers
from tests.e2e.reallldap.sql import run_sql
from tests.support import docsetups
from tests.support.commandline import run_on, settings_of
from tests.support.docpages import DOCS, blocks
from tests.support.lldap_session import Session, log_in, simple_login
from tests.support.migration import apply_text

pytestmark = [needs_servers, pytest.mark.slow]

APPLY = "kubectl apply --server-side -R -f accounts"
LLDAP_ADMIN = 1
PAGE = DOCS / "guides/joining-and-leaving.md"
STOLEN, CHOSEN = "the stolen password", "the second client's password"
OTHER_ADDRESS = "second-client@example.net"


def steps_of_page():
    lines = PAGE.read_text().splitlines()
    first = lines.index("## Somebody else has used an account")
    last = lines.index("### When to choose a new username instead")
    return [block for block in blocks(PAGE) if first < block.line < last]


class SecondClient:
    """A client that has logged in with carol's stolen password, and keeps every token it gets."""

    def __init__(self, bed, server):
        self._bed, self._server = bed, server
        self._tokens, self._refresh_tokens, self._reset_links = [], [], []
        assert self._log_in(STOLEN)
        assert Session(bed.lldap, self._tokens[0]).rights() == "admin"

    def use_access(self):
        """Try each way to access carol's account, and return the names of the ways that worked.

        If the newest token is valid, also change carol's email address and password.
        """
        attempts = {
            "token": [Session(self._bed.lldap, each).rights() != "none" for each in self._tokens],
            "refresh token": [
                self._keep(self._get("/auth/refresh", {"refresh-token": each}))
                for each in self._refresh_tokens
            ],
            "reset link": [
                self._keep(self._get(f"/auth/reset/step2/{each}", {})) for each in self._reset_links
            ],
            "password": [self._log_in(each) for each in (STOLEN, CHOSEN)],
            "mailbox": [self._request_reset_link()],
        }
        session = Session(self._bed.lldap, self._tokens[-1])
        if session.rights() != "none":
            assert session.update_user("carol", email=OTHER_ADDRESS) == ""
            assert session.register("carol", CHOSEN, stretch=self._bed.stretch) == (200, 200)
            assert self._log_in(CHOSEN)
            assert self._request_reset_link()
        return {way for way, results in attempts.items() if any(results)}

    def _get(self, path, headers):
        return self._bed.lldap.handle("GET", path, headers, b"")

    def _log_in(self, password):
        return self._keep(simple_login(self._bed.lldap, "carol", password))

    def _keep(self, response):
        """Keep the tokens of a response, and return whether it had any."""
        assert response.status in {200, 401, 404}, response
        if response.status != 200:
            return False
        body = json.loads(response.body)
        self._tokens.append(body["token"])
        if body.get("refreshToken"):
            self._refresh_tokens.append(body["refreshToken"])
        return True

    def _request_reset_link(self):
        """Get a reset link if lldap would mail it to this client, and return whether it would.

        The test has no mail server, so it writes the row that "Forgot password" would write.
        """
        if self._bed.web_ui.session.attributes("carol")["mail"] != [OTHER_ADDRESS]:
            return False
        link = f"link{len(self._reset_links)}"
        run_sql(
            self._server.database_url,
            "INSERT INTO password_reset_tokens (token, user_id, expiry_date) "
            f"VALUES ('{link}', 'carol', '2999-01-01 00:00:00');",
        )
        self._reset_links.append(link)
        return True


class StolenLoginBed(RealLldapBed):
    """A test bed in which carol is an lldap admin and has a manifest in the folder `./accounts`."""

    def __init__(self, server):
        self.url = server.url
        super().__init__()
        docsetups.install(self)
        self.web_ui = LldapAdmin(self)
        self.web_ui.make_user("carol", "carol@example.org")
        self.web_ui.add("carol", LLDAP_ADMIN)
        assert self.web_ui.session.register("carol", STOLEN, stretch=self.stretch) == (200, 200)
        self.type(f"kubectl lldap adopt carol --output accounts\n{APPLY}")

    def type(self, commands):
        """Run the commands in this process, and return their standard output."""
        output = ""
        for line in commands.splitlines():
            if line == APPLY:
                for path in sorted(Path("accounts").rglob("*.yaml")):
                    apply_text(self, path.read_text())
                self.run(3)
                continue
            words = shlex.split(line.removeprefix("kubectl lldap "))
            words += ["--yes"] if words[0] == "disable" else []
            environ = docsetups.ONE_ADMIN | settings_of(self) | {"LLDAP_URL": self.url}
            ran = run_on(self, *words, environ=environ, meanwhile=self.step)
            assert ran.code == 0, ran.said
            output += ran.out
        return output


@pytest.mark.parametrize("name", SERVERS)
def test_documented_steps_end_all_access_gained_with_stolen_admin_password(name, tmp_path):
    with ExitStack() as stack:
        stack.enter_context(chdir(tmp_path))
        server = LldapProcess(name, stack, SMTP_OPTIONS__ENABLE_PASSWORD_RESET="true")
        site = StolenLoginBed(server)
        stack.callback(hang_up, site)
        uuid = site.web_ui.identities()["carol"]

        client = SecondClient(site, server)
        worked, output, is_running = [client.use_access()], "", True
        for step in steps_of_page():
            if "--replicas=0" in step.text:
                server.stop()
                is_running = False
            elif "--replicas=1" in step.text:
                server.restart()
                is_running = True
            elif step.language == "text":
                run_sql(server.database_url, step.text)
            else:
                output = site.type(step.text)
            # The operator gets no time to undo the client's changes before the next step.
            if is_running:
                worked.append(client.use_access())

        before, after_disable, after_start, after_enable = worked
        assert before == {"token", "refresh token", "password"}
        assert after_disable == {"refresh token", "reset link"}
        assert after_start == after_enable == set()

        assert log_in(site.lldap, "carol", output.strip()).rights() == "admin"
        assert site.web_ui.identities()["carol"] == uuid
        assert site.web_ui.session.attributes("carol")["mail"] == ["carol@example.org"]
