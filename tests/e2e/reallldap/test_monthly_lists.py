"""Types the commands of "Follow a list of people" into a shell, on a real API server and lldap."""

import csv
import json
import re
from contextlib import ExitStack, closing

import pytest

from controller.api import RECONCILE_AT_ANNOTATION
from lldap.opaque import Argon2
from tests.e2e.reallldap.bed import RealLldap
from tests.e2e.reallldap.ldap import binds
from tests.e2e.reallldap.mailserver import mail_server
from tests.e2e.reallldap.recipes import Admin, commands_of
from tests.e2e.reallldap.servers import needs_newest
from tests.support.clock import FakeClock
from tests.support.envtest import wait_until
from tests.support.lldap_session import Session, simple_login

pytestmark = [needs_newest, pytest.mark.slow, pytest.mark.envtest]

PAGE = "guides/monthly-list.md"


def set_up(admin):
    """Follow "Set up once", and return the blocks of "Each month"."""
    for block in commands_of(PAGE, "## Set up once"):
        admin.type(block)
    admin.type("kubectl -n people wait --for=condition=Ready --timeout=90s lldapuser/gwen")
    return commands_of(PAGE, "## Each month")


@pytest.mark.parametrize("install", [Admin.install_as_in_readme, Admin.install_for_one_admin])
def test_person_joins_leaves_and_is_deleted_and_git_shows_the_months_with_access(tmp_path, install):
    with ExitStack() as stack:
        admin = Admin(stack, tmp_path)
        install(admin)
        admin.type("git init -q && git config user.name Admin && git config user.email a@b.example")
        save, update, plan, apply, commit = set_up(admin)

        def end_month(list_of_month, applying):
            admin.type(f"{list_of_month}\n{update}")
            admin.type(plan, 1)
            printed = admin.type(applying)
            admin.type(f"for _ in $(seq 30); do {plan.strip()} && exit; sleep 1; done; exit 1")
            admin.type(commit)
            return printed.split()[-1]

        password = end_month(save, apply)
        assert binds(admin.server.ldap_port, "dave", password)
        end_month(re.sub("dave;.*\n", "", save), apply.splitlines()[0])
        wait_until(lambda: not binds(admin.server.ldap_port, "dave", password), "dave is out", 60)
        months = [admin.type(f"git show {each}:access.csv") for each in ("HEAD~", "HEAD")]
        rows = [csv.DictReader(each.splitlines()) for each in months]
        groups = [{e["group"] for e in each if e["user"] == "dave"} for each in rows]
        assert groups == [{"staff", "theory"}, {""}]

        leavers, delete = commands_of(PAGE, "## Delete old leavers")
        admin.type("kubectl -n people wait --for=condition=Ready --timeout=60s lldapuser/dave")
        assert [each.split()[0] for each in admin.type(leavers).splitlines()] == ["dave"]
        admin.type(delete)
        assert "0 new, 0 changed" in admin.type(update)


def test_newcomer_with_policy_ignore_logs_in_through_the_link_that_lldap_mails(tmp_path):
    with ExitStack() as stack:
        port, inbox = stack.enter_context(mail_server())
        admin = Admin(
            stack,
            tmp_path,
            HTTP_URL="https://lldap.example.org",
            SMTP_OPTIONS__ENABLE_PASSWORD_RESET="true",
            SMTP_OPTIONS__SERVER="127.0.0.1",
            SMTP_OPTIONS__PORT=port,
            SMTP_OPTIONS__SMTP_ENCRYPTION="NONE",
            SMTP_OPTIONS__FROM="lldap@example.org",
        )
        admin.install_as_in_readme()
        save, update, _, apply, _ = set_up(admin)
        admin.type(f"{save}\n{update.strip()} --password-policy Ignore\n{apply.splitlines()[0]}")
        admin.type("kubectl -n people wait --for=condition=Ready --timeout=90s lldapusers --all")
        assert "dave" not in admin.type("kubectl -n people get secrets")
        lldap = stack.enter_context(closing(RealLldap(admin.server.url, FakeClock())))

        for name, entered in (("dave", "dave"), ("bob", "bob@example.org")):
            password = f"the password that {name} chose"
            assert simple_login(lldap, name, password).status == 401
            assert lldap.handle("POST", f"/auth/reset/step1/{entered}", {}, b"").status == 200
            recipients, text = inbox.get(timeout=30)
            assert recipients == [f"{name}@example.org"]
            (token,) = re.findall(r"https://lldap\.example\.org/reset-password/step2/(\w+)", text)
            opened = lldap.handle("GET", f"/auth/reset/step2/{token}", {}, b"")
            session = Session(lldap, json.loads(opened.body)["token"])
            assert session.register(name, password, stretch=Argon2(permits=1)) == (200, 200)

            # The operator must leave the chosen password alone when it next looks at the account.
            user = f"kubectl -n people %s lldapuser/{name}"
            admin.type(f"{user % 'annotate'} {RECONCILE_AT_ANNOTATION}=now")
            admin.type(f"{user % 'wait'} --for=jsonpath={{.status.reconcileAt}}=now --timeout=60s")
            assert simple_login(lldap, name, password).status == 200
            assert binds(admin.server.ldap_port, name, password)
