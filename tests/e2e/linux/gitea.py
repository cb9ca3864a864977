"""Starts Gitea with the settings from the manual, and checks a user's access to a repository."""

import requests

from hack.tools.cache import folder
from tests.e2e.linux.machine import SECONDS, SSH
from tests.e2e.linux.manual import RECIPES, paste

VERSION = "1.25.5"
PACKAGES = (f"gitea={VERSION}", "git")
PREFIX = folder("gitea", VERSION)
URL = "http://127.0.0.1:3000"
CONFIG = "/etc/gitea/app.ini"
LOCAL_ADMIN = ("keeper", "the-password-of-a-test")
WITHOUT_LLDAP = """\
RUN_USER = git
WORK_PATH = /home/git
[server]
HTTP_ADDR = 127.0.0.1
START_SSH_SERVER = true
SSH_LISTEN_HOST = 127.0.0.1
SSH_PORT = 2222
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
[log]
LEVEL = Warn
"""


def request(method, path, **options):
    return requests.request(method, URL + path, timeout=SECONDS, allow_redirects=False, **options)


def api(method, path, login=LOCAL_ADMIN, **body):
    answer = request(method, f"/api/v1{path}", auth=login, json=body or None)
    assert answer.ok, answer.text
    return answer.json() if answer.content else None


def account_of(name, password):
    """Log in to Gitea, and return the account's username, or None if the login is refused."""
    return request("GET", "/api/v1/user", auth=(name, password)).json().get("login")


def sync():
    """Run Gitea's LDAP user sync now. Gitea responds only after the sync has finished."""
    api("POST", "/admin/cron/sync_external_users")


def run(machine, line):
    machine.run(f"HOME=/home/git {line.strip()} --config {CONFIG}", "git")


def start(machine, password):
    machine.mount(machine.root / "opt", "--bind", "-o", "ro", PREFIX)
    machine.write(CONFIG, WITHOUT_LLDAP + paste(RECIPES, f"# {CONFIG}"))
    machine.run(f"useradd --create-home git && chown git {CONFIG}")
    machine.restart(f"env HOME=/home/git gitea web --config {CONFIG}", "git", port=3000)
    login = "--username {} --password {}".format(*LOCAL_ADMIN)
    run(machine, f"gitea admin user create --admin {login} --email keeper@example.org")
    run(machine, paste(RECIPES, "gitea admin auth add-ldap", password))


class Device:
    """A user's computer, which has a Gitea browser session, an API token and an SSH key."""

    def __init__(self, machine, name, user, password):
        self._machine, self._name, self._user = machine, name, user
        login, form = (user, password), {"user_name": user, "password": password}
        self._cookies = request("POST", "/user/login", data=form).cookies
        self._token = api("POST", f"/users/{user}/tokens", login, name=name, scopes=["all"])
        self._key = api("POST", "/user/keys", login, title=name, key=machine.new_key(name))

    def get_with_token(self, path):
        headers = {"Authorization": f"token {self._token['sha1']}"}
        return request("GET", f"/api/v1{path}", headers=headers)

    def access(self):
        """Return which of "session", "token" and "key" can read the user's repository `diary`."""
        path = f"{self._user}/diary"
        ssh = f"{SSH} -oBatchMode=yes -p 2222 -i /root/{self._name} git@127.0.0.1"
        works = {
            "session": "Initial commit" in request("GET", f"/{path}", cookies=self._cookies).text,
            "token": self.get_with_token(f"/repos/{path}").status_code == 200,
            "key": "HEAD"
            in self._machine.run(f"echo 0000 | {ssh} git-upload-pack {path}", check=False),
        }
        return {means for means, reads in works.items() if reads}

    def delete_token_and_key(self):
        api("DELETE", f"/users/{self._user}/tokens/{self._token['id']}")
        api("DELETE", f"/admin/users/{self._user}/keys/{self._key['id']}")
